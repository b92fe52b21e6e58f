//! Two-phase commit: a transaction over several banks that is committed at all of them or at none. The
//! real counterpart is PostgreSQL.
//!
//! **Idea.** First every participant promises, then the coordinator decides, and its decision is on
//! the disk before any other node learns it.
//!
//! **Trade-offs.** A participant that has promised keeps its locks until it learns the decision. If the
//! coordinator is away, that takes as long as the coordinator is away: the protocol is safe, and it blocks.
//!
//! **Where to look.**
//!
//! | file | stage | what it contains |
//! |---|---|---|
//! | `names.rs`, `account.rs`, `message.rs`, `view.rs` | | given: the types that nodes exchange and show |
//! | `participant.rs` | 1 | [`Participant`]: work, the vote, the decision |
//! | `write_ahead_log.rs` | 1 | a participant's disk: log, checkpoint, recovery |
//! | `coordinator.rs` | 2 | [`Coordinator`]: votes, and the commit point |
//! | `decision_log.rs` | 2, 3 | the coordinator's disk: decision records and end records |
//! | `in_doubt.rs` | 3 | what a participant does when the coordinator is silent |
//! | `recovery.rs` | 3 | what a coordinator says after a crash, and when it forgets |
//! | `begun.rs` | | given: how a participant recognises a late copy of its work |
//! | `audit.rs`, `locks.rs` | 4 | [`audit`]: a sum that is right; shared locks, waiting, deadlocks |
//! | `driver.rs` | 5 | [`Driver`]: a database as a participant |
//! | `database.rs` | | given: [`Database`], a simulated one with PostgreSQL's rules |
//! | `client.rs`, `cast.rs` | | given: [`Client`], and [`Cast`], a node of a simulation that plays one of the roles |
//!
//! The servers are in `labs/servers/two-phase-commit`: `bank-server` wraps [`Participant`], and `tx-server`
//! wraps [`Coordinator`] and [`Driver`].
//!
//! Architecture invariant: no file here uses a clock, a thread or a socket. The time comes from `cx`.

mod account;
mod audit;
mod begun;
mod cast;
mod client;
mod coordinator;
mod database;
mod decision_log;
mod driver;
mod in_doubt;
mod locks;
mod message;
mod names;
mod participant;
mod recovery;
mod view;
mod write_ahead_log;

pub use account::{Accounts, Action, Refused, Row, Statement};
pub use audit::audit;
pub use cast::{Cast, CastConfig};
pub use client::Client;
pub use coordinator::{Coordinator, CoordinatorConfig, EPOCH_FILE, Undecided};
pub use database::{
    DUPLICATE_OBJECT, Database, DatabaseConfig, FAILED_TRANSACTION, LOCK_NOT_AVAILABLE,
    OTHER_DATABASE, Query, Session, SqlResult, UNDEFINED_OBJECT,
};
pub use decision_log::{DECISION_FILE, DecisionRecord};
pub use driver::{Driver, DriverConfig, Phase, Transaction, gid_of, name_of};
pub use locks::Waiting;
pub use message::{Job, Msg, Op, Reply, Request, Ret, Timer};
pub use names::{Account, Decision, Gid, Outcome, Past, Vote};
pub use participant::{Branch, Caller, Participant, ParticipantConfig};
pub use view::{
    BranchView, CommittedView, CoordinatorView, DatabaseView, DriverView, ParticipantView,
    UndecidedView, View,
};
pub use write_ahead_log::{BankRecord, CHECKPOINT_FILE, LOG_FILE};
