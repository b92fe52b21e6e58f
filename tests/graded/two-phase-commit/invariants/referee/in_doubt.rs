//! What a bank does when it hears nothing, and when another bank asks it for a decision.

use super::bank::{Bank, BankCall, Call, End, Hidden, branch, has_writer};
use super::call::AnyCall;
use super::text::{self, id};
use super::{Judgment, Rule, broke, broke_at, rule};
use dist_commit::{Decision, Gid, Msg, Refused, Reply, Timer};
use node::Addr;
use node::driver::{Effect, Files, Input};

const ONLY_IF_RECOVERS: Rule = rule("3.a", "a bank only acts on silence if `recovers` is on");
const WATCHES: Rule = rule(
    "3.a",
    "each request, a boot and the timer itself start an open transaction's `silence` over",
);
const ONLY_REQUESTS_RESTART: Rule =
    rule("3.a", "only a transaction's own requests start its `silence` over");
const GIVES_UP: Rule = rule("3.1 3.a", "after `silence`, a bank that hasn't voted aborts");
const KEEPS_PROMISE: Rule =
    rule("3.1 3.a", "after its yes, a bank waits for the decision, however long that takes");
const ASKS_COORDINATOR: Rule = rule("3.1 3.a", "a bank in doubt asks `gid.coordinator`");
const ASKS_OTHERS: Rule =
    rule("3.1 3.a", "a bank in doubt asks the other participants too, even after a restart");
const FORCES_ABORT: Rule =
    rule("3.2 3.b", "a bank that's asked before it has voted aborts, and says so");
const TELLS_COMMIT: Rule = rule("3.2 3.b", "a bank that knows that it committed says so");
pub const PROOF: Rule = rule("3.2 3.b", "a bank only answers an inquiry when it has proof");
const REJECTS_WAITING: Rule =
    rule("4.b", "after `silence`, waiting work gets `Refused::Lost`, which ends its transaction");

pub fn judge_silence(call: &Call, bank: &mut Bank, gid: Gid) -> Judgment {
    let Some(old) = branch(&call.before, gid) else { return Ok(()) };
    let cause = call.cause();
    let asked = asked(call.effects.iter().map(|(effect, _)| effect), gid);

    if !call.cfg.recovers {
        if call.before != call.after || !asked.is_empty() {
            return broke(ONLY_IF_RECOVERS, format!("acted on {cause}"));
        }
        return Ok(());
    }
    if let Some(work) = bank.queue.iter().find(|work| work.gid == gid) {
        let lost = Reply::Refused(Refused::Lost);
        if !call.replies(work.caller, gid).any(|(reply, _)| *reply == lost) {
            return broke(REJECTS_WAITING, format!("didn't reject {} on {cause}", work.name()));
        }
        return bank.ends(call, gid, End::GaveUp, REJECTS_WAITING, "its Silence timer fired");
    }
    if !old.prepared {
        return bank.ends(call, gid, End::GaveUp, GIVES_UP, "its Silence timer fired");
    }

    if branch(&call.after, gid) != Some(old) {
        let deed = format!("voted yes on {}, and ended it when its Silence timer fired", id(gid));
        return broke(KEEPS_PROMISE, deed);
    }
    if !asked.contains(&gid.coordinator) {
        return broke(ASKS_COORDINATOR, format!("asked {} on {cause}", text::list(asked)));
    }
    match bank.hidden.get(&gid) {
        Some(hidden) if ignores_others(call, gid, hidden, &asked) => {
            broke(ASKS_OTHERS, format!("only asked {} on {cause}", text::list(asked)))
        }
        _ => Ok(()),
    }
}

/// Checks whom a bank that boots from `files` asks about the prepared transaction `gid`.
pub fn judge_saved_participants(call: &Call, files: &Files, gid: Gid, hidden: &Hidden) -> Judgment {
    if call.cfg.recovers
        && let Some((_, effects)) = call.step_after_boot(files, Input::Timer(Timer::Silence(gid)))
        && let asked = asked(effects.iter(), gid)
        && asked.contains(&gid.coordinator)
        && ignores_others(call, gid, hidden, &asked)
    {
        let deed = format!("voted yes on {}, and after a restart it would only ask", id(gid));
        return broke(ASKS_OTHERS, format!("{deed} {}", text::list(asked)));
    }
    Ok(())
}

fn asked<'e>(effects: impl Iterator<Item = &'e Effect<Msg, Reply>>, gid: Gid) -> Vec<Addr> {
    let recipients = effects.filter_map(|effect| match effect {
        Effect::Send { to, msg } if *msg == Msg::Inquiry(gid) => Some(*to),
        _ => None,
    });
    recipients.collect()
}

/// A bank may ask one of the others at a time.
fn ignores_others(call: &Call, gid: Gid, hidden: &Hidden, asked: &[Addr]) -> bool {
    let is_other = |node: &Addr| ![call.me, gid.coordinator].contains(node);
    hidden.participants.iter().any(is_other) && !asked.iter().any(is_other)
}

pub fn judge_inquiry(call: &Call, bank: &mut Bank, from: Addr, gid: Gid) -> Judgment {
    let answer = call.sent_decisions().into_iter().find(|(to, it, ..)| (*to, *it) == (from, gid));
    let decision = answer.map(|(_, _, decision, _)| decision);
    let misanswered = |rule, state: &str| {
        let said = decision.map_or("nothing".into(), |decision| format!("{decision:?}"));
        let deed = format!("told {from} {said} about {}, {state}", id(gid));
        broke_at(rule, answer.and_then(|(.., line)| line), deed)
    };

    match (branch(&call.before, gid), decision) {
        (Some(old), Some(_)) if old.prepared => misanswered(PROOF, "which is in doubt here too"),
        (Some(old), None) if old.prepared => Ok(()),
        (Some(_), Some(Decision::Abort)) => {
            bank.ends(call, gid, End::GaveUp, FORCES_ABORT, &format!("it told {from} to abort"))
        }
        (Some(_), _) => misanswered(FORCES_ABORT, "on which it hadn't voted"),
        (None, Some(Decision::Commit)) => match bank.ends.get(&gid) {
            None if bank.is_new(gid) => misanswered(PROOF, "which it had never heard of"),
            Some(End::Committed) | None => Ok(()),
            Some(_) => misanswered(PROOF, "which it hadn't committed"),
        },
        (None, _) if has_writer(&call.before, gid) => {
            misanswered(TELLS_COMMIT, "which is an account's last writer")
        }
        (None, Some(Decision::Abort)) => match bank.ends.entry(gid).or_insert(End::Denied) {
            End::Committed => misanswered(PROOF, "which it had committed"),
            End::ReadOnly => misanswered(PROOF, "on which it had voted ReadOnly"),
            _ => Ok(()),
        },
        (None, None) => Ok(()),
    }
}

pub fn judge_timers(call: &Call) -> Judgment {
    for gid in call.after.branches.iter().map(|branch| branch.gid).filter(|_| call.cfg.recovers) {
        let timer = Timer::Silence(gid);
        let starts_over = call.input().is_none()
            || call.fired(timer)
            || call.request().is_some_and(|(_, about, _)| about == gid);
        let (rule, line, deed) = match call.timer_change(timer) {
            None if starts_over => (WATCHES, None, "didn't set".into()),
            Some((None, line)) => (WATCHES, line, "canceled".into()),
            Some((Some(after), line)) if starts_over && after != call.cfg.silence => {
                (WATCHES, line, format!("chose {after:?} for"))
            }
            // Work that continues after a wait may count as a request.
            Some((Some(_), line)) if !starts_over && !call.before.waiting.contains(&gid) => {
                (ONLY_REQUESTS_RESTART, line, "restarted".into())
            }
            _ => continue,
        };
        let cause =
            if call.fired(timer) { "when it fired".into() } else { format!("on {}", call.cause()) };
        return broke_at(rule, line, format!("{deed} {} {cause}", text::timer(&timer)));
    }
    Ok(())
}
