//! Stage 6: answering reads without a round of heartbeats, for as long as no other leader can be
//! elected (thesis §6.4.1).

use crate::raft::Raft;
use node::{Ctx, LocalTime};
use std::collections::VecDeque;
use std::time::Duration;

/// How many unanswered rounds a lease remembers. Forgetting older ones only makes the lease
/// shorter.
const MAX_ROUNDS: usize = 256;

/// The period in which a leader may answer reads without a round.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Lease {
    /// The rounds that no majority has answered yet, and when each was sent.
    rounds: VecDeque<(u64, LocalTime)>,
    until: Option<LocalTime>,
    ended: bool,
}

impl Lease {
    /// Records that a round has started. Its messages go out at `now` or later.
    pub fn began(&mut self, round: u64, now: LocalTime) {
        if self.rounds.len() == MAX_ROUNDS {
            self.rounds.pop_front();
        }
        self.rounds.push_back((round, now));
    }
    /// When the last round up to `round` was sent, or `None` if there is no such round. Each round
    /// is returned only once, because this call forgets it and all earlier rounds.
    pub fn sent_at(&mut self, round: u64) -> Option<LocalTime> {
        let mut sent = None;
        while let Some(&(oldest, at)) = self.rounds.front()
            && oldest <= round
        {
            self.rounds.pop_front();
            sent = Some(at);
        }
        sent
    }
    /// Makes the lease last at least until `until`.
    pub fn extend(&mut self, until: LocalTime) {
        self.until = self.until.max(Some(until));
    }
    /// Ends the lease for the rest of this term.
    pub fn end(&mut self) {
        self.ended = true;
    }
    /// The end of the lease, if the leader holds one at `now`.
    pub fn until(&self, now: LocalTime) -> Option<LocalTime> {
        self.until.filter(|until| now < *until && !self.ended)
    }
}

impl Raft {
    /// How long a lease lasts (thesis §6.4.1). After a voter receives a message from the leader, it
    /// won't vote for another server for the minimum election timeout, measured on its own clock.
    /// That clock may run as fast as `drift_ppm` allows, while the leader's runs as slow. Provided.
    pub(crate) fn lease_time(cx: &Ctx<'_, Self>) -> Duration {
        const MILLION: u32 = 1_000_000;
        let ppm = cx.cfg().drift_ppm.min(MILLION);
        cx.cfg().election_timeout.start * (MILLION - ppm) / (MILLION + ppm)
    }

    /// **Task 6.6** (extend the lease, thesis §6.4.1): extends the lease after followers have
    /// answered a round.
    ///
    /// The lease lasts for as long as no other leader can be elected. A voter that answers this
    /// leader promises not to vote for another server for a while, and the lease needs that promise
    /// from a majority of the voters. [`Raft::lease_time`] says how long a promise lasts at least,
    /// measured on this leader's clock.
    ///
    /// A follower's promise starts when the message reaches the follower, and the leader doesn't
    /// know when that was. The lease must never outlast the promises, but within that limit it has
    /// to last as long as possible.
    ///
    /// Several rounds can be in flight, each sent at a different time. [`Raft::round_of`] tells you
    /// which round each server has answered, and [`Lease`] knows when each round was sent.
    pub(crate) fn extend_lease(&mut self, cx: &mut Ctx<'_, Self>) {
        let answered = self.membership().reached_by_quorum(|v| self.round_of(v));
        if let Some(sent) = self.lease.sent_at(answered) {
            // Not from now: the followers' promises were running out while their answers traveled.
            self.lease.extend(sent + Raft::lease_time(cx));
        }
    }

    /// Whether this leader may answer a read without a round now. Provided.
    pub(crate) fn holds_lease(&self, cx: &Ctx<'_, Self>) -> bool {
        self.lease.until(cx.now()).is_some()
    }
}
