//! The description of one phase, as plain data. The planner generates it, and `play.rs` carries it
//! out.

use super::node_set::NodeSet;
use crate::key::Draw;
use std::time::Duration;

/// The chance that one direction of a link works under [`Topology::Random`].
const RANDOM_LINK_WORKS: f64 = 0.65;

/// A phase's faults, its operations, and when it ends. The default adds no faults or operations,
/// and ends immediately.
#[derive(Clone, Copy, Default)]
pub(super) struct Plan {
    // The network.
    /// Which nodes reach each other. `None` leaves the links as they are.
    pub(super) topology: Option<Topology>,
    /// The nodes whose links all work, regardless of the topology.
    pub(super) always_connected: NodeSet,
    /// Whether cutting a link also loses the messages in flight on it.
    pub(super) loses_in_flight: bool,
    /// The chance that a message is lost.
    pub(super) loss_rate: f64,
    /// If set, selects the kinds of messages that each link always loses.
    pub(super) lost_kinds: Option<Draw>,
    /// The chance of trying a redelivery after a handler. It has to be below 1, because each
    /// redelivery can lead to another.
    pub(super) redelivery_rate: f64,
    /// If set, restricts redeliveries to these senders and receivers.
    pub(super) redelivered: Option<(NodeSet, NodeSet)>,
    /// How many redeliveries are tried on each target before the first operation.
    pub(super) initial_redeliveries: u32,

    // The nodes.
    /// The nodes that are paused until the next phase.
    pub(super) paused: NodeSet,
    /// The nodes that crash at the start, and stay down until the next phase.
    pub(super) down: NodeSet,
    /// The nodes that crash at the start and restart immediately.
    pub(super) restarted: NodeSet,
    /// The nodes that may crash and restart after each of their handlers.
    pub(super) crash_prone: NodeSet,
    /// The chance of such a crash.
    pub(super) crash_rate: f64,
    /// The chance that any node crashes inside a handler that writes after it has synced or sent.
    /// Such handlers are rare, and the order of their effects is often wrong.
    pub(super) mid_update_crash_rate: f64,
    /// If set, these nodes get nearly the shortest possible random timeouts, and all others nearly
    /// the longest.
    pub(super) short_timeouts: Option<NodeSet>,

    // The clients.
    /// The nodes that clients should send their requests to.
    pub(super) targets: NodeSet,
    /// The number of operations to start.
    pub(super) operations: u32,
    /// The next operation starts when the previous one is answered, or after a random time below
    /// this, whichever comes first.
    pub(super) max_gap: Duration,

    // The phase ends at the first of these four limits.
    /// The handler after which to stop, leaving work unfinished.
    pub(super) stop_after: Option<StopAfter>,
    /// The maximum number of handler calls.
    pub(super) max_handlers: u64,
    /// The maximum duration.
    pub(super) max_time: Duration,
    /// How long to continue once all operations have been answered.
    pub(super) linger: Duration,
}

impl Plan {
    /// Returns the sorted (sender, receiver) links to cut among `count` nodes, or `None` to leave
    /// the links as they are.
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

    /// Returns the nodes whose old messages may be redelivered to `receiver`.
    pub(super) fn redelivered_to(&self, receiver: usize) -> NodeSet {
        match self.redelivered {
            None => NodeSet::all(NodeSet::CAPACITY),
            Some((senders, receivers)) if receivers.contains(receiver) => senders,
            Some(_) => NodeSet::EMPTY,
        }
    }

    /// Returns the nodes whose actions count as this phase's work. We can't count every node,
    /// because one that's cut off may write too, for a client that retries there.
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
    /// Each direction of each link is cut or not at random.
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
    /// It sends a client a successful response.
    Answer,
}

/// Ends a phase right after its [participants](Plan::participants) have done `action` in `count`
/// handlers.
#[derive(Clone, Copy)]
pub(super) struct StopAfter {
    pub(super) action: Action,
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
