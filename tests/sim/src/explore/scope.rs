//! [`Scope`]: what an exploration may do, and how often.

use crate::key::FaultKind;
use crate::scenario::Scenario;
use node::{Addr, Node};
use std::fmt;
use std::time::Duration;

/// How often each kind of fault may happen in one path. All are 0 by default.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct Budget {
    /// Messages that are lost. Any message may stay in flight forever at no cost, so this matters only with
    /// [`Scope::prompt`].
    pub drops: u8,
    /// Messages that are delivered and stay in flight.
    pub duplicates: u8,
    /// Timers that fire, in untimed mode.
    pub fires: u8,
    /// Crashes between two handlers.
    pub crashes: u8,
    /// Crashes in a handler: between two of its effects, or before the first.
    pub crashes_in_handler: u8,
    /// Restarts that find an empty disk.
    pub amnesias: u8,
    /// Pauses: before any effect of a handler, and in tick mode between handlers.
    pub pauses: u8,
    /// Syncs that end in an event of their own.
    pub slow_syncs: u8,
    /// Syncs that fail.
    pub failed_syncs: u8,
    /// Clients that go away before their answer.
    pub cancels: u8,
    /// Messages that are still in flight when a tick passes, counted once per message and tick. Applies only with
    /// [`Scope::prompt`].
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

/// What an exploration may do. Every path within it is tried, or the verdict says that it was not.
///
/// Two ways to see time. *Untimed*: any pending timer may fire at any moment, clocks stand still; right for protocols
/// whose safety does not depend on time (elections, commits). *Ticks* ([`Scope::ticks`]): time moves in whole ticks and
/// a timer fires in the tick in which it is due; right for leases.
pub struct Scope<N: Node> {
    pub(crate) clients: Vec<Vec<(Addr, N::Op)>>,
    pub(crate) budget: Budget,
    pub(crate) tick: Option<Tick>,
    pub(crate) prompt: bool,
    pub(crate) bag: bool,
    pub(crate) torn: bool,
    /// `cx.choose` has one pseudo-random result in each state. An unknown design may choose among billions of numbers.
    pub(crate) one_draw: bool,
    pub(crate) may_fire: fn(Addr, &N::Timer) -> bool,
    pub(crate) limit: usize,
    pub(crate) at_end: bool,
    pub(crate) prefix: Vec<String>,
}

/// Time in steps.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Tick {
    pub(crate) len: Duration,
    pub(crate) bound: u32,
}

/// The default number of states after which an exploration gives up: about 3 s in the dev profile.
pub const STATES: usize = 400_000;

/// The maximum number of clients of a scope.
pub(crate) const MAX_CLIENTS: usize = 8;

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
    /// Untimed, no clients, no faults: only messages are delivered, in every order.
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

    /// A client that asks these nodes for these operations, one after another: the next when the last is answered, or
    /// when its node has crashed and the answer is lost.
    ///
    /// # Panics
    /// With more than 8 clients or 64 operations in all: no scope that large can be exhausted.
    pub fn client(mut self, asks: impl IntoIterator<Item = (Addr, N::Op)>) -> Self {
        self.clients.push(asks.into_iter().collect());
        assert!(
            self.clients.len() <= MAX_CLIENTS
                && self.clients.iter().map(Vec::len).sum::<usize>() <= 64,
            "a scope can have at most {MAX_CLIENTS} clients with 64 operations: move some into a \
             script that runs before it"
        );
        self
    }

    /// How often each kind of fault may happen.
    pub fn budget(mut self, budget: Budget) -> Self {
        self.budget = budget;
        self
    }

    /// Time moves in ticks of `len`, `bound` of them at most. No tick passes while a timer of a running node is due.
    pub fn ticks(mut self, len: Duration, bound: u32) -> Self {
        self.tick = Some(Tick { len, bound });
        self
    }

    /// In tick mode: a message arrives, or is lost, before the next tick, unless its receiver is down or paused;
    /// [`Budget::late`] allows exceptions. Without this, a message can take any time.
    pub fn prompt(mut self) -> Self {
        self.prompt = true;
        self
    }

    /// Keeps equal messages on one link separate. By default they count as one message while the first is in flight, so
    /// heartbeats and retries make far fewer states.
    pub fn bag(mut self) -> Self {
        self.bag = true;
        self
    }

    /// A crash may also leave a piece of the first append that it does not keep: its first byte, its first half, all
    /// but its last byte.
    pub fn torn(mut self) -> Self {
        self.torn = true;
        self
    }

    /// In untimed mode only these timers fire.
    pub fn only_timers(mut self, may_fire: fn(Addr, &N::Timer) -> bool) -> Self {
        self.may_fire = may_fire;
        self
    }

    /// Sets the number of states after which the search gives up, which does not count as passed. The default is
    /// [`STATES`].
    pub fn limit(mut self, states: usize) -> Self {
        self.limit = states;
        self
    }

    /// Calls [`crate::Checker::at_end`] in states in which nothing is left to do: no message, timer, operation, tick,
    /// restart or pause. It also checks [`Scenario::must_answer`] there, for the scope's clients, unless a timer is pending that the
    /// scope does not let fire.
    pub fn check_ends(mut self) -> Self {
        self.at_end = true;
        self
    }

    /// Begins with these choices, written as in a counterexample. A message's or operation's text may be cut
    /// short as long as it says which one is meant: `deliver 1>2 Vote`.
    pub fn after<'s>(mut self, choices: impl IntoIterator<Item = &'s str>) -> Self {
        self.prefix.extend(choices.into_iter().map(str::to_owned));
        self
    }
}

impl Budget {
    /// The explorer strikes any node, as often as the budget allows.
    ///
    /// # Panics
    /// If it could then break a limit that the scenario has set for its faults.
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
