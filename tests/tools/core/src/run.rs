//! Runs graded tests, each in a process of its own with limits, and collects their verdicts.

pub mod channel;
pub mod evidence;
pub mod guard;
pub mod launcher;
pub mod output;
pub mod process;
pub mod regressions;
pub mod sandbox;
pub mod settings;
pub mod temporary;
pub mod testing;
pub mod trace;
mod usage;
// What the simulator and the runner exchange. Both compile this one file.
#[path = "../../../sim/src/protocol.rs"]
pub mod protocol;
