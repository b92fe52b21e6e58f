//! [`Limits`] sets how close a world comes to the worst behavior that the service traits allow.

use node::Addr;
use services::{CALL_TIMEOUT, MAX_CLOCK_SKEW};
use sim::ms;
use std::time::Duration;

#[derive(Clone, Copy)]
pub(crate) struct Limits {
    /// The process whose wall clock is `MAX_CLOCK_SKEW` ahead of all others.
    ahead: Option<Addr>,
    /// A call without an answer fails after this time.
    pub(crate) timeout: Duration,
    /// The distance between the offsets of two neighboring records.
    pub(crate) offset_step: u64,
}

impl Limits {
    pub(crate) const USUAL: Limits = Limits { ahead: None, timeout: ms(500), offset_step: 1 };

    pub(crate) fn reached(ahead: Addr) -> Limits {
        // A shop's timers are late by up to 10 ms each, which must not count against the shop.
        Limits { ahead: Some(ahead), timeout: CALL_TIMEOUT - ms(30), offset_step: 1_000 }
    }

    /// How far the wall clock of `process` is ahead of true time, in milliseconds.
    pub(crate) fn skew(self, process: Addr) -> u64 {
        match self.ahead {
            Some(ahead) if ahead == process => MAX_CLOCK_SKEW.as_millis() as u64,
            Some(_) => 0,
            None => [40, 0, 80][process.0 as usize % 3],
        }
    }
}
