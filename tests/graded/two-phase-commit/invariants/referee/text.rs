//! Describes transactions, messages and balances in a rule's sentence.

use dist_commit::{Gid, Msg, Reply, Request, Row, Statement, Timer};
use std::fmt::{Debug, Display};

/// Formats a transaction's ID as a trace does, without its coordinator.
pub fn id(gid: Gid) -> String {
    format!("{}.{}", gid.epoch, gid.seq)
}

pub fn ids(gids: impl IntoIterator<Item = Gid>) -> String {
    list(gids.into_iter().map(id))
}

pub fn list(items: impl IntoIterator<Item = impl Display>) -> String {
    let items: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    format!("[{}]", items.join(", "))
}

/// Returns the name of an enum's variant.
pub fn variant(value: &impl Debug) -> String {
    format!("{value:?}").chars().take_while(char::is_ascii_alphanumeric).collect()
}

pub fn statement(statement: &Statement) -> String {
    format!("{:?} on {}", statement.action, statement.account)
}

pub fn row(row: &Row) -> String {
    let balance = row.balance.map_or("closed".into(), |balance| balance.to_string());
    let writer = row.writer.map_or(String::new(), |gid| format!(" (writer {})", id(gid)));
    format!("{} = {balance}{writer}", row.account)
}

pub fn request(request: &Request) -> String {
    match request {
        Request::Work { step, .. } => format!("step {step}"),
        Request::Finish(decision) => format!("Finish({decision:?})"),
        _ => variant(request),
    }
}

pub fn reply(reply: &Reply) -> String {
    match reply {
        Reply::Rows { step, .. } => format!("Rows (step {step})"),
        _ => format!("{reply:?}"),
    }
}

/// Names a message with its transaction, as in "Prepare for 1.2".
pub fn msg(msg: &Msg) -> String {
    match msg {
        Msg::Request(gid, content) => format!("{} for {}", request(content), id(*gid)),
        Msg::Reply(gid, content) => format!("{} for {}", reply(content), id(*gid)),
        Msg::Inquiry(gid) => format!("Inquiry about {}", id(*gid)),
        _ => variant(msg),
    }
}

pub fn timer(timer: &Timer) -> String {
    match timer {
        Timer::Undecided(gid) | Timer::Silence(gid) | Timer::LockWait(gid) => {
            format!("the {} timer of {}", variant(timer), id(*gid))
        }
        _ => format!("its {} timer", variant(timer)),
    }
}
