//! What has happened so far in a run of a broken board.
//!
//! A server can't tell a client's second `Add` from a late copy of its first, or a duplicate from a
//! message that was sent again. These notes can, so that a bug only shows if the suite really does
//! what its lesson is about. They aren't part of a server, because they have to survive crashes.

use super::board::RoundId;
use dist_testing::Op;
use node::Addr;
use std::cell::RefCell;

#[derive(Default)]
pub struct Notes {
    pub faulty_line_ran: bool,
    /// Every call that has reached a server, with its client.
    pub calls: Vec<(u32, Op)>,
    /// The rounds whose query went out more than once, with the server that sent it.
    pub resent: Vec<(Addr, RoundId)>,
}

thread_local! {
    static NOTES: RefCell<Notes> = RefCell::default();
}

pub fn with<T>(action: impl FnOnce(&mut Notes) -> T) -> T {
    NOTES.with_borrow_mut(action)
}

/// Returns the notes of the run that has just ended, and clears them for the next one.
pub fn take() -> Notes {
    NOTES.take()
}

/// Returns `condition`, and notes that the faulty line runs if it's true.
pub fn faulty_if(condition: bool) -> bool {
    with(|notes| notes.faulty_line_ran |= condition);
    condition
}

/// How many calls so far match, given their client and operation.
pub fn count(matches: impl Fn(u32, Op) -> bool) -> usize {
    with(|notes| notes.calls.iter().filter(|(client, op)| matches(*client, *op)).count())
}

pub fn calls_since_last_list() -> usize {
    with(|notes| notes.calls.iter().rev().take_while(|(_, op)| !matches!(op, Op::List)).count())
}
