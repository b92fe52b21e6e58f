//! What a leader knows about one follower.

use super::snapshot::Snapshot;
use crate::Index;
use std::collections::VecDeque;

/// How the leader is sending to a follower.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Flow {
    /// `next` runs ahead of the replies. Holds the last index of each unanswered request.
    Stream(VecDeque<Index>),
    /// After a conflict, `next` stays put and one request tries it out.
    Probe { sent: bool },
    /// One chunk at a time. The upload keeps its snapshot, even if the leader takes a newer one.
    Upload {
        snapshot: Snapshot,
        offset: usize,
        sent: bool,
    },
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Progress {
    pub next: Index,
    pub matched: Index,
    pub flow: Flow,
    /// The commit index in the latest request.
    pub told: Index,
    /// The latest round that it has answered.
    pub round: u64,
    /// Whether it has answered since the leader last checked its majority.
    pub active: bool,
}

impl Progress {
    pub fn new(next: Index) -> Self {
        Progress {
            next,
            matched: Index(0),
            flow: Flow::Stream(VecDeque::new()),
            told: Index(0),
            round: 0,
            active: false,
        }
    }

    /// Whether another request with entries may go out.
    pub fn has_room(&self, max_inflight: usize) -> bool {
        match &self.flow {
            Flow::Stream(inflight) => inflight.len() < max_inflight,
            Flow::Probe { sent } => !sent,
            Flow::Upload { .. } => false,
        }
    }

    /// Records a request whose entries end at `last`.
    pub fn on_sent(&mut self, last: Index) {
        match &mut self.flow {
            Flow::Stream(inflight) => {
                inflight.push_back(last);
                self.next = last.next();
            }
            Flow::Probe { sent } | Flow::Upload { sent, .. } => *sent = true,
        }
    }

    pub fn on_answer(&mut self, round: u64) {
        self.round = self.round.max(round);
        self.active = true;
    }

    pub fn on_match(&mut self, index: Index) {
        self.matched = self.matched.max(index);
        if matches!(&self.flow, Flow::Upload { snapshot, .. } if index < snapshot.index) {
            return;
        }
        if index.next() >= self.next {
            self.next = index.next();
            self.flow = Flow::Stream(VecDeque::new());
        } else if let Flow::Stream(inflight) = &mut self.flow {
            inflight.retain(|last| *last > index);
        }
    }

    /// Moves the upload to where the follower's bytes end. A repeated reply triggers nothing.
    pub fn on_received(&mut self, index: Index, bytes: usize) {
        if let Flow::Upload {
            snapshot,
            offset,
            sent,
        } = &mut self.flow
            && snapshot.index == index
            && bytes != *offset
        {
            *offset = bytes.min(snapshot.image.bytes().len());
            *sent = false;
        }
    }

    /// Backs up to `guess` because the follower rejected `prev`, unless that's old news.
    pub fn on_conflict(&mut self, prev: Index, guess: Index) {
        let uploading = matches!(self.flow, Flow::Upload { .. });
        if uploading || prev <= self.matched || prev >= self.next {
            return;
        }
        self.next = guess.clamp(self.matched.next(), prev);
        self.flow = Flow::Probe { sent: false };
    }
}
