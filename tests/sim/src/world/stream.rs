//! The numbers of the random streams.
//!
//! Each decision has one [`Draw`](crate::key::Draw), from which `draw.again(stream)` derives an
//! independent number for each aspect, such as when a crash happens and how long it lasts. Two
//! aspects of the same decision need different streams, but different decisions can reuse a number.
//!
//! Architecture invariant: these numbers are frozen, because stored seeds depend on them. Give a
//! new aspect a new number.

/// Streams of a message's draw.
pub(super) mod message {
    /// Its ordinary delay.
    pub const DELAY: u64 = 1;
    /// The extra delay of a late message.
    pub const LATENESS: u64 = 2;
    /// The extra delay of its duplicate.
    pub const DUPLICATE_DELAY: u64 = 3;
}

/// Streams of a fault's draw.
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
    /// Which node an aimed fault hits, if several have the role.
    pub const AIMED_NODE: u64 = 3;
    /// After how many effects an aimed or triggered fault interrupts a handler.
    pub const AIMED_INTERRUPTION: u64 = 4;
    /// How long a sync takes that an aimed or triggered fault slows down.
    pub const AIMED_SYNC_TIME: u64 = 5;
    /// How far a wall clock jumps.
    pub const STEP_SIZE: u64 = 5;
    /// Whether it jumps backward.
    pub const STEP_DIRECTION: u64 = 6;
    /// How long a node is paused.
    pub const PAUSE_TIME: u64 = 7;
    /// How long a node is down.
    pub const DOWN_TIME: u64 = 8;
    /// The downtime of a node that restarts immediately.
    pub const RESTART_TIME: u64 = 9;
    /// What a power cut, or a crash inside a handler, does to writes that weren't synced.
    pub const UNSYNCED_WRITES: u64 = 9;

    /// The crash of one node in a power cut or in a story.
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

/// Streams of a handler's draw.
pub(super) mod handler {
    /// The random rank of an effect as a crash point. The lowest one is chosen.
    pub const fn crash_point(effect: usize) -> u64 {
        2 + effect as u64
    }
}

/// Streams of the state of the planner's generator.
pub(super) mod rng {
    /// Its next state.
    pub const STATE: u64 = 1;
    /// The number that it returns.
    pub const OUTPUT: u64 = 2;
}

/// Streams of a phase's draw. The generator for its plan also uses this draw, with [`rng::STATE`].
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

/// Streams of the draw for a crash in a search.
pub(super) mod crash {
    /// Whether it loses all writes that weren't synced.
    pub const LOSES_UNSYNCED: u64 = 1;
    /// How long the node is down.
    pub const RESTART_TIME: u64 = 2;
}

/// Streams of the draw for an operation in a search.
pub(super) mod operation {
    /// What the client gets as [`Turn::draw`](crate::Turn::draw).
    pub const TURN: u64 = 1;
    /// The time until the next operation.
    pub const GAP: u64 = 9;

    /// One attempt to find a client whose request goes to the target.
    pub const fn attempt(nth: u64) -> u64 {
        10 + nth
    }
}

/// Streams of the draw for a redelivery in a search.
pub(super) mod redelivery {
    /// The choice of one old message.
    pub const fn candidate(nth: u64) -> u64 {
        1 + nth
    }
}
