//! Catches up a broker that comes back with a shorter log, for example because its last record was
//! damaged and has been cut off.
//!
//! A Raft leader never resends an entry that a follower has acknowledged, so that broker would
//! never get the log. A new leader doesn't assume anything about its followers, though. When the
//! controller notices the loss, it therefore hands its leadership to another broker.

use super::{Broker, OTHER};
use dist_raft::{AppendResult, Msg, Op};
use node::{Addr, Ctx, Node};

impl Broker {
    /// On the controller: returns true if `msg` shows that `from` is missing an entry that it
    /// acknowledged earlier. A delayed response can look the same, but that only costs us a change
    /// of controller.
    pub(super) fn has_lost_entries(&self, cx: &Ctx<'_, Self>, from: Addr, msg: &Msg) -> bool {
        let Msg::Appended(response) = msg else {
            return false;
        };
        let AppendResult::Conflict(conflict) = &response.result else {
            return false;
        };

        let mut matches = self.raft.view(cx.now()).match_index.into_iter();
        conflict.term.is_none()
            && matches.any(|(broker, index)| broker == from && conflict.first_index <= index)
    }

    /// Transfers leadership to the broker that we heard from most recently, other than `replaced`.
    pub(super) fn hand_over(&mut self, cx: &mut Ctx<'_, Self>, replaced: Addr) {
        let mut candidates = self.last_heartbeat.clone();
        candidates.retain(|broker, _| *broker != replaced && *broker != cx.me());
        if let Some((next, _)) = candidates.into_iter().max_by_key(|(_, time)| *time) {
            self.with_raft(cx, |raft, cx| raft.on_op(cx, OTHER, Op::Transfer(next)));
        }
    }
}
