//! How many syncs each step of the protocol may cost.

use super::bank::{self, BankCall, branch, is_prepared};
use super::bank_log::has_checkpointed;
use super::call::AnyCall;
use super::coordinator::{self, Ledger, unacknowledged};
use super::text::id;
use super::{Judgment, Line, Rule, broke_at, rule};
use dist_commit::{DECISION_FILE, Decision, Msg, Reply, Request};

const VOTE_COST: Rule =
    rule("1.3 1.c", "a yes costs one sync, a no costs none, and a repeated yes writes nothing");
const FINISH_COST: Rule = rule("1.4 1.c", "a commit costs one sync, and an abort costs none");
const WORK_COST: Rule = rule("1.2 1.c", "work doesn't cost a sync");
const DECISION_COST: Rule =
    rule("2.4 2.d", "a commit costs one sync, or none if nobody needs to hear it");
const ABORT_COST: Rule = rule("2.4 2.d", "an abort writes nothing");
const END_COST: Rule = rule("3.4 3.d", "an acknowledgment doesn't cost a sync");
const READ_ONLY_COST: Rule = rule("4.5 4.a", "the vote `ReadOnly` doesn't write anything");

fn limit_syncs(rule: Rule, syncs: &[Line], limit: usize, cause: String) -> Judgment {
    let Some(line) = syncs.get(limit) else { return Ok(()) };
    let times = if syncs.len() == 1 { "once".into() } else { format!("{} times", syncs.len()) };
    broke_at(rule, *line, format!("synced {times} on {cause}"))
}

pub fn judge_bank(call: &bank::Call) -> Judgment {
    let Some((_, gid, request)) = call.request().filter(|_| !has_checkpointed(call)) else {
        return Ok(());
    };
    let old = branch(&call.before, gid);
    let is_reader = call.cfg.read_only_votes && old.is_some_and(|old| old.writes.is_empty());
    let wrote =
        |rule, state| broke_at(rule, None, format!("wrote to its disk {state} {}", id(gid)));

    let (rule, limit) = match request {
        Request::Prepare { .. } if is_prepared(&call.before, gid) && call.has_written() => {
            return wrote(VOTE_COST, "to repeat its yes on");
        }
        Request::Prepare { .. } if is_prepared(&call.after, gid) => (VOTE_COST, 1),
        Request::Prepare { .. } if is_reader && call.has_written() => {
            return wrote(READ_ONLY_COST, "to vote on the reader");
        }
        Request::Finish(Decision::Commit) if call.committed().is_some() => (FINISH_COST, 1),
        // A bank may make it durable that a transaction mustn't start again.
        _ if call.cfg.recovers => return Ok(()),
        Request::Prepare { .. } => (VOTE_COST, 0),
        Request::Finish(decision) => (FINISH_COST, usize::from(*decision == Decision::Commit)),
        Request::Work { .. } => (WORK_COST, 0),
    };
    limit_syncs(rule, &call.syncs(), limit, call.cause())
}

pub fn judge_coordinator(call: &coordinator::Call, ledger: &Ledger) -> Judgment {
    if call.has_rewritten(DECISION_FILE) {
        return Ok(());
    }
    if let Some((_, Msg::Reply(_, Reply::Finished(_)))) = call.received() {
        return limit_syncs(END_COST, &call.syncs(), 0, call.cause());
    }

    let [(gid, decision)] = ledger.just_decided[..] else { return Ok(()) };
    match decision {
        Decision::Abort if call.has_written() => {
            broke_at(ABORT_COST, None, format!("wrote to its disk to abort {}", id(gid)))
        }
        Decision::Abort => limit_syncs(ABORT_COST, &call.syncs(), 0, call.cause()),
        Decision::Commit => {
            let limit = usize::from(unacknowledged(&call.after, gid).is_some());
            limit_syncs(DECISION_COST, &call.syncs(), limit, format!("the commit of {}", id(gid)))
        }
    }
}
