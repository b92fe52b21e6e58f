//! One step of a member. Each handler that may involve Raft creates a [`Turn`], and ends with
//! [`Turn::finish`]. Raft's responses are queued until then, so that's where committed entries get
//! applied to the store.

use super::super::command::decode;
use super::super::request::{Answer, Ret};
use super::super::stage::Stage;
use super::super::store::Store;
use super::super::{command::Command, error::EtcdError};
use super::serve::Purpose;
use super::{EtcdNode, in_raft};
use dist_raft::{self as raft, Command as Bytes, Index, Raft, Term};
use node::{Addr, Ctx, Node, OpId};
use std::collections::VecDeque;

/// The number of the long-running operation through which Raft reports commits, snapshots and
/// changes of leader.
const WATCH_OP: u64 = u64::MAX;
/// Roughly how much space an entry takes in the log, on top of its commands.
const ENTRY_OVERHEAD_BYTES: u64 = 64;

/// The context of one handler call. The neighboring modules add methods to it.
pub(super) struct Turn<'t, 'c> {
    pub node: &'t mut EtcdNode,
    pub cx: &'t mut Ctx<'c, EtcdNode>,
    /// The responses from Raft that we haven't processed yet.
    inbox: VecDeque<node::Answer<raft::Ret>>,
}

impl<'t, 'c> Turn<'t, 'c> {
    pub fn new(node: &'t mut EtcdNode, cx: &'t mut Ctx<'c, EtcdNode>) -> Self {
        Turn {
            node,
            cx,
            inbox: VecDeque::new(),
        }
    }

    /// Runs one of Raft's handlers, and queues its responses.
    pub fn with_raft(&mut self, run: impl FnOnce(&mut Raft, &mut Ctx<'_, Raft>)) {
        let raft = &mut self.node.raft;
        let ((), answers) = in_raft(self.cx, |cx| run(raft, cx));
        self.inbox.extend(answers);
    }

    pub fn watch_raft(&mut self) {
        self.with_raft(|raft, cx| raft.on_op(cx, OpId::inner(WATCH_OP), raft::Op::Watch));
    }

    /// Starts an operation whose result will go to [`Self::on_raft_reply`].
    pub fn ask_raft(&mut self, op: raft::Op, purpose: Purpose) {
        let id = self.next_raft_op();
        self.node.raft_ops.insert(id, purpose);
        self.with_raft(|raft, cx| raft.on_op(cx, OpId::inner(id), op));
    }

    /// Runs an operation that Raft answers immediately, and returns its result.
    pub fn ask_raft_now(&mut self, op: raft::Op) -> Option<raft::Ret> {
        let id = OpId::inner(self.next_raft_op());
        self.with_raft(|raft, cx| raft.on_op(cx, id, op));
        let position = self.inbox.iter().position(|answer| answer.id == id)?;
        self.inbox.remove(position).map(|answer| answer.ret)
    }

    fn next_raft_op(&mut self) -> u64 {
        self.node.last_raft_op += 1;
        self.node.last_raft_op
    }

    /// Processes all of Raft's responses, and then notifies the watchers.
    pub fn finish(mut self) {
        while let Some(answer) = self.inbox.pop_front() {
            if answer.id == OpId::inner(WATCH_OP) {
                self.on_raft_event(answer.ret);
            } else if self.is_before_its_entries(&answer.ret) {
                self.inbox.push_back(answer);
            } else if let Some(purpose) = self.node.raft_ops.remove(&answer.id.number()) {
                self.on_raft_reply(purpose, answer.ret);
            }
        }

        self.update_cluster_number();
        self.notify_watchers();
        self.notify_cluster_watchers();
    }

    /// Returns true if `ret` confirms a read at an index whose entries are still in the inbox. Raft
    /// reports committed entries last, and one of them could revoke the lease that the read is
    /// about to renew.
    fn is_before_its_entries(&self, ret: &raft::Ret) -> bool {
        matches!(ret, raft::Ret::ReadAt { index } if *index > self.node.applied)
            && self
                .inbox
                .iter()
                .any(|answer| answer.id == OpId::inner(WATCH_OP))
    }

    fn on_raft_event(&mut self, event: raft::Ret) {
        match event {
            raft::Ret::Committed { index, command, .. } => self.on_committed(index, command),
            raft::Ret::Install { index, image, .. } => self.install_snapshot(index, image.bytes()),
            raft::Ret::Role { leader, term, mine } => self.on_role_change(leader, term, mine),
            _ => {}
        }
    }

    fn on_committed(&mut self, index: Index, command: Option<Bytes>) {
        self.node.applied = index;
        match command {
            Some(command) => self.apply(index, command.bytes()),
            // This is one of Raft's own entries, which may have changed the members.
            None => self.node.cluster.dirty = true,
        }

        self.node.writes.uncommitted.remove(&index);
        self.run_reads_up_to(index);
        self.schedule_flush();
        self.compact_log_if_due();
    }

    fn apply(&mut self, index: Index, entry: &[u8]) {
        self.node.log_bytes += entry.len() as u64 + ENTRY_OVERHEAD_BYTES;
        // The entry passed its checksum, so if it doesn't decode, another program wrote it.
        let envelopes = decode(entry).unwrap_or_else(|| {
            panic!(
                "entry {index} of the log wasn't written by this server: is --data another \
                 program's directory?"
            )
        });

        for envelope in envelopes {
            let is_ours =
                envelope.origin == u64::from(self.cx.me().0) && envelope.boot == self.node.boot;
            for (_, command) in &envelope.commands {
                self.before_apply(command);
            }
            self.node.writes.forwarded.forget(&envelope);

            let mut results = Vec::new();
            let node = &mut *self.node;
            node.store.apply(envelope, |sequence, result, revision| {
                if is_ours {
                    results.push((sequence, result, revision));
                }
            });
            for (sequence, result, revision) in results {
                self.on_write_applied(sequence, result, revision);
            }
        }
        self.update_lease_deadlines();
    }

    /// Handles a command's effects outside the store.
    fn before_apply(&mut self, command: &Command) {
        match command {
            Command::LeaseGrant { id, .. } => self.node.lessor.touched.push(*id),
            Command::LeaseRevoke(id) => self.node.lessor.revoked(*id),
            Command::SetMember(_) | Command::NameMember { .. } | Command::ForgetMember(_) => {
                self.node.cluster.dirty = true;
            }
            Command::Found(number) => self.check_origin(*number),
            // Watchers have to get their events before the compaction discards them.
            Command::Compact(_) => self.notify_watchers(),
            _ => {}
        }
    }

    fn install_snapshot(&mut self, index: Index, image: &[u8]) {
        match Store::from_image(image) {
            Ok(store) => self.node.store = store,
            // The shell stops the node and shows this.
            Err(err) => panic!("{err}"),
        }
        self.node.applied = index;
        self.node.image_bytes = image.len() as u64;
        self.node.log_bytes = 0;
        self.node.update_membership(self.cx);
        self.node.cluster.dirty = true;

        self.fail_writes_in_snapshot();
        self.run_reads_up_to(index);
        self.reset_lease_deadlines();
    }

    fn on_role_change(&mut self, leader: Option<Addr>, term: Term, is_leader: bool) {
        let node = &mut *self.node;
        let follows_same_leader = !node.is_leader && !is_leader && node.leader == leader;
        node.leader = leader;
        node.term = term;
        node.is_leader = is_leader;
        node.cluster.dirty = true;
        if follows_same_leader {
            return;
        }

        self.reset_lease_deadlines();
        self.resend_writes();
        self.resend_queries();
        self.propose_cluster_number();
        self.publish();
    }

    /// Takes a snapshot once the log has grown enough to be worth the cost.
    ///
    /// A member can't send anything while it writes a snapshot, so the threshold depends on its ID,
    /// which keeps the members from all pausing at the same entry.
    fn compact_log_if_due(&mut self) {
        let limits = &self.cx.cfg().limits;
        let threshold = limits.log_bytes.max(2 * self.node.image_bytes);
        // Zero to three sixths of the threshold.
        let stagger = threshold / 6 * u64::from(self.cx.me().0 % 4);
        if self.cx.cfg().stage >= Stage::Snapshots && self.node.log_bytes >= threshold - stagger {
            self.write_image();
        }
    }

    /// Saves the store as Raft's snapshot, which replaces the applied part of the log.
    pub fn write_image(&mut self) {
        let image = self.node.store.to_image();
        self.node.image_bytes = image.len() as u64;
        self.node.log_bytes = 0;
        let op = raft::Op::Compact {
            index: self.node.applied,
            image: image.into(),
        };
        let _ = self.ask_raft_now(op);
    }

    /// Sends a client its response.
    pub fn respond(&mut self, id: OpId, result: Result<Answer, EtcdError>) {
        let header = self.node.header(self.cx.me());
        let ret = match result {
            Ok(answer) => Ret::Answer(header, Box::new(answer)),
            Err(err) => Ret::Failed(header, err),
        };
        self.cx.ret(id, ret);
    }
}
