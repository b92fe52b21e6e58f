//! What a follower does with an `AppendEntries` (§5.3).

use super::call::has_same_log;
use super::text::{self, entry_at, variant};
use super::{Call, RaftCall, Rule, rule};
use dist_raft::{AppendEntries, AppendResult, Conflict, Index, Msg, View};
use sim::internal::referee::Line;

const ONE_REPLY: Rule =
    rule("2.4 2.a", "every AppendEntries gets exactly one Appended, which repeats its `round`");
const OLD_TERM: Rule =
    rule("2.4 2.a", "OldTerm is the reply to an earlier term, and to nothing else");
const CONSISTENCY: Rule = rule(
    "2.1 2.a",
    "the reply is Match exactly if the log has `prev_log_term` at `prev_log_index`",
);
const INSIDE_SNAPSHOT: Rule =
    rule("5.a", "the entries in a snapshot are committed, so they match every leader's");
const TRUE_CONFLICT: Rule =
    rule("2.3 2.a", "a Conflict describes the follower's log at the request's `prev_log_index`");
const REJECTION_CHANGES_NOTHING: Rule =
    rule("2.4 2.a", "a rejected request leaves the log and the commit index as they are");
const PROVEN_MATCH: Rule =
    rule("2.4 2.a", "a request only proves a match up to its own last entry, so that's the reply");
const STORES: Rule = rule(
    "2.2 2.a",
    "a follower stores the entries, and only deletes from the first one whose term differs",
);
const FOLLOWS_COMMIT: Rule = rule(
    "2.4 2.a",
    "a follower commits up to `leader_commit`, as far as the request reaches, and never goes back",
);

/// Returns true if the request passes the consistency check.
pub fn fits(request: &AppendEntries, view: &View) -> bool {
    let prev = request.prev_log_index;
    prev < view.snapshot_index || view.term_at(prev) == Some(request.prev_log_term)
}

pub fn judge(call: &Call) {
    let Some((from, Msg::AppendEntries(request))) = call.received() else { return };
    let replies = call.sent().filter_map(|(to, msg, line)| match msg {
        Msg::Appended(reply) if to == from => Some((reply, line)),
        _ => None,
    });
    let replies: Vec<_> = replies.collect();
    let [(reply, line)] = replies[..] else {
        return call
            .broke(ONE_REPLY, format!("sent {} replies to {}", replies.len(), call.cause()));
    };
    if reply.round != request.round {
        let deed = format!("answered round {} with round {}", request.round, reply.round);
        call.broke_at(ONE_REPLY, line, deed);
    }

    let before = &call.before;
    let prev = request.prev_log_index;
    let answer = variant(&reply.result);
    if (request.term < before.current_term) != (reply.result == AppendResult::OldTerm) {
        let deed = format!(
            "answered {} with {answer} while in term {}",
            call.cause(),
            before.current_term
        );
        return call.broke_at(OLD_TERM, line, deed);
    }
    let is_match = matches!(reply.result, AppendResult::Match(_));
    if reply.result != AppendResult::OldTerm && is_match != fits(request, before) {
        let (rule, log) = if prev < before.snapshot_index {
            (INSIDE_SNAPSHOT, format!("a snapshot up to {}", before.snapshot_index))
        } else {
            (CONSISTENCY, format!("{} at index {prev}", entry_at(before, prev)))
        };
        return call.broke_at(
            rule,
            line,
            format!("has {log}, and replied {answer} to {}", describe(request)),
        );
    }

    match reply.result {
        AppendResult::Match(index) => judge_acceptance(call, request, index, line),
        AppendResult::Conflict(conflict) => {
            judge_conflict(call, request, conflict, line);
            judge_rejection(call, request);
        }
        AppendResult::OldTerm => judge_rejection(call, request),
    }
}

/// A conflict may be imprecise, as long as it isn't false.
fn judge_conflict(call: &Call, request: &AppendEntries, conflict: Conflict, line: Line) {
    let prev = request.prev_log_index;
    let has_term = conflict.term.is_none_or(|term| call.before.term_at(prev) == Some(term));
    if conflict.prev_log_index != prev || conflict.first_index > prev || !has_term {
        let deed = format!(
            "has {}, and replied {conflict:?} to {}",
            text::log(&call.before),
            describe(request)
        );
        call.broke_at(TRUE_CONFLICT, line, deed);
    }
}

fn judge_rejection(call: &Call, request: &AppendEntries) {
    let Call { before, after, .. } = call;
    let change = if !has_same_log(before, after) {
        format!("went from {} to {}", text::log(before), text::log(after))
    } else if after.commit_index != before.commit_index {
        format!("moved its commit index from {} to {}", before.commit_index, after.commit_index)
    } else {
        return;
    };
    call.broke(REJECTION_CHANGES_NOTHING, format!("rejected {}, and {change}", describe(request)));
}

fn judge_acceptance(call: &Call, request: &AppendEntries, matched: Index, line: Line) {
    let Call { before, after, .. } = call;
    let proven = request.prev_log_index + request.entries.len() as u64;
    // Committed entries match too, so a follower may count those.
    if matched < proven || matched > proven.max(before.commit_index) {
        call.broke_at(
            PROVEN_MATCH,
            line,
            format!("replied Match({matched}) to {}", describe(request)),
        );
    }

    let mut sent = (request.prev_log_index.next().0..).map(Index).zip(&request.entries);
    let is_stored =
        |index, entry| index <= after.snapshot_index || after.entry(index) == Some(entry);
    let has_all = sent.clone().all(|(index, entry)| is_stored(index, entry));
    let first_new = sent.find(|(index, entry)| {
        *index > before.snapshot_index && before.term_at(*index) != Some(entry.term)
    });
    let (kept_up_to, end) = match first_new {
        Some((index, _)) => (index.prev(), proven),
        None => (before.last_index(), before.last_index()),
    };
    let has_kept =
        before.entries().all(|(index, entry)| index > kept_up_to || is_stored(index, entry));
    if !has_all || !has_kept || after.last_index() != end {
        let deed = format!(
            "went from {} to {} on {}",
            text::log(before),
            text::log(after),
            describe(request)
        );
        call.broke(STORES, deed);
    }

    let least = before.commit_index.max(request.leader_commit.min(proven));
    if after.commit_index != least {
        let deed = format!(
            "had committed up to {}, got `leader_commit` {} with entries up to {proven}, and is now at {}",
            before.commit_index, request.leader_commit, after.commit_index
        );
        call.broke(FOLLOWS_COMMIT, deed);
    }
}

fn describe(request: &AppendEntries) -> String {
    let entries = text::terms(&request.entries);
    format!(
        "the entries {entries} after index {} (term {})",
        request.prev_log_index, request.prev_log_term
    )
}
