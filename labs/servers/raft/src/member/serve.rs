//! The leader's side of the queries in `asks.rs`. [`Turn::serve`] turns a query into an operation
//! for Raft, and [`Turn::on_raft_reply`] turns Raft's result into the reply.

use super::super::api::MemberId;
use super::super::message::{Change, Msg, Query, Refused, Told};
use super::turn::Turn;
use dist_raft::{self as raft, Refusal};
use node::{Addr, Node};

/// Identifies a query, and where its reply goes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) enum Requester {
    /// The leader's own query with this number.
    Me(u64),
    /// Another member's query.
    Member { from: Addr, boot: u64, number: u64 },
}

/// The reason that we started one of Raft's operations.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) enum Purpose {
    Query(Requester, Query),
}

/// Returns a member's address in Raft, or `None` if `id` is out of range.
pub(super) fn address(id: MemberId) -> Option<Addr> {
    u32::try_from(id).ok().map(Addr)
}

impl Turn<'_, '_> {
    /// Starts the Raft operation that `query` needs, or replies right away if it can't run.
    pub fn serve(&mut self, requester: Requester, query: Query) {
        if !self.node.is_leader {
            return self.reply(requester, Told::NotNow);
        }
        if let Query::KeepAlive(id) = query {
            // The lease must not expire while the round waits for a slow disk. Extending it is
            // always safe, so only the response has to wait.
            self.renew(id);
        }

        let op = match &query {
            // A lease's deadline is only valid if we're still the leader, which a read confirms.
            Query::ReadIndex | Query::KeepAlive(_) | Query::TimeToLive(_) => {
                if !self.node.confirming.insert(requester) {
                    return; // The response to the first copy will do.
                }
                raft::Op::Read
            }
            Query::Change(change) => match self.to_raft_change(*change) {
                Ok(change) => raft::Op::Change(change),
                Err(reason) => return self.reply(requester, Told::Refused(reason)),
            },
            Query::MoveLeader(id) => match address(*id) {
                Some(to) => raft::Op::Transfer(to),
                None => return self.reply(requester, Told::Refused(Refused::BadTransferee)),
            },
        };
        let is_change = matches!(op, raft::Op::Change(_));
        self.ask_raft(op, Purpose::Query(requester, query));
        if is_change {
            self.node.update_membership(self.cx);
        }
    }

    fn to_raft_change(&self, change: Change) -> Result<raft::Change, Refused> {
        let to_addr = |id| address(id).ok_or(Refused::NoMember);
        Ok(match change {
            Change::AddLearner(id) => {
                let id = to_addr(id)?;
                let learners = &self.node.membership.learners;
                if !learners.is_empty() && !learners.contains(&id) {
                    return Err(Refused::TooManyLearners);
                }
                raft::Change::AddLearner(id)
            }
            Change::AddVoter(id) => {
                let id = to_addr(id)?;
                if !self.has_quorum_without(id) {
                    return Err(Refused::NotReady);
                }
                raft::Change::AddVoter(id)
            }
            Change::Promote(id) => raft::Change::Promote(to_addr(id)?),
            Change::Remove(id) => raft::Change::Remove(to_addr(id)?),
        })
    }

    /// Returns true if the voters that have every committed entry would still be a majority after
    /// adding `new_voter`. It isn't running yet, so otherwise nothing could be committed until it
    /// starts.
    fn has_quorum_without(&self, new_voter: Addr) -> bool {
        let view = self.node.raft.view(self.cx.now());
        let voters = &view.membership.voters;
        let caught_up = view
            .match_index
            .iter()
            .filter(|(id, matched)| voters.contains(id) && *matched >= view.commit_index);
        voters.contains(&new_voter) || caught_up.count() > voters.len().div_ceil(2)
    }

    pub fn on_raft_reply(&mut self, purpose: Purpose, ret: raft::Ret) {
        let Purpose::Query(requester, query) = purpose;
        self.node.confirming.remove(&requester);

        let reply = match (&query, ret) {
            // A member that has just stepped down has forgotten when the leases expire.
            (Query::KeepAlive(_) | Query::TimeToLive(_), _) if !self.node.is_leader => Told::NotNow,
            (Query::KeepAlive(id), raft::Ret::ReadAt { .. }) => Told::KeptAlive(self.renew(*id)),
            (Query::TimeToLive(id), raft::Ret::ReadAt { .. }) => {
                Told::TimeToLive(self.time_to_live(*id))
            }
            (_, raft::Ret::ReadAt { index }) => Told::ReadAt(index.0),
            (_, raft::Ret::Changed { .. }) => Told::Done,
            // The target can still lose its election. The requester resends its query to the next
            // leader, which confirms the transfer if it's the target.
            (_, raft::Ret::Transferred) => Told::NotNow,
            (query, raft::Ret::Refused(reason)) => refusal_reply(query, reason),
            _ => Told::NotNow,
        };
        self.reply(requester, reply);
    }

    fn reply(&mut self, requester: Requester, reply: Told) {
        match requester {
            Requester::Me(number) => self.on_leader_reply(number, reply),
            Requester::Member { from, boot, number } => {
                self.cx.send(
                    from,
                    Msg::Told {
                        boot,
                        number,
                        told: reply,
                    },
                );
            }
        }
    }
}

/// Translates Raft's refusal, which can also mean "try again" or "already done".
fn refusal_reply(query: &Query, reason: Refusal) -> Told {
    let refused = match (query, reason) {
        (_, Refusal::ChangePending | Refusal::NoCommitInTerm) => return Told::NotNow,
        // IDs aren't reused, so if the member is already there, an earlier copy of this query added
        // it.
        (Query::Change(Change::AddLearner(_) | Change::AddVoter(_)), Refusal::AlreadyThere)
        | (Query::MoveLeader(_), Refusal::AlreadyThere) => return Told::Done,
        (Query::MoveLeader(_), Refusal::TransferTimedOut) => Refused::Timeout,
        (Query::MoveLeader(_), _) => Refused::BadTransferee,
        (_, Refusal::AlreadyThere) => Refused::NoLearner,
        (_, Refusal::NotThere | Refusal::WasRemoved) => Refused::NoMember,
        (_, Refusal::NotCaughtUp) => Refused::NotReady,
        (_, Refusal::LastVoter) => Refused::LastVoter,
        (_, Refusal::TransferTimedOut) => Refused::Timeout,
    };
    Told::Refused(refused)
}
