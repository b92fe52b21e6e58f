//! [`View`]: what tests, traces and pages see of a server. Provided.

use crate::entry::{Entry, Index, Membership, Term};
use node::{Addr, LocalTime};
use serde::{Serialize, Serializer};

/// The role of a server (§5.1).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug, Serialize)]
pub enum Role {
    /// Answers requests from other servers.
    #[default]
    Follower,
    /// Asks whether it would win an election (stage 6).
    PreCandidate,
    /// Has started an election.
    Candidate,
    /// Leads the current term.
    Leader,
}

/// What tests and traces see of a server.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct View {
    /// Its role.
    pub role: Role,
    /// The latest term that it has seen.
    pub current_term: Term,
    /// The candidate that it has voted for in this term.
    pub voted_for: Option<Addr>,
    /// The leader of this term, if it is known. The leader names itself.
    pub leader_id: Option<Addr>,
    /// The index of the last entry that it knows to be committed.
    pub commit_index: Index,
    /// The index of the last entry that it has reported to its state machine; 0 if no state machine
    /// is watching.
    pub last_applied: Index,
    /// The index of the last entry in its snapshot; 0 without a snapshot. The log starts after it.
    pub snapshot_index: Index,
    /// The term of that entry.
    pub snapshot_term: Term,
    /// The entries after the snapshot. The first one has the index `snapshot_index` + 1.
    #[serde(serialize_with = "texts")]
    pub log: Vec<Entry>,
    /// On a leader, for each server and itself: the last index up to which that server's log is
    /// known to be equal to the leader's, and durable. Empty on other servers.
    pub match_index: Vec<(Addr, Index)>,
    /// The members according to the latest membership entry, whether or not it's committed.
    #[serde(serialize_with = "text")]
    pub membership: Membership,
    /// The index of that entry; 0 for the cluster's initial members. Once a snapshot has replaced the
    /// entry, it can be the snapshot's index.
    pub membership_index: Index,
    /// When the leader's lease ends, on its own clock. Until then, it may answer reads without a
    /// round.
    #[serde(serialize_with = "micros")]
    pub lease_until: Option<LocalTime>,
    /// How many bytes the last boot removed from the end of the log file, because a crash left a
    /// torn record there. It's in the view so that an operator finds out.
    pub dropped_bytes: u64,
}

impl AsRef<View> for View {
    fn as_ref(&self) -> &View {
        self
    }
}

impl View {
    /// The index of the last entry in the log.
    pub fn last_index(&self) -> Index {
        self.snapshot_index + self.log.len() as u64
    }
    /// The entry at `index`; `None` if it is not in the log.
    pub fn entry(&self, index: Index) -> Option<&Entry> {
        let behind = index.0.checked_sub(self.snapshot_index.0 + 1)?;
        self.log.get(usize::try_from(behind).ok()?)
    }
    /// The entries with their indexes.
    pub fn entries(&self) -> impl Iterator<Item = (Index, &Entry)> {
        let first = self.snapshot_index.next();
        self.log
            .iter()
            .enumerate()
            .map(move |(i, e)| (first + i as u64, e))
    }
    /// The term of the entry at `index`. This also works for the snapshot's last entry, and without
    /// a snapshot, index 0 has term 0.
    pub fn term_at(&self, index: Index) -> Option<Term> {
        if index == self.snapshot_index {
            return Some(self.snapshot_term);
        }
        self.entry(index).map(|e| e.term)
    }
    /// Whether this server is the leader.
    pub fn leads(&self) -> bool {
        self.role == Role::Leader
    }
}

fn texts<S: Serializer>(log: &[Entry], to: S) -> Result<S::Ok, S::Error> {
    to.collect_seq(log.iter().map(|e| format!("{:?} {:?}", e.term, e.payload)))
}

fn text<S: Serializer>(value: &impl std::fmt::Debug, to: S) -> Result<S::Ok, S::Error> {
    to.collect_str(&format_args!("{value:?}"))
}

/// A `LocalTime` has no meaning outside of its node, so it has no `Serialize`. A trace shows it as
/// a number.
fn micros<S: Serializer>(time: &Option<LocalTime>, to: S) -> Result<S::Ok, S::Error> {
    match time {
        Some(time) => to.serialize_some(&time.as_micros()),
        None => to.serialize_none(),
    }
}
