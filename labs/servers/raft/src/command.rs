//! The contents of the Raft log. An entry is a list of [`Envelope`]s in postcard's encoding, and
//! each envelope holds [`Command`]s from one member.

use super::api::{Alarm, DeleteRange, LeaseId, Member, MemberId, Put, Revision, Txn};
use serde::{Deserialize, Serialize};

/// A change to the store.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Command {
    /// Sets a key.
    Put(Put),
    /// Deletes keys.
    DeleteRange(DeleteRange),
    /// Runs a transaction.
    Txn(Txn),
    /// Discards the history before this revision.
    Compact(Revision),
    /// Creates a lease.
    LeaseGrant {
        /// The lease's ID. It's chosen before the command is logged, because the store can't use
        /// randomness.
        id: LeaseId,
        /// The time to live, in seconds.
        ttl: i64,
    },
    /// Deletes a lease and its keys. The leader also proposes this when a lease expires.
    LeaseRevoke(LeaseId),
    /// Records a member's name and addresses.
    SetMember(Member),
    /// Gives a future member an ID that has never been used. It only joins the cluster with a later
    /// entry, which is Raft's own membership change.
    NameMember {
        /// The highest ID that Raft knows of.
        above: MemberId,
        /// Where other members will reach it.
        peer_urls: Vec<String>,
    },
    /// Forgets a member that has been removed, or that couldn't be added.
    ForgetMember(MemberId),
    /// Founds the cluster: sets the number that tells it apart from others, unless that number is
    /// already final.
    Found(u64),
    /// Raises an alarm.
    RaiseAlarm(Alarm),
    /// Clears an alarm.
    EndAlarm(Alarm),
}

/// A batch of commands from one member.
///
/// A member resends a command until it sees it applied or times out, so the log can contain
/// duplicates. The store recognizes them by `origin`, `boot` and sequence number, and applies each
/// command at most once.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Envelope {
    /// The member that submitted the commands.
    pub origin: MemberId,
    /// A number that increases each time that member starts.
    pub boot: u64,
    /// The member has finished or given up on all its commands below this sequence number, so they
    /// must not be applied from now on.
    pub floor: u64,
    /// The commands, with sequence numbers that are unique within `boot`.
    pub commands: Vec<(u64, Command)>,
}

/// Encodes envelopes as one log entry.
pub fn encode(envelopes: &[Envelope]) -> Vec<u8> {
    // postcard only fails on types that it doesn't support.
    postcard::to_vec(envelopes).expect("commands have a postcard encoding")
}

/// Decodes a log entry, or returns `None` if [`encode`] didn't write it.
pub fn decode(entry: &[u8]) -> Option<Vec<Envelope>> {
    match postcard::take_from_bytes(entry) {
        Ok((envelopes, [])) => Some(envelopes),
        _ => None,
    }
}
