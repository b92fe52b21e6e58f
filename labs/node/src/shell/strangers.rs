//! Keeps the members of different clusters apart.
//!
//! Every Raft cluster starts in term 1, so two clusters have different entries with the same index
//! and term, and Raft takes those for equal. A member that's started on another cluster's data
//! directory (a *stranger*) could therefore overwrite acknowledged writes.
//!
//! To prevent that, a cluster's first leader draws a number and puts it in the log, and each
//! connection says which number its sender has. The check runs for every message, because either
//! side may learn its number while the connection is open.

use super::{Shell, ShellError};
use crate::{Addr, Node};
use std::path::{Path, PathBuf};

/// What a member knows about its cluster's number.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
#[non_exhaustive]
pub enum ClusterNumber {
    /// Its log doesn't have a number yet. It will get one from whichever leader it follows.
    #[default]
    Unknown,
    /// Its log has this number, but a later leader may still overwrite it with another one.
    Proposed(u64),
    /// The number is committed, so it never changes.
    Committed(u64),
}

/// A node whose cluster has a number. See [`Shell::refuse_strangers`].
pub trait ClusterMember: Node {
    /// Returns what this member knows about its cluster's number. The shell calls this after every
    /// step, so it has to be cheap.
    fn cluster(&self) -> ClusterNumber;

    /// Whether the sender of `msg` acts as a leader, or tries to become one.
    fn wants_to_lead(msg: &Self::Msg) -> bool;

    /// Returns this member's own number if it can't belong to the cluster that committed `other`.
    fn conflict(&self, other: u64) -> Option<u64> {
        match self.cluster() {
            ClusterNumber::Committed(ours) if ours != other => Some(ours),
            _ => None,
        }
    }
}

/// The functions of a [`ClusterMember`], for the code that only knows that it has a [`Node`].
pub(super) struct Guard<N: Node> {
    pub cluster: fn(&N) -> ClusterNumber,
    wants_to_lead: fn(&N::Msg) -> bool,
    conflict: fn(&N, u64) -> Option<u64>,
    program: &'static str,
    data: PathBuf,
}

/// What to tell the operator about a member of another cluster.
pub(super) struct Stranger {
    program: &'static str,
    data: PathBuf,
    reason: String,
}

impl Stranger {
    pub fn report(&self) {
        let Stranger {
            program,
            data,
            reason,
        } = self;
        let data = data.display();
        eprintln!("{program}: refusing a peer: {reason}. This member's data is in {data}");
    }
}

impl<N: ClusterMember> Shell<N> {
    /// Makes the node ignore members of other clusters. It reports them on standard error, with the
    /// name of its `program` and its `data` directory. Call this before any `.await` after the
    /// boot.
    pub fn refuse_strangers(&self, program: &'static str, data: Option<&Path>) {
        let machine = &mut *self.inner.machine.borrow_mut();
        machine.peers.announce(machine.node.cluster());
        machine.guard = Some(Guard {
            cluster: N::cluster,
            wants_to_lead: N::wants_to_lead,
            conflict: N::conflict,
            program,
            data: data.unwrap_or(Path::new("memory")).into(),
        });
    }
}

impl<N: Node> Shell<N> {
    /// If `from` is a stranger, returns what to tell the operator.
    pub(super) fn stranger(&self, from: Addr, theirs: ClusterNumber) -> Option<Stranger> {
        let machine = self.inner.machine.borrow();
        let (Some(guard), ClusterNumber::Committed(theirs)) = (&machine.guard, theirs) else {
            return None;
        };
        let ours = (guard.conflict)(&machine.node, theirs)?;
        let reason = format!(
            "member {} belongs to cluster {theirs:x}, but this member belongs to cluster {ours:x}. \
             One of the two has the wrong --data or --peers: stop it, and restart it with the \
             right ones",
            from.0
        );
        Some(Stranger {
            program: guard.program,
            data: guard.data.clone(),
            reason,
        })
    }

    /// Delivers a message from a peer that isn't known to be a stranger, unless it tries to lead
    /// without our committed number. Stops the node if the peer then turns out to be a stranger.
    pub(super) fn deliver_checked(&self, from: Addr, theirs: ClusterNumber, msg: N::Msg) {
        if self.may_not_lead(theirs, &msg) {
            return;
        }
        self.deliver(from, msg);
        // The message made the node accept its own proposed number, so Raft has mixed two logs.
        // Stopping now keeps the new entries off the disk.
        if let Some(Stranger { data, reason, .. }) = self.stranger(from, theirs) {
            self.fail(ShellError::Open(data, reason));
        }
    }

    /// Returns true if `msg` is an attempt to lead by a peer that lacks our committed number, which
    /// every rightful leader has in its log. Such a peer may be a member that's catching up, so it
    /// can still follow and vote.
    fn may_not_lead(&self, theirs: ClusterNumber, msg: &N::Msg) -> bool {
        use ClusterNumber::{Committed, Proposed};
        let machine = self.inner.machine.borrow();
        machine.guard.as_ref().is_some_and(|guard| {
            let Committed(ours) = (guard.cluster)(&machine.node) else {
                return false;
            };
            ![Proposed(ours), Committed(ours)].contains(&theirs) && (guard.wants_to_lead)(msg)
        })
    }
}
