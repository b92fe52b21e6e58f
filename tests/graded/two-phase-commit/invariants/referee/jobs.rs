//! Which requests a coordinator sends before it decides.

use super::call::AnyCall;
use super::coordinator::{Call, Phase, Transaction};
use super::text::{self, id};
use super::{Judgment, Rule, broke, broke_at, rule};
use dist_commit::{Gid, Msg, Op, Reply, Request};
use node::Addr;

const ASKS_ALL: Rule =
    rule("2.2 2.a", "every participant gets a `Prepare` at once, with the full list of them");
const NEXT_JOB: Rule =
    rule("2.b", "the jobs go out one at a time, and each participant's steps count from 1");
const ROWS_ONCE: Rule =
    rule("2.b", "`Rows` only count from the bank and the step whose turn it is");
const VOTES_NEXT: Rule = rule("2.2 2.b", "the vote starts after the last job's rows");
pub const SENDS_ONCE: Rule =
    rule("2.b", "without `recovers`, a coordinator sends each request once, and keeps its commits");
pub const ONLY_OPEN: Rule =
    rule("2.c", "`Op::Commit` only applies to an open transaction from `Op::Begin`");

/// Returns the requests whose replies `transaction` is waiting for.
fn due(transaction: &Transaction) -> Vec<(Addr, Request)> {
    if let Some((job, step)) = transaction.current_job() {
        return vec![(job.participant, Request::Work { step, statements: job.statements.clone() })];
    }
    let prepare = Request::Prepare { participants: transaction.participants.clone() };
    transaction.participants.iter().map(|bank| (*bank, prepare.clone())).collect()
}

/// Checks the requests for `gid`, which is still undecided. It has just moved on if `has_advanced`.
pub fn judge(call: &Call, gid: Gid, transaction: &Transaction, has_advanced: bool) -> Judgment {
    let due = due(transaction);
    let is_voting = transaction.phase == Phase::Voting;
    let mut missing = if has_advanced { due.clone() } else { Vec::new() };

    for (to, msg, line) in call.sent() {
        let Msg::Request(about, request) = msg else { continue };
        let sent = (to, request.clone());
        if *about != gid || matches!(request, Request::Finish(_)) {
            continue;
        }
        if due.contains(&sent) && (has_advanced || call.cfg.recovers) {
            missing.retain(|request| *request != sent);
            continue;
        }

        let deed = format!("sent {to} {}", text::msg(msg));
        let rule = match (call.received(), call.op(), request) {
            (.., Request::Prepare { participants }) if has_advanced && is_voting => {
                return broke_at(
                    ASKS_ALL,
                    line,
                    format!("{deed} with {}", text::list(participants)),
                );
            }
            (.., Request::Prepare { .. }) if has_advanced => VOTES_NEXT,
            _ if has_advanced => NEXT_JOB,
            (Some((_, Msg::Reply(_, Reply::Rows { .. }))), ..) => ROWS_ONCE,
            (_, Some((_, Op::Commit(..))), _) => ONLY_OPEN,
            _ if due.contains(&sent) => SENDS_ONCE,
            _ => NEXT_JOB,
        };
        let deed = match due.first() {
            Some((bank, wanted @ Request::Work { .. })) if has_advanced => {
                format!("{deed} when {bank}'s {} was next", text::request(wanted))
            }
            _ => format!("{deed} on {}", call.cause()),
        };
        return broke_at(rule, line, deed);
    }

    let Some((bank, request)) = missing.first() else { return Ok(()) };
    let rule = if !is_voting {
        NEXT_JOB
    } else if missing.len() == due.len() && call.received().is_some() {
        VOTES_NEXT
    } else {
        ASKS_ALL
    };
    let request = format!("{} for {}", text::request(request), id(gid));
    broke(rule, format!("didn't send {bank} {request} on {}", call.cause()))
}
