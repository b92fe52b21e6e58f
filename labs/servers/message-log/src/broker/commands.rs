//! Gets the broker's commands into the Raft log, and applies the entries that are committed.
//!
//! A command starts in the queue. When nothing is in flight, the next commands go into an
//! [`Envelope`], which we keep sending to the controller until it shows up in the log. Applying it
//! produces the clients' responses, and tells the local partitions and groups what changed.

use super::{Answer, Broker, LOGS, Msg, OTHER};
use crate::cluster::{Command, Envelope, Outcome, Registration};
use crate::logs::Served;
use dist_message_log::{AlterPartition, TopicPartition};
use dist_raft::{Op, Ret};
use node::shell::ClusterNumber;
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::sync::Arc;
use std::time::Duration;

/// How long we wait for an envelope to be applied before we send it again.
const RETRY_AFTER: Duration = Duration::from_millis(500);
/// The log has to be at least this large before we replace it with a snapshot.
const MIN_COMPACTION_BYTES: usize = 4 << 20;

/// An envelope that we've sent, but haven't seen applied yet.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct InFlight {
    envelope: Envelope,
    /// The client that's waiting for each command, if there is one.
    clients: Vec<Option<OpId>>,
    sent_at: LocalTime,
}

impl Broker {
    /// Handles Raft's events and sends queued commands. Every handler but `on_cancel` ends with
    /// this.
    pub(super) fn finish_step(&mut self, cx: &mut Ctx<'_, Self>) {
        loop {
            while let Some(event) = self.inbox.pop_front() {
                self.on_raft_event(cx, event);
            }

            // The controller drops envelopes until the cluster ID is committed, so retry then.
            let was_held_back = matches!(self.cluster_id, ClusterNumber::Proposed(_));
            self.update_cluster_id(cx);
            if was_held_back && matches!(self.cluster_id, ClusterNumber::Committed(_)) {
                self.propose(cx);
            }

            self.send_next_envelope(cx);
            if self.inbox.is_empty() {
                break;
            }
        }

        if self.is_registered(cx.me()) && self.state.id != 0 {
            for id in std::mem::take(&mut self.ready_waiters) {
                cx.ret(id, Answer::Done);
            }
        }
    }

    pub(super) fn is_registered(&self, me: Addr) -> bool {
        self.state
            .members
            .get(&me)
            .is_some_and(|member| member.alive && member.life == self.life)
    }

    fn on_raft_event(&mut self, cx: &mut Ctx<'_, Self>, event: Ret) {
        match event {
            Ret::Committed { index, command, .. } => {
                self.applied = index;
                if let Some(command) = command {
                    self.apply(cx, command.bytes());
                    self.compact(cx);
                }
            }
            Ret::Install { index, image, .. } => {
                self.applied = index;
                self.snapshot_bytes = image.bytes().len();
                // A snapshot from an earlier release doesn't have the last few fields. The extra
                // zeros decode as empty values for them.
                self.state = Arc::new(decode(&[image.bytes(), &[0; 8]].concat()));
                self.requeue_if_in_snapshot(cx.me());
                self.reset_groups(cx);
                self.announce_partitions(cx);
            }
            Ret::Role { leader, mine, .. } => {
                if mine && !self.is_controller {
                    self.last_heartbeat = self
                        .state
                        .members
                        .keys()
                        .map(|broker| (*broker, cx.now()))
                        .collect();
                }
                self.controller = leader;
                self.is_controller = mine;
                self.appended.clear();
                self.propose(cx);
            }
            _ => {}
        }
    }

    /// Applies a committed envelope. If it's our own, this responds to the waiting clients.
    fn apply(&mut self, cx: &mut Ctx<'_, Self>, bytes: &[u8]) {
        let envelope: Envelope = decode(bytes);
        self.log_bytes += bytes.len();
        let outcomes = Arc::make_mut(&mut self.state).apply(&envelope);
        if let Some(outcomes) = outcomes {
            let sent = self.in_flight.take_if(|sent| sent.envelope == envelope);
            let clients = sent.map(|sent| sent.clients).unwrap_or_default();
            for (client, outcome) in clients.into_iter().zip(outcomes) {
                if let Some(id) = client {
                    cx.ret(id, Answer::Changed(outcome));
                }
            }
        }

        let only_updates_group =
            |command: &Command| command.group().is_some() && !matches!(command, Command::Forget(_));
        if !envelope.commands.iter().all(only_updates_group) {
            self.announce_partitions(cx);
            self.reconcile_groups(cx, false);
        }
    }

    /// Requeues the envelope in flight if the snapshot that we just installed includes it. A
    /// snapshot doesn't record outcomes, so we have to submit the commands again.
    fn requeue_if_in_snapshot(&mut self, me: Addr) {
        let member = self.state.members.get(&me);
        let Some((life, number)) = member.map(|member| (member.life, member.number)) else {
            return;
        };
        let is_included =
            |sent: &mut InFlight| sent.envelope.life == life && sent.envelope.number <= number;
        if let Some(sent) = self.in_flight.take_if(is_included) {
            self.requeue(sent);
        }
    }

    /// Puts an envelope's commands back at the front of the queue, except for a registration.
    fn requeue(&mut self, sent: InFlight) {
        let commands = sent.envelope.commands.into_iter().zip(sent.clients);
        for (command, client) in commands.rev() {
            if !matches!(command, Command::Register(_)) {
                self.queue.push_front(command, client);
            }
        }
    }

    /// Sends the next envelope, unless one is in flight. If this broker has to report lost records,
    /// a registration goes first. If it isn't registered, that even replaces the envelope in
    /// flight.
    fn send_next_envelope(&mut self, cx: &mut Ctx<'_, Self>) {
        let me = cx.me();
        let must_report = self.must_report_loss && self.in_flight.is_none();
        let commands: Vec<(Command, Option<OpId>)> = if must_report || !self.is_registered(me) {
            let last_life = self.state.members.get(&me).map_or(0, |member| member.life);
            if self.in_flight.is_some() && self.life > last_life {
                // Our registration is already on its way.
                return;
            }
            vec![(self.register(cx, last_life), None)]
        } else if self.in_flight.is_none() && !self.queue.is_empty() {
            self.envelope_number += 1;
            self.queue.take_envelope()
        } else {
            return;
        };

        let (commands, clients) = commands.into_iter().unzip();
        let envelope = Envelope {
            from: me,
            life: self.life,
            number: self.envelope_number,
            commands,
        };
        self.in_flight = Some(InFlight {
            envelope,
            clients,
            sent_at: cx.now(),
        });
        self.propose(cx);
    }

    /// Starts a new life, and returns the command that registers it. Once that's applied, envelopes
    /// from earlier lives are ignored.
    fn register(&mut self, cx: &mut Ctx<'_, Self>, last_life: u64) -> Command {
        if let Some(sent) = self.in_flight.take() {
            self.requeue(sent);
        }

        let now_micros = u64::try_from(cx.wall().as_unix_micros()).unwrap_or(0);
        self.life = next_life(now_micros, last_life);
        self.envelope_number = 0;
        self.reset_groups(cx);

        let mut complete = cx.cfg().complete.clone();
        complete.extend(
            self.announced
                .iter()
                .map(|(partition, (topic, _))| (partition.clone(), *topic)),
        );
        complete.retain(|partition, topic| self.damaged.get(partition) != Some(&*topic));
        self.must_report_loss = false;

        self.queue.push_back(Command::Identify(self.life), None);
        Command::Register(Registration {
            place: cx.cfg().place.clone(),
            complete,
        })
    }

    /// Drops our groups' in-memory state, and rejects their queued commands.
    ///
    /// Call this when we've missed part of the log. The groups may have had another coordinator in
    /// the meantime, and our queued commands must not overwrite the offsets committed there.
    fn reset_groups(&mut self, cx: &mut Ctx<'_, Self>) {
        self.reconcile_groups(cx, true);
        let group_commands = self
            .queue
            .iter()
            .filter(|(command, _)| command.group().is_some());
        for id in group_commands.filter_map(|(_, client)| *client) {
            cx.ret(id, Answer::Changed(Outcome::NotCoordinator));
        }
        self.queue.remove_if(|command| command.group().is_some());
    }

    /// Queues a leader's proposal to change a partition's in-sync replicas. The leader repeats it
    /// until the partition's state changes, so we only keep the latest one.
    pub(super) fn queue_isr_change(&mut self, partition: TopicPartition, proposal: AlterPartition) {
        let is_older =
            |command: &Command| matches!(command, Command::Alter(other, _) if *other == partition);
        self.queue.remove_if(is_older);
        self.queue
            .push_back(Command::Alter(partition, proposal), None);
    }

    /// Notes that a local replica has lost records. If the partition has other replicas, one of
    /// them has to lead, so we register again without listing this one as complete.
    pub(super) fn on_records_lost(&mut self, partition: TopicPartition) {
        if let Some(topic) = self.state.topics.get(&partition.topic) {
            self.must_report_loss |= topic.replication > 1;
            self.damaged.insert(partition, topic.id);
        }
    }

    /// Sends the envelope in flight to the controller, if we know who that is.
    fn propose(&mut self, cx: &mut Ctx<'_, Self>) {
        let Some(sent) = &mut self.in_flight else {
            return;
        };
        sent.sent_at = cx.now();
        let envelope = sent.envelope.clone();
        match self.controller {
            _ if self.is_controller => self.append(cx, &envelope),
            Some(leader) => cx.send(leader, Msg::Propose(envelope)),
            None => {}
        }
    }

    /// On the controller: appends an envelope to the log, unless we just did. A broker repeats its
    /// envelope until it's applied, so copies would make a slow disk slower still.
    pub(super) fn append(&mut self, cx: &mut Ctx<'_, Self>, envelope: &Envelope) {
        let envelope_id = (envelope.life, envelope.number);
        let is_duplicate = self.appended.get(&envelope.from) == Some(&envelope_id);
        // See `founding.rs` for why nothing may follow an ID that isn't committed.
        if is_duplicate || matches!(self.cluster_id, ClusterNumber::Proposed(_)) {
            return;
        }

        if self.append_entry(cx, encode(envelope)) {
            self.appended.insert(envelope.from, envelope_id);
            self.update_cluster_id(cx);
        }
    }

    pub(super) fn retry_if_overdue(&mut self, cx: &mut Ctx<'_, Self>) {
        let is_overdue = |sent: &InFlight| cx.now() - sent.sent_at > RETRY_AFTER;
        if self.in_flight.as_ref().is_some_and(is_overdue) {
            self.propose(cx);
        }
    }

    /// On the controller: queues a [`Command::Lost`] for each broker whose session has expired.
    pub(super) fn expire_sessions(&mut self, cx: &mut Ctx<'_, Self>) {
        let now = cx.now();
        let session = cx.cfg().session;
        for (broker, member) in &self.state.members {
            let last_heartbeat = *self.last_heartbeat.entry(*broker).or_insert(now);
            let lost = Command::Lost(*broker, member.life);
            let has_expired = member.alive && now - last_heartbeat > session;
            if *broker != cx.me() && has_expired && !self.is_pending(&lost) {
                self.queue.push_back(lost, None);
            }
        }
    }

    /// Returns true if `command` is in flight or queued.
    fn is_pending(&self, command: &Command) -> bool {
        let has_command = |sent: &InFlight| sent.envelope.commands.contains(command);
        self.in_flight.as_ref().is_some_and(has_command)
            || self.queue.iter().any(|(queued, _)| queued == command)
    }

    /// Tells [`LOGS`] which of our partitions are new, changed or deleted. This does nothing until
    /// we're registered, because our copy of the state may be stale until then.
    fn announce_partitions(&mut self, cx: &mut Ctx<'_, Self>) {
        let me = cx.me();
        if !self.is_registered(me) {
            return;
        }

        let previous = std::mem::take(&mut self.announced);
        for (name, topic) in &self.state.topics {
            for (state, index) in topic.partitions.iter().zip(0..) {
                if !state.replicas.contains(&me) {
                    continue;
                }
                let partition = TopicPartition::new(name, index);
                let version = (topic.id, state.partition_epoch);
                if previous.get(&partition) != Some(&version) {
                    let served = Served {
                        topic: topic.id,
                        settings: topic.settings,
                        state: state.clone(),
                        first_new_producer: self.state.first_new_producer(me),
                    };
                    cx.send(LOGS, Msg::Serve(partition.clone(), Box::new(served)));
                }
                self.announced.insert(partition, version);
            }
        }

        let any_removed = previous
            .keys()
            .any(|partition| !self.announced.contains_key(partition));
        if !self.has_pruned || any_removed {
            self.has_pruned = true;
            cx.send(LOGS, Msg::Keep(self.announced.keys().cloned().collect()));
        }
    }

    /// Replaces the log with a snapshot, if it has grown large enough.
    fn compact(&mut self, cx: &mut Ctx<'_, Self>) {
        if self.log_bytes < MIN_COMPACTION_BYTES.max(2 * self.snapshot_bytes) {
            return;
        }

        let image = encode(&*self.state);
        self.log_bytes = 0;
        self.snapshot_bytes = image.len();
        let compact = Op::Compact {
            index: self.applied,
            image: image.into(),
        };
        self.with_raft(cx, |raft, cx| raft.on_op(cx, OTHER, compact));
    }
}

/// Chooses the number for a new registration. It's always greater than `last_life`.
fn next_life(now_micros: u64, last_life: u64) -> u64 {
    if now_micros > last_life {
        return now_micros;
    }
    // The clock was set back. An earlier run may have registered as `last_life + 1`, in a part of
    // the log that we haven't applied yet. We'd mistake that registration for our own, and delete
    // the partitions of every later topic. The clock's microseconds serve as a random number.
    last_life + 1 + now_micros % 1_000_000
}

fn encode(value: &impl serde::Serialize) -> Vec<u8> {
    postcard::to_vec(value).expect("commands and the state have a postcard encoding")
}

/// Decodes an envelope or a snapshot.
///
/// # Panics
///
/// Panics if another program wrote the bytes. The server then stops and prints the message.
pub(super) fn decode<T: serde::de::DeserializeOwned>(bytes: &[u8]) -> T {
    postcard::from_bytes(bytes).expect(
        "the brokers' log wasn't written by this server: is --data another program's directory?",
    )
}
