//! Detects duplicate commands, so that a command that's in the log twice is only applied once.
//!
//! For example, if a member's commands 0, 1 and 3 have been applied, its session has `floor` 2 and
//! `above` `{3}`. Applying command 2 then moves `floor` to 4.

use super::super::api::MemberId;
use super::super::command::Envelope;
use std::collections::{BTreeMap, BTreeSet};

/// The sequence numbers that one member has used up in its latest boot.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Session {
    pub boot: u64,
    /// Every command below this has been applied, or must never be.
    pub floor: u64,
    /// The applied commands from `floor` on. This stays small, because each of the member's
    /// envelopes raises `floor` to its oldest pending command.
    pub above: BTreeSet<u64>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Sessions {
    pub members: BTreeMap<MemberId, Session>,
}

impl Sessions {
    /// Updates the sender's session from an envelope's `boot` and `floor`. Call this before
    /// [`Self::admit`].
    pub fn open(&mut self, envelope: &Envelope) {
        let session = self.members.entry(envelope.origin).or_default();
        if envelope.boot > session.boot {
            *session = Session {
                boot: envelope.boot,
                ..Session::default()
            };
        }
        if envelope.boot == session.boot && envelope.floor > session.floor {
            session.floor = envelope.floor;
            session.above = session.above.split_off(&envelope.floor);
        }
    }

    /// Marks a command as applied and returns true, unless it's a duplicate, or its sender has
    /// given up on it or is known to have restarted since.
    pub fn admit(&mut self, envelope: &Envelope, sequence: u64) -> bool {
        let Some(session) = self.members.get_mut(&envelope.origin) else {
            return false;
        };
        if envelope.boot != session.boot || sequence < session.floor {
            return false;
        }
        if !session.above.insert(sequence) {
            return false;
        }

        while session.above.remove(&session.floor) {
            session.floor += 1;
        }
        true
    }

    /// Returns true if a member's command has been applied, or never will be.
    pub fn is_done(&self, origin: MemberId, boot: u64, sequence: u64) -> bool {
        let Some(session) = self.members.get(&origin) else {
            return false;
        };
        if boot != session.boot {
            return boot < session.boot;
        }
        sequence < session.floor || session.above.contains(&sequence)
    }
}
