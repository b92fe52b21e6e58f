//! When the two timers run, and what may restart the election timer (§5.2).

use super::pre_votes::CHANGES_NOTHING;
use super::text::{role, time};
use super::{Call, Line, RaftCall, Rule, replies, rule};
use dist_raft::{Msg, Role, Timer};
use node::driver::TimerChange;
use std::time::Duration;

const RANDOM_TIMEOUT: Rule = rule(
    "1.2 1.a",
    "each timeout has to be drawn at random, with `set_timer_within` and `election_timeout`",
);
const RUNS_AFTER_BOOT: Rule = rule("1.2 1.a", "a server starts that timer when it boots");
const RUNS_AFTER_TIMEOUT: Rule =
    rule("1.3 1.b", "a server restarts that timer when it fires, in case nobody wins");
const RUNS_UNLESS_LEADING: Rule = rule("1.1 1.e", "a server that doesn't lead always needs one");
const RESTARTS_ON_GRANT: Rule =
    rule("1.5 1.c", "granting a vote restarts it, to give the candidate time to win");
const STAYS_ON_REFUSAL: Rule =
    rule("1.5 1.c", "refusing a vote leaves the timer alone, even if the request has a later term");
const RESTARTS_ON_HEARTBEAT: Rule =
    rule("2.4 1.e", "every request from the current leader restarts it");
const RESTARTS_ON_CONFLICT: Rule =
    rule("2.4 2.a", "a request from the current leader restarts it even if the reply is Conflict");
const RESTARTS_ON_CHUNK: Rule = rule("5.c", "a chunk from the current leader restarts it too");
const STAYS_ON_OLD_LEADER: Rule =
    rule("2.4 1.e", "a request from an earlier term changes nothing, not even the timer");
const BEATS: Rule = rule("1.e", "a leader needs that timer to fire every `Config::heartbeat`");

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
        let mut restart = None;
        for (change, line) in &call.timers {
            match change {
                TimerChange::Set(Timer::Election, delay) => {
                    self.election = true;
                    restart = Some(*line);
                    judge_timeout(call, *delay, *line);
                }
                TimerChange::Set(Timer::Heartbeat, delay) => {
                    self.heartbeat = true;
                    if *delay > call.cfg.heartbeat {
                        let deed = format!("set its Heartbeat timer to {}", time(*delay));
                        call.broke_at(BEATS, *line, deed);
                    }
                }
                TimerChange::Cancel(Timer::Election) => self.election = false,
                TimerChange::Cancel(Timer::Heartbeat) => self.heartbeat = false,
                _ => {}
            }
        }

        self.judge_running(call);
        let timer = || format!("its Election timer after {}", call.cause());
        match (restart, required_restart(call), forbidden_restart(call)) {
            (None, Some(rule), _) => call.broke(rule, format!("didn't restart {}", timer())),
            (Some(line), _, Some(rule)) => {
                call.broke_at(rule, line, format!("restarted {}", timer()))
            }
            _ => {}
        }
    }

    /// Only reports the call that leaves a timer stopped, and not each one after it.
    fn judge_running(&mut self, call: &Call) {
        let Call { before, after, me, .. } = call;
        let stopped = |timer| {
            format!("is {} with no {timer} timer running after {}", role(after), call.cause())
        };
        if after.leads() {
            if !std::mem::replace(&mut self.heartbeat, true) {
                call.broke(BEATS, stopped("Heartbeat"));
            }
        } else if call.members().voters.contains(me) && !std::mem::replace(&mut self.election, true)
        {
            let rule = match call.input() {
                None => RUNS_AFTER_BOOT,
                Some(_) if call.fired(Timer::Election) && !before.leads() => RUNS_AFTER_TIMEOUT,
                Some(_) => RUNS_UNLESS_LEADING,
            };
            call.broke(rule, stopped("Election"));
        }
    }
}

fn judge_timeout(call: &Call, delay: Duration, line: Line) {
    let range = &call.cfg.election_timeout;
    let is_drawn = call.draws.contains(range) && (range.start..=range.end).contains(&delay);
    // A leader may use this timer for its own purposes.
    if !is_drawn && !call.after.leads() {
        let deed = format!("set its Election timer to {} after {}", time(delay), call.cause());
        call.broke_at(RANDOM_TIMEOUT, line, deed);
    }
}

fn required_restart(call: &Call) -> Option<Rule> {
    if !call.members().voters.contains(&call.me) {
        return None;
    }
    if call.has_granted_vote() {
        return Some(RESTARTS_ON_GRANT);
    }
    call.leader_heard()?;
    Some(match call.received()? {
        (_, Msg::InstallSnapshot(_)) => RESTARTS_ON_CHUNK,
        _ if replies::is_conflict(call) => RESTARTS_ON_CONFLICT,
        _ => RESTARTS_ON_HEARTBEAT,
    })
}

fn forbidden_restart(call: &Call) -> Option<Rule> {
    // A leader that steps down has to start its timer, and so does a learner that stands.
    let has_stood = call.after.role != Role::Follower && call.before.role == Role::Follower;
    if call.before.leads() || has_stood || call.has_started_election() {
        return None;
    }
    match call.received()? {
        (_, Msg::RequestVote(_)) if !call.has_granted_vote() => Some(STAYS_ON_REFUSAL),
        (_, Msg::PreVote(_)) if call.members().voters.contains(&call.me) => Some(CHANGES_NOTHING),
        (_, Msg::AppendEntries(_) | Msg::InstallSnapshot(_)) if call.leader_heard().is_none() => {
            Some(STAYS_ON_OLD_LEADER)
        }
        _ => None,
    }
}
