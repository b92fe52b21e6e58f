//! [`Tag`]: further kinds of keys. [`FaultKind`] is exhaustive and cannot grow, so such a key has a word and some numbers as its name.

use super::{FaultKey, FaultKind};
use crate::name::Name;

/// All but the last belong to the schedule of a search.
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

    /// The kind of its keys, the word in their names, and how many numbers follow it.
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

    pub(crate) fn key(self, a: u32, numbers: &[u32], n: u64) -> FaultKey {
        let (kind, keyword, _) = self.syntax();
        let mut name = keyword.to_string();
        for number in numbers {
            name += &format!(".{number}");
        }
        FaultKey::handler(kind, a, Name::of(&name), n)
    }

    /// The tag of a key that has one, and the numbers in its name.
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
