//! The messages between nodes, the questions of clients and their answers, and all timers. Given.

use crate::account::{Refused, Row, Statement};
use crate::database::{Query, Session, SqlResult};
use crate::names::{Decision, Gid, Outcome, Vote};
use node::Addr;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Every message of the lab. All roles of a simulation share this type.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// To a participant, about one transaction.
    Request(Gid, Request),
    /// From a participant, to the node that sent the request.
    Reply(Gid, Reply),
    /// From a participant in doubt to the coordinator or to another participant: how did this
    /// transaction end? The answer is a [`Request::Finish`], or none (stage 3).
    Inquiry(Gid),
    /// From a driver to its database (stage 5).
    Query(Session, Query),
    /// From a database to a driver: the result of that query (stage 5).
    Result(Session, Query, SqlResult),
}

impl Msg {
    /// The transaction that the message is about; `None` between a driver and its database.
    pub fn gid(&self) -> Option<Gid> {
        match self {
            Msg::Request(gid, _) | Msg::Reply(gid, _) | Msg::Inquiry(gid) => Some(*gid),
            Msg::Query(..) | Msg::Result(..) => None,
        }
    }
}

/// What a participant is asked. A request can be lost or arrive twice. From stage 3 on, it can also
/// arrive after a later one.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Request {
    /// Carries out these statements, in order, as a part of the transaction. Answered with
    /// [`Reply::Rows`] or [`Reply::Refused`].
    Work {
        /// Which request for work of this transaction it is at this participant, from 1. A copy is
        /// ignored or refused. A participant that lacks the step before refuses it.
        step: u32,
        /// The statements.
        statements: Vec<Statement>,
    },
    /// Asks whether the participant can commit. Answered with [`Reply::Vote`].
    Prepare {
        /// All participants of the transaction. In doubt they can ask each other (stage 3).
        participants: BTreeSet<Addr>,
    },
    /// Ends the transaction. A commit is answered with [`Reply::Finished`]. A coordinator needs no
    /// answer to an abort and gets none.
    Finish(Decision),
}

/// What a participant answers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Reply {
    /// The statements of this step are done. One row each, in order.
    Rows {
        /// The step of the request.
        step: u32,
        /// What the statements left or read.
        rows: Vec<Row>,
    },
    /// A statement could not be carried out.
    Refused(Refused),
    /// The vote.
    Vote(Vote),
    /// The transaction has ended here, and that survives a crash. From stage 3 on, a one-phase
    /// commit is answered with [`Decision::Abort`] if the bank has given up since its start.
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

/// What a program asks of a node.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Op {
    /// A coordinator: do these jobs one after another, then commit. Answered with [`Ret::Committed`]
    /// or [`Ret::Aborted`].
    Run(Vec<Job>),
    /// A coordinator: begin a transaction whose work is done elsewhere. Answered with [`Ret::Begun`].
    Begin,
    /// A coordinator: commit a transaction that [`Op::Begin`] began, and that has worked at these
    /// participants. Answered as [`Op::Run`].
    Commit(Gid, BTreeSet<Addr>),
    /// A coordinator: abort a transaction that [`Op::Begin`] began. Answered with [`Ret::Aborted`].
    Abort(Gid),
    /// A coordinator: how did this transaction end? Answered with [`Ret::Outcome`].
    Outcome(Gid),
    /// A client: send this message to that node. Answered with [`Ret::Heard`]: the next message from
    /// there about the same transaction.
    Ask(Addr, Msg),
    /// A client: send this message to that node. Answered at once, with [`Ret::Said`].
    Say(Addr, Msg),
}

/// The answer to a program.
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
        /// The refusal of a statement, if that is the reason.
        why: Option<Refused>,
    },
    /// The transaction has begun.
    Begun(Gid),
    /// How the transaction ended.
    Outcome(Outcome),
    /// The answer to [`Op::Ask`].
    Heard(Msg),
    /// The message has left.
    Said,
    /// This node does not support the operation, or it was replaced by the same one.
    NotHere,
}

/// Every timer of the lab.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// A coordinator: the work or the votes of this transaction have not come in time.
    Undecided(Gid),
    /// A coordinator: some participant may not know of a commit (stage 3).
    Repeat,
    /// A participant: it has received nothing about this transaction for a while (stage 3).
    Silence(Gid),
    /// A participant: this transaction has waited for a lock for a while (stage 4).
    LockWait(Gid),
    /// A driver: look for prepared transactions in the database (stage 5).
    Sweep,
    /// A simulated database: the connection of this transaction has been idle for too long (stage 5).
    Idle(Gid),
}
