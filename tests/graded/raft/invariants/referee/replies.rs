//! What a follower does with an `AppendEntries` (§5.3).

use super::call::has_same_log;
use super::text::{self, entry_at, log_change, position, variant};
use super::{Call, Line, RaftCall, Rule, rule};
use dist_raft::{AppendEntries, AppendResult, Conflict, Index, Msg, View};

const ONE_REPLY: Rule = rule("2.4 2.a", "every AppendEntries gets exactly one Appended");
const REPEATS_ROUND: Rule = rule("2.4 2.a", "a reply repeats its request's `round`");
const OLD_TERM: Rule =
    rule("2.4 2.a", "the reply is OldTerm if, and only if, the request is from an earlier term");
const CONSISTENCY: Rule =
    rule("2.1 2.a", "a request matches if, and only if, the log has `prev_log_term` at that index");
const INSIDE_SNAPSHOT: Rule =
    rule("5.a", "the entries in a snapshot are committed, so they match every leader's");
const TRUE_CONFLICT: Rule =
    rule("2.3 2.a", "a Conflict has to describe the follower's log at the request's index");
const REJECTION_CHANGES_NOTHING: Rule =
    rule("2.4 2.a", "a rejected request leaves the log and the commit index as they are");
const PROVEN_MATCH: Rule =
    rule("2.4 2.a", "a Match names the request's last entry, because that's all it proves");
const STORES: Rule =
    rule("2.2 2.a", "a follower has to store every entry of a request that matches");
const KEEPS_ENTRIES: Rule =
    rule("2.2 2.a", "a follower only deletes entries from the first one whose term differs");
const ONLY_NEW_ENTRIES: Rule = rule("2.2 2.a", "a follower skips the entries that it already has");
const DELETES_REST: Rule =
    rule("2.2 2.a", "when an entry's term differs, all the entries after it are deleted too");
const FOLLOWS_COMMIT: Rule =
    rule("2.4 2.a", "a follower commits up to `leader_commit`, as far as the request reaches");
const COMMIT_STAYS: Rule = rule("2.4 2.a", "a late request must never lower the commit index");

/// Returns true if the request passes the consistency check.
pub fn fits(request: &AppendEntries, view: &View) -> bool {
    let prev = request.prev_log_index;
    prev < view.snapshot_index || view.term_at(prev) == Some(request.prev_log_term)
}

/// Returns true if the input is an `AppendEntries` that fails the consistency check.
pub fn is_conflict(call: &Call) -> bool {
    let Some((_, Msg::AppendEntries(request))) = call.received() else { return false };
    call.cfg.replication && !fits(request, &call.before)
}

pub fn judge(call: &Call) {
    let Some((_, Msg::AppendEntries(request))) = call.received() else { return };
    let reply = call.only_reply(ONE_REPLY, |msg| match msg {
        Msg::Appended(reply) => Some(reply),
        _ => None,
    });
    let Some((reply, line)) = reply else { return };
    if reply.round != request.round {
        let deed = format!("answered round {} with round {}", request.round, reply.round);
        call.broke_at(REPEATS_ROUND, line, deed);
    }

    let before = &call.before;
    let prev = request.prev_log_index;
    let answer = variant(&reply.result);
    let is_old = request.term < before.current_term;
    if is_old != (reply.result == AppendResult::OldTerm) {
        let term = before.current_term;
        let deed = format!("was in term {term} and replied {answer} to {}", call.cause());
        return call.broke_at(OLD_TERM, line, deed);
    }
    if !is_old && matches!(reply.result, AppendResult::Match(_)) != fits(request, before) {
        let (rule, log) = if prev <= before.snapshot_index && before.snapshot_index > Index(0) {
            (INSIDE_SNAPSHOT, format!("a snapshot up to {}", before.snapshot_index))
        } else {
            (CONSISTENCY, format!("{} at index {prev}", entry_at(before, prev)))
        };
        let request = position(request.prev_log_term, prev);
        let deed = format!("has {log} and replied {answer} to a request after {request}");
        return call.broke_at(rule, line, deed);
    }

    match reply.result {
        AppendResult::Match(index) => judge_acceptance(call, request, index, line),
        AppendResult::Conflict(conflict) => {
            judge_conflict(call, prev, conflict, line);
            judge_rejection(call, &answer);
        }
        AppendResult::OldTerm => judge_rejection(call, &answer),
    }
}

/// A conflict may be imprecise, as long as it isn't false.
fn judge_conflict(call: &Call, prev: Index, conflict: Conflict, line: Line) {
    let field = match conflict.term {
        _ if conflict.prev_log_index != prev => {
            format!("`prev_log_index` {}", conflict.prev_log_index)
        }
        _ if conflict.first_index > prev => format!("`first_index` {}", conflict.first_index),
        Some(term) if call.before.term_at(prev) != Some(term) => format!("`term` {term}"),
        _ => return,
    };
    let log = text::log(&call.before);
    let deed = format!("has {log} and rejected a request after index {prev} with {field}");
    call.broke_at(TRUE_CONFLICT, line, deed);
}

fn judge_rejection(call: &Call, answer: &str) {
    let Call { before, after, .. } = call;
    let change = if !has_same_log(before, after) {
        log_change(call)
    } else if after.commit_index != before.commit_index {
        format!("moved its commit index from {} to {}", before.commit_index, after.commit_index)
    } else {
        return;
    };
    call.broke(REJECTION_CHANGES_NOTHING, format!("replied {answer} and {change}"));
}

fn judge_acceptance(call: &Call, request: &AppendEntries, matched: Index, line: Line) {
    let Call { before, after, .. } = call;
    let proven = request.prev_log_index + request.entries.len() as u64;
    // Committed entries match too, so a follower may count those.
    if matched < proven || matched > proven.max(before.commit_index) {
        let deed = format!("replied Match({matched}) to {}", describe(request));
        call.broke_at(PROVEN_MATCH, line, deed);
    }

    if let Some(rule) = find_log_error(call, request, proven) {
        let deed = format!("{} for {}", log_change(call), describe(request));
        if request.prev_log_index < before.snapshot_index {
            call.broke(INSIDE_SNAPSHOT, deed.clone());
        }
        call.broke(rule, deed);
    }

    let (old, new, told) = (before.commit_index, after.commit_index, request.leader_commit);
    if new < old {
        call.broke(COMMIT_STAYS, format!("moved its commit index from {old} back to {new}"));
    } else if new != old.max(told.min(proven)) {
        let request = format!("a request that reaches index {proven}, with `leader_commit` {told}");
        call.broke(FOLLOWS_COMMIT, format!("has commit index {new} after {request}"));
    }
}

/// Returns the rule that the log breaks after an accepted request that ends at `proven`.
fn find_log_error(call: &Call, request: &AppendEntries, proven: Index) -> Option<Rule> {
    let Call { before, after, .. } = call;
    let is_stored =
        |(index, entry)| index <= after.snapshot_index || after.entry(index) == Some(entry);
    let mut sent = (request.prev_log_index.next().0..).map(Index).zip(&request.entries);
    if !sent.clone().all(is_stored) {
        return Some(STORES);
    }

    let first_new = sent.find(|(index, entry)| {
        *index > before.snapshot_index && before.term_at(*index) != Some(entry.term)
    });
    let (kept, end) = match first_new {
        Some((index, _)) => (index.prev(), proven),
        None => (before.last_index(), before.last_index()),
    };
    if !before.entries().take_while(|(index, _)| *index <= kept).all(is_stored) {
        return Some(KEEPS_ENTRIES);
    }
    let has_conflict = kept < before.last_index();
    (after.last_index() != end).then_some(if has_conflict {
        DELETES_REST
    } else {
        ONLY_NEW_ENTRIES
    })
}

fn describe(request: &AppendEntries) -> String {
    let prev = request.prev_log_index;
    match &request.entries[..] {
        [] => format!("an empty request after index {prev}"),
        entries => format!("a request with {} after index {prev}", text::terms(entries)),
    }
}
