//! Changing the members, one server at a time.

use super::progress::Progress;
use super::state::State;
use super::{Cx, Raft};
use crate::{Change, Membership, Payload, Refusal, Ret};
use node::{Addr, OpId};

impl Raft {
    /// The latest members in the log, committed or not.
    pub(super) fn members(&self) -> &Membership {
        self.log.members_at(self.log.last_index())
    }

    /// Whether this server may start an election: it votes, or its removal isn't committed yet.
    pub(super) fn may_stand(&self) -> bool {
        let index = self.log.members_index();
        let was_voter = self.log.members_at(index.prev()).voters.contains(&self.me);
        self.members().voters.contains(&self.me) || (was_voter && index > self.commit)
    }

    pub(super) fn on_change(&mut self, cx: &mut Cx, id: OpId, change: Change) {
        if !self.takes_requests() {
            return self.redirect(cx, id);
        }
        match self.plan(change) {
            Err(refusal) => cx.ret(id, Ret::Refused(refusal)),
            Ok(members) => {
                let index = self.append(cx, Payload::Config(members));
                if let State::Leader(leader) = &mut self.state {
                    leader.change = Some((index, id));
                }
            }
        }
    }

    /// The members after `change`, if it's allowed now.
    fn plan(&self, change: Change) -> Result<Membership, Refusal> {
        if !self.has_committed_in_term() {
            return Err(Refusal::NoCommitInTerm);
        }
        if self.log.members_index() > self.commit {
            return Err(Refusal::ChangePending);
        }
        let mut members = self.members().clone();
        let (Change::AddLearner(server)
        | Change::Promote(server)
        | Change::AddVoter(server)
        | Change::Remove(server)) = change;
        if members.removed.contains(&server) {
            return Err(Refusal::WasRemoved);
        }
        let (known, votes) = (members.has(server), members.voters.contains(&server));
        match change {
            Change::AddLearner(_) if known => return Err(Refusal::AlreadyThere),
            Change::AddVoter(_) | Change::Promote(_) if votes => return Err(Refusal::AlreadyThere),
            Change::Promote(_) | Change::Remove(_) if !known => return Err(Refusal::NotThere),
            Change::Promote(_) if !self.has_caught_up(server) => return Err(Refusal::NotCaughtUp),
            Change::AddLearner(_) => {
                members.learners.insert(server);
            }
            Change::AddVoter(_) | Change::Promote(_) => {
                members.learners.remove(&server);
                members.voters.insert(server);
            }
            Change::Remove(_) => {
                members.learners.remove(&server);
                members.voters.remove(&server);
                members.removed.insert(server);
            }
        }
        if members.voters.is_empty() {
            return Err(Refusal::LastVoter);
        }
        Ok(members)
    }

    fn has_caught_up(&self, server: Addr) -> bool {
        let State::Leader(leader) = &self.state else {
            return false;
        };
        leader.matched(self.me, server).0 * 10 >= self.commit.0 * 9
    }

    /// Makes the leader's peers follow the entry that it has just appended.
    pub(super) fn track_members(&mut self) {
        let State::Leader(leader) = &mut self.state else {
            return;
        };
        let last = self.log.last_index();
        let members = self.log.members_at(last);
        leader.peers.retain(|server, _| members.has(*server));
        for server in members.servers().filter(|s| *s != self.me) {
            // A newcomer gets a full period to answer before it counts as silent.
            leader.peers.entry(server).or_insert_with(|| Progress {
                active: true,
                ..Progress::new(last)
            });
        }
    }

    /// Answers a committed change, and steps down if that leaves us without a vote.
    pub(super) fn finish_change(&mut self, cx: &mut Cx) {
        let State::Leader(leader) = &mut self.state else {
            return;
        };
        if self.log.members_index() > self.commit {
            return;
        }
        if let Some((index, id)) = leader.change.take() {
            let membership = self.members().clone();
            cx.ret(id, Ret::Changed { index, membership });
        }
        if !self.members().voters.contains(&self.me) {
            self.become_follower(cx);
        }
    }
}
