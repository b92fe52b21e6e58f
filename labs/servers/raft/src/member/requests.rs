//! Validates a client's request and dispatches it. A request becomes a write to the log, a query to
//! the leader, a linearizable read, or a read of this member's own state.

use super::super::api::{Alarm, AlarmKind, LeaseId, MemberId, Revision};
use super::super::command::Command;
use super::super::error::EtcdError;
use super::super::message::{Change, Query};
use super::super::request::{AlarmAsk, Answer, Request, Status};
use super::super::stage::Stage;
use super::super::store::{Done, check_key, check_put, check_txn};
use super::asks::ReadTarget;
use super::serve::address;
use super::turn::Turn;
use super::writes::Waiter;
use node::OpId;

impl Turn<'_, '_> {
    /// Starts handling a request. The response may come in a later step.
    pub fn request(&mut self, op: OpId, request: Request) {
        if let Err(err) = self.admit(&request) {
            return self.respond(op, Err(err));
        }

        match request {
            Request::Put(put) => self.client_write(op, Command::Put(put)),
            Request::DeleteRange(delete) => self.client_write(op, Command::DeleteRange(delete)),
            Request::Compact(at) => self.client_write(op, Command::Compact(at)),
            Request::LeaseRevoke(id) => self.client_write(op, Command::LeaseRevoke(id)),
            Request::LeaseGrant { id, ttl } => {
                let id = if id == 0 { self.random_lease_id() } else { id };
                self.client_write(op, Command::LeaseGrant { id, ttl });
            }
            Request::Txn(txn) if !txn.is_read_only() => {
                self.client_write(op, Command::Txn(txn));
            }
            Request::Alarm(AlarmAsk::Raise(alarm)) => {
                self.client_write(op, Command::RaiseAlarm(alarm));
            }
            Request::Alarm(AlarmAsk::End(alarm)) => self.client_write(op, Command::EndAlarm(alarm)),
            Request::Defragment => {
                self.write_image();
                self.respond(op, Ok(Answer::Defragmented));
            }
            Request::LeaseKeepAlive(id) => self.ask_leader(op, Query::KeepAlive(id)),
            Request::LeaseTimeToLive(id) => self.ask_leader(op, Query::TimeToLive(id)),
            Request::MoveLeader(id) => self.ask_leader(op, Query::MoveLeader(id)),
            Request::MemberAdd { peer_urls, learner } => self.add_member(op, peer_urls, learner),
            Request::MemberUpdate { id, peer_urls } => self.update_member(op, id, peer_urls),
            Request::MemberPromote(id) => self.request_change(op, Change::Promote(id)),
            Request::MemberRemove(id) => self.request_change(op, Change::Remove(id)),
            request if is_local(&request) => {
                let result = self.local_read(&request);
                self.respond(op, result);
            }
            request => self.read(op, ReadTarget::Request(Box::new(request))),
        }
    }

    fn client_write(&mut self, op: OpId, command: Command) {
        self.write(Waiter::Client(op), command);
    }

    /// Rejects a request if it's invalid, if this member can't serve it, or if the store or the
    /// queues are full. A full store also raises an alarm.
    fn admit(&mut self, request: &Request) -> Result<(), EtcdError> {
        let stage = self.cx.cfg().stage;
        stage
            .require(needed_stage(request))
            .map_err(EtcdError::Unimplemented)?;

        match request {
            Request::Range(range) => check_key(&range.keys.key)?,
            Request::Put(put) => check_put(put)?,
            Request::DeleteRange(delete) => check_key(&delete.keys.key)?,
            Request::Txn(txn) => check_txn(txn)?,
            Request::MoveLeader(_) if !self.node.is_leader => return Err(EtcdError::NotLeader),
            Request::MemberPromote(id) | Request::MemberRemove(id) => self.check_member(*id)?,
            _ => {}
        }

        let limits = &self.cx.cfg().limits;
        let may_grow = match request {
            Request::Put(_) | Request::LeaseGrant { .. } => true,
            // Transactions without a put stay allowed, so that conditional deletes can free up
            // space.
            Request::Txn(txn) => txn.may_put(),
            _ => false,
        };
        if may_grow && self.node.store.size() > limits.quota {
            self.raise_no_space_alarm();
            return Err(EtcdError::NoSpace);
        }

        if self.is_learner() && !is_local(request) {
            return Err(EtcdError::NotForLearners);
        }

        let writes = &self.node.writes;
        let queries = &self.node.queries;
        let is_full = match request {
            // A slow disk fills the queue with writes, and that must not make leases expire.
            Request::LeaseKeepAlive(_) => queries.non_reads() >= limits.max_pending,
            _ => {
                writes.len() + queries.len() >= limits.max_pending
                    || writes.bytes() + queries.bytes() >= limits.max_bytes
            }
        };
        if is_full && !is_local(request) {
            return Err(EtcdError::TooManyRequests);
        }
        Ok(())
    }

    /// Proposes the `NOSPACE` alarm, which makes every member reject writes that grow the store
    /// until an operator clears it.
    fn raise_no_space_alarm(&mut self) {
        let alarm = Alarm {
            kind: AlarmKind::NoSpace,
            member: MemberId::from(self.cx.me().0),
        };
        let is_raised = self.node.store.has_alarm(alarm);
        let command = Command::RaiseAlarm(alarm);
        if !is_raised && !self.node.writes.any(|other| *other == command) {
            self.write(Waiter::Nobody, command);
        }
    }

    fn check_member(&self, id: MemberId) -> Result<(), EtcdError> {
        let membership = &self.node.membership;
        match address(id) {
            // We may not have heard of the member yet, so let the leader decide.
            Some(addr) if !membership.removed.contains(&addr) => Ok(()),
            _ => Err(EtcdError::MemberNotFound),
        }
    }

    /// Returns a positive ID that's almost certainly unused.
    fn random_lease_id(&mut self) -> LeaseId {
        let high = i64::from(self.cx.choose(1 << 30));
        let low = i64::from(self.cx.choose(u32::MAX));
        (high << 32 | low).max(1)
    }

    /// Runs a read on this member's own store, without checking that it's up to date.
    pub fn local_read(&self, request: &Request) -> Result<Answer, EtcdError> {
        let store = &self.node.store;
        match request {
            Request::Range(range) => store.range(range).map(Answer::Range),
            Request::Txn(txn) => {
                let done = store.read_only_txn(txn)?;
                Ok(Answer::Done(Done::Txn(done)))
            }
            Request::Leases => Ok(Answer::Leases(store.leases().map(|(id, _)| id).collect())),
            Request::Status => Ok(Answer::Status(self.status())),
            Request::HashKv(at) => self.hash(*at),
            Request::Snapshot => Ok(Answer::Snapshot(store.to_backup())),
            Request::Alarm(AlarmAsk::List(kind)) => {
                Ok(Answer::Alarms(store.alarms(*kind).collect()))
            }
            Request::MemberList { .. } => Ok(self.members(None)),
            _ => Err(EtcdError::Internal(
                "the request is no read: this is a fault of the server, please report it".into(),
            )),
        }
    }

    fn hash(&self, at: Revision) -> Result<Answer, EtcdError> {
        let store = &self.node.store;
        let (hash, revision) = store.hash(at)?;
        Ok(Answer::Hash {
            hash,
            revision,
            compacted: store.compacted(),
        })
    }

    fn status(&self) -> Status {
        let store = &self.node.store;
        Status {
            size: store.size(),
            quota: self.cx.cfg().limits.quota,
            keys: store.keys(),
            compacted: store.compacted(),
            alarms: store.alarms(None).collect(),
            leader: self.node.leader.map_or(0, |addr| MemberId::from(addr.0)),
            committed: self.node.applied.0,
            applied: self.node.applied.0,
            is_learner: self.is_learner(),
        }
    }
}

/// Returns the stage of the lab that Raft needs for `request`.
fn needed_stage(request: &Request) -> Stage {
    match request {
        Request::Defragment => Stage::Snapshots,
        Request::MemberAdd { .. }
        | Request::MemberPromote(_)
        | Request::MemberRemove(_)
        | Request::MoveLeader(_) => Stage::Membership,
        _ => Stage::Store,
    }
}

/// Returns true if `request` is a read that this member serves without contacting the leader.
fn is_local(request: &Request) -> bool {
    match request {
        Request::Range(range) => range.serializable,
        Request::Txn(txn) => txn.is_read_only() && txn.is_serializable(),
        Request::MemberList { serializable } => *serializable,
        Request::Status | Request::HashKv(_) | Request::Snapshot => true,
        _ => false,
    }
}
