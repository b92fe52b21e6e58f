//! The coordinator for consumer groups.
//!
//! The lab's [`Group`] makes the decisions, and this module connects it to clients, timers and
//! storage. Committed offsets go into the cluster state. So does a [`Roster`] at the end of each
//! rebalance, which lets the members keep their assignments when another broker takes over.

use super::waiting::estimated_size;
use super::{Answer, Broker, Clock};
use crate::cluster::{Client, Command, Commits, Outcome, Roster, Seat};
use dist_message_log::{
    Answers, Caller, Generation, Group, GroupError, GroupMember, GroupReply, GroupRequest, Join,
    MemberId, Phase,
};
use node::{Addr, Ctx, LocalTime, OpId};
use std::collections::BTreeMap;

/// The protocol type that we report for a group that has offsets but no roster.
const CONSUMER: &str = "consumer";

/// The largest roster that's stored. It has to fit in one message between brokers. The members of a
/// larger group have to join again when it gets another coordinator.
const MAX_ROSTER_BYTES: usize = 60 << 20;

/// A group that this broker coordinates.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct GroupEntry {
    pub group: Group,
    /// The protocol type, such as `consumer`.
    pub kind: String,
    clients: BTreeMap<MemberId, Client>,
    /// The generation and phase of the last roster, so that we don't store it twice.
    stored: (Generation, Phase),
}

impl GroupEntry {
    /// Restores a stored group. Its members' sessions start over at `now`.
    fn from_roster(roster: &Roster, now: LocalTime) -> GroupEntry {
        let mut entry = GroupEntry::default();
        for (id, seat) in &roster.members {
            let mut member = GroupMember::new(now, seat.session, seat.rebalance);
            member.protocols = seat.protocols.clone();
            member.assignment = seat.assignment.clone();
            entry.group.members.insert(id.clone(), member);
            entry.group.phase = Phase::Stable;
            entry.clients.insert(id.clone(), seat.client.clone());
        }

        entry.group.generation = roster.generation;
        entry.group.leader = roster.leader.clone();
        entry.kind = roster.kind.clone();
        entry.stored = (roster.generation, entry.group.phase);
        entry
    }

    fn to_roster(&self) -> Roster {
        let seats = self.group.members.iter().map(|(id, member)| {
            let seat = Seat {
                client: self.clients.get(id).cloned().unwrap_or_default(),
                session: member.session,
                rebalance: member.rebalance,
                protocols: member.protocols.clone(),
                assignment: member.assignment.clone(),
            };
            (id.clone(), seat)
        });
        Roster {
            kind: self.kind.clone(),
            generation: self.group.generation,
            leader: self.group.leader.clone(),
            members: seats.collect(),
        }
    }
}

impl Broker {
    /// Handles a request to join a group, and creates the group if necessary. The first member sets
    /// the protocol type, `kind`, and later ones have to match it.
    pub(super) fn join(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        id: OpId,
        name: &str,
        kind: String,
        client: Client,
        join: Join,
    ) {
        let entry = self.groups.entry(name.to_owned()).or_default();
        if entry.group.members.is_empty() {
            entry.kind = kind;
        } else if entry.kind != kind {
            return cx.ret(id, rejection(GroupError::InconsistentProtocol));
        }

        self.next_member += 1;
        let new_id = MemberId(format!("{:.255}-{}", client.id, self.next_member));
        let member = join.member.clone().unwrap_or_else(|| new_id.clone());
        entry.clients.insert(member, client);
        let replies = entry.group.join(cx.now(), Caller::Client(id), new_id, join);
        self.finish_group_step(cx, name, replies);
    }

    /// Handles a member's sync, heartbeat or leave request.
    pub(super) fn serve_member(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        id: OpId,
        name: &str,
        request: GroupRequest,
    ) {
        let now = cx.now();
        let caller = Caller::Client(id);
        let group = &mut self.groups.entry(name.to_owned()).or_default().group;
        let replies = match request {
            GroupRequest::Sync {
                member,
                generation,
                assignments,
            } => group.sync(now, caller, &member, generation, assignments),
            GroupRequest::Heartbeat { member, generation } => {
                vec![(caller, group.heartbeat(now, &member, generation))]
            }
            GroupRequest::Leave { member } if group.members.contains_key(&member) => {
                let mut replies = group.leave(now, &member);
                replies.push((caller, GroupReply::Left));
                replies
            }
            _ => vec![(caller, GroupReply::Refused(GroupError::UnknownMember))],
        };
        self.finish_group_step(cx, name, replies);
    }

    /// Queues the offsets for the log if `committer` may commit. See [`super::Ask::Commit`].
    pub(super) fn commit(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        id: OpId,
        name: String,
        committer: Option<(MemberId, Generation)>,
        offsets: Commits,
    ) {
        let allowed = match (committer, self.groups.get_mut(&name)) {
            // We only need the group's permission, because the offsets go into the cluster state.
            (Some((member, generation)), Some(entry)) => {
                entry.group.commit(&member, generation, Vec::new())
            }
            (None, None) => Ok(()),
            (None, Some(entry)) if entry.group.members.is_empty() => Ok(()),
            _ => Err(GroupError::UnknownMember),
        };
        match allowed {
            Ok(()) => self.submit(cx, Command::Commit(name, offsets), id),
            Err(err) => cx.ret(id, rejection(err)),
        }
    }

    /// Returns the protocol type of each group that we coordinate, by name.
    pub(super) fn list_groups(&self, me: Addr) -> BTreeMap<String, String> {
        let stored = self
            .state
            .offsets
            .keys()
            .filter(|name| self.coordinates(me, name))
            .map(|name| (name.clone(), CONSUMER.to_owned()));
        let joined = self
            .groups
            .iter()
            .map(|(name, entry)| (name.clone(), entry.kind.clone()));
        stored.chain(joined).collect()
    }

    /// Describes a group. One that only has committed offsets counts as an empty group.
    pub(super) fn describe(&self, name: &str) -> Answer {
        let entry = match self.groups.get(name) {
            Some(entry) => entry,
            None if self.state.offsets.contains_key(name) => &GroupEntry {
                kind: CONSUMER.to_owned(),
                ..GroupEntry::default()
            },
            None => return Answer::Changed(Outcome::Missing),
        };
        Answer::Described(entry.group.phase, entry.group.protocol(), entry.to_roster())
    }

    /// Deletes a group, unless it has members.
    pub(super) fn delete_group(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, name: String) {
        let outcome = match self.groups.get(&name) {
            Some(entry) if !entry.group.members.is_empty() => Outcome::Exists,
            None if !self.state.offsets.contains_key(&name) => Outcome::Missing,
            _ => return self.submit(cx, Command::Forget(name), id),
        };
        cx.ret(id, Answer::Changed(outcome));
    }

    /// Brings our set of groups in line with the cluster state.
    ///
    /// This drops the groups that were deleted or have another coordinator, or every group if
    /// `drop_all` is set, and sends their waiting members off to find the coordinator. Then it
    /// loads the groups that are now ours from their rosters.
    pub(super) fn reconcile_groups(&mut self, cx: &mut Ctx<'_, Self>, drop_all: bool) {
        for (name, entry) in std::mem::take(&mut self.groups) {
            let is_deleted =
                entry.group.members.is_empty() && !self.state.rosters.contains_key(&name);
            if !drop_all && !is_deleted && self.coordinates(cx.me(), &name) {
                self.groups.insert(name, entry);
                continue;
            }

            for member in entry.group.members.into_values() {
                for caller in member.joining.into_iter().chain(member.syncing) {
                    if let Caller::Client(id) = caller {
                        cx.ret(id, Answer::Changed(Outcome::NotCoordinator));
                    }
                }
            }
            cx.cancel_timer(Clock::Group(name));
        }

        for (name, roster) in &self.state.clone().rosters {
            if !self.groups.contains_key(name) && self.coordinates(cx.me(), name) {
                self.groups
                    .insert(name.clone(), GroupEntry::from_roster(roster, cx.now()));
                self.finish_group_step(cx, name, Vec::new());
            }
        }
    }

    /// Forgets a join or sync request whose client has disconnected. The member stays in the group
    /// until its session expires.
    pub(super) fn cancel_member(&mut self, cx: &mut Ctx<'_, Self>, id: OpId) {
        let canceled = Caller::Client(id);
        let mut changed = Vec::new();
        for (name, entry) in &mut self.groups {
            for member in entry.group.members.values_mut() {
                let joining = member.joining.take_if(|caller| *caller == canceled);
                let syncing = member.syncing.take_if(|caller| *caller == canceled);
                if joining.or(syncing).is_some() {
                    member.deadline = cx.now() + member.session;
                    changed.push(name.clone());
                }
            }
        }

        for name in changed {
            self.finish_group_step(cx, &name, Vec::new());
        }
    }

    /// Sends the replies, resets the group's timer, and stores its roster if a rebalance just
    /// ended.
    pub(super) fn finish_group_step(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        name: &str,
        replies: Answers,
    ) {
        for (caller, reply) in replies {
            if let Caller::Client(id) = caller {
                cx.ret(id, Answer::Group(reply));
            }
        }

        let Some(entry) = self.groups.get_mut(name) else {
            return;
        };
        let group = &entry.group;
        let timer = Clock::Group(name.to_owned());
        match group.next_deadline() {
            Some(at) => cx.set_timer(timer, at - cx.now()),
            None => cx.cancel_timer(timer),
        }
        entry.clients.retain(|id, _| group.members.contains_key(id));

        let current = (group.generation, group.phase);
        if current == Default::default() {
            // No member has ever joined.
            self.groups.remove(name);
        } else if matches!(group.phase, Phase::Stable | Phase::Empty) && entry.stored != current {
            entry.stored = current;
            let command = Command::Roster(name.to_owned(), entry.to_roster());
            self.queue
                .remove_if(|older| matches!(older, Command::Roster(other, _) if other == name));
            if estimated_size(&command) <= MAX_ROSTER_BYTES {
                self.queue.push_back(command, None);
            }
        }
    }
}

fn rejection(err: GroupError) -> Answer {
    Answer::Group(GroupReply::Refused(err))
}
