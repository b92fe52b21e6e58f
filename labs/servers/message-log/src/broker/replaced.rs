//! A broker that comes back with an empty folder, because its disk was replaced.
//!
//! Raft's leader never sends an entry again that a follower has acknowledged to it, so this broker
//! would never get the log. A new leader assumes nothing about its followers, and sends all of it.

use super::{Broker, OTHER};
use dist_raft::{AppendResult, Msg, Op};
use node::{Addr, Ctx, Node};

impl Broker {
    /// On the controller: whether `from` says that it lacks an entry that it has acknowledged. A
    /// late answer can look the same, which only costs a change of the controller.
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

    /// Makes another broker the controller: the one with the latest heartbeat, but not `replaced`.
    pub(super) fn hand_over(&mut self, cx: &mut Ctx<'_, Self>, replaced: Addr) {
        let mut candidates = self.last_heartbeat.clone();
        candidates.retain(|broker, _| *broker != replaced && *broker != cx.me());
        if let Some((next, _)) = candidates.into_iter().max_by_key(|(_, time)| *time) {
            self.with_raft(cx, |raft, cx| raft.on_op(cx, OTHER, Op::Transfer(next)));
        }
    }
}
