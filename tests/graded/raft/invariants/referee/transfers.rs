//! Handing the leadership over (thesis §3.10).

use super::call::{ROUNDING, has_same_log, match_index, pending_change};
use super::followers::Followers;
use super::text::{self, role, time, variant};
use super::{Call, RaftCall, Rule, rule};
use dist_raft::{Msg, Op, Refusal, Ret, Timer};
use node::{Addr, LocalTime, OpId};

const WAITS_FOR_LOG: Rule =
    rule("6.5 6.f", "TimeoutNow has to wait until the target has the whole log");
const HANDS_OVER: Rule =
    rule("6.5 6.f", "the target gets TimeoutNow as soon as it has the whole log");
const REFUSES_TARGET: Rule = rule(
    "6.f",
    "the leader as a target gets AlreadyThere, and a server that isn't a voter NotThere",
);
const PAUSES: Rule =
    rule("6.f", "until a transfer ends, a leader replies NotLeader, with the target as the hint");
const ANSWERS: Rule =
    rule("6.f", "a transfer gets Transferred when, and only when, a later term deposes the leader");
const GIVES_UP: Rule = rule("6.f", "a transfer gets TransferTimedOut after the minimum timeout");
const STANDS_NOW: Rule =
    rule("6.f", "TimeoutNow starts an election right away, with `transfer` set and no pre-vote");
const IGNORES_TIMEOUT: Rule =
    rule("6.f", "TimeoutNow only counts in its own term, on a server that may stand");

/// A transfer that has no response yet.
#[derive(Clone, Copy)]
struct Pending {
    id: OpId,
    target: Addr,
    since: LocalTime,
    has_told_target: bool,
    /// How many heartbeats it should have been given up by.
    overdue_heartbeats: u32,
}

#[derive(Clone, Default)]
pub struct Transfer {
    pending: Option<Pending>,
    /// A leader may finish a canceled transfer or drop it, and we can't see which.
    was_canceled: bool,
    /// Whether the leader has been asked for a transfer in this term.
    pub was_requested: bool,
    /// Whether the leader has sent a `TimeoutNow` in this term.
    pub has_sent_timeout: bool,
}

impl Transfer {
    pub fn may_be_running(&self) -> bool {
        self.pending.is_some() || self.was_canceled
    }

    pub fn judge(&mut self, call: &Call, followers: &Followers) {
        judge_target(call);
        if call.has_won() {
            *self = Transfer::default();
        }
        self.was_canceled |= self.pending.take_if(|pending| call.canceled(pending.id)).is_some();

        match (call.op(), self.pending) {
            (
                Some((id, op @ (Op::Propose(_) | Op::Change(_) | Op::Transfer(_)))),
                Some(pending),
            ) => {
                if call.response(pending.id).is_none() {
                    judge_pause(call, id, op, pending.target);
                } else {
                    // The old transfer timed out in this call, so a new one may have started.
                    self.was_canceled |= matches!(op, Op::Transfer(_));
                }
            }
            (Some((id, Op::Transfer(target))), None)
                if call.before.leads() && !self.was_canceled =>
            {
                self.judge_request(call, id, *target);
            }
            _ => {}
        }

        self.judge_timeout_now(call, followers);
        self.judge_response(call);
    }

    fn judge_request(&mut self, call: &Call, id: OpId, target: Addr) {
        self.was_requested = true;
        let reason = if target == call.me {
            Refusal::AlreadyThere
        } else if !call.members().voters.contains(&target) {
            Refusal::NotThere
        } else {
            let since = call.now;
            self.pending =
                Some(Pending { id, target, since, has_told_target: false, overdue_heartbeats: 0 });
            return;
        };
        if !matches!(call.response(id), Some((Ret::Refused(given), _)) if *given == reason) {
            call.broke(
                REFUSES_TARGET,
                format!("{} a transfer to {target}", describe_reply(call, id)),
            );
        }
    }

    fn judge_timeout_now(&mut self, call: &Call, followers: &Followers) {
        let after = &call.after;
        let last = after.last_index();
        for (to, _, line) in call.sent().filter(|(_, msg, _)| matches!(msg, Msg::TimeoutNow { .. }))
        {
            self.has_sent_timeout = true;
            if let Some(pending) = self.pending.as_mut().filter(|pending| pending.target == to) {
                pending.has_told_target = true;
            }
            let has = followers.get(to).has;
            if has < last {
                let deed =
                    format!("sent TimeoutNow to {to}, which has confirmed {has} of {last} entries");
                call.broke_at(WAITS_FOR_LOG, line, deed);
            }
        }

        if let Some(Pending { id, target, has_told_target: false, .. }) = self.pending
            && match_index(after, target) == Some(last)
            && call.response(id).is_none()
        {
            call.broke(
                HANDS_OVER,
                format!("didn't send {target} TimeoutNow after {}", call.cause()),
            );
        }
    }

    fn judge_response(&mut self, call: &Call) {
        let Call { before, after, .. } = call;
        let Some(pending) = &mut self.pending else { return };
        let (id, age) = (pending.id, call.now.since(pending.since));
        let timeout = call.cfg.election_timeout.start;
        let response = call.response(id).map(|(ret, _)| ret);
        if response.is_none() && after.leads() {
            // After a pause, the heartbeat may fire before the transfer's own timer.
            pending.overdue_heartbeats += u32::from(age > timeout && call.fired(Timer::Heartbeat));
            if pending.overdue_heartbeats > 2 {
                call.broke(GIVES_UP, format!("is still handing over after {}", time(age)));
            }
            return;
        }
        self.pending = None;

        let is_deposed = after.current_term > before.current_term;
        match response {
            Some(Ret::Refused(Refusal::TransferTimedOut))
                if age + ROUNDING < timeout && after.leads() =>
            {
                call.broke(GIVES_UP, format!("gave up on a transfer after {}", time(age)));
            }
            Some(Ret::Transferred) if is_deposed => {}
            Some(Ret::NotLeader { .. }) if !is_deposed => {}
            Some(Ret::Refused(_)) => {}
            _ => {
                let state = format!("is {} after {}", role(after), call.cause());
                call.broke(
                    ANSWERS,
                    format!("{state} and {} the transfer", describe_reply(call, id)),
                );
            }
        }
    }
}

fn describe_reply(call: &Call, id: OpId) -> String {
    let reply = |(ret, _)| format!("replied {} to", text::response(ret));
    call.response(id).map_or("didn't reply to".into(), reply)
}

fn judge_pause(call: &Call, id: OpId, op: &Op, target: Addr) {
    let is_redirected = match call.response(id) {
        Some((Ret::NotLeader { hint }, _)) => *hint == Some(target),
        // That's what the guided route's provided code does.
        Some((Ret::Refused(_), _)) => matches!(op, Op::Transfer(_)),
        _ => false,
    };
    if !is_redirected || !has_same_log(&call.before, &call.after) {
        let reply = describe_reply(call, id);
        call.broke(PAUSES, format!("is handing over to {target} and {reply} Op::{}", variant(op)));
    }
}

fn judge_target(call: &Call) {
    let Some((_, Msg::TimeoutNow { term })) = call.received() else { return };
    let Call { before, after, me, .. } = call;
    let state =
        || format!("is {} in term {} after {}", role(after), after.current_term, call.cause());
    let members = call.members();
    let is_voter = members.voters.contains(me);
    let may_be_leaving = !members.has(*me) && pending_change(before).is_some();

    if *term < before.current_term || !(is_voter || may_be_leaving) {
        if call.has_started_election() {
            call.broke(IGNORES_TIMEOUT, state());
        }
    } else if *term == before.current_term && !before.leads() && is_voter {
        let lacks_flag = |msg: &Msg| matches!(msg, Msg::RequestVote(request) if !request.transfer);
        if !call.has_started_election() {
            call.broke(STANDS_NOW, state());
        } else if call.sent().any(|(_, msg, _)| lacks_flag(msg)) {
            call.broke(
                STANDS_NOW,
                format!("asked for votes without `transfer` after {}", call.cause()),
            );
        }
    }
}
