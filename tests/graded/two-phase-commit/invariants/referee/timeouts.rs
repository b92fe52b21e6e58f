//! How long a coordinator waits for a transaction.

use super::call::AnyCall;
use super::coordinator::{Call, Ledger, Phase, Transaction};
use super::text::{self, id};
use super::{Judgment, Rule, broke, broke_at, rule};
use dist_commit::{Op, Timer};
use std::time::Duration;

/// A transaction from `Op::Begin` counts as abandoned after this many times `patience`.
const ABANDONED_AFTER: u32 = 1_000;
/// A design may look for such transactions now and then, so it can be off by this many.
const SLACK: u32 = 5;

const WORK_PATIENCE: Rule = rule("2.c", "all the work together gets `patience`");
const VOTE_PATIENCE: Rule = rule("2.2 2.c", "all the votes together get another `patience`");
const NO_LIMIT: Rule =
    rule("2.c", "without `recovers`, a transaction has no time limit before its `Op::Commit`");
const ABANDONED: Rule =
    rule("3.d", "a transaction from `Op::Begin` is aborted after 1,000 times `patience`");

/// Returns the rule that says how long a transaction from `Op::Begin` may stay open.
pub fn limit(call: &Call) -> Rule {
    if call.cfg.recovers { ABANDONED } else { NO_LIMIT }
}

fn is_older_than(call: &Call, transaction: &Transaction, patiences: u32) -> bool {
    let age = transaction.begun.map_or(Duration::ZERO, |begun| call.now - begun);
    call.cfg.recovers && age > call.cfg.patience.saturating_mul(patiences)
}

pub fn is_abandoned(call: &Call, transaction: &Transaction) -> bool {
    is_older_than(call, transaction, ABANDONED_AFTER - SLACK)
}

pub fn judge(call: &Call, ledger: &Ledger) -> Judgment {
    let patience = call.cfg.patience;
    for (gid, transaction) in &ledger.undecided {
        let rule = match transaction.phase {
            Phase::Working(_) => WORK_PATIENCE,
            Phase::Voting => VOTE_PATIENCE,
            Phase::Open => {
                if matches!(call.op(), Some((_, Op::Outcome(_))))
                    && is_older_than(call, transaction, ABANDONED_AFTER + SLACK)
                {
                    return broke(ABANDONED, format!("has kept {} open past its limit", id(*gid)));
                }
                continue;
            }
        };

        let timer = Timer::Undecided(*gid);
        let starts = ledger.just_started == Some(*gid);
        let (line, deed) = match call.timer_change(timer) {
            None if starts => (None, "didn't set".into()),
            Some((None, line)) => (line, "canceled".into()),
            Some((Some(after), line)) if starts && after != patience => {
                (line, format!("chose {after:?} for"))
            }
            Some((Some(after), line)) if !starts && after >= patience => (line, "restarted".into()),
            _ => continue,
        };
        return broke_at(rule, line, format!("{deed} {} on {}", text::timer(&timer), call.cause()));
    }
    Ok(())
}
