//! How a server's own actions change its log: commands, a new leader's empty entry, and compaction.

use super::call::has_same_log;
use super::reports::Watch;
use super::text::{self, role};
use super::transfers::Transfer;
use super::{Call, Images, RaftCall, Rule, rule};
use dist_raft::{Command, Entry, Index, Msg, Op, Payload, Ret};
use node::OpId;

const ANSWERS_PROPOSAL: Rule = rule("2.b", "Propose gets its response in the same handler");
const ACCEPTS: Rule = rule(
    "2.b",
    "a leader appends the command, and replies Accepted with that entry's index and term",
);
const REDIRECTS: Rule =
    rule("2.b", "a server that doesn't lead only replies NotLeader, with the leader that it knows");
const LOG_STAYS: Rule = rule("2.b", "that's no reason to change the log");
const EMPTY_ENTRY: Rule = rule("4.a", "with `no_op`, a new leader appends exactly one empty entry");
const COMPACTS: Rule = rule(
    "5.1 5.a",
    "Compact replaces the entries up to exactly its index, and keeps that entry's term",
);
const SKIPS_COMPACTION: Rule = rule(
    "5.1 5.a",
    "Compact does nothing for an entry that isn't reported yet, or is already in the snapshot",
);
const ANSWERS_COMPACTION: Rule = rule("5.a", "Compact always gets the response Compacted");

pub fn judge(call: &Call, watch: &Watch, transfer: &Transfer, images: &mut Images) {
    match (call.received(), call.op()) {
        // Other files have the rules for these.
        (Some((_, Msg::AppendEntries(_) | Msg::InstallSnapshot(_))), _) => {}
        (_, Some((_, Op::Change(_)))) => {}
        (_, Some((_, Op::Propose(_)))) if transfer.may_be_running() => {}

        (_, Some((id, Op::Propose(command)))) => judge_proposal(call, id, command),
        (_, Some((id, Op::Compact { index, image }))) => {
            judge_compaction(call, id, *index, watch);
            if let Some(term) = call.before.term_at(*index)
                && *index > call.before.snapshot_index
            {
                images.insert(*index, (term, image.clone()));
            }
        }
        _ if call.has_won() && call.cfg.no_op => {
            if !has_appended(call, Payload::Empty) {
                call.broke(EMPTY_ENTRY, format!("{} when it won", describe_change(call)));
            }
        }
        _ if !has_same_log(&call.before, &call.after) => {
            call.broke(LOG_STAYS, format!("{} on {}", describe_change(call), call.cause()));
        }
        _ => {}
    }
}

fn judge_proposal(call: &Call, id: OpId, command: &Command) {
    let before = &call.before;
    let Some((response, line)) = call.response(id) else {
        return call.broke(ANSWERS_PROPOSAL, "didn't respond to Op::Propose".into());
    };

    let (rule, is_right) = if before.leads() {
        let accepted =
            Ret::Accepted { index: before.last_index().next(), term: before.current_term };
        (ACCEPTS, *response == accepted && has_appended(call, Payload::Command(command.clone())))
    } else {
        let redirected = Ret::NotLeader { hint: before.leader_id };
        (REDIRECTS, *response == redirected && has_same_log(before, &call.after))
    };
    // A leader may notice in any call that it has lost its majority.
    if !is_right && !call.has_stepped_down() {
        let deed =
            format!("is {}, {}, and responded {response:?}", role(before), describe_change(call));
        call.broke_at(rule, line, deed);
    }
}

fn judge_compaction(call: &Call, id: OpId, index: Index, watch: &Watch) {
    let Call { before, after, .. } = call;
    if !matches!(call.response(id), Some((Ret::Compacted, _))) {
        call.broke(ANSWERS_COMPACTION, "didn't respond to Op::Compact".into());
    }

    let deed = || format!("{} on Compact up to {index}", describe_change(call));
    let reported = watch.reported().unwrap_or(before.last_applied);
    if index <= before.snapshot_index || index > reported {
        if !has_same_log(before, after) {
            call.broke(SKIPS_COMPACTION, deed());
        }
        return;
    }

    // A server that joined later skips it if it doesn't know the members at that index.
    let may_skip = call.cfg.initial.voters.is_empty() && has_same_log(before, after);
    let rest = before.entries().filter(|(later, _)| *later > index).map(|(_, entry)| entry);
    let is_compacted = after.snapshot_index == index
        && Some(after.snapshot_term) == before.term_at(index)
        && after.log.iter().eq(rest);
    if !is_compacted && !may_skip {
        call.broke(COMPACTS, deed());
    }
}

/// Returns true if the only change to the log is one new entry with `payload`.
pub fn has_appended(call: &Call, payload: Payload) -> bool {
    let new = Entry { term: call.after.current_term, payload };
    call.after.log.iter().eq(call.before.log.iter().chain([&new]))
}

pub fn describe_change(call: &Call) -> String {
    if has_same_log(&call.before, &call.after) {
        format!("kept {}", text::log(&call.before))
    } else {
        format!("went from {} to {}", text::log(&call.before), text::log(&call.after))
    }
}
