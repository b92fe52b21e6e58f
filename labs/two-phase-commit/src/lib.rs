//! Two-phase commit: a transaction that spans several banks commits at all of them or at none. The
//! real system that we compare it with is PostgreSQL.
//!
//! **Idea.** First, every participant promises that it can commit. Then the coordinator decides,
//! and it makes sure that its decision is on disk before any other node learns it.
//!
//! **Trade-offs.** Once a participant has promised, it keeps its locks until it learns the
//! decision. If the coordinator is down, that can take until the coordinator comes back. The
//! protocol is safe, but it blocks.
//!
//! **Where to look.** Both routes through the lab use these files. Each route's own files are
//! listed in its block below, and `cargo lab route two-phase-commit` switches between the blocks.
//!
//! | file | stage | what it contains |
//! |---|---|---|
//! | `names.rs`, `account.rs`, `message.rs`, `view.rs` | | provided: the types that nodes exchange and show |
//! | `config.rs` | | provided: [`ParticipantConfig`] and [`CoordinatorConfig`] |
//! | `recent.rs` | | provided: [`Recent`], a set of transactions that doesn't grow forever |
//! | `audit.rs` | 4 | [`audit`], which has to get the right total |
//! | `driver.rs` | 5 | [`Driver`]: turns a database into a participant |
//! | `database.rs` | | provided: [`Database`], a simulated database that follows PostgreSQL's rules |
//! | `client.rs`, `cast.rs` | | provided: [`Client`], and [`Cast`], a simulated node that plays one of the roles |
//!
//! The servers are in `labs/servers/two-phase-commit`: `bank-server` wraps [`Participant`], and
//! `tx-server` wraps [`Coordinator`] and [`Driver`].
//!
//! Architecture invariant: none of these files uses a clock, a thread or a socket. The time comes
//! from `cx`.

mod account;
mod audit;
// `Accounts` has a `Begun` on both routes, but only the guided one reads it.
#[allow(dead_code)]
mod begun;
mod cast;
mod client;
mod config;
mod database;
mod driver;
mod message;
mod names;
mod recent;
mod view;

pub use account::{Accounts, Action, Refused, Row, Statement};
pub use audit::audit;
pub use cast::{Cast, CastConfig};
pub use client::Client;
pub use config::{CoordinatorConfig, ParticipantConfig};
pub use database::{
    DUPLICATE_OBJECT, Database, DatabaseConfig, FAILED_TRANSACTION, LOCK_NOT_AVAILABLE,
    OTHER_DATABASE, Query, Session, SqlResult, UNDEFINED_OBJECT,
};
pub use driver::{Driver, DriverConfig, Phase, Transaction, gid_of, name_of};
pub use message::{Job, Msg, Op, Reply, Request, Ret, Timer};
pub use names::{Account, Decision, Gid, Outcome, Past, Vote};
pub use recent::Recent;
pub use view::{
    BranchView, CommittedView, CoordinatorView, DatabaseView, DriverView, ParticipantView,
    UndecidedView, View,
};

// route: guided

mod coordinator; // stage 2: collecting votes, and the commit point
mod decision_log; // stages 2 and 3: the coordinator's decision records and end records
mod in_doubt; // stage 3: what a participant does when the coordinator is silent
mod late_requests; // provided: how a participant handles requests about work that is gone
mod locks; // stage 4: shared locks, waiting, deadlocks
mod participant; // stage 1: doing the work, voting, and carrying out the decision
mod recovery; // stage 3: what a coordinator says after a crash, and when it forgets a commit
mod write_ahead_log; // stage 1: a participant's log, checkpoint and recovery

pub use coordinator::{Coordinator, EPOCH_FILE, Undecided};
pub use decision_log::{DECISION_FILE, DecisionRecord};
pub use locks::Waiting;
pub use participant::{Branch, Caller, Participant};
pub use write_ahead_log::{BankRecord, CHECKPOINT_FILE, LOG_FILE};

// route: end

/* route: whole

mod whole;

pub use whole::{CHECKPOINT_FILE, Coordinator, DECISION_FILE, EPOCH_FILE, LOG_FILE, Participant};

route: end */
