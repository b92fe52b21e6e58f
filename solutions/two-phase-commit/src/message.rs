//! The messages between nodes, the clients' operations and their results, and all the timers.
//! Provided.

use crate::account::{Refused, Row, Statement};
use crate::database::{Query, Session, SqlResult};
use crate::names::{Decision, Gid, Outcome, Vote};
use node::Addr;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Every message in this lab. All the roles in a simulation share this type.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// To a participant, about one transaction.
    Request(Gid, Request),
    /// From a participant, to the node that sent the request.
    Reply(Gid, Reply),
    /// From a participant in doubt, to the coordinator or another participant: "How did this
    /// transaction end?" The reply, if there is one, is a [`Request::Finish`] (stage 3).
    Inquiry(Gid),
    /// From a driver to its database (stage 5).
    Query(Session, Query),
    /// From a database to a driver: the result of that query (stage 5).
    Result(Session, Query, SqlResult),
}

impl Msg {
    /// The transaction that the message is about, or `None` for a message between a driver and its
    /// database.
    pub fn gid(&self) -> Option<Gid> {
        match self {
            Msg::Request(gid, _) | Msg::Reply(gid, _) | Msg::Inquiry(gid) => Some(*gid),
            Msg::Query(..) | Msg::Result(..) => None,
        }
    }
}

/// A request to a participant. It can get lost or arrive twice. From stage 3 on, it can also arrive
/// after a later request.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Request {
    /// Executes these statements in order, as part of the transaction. The reply is [`Reply::Rows`]
    /// or [`Reply::Refused`].
    Work {
        /// Numbers the transaction's work requests to this participant, starting at 1. A duplicate
        /// is ignored, or rejected if the transaction is past its work. A participant also rejects
        /// the request if it doesn't have the previous step.
        step: u32,
        /// The statements.
        statements: Vec<Statement>,
    },
    /// Asks whether the participant can commit. The reply is [`Reply::Vote`].
    Prepare {
        /// All the transaction's participants, so that they can ask each other when they're in
        /// doubt (stage 3).
        participants: BTreeSet<Addr>,
    },
    /// Ends the transaction. The reply to a commit is [`Reply::Finished`]. A coordinator doesn't
    /// need a reply to an abort, so it doesn't get one.
    Finish(Decision),
}

/// A participant's reply.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Reply {
    /// This step's statements are done. There's one row for each statement, in order.
    Rows {
        /// The step of the request.
        step: u32,
        /// What each statement wrote or read.
        rows: Vec<Row>,
    },
    /// A statement could not be carried out.
    Refused(Refused),
    /// The vote.
    Vote(Vote),
    /// The transaction has ended here, and a crash won't undo that. From stage 3 on, a one-phase
    /// commit gets [`Decision::Abort`] if the bank gave up on the work or lost it in a crash, as
    /// long as it isn't older than the bank's newest 1,000 transactions from that coordinator.
    ///
    /// If a bank's recovery doesn't replay a commit that only read, a repeated commit gets `Abort`
    /// too. That's harmless, because both decisions leave the accounts as they are.
    Finished(Decision),
}

/// A part of a transaction's work.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Job {
    /// The participant that does it.
    pub participant: Addr,
    /// What it does.
    pub statements: Vec<Statement>,
}

/// What an application asks a node to do.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Op {
    /// To a coordinator: do these jobs one after another, then commit. Returns [`Ret::Committed`]
    /// or [`Ret::Aborted`].
    Run(Vec<Job>),
    /// To a coordinator: start a transaction whose work is done elsewhere. Returns [`Ret::Begun`].
    /// From stage 3 on, it's aborted if it's still undecided after 1,000 times the coordinator's
    /// `patience`.
    Begin,
    /// To a coordinator: commit a transaction that [`Op::Begin`] started, and that did work at
    /// these participants. Returns the same results as [`Op::Run`], or [`Ret::Outcome`] if the
    /// transaction is no longer open.
    Commit(Gid, BTreeSet<Addr>),
    /// To a coordinator: abort a transaction that [`Op::Begin`] started. Returns [`Ret::Aborted`],
    /// or [`Ret::Outcome`] if it's already decided.
    Abort(Gid),
    /// To a coordinator: how did this transaction end? Returns [`Ret::Outcome`].
    Outcome(Gid),
    /// To a client: send this message to that node. Returns [`Ret::Heard`], with that node's next
    /// message about the same transaction.
    Ask(Addr, Msg),
    /// To a client: send this message to that node. Returns [`Ret::Said`] right away.
    Say(Addr, Msg),
}

/// The result of an operation, which the application receives.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Ret {
    /// The transaction is committed: all its changes will take effect, whatever happens.
    Committed {
        /// The transaction.
        gid: Gid,
        /// The results of the statements, in order, each with its participant.
        rows: Vec<(Addr, Row)>,
    },
    /// The transaction is aborted: none of its changes will take effect.
    Aborted {
        /// The transaction.
        gid: Gid,
        /// Why a statement was rejected, if that caused the abort.
        why: Option<Refused>,
    },
    /// The transaction has started.
    Begun(Gid),
    /// How the transaction ended.
    Outcome(Outcome),
    /// The reply to [`Op::Ask`].
    Heard(Msg),
    /// The message was sent.
    Said,
    /// This node doesn't support the operation, or a newer operation of the same kind replaced it.
    NotHere,
}

/// Every timer in this lab.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// At a coordinator: this transaction's work or votes didn't arrive in time.
    Undecided(Gid),
    /// At a coordinator: some participant may not know about a commit (stage 3).
    Repeat,
    /// At a participant: there hasn't been a message about this transaction for a while (stage 3).
    Silence(Gid),
    /// At a participant: this transaction has been waiting for a lock for a while (stage 4).
    LockWait(Gid),
    /// At a driver: it's time to look for prepared transactions in the database (stage 5).
    Sweep,
    /// At a simulated database: this transaction's connection has been idle for too long (stage 5).
    Idle(Gid),
}
