//! A [`Trap`] injects a fault into one of a shop's calls, and can start an [`Outage`] there.

use crate::address::Service;
use crate::call::Call;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::mem::discriminant;
use std::time::Duration;

/// What happens to a call.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Fault {
    /// The service refuses the call.
    NotDone,
    /// The call never arrives.
    LoseRequest,
    /// The call takes effect, and its answer never arrives.
    LoseAnswer,
    /// The call fails with `Unknown` at once, and arrives this much later.
    Late(Duration),
    /// The call arrives this much later, while the shop waits for it.
    Delay(Duration),
    /// The answer arrives this much later.
    DelayAnswer(Duration),
    /// The shop crashes before the call leaves, and restarts after this time.
    CrashBefore(Duration),
    /// The shop crashes when the call has taken effect, and restarts after this time.
    CrashAfter(Duration),
    /// The shop pauses for this time before the call leaves.
    PauseBefore(Duration),
    /// The shop pauses for this time when the call has taken effect, and then reads the answer.
    PauseAfter(Duration),
    /// The call fails with `Unknown` at once, and never arrives.
    Unknown,
}

impl Fault {
    /// How much later the call arrives.
    pub(crate) fn delay(self) -> Option<Duration> {
        match self {
            Fault::Late(time) | Fault::Delay(time) | Fault::PauseBefore(time) => Some(time),
            _ => None,
        }
    }
}

/// Completes a sentence about "this call".
impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Fault::NotDone => write!(f, "it fails with NotDone"),
            Fault::Unknown => write!(f, "it fails with Unknown, and never arrives"),
            Fault::LoseRequest => write!(f, "it never arrives"),
            Fault::LoseAnswer => write!(f, "its answer is lost"),
            Fault::Late(time) => write!(f, "it fails with Unknown, and arrives {time:?} later"),
            Fault::Delay(time) => write!(f, "it arrives {time:?} late"),
            Fault::DelayAnswer(time) => write!(f, "its answer arrives {time:?} late"),
            Fault::CrashBefore(_) => write!(f, "the shop crashes just before it"),
            Fault::CrashAfter(_) => write!(f, "the shop crashes just after it"),
            Fault::PauseBefore(time) => {
                write!(f, "the shop pauses for up to {time:?} just before it")
            }
            Fault::PauseAfter(time) => {
                write!(f, "the shop pauses for up to {time:?} just after it")
            }
        }
    }
}

/// The calls that a [`Trap`] counts.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Calls {
    /// Every call.
    All,
    /// The calls of this service.
    To(Service),
    /// The calls that can change something.
    Writes,
    /// The calls that can change something in this service.
    WritesTo(Service),
    /// The calls with this [`Call::key`].
    Key(String),
}

impl Calls {
    pub(crate) fn include(&self, call: &Call) -> bool {
        match self {
            Calls::All => true,
            Calls::To(service) => call.service() == *service,
            Calls::Writes => call.writes(),
            Calls::WritesTo(service) => call.writes() && call.service() == *service,
            Calls::Key(key) => call.key() == key,
        }
    }
}

/// Which of the shop's later calls also fail once a trap has hit a call. The outage lasts until the
/// trap is removed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Outage {
    /// Each call of the same service has this fault.
    OfService(Fault),
    /// Each call of the same method with the same key has this fault. The service answers all other
    /// calls.
    OfCall(Fault),
}

/// A fault for one of the next calls of a shop, or no fault.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Trap {
    passing: usize,
    fault: Option<Fault>,
    outage: Option<Outage>,
}

impl Trap {
    /// A trap that never injects a fault.
    pub const NONE: Trap = Trap { passing: 0, fault: None, outage: None };

    /// Returns a trap that lets `passing` calls through, and injects `fault` into the next one.
    pub const fn at(passing: usize, fault: Fault) -> Trap {
        Trap { passing, fault: Some(fault), outage: None }
    }

    /// Returns a trap that injects `fault` into the next call, and then starts `outage`.
    pub const fn lasting(fault: Fault, outage: Outage) -> Trap {
        Trap { passing: 0, fault: Some(fault), outage: Some(outage) }
    }

    /// Returns the fault that the trap injects.
    pub fn fault(self) -> Option<Fault> {
        self.fault
    }

    /// The outage that follows its fault.
    pub fn outage(self) -> Option<Outage> {
        self.outage
    }

    /// Makes the trap let `passing` calls through first.
    pub(crate) fn after(self, passing: usize) -> Trap {
        Trap { passing, ..self }
    }
}

/// The trap that hits the next call.
impl From<Fault> for Trap {
    fn from(fault: Fault) -> Trap {
        Trap::at(0, fault)
    }
}

/// A trap that is set in a process.
pub(crate) struct SetTrap {
    calls: Calls,
    trap: Trap,
    struck: Option<Call>,
}

impl SetTrap {
    pub(crate) fn new(calls: Calls, trap: Trap) -> Self {
        SetTrap { calls, trap, struck: None }
    }

    /// Counts the process's next call, and returns its fault.
    pub(crate) fn count(&mut self, call: &Call) -> Option<Fault> {
        let first = self.trap.fault?;
        if let Some(struck) = &self.struck {
            let is_same = discriminant(call) == discriminant(struck) && call.key() == struck.key();
            return match self.trap.outage? {
                Outage::OfService(fault) => (call.service() == struck.service()).then_some(fault),
                Outage::OfCall(fault) => is_same.then_some(fault),
            };
        }
        if !self.calls.include(call) {
            return None;
        }
        if self.trap.passing > 0 {
            self.trap.passing -= 1;
            return None;
        }
        self.struck = Some(call.clone());
        Some(first)
    }
}
