//! How a server's own actions change its log: commands, a new leader's empty entry, and compaction.

use super::call::has_same_log;
use super::reports::Watch;
use super::text::{self, leader, log_change};
use super::transfers::Transfer;
use super::{Call, Line, RaftCall, Rule, rule};
use dist_raft::{Command, Entry, Index, Msg, Op, Payload, Ret};
use node::OpId;

const ANSWERS_PROPOSAL: Rule = rule("2.b", "a command gets its reply in the same handler");
const APPENDS_COMMAND: Rule =
    rule("2.b", "a leader appends each command once, with its current term");
const ACCEPTS: Rule = rule("2.b", "a leader replies Accepted with the new entry's index and term");
const REDIRECTS: Rule =
    rule("2.b", "a server that doesn't lead replies NotLeader, with the leader as the hint");
const LOG_STAYS: Rule =
    rule("2.b", "a server doesn't add or delete entries on its own, except for `no_op`");
const EMPTY_ENTRY: Rule = rule("4.a", "with `no_op`, a new leader appends exactly one empty entry");
const COMPACTS: Rule =
    rule("5.1 5.a", "a snapshot replaces the entries up to exactly that entry, and keeps its term");
const SKIPS_COMPACTION: Rule = rule("5.1 5.a", "Compact has to do nothing for such an entry");
const ANSWERS_COMPACTION: Rule =
    rule("5.a", "the reply is always Compacted, even if nothing changes");
const SNAPSHOT_IS_LAST: Rule =
    rule("5.a", "when the log is empty, the snapshot's last entry stands in for its end");

pub fn judge(call: &Call, watch: &Watch, transfer: &Transfer) {
    match (call.received(), call.op()) {
        // Other files have the rules for these.
        (Some((_, Msg::AppendEntries(_) | Msg::InstallSnapshot(_))), _) => {}
        (_, Some((_, Op::Change(_)))) => {}
        (_, Some((_, Op::Propose(_)))) if transfer.may_be_running() => {}

        (_, Some((id, Op::Propose(command)))) => judge_proposal(call, id, command),
        (_, Some((id, Op::Compact { index, .. }))) => {
            judge_compaction(call, id, *index, watch);
        }
        _ if call.has_won() && call.cfg.no_op => {
            if !has_appended(call, Payload::Empty) {
                call.broke(EMPTY_ENTRY, format!("{} when it won", log_change(call)));
            }
        }
        _ if !has_same_log(&call.before, &call.after) => {
            call.broke(LOG_STAYS, format!("{} after {}", log_change(call), call.cause()));
        }
        _ => {}
    }
}

fn judge_proposal(call: &Call, id: OpId, command: &Command) {
    let Call { before, after, .. } = call;
    let Some((response, line)) = call.response(id) else {
        return call.broke(ANSWERS_PROPOSAL, "didn't reply to Op::Propose".into());
    };
    // A leader may notice in any call that it has lost its majority.
    if call.has_stepped_down() {
        return;
    }

    let (index, term) = (after.last_index(), after.current_term);
    let reply = text::response(response);
    if !before.leads() {
        if *response != (Ret::NotLeader { hint: before.leader_id }) {
            let deed =
                format!("has {} and answered a command with {reply}", leader(before.leader_id));
            call.broke_at(REDIRECTS, line, deed);
        } else if !has_same_log(before, after) {
            call.broke(LOG_STAYS, format!("doesn't lead, and {} for a command", log_change(call)));
        }
    } else if !has_appended(call, Payload::Command(command.clone())) {
        call.broke(
            APPENDS_COMMAND,
            format!("leads term {term} and {} for a command", log_change(call)),
        );
    } else if *response != (Ret::Accepted { index, term }) {
        let deed = format!("put a command at {} and replied {reply}", text::position(term, index));
        call.broke_at(ACCEPTS, line, deed);
    }
}

fn judge_compaction(call: &Call, id: OpId, index: Index, watch: &Watch) {
    let Call { before, after, .. } = call;
    if !matches!(call.response(id), Some((Ret::Compacted, _))) {
        call.broke(ANSWERS_COMPACTION, "didn't reply Compacted to Op::Compact".into());
    }

    let reported = watch.reported().unwrap_or(before.last_applied);
    let is_skipped = has_same_log(before, after);
    if index <= before.snapshot_index || index > reported {
        if !is_skipped {
            let reason = if index <= before.snapshot_index {
                "is already in its snapshot"
            } else {
                "it hasn't reported yet"
            };
            call.broke(
                SKIPS_COMPACTION,
                format!("acted on Compact for entry {index}, which {reason}"),
            );
        }
        return;
    }

    let has_joined_later = call.cfg.initial.voters.is_empty();
    if has_joined_later && is_skipped {
        return;
    }

    let rest = before.entries().filter(|(later, _)| *later > index).map(|(_, entry)| entry);
    let is_compacted = after.snapshot_index == index
        && Some(after.snapshot_term) == before.term_at(index)
        && after.log.iter().eq(rest);
    if !is_compacted {
        call.broke(COMPACTS, format!("{} for Compact at entry {index}", log_change(call)));
    }
}

/// Returns true if the only change to the log is one new entry with `payload`.
pub fn has_appended(call: &Call, payload: Payload) -> bool {
    let new = Entry { term: call.after.current_term, payload };
    call.after.log.iter().eq(call.before.log.iter().chain([&new]))
}

/// Reports `rule`, which depends on the log's last entry. If that's in the snapshot, the rule about
/// snapshots comes first.
pub fn broke_with_last_entry(call: &Call, rule: Rule, line: Line, deed: String) {
    if call.before.log.is_empty() && call.before.snapshot_index > Index(0) {
        call.broke_at(SNAPSHOT_IS_LAST, line, deed.clone());
    }
    call.broke_at(rule, line, deed);
}
