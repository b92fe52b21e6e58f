//! Describes logs, messages and servers in a rule's sentence.

use dist_raft::{Entry, Index, Msg, Role, View};
use node::Addr;
use std::fmt::Debug;

/// A sentence only has room for the end of a long log.
const MAX_SHOWN_ENTRIES: usize = 8;

/// Returns the name of an enum's variant.
pub fn variant(value: &impl Debug) -> String {
    format!("{value:?}").chars().take_while(char::is_ascii_alphanumeric).collect()
}

/// Names a message, or a reply by its result.
pub fn kind(msg: &Msg) -> String {
    match msg {
        Msg::Appended(reply) => variant(&reply.result),
        Msg::SnapshotTaken(reply) => variant(&reply.result),
        _ => variant(msg),
    }
}

pub fn who(server: Option<Addr>) -> String {
    server.map_or("nobody".into(), |server| server.to_string())
}

pub fn list(servers: impl IntoIterator<Item = Addr>) -> String {
    let names: Vec<String> = servers.into_iter().map(|server| server.to_string()).collect();
    if names.is_empty() { "nobody".into() } else { names.join(", ") }
}

pub fn role(view: &View) -> &'static str {
    match view.role {
        Role::Follower => "a follower",
        Role::PreCandidate => "a pre-candidate",
        Role::Candidate => "a candidate",
        Role::Leader => "the leader",
    }
}

/// Shows entries by their terms, as the book does: `[1 1 4]`.
pub fn terms(entries: &[Entry]) -> String {
    let skipped = entries.len().saturating_sub(MAX_SHOWN_ENTRIES);
    let shown: Vec<String> =
        entries[skipped..].iter().map(|entry| entry.term.to_string()).collect();
    format!("[{}{}]", if skipped > 0 { "… " } else { "" }, shown.join(" "))
}

pub fn log(view: &View) -> String {
    match view.snapshot_index {
        Index(0) => format!("the log {}", terms(&view.log)),
        index => format!(
            "a snapshot up to {index} (term {}) followed by {}",
            view.snapshot_term,
            terms(&view.log)
        ),
    }
}

/// Says what the log has at `index`, as in "term 2".
pub fn entry_at(view: &View, index: Index) -> String {
    view.term_at(index).map_or("no entry".into(), |term| format!("term {term}"))
}
