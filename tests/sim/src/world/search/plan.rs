//! [`Plan`]: what one phase does.

use super::node_set::NodeSet;
use crate::key::Draw;
use std::time::Duration;

/// The chance that one direction of a link works under [`Topology::Random`].
const RANDOM_LINK_WORKS: f64 = 0.65;

/// The faults of a phase, its operations, and its end. The default has no faults and no operations, and ends at once.
#[derive(Clone, Copy, Default)]
pub(super) struct Plan {
    // The network.
    /// Which nodes reach each other. `None` leaves the links as they are.
    pub(super) topology: Option<Topology>,
    /// The nodes whose links all work, whatever the topology says.
    pub(super) always_connected: NodeSet,
    /// Whether the messages that are on a link are lost when it is cut.
    pub(super) loses_in_flight: bool,
    /// The chance that a message is lost.
    pub(super) loss_rate: f64,
    /// If set, chooses for each link the kinds of messages of which none arrives.
    pub(super) lost_kinds: Option<Draw>,
    /// The chance that a redelivery is tried after a handler. It is below 1, because each redelivery can lead to another.
    pub(super) redelivery_rate: f64,
    /// If set, only the messages from the first of these sets to the second are redelivered.
    pub(super) redelivered: Option<(NodeSet, NodeSet)>,
    /// How many redeliveries are tried on each target before the first operation.
    pub(super) initial_redeliveries: u32,

    // The nodes.
    /// The nodes that are paused until the next phase.
    pub(super) paused: NodeSet,
    /// The nodes that crash at the start, and stay down until the next phase.
    pub(super) down: NodeSet,
    /// The nodes that crash at the start, and restart at once.
    pub(super) restarted: NodeSet,
    /// The nodes that may crash and restart after each of their handlers.
    pub(super) crash_prone: NodeSet,
    /// The chance of such a crash.
    pub(super) crash_rate: f64,
    /// The chance that any node crashes inside a handler that writes after it has synced or sent. Such handlers are rare, and the
    /// order of their effects is often wrong.
    pub(super) mid_update_crash_rate: f64,
    /// If set, the random timeouts of these nodes are as short as they may be, and those of the others as long.
    pub(super) short_timeouts: Option<NodeSet>,

    // The clients.
    /// The nodes that clients ask, if they can.
    pub(super) targets: NodeSet,
    /// The number of operations to begin.
    pub(super) operations: u32,
    /// An operation begins when the one before it is answered, or after a random time below this.
    pub(super) max_gap: Duration,

    // The phase ends at the first of these four limits.
    /// The handler that ends the phase in the middle of the work.
    pub(super) stop_after: Option<StopAfter>,
    /// The limit on the number of handlers.
    pub(super) max_handlers: u64,
    /// The limit on the time since the start.
    pub(super) max_time: Duration,
    /// The limit on the time since all operations were answered.
    pub(super) linger: Duration,
}

impl Plan {
    /// The links that are cut among `count` nodes, each as sender and receiver; `None` if the links stay as they are.
    pub(super) fn cut_links(&self, count: usize) -> Option<Vec<(u16, u16)>> {
        let topology = self.topology?;
        let affected = NodeSet::all(count).difference(self.always_connected);
        let mut cut = Vec::new();
        for from in affected.iter() {
            for to in affected.iter() {
                if from != to && !topology.connects(from, to, count) {
                    cut.push((from as u16, to as u16));
                }
            }
        }
        Some(cut)
    }

    /// The nodes whose old messages may arrive at `receiver` again.
    pub(super) fn redelivered_to(&self, receiver: usize) -> NodeSet {
        match self.redelivered {
            None => NodeSet::all(NodeSet::CAPACITY),
            Some((senders, receivers)) if receivers.contains(receiver) => senders,
            Some(_) => NodeSet::EMPTY,
        }
    }

    /// The nodes whose actions count as the work of this phase. A node that is cut off can write too, for a client that retries there.
    pub(super) fn participants(&self) -> NodeSet {
        self.targets
            .union(self.crash_prone)
            .union(self.always_connected)
    }
}

/// Which nodes reach each other.
#[derive(Clone, Copy)]
pub(super) enum Topology {
    /// All links work.
    Connected,
    /// No link works.
    Isolated,
    /// The nodes within each of the two sets reach each other. A node in neither set is isolated.
    Partition(NodeSet, NodeSet),
    /// Only the links of this node work.
    Star(usize),
    /// Only the links from the senders to the hub work, and those from the hub to the receivers.
    Hub {
        hub: NodeSet,
        senders: NodeSet,
        receivers: NodeSet,
    },
    /// Each direction of each link works by chance.
    Random(Draw),
}

impl Topology {
    fn connects(self, from: usize, to: usize, count: usize) -> bool {
        let has_both = |side: NodeSet| side.contains(from) && side.contains(to);
        match self {
            Topology::Connected => true,
            Topology::Isolated => false,
            Topology::Partition(a, b) => has_both(a) || has_both(b),
            Topology::Star(hub) => from == hub || to == hub,
            Topology::Hub {
                hub,
                senders,
                receivers,
            } => {
                (senders.contains(from) && hub.contains(to))
                    || (hub.contains(from) && receivers.contains(to))
            }
            Topology::Random(draw) => {
                let link = (from * count + to) as u64;
                draw.again(link).chance(RANDOM_LINK_WORKS)
            }
        }
    }
}

/// What the search can see a handler do, without knowing the protocol.
#[derive(Clone, Copy)]
pub(super) enum Action {
    /// It writes to a file.
    Write,
    /// It handles a client's operation, and writes.
    WriteForClient,
    /// It handles a timer, and writes.
    WriteForTimer,
    /// It gives a client an answer that is a success.
    Answer,
}

/// Ends a phase directly after a certain handler of its [participants](Plan::participants).
#[derive(Clone, Copy)]
pub(super) struct StopAfter {
    /// What the handler does.
    pub(super) action: Action,
    /// Which of the handlers that do so it is, counted from 1.
    pub(super) count: u32,
}

impl StopAfter {
    pub(super) fn first(action: Action) -> StopAfter {
        StopAfter::nth(1, action)
    }

    pub(super) fn nth(count: u32, action: Action) -> StopAfter {
        StopAfter { action, count }
    }
}
