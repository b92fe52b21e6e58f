//! Compares the lab's values by encoding them as lists of numbers.
//!
//! The lab's types are in the learner's crate. Tests use [`same`] instead of `==`, so that their
//! results don't depend on how the learner implements `PartialEq`, `Ord`, `Hash` or `Debug`. For
//! example, `Some(Term(3))` is encoded as `[1, 3]`, and `None` as `[0]`.

use super::{PROGRESS, STABLE_LEADER};
use dist_raft::{
    AppendEntries, AppendResult, Appended, Command, Conflict, Entry, Index, InstallSnapshot, Known,
    KvRet, KvView, Membership, Msg, Payload, Refusal, RequestVote, Ret, Role, SnapshotResult,
    SnapshotTaken, Term, Timer, View, Vote,
};
use node::{Addr, LocalTime, Node};
use sim::{Script, Test};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Debug, Display};

/// A value that can be encoded as numbers.
pub trait Plain {
    /// Whether this is the type of a reply to a client.
    const IS_REPLY: bool = false;

    /// Appends the value's encoding to `to`.
    fn put(&self, to: &mut Vec<u64>);

    /// If a test sees this value instead of the one that it wants, and that only means that the
    /// cluster is stuck, returns the invariant to report.
    fn stuck(&self) -> Option<&'static str> {
        None
    }
}

/// Returns true if the two values have the same encoding.
pub fn same<T: Plain + ?Sized>(a: &T, b: &T) -> bool {
    let encode = |value: &T| {
        let mut numbers = Vec::new();
        value.put(&mut numbers);
        numbers
    };
    encode(a) == encode(b)
}

/// Replaces `Test::check_eq` and `Script::expect_eq` for the lab's values.
pub trait Compare {
    /// Fails the test if the two values differ. Counts as a check. The message can label the values
    /// in a tuple, as for `Test::check_eq`.
    #[track_caller]
    fn same<T: Plain + Debug>(&mut self, seen: T, wanted: T, message: impl Display);

    /// Compares two results of [`leaders`](super::leaders).
    #[track_caller]
    fn same_leaders(
        &mut self,
        seen: Vec<(Addr, Term)>,
        wanted: Vec<(Addr, Term)>,
        message: impl Display,
    ) {
        self.same(Leaders(&seen), Leaders(&wanted), message);
    }
}

impl Compare for Test {
    #[track_caller]
    fn same<T: Plain + Debug>(&mut self, seen: T, wanted: T, message: impl Display) {
        let (is_same, text) = (same(&seen, &wanted), describe_mismatch(message, &seen, &wanted));
        match seen.stuck() {
            Some(invariant) => self.check_of(invariant, is_same, text),
            None => self.check(is_same, text),
        }
    }
}

impl<N: Node> Compare for Script<N> {
    #[track_caller]
    fn same<T: Plain + Debug>(&mut self, seen: T, wanted: T, message: impl Display) {
        let (is_same, text) = (same(&seen, &wanted), describe_mismatch(message, &seen, &wanted));
        match seen.stuck() {
            Some(invariant) => self.expect_of(invariant, is_same, text),
            None => self.expect(is_same, text),
        }
    }
}

pub(super) fn describe_mismatch(
    message: impl Display,
    seen: &impl Debug,
    wanted: &impl Debug,
) -> impl Display {
    // A test makes thousands of comparisons, so we only format one that fails.
    fmt::from_fn(move |f| {
        let message = message.to_string();
        f.write_str(&sim::internal::describe_mismatch(&message, &shown(seen), &shown(wanted)))
    })
}

/// Servers that lead, with their terms. A failure shows them as "S1 in term 1 and S2 in term 2".
pub struct Leaders<'a>(pub &'a [(Addr, Term)]);

impl Debug for Leaders<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let leaders: Vec<String> =
            self.0.iter().map(|(server, term)| format!("{server} in term {}", term.0)).collect();
        if leaders.is_empty() { f.write_str("nobody") } else { f.write_str(&leaders.join(" and ")) }
    }
}

impl Plain for Leaders<'_> {
    fn put(&self, to: &mut Vec<u64>) {
        self.0.put(to);
    }

    fn stuck(&self) -> Option<&'static str> {
        self.0.is_empty().then_some(STABLE_LEADER)
    }
}

/// Formats a value like `Debug`, but shows `Some(x)` as "x" and `None` as "nothing".
pub fn shown(value: &impl Debug) -> String {
    let text = format!("{value:?}");
    let inner = text.strip_prefix("Some(").and_then(|rest| rest.strip_suffix(')'));
    match inner {
        Some(inner) => inner.into(),
        None if text == "None" => "nothing".into(),
        None => text,
    }
}

macro_rules! numbers {
    ($($name:ty)*) => {
        $(impl Plain for $name {
            fn put(&self, to: &mut Vec<u64>) {
                to.push(*self as u64);
            }
        })*
    };
}
numbers!(bool u8 u32 u64 usize);

/// Implements [`Plain`] for structs, given as `Name { field field … }`.
macro_rules! structs {
    ($($name:ident { $($field:tt)* })*) => {
        $(impl Plain for $name {
            fn put(&self, to: &mut Vec<u64>) {
                $(self.$field.put(to);)*
            }
        })*
    };
}

/// Implements [`Plain`] for enums, given as `Name { tag: Variant pattern [fields to encode] … }`.
/// Variants that a learner adds all get the tag `u64::MAX`, so they never equal one of ours.
macro_rules! enums {
    (
        replies: $is_reply:literal;
        $($name:ident { $($number:literal: $variant:ident $fields:tt [$($value:ident)*])* })*
    ) => {
        $(impl Plain for $name {
            const IS_REPLY: bool = $is_reply;

            fn put(&self, to: &mut Vec<u64>) {
                match self {
                    $($name::$variant $fields => {
                        to.push($number);
                        $($value.put(to);)*
                    })*
                    _ => to.push(u64::MAX),
                }
            }
        })*
    };
}

structs! {
    Addr { 0 }
    Term { 0 }
    Index { 0 }
    Entry { term payload }
    Membership { voters learners removed }
    RequestVote { term last_log_index last_log_term transfer }
    Vote { term vote_granted }
    AppendEntries { term prev_log_index prev_log_term entries leader_commit round }
    Appended { term round result }
    Conflict { prev_log_index term first_index }
    InstallSnapshot {
        term last_included_index last_included_term membership offset data done round
    }
    SnapshotTaken { term round last_included_index result }
    View {
        role current_term voted_for leader_id commit_index last_applied snapshot_index snapshot_term
        log match_index membership membership_index lease_until dropped_bytes
    }
    KvView { raft applied store sessions }
}

enums! {
    replies: false;
    Role {
        0: Follower {} []
        1: PreCandidate {} []
        2: Candidate {} []
        3: Leader {} []
    }
    Payload {
        0: Empty {} []
        1: Command (command) [command]
        2: Config (membership) [membership]
    }
    AppendResult {
        0: Match (index) [index]
        1: Conflict (conflict) [conflict]
        2: OldTerm {} []
    }
    SnapshotResult {
        0: Received (bytes) [bytes]
        1: Installed {} []
        2: OldTerm {} []
    }
    Msg {
        0: RequestVote (m) [m]
        1: Vote (m) [m]
        2: PreVote (m) [m]
        3: PreVoted (m) [m]
        4: AppendEntries (m) [m]
        5: Appended (m) [m]
        6: InstallSnapshot (m) [m]
        7: SnapshotTaken (m) [m]
        8: TimeoutNow { term } [term]
        9: Persisted { term, index } [term index]
    }
    Refusal {
        0: ChangePending {} []
        1: NoCommitInTerm {} []
        2: AlreadyThere {} []
        3: NotThere {} []
        4: WasRemoved {} []
        5: NotCaughtUp {} []
        6: LastVoter {} []
        7: TransferTimedOut {} []
    }
    Known {
        0: New {} []
        1: Done (answer) [answer]
        2: Old {} []
    }
}

enums! {
    replies: true;
    Ret {
        0: Committed { index, term, command } [index term command]
        1: Install { index, term, image } [index term image]
        2: Role { leader, term, mine } [leader term mine]
        3: Accepted { index, term } [index term]
        4: NotLeader { hint } [hint]
        5: ReadAt { index } [index]
        6: Compacted {} []
        7: Changed { index, membership } [index membership]
        8: Transferred {} []
        9: Refused (reason) [reason]
    }
    KvRet {
        0: Done (before) [before]
        1: OldWrite {} []
        2: Value (value) [value]
        3: NotLeader { hint } [hint]
        4: Changed {} []
        5: Transferred {} []
        6: Refused (reason) [reason]
    }
}

/// The tests only know two timers by name. A Raft may have any others.
impl Plain for Timer {
    fn put(&self, to: &mut Vec<u64>) {
        match self {
            Timer::Election => to.push(0),
            Timer::Heartbeat => to.push(1),
            other => {
                to.push(2);
                format!("{other:?}").put(to);
            }
        }
    }
}

impl Plain for LocalTime {
    fn put(&self, to: &mut Vec<u64>) {
        to.push(self.as_micros());
    }
}

impl Plain for Command {
    fn put(&self, to: &mut Vec<u64>) {
        self.bytes().put(to);
    }
}

impl Plain for str {
    fn put(&self, to: &mut Vec<u64>) {
        self.as_bytes().put(to);
    }
}

impl Plain for String {
    fn put(&self, to: &mut Vec<u64>) {
        self.as_bytes().put(to);
    }
}

impl<T: Plain + ?Sized> Plain for &T {
    fn put(&self, to: &mut Vec<u64>) {
        (**self).put(to);
    }
}

impl<T: Plain> Plain for Option<T> {
    fn put(&self, to: &mut Vec<u64>) {
        self.as_slice().put(to);
    }

    fn stuck(&self) -> Option<&'static str> {
        (T::IS_REPLY && self.is_none()).then_some(PROGRESS)
    }
}

impl<T: Plain> Plain for [T] {
    fn put(&self, to: &mut Vec<u64>) {
        self.len().put(to);
        for item in self {
            item.put(to);
        }
    }
}

impl<T: Plain, const N: usize> Plain for [T; N] {
    fn put(&self, to: &mut Vec<u64>) {
        self.as_slice().put(to);
    }
}

impl<T: Plain> Plain for Vec<T> {
    fn put(&self, to: &mut Vec<u64>) {
        self.as_slice().put(to);
    }

    fn stuck(&self) -> Option<&'static str> {
        (T::IS_REPLY && self.is_empty()).then_some(PROGRESS)
    }
}

impl<T: Plain> Plain for BTreeSet<T> {
    fn put(&self, to: &mut Vec<u64>) {
        self.len().put(to);
        for item in self {
            item.put(to);
        }
    }
}

impl<K: Plain, V: Plain> Plain for BTreeMap<K, V> {
    fn put(&self, to: &mut Vec<u64>) {
        self.len().put(to);
        for entry in self {
            entry.put(to);
        }
    }
}

macro_rules! tuples {
    ($(($($name:ident)*))*) => {
        $(impl<$($name: Plain),*> Plain for ($($name,)*) {
            #[allow(non_snake_case)]
            fn put(&self, to: &mut Vec<u64>) {
                let ($($name,)*) = self;
                $($name.put(to);)*
            }
        })*
    };
}
tuples!((A)(A B)(A B C)(A B C D)(A B C D E));
