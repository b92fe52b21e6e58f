// lab: yours file
//! Stage 6: changing the members, one server at a time (thesis ch. 4). The log always knows the
//! latest members, so all that's left is when to allow a change, and who may start an election.

use super::leader::{Leader, Sender};
use super::{Cx, Raft, State};
use crate::{Change, Membership, Payload, Refusal, RequestVote, Ret};
use node::{Addr, OpId};

impl Raft {
    pub(super) fn start_change(&mut self, cx: &mut Cx, id: OpId, change: Change) {
        match self.check_change(change) {
            Err(reason) => cx.ret(id, Ret::Refused(reason)),
            Ok(membership) => {
                if let State::Leader(leader) = &mut self.state {
                    leader.change = Some(id);
                }
                self.append(cx, Payload::Config(membership));
            }
        }
    }

    /// Returns the members after `change`.
    fn check_change(&self, change: Change) -> Result<Membership, Refusal> {
        // An earlier leader may have started a change that we never saw. Until we've committed in
        // our term, it can come back with a majority that shares no voter with ours.
        if !self.has_committed_in_term() {
            return Err(Refusal::NoCommitInTerm);
        }
        // Two changes at once could grow three voters to five: two old ones are a majority, and so
        // are the other three.
        if self.is_changing() {
            return Err(Refusal::ChangePending);
        }

        let mut next = self.membership().clone();
        let (Change::AddLearner(server)
        | Change::AddVoter(server)
        | Change::Promote(server)
        | Change::Remove(server)) = change;
        match change {
            // It may have lost its disk, and with it the promises that it made.
            _ if next.removed.contains(&server) => return Err(Refusal::WasRemoved),
            Change::Promote(_) | Change::Remove(_) if !next.has(server) => {
                return Err(Refusal::NotThere);
            }
            Change::Remove(_) => {
                next.voters.remove(&server);
                next.learners.remove(&server);
                next.removed.insert(server);
            }
            _ if next.voters.contains(&server) => return Err(Refusal::AlreadyThere),
            Change::AddLearner(_) if next.has(server) => return Err(Refusal::AlreadyThere),
            Change::AddLearner(_) => {
                next.learners.insert(server);
            }
            Change::Promote(_) if !self.has_caught_up(server) => return Err(Refusal::NotCaughtUp),
            Change::Promote(_) | Change::AddVoter(_) => {
                next.learners.remove(&server);
                next.voters.insert(server);
            }
        }
        if next.voters.is_empty() {
            return Err(Refusal::LastVoter);
        }
        Ok(next)
    }

    fn has_caught_up(&self, learner: Addr) -> bool {
        let peer = self.leader().and_then(|leader| leader.peers.get(&learner));
        peer.is_some_and(|peer| peer.matched.0 * 10 >= self.commit_index.0 * 9)
    }

    fn is_changing(&self) -> bool {
        self.log.last_change() > self.commit_index
    }

    /// Acts on the latest membership once it's committed.
    pub(super) fn finish_change(&mut self, cx: &mut Cx) {
        if self.is_changing() || !self.has_committed_in_term() {
            return;
        }
        let State::Leader(leader) = &mut self.state else {
            return;
        };
        let members = self.log.membership();

        if let Some(id) = leader.change.take() {
            let index = self.log.last_change();
            let membership = members.clone();
            cx.ret(id, Ret::Changed { index, membership });
        }
        let sender = Sender::new(leader, &self.log, self.commit_index);
        leader.forget_former_members(cx, members, &sender);
        // Not any sooner: in a cluster of two, nobody else can commit our removal.
        if !members.voters.contains(&self.me) {
            self.become_follower(cx, None);
        }
    }

    /// Whether a timeout makes us start an election.
    pub(super) fn may_stand(&self) -> bool {
        // If only we have the entry that removes us, the others still need our vote, and our longer
        // log won't let us give it. We're the only one who can win.
        let before = self.log.membership_at(self.log.last_change().prev());
        self.membership().voters.contains(&self.me)
            || self.is_changing() && before.voters.contains(&self.me)
    }

    /// A candidate that has our uncommitted promotion needs our vote. If its log is behind ours, it
    /// can't win, and it won't vote for anyone with a shorter log either. So we stand ourselves.
    pub(super) fn stand_if_blocking(&mut self, cx: &mut Cx, request: &RequestVote) {
        if self.membership().learners.contains(&self.me)
            && request.term >= self.term
            && !self.is_up_to_date(request)
            && !self.hears_leader(cx)
        {
            self.campaign(cx);
        }
    }
}

impl Leader {
    fn forget_former_members(&mut self, cx: &mut Cx, members: &Membership, sender: &Sender) {
        self.peers.retain(|&server, peer| {
            // One last request tells it that its removal is committed, so that it can shut down.
            if !members.has(server) && peer.next > sender.log.snapshot().index {
                sender.send_entries(cx, server, peer);
            }
            members.has(server)
        });
    }
}
