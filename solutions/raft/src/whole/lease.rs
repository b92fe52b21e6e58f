// lab: yours file
//! Stage 6: the lease that lets a leader answer reads without a round (thesis §6.4.1), and the
//! leadership transfer that ends it (thesis §3.10).

use super::{Cx, Raft, State};
use crate::{Msg, Refusal, Ret, Term};
use node::{Addr, LocalTime, OpId};
use std::collections::BTreeMap;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Lease {
    /// For each recent round, when the lease ends if a majority has answered that round.
    ends: BTreeMap<u64, LocalTime>,
    is_given_up: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Transfer {
    pub id: OpId,
    to: Addr,
    deadline: LocalTime,
    is_told: bool,
}

impl Lease {
    pub fn start_round(&mut self, cx: &Cx, round: u64) {
        const MILLION: u32 = 1_000_000;
        let cfg = cx.cfg();
        if !cfg.lease {
            return;
        }
        // A follower's clock may be fast while ours is slow.
        let drift = cfg.drift_ppm.min(MILLION);
        let length = cfg.election_timeout.start * (MILLION - drift) / (MILLION + drift);
        // From now, not from the replies: the promises are running out while the replies travel.
        self.ends.insert(round, cx.now() + length);
        self.ends.retain(|_, end| *end > cx.now());
    }
}

impl Raft {
    pub(super) fn lease_until(&self, now: LocalTime) -> Option<LocalTime> {
        let leader = self.leader().filter(|leader| !leader.lease.is_given_up)?;
        let end = *leader.lease.ends.get(&self.answered_round(leader))?;
        (now < end).then_some(end)
    }

    /// The server that we're handing over to.
    pub(super) fn successor(&self) -> Option<Addr> {
        Some(self.leader()?.transfer.as_ref()?.to)
    }

    pub(super) fn start_transfer(&mut self, cx: &mut Cx, id: OpId, to: Addr) {
        if to == self.me {
            cx.ret(id, Ret::Refused(Refusal::AlreadyThere));
        } else if !self.membership().voters.contains(&to) {
            cx.ret(id, Ret::Refused(Refusal::NotThere));
        } else if let State::Leader(leader) = &mut self.state {
            leader.transfer = Some(Transfer {
                id,
                to,
                deadline: cx.now() + cx.cfg().election_timeout.start,
                is_told: false,
            });
        }
    }

    /// This runs at least once per heartbeat, so the deadline doesn't need a timer.
    pub(super) fn continue_transfer(&mut self, cx: &mut Cx) {
        let State::Leader(leader) = &mut self.state else {
            return;
        };
        if let Some(transfer) = leader.transfer.take_if(|t| t.deadline <= cx.now()) {
            cx.ret(transfer.id, Ret::Refused(Refusal::TransferTimedOut));
        }

        // Without our whole log, the successor could lose the election.
        if let Some(transfer) = &mut leader.transfer
            && !transfer.is_told
            && let Some(peer) = leader.peers.get(&transfer.to)
            && peer.matched == self.log.last_index()
        {
            transfer.is_told = true;
            // For the rest of our term: the message may elect it long after we've given up.
            leader.lease.is_given_up = true;
            cx.send(transfer.to, Msg::TimeoutNow { term: self.term });
        }
    }

    pub(super) fn on_timeout_now(&mut self, cx: &mut Cx, term: Term) {
        // No pre-vote, because everyone has just heard from the leader and would say no.
        if term == self.term && self.may_stand() {
            self.start_election(cx, true);
        }
    }
}
