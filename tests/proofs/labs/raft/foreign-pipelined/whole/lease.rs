//! The time during which no other server can become the leader.

use super::Cx;
use crate::Config;
use node::LocalTime;
use std::collections::VecDeque;
use std::time::Duration;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Lease {
    /// The unconfirmed rounds, each with the end of the lease that it would give.
    pending: VecDeque<(u64, LocalTime)>,
    end: Option<LocalTime>,
    given_up: bool,
}

/// The minimum timeout, less a margin for a slow clock here and a fast one on a follower.
fn length(cfg: &Config) -> Duration {
    const MILLION: u128 = 1_000_000;
    let drift = u128::from(cfg.drift_ppm);
    let timeout = cfg.election_timeout.start.as_micros();
    Duration::from_micros((timeout * MILLION.saturating_sub(drift) / (MILLION + drift)) as u64)
}

impl Lease {
    /// Notes that `round` is being sent now.
    pub fn on_round(&mut self, cx: &Cx, round: u64) {
        if cx.cfg().lease {
            self.pending.retain(|(_, end)| *end > cx.now());
            self.pending.push_back((round, cx.now() + length(cx.cfg())));
        }
    }

    /// Extends the lease, because a majority has answered `confirmed`.
    pub fn on_confirmed(&mut self, confirmed: u64) {
        while let Some(&(round, end)) = self.pending.front()
            && round <= confirmed
        {
            self.pending.pop_front();
            self.end = Some(end);
        }
    }

    /// Ends the lease for the rest of the term.
    pub fn give_up(&mut self) {
        self.given_up = true;
    }

    /// The end of the lease, if it holds at `now`.
    pub fn until(&self, now: LocalTime) -> Option<LocalTime> {
        self.end.filter(|end| !self.given_up && now < *end)
    }
}
