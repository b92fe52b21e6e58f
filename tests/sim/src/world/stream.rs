//! The names of the random streams.
//!
//! A decision has one [`Draw`](crate::key::Draw), and `draw.again(stream)` gives an independent number for each of its aspects: when
//! a crash happens, how long it lasts, what it leaves on the disk. Two aspects of one decision need different streams. Aspects of
//! different decisions may have the same number.
//!
//! Architecture invariant: these numbers are frozen, because stored seeds depend on them. A new aspect gets a new number.

/// Of the draw of one message.
pub(super) mod message {
    /// Its ordinary delay.
    pub const DELAY: u64 = 1;
    /// The further delay of a late message.
    pub const LATENESS: u64 = 2;
    /// The further delay of its duplicate.
    pub const DUPLICATE_DELAY: u64 = 3;
}

/// Of the draw of one fault.
pub(super) mod fault {
    /// When a planned fault happens, or a client gives up.
    pub const START: u64 = 1;
    /// The rate of a clock that drifts.
    pub const DRIFT: u64 = 1;
    /// How long a slow sync takes.
    pub const SYNC_TIME: u64 = 1;
    /// After how many effects a handler is interrupted.
    pub const INTERRUPTION: u64 = 1;
    /// How long links stay cut.
    pub const PARTITION_TIME: u64 = 2;
    /// Whether a partition is symmetric, one-way or bridged.
    pub const PARTITION_SHAPE: u64 = 3;
    /// The side of each node in a partition.
    pub const PARTITION_SIDES: u64 = 4;
    /// The node that reaches both sides.
    pub const PARTITION_BRIDGE: u64 = 5;
    /// The node that changes sides if one side is empty.
    pub const PARTITION_LONE_NODE: u64 = 6;
    /// Which of the nodes that have a role an aimed fault hits.
    pub const AIMED_NODE: u64 = 3;
    /// As [`INTERRUPTION`], for an aimed or a triggered fault.
    pub const AIMED_INTERRUPTION: u64 = 4;
    /// As [`SYNC_TIME`], for an aimed or a triggered fault.
    pub const AIMED_SYNC_TIME: u64 = 5;
    /// How far a wall clock steps.
    pub const STEP_SIZE: u64 = 5;
    /// Whether it steps back.
    pub const STEP_DIRECTION: u64 = 6;
    /// How long a node is paused.
    pub const PAUSE_TIME: u64 = 7;
    /// How long a node is down.
    pub const DOWN_TIME: u64 = 8;
    /// How long a node is down that restarts at once.
    pub const RESTART_TIME: u64 = 9;
    /// What a power cut, or a crash inside a handler, does to writes that were not synced.
    pub const UNSYNCED_WRITES: u64 = 9;

    /// The crash of one node in a power cut.
    pub const fn power_cut_of(node: usize) -> u64 {
        20 + node as u64
    }

    /// How many unsynced writes to a file survive a crash. The files are counted from 1.
    pub const fn whole_writes(file: u64) -> u64 {
        100 + 2 * file
    }

    /// How many bytes of the next write to that file survive.
    pub const fn torn_bytes(file: u64) -> u64 {
        whole_writes(file) + 1
    }
}

/// Of the draw of one handler.
pub(super) mod handler {
    /// The rank of an effect among those after which the handler may crash.
    pub const fn crash_point(effect: usize) -> u64 {
        2 + effect as u64
    }
}

/// Of the state of the search's generator.
pub(super) mod rng {
    /// Its next state.
    pub const STATE: u64 = 1;
    /// The number that it returns.
    pub const OUTPUT: u64 = 2;
}

/// Of the draw of one phase of a search. The generator of its plan begins with [`rng::STATE`].
pub(super) mod phase {
    /// The node that gets the first operation.
    pub const FIRST_TARGET: u64 = 3;

    /// The [crash](super::crash) of a node at the start of the phase.
    pub const fn crash_of(node: usize) -> u64 {
        100 + node as u64
    }

    /// One [operation](super::operation), counted from 0.
    pub const fn operation(nth: u32) -> u64 {
        1_000 + nth as u64
    }
}

/// Of the draw of one crash in a search.
pub(super) mod crash {
    /// Whether it loses all writes that were not synced.
    pub const LOSES_UNSYNCED: u64 = 1;
    /// How long the node is down.
    pub const RESTART_TIME: u64 = 2;
}

/// Of the draw of one operation in a search.
pub(super) mod operation {
    /// What the client gets as [`Turn::draw`](crate::Turn::draw).
    pub const TURN: u64 = 1;
    /// The time until the next operation.
    pub const GAP: u64 = 9;

    /// One attempt to find a client that asks the wanted node.
    pub const fn attempt(nth: u64) -> u64 {
        10 + nth
    }
}

/// Of the draw of one redelivery in a search.
pub(super) mod redelivery {
    /// The choice of one old message.
    pub const fn candidate(nth: u64) -> u64 {
        1 + nth
    }
}
