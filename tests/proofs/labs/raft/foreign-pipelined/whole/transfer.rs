//! Handing the leadership to another voter.

use super::state::State;
use super::{Cx, Raft, Timer};
use crate::{Msg, Refusal, Ret, Term};
use node::{Addr, OpId};

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Transfer {
    pub id: OpId,
    pub target: Addr,
    /// Whether `TimeoutNow` has gone out.
    sent: bool,
}

impl Raft {
    /// Whether this server leads, and isn't handing over.
    pub(super) fn takes_requests(&self) -> bool {
        matches!(&self.state, State::Leader(leader) if leader.transfer.is_none())
    }

    pub(super) fn on_transfer(&mut self, cx: &mut Cx, id: OpId, target: Addr) {
        if !self.takes_requests() {
            self.redirect(cx, id);
        } else if target == self.me {
            cx.ret(id, Ret::Refused(Refusal::AlreadyThere));
        } else if !self.members().voters.contains(&target) {
            cx.ret(id, Ret::Refused(Refusal::NotThere));
        } else if let State::Leader(leader) = &mut self.state {
            leader.transfer = Some(Transfer {
                id,
                target,
                sent: false,
            });
            cx.set_timer(Timer::Transfer, cx.cfg().election_timeout.start);
        }
    }

    /// Tells the target to stand, once it has the whole log.
    pub(super) fn continue_transfer(&mut self, cx: &mut Cx) {
        if let State::Leader(leader) = &mut self.state
            && let Some(transfer) = &mut leader.transfer
            && !transfer.sent
            && leader.peers[&transfer.target].matched == self.log.last_index()
        {
            transfer.sent = true;
            leader.lease.give_up();
            cx.send(transfer.target, Msg::TimeoutNow { term: self.term });
        }
    }

    pub(super) fn on_transfer_timeout(&mut self, cx: &mut Cx) {
        if let State::Leader(leader) = &mut self.state
            && let Some(transfer) = leader.transfer.take()
        {
            cx.ret(transfer.id, Ret::Refused(Refusal::TransferTimedOut));
        }
    }

    pub(super) fn on_timeout_now(&mut self, cx: &mut Cx, term: Term) {
        if term == self.term && self.may_stand() {
            self.start_election(cx, true);
        }
    }
}
