//! [`Plan`]: what one scene does, or one step of a probe.

use crate::key::Draw;
use node::Addr;
use std::time::Duration;

/// What a [`Search`](crate::judge::Search) allows.
#[derive(Clone, Copy)]
pub(crate) struct Rules {
    pub(crate) crashes: bool,
    pub(crate) oldest_echo: Duration,
    pub(crate) rounds: u32,
    pub(crate) to_the_end: f64,
    pub(crate) shared: Option<Addr>,
}

impl Default for Rules {
    fn default() -> Self {
        Rules {
            crashes: false,
            oldest_echo: Duration::from_secs(u32::MAX.into()),
            rounds: 1,
            to_the_end: 0.1,
            shared: None,
        }
    }
}

/// A set of nodes: one bit for each place in the scenario.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(super) struct Nodes(pub(super) u64);

impl Nodes {
    pub(super) fn one(place: usize) -> Nodes {
        Nodes(1 << place)
    }
    pub(super) fn has(self, place: usize) -> bool {
        self.0 >> place & 1 == 1
    }
    pub(super) fn len(self) -> usize {
        self.0.count_ones() as usize
    }
    pub(super) fn places(self) -> impl Iterator<Item = usize> {
        (0..64 - self.0.leading_zeros() as usize).filter(move |place| self.has(*place))
    }
    pub(super) fn and(self, other: Nodes) -> Nodes {
        Nodes(self.0 | other.0)
    }
    pub(super) fn without(self, other: Nodes) -> Nodes {
        Nodes(self.0 & !other.0)
    }
}

/// Which nodes reach each other.
#[derive(Clone, Copy, Default)]
pub(super) enum Links {
    /// As in the scene before.
    #[default]
    Same,
    All,
    /// The nodes of one set reach each other, and so do those of the other set. The sets can overlap.
    Within(Nodes, Nodes),
    /// Only the links of this node work.
    Star(usize),
    /// Each direction of each link works by chance.
    Random(Draw),
}

/// What a handler has done. A scene ends with the n-th handler that does a certain thing.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Deed {
    /// It has written to a file, because of anything, of a client's operation, or of a timer.
    Write,
    WriteForClient,
    WriteForTimer,
    /// It has given a client an answer that is a success.
    Answer,
}

/// The faults of a scene, its operations, and its end. Times are in microseconds.
#[derive(Clone, Copy, Default)]
pub(super) struct Plan {
    pub(super) links: Links,
    /// A node whose links all work, whatever `links` says.
    pub(super) spared: Nodes,
    /// Whether the messages that are on a link are lost when it is cut.
    pub(super) loses_in_flight: bool,
    /// These nodes are paused, or down, until the next scene. Those restart at its beginning.
    pub(super) paused: Nodes,
    pub(super) down: Nodes,
    pub(super) restarted: Nodes,
    /// If set, the random timeouts of these nodes are as short as they may be, and those of the others as long.
    pub(super) quick: Option<Nodes>,
    /// The chance that a message is lost; that a frail node restarts after a handler; that old messages are tried after a handler.
    pub(super) drop: f64,
    pub(super) frail: Nodes,
    pub(super) reboot: f64,
    pub(super) echo: f64,
    /// If set, chooses for each link the kinds of messages of which none arrives.
    pub(super) lost_kinds: Option<Draw>,
    /// The chance of a crash in a handler that writes after it has synced or sent. Such handlers are rare, and their order is often wrong.
    pub(super) crash_half_done: f64,
    /// How often old messages are tried on each node that is asked, before the first operation.
    pub(super) first_echoes: u32,
    /// The nodes that clients ask, if they can.
    pub(super) asked: Nodes,
    pub(super) operations: u32,
    /// An operation begins when the one before it is answered, or after at most this time.
    pub(super) gap: u64,
    /// The scene ends with this handler, after this number of handlers, or after this time.
    pub(super) last: Option<(Deed, u32)>,
    pub(super) handlers: u64,
    pub(super) time: u64,
    /// If its operations are answered before that, it goes on for this time.
    pub(super) linger: u64,
}

impl Plan {
    /// The links that are cut, among `count` nodes; `None` if they stay as they are.
    pub(super) fn cut(&self, count: usize) -> Option<Vec<(u16, u16)>> {
        let works = |from: usize, to: usize| match self.links {
            Links::Same | Links::All => true,
            Links::Within(one, other) => [one, other].iter().any(|it| it.has(from) && it.has(to)),
            Links::Star(hub) => from == hub || to == hub,
            Links::Random(draw) => draw.again((from * count + to) as u64).chance(0.65),
        };
        let all = (0..count).flat_map(|from| (0..count).map(move |to| (from, to)));
        let is_spared = |from, to| from == to || self.spared.has(from) || self.spared.has(to);
        let cut = all.filter(|(from, to)| !is_spared(*from, *to) && !works(*from, *to));
        let cut = cut.map(|(from, to)| (from as u16, to as u16));
        (!matches!(self.links, Links::Same)).then(|| cut.collect())
    }
}
