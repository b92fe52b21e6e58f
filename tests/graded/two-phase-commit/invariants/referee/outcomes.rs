//! What a coordinator says when a client or a bank asks how a transaction has ended.

use super::call::AnyCall;
use super::coordinator::{Call, Ledger, is_undecided, shows_commit};
use super::text::{self, id};
use super::{Judgment, Rule, broke, broke_at, rule};
use dist_commit::{Gid, Op, Outcome, Ret};

const RIGHT_AWAY: Rule =
    rule("2.c", "an operation that doesn't start a vote gets its answer at once");
const TRUTH: Rule =
    rule("2.6 2.c", "a transaction is in progress, or committed, or else it counts as aborted");
pub const UNDECIDED: Rule =
    rule("3.3 3.c", "an inquiry decides nothing, so an undecided transaction has no answer yet");
pub const ANSWERS_BANK: Rule =
    rule("3.3 3.c", "an inquiry gets the decision, and an unknown transaction counts as aborted");
const FROM_PAST: Rule =
    rule("3.5 3.d", "a client that asks about a commit in `past` gets the truth");
const MAY_BE_DROPPED: Rule = rule(
    "3.5 3.d",
    "`Unknown` is the answer exactly if it may be a commit that `past` has dropped",
);
const FOREIGN: Rule = rule("3.d", "another coordinator's transaction is `Unknown`");

pub fn judge(call: &Call, ledger: &Ledger) -> Judgment {
    if let Some((from, gid)) = call.inquiry().filter(|_| call.cfg.recovers) {
        // A bank that hasn't acknowledged a commit gets it with the next resend anyway.
        let needs_answer = gid.coordinator == call.me
            && !is_undecided(&call.before, gid)
            && !shows_commit(&call.before, gid)
            && !ledger.commits.contains_key(&gid);
        if needs_answer && call.sent_decisions().iter().all(|(to, ..)| *to != from) {
            return broke(ANSWERS_BANK, format!("didn't answer {}", call.cause()));
        }
    }

    let Some((op, Op::Outcome(gid) | Op::Abort(gid) | Op::Commit(gid, _))) = call.op() else {
        return Ok(());
    };
    if ledger.just_started == Some(*gid) {
        return Ok(());
    }
    let asked = format!("{} for {}", call.cause(), id(*gid));
    let (said, line) = match call.response(op) {
        Some((Ret::Outcome(outcome), line)) => (*outcome, line),
        Some((Ret::Committed { .. }, line)) => (Outcome::Committed, line),
        Some((Ret::Aborted { .. }, line)) => (Outcome::Aborted, line),
        Some((other, line)) => {
            return broke_at(
                TRUTH,
                line,
                format!("answered {asked} with {}", text::variant(other)),
            );
        }
        None => return broke(RIGHT_AWAY, format!("didn't answer {asked}")),
    };
    match objection(call, ledger, *gid, said) {
        Some((rule, state)) => broke_at(rule, line, format!("said {said:?} to {asked}, {state}")),
        None => Ok(()),
    }
}

/// Returns the newest commit since the boot that the coordinator no longer shows.
pub fn last_dropped(call: &Call, ledger: &Ledger) -> Option<Gid> {
    let logged = ledger.commits.iter().filter(|(_, is_logged)| **is_logged).map(|(gid, _)| *gid);
    logged.rev().find(|gid| !shows_commit(&call.after, *gid))
}

/// Returns the rule that forbids a client to be told `said`, with the transaction's state.
fn objection(
    call: &Call,
    ledger: &Ledger,
    gid: Gid,
    said: Outcome,
) -> Option<(Rule, &'static str)> {
    let view = &call.after;
    let unless = |wanted, rule, state| (said != wanted).then_some((rule, state));
    if gid.coordinator != call.me {
        return unless(Outcome::Unknown, FOREIGN, "which isn't its own")
            .filter(|_| call.cfg.recovers);
    }
    if is_undecided(view, gid) {
        return unless(Outcome::InProgress, TRUTH, "which is undecided");
    }
    if view.past.contains(&gid) {
        return unless(Outcome::Committed, FROM_PAST, "which is in `past`");
    }
    if shows_commit(view, gid) {
        return unless(Outcome::Committed, TRUTH, "which is in `committed`");
    }

    // We don't know what was dropped before the boot.
    let is_old = gid.epoch < view.epoch;
    match (said, ledger.commits.get(&gid)) {
        (Outcome::Aborted, Some(true)) => Some((MAY_BE_DROPPED, "which it committed and dropped")),
        (Outcome::Aborted, _) | (Outcome::Committed | Outcome::Unknown, Some(_)) => None,
        (Outcome::Committed | Outcome::Unknown, None) if is_old && call.cfg.recovers => None,
        (Outcome::Unknown, None) if call.cfg.recovers => (last_dropped(call, ledger) < Some(gid))
            .then_some((MAY_BE_DROPPED, "which is newer than every dropped commit")),
        _ => Some((TRUTH, "which is neither undecided nor committed")),
    }
}
