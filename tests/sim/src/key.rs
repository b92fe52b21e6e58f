//! Keyed randomness: every decision in a run is a pure function of the seed and a stable key.
//!
//! A key identifies *what* is being decided, such as the fate of the third message from n1 to n2,
//! or whether node 4 crashes in time slot 12. Unlike with a sequential generator, it doesn't matter
//! what was drawn earlier. Removing one fault therefore leaves the other decisions alone, and
//! shrinking only has to leave out keys.
//!
//! Architecture invariant: [`mix`] and the keys are frozen. Changing them requires a new
//! [`KIT_VERSION`], which invalidates all recorded seeds.

mod tag;

use crate::name::Name;
use std::fmt;
use std::str::FromStr;

pub(crate) use tag::Tag;

/// The version of everything that a recorded seed depends on.
pub const KIT_VERSION: u32 = 2;

/// The increment of SplitMix64, which is 2^64 divided by the golden ratio.
pub(crate) const GOLDEN_GAMMA: u64 = 0x9e37_79b9_7f4a_7c15;

/// The value of [`FaultKey::a`] that distinguishes a story's `scene` key from a search's.
const STORY: u32 = 1_000;

/// Scrambles the bits of a number, using the finalizer of SplitMix64.
#[inline]
pub const fn mix(x: u64) -> u64 {
    let x = (x ^ (x >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let x = (x ^ (x >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    x ^ (x >> 31)
}

/// 64 random bits for one decision.
///
/// A draw is a value, not a generator, so calling a method twice gives the same result. Use
/// [`Draw::again`] to get another one.
#[derive(Clone, Copy, Debug)]
pub struct Draw(u64);

impl Draw {
    /// Returns the draw for the decision `key` in the run with this seed.
    #[inline]
    pub const fn new(seed: u64, key: u64) -> Self {
        Draw(mix(seed ^ mix(key)))
    }

    /// Returns the key for the `n`th decision of this kind about `a` and `b`.
    #[inline]
    pub const fn key(kind: u8, a: u32, b: u32, n: u64) -> u64 {
        let target = ((kind as u64) << 56) ^ ((a as u64) << 28) ^ (b as u64);
        mix(target.wrapping_add(GOLDEN_GAMMA)).wrapping_add(n)
    }

    /// Returns all 64 bits.
    #[inline]
    pub const fn bits(self) -> u64 {
        self.0
    }

    /// Returns a number below `n`, or 0 if `n` is 0.
    #[inline]
    pub const fn below(self, n: u64) -> u64 {
        ((self.0 as u128 * n as u128) >> 64) as u64
    }

    /// Derives an independent draw for each value of `which`.
    #[inline]
    pub const fn again(self, which: u64) -> Self {
        Draw(mix(self.0.wrapping_add(which.wrapping_mul(GOLDEN_GAMMA))))
    }

    /// Returns true with the given probability.
    #[inline]
    pub fn chance(self, probability: f64) -> bool {
        // An `f64` represents 53 bits exactly.
        ((self.0 >> 11) as f64) < probability * (1u64 << 53) as f64
    }
}

/// Defines [`FaultKind`] from each kind's name, its number in draws, and its keyword in text.
macro_rules! kinds {
    ($($(#[$doc:meta])* $name:ident = $code:literal $word:literal,)*) => {
        /// The kinds of faults.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        #[repr(u8)]
        pub enum FaultKind { $($(#[$doc])* $name = $code,)* }

        impl FaultKind {
            /// Every kind of fault.
            pub const ALL: &'static [FaultKind] = &[$(FaultKind::$name,)*];
            /// Returns the keyword that starts a [`FaultKey`] of this kind.
            pub const fn word(self) -> &'static str {
                match self { $(FaultKind::$name => $word,)* }
            }
        }
    };
}

kinds! {
    /// The network loses a message.
    Drop = 1 "drop",
    /// The network delivers a message twice.
    /// Searches and stories also copy messages with [`FaultKind::Echo`].
    Duplicate = 2 "dup",
    /// A message arrives late, so that others can overtake it.
    Late = 3 "late",
    /// Some links are cut: in both directions, in one direction, or with one node that still
    /// reaches both sides.
    Partition = 4 "part",
    /// A node crashes and later restarts.
    Crash = 5 "crash",
    /// A node crashes between two effects of one handler.
    CrashInHandler = 6 "cut",
    /// A node crashes and its disk is lost.
    Amnesia = 7 "amnesia",
    /// A wall clock jumps.
    Step = 8 "step",
    /// A node's monotonic clock runs fast or slow.
    Drift = 9 "drift",
    /// A node is paused between two handlers.
    Pause = 10 "pause",
    /// A node is paused between two effects of one handler.
    PauseInHandler = 11 "stall",
    /// A sync is slow.
    SlowSync = 12 "slow",
    /// A sync fails.
    BadSync = 13 "badsync",
    /// A disk is full for a while.
    FullDisk = 14 "full",
    /// A fault that targets whichever node has a certain role, or one that a story injects.
    Aimed = 15 "aim",
    /// A client skips its operations `b..n`. Only shrinking creates these.
    Skip = 16 "skip",
    /// A client gives up before it gets a response.
    Cancel = 17 "cancel",
    /// All nodes crash at the same moment.
    PowerCut = 18 "power",
    /// A node's syncs don't finish until its next message or response has to wait for them.
    PostponedSyncs = 19 "postpone",
    /// A node crashes and never restarts.
    NodeGone = 20 "gone",
    /// A link is cut in both directions and never heals.
    LinkGone = 21 "sever",
    /// A fault that hits a node right after it answers an operation.
    AfterAnswer = 22 "answered",
    /// A fault that hits a node right after a handler that synced a file.
    AfterSync = 23 "synced",
    /// A phase of a [search](crate::judge::Search): links are cut, nodes stop or restart, and some
    /// clients ask. This kind also marks a run as a story.
    Scene = 24 "scene",
    /// Step `n` of the probe that follows phase `a` of a search.
    Probe = 25 "probe",
    /// In a search or a story, an old message arrives again.
    Echo = 26 "echo",
    /// In a search, a node crashes and restarts just after a handler.
    Reboot = 27 "reboot",
}

/// Identifies one fault of a run.
///
/// | text | meaning |
/// |---|---|
/// | `drop:1>2#3` | message 3 from n1 to n2 is lost |
/// | `pause:4@12` | n4 is paused in time slot 12 |
/// | `drift:2` | n2's clock drifts |
/// | `cut:1>2#3` | n2 crashes while it handles message 3 from n1 (`#3+` is its duplicate) |
/// | `stall:2.Election#4` | n2 is paused while it handles firing 4 of its timer `Election` |
/// | `cut:2.client0#5` | n2 crashes while it handles operation 5 of client 0 |
/// | `cut:2.boot#1` | n2 crashes during boot 1 |
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct FaultKey {
    /// The kind of the fault.
    pub kind: FaultKind,
    /// Usually the address of a node or of a message's sender. Depending on the kind, it can also
    /// identify a client, an aimed fault, a story, or a part of a search.
    pub a: u32,
    /// The receiver of a message, the index of a trigger, or the first skipped operation. It's 0
    /// for other faults.
    pub b: u32,
    /// The handler's input, unless that's a message. A search also uses this for the parts of its
    /// phases.
    pub name: Name,
    /// The number of the message, firing, operation, boot, sync or time slot.
    pub n: u64,
}

impl FaultKey {
    /// The bit of `n` that marks the duplicate of a message.
    pub const COPY: u64 = 1 << 63;

    /// The value of `n` with which a [`FaultKind::Skip`] skips all remaining operations.
    pub const REST: u64 = 9_999;

    /// Returns the key that marks a run as a [story](crate::judge::Story) in this part of its test.
    pub(crate) const fn story(part: u64) -> Self {
        FaultKey::node(FaultKind::Scene, STORY, part)
    }

    pub(crate) fn is_story(&self) -> bool {
        *self == FaultKey::story(self.n)
    }

    /// Creates the key of a fault that hits a message or its handler.
    pub const fn link(kind: FaultKind, from: u32, to: u32, n: u64) -> Self {
        FaultKey {
            kind,
            a: from,
            b: to,
            name: Name::NONE,
            n,
        }
    }

    /// Creates the key of a fault that hits a node.
    pub const fn node(kind: FaultKind, a: u32, n: u64) -> Self {
        FaultKey::link(kind, a, 0, n)
    }

    /// Creates the key of a fault in a handler of node `a` whose input isn't a message.
    pub const fn handler(kind: FaultKind, a: u32, name: Name, n: u64) -> Self {
        FaultKey {
            name,
            ..FaultKey::node(kind, a, n)
        }
    }

    /// Returns false for `skip`, `scene` and `probe`, which give a run its structure rather than
    /// name a single fault.
    pub fn is_fault(&self) -> bool {
        self.kind != FaultKind::Skip && !self.is_phase()
    }

    /// Returns true for a search's main phases, the steps of its probes, and the entries of their
    /// schedule. It's also true for the key that marks a story.
    pub(crate) fn is_phase(&self) -> bool {
        matches!(self.kind, FaultKind::Scene | FaultKind::Probe)
    }

    /// Returns this fault's draw in the run with this seed.
    pub fn draw(self, seed: u64) -> Draw {
        let b = self.b ^ self.name.number();
        Draw::new(seed, Draw::key(self.kind as u8, self.a, b, self.n))
    }

    /// Returns the character before `n` in the text: `@` for a time slot, and `#` for a count.
    const fn separator(kind: FaultKind) -> char {
        match kind {
            FaultKind::Partition
            | FaultKind::Crash
            | FaultKind::Amnesia
            | FaultKind::Step
            | FaultKind::Pause
            | FaultKind::FullDisk
            | FaultKind::PowerCut
            | FaultKind::Aimed => '@',
            _ => '#',
        }
    }

    /// Returns true if the key's text always has the form `a>b`. For a trigger, `b` is its index.
    const fn is_link(kind: FaultKind) -> bool {
        matches!(
            kind,
            FaultKind::Drop
                | FaultKind::Duplicate
                | FaultKind::Late
                | FaultKind::LinkGone
                | FaultKind::AfterAnswer
                | FaultKind::AfterSync
        )
    }

    const fn is_in_handler(kind: FaultKind) -> bool {
        matches!(kind, FaultKind::CrashInHandler | FaultKind::PauseInHandler)
    }
}

impl fmt::Display for FaultKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.kind.word(), self.a)?;
        if self.kind == FaultKind::Drift {
            return Ok(());
        }

        if !self.name.is_none() {
            write!(f, ".{}", self.name)?;
        } else if FaultKey::is_link(self.kind) || FaultKey::is_in_handler(self.kind) || self.b != 0
        {
            write!(f, ">{}", self.b)?;
        }
        write!(
            f,
            "{}{}",
            FaultKey::separator(self.kind),
            self.n & !Self::COPY
        )?;
        f.write_str(if self.n & Self::COPY != 0 { "+" } else { "" })
    }
}

/// The error for text that doesn't parse as a [`FaultKey`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BadKey(String);

impl fmt::Display for BadKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{:?} isn't a fault: copy the whole list after --keep, such as drop:1>2#3,pause:4@12",
            self.0
        )
    }
}

impl std::error::Error for BadKey {}

impl FromStr for FaultKey {
    type Err = BadKey;
    fn from_str(text: &str) -> Result<Self, BadKey> {
        parse(text.trim()).ok_or_else(|| BadKey(text.to_string()))
    }
}

fn parse(text: &str) -> Option<FaultKey> {
    let (word, target) = text.split_once(':')?;
    let kind = *FaultKind::ALL.iter().find(|kind| kind.word() == word)?;
    if kind == FaultKind::Drift {
        return Some(FaultKey::node(kind, target.parse().ok()?, 0));
    }

    let (target, n) = target.split_once(FaultKey::separator(kind))?;
    let is_link = FaultKey::is_link(kind);
    let is_in_handler = FaultKey::is_in_handler(kind);
    let takes_pair = is_link || is_in_handler || kind == FaultKind::Skip;
    if takes_pair && let Some((from, to)) = target.split_once('>') {
        let (n, copy) = match n.strip_suffix('+') {
            Some(n) if is_in_handler => (n, FaultKey::COPY),
            _ => (n, 0),
        };
        let n = n.parse::<u64>().ok()? | copy;
        return Some(FaultKey::link(
            kind,
            from.parse().ok()?,
            to.parse().ok()?,
            n,
        ));
    }

    let n = n.parse().ok()?;
    match target.split_once('.') {
        Some((a, name)) => {
            let key = FaultKey::handler(kind, a.parse().ok()?, Name::parse(name)?, n);
            (is_in_handler || Tag::parse(&key).is_some()).then_some(key)
        }
        _ if is_link || is_in_handler => None,
        _ => Some(FaultKey::node(kind, target.parse().ok()?, n)),
    }
}

/// Parses the argument of `--keep`, which is a comma-separated list of keys, or `none`.
pub fn parse_keys(text: &str) -> Result<Vec<FaultKey>, BadKey> {
    if text.trim() == "none" || text.trim().is_empty() {
        return Ok(Vec::new());
    }
    text.split(',').map(str::parse).collect()
}

/// Formats keys the way [`parse_keys`] expects them.
pub fn print_keys(keys: &[FaultKey]) -> String {
    if keys.is_empty() {
        return "none".to_string();
    }
    let words: Vec<_> = keys.iter().map(FaultKey::to_string).collect();
    words.join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_draws_are_frozen() {
        assert_eq!(mix(1), 0x5692161d100b05e5);
        let key = FaultKey::link(FaultKind::Drop, 1, 2, 3);
        assert_eq!(key.draw(7).bits(), 8997664942830844046);
        assert_eq!(key.draw(7).again(1).bits(), 8549464902676217762);
        let key = FaultKey::handler(FaultKind::CrashInHandler, 1, Name::of("Election"), 2);
        assert_eq!(key.draw(7).bits(), 14787405093580368324);
    }

    #[test]
    fn keys_round_trip_through_text() {
        let keys = [
            FaultKey::link(FaultKind::Drop, 1, 2, 3),
            FaultKey::node(FaultKind::Pause, 4, 12),
            FaultKey::link(FaultKind::CrashInHandler, 0, 1, 17),
            FaultKey::link(FaultKind::PauseInHandler, 0, 1, 17 | FaultKey::COPY),
            FaultKey::handler(FaultKind::PauseInHandler, 2, Name::of("Retry { id: 3 }"), 4),
            FaultKey::node(FaultKind::Drift, 2, 0),
        ];
        let text = print_keys(&keys);
        let wanted = "drop:1>2#3,pause:4@12,cut:0>1#17,stall:0>1#17+,stall:2.Retry.id.3#4,drift:2";
        assert_eq!(text, wanted);
        assert_eq!(parse_keys(&text).unwrap(), keys);
        assert_eq!(parse_keys("none").unwrap(), []);

        // The last two are in the format of version 1 of the simulator.
        for bad in [
            "drop:1",
            "drop:1>2#3+",
            "cut:0.#1",
            "scene:0.at.1#5",
            "crash:1.timers@0",
            "cut:0.a b#1",
            "cut:0#17",
            "stall:1#2",
        ] {
            assert!(parse_keys(bad).is_err(), "{bad}");
        }
    }
}
