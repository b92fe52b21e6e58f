//! [`Config`]: the configuration of a server. Provided.

use crate::entry::{Entry, Membership};
use node::Addr;
use std::ops::Range;
use std::time::Duration;

/// The configuration of a server. [`Config::new`] turns everything on. [`Config::of_stage`] turns
/// off what later stages add, so that a stage's tests never call a function that you haven't
/// written yet.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Config {
    /// The members when the cluster starts for the first time. A server that's added later starts
    /// with no members and waits for a message from the leader.
    pub initial: Membership,
    /// The range of the election timeout. A follower picks a new random timeout each time, and
    /// starts an election if it doesn't hear from a leader before the timeout ends (§5.2).
    pub election_timeout: Range<Duration>,
    /// The time between two heartbeats of a leader. It must be well below the election timeout.
    pub heartbeat: Duration,
    /// The maximum drift of any clock: how many microseconds it can gain or lose per second.
    /// [`Config::lease`] depends on it.
    pub drift_ppm: u32,

    /// From stage 2: leaders replicate their log. Without it, a heartbeat only has to say who
    /// leads, but a Raft that replicates anyway is fine.
    pub replication: bool,
    /// From stage 3: the term, the vote and the log are saved to disk.
    pub durable: bool,
    /// From stage 4: a new leader appends an empty entry (§8).
    pub no_op: bool,
    /// From stage 6: a server asks whether it would win before it starts an election (thesis §9.6).
    pub pre_vote: bool,
    /// From stage 6: a leader steps down if it hasn't heard from a majority within an election
    /// timeout. A server doesn't vote if it has heard from a leader within the minimum election
    /// timeout.
    pub check_quorum: bool,
    /// From stage 6: while the leader holds its lease, it answers reads without a round of
    /// heartbeats (thesis §6.4.1). All servers need `check_quorum` for this.
    pub lease: bool,

    /// The largest number of entries in one message; at least 1.
    pub max_entries: usize,
    /// The approximate size of the commands in one message, in bytes. A message contains at least
    /// one entry, however large it is.
    pub max_bytes: usize,
    /// The most messages with entries that can be in flight to one follower; at least 1.
    pub max_inflight: usize,
    /// The number of bytes of a snapshot in one message; at least 1.
    pub chunk_bytes: usize,
    /// For tests: the log that a server starts with if it has no disk, or if it starts for the
    /// first time with an empty disk.
    pub initial_log: Vec<Entry>,
}

impl Config {
    /// A complete Raft with these voters. The election timeout is 150 to 300 ms, and the leader
    /// sends a heartbeat every 50 ms.
    pub fn new(voters: impl IntoIterator<Item = Addr>) -> Self {
        let ms = Duration::from_millis;
        Config {
            initial: Membership::of(voters),
            election_timeout: ms(150)..ms(300),
            heartbeat: ms(50),
            drift_ppm: 10_000,
            replication: true,
            durable: true,
            no_op: true,
            pre_vote: true,
            check_quorum: true,
            lease: true,
            max_entries: 64,
            max_bytes: 1 << 20,
            max_inflight: 4,
            chunk_bytes: 64 << 10,
            initial_log: Vec::new(),
        }
    }

    /// The configuration for a stage (1 to 6): everything up to this stage is on, and everything
    /// later is off.
    pub fn of_stage(stage: u32, voters: impl IntoIterator<Item = Addr>) -> Self {
        Config {
            replication: stage >= 2,
            durable: stage >= 3,
            no_op: stage >= 4,
            pre_vote: stage >= 6,
            check_quorum: stage >= 6,
            lease: stage >= 6,
            ..Config::new(voters)
        }
    }
}
