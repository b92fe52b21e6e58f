// lab: yours file
//! Stage 5: compacting the log, and sending the snapshot to a follower that needs deleted entries
//! (§7). Chunks go out like entries: one at a time, and again if a later round overtakes them.

use super::leader::{Peer, Sender};
use super::log::{Log, Snapshot};
use super::{Cx, Raft, State};
use crate::{Command, Index, InstallSnapshot, Msg, SnapshotResult, SnapshotTaken, Term};
use node::Addr;

/// A snapshot on its way to a follower. We finish it even if we take a newer one, because starting
/// over each time might never end under load.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Upload {
    snapshot: Snapshot,
    /// How many bytes the follower has.
    offset: u64,
}

/// The start of an image that a leader is sending us.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Download {
    /// The leader's term and the snapshot's index. Two leaders may encode the same state
    /// differently, so the index alone isn't enough.
    source: (Term, Index),
    bytes: Vec<u8>,
}

impl Raft {
    pub(super) fn compact(&mut self, cx: &mut Cx, index: Index, image: Command) {
        // Not the latest members: a change after `index` may still be overwritten.
        let membership = self.log.membership_at(index).clone();
        // No entry names the first members, so a server that joined later may not know them.
        if index > self.log.snapshot().index
            && index <= self.last_applied()
            && !membership.voters.is_empty()
            && let Some(term) = self.log.term_at(index)
        {
            self.log.compact(Snapshot {
                index,
                term,
                membership,
                image,
            });
            self.rewrite_journal(cx);
        }
    }

    pub(super) fn on_install_snapshot(&mut self, cx: &mut Cx, from: Addr, chunk: InstallSnapshot) {
        let round = chunk.round;
        let last_included_index = chunk.last_included_index;
        let result = if chunk.term < self.term {
            SnapshotResult::OldTerm
        } else {
            self.hear_leader(cx, from);
            self.accept_chunk(cx, chunk)
        };

        let reply = SnapshotTaken {
            term: self.term,
            round,
            last_included_index,
            result,
        };
        cx.send(from, Msg::SnapshotTaken(reply));
    }

    fn accept_chunk(&mut self, cx: &mut Cx, chunk: InstallSnapshot) -> SnapshotResult {
        let index = chunk.last_included_index;
        let term = chunk.last_included_term;
        // Installing a late snapshot would take the state back, or delete entries after it that we
        // may have acknowledged.
        if index <= self.commit_index || self.log.term_at(index) == Some(term) {
            self.commit_index = self.commit_index.max(index);
            self.download.take_if(|download| download.source.1 <= index);
            return SnapshotResult::Installed;
        }

        let source = (chunk.term, index);
        let earlier = self.download.take().filter(|old| old.source == source);
        let mut bytes = earlier.map_or_else(Vec::new, |download| download.bytes);
        let is_next = chunk.offset == bytes.len() as u64;
        if is_next {
            bytes.extend(chunk.data);
        }
        if !(is_next && chunk.done) {
            let received = bytes.len() as u64;
            self.download = Some(Download { source, bytes });
            return SnapshotResult::Received(received);
        }

        // Our log ends before the snapshot's last entry or contradicts it, so nothing can stay.
        self.log = Log::after(Snapshot {
            index,
            term,
            membership: chunk.membership,
            image: bytes.into(),
        });
        self.commit_index = index;
        // The leader counts our reply as a copy of all these entries, even after a crash.
        self.rewrite_journal(cx);
        SnapshotResult::Installed
    }

    pub(super) fn on_snapshot_taken(&mut self, cx: &Cx, from: Addr, reply: &SnapshotTaken) {
        if let State::Leader(leader) = &mut self.state
            && reply.result != SnapshotResult::OldTerm
            && let Some(peer) = leader.hear(cx, from, reply.term, reply.round)
        {
            match reply.result {
                SnapshotResult::Installed => peer.acknowledge(reply.last_included_index),
                SnapshotResult::Received(bytes) => {
                    peer.move_upload(reply.last_included_index, bytes)
                }
                SnapshotResult::OldTerm => {}
            }
        }
    }
}

impl Peer {
    fn move_upload(&mut self, index: Index, offset: u64) {
        // The offset can also go down, because a follower that restarts loses its download.
        if let Some(upload) = &mut self.upload
            && upload.snapshot.index == index
            && upload.offset != offset
        {
            upload.offset = offset;
            self.busy_since = None;
        }
    }
}

impl Sender<'_> {
    pub fn send_chunk(&self, cx: &mut Cx, to: Addr, peer: &mut Peer) {
        let Upload { snapshot, offset } = peer.upload.get_or_insert_with(|| Upload {
            snapshot: self.log.snapshot().clone(),
            offset: 0,
        });
        let rest = &snapshot.image.bytes()[*offset as usize..];
        let data = &rest[..rest.len().min(cx.cfg().chunk_bytes)];
        let chunk = InstallSnapshot {
            term: self.term,
            last_included_index: snapshot.index,
            last_included_term: snapshot.term,
            membership: snapshot.membership.clone(),
            offset: *offset,
            data: data.to_vec(),
            done: data.len() == rest.len(),
            round: self.round,
        };
        cx.send(to, Msg::InstallSnapshot(chunk));
        peer.busy_since = Some(self.round);
    }
}
