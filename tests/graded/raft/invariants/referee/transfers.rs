//! Handing the leadership over (thesis §3.10).

use super::call::has_same_log;
use super::followers::Followers;
use super::text::{role, variant};
use super::{Call, RaftCall, Rule, rule};
use dist_raft::{Msg, Op, Ret};
use node::{Addr, OpId};

const WAITS_FOR_LOG: Rule =
    rule("6.5 6.f", "TimeoutNow only goes to the target, once it has the whole log");
const HANDS_OVER: Rule =
    rule("6.5 6.f", "TimeoutNow goes out as soon as the target has the whole log");
const REFUSES_TARGET: Rule =
    rule("6.f", "a leader refuses a target that's itself or isn't a voter");
const PAUSES: Rule = rule(
    "6.f",
    "during a transfer, commands and changes get NotLeader with the target as the hint",
);
const ANSWERS: Rule =
    rule("6.f", "a transfer gets Transferred when a later term makes the leader step down");
const STANDS_NOW: Rule = rule(
    "6.f",
    "TimeoutNow for the current term starts an election right away, with `transfer` set",
);
const IGNORES_OLD: Rule = rule("6.f", "TimeoutNow from an earlier term changes nothing");

#[derive(Clone, Default)]
pub struct Transfer {
    /// The operation that has no response yet, and its target.
    pending: Option<(OpId, Addr)>,
    has_told_target: bool,
    /// A leader may finish a canceled transfer or drop it, and we can't see which.
    was_canceled: bool,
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
        self.was_canceled |= self.pending.take_if(|(id, _)| call.canceled(*id)).is_some();

        match (call.op(), self.pending) {
            (Some((id, op @ (Op::Propose(_) | Op::Change(_)))), Some((transfer, target))) => {
                let is_redirected = matches!(call.response(id), Some((Ret::NotLeader { hint }, _)) if *hint == Some(target));
                let has_ended = call.response(transfer).is_some();
                if !has_ended && !(is_redirected && has_same_log(&call.before, &call.after)) {
                    call.broke(
                        PAUSES,
                        format!(
                            "is handing over to {target}, and didn't send Op::{} there",
                            variant(op)
                        ),
                    );
                }
            }
            (Some((id, Op::Transfer(target))), None)
                if call.before.leads() && !self.was_canceled =>
            {
                let is_valid = *target != call.me && call.members().voters.contains(target);
                if is_valid {
                    self.pending = Some((id, *target));
                    self.has_told_target = false;
                } else if !matches!(call.response(id), Some((Ret::Refused(_), _))) {
                    call.broke(REFUSES_TARGET, format!("didn't refuse to hand over to {target}"));
                }
            }
            _ => {}
        }

        self.judge_timeout_now(call, followers);
        self.judge_response(call);
    }

    fn judge_timeout_now(&mut self, call: &Call, followers: &Followers) {
        let last = call.after.last_index();
        for (to, msg, line) in call.sent() {
            if matches!(msg, Msg::TimeoutNow { .. }) {
                self.has_sent_timeout = true;
                self.has_told_target = true;
                let has = followers.get(to).has;
                if has < last {
                    let deed = format!(
                        "has entries up to {last}, and sent TimeoutNow to {to}, which has confirmed {has}"
                    );
                    call.broke_at(WAITS_FOR_LOG, line, deed);
                }
            }
        }

        let Some((id, target)) = self.pending else { return };
        let is_shown = call.after.match_index.contains(&(target, last));
        if is_shown && !self.has_told_target && call.after.leads() && call.response(id).is_none() {
            call.broke(HANDS_OVER, format!("sent {target} no TimeoutNow after {}", call.cause()));
        }
    }

    fn judge_response(&mut self, call: &Call) {
        let has_ended =
            |(id, _): &mut (OpId, Addr)| call.response(*id).is_some() || !call.after.leads();
        let Some((id, _)) = self.pending.take_if(has_ended) else { return };
        let response = call.response(id).map(|(ret, _)| ret);
        let is_deposed = call.after.current_term > call.before.current_term;
        let is_wrong = match response {
            None => true,
            Some(Ret::Transferred) => !is_deposed,
            Some(_) => false,
        };
        if is_wrong {
            let answer = response.map_or("nothing".into(), variant);
            call.broke(
                ANSWERS,
                format!("is {} after {}, and responded {answer}", role(&call.after), call.cause()),
            );
        }
    }
}

fn judge_target(call: &Call) {
    let Some((_, Msg::TimeoutNow { term })) = call.received() else { return };
    let Call { before, after, me, .. } = call;
    let state =
        || format!("is {} in term {} after {}", role(after), after.current_term, call.cause());

    if *term < before.current_term && call.has_started_election() {
        call.broke(IGNORES_OLD, state());
    }
    if *term == before.current_term && !before.leads() && call.members().voters.contains(me) {
        let lacks_flag = call
            .sent()
            .any(|(_, msg, _)| matches!(msg, Msg::RequestVote(request) if !request.transfer));
        if !call.has_started_election() {
            call.broke(STANDS_NOW, state());
        } else if lacks_flag {
            call.broke(STANDS_NOW, "asked for votes without `transfer` after TimeoutNow".into());
        }
    }
}
