//! When the two timers run, and what may restart the election timer (§5.2).

use super::text::role;
use super::{Call, RaftCall, Rule, rule};
use dist_raft::{Msg, Role, Timer};
use node::driver::TimerChange;

const RANDOM_TIMEOUT: Rule =
    rule("1.2 1.a", "the election timer is set with `set_timer_within` and `election_timeout`");
const RUNS_AFTER_BOOT: Rule = rule("1.2 1.a", "a server starts its election timer when it boots");
const RUNS_AFTER_TIMEOUT: Rule =
    rule("1.3 1.b", "a server restarts that timer when it fires, in case nobody wins");
const RUNS_UNLESS_LEADING: Rule =
    rule("1.1 1.e", "a server that doesn't lead always needs its election timer");
const RESTARTS_ON_GRANT: Rule =
    rule("1.5 1.c", "granting a vote restarts that timer, to give the candidate time to win");
const STAYS_ON_REFUSAL: Rule =
    rule("1.5 1.c", "a candidate that doesn't get the vote mustn't delay the servers that can win");
const RESTARTS_ON_HEARTBEAT: Rule =
    rule("2.4 1.e", "every request from the current leader restarts that timer");
const RESTARTS_ON_CONFLICT: Rule = rule(
    "2.4 2.a",
    "a request from the current leader restarts that timer, even if the reply is Conflict",
);
const RESTARTS_ON_CHUNK: Rule =
    rule("5.4 5.c", "a chunk from the current leader restarts that timer too");
const STAYS_ON_OLD_LEADER: Rule =
    rule("2.4 1.e", "a request from an earlier term changes nothing, not even the timer");
const STAYS_ON_PRE_VOTE: Rule = rule("6.3 6.d", "a PreVote changes nothing, not even the timer");
const BEATS: Rule = rule("1.e", "a leader's Heartbeat timer fires every `cfg.heartbeat`");

/// Which timers are running.
#[derive(Clone, Default)]
pub struct Timers {
    election: bool,
    heartbeat: bool,
}

impl Timers {
    pub fn judge(&mut self, call: &Call) {
        self.election &= !call.fired(Timer::Election);
        self.heartbeat &= !call.fired(Timer::Heartbeat);
        let range = &call.cfg.election_timeout;
        let mut restart = None;
        for (change, line) in &call.timers {
            match change {
                TimerChange::Set(Timer::Election, delay) => {
                    self.election = true;
                    restart = Some(*line);
                    // A leader may use this timer for its own purposes.
                    if !(range.start..=range.end).contains(delay) && !call.after.leads() {
                        let deed =
                            format!("set its Election timer to {delay:?}, outside of {range:?}");
                        call.broke_at(RANDOM_TIMEOUT, *line, deed);
                    }
                }
                TimerChange::Set(Timer::Heartbeat, delay) => {
                    self.heartbeat = true;
                    if *delay > call.cfg.heartbeat {
                        call.broke_at(
                            BEATS,
                            *line,
                            format!("set its Heartbeat timer to {delay:?}"),
                        );
                    }
                }
                TimerChange::Cancel(Timer::Election) => self.election = false,
                TimerChange::Cancel(Timer::Heartbeat) => self.heartbeat = false,
                _ => {}
            }
        }

        self.judge_running(call);
        match (restart, required_restart(call), forbidden_restart(call)) {
            (None, Some(rule), _) => {
                call.broke(rule, format!("didn't restart its Election timer on {}", call.cause()));
            }
            (Some(line), _, Some(rule)) => {
                call.broke_at(
                    rule,
                    line,
                    format!("restarted its Election timer on {}", call.cause()),
                );
            }
            _ => {}
        }
    }

    /// Only reports the call that leaves a timer stopped, and not each one after it.
    fn judge_running(&mut self, call: &Call) {
        let after = &call.after;
        let stopped =
            |timer| format!("is {} with no {timer} timer after {}", role(after), call.cause());
        if after.leads() && !std::mem::replace(&mut self.heartbeat, true) {
            call.broke(BEATS, stopped("Heartbeat"));
        }
        if !after.leads() && !std::mem::replace(&mut self.election, true) {
            let rule = match call.input() {
                None => RUNS_AFTER_BOOT,
                Some(_) if call.fired(Timer::Election) && !call.before.leads() => {
                    RUNS_AFTER_TIMEOUT
                }
                Some(_) => RUNS_UNLESS_LEADING,
            };
            call.broke(rule, stopped("Election"));
        }
    }
}

fn has_granted(call: &Call) -> bool {
    call.sent().any(|(_, msg, _)| matches!(msg, Msg::Vote(vote) if vote.vote_granted))
}

fn required_restart(call: &Call) -> Option<Rule> {
    if has_granted(call) {
        return Some(RESTARTS_ON_GRANT);
    }
    call.leader_heard()?;
    Some(match call.received()? {
        (_, Msg::AppendEntries(request)) if super::replies::fits(request, &call.before) => {
            RESTARTS_ON_HEARTBEAT
        }
        (_, Msg::AppendEntries(_)) if call.cfg.replication => RESTARTS_ON_CONFLICT,
        (_, Msg::AppendEntries(_)) => RESTARTS_ON_HEARTBEAT,
        _ => RESTARTS_ON_CHUNK,
    })
}

fn forbidden_restart(call: &Call) -> Option<Rule> {
    // A leader that steps down has to start its timer, and so does a learner that stands.
    let has_stood = call.after.role != Role::Follower && call.before.role == Role::Follower;
    if call.before.leads() || has_stood || call.has_started_election() {
        return None;
    }
    match call.received()? {
        (_, Msg::RequestVote(_)) if !has_granted(call) => Some(STAYS_ON_REFUSAL),
        (_, Msg::PreVote(_)) if call.members().voters.contains(&call.me) => Some(STAYS_ON_PRE_VOTE),
        (_, Msg::AppendEntries(_) | Msg::InstallSnapshot(_)) if call.leader_heard().is_none() => {
            Some(STAYS_ON_OLD_LEADER)
        }
        _ => None,
    }
}
