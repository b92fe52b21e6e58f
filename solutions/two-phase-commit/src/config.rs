//! The settings of a participant and of a coordinator. Provided.

use crate::names::Account;
use std::time::Duration;

/// The configuration of a [`crate::Participant`]. [`ParticipantConfig::of_stage`] turns off the features
/// that you write in later stages.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ParticipantConfig {
    /// The accounts that the bank has when it first starts, with their balances.
    pub accounts: Vec<(Account, i64)>,
    /// How many transactions may be prepared at the same time (`max_prepared_transactions` in
    /// PostgreSQL).
    pub max_prepared: usize,
    /// When the log grows beyond this many bytes, the bank writes a checkpoint.
    pub log_limit: u64,
    /// From stage 3 on: whether the participant takes action when it stops hearing about a
    /// transaction.
    pub recovers: bool,
    /// How long the participant waits for a message about a transaction before it takes action.
    pub silence: Duration,
    /// From stage 4 on: whether [`crate::Action::Share`] takes locks, and transactions wait for
    /// locks.
    pub serializable: bool,
    /// How long a transaction waits for a lock before it checks whether it should give up.
    pub lock_patience: Duration,
    /// From stage 4 on: whether the bank votes [`crate::Vote::ReadOnly`] on a transaction that
    /// hasn't changed anything here. PostgreSQL doesn't have this vote.
    pub read_only_votes: bool,
}

impl ParticipantConfig {
    /// The configuration for this stage (1 to 4), with the features of later stages turned off.
    pub fn of_stage(stage: u32, accounts: &[(Account, i64)]) -> Self {
        ParticipantConfig {
            accounts: accounts.to_vec(),
            max_prepared: 64,
            log_limit: 1 << 20,
            recovers: stage >= 3,
            silence: Duration::from_millis(200),
            serializable: stage >= 4,
            lock_patience: Duration::from_millis(100),
            read_only_votes: stage >= 4,
        }
    }
}

/// The configuration of a [`crate::Coordinator`]. [`CoordinatorConfig::of_stage`] turns off the features
/// that you write in later stages.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CoordinatorConfig {
    /// How long the coordinator waits for a transaction's work, and then again for its votes,
    /// before it aborts the transaction. This is shorter than
    /// [`crate::ParticipantConfig::silence`], because otherwise participants would give up on
    /// transactions that are still running.
    pub patience: Duration,
    /// From stage 3 on: whether the coordinator replies to participants in doubt, resends commits,
    /// and eventually forgets them.
    pub recovers: bool,
    /// How often the coordinator resends a commit to the participants that haven't acknowledged it.
    pub repeat_every: Duration,
    /// How many commits the coordinator still remembers after all their participants have
    /// acknowledged them, so that it can tell a client the outcome.
    pub remember: usize,
    /// When the log grows beyond this many bytes, the coordinator shortens it.
    pub log_limit: u64,
}

impl CoordinatorConfig {
    /// The configuration for this stage (2 to 5), with the features of later stages turned off.
    pub fn of_stage(stage: u32) -> Self {
        CoordinatorConfig {
            patience: Duration::from_millis(150),
            recovers: stage >= 3,
            repeat_every: Duration::from_millis(100),
            remember: 0,
            log_limit: 1 << 20,
        }
    }
}
