//! The bounds of an exploration: its clients, its model of time, and how many faults it may inject.

use crate::key::FaultKind;
use crate::scenario::Scenario;
use node::{Addr, Node};
use std::fmt;
use std::time::Duration;

/// How many times each kind of fault may happen on one path. Everything is 0 by default.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct Budget {
    /// Lost messages. A message can stay in flight forever for free, so this mainly matters with
    /// [`Scope::prompt`] or [`Scope::check_ends`].
    pub drops: u8,
    /// Messages that are delivered while a copy stays in flight.
    pub duplicates: u8,
    /// Timers that fire, in untimed mode.
    pub fires: u8,
    /// Crashes between two handlers.
    pub crashes: u8,
    /// Crashes inside a handler, before any one of its effects.
    pub crashes_in_handler: u8,
    /// Restarts that find an empty disk.
    pub amnesias: u8,
    /// Pauses before any one of a handler's effects. In tick mode, a node can also be paused
    /// between handlers.
    pub pauses: u8,
    /// Syncs that don't finish until a later step.
    pub slow_syncs: u8,
    /// Syncs that fail.
    pub failed_syncs: u8,
    /// Clients that stop waiting for their response.
    pub cancels: u8,
    /// Messages that are still in flight when a tick passes, counted once per message and tick.
    /// Applies only with [`Scope::prompt`].
    pub late: u8,
}

impl Budget {
    /// No faults at all.
    pub const NONE: Budget = Budget {
        drops: 0,
        duplicates: 0,
        fires: 0,
        crashes: 0,
        crashes_in_handler: 0,
        amnesias: 0,
        pauses: 0,
        slow_syncs: 0,
        failed_syncs: 0,
        cancels: 0,
        late: 0,
    };
}

/// The bounds of an exploration. The explorer either tries every path within them, or reports that
/// it gave up.
///
/// There are two models of time:
///
/// - In *untimed mode*, the default, clocks stand still and any pending timer can fire at any
///   point. Use it for protocols whose safety doesn't depend on time, such as elections and
///   commits.
/// - In *tick mode* ([`Scope::ticks`]), time advances in whole ticks, and a timer fires in the tick
///   in which it's due. Use it for leases.
pub struct Scope<N: Node> {
    /// Each client's requests, in order.
    pub(crate) clients: Vec<Vec<(Addr, N::Op)>>,
    pub(crate) budget: Budget,
    /// `None` in untimed mode.
    pub(crate) tick: Option<Tick>,
    pub(crate) prompt: bool,
    pub(crate) bag: bool,
    pub(crate) torn: bool,
    /// Whether `cx.choose` has just one pseudorandom result in each state. A design that we don't
    /// know may choose among billions of numbers.
    pub(crate) one_draw: bool,
    pub(crate) may_fire: fn(Addr, &N::Timer) -> bool,
    pub(crate) limit: usize,
    /// Set by [`Scope::check_ends`].
    pub(crate) at_end: bool,
    /// Set by [`Scope::after`].
    pub(crate) prefix: Vec<String>,
}

/// The length of a tick, and the maximum number of ticks.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Tick {
    pub(crate) len: Duration,
    pub(crate) bound: u32,
}

/// The default number of states after which an exploration gives up. That many take about 3 s in
/// the dev profile.
pub const STATES: usize = 400_000;

pub(crate) const MAX_CLIENTS: usize = 8;
/// A state tracks the operations in the bits of a `u64`.
const MAX_OPERATIONS: usize = 64;

impl<N: Node> Clone for Scope<N> {
    fn clone(&self) -> Self {
        Scope {
            clients: self.clients.clone(),
            prefix: self.prefix.clone(),
            ..*self
        }
    }
}

impl<N: Node> Default for Scope<N> {
    fn default() -> Self {
        Self::new()
    }
}

impl<N: Node> fmt::Debug for Scope<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Scope")
            .field("clients", &self.clients)
            .field("budget", &self.budget)
            .field("tick", &self.tick)
            .field("limit", &self.limit)
            .finish_non_exhaustive()
    }
}

impl<N: Node> Scope<N> {
    /// Creates an untimed scope without clients or faults, which only delivers messages in every
    /// order.
    pub fn new() -> Self {
        Scope {
            clients: Vec::new(),
            budget: Budget::default(),
            tick: None,
            prompt: false,
            bag: false,
            torn: false,
            one_draw: false,
            may_fire: |_, _| true,
            limit: STATES,
            at_end: false,
            prefix: Vec::new(),
        }
    }

    /// Adds a client that sends these requests one at a time. It moves on when it gets the
    /// response, or when the node crashes and the response is lost.
    ///
    /// # Panics
    ///
    /// Panics if the scope would have more than 8 clients, or more than 64 operations in total. A
    /// scope that large can't be searched exhaustively.
    pub fn client(mut self, asks: impl IntoIterator<Item = (Addr, N::Op)>) -> Self {
        self.clients.push(asks.into_iter().collect());
        assert!(
            self.clients.len() <= MAX_CLIENTS
                && self.clients.iter().map(Vec::len).sum::<usize>() <= MAX_OPERATIONS,
            "a scope can have at most {MAX_CLIENTS} clients with {MAX_OPERATIONS} operations: move \
             some into a script that runs before it"
        );
        self
    }

    /// Sets how many times each kind of fault may happen.
    pub fn budget(mut self, budget: Budget) -> Self {
        self.budget = budget;
        self
    }

    /// Switches to tick mode, with at most `bound` ticks of length `len`. Time doesn't advance
    /// while a running node has a timer that's due.
    pub fn ticks(mut self, len: Duration, bound: u32) -> Self {
        self.tick = Some(Tick { len, bound });
        self
    }

    /// Makes every message arrive or get lost before the next tick, unless its receiver is down or
    /// paused. [`Budget::late`] allows exceptions. By default, a message can take any number of
    /// ticks.
    pub fn prompt(mut self) -> Self {
        self.prompt = true;
        self
    }

    /// Keeps equal messages on a link separate. By default, a message merges with an equal one
    /// that's still in flight, so that heartbeats and retries produce far fewer states.
    pub fn bag(mut self) -> Self {
        self.bag = true;
        self
    }

    /// Allows torn writes. A crash may then also keep part of the first append that it loses: the
    /// first byte, the first half, or all but the last byte.
    pub fn torn(mut self) -> Self {
        self.torn = true;
        self
    }

    /// Restricts which timers can fire in untimed mode.
    pub fn only_timers(mut self, may_fire: fn(Addr, &N::Timer) -> bool) -> Self {
        self.may_fire = may_fire;
        self
    }

    /// Sets the number of states after which the search gives up, which doesn't count as passed.
    /// The default is [`STATES`].
    pub fn limit(mut self, states: usize) -> Self {
        self.limit = states;
        self
    }

    /// Calls [`crate::Checker::at_end`] in every final state, which is one where the scope allows
    /// nothing more than a new fault.
    ///
    /// This also checks [`Scenario::must_answer`] for the scope's clients in those states, unless
    /// there's a pending timer that the scope doesn't allow to fire.
    pub fn check_ends(mut self) -> Self {
        self.at_end = true;
        self
    }

    /// Starts the search after these steps, which are written as in a counterexample. You can
    /// abbreviate a message or an operation as long as it's unambiguous, as in `deliver 1>2 Vote`.
    pub fn after<'s>(mut self, choices: impl IntoIterator<Item = &'s str>) -> Self {
        self.prefix.extend(choices.into_iter().map(str::to_owned));
        self
    }
}

impl Budget {
    /// Checks the budget against the scenario's limits on faults. The explorer doesn't enforce
    /// those: it hits any node, as often as the budget allows.
    ///
    /// # Panics
    ///
    /// Panics if the budget could exceed one of the limits.
    pub(crate) fn assert_within_limits<N: Node>(&self, scenario: &Scenario<N>) {
        let faults = &scenario.faults;
        let reject = |setting: String| {
            panic!(
                "the explorer can't honor `{setting}`: lower the scope's budget, or explore the \
                 scenario with `Faults::none()`"
            )
        };

        let stops = [self.crashes, self.crashes_in_handler, self.pauses].map(usize::from);
        if scenario.places.len().min(stops.iter().sum()) > faults.max_down {
            reject(format!("max_down: {}", faults.max_down));
        }
        if usize::from(self.amnesias) > faults.max_amnesia {
            reject(format!("max_amnesia: {}", faults.max_amnesia));
        }
        for (kind, nodes) in &faults.only {
            let spares_a_node = scenario
                .places
                .iter()
                .any(|place| !nodes.contains(&place.addr));
            if spares_a_node && self.for_kind(*kind) > 0 {
                reject(format!("only({kind:?}, ..)"));
            }
        }
    }

    fn for_kind(&self, kind: FaultKind) -> u8 {
        match kind {
            FaultKind::Drop => self.drops,
            FaultKind::Duplicate => self.duplicates,
            FaultKind::Late => self.late,
            FaultKind::Crash => self.crashes,
            FaultKind::CrashInHandler => self.crashes_in_handler,
            FaultKind::Amnesia => self.amnesias,
            FaultKind::Pause | FaultKind::PauseInHandler => self.pauses,
            FaultKind::SlowSync => self.slow_syncs,
            FaultKind::BadSync => self.failed_syncs,
            FaultKind::Cancel => self.cancels,
            _ => 0,
        }
    }
}
