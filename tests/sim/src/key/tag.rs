//! Additional kinds of keys.
//!
//! [`FaultKind`] is public and exhaustive, so we can't add variants to it. A tagged key reuses an
//! existing kind, and stores a keyword and some numbers in its name. For example, `part:1.and.2@4`
//! is a partition whose name is `and.2`.

use super::{FaultKey, FaultKind};
use crate::name::Name;

/// The meaning of a tagged key. All tags but `LateTimers` are part of a search's schedule.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Tag {
    /// `scene:PHASE.at.ORDER.ACTIVE.ANSWERED#TIME`: a phase begins.
    Start,
    /// `scene:PHASE.op.ORDER.NTH.CLIENT.TURN.ATTEMPT#TIME`: a client begins an operation.
    Operation,
    /// `scene:0.end.ORDER#TIME`: the last phase ends.
    End,
    /// `crash:NODE.phase@PHASE`: a phase crashes a node.
    Crash,
    /// `pause:NODE.phase@PHASE`: a phase pauses a node.
    Pause,
    /// `part:NODE.and.NODE@PHASE`: a phase cuts a link, in the directions that its plan names.
    Cut,
    /// `pause:NODE.timers@NTH`: after a pause, the due timers fire late.
    LateTimers,
}

impl Tag {
    const ALL: [Tag; 7] = [
        Tag::Start,
        Tag::Operation,
        Tag::End,
        Tag::Crash,
        Tag::Pause,
        Tag::Cut,
        Tag::LateTimers,
    ];

    /// Returns the kind of this tag's keys, their keyword, and how many numbers follow it.
    fn syntax(self) -> (FaultKind, &'static str, usize) {
        match self {
            Tag::Start => (FaultKind::Scene, "at", 3),
            Tag::Operation => (FaultKind::Scene, "op", 5),
            Tag::End => (FaultKind::Scene, "end", 1),
            Tag::Crash => (FaultKind::Crash, "phase", 0),
            Tag::Pause => (FaultKind::Pause, "phase", 0),
            Tag::Cut => (FaultKind::Partition, "and", 1),
            Tag::LateTimers => (FaultKind::Pause, "timers", 0),
        }
    }

    /// Builds a key with this tag. `numbers` go in its name, and `a` and `n` in the fields of those
    /// names.
    pub(crate) fn key(self, a: u32, numbers: &[u32], n: u64) -> FaultKey {
        let (kind, keyword, _) = self.syntax();
        let mut name = keyword.to_string();
        for number in numbers {
            name += &format!(".{number}");
        }
        FaultKey::handler(kind, a, Name::of(&name), n)
    }

    /// Returns a key's tag and the numbers in its name, or `None` if it isn't tagged.
    pub(crate) fn parse(key: &FaultKey) -> Option<(Tag, Vec<u32>)> {
        let name = key.name.to_string();
        let mut parts = name.split('.');
        let keyword = parts.next()?;
        let numbers: Vec<u32> = parts.map(|part| part.parse().ok()).collect::<Option<_>>()?;

        let syntax = (key.kind, keyword, numbers.len());
        let tag = Tag::ALL.into_iter().find(|tag| tag.syntax() == syntax)?;
        Some((tag, numbers))
    }

    pub(crate) fn matches(self, key: &FaultKey) -> bool {
        key.kind == self.syntax().0 && Tag::parse(key).is_some_and(|(tag, _)| tag == self)
    }
}
