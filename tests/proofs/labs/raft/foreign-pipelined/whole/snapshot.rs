//! Taking, sending and receiving snapshots.

use super::progress::Flow;
use super::state::State;
use super::{Cx, Raft};
use crate::{
    Command, Index, InstallSnapshot, Membership, Msg, SnapshotResult, SnapshotTaken, Term,
};
use node::Addr;
use serde::{Deserialize, Serialize};

/// An image and its label. Copies share the image's bytes.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Snapshot {
    pub index: Index,
    pub term: Term,
    pub membership: Membership,
    pub image: Command,
}

/// The chunks that a follower has so far. They're dropped when the term ends.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Download {
    index: Index,
    bytes: Vec<u8>,
}

impl Raft {
    pub(super) fn compact(&mut self, cx: &mut Cx, index: Index, image: Command) {
        if index > self.applied() || index <= self.log.base() {
            return;
        }
        let membership = self.log.members_at(index).clone();
        if membership.voters.is_empty() {
            // We joined later, and don't know who the members were then.
            return;
        }
        let term = self.log.term_at(index).expect("an applied entry");
        self.adopt(Snapshot {
            index,
            term,
            membership,
            image,
        });
        self.save_all(cx);
    }

    /// Makes `snapshot` the start of the log, in memory.
    pub(super) fn adopt(&mut self, snapshot: Snapshot) {
        self.log.start_after(snapshot.index, snapshot.term);
        self.log.base_members = snapshot.membership.clone();
        self.commit = self.commit.max(snapshot.index);
        self.snapshot = Some(snapshot);
    }

    pub(super) fn on_install_snapshot(&mut self, cx: &mut Cx, from: Addr, chunk: InstallSnapshot) {
        let (round, last_included_index) = (chunk.round, chunk.last_included_index);
        let result = if chunk.term < self.term {
            SnapshotResult::OldTerm
        } else {
            self.follow(cx, from);
            self.take_chunk(cx, chunk)
        };
        let reply = SnapshotTaken {
            term: self.term,
            round,
            last_included_index,
            result,
        };
        cx.send(from, Msg::SnapshotTaken(reply));
    }

    fn take_chunk(&mut self, cx: &mut Cx, chunk: InstallSnapshot) -> SnapshotResult {
        let (index, term) = (chunk.last_included_index, chunk.last_included_term);
        if index <= self.commit || self.log.term_at(index) == Some(term) {
            self.commit = self.commit.max(index);
            return SnapshotResult::Installed;
        }
        let State::Follower(follower) = &mut self.state else {
            unreachable!("a chunk makes us a follower");
        };
        let download = &mut follower.download;
        if download.index != index {
            download.index = index;
            download.bytes.clear();
        }
        let fits = chunk.offset == download.bytes.len() as u64;
        if fits {
            download.bytes.extend(chunk.data);
        }
        if !(fits && chunk.done) {
            return SnapshotResult::Received(download.bytes.len() as u64);
        }
        let image = std::mem::take(download).bytes.into();
        self.adopt(Snapshot {
            index,
            term,
            membership: chunk.membership,
            image,
        });
        self.save_all(cx);
        SnapshotResult::Installed
    }

    /// Sends `peer` its current chunk if it needs a snapshot, and returns whether it does. A chunk
    /// that's already in flight only goes out `again` on request.
    pub(super) fn send_chunk(&mut self, cx: &mut Cx, peer: Addr, again: bool) -> bool {
        let State::Leader(leader) = &mut self.state else {
            return false;
        };
        let progress = leader.peers.get_mut(&peer).expect("a known peer");
        if let Some(snapshot) = &self.snapshot
            && progress.next <= snapshot.index
            && !matches!(progress.flow, Flow::Upload { .. })
        {
            progress.flow = Flow::Upload {
                snapshot: snapshot.clone(),
                offset: 0,
                sent: false,
            };
        }
        let Flow::Upload {
            snapshot,
            offset,
            sent,
        } = &mut progress.flow
        else {
            return false;
        };
        if again || !*sent {
            *sent = true;
            let image = snapshot.image.bytes();
            let end = image.len().min(offset.saturating_add(cx.cfg().chunk_bytes));
            let chunk = InstallSnapshot {
                term: self.term,
                last_included_index: snapshot.index,
                last_included_term: snapshot.term,
                membership: snapshot.membership.clone(),
                offset: *offset as u64,
                data: image[*offset..end].to_vec(),
                done: end == image.len(),
                round: leader.round,
            };
            cx.send(peer, Msg::InstallSnapshot(chunk));
        }
        true
    }

    pub(super) fn on_snapshot_taken(&mut self, from: Addr, reply: SnapshotTaken) {
        let State::Leader(leader) = &mut self.state else {
            return;
        };
        let Some(progress) = leader.peers.get_mut(&from) else {
            return;
        };
        if reply.term != self.term {
            return;
        }
        let index = reply.last_included_index;
        match reply.result {
            SnapshotResult::Received(bytes) => progress.on_received(index, bytes as usize),
            SnapshotResult::Installed => progress.on_match(index),
            SnapshotResult::OldTerm => return,
        }
        progress.on_answer(reply.round);
    }
}
