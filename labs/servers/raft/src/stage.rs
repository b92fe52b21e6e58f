//! How much of the Raft lab the server may use. It runs from stage 4 on, and never calls the parts
//! of Raft that later stages add.

use serde::{Deserialize, Serialize};

/// The last stage of the lab that the server's Raft has finished.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Stage {
    /// Elections, replication, persistence and reads. The log is never compacted.
    Store = 4,
    /// Adds compaction and `InstallSnapshot`.
    Snapshots = 5,
    /// Adds membership changes, PreVote, leadership transfers and leases.
    Membership = 6,
}

impl Stage {
    /// Returns the stage of the code that this program was compiled from.
    ///
    /// `cargo lab real raft` runs the learner's tests, and passes the result to the compiler. As an
    /// option of the server, the stage could be forgotten, or be later than that of the code.
    pub fn compiled() -> Stage {
        match option_env!("LAB_SERVER_STAGE") {
            Some("4") => Stage::Store,
            Some("5") => Stage::Snapshots,
            Some("6") | None => Stage::Membership,
            Some(other) => panic!("LAB_SERVER_STAGE must be 4, 5 or 6, not {other:?}"),
        }
    }

    /// Fails with a message for the user if `needed` comes after this stage.
    pub fn require(self, needed: Stage) -> Result<(), &'static str> {
        match needed {
            _ if needed <= self => Ok(()),
            Stage::Membership => Err(
                "this needs stage 6 of the Raft lab, which this server was built without. Once \
                 all six stages pass, run `cargo lab real raft` and restart every member",
            ),
            _ => Err(
                "this needs stage 5 of the Raft lab, which this server was built without. Once \
                 that stage passes, run `cargo lab real raft` and restart every member",
            ),
        }
    }
}
