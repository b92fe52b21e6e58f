//! The messages under way.

use super::nodes::EventId;

/// The most that can be under way.
const ROOM: usize = 20;

/// A set of messages: their numbers in order, and zeros behind them.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default)]
pub struct Net([EventId; ROOM]);

impl Net {
    /// The messages as they are now.
    pub fn iter(self) -> impl Iterator<Item = EventId> {
        self.0.into_iter().take_while(|message| *message > 0)
    }
    /// Whether a message is under way.
    pub fn has(&self, message: EventId) -> bool {
        self.0.contains(&message)
    }

    /// Adds a message. Equal messages are one.
    pub fn insert(&mut self, message: EventId) {
        let at = self.0.iter().position(|known| *known == 0 || *known >= message);
        let room = "a scope has at most 20 messages under way";
        let at = at.expect(room);
        if self.0[at] != message {
            assert_eq!(self.0[ROOM - 1], 0, "{room}");
            self.0[at..].rotate_right(1);
            self.0[at] = message;
        }
    }

    /// Removes a message, if it is there.
    pub fn remove(&mut self, message: EventId) {
        if let Some(at) = self.0.iter().position(|known| *known == message) {
            self.0[at..].rotate_left(1);
            self.0[ROOM - 1] = 0;
        }
    }
}
