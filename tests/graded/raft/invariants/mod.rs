//! The lab's invariants, with a small checker for each. They only see `View`s, messages and
//! responses, so any correct Raft passes no matter how it's structured, by itself or inside a state
//! machine.

#![allow(dead_code, unused_imports, unreachable_patterns)]

mod content;
mod durable_vote;
mod election_safety;
mod exactly_once;
mod fresh_reads;
mod leader_append_only;
mod leader_completeness;
mod linearizable;
mod log_matching;
mod match_index;
mod monotonic;
mod progress;
mod referee;
mod stable_leader;
mod state_machine_safety;
mod usable_configs;

pub use content::Content;
pub use durable_vote::DurableVote;
pub use election_safety::ElectionSafety;
pub use exactly_once::ExactlyOnce;
pub use fresh_reads::FreshReads;
pub use leader_append_only::LeaderAppendOnly;
pub use leader_completeness::LeaderCompleteness;
pub use linearizable::Linearizable;
pub use log_matching::LogMatching;
pub use match_index::MatchIndex;
pub use monotonic::Monotonic;
pub use progress::Progress;
pub use referee::RaftRules;
pub use stable_leader::StableLeader;
pub use state_machine_safety::{StateMachineSafety, Told};
pub use usable_configs::UsableConfigs;

use dist_raft::{
    AppendResult, Appended, Entry, Index, Membership, Msg, Payload, SnapshotResult, SnapshotTaken,
    Term, View,
};
use node::{Addr, Node};
use sim::{Event, Step};
use std::collections::BTreeSet;

/// What must always be true, whatever happens (G-I1 to G-I7).
pub type Safety = (
    (ElectionSafety, LeaderAppendOnly, LogMatching),
    (LeaderCompleteness, StateMachineSafety),
    (Monotonic, MatchIndex, DurableVote),
);

/// The content of an entry, as a checker stores it. It does not depend on the comparisons that a
/// learner has written for the lab's types.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Held {
    /// Neither a command nor a membership.
    Nothing,
    /// The bytes of a command.
    Command(Vec<u8>),
    /// The voters, the learners, and the servers that have left.
    Servers([BTreeSet<Addr>; 3]),
}

impl Held {
    /// The content of this entry.
    pub fn of(entry: &Entry) -> Held {
        match &entry.payload {
            Payload::Command(command) => Held::Command(command.bytes().to_vec()),
            Payload::Config(Membership { voters, learners, removed }) => {
                Held::Servers([voters.clone(), learners.clone(), removed.clone()])
            }
            _ => Held::Nothing,
        }
    }
    /// Whether this entry has the same content.
    pub fn is_in(&self, entry: &Entry) -> bool {
        match (self, &entry.payload) {
            (Held::Command(held), Payload::Command(command)) => held == command.bytes(),
            (Held::Servers(held), Payload::Config(Membership { voters, learners, removed })) => {
                held.iter().eq([voters, learners, removed])
            }
            (Held::Nothing, payload) => {
                !matches!(payload, Payload::Command(_) | Payload::Config(_))
            }
            _ => false,
        }
    }
}

/// Returns the view of the node that just took a step. Returns `None` if the event doesn't change
/// its state (sending a message or a response), or if the node has no view right now.
pub fn changed<'a, N>(step: &Step<'a, N>) -> Option<&'a View>
where
    N: Node<View: AsRef<View>>,
{
    match step.event {
        Event::Sent { .. } | Event::Ret { .. } | Event::Network | Event::Clock => None,
        _ => step.stepped().map(AsRef::as_ref),
    }
}

/// All views that are visible now.
pub fn views<'a, N>(step: &Step<'a, N>) -> impl Iterator<Item = (Addr, &'a View)> + use<'a, N>
where
    N: Node<View: AsRef<View>>,
{
    step.views().map(|(addr, view)| (addr, view.as_ref()))
}

/// The message that has just left its node. Only for checkers that watch messages.
pub fn sent<'a, N: Node<Msg = Msg>>(step: &Step<'a, N>) -> Option<(Addr, &'a Msg)> {
    match step.event {
        Event::Sent { to, msg } => Some((to, msg)),
        _ => None,
    }
}

/// The message that a node has just processed. Only for checkers that watch messages.
pub fn handled<'a, N: Node<Msg = Msg>>(step: &Step<'a, N>) -> Option<(Addr, &'a Msg)> {
    match step.event {
        Event::Message { from, msg: Some(msg) } => Some((from, msg)),
        _ => None,
    }
}

/// The term of a message that only leaders send.
pub fn leaders_term(msg: &Msg) -> Option<Term> {
    match msg {
        Msg::AppendEntries(m) => Some(m.term),
        Msg::InstallSnapshot(m) => Some(m.term),
        Msg::TimeoutNow { term } => Some(*term),
        _ => None,
    }
}

/// If `msg` acknowledges that the sender's log matches the leader's, returns the message's term and
/// the index up to which it matches.
pub fn acknowledged(msg: &Msg) -> Option<(Term, Index)> {
    match msg {
        Msg::Appended(Appended { term, result: AppendResult::Match(index), .. }) => {
            Some((*term, *index))
        }
        Msg::SnapshotTaken(SnapshotTaken {
            term,
            last_included_index,
            result: SnapshotResult::Installed,
            ..
        }) => Some((*term, *last_included_index)),
        _ => None,
    }
}
