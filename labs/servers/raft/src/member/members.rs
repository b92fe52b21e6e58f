//! The members, as clients see them: who votes is Raft's to say, names and addresses are in the
//! store.
//!
//! A new member's id and addresses are a command of the log before Raft is asked to add it, so that
//! every member can reach it when it counts.

use super::super::api::{Member, MemberId};
use super::super::command::Command;
use super::super::error::EtcdError;
use super::super::message::{Change, Refused, Told};
use super::super::request::{Answer, Cluster, Ret};
use super::asks::ReadTarget;
use super::serve::address;
use super::turn::Turn;
use super::writes::Waiter;
use node::{Addr, OpId};
use std::collections::BTreeSet;

/// Two voters need each other, so the first could not even commit that there is a second one.
const SECOND_VOTER_ERROR: EtcdError = EtcdError::Unimplemented(
    "raft-server does not add a voter to a single member, because the member would have to wait \
     for it: run `etcdctl member add --learner`, start the new member with --join, then run \
     `etcdctl member promote`",
);

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct ClusterWatch {
    pub watchers: BTreeSet<OpId>,
    /// Whether there may be something new to tell.
    pub dirty: bool,
    last_sent: Option<Cluster>,
}

fn id_of(addr: Addr) -> MemberId {
    MemberId::from(addr.0)
}

impl Turn<'_, '_> {
    /// Tells the others this member's name and addresses, once in each boot, as soon as somebody
    /// leads.
    pub fn publish(&mut self) {
        if self.node.published || self.node.leader.is_none() {
            return;
        }
        self.node.published = true;
        let me = self.cx.cfg().me.clone();
        self.write(Waiter::Nobody, Command::SetMember(me));
    }

    fn member(&self, addr: Addr) -> Member {
        let id = id_of(addr);
        let initial = &self.cx.cfg().first;
        let known = self
            .node
            .store
            .member(id)
            .or_else(|| initial.iter().find(|member| member.id == id));
        let mut member = known.cloned().unwrap_or_default();
        member.id = id;
        member.is_learner = self.node.raft.membership().learners.contains(&addr);
        member
    }

    fn all_members(&self) -> Vec<Member> {
        let mut servers: Vec<Addr> = self.node.raft.membership().servers().collect();
        servers.sort();
        servers.into_iter().map(|addr| self.member(addr)).collect()
    }

    /// The members, for a client.
    pub fn members(&self, about: Option<MemberId>) -> Answer {
        let all = self.all_members();
        let about = about.and_then(|id| all.iter().find(|member| member.id == id).cloned());
        Answer::Members { about, all }
    }

    /// Whether this member takes the log but has no vote.
    pub fn is_learner(&self) -> bool {
        self.node.raft.membership().learners.contains(&self.cx.me())
    }

    pub fn respond_with_members(&mut self, op: OpId, about: Option<MemberId>) {
        self.read(op, ReadTarget::Members(about));
    }

    pub fn add_member(&mut self, op: OpId, peer_urls: Vec<String>, learner: bool) {
        if peer_urls.is_empty() || !peer_urls.iter().all(|url| is_peer_url(url)) {
            return self.respond(op, Err(EtcdError::BadMemberUrls));
        }
        let shares_url =
            |member: &Member| member.peer_urls.iter().any(|url| peer_urls.contains(url));
        if self.all_members().iter().any(shares_url) {
            return self.respond(op, Err(EtcdError::PeerUrlExists));
        }
        let membership = self.node.raft.membership();
        if learner && !membership.learners.is_empty() {
            return self.respond(op, Err(EtcdError::TooManyLearners));
        }
        if !learner && membership.voters.len() == 1 {
            return self.respond(op, Err(SECOND_VOTER_ERROR));
        }

        let ids = membership
            .servers()
            .chain(membership.removed.iter().copied());
        let above = ids.map(id_of).max().unwrap_or(0);
        let command = Command::NameMember { above, peer_urls };
        self.write(Waiter::NewMember { op, learner }, command);
    }

    /// A new member has its id; now Raft may count it.
    pub fn add_to_raft(&mut self, op: OpId, id: MemberId, learner: bool) {
        let change = if learner {
            Change::AddLearner(id)
        } else {
            Change::AddVoter(id)
        };
        self.request_change(op, change);
    }

    pub fn update_member(&mut self, op: OpId, id: MemberId, peer_urls: Vec<String>) {
        if peer_urls.is_empty() || !peer_urls.iter().all(|url| is_peer_url(url)) {
            return self.respond(op, Err(EtcdError::BadMemberUrls));
        }
        let Some(addr) = address(id).filter(|addr| self.node.raft.membership().has(*addr)) else {
            return self.respond(op, Err(EtcdError::MemberNotFound));
        };

        let mut member = self.member(addr);
        member.peer_urls = peer_urls;
        let about = Some(id);
        self.write(Waiter::Members { op, about }, Command::SetMember(member));
    }

    /// The leader has answered to a change.
    pub fn on_change_reply(&mut self, op: OpId, change: Change, reply: Told, was_resent: bool) {
        let reply = match (change, reply) {
            // It was asked before, so it may have been done before.
            (Change::Remove(_), Told::Refused(Refused::NoMember)) if was_resent => Told::Done,
            (Change::Promote(_), Told::Refused(Refused::NoLearner)) if was_resent => Told::Done,
            // The other voters are not ready for it.
            (Change::AddVoter(_), Told::Refused(Refused::NotReady)) => Told::NotNow,
            (_, reply) => reply,
        };

        match (change, reply) {
            (Change::AddLearner(id) | Change::AddVoter(id), Told::Done) => {
                self.respond_with_members(op, Some(id));
            }
            (Change::Promote(id), Told::Done) => self.respond_with_members(op, Some(id)),
            (Change::Remove(id), Told::Done) => {
                self.write(Waiter::Nobody, Command::ForgetMember(id));
                self.respond_with_members(op, None);
            }
            (change, reply) => {
                if let Change::AddLearner(id) | Change::AddVoter(id) = change {
                    self.write(Waiter::Nobody, Command::ForgetMember(id));
                }
                let err = match reply {
                    Told::Refused(reason) => reason.into(),
                    _ => EtcdError::Unhealthy,
                };
                self.respond(op, Err(err));
            }
        }
    }

    pub fn watch_cluster(&mut self, id: OpId) {
        self.node.cluster.watchers.insert(id);
        let cluster = self.current_cluster();
        self.cx.ret_more(id, Ret::Cluster(cluster));
    }

    /// Tells the process around this node whom to reach, if that has changed.
    pub fn notify_cluster_watchers(&mut self) {
        if !std::mem::take(&mut self.node.cluster.dirty) {
            return;
        }
        let cluster = self.current_cluster();
        if self.node.cluster.last_sent.as_ref() == Some(&cluster) {
            return;
        }

        for id in self.node.cluster.watchers.clone() {
            self.cx.ret_more(id, Ret::Cluster(cluster.clone()));
        }
        self.node.cluster.last_sent = Some(cluster);
    }

    fn current_cluster(&self) -> Cluster {
        let membership = self.node.raft.membership();
        let known = self.node.store.members().map(|member| member.id);
        let initial = self.cx.cfg().first.iter().map(|member| member.id);
        let mut ids: BTreeSet<Addr> = known.chain(initial).filter_map(address).collect();
        ids.extend(membership.servers());
        ids.retain(|id| !membership.removed.contains(id) && *id != self.cx.me());
        Cluster {
            peers: ids.into_iter().map(|id| self.member(id)).collect(),
            removed: self.was_removed(),
            leader: self.node.leader.map_or(0, id_of),
        }
    }

    /// Whether this member was removed, and that is committed: before, it could be taken back.
    fn was_removed(&self) -> bool {
        let committed = self.node.raft.membership_at(self.node.applied);
        committed.removed.contains(&self.cx.me())
    }
}

/// Whether it is `http://HOST:PORT`: the only form in which members reach each other here.
fn is_peer_url(url: &str) -> bool {
    let rest = url.strip_prefix("http://").unwrap_or_default();
    let (host, port) = rest.rsplit_once(':').unwrap_or_default();
    !host.is_empty() && !host.contains('/') && port.parse::<u16>().is_ok_and(|port| port > 0)
}
