//! What a server only knows in one role. A change of role throws it away.

use super::lease::Lease;
use super::progress::Progress;
use super::snapshot::Download;
use super::transfer::Transfer;
use crate::Index;
use node::{Addr, OpId};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum State {
    Follower(Follower),
    PreCandidate { votes: BTreeSet<Addr> },
    Candidate { votes: BTreeSet<Addr> },
    Leader(Leader),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Follower {
    pub leader: Option<Addr>,
    pub download: Download,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Leader {
    /// The other servers.
    pub peers: BTreeMap<Addr, Progress>,
    /// How much of the leader's own log counts toward a majority.
    pub stored: Index,
    /// The number of the latest round of heartbeats.
    pub round: u64,
    /// The waiting reads, oldest first, each with the round that confirms it.
    pub reads: VecDeque<(u64, OpId)>,
    /// The change that waits for its entry to be committed.
    pub change: Option<(Index, OpId)>,
    pub transfer: Option<Transfer>,
    pub lease: Lease,
    /// Whether `Timer::Quorum` is running.
    pub checks_quorum: bool,
}

impl Leader {
    /// How far the log of `server` is known to match. The leader itself is `me`.
    pub fn matched(&self, me: Addr, server: Addr) -> Index {
        if server == me {
            return self.stored;
        }
        self.peers.get(&server).map_or(Index(0), |p| p.matched)
    }

    /// The latest round that `server` has answered.
    pub fn answered(&self, me: Addr, server: Addr) -> u64 {
        if server == me {
            return self.round;
        }
        self.peers.get(&server).map_or(0, |p| p.round)
    }
}
