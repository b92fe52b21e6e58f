//! Labels the Raft lab's messages, timers and operations in traces.

use dist_raft::{
    AppendResult, Appended, Entry, Msg, Op, Raft, Ret, SnapshotResult, Term, Timer, View,
};
use sim::internal::trace::{Class, in_words};
use sim::{BandLabel, Label, Show};

/// Returns the labels for a [`Raft`] without a store.
pub fn show() -> Show<Raft> {
    Show { msg, op, ret, timer, bands, dull }
}

fn label(text: impl Into<String>, class: Class) -> Label {
    let text = text.into();
    Label { text, class }
}

/// The label of a message.
pub fn msg(msg: &Msg) -> Label {
    match msg {
        Msg::RequestVote(m) => label(
            format!(
                "RequestVote · term {} · log ends at {}",
                m.term,
                ends(m.last_log_index.0, m.last_log_term)
            ),
            Class::Request,
        ),
        Msg::Vote(m) if m.vote_granted => {
            label(format!("vote granted · term {}", m.term), Class::Reply)
        }
        Msg::Vote(m) => label(format!("vote refused · term {}", m.term), Class::Refusal),
        Msg::PreVote(m) => label(
            format!(
                "PreVote · term {} · log ends at {}",
                m.term,
                ends(m.last_log_index.0, m.last_log_term)
            ),
            Class::Request,
        ),
        Msg::PreVoted(m) if m.vote_granted => {
            label(format!("pre-vote granted · term {}", m.term), Class::Reply)
        }
        Msg::PreVoted(m) => label(format!("pre-vote refused · term {}", m.term), Class::Refusal),
        Msg::AppendEntries(m) if m.entries.is_empty() => label(
            format!("heartbeat · term {} · commit {}", m.term, m.leader_commit),
            Class::Gossip,
        ),
        Msg::AppendEntries(m) => label(
            format!(
                "AppendEntries {} after {} · term {} · commit {}",
                list(&m.entries),
                ends(m.prev_log_index.0, m.prev_log_term),
                m.term,
                m.leader_commit
            ),
            Class::Request,
        ),
        Msg::Appended(m) => appended(m),
        Msg::InstallSnapshot(m) => label(
            format!(
                "InstallSnapshot up to {}, from byte {} · term {}",
                m.last_included_index, m.offset, m.term
            ),
            Class::Request,
        ),
        Msg::SnapshotTaken(m) => match m.result {
            SnapshotResult::Received(n) => label(format!("received {n} bytes"), Class::Reply),
            SnapshotResult::Installed => {
                label(format!("installed up to {}", m.last_included_index), Class::Reply)
            }
            SnapshotResult::OldTerm => label(old_term(m.term), Class::Refusal),
        },
        Msg::TimeoutNow { term } => label(format!("TimeoutNow · term {term}"), Class::Request),
        Msg::Persisted { index, .. } => label(format!("durable up to {index}"), Class::Gossip),
        // A message that the learner added.
        other => label(format!("{other:?}"), Class::Request),
    }
}

fn old_term(current: Term) -> String {
    format!("refused: old term, it is {current} now")
}

fn appended(m: &Appended) -> Label {
    match &m.result {
        AppendResult::Match(index) => {
            label(format!("match up to {index} · term {}", m.term), Class::Reply)
        }
        AppendResult::Conflict(c) => {
            let text = match c.term {
                Some(term) => format!(
                    "conflict at {}: term {term} begins at {}",
                    c.prev_log_index, c.first_index
                ),
                None => {
                    format!("conflict at {}: no entry from {} on", c.prev_log_index, c.first_index)
                }
            };
            label(text, Class::Refusal)
        }
        AppendResult::OldTerm => label(old_term(m.term), Class::Refusal),
    }
}

/// The last entry of a log: its index and term.
fn ends(index: u64, term: Term) -> String {
    match index {
        0 => "0".into(),
        _ => format!("{index} (term {term})"),
    }
}

fn list(entries: &[Entry]) -> String {
    let one = |entry: &Entry| format!("{:?} (term {})", entry.payload, entry.term);
    match entries {
        [first, .., last] => format!("{} … {}", one(first), one(last)),
        [first] => one(first),
        [] => String::new(),
    }
}

fn op(op: &Op) -> String {
    match op {
        Op::Watch => "watch".into(),
        Op::Propose(command) => format!("propose {command:?}"),
        Op::Read => "read".into(),
        Op::Compact { index, .. } => format!("compact up to {index}"),
        Op::Change(change) => in_words(change),
        Op::Transfer(to) => format!("transfer leadership to S{}", to.0),
    }
}

fn ret(ret: &Ret) -> String {
    match ret {
        Ret::Committed { index, command, .. } => match command {
            Some(command) => format!("{index} is committed: {command:?}"),
            None => format!("{index} is committed"),
        },
        Ret::Install { index, .. } => format!("snapshot up to {index}"),
        Ret::Role { mine: true, term, .. } => format!("leads term {term}"),
        Ret::Role { leader, term, .. } => match leader {
            Some(leader) => format!("S{} leads term {term}", leader.0),
            None => format!("no known leader in term {term}"),
        },
        Ret::Accepted { index, term } => format!("accepted at {index} in term {term}"),
        Ret::NotLeader { hint: Some(hint) } => format!("ask S{}", hint.0),
        Ret::NotLeader { hint: None } => "not the leader".into(),
        Ret::Changed { index, membership } => format!("committed at {index}: {membership:?}"),
        Ret::Refused(why) => format!("refused: {}", in_words(why)),
        Ret::ReadAt { index } => format!("read at {index}"),
        other => in_words(other),
    }
}

/// The label of a timer.
pub fn timer(timer: &Timer) -> String {
    match timer {
        Timer::Election => "election timeout".into(),
        Timer::Heartbeat => "heartbeat".into(),
        // Not every Raft has the other timers, so we can't name them in a pattern.
        other => match format!("{other:?}") {
            name if name == "Quorum" => "check for a majority".into(),
            name if name == "Transfer" => "transfer timeout".into(),
            name => name,
        },
    }
}

/// The bands on the lane of a server.
pub fn bands(view: &View) -> Vec<BandLabel> {
    let mut bands = Vec::new();
    if view.leads() {
        bands.push(BandLabel { text: format!("leads term {}", view.current_term), until: None });
    }
    if let Some(until) = view.lease_until {
        bands.push(BandLabel { text: "has a lease".into(), until: Some(until) });
    }
    bands
}

/// Whether this is a heartbeat or the answer to one.
pub fn dull(msg: &Msg) -> bool {
    match msg {
        Msg::AppendEntries(m) => m.entries.is_empty(),
        Msg::Appended(m) => matches!(m.result, AppendResult::Match(_)),
        _ => false,
    }
}
