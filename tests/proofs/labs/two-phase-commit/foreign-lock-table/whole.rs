//! The whole of two-phase commit: a participant and a coordinator of your own design. The book's
//! page "Write the whole protocol" has a brief for each stage.
//!
//! You can add more files under `src/whole/`.

mod coordinator;
mod files;
mod locks;
mod participant;

pub use coordinator::Coordinator;
pub use participant::Participant;

// You choose what's in these files. The tests and the servers only need to know their names.

/// A participant's log.
pub const LOG_FILE: &str = "log";
/// A participant's checkpoint, if it keeps one outside its log.
pub const CHECKPOINT_FILE: &str = "checkpoint";
/// A coordinator's log.
pub const DECISION_FILE: &str = "decisions";
/// A coordinator's epoch, if it keeps that outside its log.
pub const EPOCH_FILE: &str = "epoch";
