//! `bank-server`, which puts the lab's [`Participant`](dist_commit::Participant) behind
//! PostgreSQL's protocol.
//!
//! It's a database with prepared transactions and a single table:
//!
//! ```sql
//! accounts (id text primary key, balance bigint not null check (balance >= 0))
//! ```
//!
//! The crate's `README.md` lists what it supports, and the tests' `differences.md` lists where it
//! differs from PostgreSQL.
//!
//! A statement passes through these files, from top to bottom:
//!
//! | file in `bank/` | what it does |
//! |---|---|
//! | `net.rs` | accepts connections ([`run()`], [`BankConfig`]) |
//! | `connection.rs` | does the handshake, reads messages and buffers responses |
//! | `session.rs` | handles the simple and the extended query protocol |
//! | `sql.rs`, `sql/` | parses the text |
//! | `plan.rs` | works out the types of the parameters and the result |
//! | `run.rs` | dispatches on the kind of statement |
//! | `query.rs` | reads and changes rows |
//! | `transaction.rs` | tracks the session's transaction, and calls the node |
//! | `node.rs` | asks the participant for locks, balances, votes and decisions ([`Bank`]) |
//!
//! Along the way, `evaluate.rs` and `value.rs` compute expressions, `settings.rs` handles `set` and
//! `show`, and `refusal.rs` translates the participant's errors.

mod connection;
mod evaluate;
pub(crate) mod format;
mod net;
mod node;
mod plan;
mod query;
mod refusal;
mod run;
mod session;
mod settings;
mod sql;
mod transaction;
mod value;

pub use self::format::{claim_directory, route};
pub use self::net::{BankConfig, Server, run, serve};
pub use self::node::Bank;

/// The `server_version` setting, which clients use to work out what we support.
const SERVER_VERSION: &str = "15.0 (bank-server)";
/// The result of `version()`.
const VERSION: &str = "PostgreSQL 15.0 (bank-server, of the lab on two-phase commit)";
