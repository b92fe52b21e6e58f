//! The rules that a bank and a coordinator have to follow in each handler, whatever their design.
//!
//! The invariants decide whether a test passes. After a test has failed, the simulator's referee
//! runs it again, and reports the first call that breaks one of these rules. Each file starts with
//! its rules, and with the tasks that state them.
//!
//! A false accusation is worse than silence. Where the pages leave a choice, or where we can't tell
//! from the outside, a rule allows both.

mod bank;
mod bank_log;
mod call;
mod coordinator;
mod costs;
mod deadlocks;
mod decision_log;
mod decisions;
mod disk;
mod endings;
mod forgetting;
mod in_doubt;
mod jobs;
mod locks;
mod outcomes;
mod text;
mod timeouts;
mod votes;
mod work;

use call::Timers;
use dist_commit::{
    CoordinatorConfig, CoordinatorView, Gid, Msg, Op, ParticipantConfig, ParticipantView, Reply,
    Request, Ret, Timer,
};
use sim::internal::referee::{Call, Line, Rule, Rules};

/// Defines a rule. `tasks` has the guided route's task, if there is one, and then the whole route's.
const fn rule(tasks: &'static str, requires: &'static str) -> Rule {
    Rule { tasks, requires }
}

/// A broken rule, and what the node did.
struct Breach {
    rule: Rule,
    line: Line,
    deed: String,
}

type Judgment<T = ()> = Result<T, Breach>;

fn broke<T>(rule: Rule, deed: String) -> Judgment<T> {
    broke_at(rule, None, deed)
}

/// Like [`broke`], if the deed is the effect that `line` asked for.
fn broke_at<T>(rule: Rule, line: Line, deed: String) -> Judgment<T> {
    Err(Breach { rule, line, deed })
}

/// Reports a breach, and returns true if there was one.
fn report<R: Rules>(call: &Call<R>, judgment: Judgment) -> bool {
    judgment.map_err(|breach| call.broke_at(breach.rule, breach.line, breach.deed)).is_err()
}

/// What the rules remember about one bank.
///
/// After a breach, what a topic remembers may be wrong, so that topic rests until the next boot. The
/// others go on, because the breach may only be a task that isn't written yet.
#[derive(Clone, Default)]
pub struct BankRules {
    bank: bank::Bank,
    has_lost_track: bool,
    timers: Timers,
    log: bank_log::BankLog,
    has_lost_log: bool,
}

impl Rules for BankRules {
    type Config = ParticipantConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = (Gid, Request);
    type Ret = Reply;
    type View = ParticipantView;

    fn judge(&mut self, call: &bank::Call) {
        self.timers.update(call);
        self.has_lost_track =
            self.has_lost_track || report(call, self.bank.judge(call, &self.timers));
        if self.has_lost_track {
            return;
        }

        self.has_lost_log = self.has_lost_log || report(call, self.log.judge(call, &self.bank));
        report(call, costs::judge_bank(call));
        report(call, in_doubt::judge_timers(call));
        report(call, deadlocks::judge(call, &mut self.bank.queue, &self.timers));
    }
}

/// What the rules remember about one coordinator. It treats a breach as [`BankRules`] does.
#[derive(Clone, Default)]
pub struct CoordinatorRules {
    ledger: coordinator::Ledger,
    has_lost_track: bool,
    timers: Timers,
    resends: forgetting::Resends,
    log: decision_log::DecisionLog,
    has_lost_log: bool,
}

impl Rules for CoordinatorRules {
    type Config = CoordinatorConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = CoordinatorView;

    fn judge(&mut self, call: &coordinator::Call) {
        self.timers.update(call);
        self.has_lost_track = self.has_lost_track || report(call, self.ledger.judge(call));
        if self.has_lost_track {
            return;
        }

        report(call, timeouts::judge(call, &self.ledger));
        report(call, forgetting::judge(call));
        report(call, outcomes::judge(call, &self.ledger));
        report(call, self.resends.judge(call, &self.timers));
        if self.log.has_spoken {
            report(call, costs::judge_coordinator(call, &self.ledger));
        }
        self.has_lost_log = self.has_lost_log || report(call, self.log.judge(call, &self.ledger));
    }
}
