//! Describes logs, messages and servers in a rule's sentence.

use super::Call;
use super::call::has_same_log;
use dist_raft::{Entry, Index, Membership, Msg, Ret, Role, Term, View};
use node::Addr;
use std::fmt::Debug;
use std::time::Duration;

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

pub fn response(ret: &Ret) -> String {
    match ret {
        Ret::Accepted { index, term } => format!("Accepted for {}", position(*term, *index)),
        Ret::NotLeader { hint: Some(hint) } => format!("NotLeader with the hint {hint}"),
        Ret::NotLeader { hint: None } => "NotLeader without a hint".into(),
        Ret::Refused(reason) => variant(reason),
        _ => variant(ret),
    }
}

/// Returns "n1", "n1 and n2", or "n1, n2 and n3".
fn list(servers: &[Addr]) -> String {
    let names: Vec<String> = servers.iter().map(|server| server.to_string()).collect();
    match &names[..] {
        [] => "nobody".into(),
        [only] => only.clone(),
        [others @ .., last] => format!("{} and {last}", others.join(", ")),
    }
}

/// Counts the voters for which `counts` is true, as in "2 of 5 voters (n1 and n2)".
pub fn tally(members: &Membership, counts: impl Fn(Addr) -> bool) -> String {
    let counted: Vec<Addr> =
        members.voters.iter().copied().filter(|voter| counts(*voter)).collect();
    format!("{} of {} voters ({})", counted.len(), members.voters.len(), list(&counted))
}

/// Returns "[voters n1 n2]", with the learners and the removed servers if there are any.
pub fn members(members: &Membership) -> String {
    let Membership { voters, learners, removed } = members;
    let groups = [("voters", voters), ("learners", learners), ("removed", removed)];
    let groups: Vec<String> = groups
        .into_iter()
        .filter(|(_, servers)| !servers.is_empty())
        .map(|(name, servers)| servers.iter().fold(name.into(), |text, s| format!("{text} {s}")))
        .collect();
    if groups.is_empty() { "no members".into() } else { format!("[{}]", groups.join(", ")) }
}

pub fn role(view: &View) -> &'static str {
    match view.role {
        Role::Follower => "a follower",
        Role::PreCandidate => "a pre-candidate",
        Role::Candidate => "a candidate",
        Role::Leader => "the leader",
        _ => "in a role of your own",
    }
}

pub fn vote(view: &View) -> String {
    view.voted_for.map_or("no vote".into(), |candidate| format!("a vote for {candidate}"))
}

pub fn leader(leader: Option<Addr>) -> String {
    leader.map_or("no known leader".into(), |leader| format!("{leader} as its leader"))
}

pub fn position(term: Term, index: Index) -> String {
    format!("index {index} (term {term})")
}

pub fn time(duration: Duration) -> String {
    format!("{} ms", duration.as_millis())
}

/// Shows entries by their terms, as the book does: `[1 1 4]`.
pub fn terms(entries: &[Entry]) -> String {
    let skipped = entries.len().saturating_sub(MAX_SHOWN_ENTRIES);
    let shown: Vec<String> =
        entries[skipped..].iter().map(|entry| entry.term.to_string()).collect();
    format!("[{}{}]", if skipped > 0 { "… " } else { "" }, shown.join(" "))
}

pub fn log(view: &View) -> String {
    let snapshot =
        format!("a snapshot up to {} (term {})", view.snapshot_index, view.snapshot_term);
    match (view.snapshot_index, &view.log[..]) {
        (Index(0), []) => "an empty log".into(),
        (Index(0), entries) => format!("the log {}", terms(entries)),
        (_, []) => snapshot,
        (_, entries) => format!("{snapshot} plus {}", terms(entries)),
    }
}

/// Says what happened to the log, as in "went from the log [1] to the log [1 2]".
pub fn log_change(Call { before, after, .. }: &Call) -> String {
    if has_same_log(before, after) {
        format!("kept {}", log(before))
    } else {
        format!("went from {} to {}", log(before), log(after))
    }
}

/// Says what the log has at `index`, as in "term 2".
pub fn entry_at(view: &View, index: Index) -> String {
    view.term_at(index).map_or("no entry".into(), |term| format!("term {term}"))
}
