//! Two servers that put the two-phase commit lab behind PostgreSQL's protocol. We provide all of
//! this code.
//!
//! | module | contents |
//! |---|---|
//! | [`bank`] | `bank-server`, a small database built on the lab's participant |
//! | [`tx`] | `tx-server`, which puts the lab's coordinator in front of several databases |
//! | [`wire`] | PostgreSQL's wire protocol, which both servers use |
//! | [`sql`] | the SQL tokenizer, which both servers use |
//!
//! The programs are `bank_server.rs` and `tx_server.rs`. They declare these modules themselves, and
//! are compiled three times: in this package and the solution's against the reference solution, and
//! in the lab's package against the learner's code. That's why the servers may only use the public
//! interface of `dist_commit`.

pub mod bank;
pub mod sql;
pub mod tx;
pub mod wire;
