//! When a leader steps down because no majority answers it (thesis §6.2).

use super::call::ROUNDING;
use super::followers::Followers;
use super::text::{leader, time};
use super::{Call, RaftCall, Rule, rule};
use dist_raft::Timer;
use node::LocalTime;

const STEPS_DOWN: Rule = rule(
    "6.4 6.e",
    "with `check_quorum`, a leader without a majority steps down within two minimum timeouts",
);
const STAYS: Rule = rule("6.4 6.e", "a leader gives a majority the minimum timeout to answer");
const FORGETS_ITSELF: Rule = rule("6.4 6.e", "a leader that steps down has no known leader");

#[derive(Clone, Default)]
pub struct Quorum {
    won_at: Option<LocalTime>,
    /// When the leader won, or its voters last changed.
    counting_since: Option<LocalTime>,
    /// How many heartbeats in a row it should have stepped down by.
    overdue_heartbeats: u32,
}

impl Quorum {
    pub fn judge(&mut self, call: &Call, followers: &Followers) {
        let Call { before, after, now, .. } = call;
        if !call.cfg.check_quorum || !(before.leads() || after.leads()) {
            return;
        }
        if call.has_won() {
            *self = Quorum { won_at: Some(*now), ..Quorum::default() };
        }

        if call.has_stepped_down() && after.current_term == before.current_term {
            self.judge_departure(call, followers);
        }

        let members = call.members();
        if call.has_won() || members.voters != call.members_before().voters {
            self.counting_since = Some(*now);
            self.overdue_heartbeats = 0;
        }

        if after.leads() && call.fired(Timer::Heartbeat) {
            self.judge_heartbeat(call, followers);
        }
    }

    fn judge_departure(&self, call: &Call, followers: &Followers) {
        let Call { after, me, now, .. } = call;
        let members = call.members();
        if !members.voters.contains(me) {
            return;
        }

        let heard_at = |voter| {
            if voter == *me { Some(*now) } else { followers.get(voter).appended_at.or(self.won_at) }
        };
        if let Some(silence) = members.reached_by_quorum(heard_at).map(|at| now.since(at))
            && silence + ROUNDING < call.cfg.election_timeout.start
        {
            call.broke(
                STAYS,
                format!("stepped down when a majority had only been silent for {}", time(silence)),
            );
        }
        if after.leader_id.is_some() {
            call.broke(FORGETS_ITSELF, format!("stepped down with {}", leader(after.leader_id)));
        }
    }

    fn judge_heartbeat(&mut self, call: &Call, followers: &Followers) {
        let Call { me, now, .. } = call;
        let answered_at =
            |voter| if voter == *me { Some(*now) } else { followers.get(voter).answered_at };
        let Some(last) = call.members().reached_by_quorum(answered_at).max(self.counting_since)
        else {
            return;
        };

        let silence = now.since(last);
        let is_overdue = silence > 2 * call.cfg.election_timeout.start;
        self.overdue_heartbeats = if is_overdue { self.overdue_heartbeats + 1 } else { 0 };
        // After a pause, the heartbeat may fire before the timer that checks the majority.
        if self.overdue_heartbeats > 1 {
            let deed = format!(
                "still leads {} after a majority of the voters last answered",
                time(silence)
            );
            call.broke(STEPS_DOWN, deed);
        }
    }
}
