//! Lists and changes the members of the cluster. Raft decides who's a voter or a learner, while the
//! store has their names and addresses.
//!
//! Adding a member takes two log entries. The first records its ID and addresses, and only then do
//! we ask Raft to add it. That way, every member can reach it by the time it counts.

use super::super::api::{Member, MemberId};
use super::super::command::Command;
use super::super::error::EtcdError;
use super::super::message::{Change, Refused, Told};
use super::super::request::{Answer, Cluster, Ret};
use super::EtcdNode;
use super::asks::ReadTarget;
use super::serve::address;
use super::turn::Turn;
use super::writes::Waiter;
use dist_raft::{Entry, Msg, Payload};
use node::{Addr, Ctx, Node, OpId};
use std::collections::BTreeSet;

/// A majority of two voters is both of them, so a single member couldn't commit anything until the
/// second voter is running.
const SECOND_VOTER_ERROR: EtcdError = EtcdError::Unimplemented(
    "raft-server does not add a voter to a single member, because the member would have to wait \
     for it: run `etcdctl member add --learner`, start the new member with --join, then run \
     `etcdctl member promote`",
);

/// `--peers` takes precedence over the member list, which lets an operator move a stopped cluster.
const FIXED_ADDRESS_ERROR: EtcdError = EtcdError::Unimplemented(
    "raft-server does not update an address that other members have in --peers, because they \
     would keep dialing the old one: restart every member with the new address in --peers, \
     starting with the one that moves",
);

/// The subscribers to `Op::Cluster`, through which the network layer learns about the peers and the
/// leader.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct ClusterWatch {
    pub watchers: BTreeSet<OpId>,
    /// Whether the members or the leader may have changed since the last notification.
    pub dirty: bool,
    last_sent: Option<Cluster>,
}

fn id_of(addr: Addr) -> MemberId {
    MemberId::from(addr.0)
}

impl EtcdNode {
    /// Returns true if `msg` could add a membership entry to Raft's log, or overwrite one.
    pub(super) fn may_change_membership(&self, msg: &Msg) -> bool {
        let Msg::AppendEntries(request) = msg else {
            return false;
        };
        let is_membership = |entry: &Entry| matches!(entry.payload, Payload::Config(_));
        self.membership_index > self.applied || request.entries.iter().any(is_membership)
    }

    /// Copies the latest membership from Raft, in time proportional to the length of the log.
    pub(super) fn update_membership(&mut self, cx: &Ctx<'_, Self>) {
        let view = self.raft.view(cx.now());
        self.membership_index = view.membership_index;
        self.membership = view.membership;
    }
}

impl Turn<'_, '_> {
    /// Writes this member's name and addresses to the log, once per boot, as soon as there's a
    /// leader.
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
        member.is_learner = self.node.membership.learners.contains(&addr);
        member
    }

    fn all_members(&self) -> Vec<Member> {
        let mut servers: Vec<Addr> = self.node.membership.servers().collect();
        servers.sort();
        servers.into_iter().map(|addr| self.member(addr)).collect()
    }

    /// Builds a response that lists all the members, and singles out the one with the ID `about`.
    pub fn members(&self, about: Option<MemberId>) -> Answer {
        let all = self.all_members();
        let about = about.and_then(|id| all.iter().find(|member| member.id == id).cloned());
        Answer::Members { about, all }
    }

    pub fn is_learner(&self) -> bool {
        self.node.membership.learners.contains(&self.cx.me())
    }

    /// Responds with the member list, once this member has applied everything that's committed.
    pub fn respond_with_members(&mut self, op: OpId, about: Option<MemberId>) {
        self.read(op, ReadTarget::Members(about));
    }

    /// Takes the first step of adding a member, which gets it an ID.
    pub fn add_member(&mut self, op: OpId, peer_urls: Vec<String>, learner: bool) {
        if !are_valid_peer_urls(&peer_urls) {
            return self.respond(op, Err(EtcdError::BadMemberUrls));
        }
        let shares_url =
            |member: &Member| member.peer_urls.iter().any(|url| peer_urls.contains(url));
        if self.all_members().iter().any(shares_url) {
            return self.respond(op, Err(EtcdError::PeerUrlExists));
        }
        let membership = &self.node.membership;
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

    /// Takes the second step of adding a member, once the store has given it an ID.
    pub fn add_to_raft(&mut self, op: OpId, id: MemberId, learner: bool) {
        let change = if learner {
            Change::AddLearner(id)
        } else {
            Change::AddVoter(id)
        };
        self.request_change(op, change);
    }

    /// Changes a member's addresses, but only if the others will dial the first of `peer_urls`.
    pub fn update_member(&mut self, op: OpId, id: MemberId, peer_urls: Vec<String>) {
        if !are_valid_peer_urls(&peer_urls) {
            return self.respond(op, Err(EtcdError::BadMemberUrls));
        }
        let Some(addr) = address(id).filter(|addr| self.node.membership.has(*addr)) else {
            return self.respond(op, Err(EtcdError::MemberNotFound));
        };
        let shares_url = |other: &Member| {
            other.id != id && other.peer_urls.iter().any(|url| peer_urls.contains(url))
        };
        if self.all_members().iter().any(shares_url) {
            return self.respond(op, Err(EtcdError::PeerUrlExists));
        }
        if !self.others_would_dial(addr, &peer_urls[0]) {
            return self.respond(op, Err(FIXED_ADDRESS_ERROR));
        }

        let mut member = self.member(addr);
        member.peer_urls = peer_urls;
        let about = Some(id);
        self.write(Waiter::Members { op, about }, Command::SetMember(member));
    }

    /// Returns false if another member has `moved` in its `--peers` at an address other than `url`.
    /// We only see our own options, so we assume that each of the others still lists the members
    /// that existed when it first started.
    fn others_would_dial(&self, moved: Addr, url: &str) -> bool {
        let servers = self.node.membership.servers();
        let Some(newest_other) = servers.filter(|addr| *addr != moved).max() else {
            return true;
        };

        let cfg = self.cx.cfg();
        let listed = cfg.first.iter().find(|member| member.id == id_of(moved));
        // A member always lists itself, which says nothing about the others unless they started
        // together.
        let others_list_it = moved != self.cx.me() || cfg.raft.initial.voters.contains(&moved);
        match listed {
            Some(member) if others_list_it => member.peer_urls == [url],
            _ => newest_other < moved,
        }
    }

    /// Finishes a membership change after the leader has replied.
    pub fn on_change_reply(&mut self, op: OpId, change: Change, reply: Told, was_resent: bool) {
        let reply = match (change, reply) {
            // An earlier copy of the query may have made the change already.
            (Change::Remove(_), Told::Refused(Refused::NoMember)) if was_resent => Told::Done,
            (Change::Promote(_), Told::Refused(Refused::NoLearner)) if was_resent => Told::Done,
            // Here it's the other voters that are behind, so `LearnerNotReady` would be the wrong
            // error.
            (Change::AddVoter(_), Told::Refused(Refused::NotReady)) => Told::NotNow,
            (_, reply) => reply,
        };

        match (change, reply) {
            (Change::AddLearner(id) | Change::AddVoter(id) | Change::Promote(id), Told::Done) => {
                self.respond_with_members(op, Some(id));
            }
            (Change::Remove(id), Told::Done) => {
                self.write(Waiter::Nobody, Command::ForgetMember(id));
                self.respond_with_members(op, None);
            }
            (change, reply) => {
                // Undo the first step of a failed addition.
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

    /// Sends the subscribers the current peers and leader, if they've changed.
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
        let membership = &self.node.membership;
        let known = self.node.store.members().map(|member| member.id);
        let initial = self.cx.cfg().first.iter().map(|member| member.id);
        let mut ids: BTreeSet<Addr> = known.chain(initial).filter_map(address).collect();
        ids.extend(membership.servers());
        ids.retain(|id| !membership.removed.contains(id) && *id != self.cx.me());
        Cluster {
            peers: ids.into_iter().map(|id| self.member(id)).collect(),
            removed: self.was_removed(),
            has_lost_data: self.node.admission.has_lost_data(),
            leader: self.node.leader.map_or(0, id_of),
        }
    }

    /// Returns true if this member's removal is committed. Until then, it could still be undone.
    fn was_removed(&self) -> bool {
        self.node.membership.removed.contains(&self.cx.me())
            && self.node.membership_index <= self.node.applied
    }
}

fn are_valid_peer_urls(urls: &[String]) -> bool {
    !urls.is_empty() && urls.iter().all(|url| is_peer_url(url))
}

/// Returns true if `url` is `http://HOST:PORT`, the only form that we support between members.
fn is_peer_url(url: &str) -> bool {
    let rest = url.strip_prefix("http://").unwrap_or_default();
    let (host, port) = rest.rsplit_once(':').unwrap_or_default();
    !host.is_empty() && !host.contains('/') && port.parse::<u16>().is_ok_and(|port| port > 0)
}
