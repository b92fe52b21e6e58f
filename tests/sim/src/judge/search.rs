//! The settings of a directed search for bugs. The search itself is in `world/search.rs`.

use crate::erased::Erased;
use crate::key::FaultKey;
use crate::runs::{Outcome, RunSpec};
use crate::scenario::{Scenario, Turn};
use crate::world::search;
use crate::world::story::{self, Plot};
use node::{Addr, Node};
use std::sync::Arc;
use std::time::Duration;

/// Returns the request that a client sends to this node in a probe, or `None` if the client doesn't
/// use that node.
pub type Question<N> = fn(&Turn<'_, N>, Addr) -> Option<<N as Node>::Op>;

type DirectedRun<N> = fn(Search<N>, &Arc<Scenario<N>>, Erased<N>, &RunSpec) -> Outcome<N>;
type CloneCheck<N> = fn(&Arc<Scenario<N>>, Erased<N>, u64) -> bool;

/// Configures how [`Test::search`](crate::Test::search) looks for bugs in a node of any design.
///
/// A random run often does damage that no client sees, because the protocol fixes it a moment
/// later. A search uses three techniques to expose it:
///
/// - **Phases.** The run is a series of short phases. In each one, a few clients send requests
///   while only some nodes can reach each other, or while links lose certain kinds of messages. A
///   phase often ends right after a write, with the work half done. Unlike other partitions, some
///   phases also lose the messages that are in flight on the links they cut.
/// - **Probes.** After some phases, the search copies the run and queries the copy right away. For
///   example, it restarts and queries a majority, and then queries the nodes that were cut off.
///   This turns hidden damage into a wrong response.
/// - **Redeliveries.** After a handler, the search tries old messages on a copy of the node, and
///   delivers one again if it would change the node. Correct code ignores most old messages, so
///   this finds missing checks.
///
/// All of this happens during the scenario's time for faults, on top of its
/// [`Faults`](crate::Faults). A clock that drifts does so at the maximum rate. Clients choose their
/// operations as usual, but the phases decide when they send them.
///
/// The phases respect [`Faults::max_down`](crate::Faults::max_down) and
/// [`Faults::only`](crate::Faults::only()), but have their own rates and durations. With
/// [`Scenario::fifo`], nothing is redelivered.
///
/// The search never interprets a message, a state or a file. It only copies and compares them, and
/// distinguishes the variants of an enum. If you implement a message's `Hash` by hand, start by
/// passing its kind to `write_isize`, as the derived one does.
///
/// Every phase, probe and redelivery has a [`FaultKey`] (`scene`, `probe` and `echo`), so a failure
/// is replayed like any other, from a seed and a list of faults.
///
/// ```should_panic
/// # use sim::{*, example::*, judge::*};
/// // After a crash, the probe shows that the server has forgotten its number.
/// let search = Search::probing(|_turn, _server| Some(0)).with_crashes();
/// grade("Linearizable", |test| test.search(&[scenario()], Linearizable(Highest), search, 1_000));
/// ```
pub struct Search<N: Node> {
    /// What the probes ask.
    pub(crate) question: Question<N>,
    pub(crate) settings: SearchSettings,
    /// Set if the runs follow a story instead of phases and probes.
    pub(crate) story: Option<(FaultKey, Plot<N>)>,
    /// Makes one run. It's a function pointer so that only the tests that search have to compile
    /// the search.
    pub(crate) run: DirectedRun<N>,
    /// Checks that clones are independent, and is a pointer for the same reason. `None` for a
    /// story, which doesn't clone nodes.
    pub(crate) clones_differ: Option<CloneCheck<N>>,
}

/// The part of a [`Search`] that doesn't depend on the node's type. To add a setting, add a field
/// here and a builder method.
#[derive(Clone, Copy)]
pub(crate) struct SearchSettings {
    /// Whether nodes may crash.
    pub(crate) crashes: bool,
    /// Whether input can overtake the timers that became due during a pause.
    pub(crate) late_timers: bool,
    /// Whether a scenario may encode its messages.
    pub(crate) encodes: bool,
    /// Set by [`Search::aiming_at_old_answers`].
    pub(crate) comebacks: bool,
    /// The age of the oldest message that may arrive again.
    pub(crate) max_redelivery_age: Duration,
    /// How often a step of a probe asks each of its nodes.
    pub(crate) questions_per_node: u32,
    /// The fraction of probes that continue to the end of the scenario.
    pub(crate) share_to_end: f64,
    /// The node that all the others depend on.
    pub(crate) shared: Option<Addr>,
}

impl Default for SearchSettings {
    fn default() -> Self {
        SearchSettings {
            crashes: false,
            late_timers: false,
            encodes: true,
            comebacks: false,
            max_redelivery_age: Duration::MAX,
            questions_per_node: 1,
            share_to_end: 0.1,
            shared: None,
        }
    }
}

impl<N: Node> Clone for Search<N> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<N: Node> Copy for Search<N> {}

impl<N: Node> Search<N> {
    /// Creates a search whose probes ask `question`. It cuts links, pauses nodes, and loses and
    /// repeats messages, but doesn't crash nodes.
    pub fn probing(question: Question<N>) -> Self {
        Search {
            question,
            settings: SearchSettings::default(),
            story: None,
            run: search::run,
            clones_differ: Some(search::clones_differ),
        }
    }

    /// Creates the settings for a run of [`Test::stories`](crate::Test::stories) in this part of a
    /// test.
    pub(crate) fn following(plot: Plot<N>, part: u64) -> Self {
        Search {
            question: |_, _| None,
            settings: SearchSettings::default(),
            story: Some((FaultKey::story(part), plot)),
            run: story::run,
            clones_differ: None,
        }
    }

    /// Also crashes and restarts nodes, which can lose their unsynced writes.
    pub fn with_crashes(mut self) -> Self {
        self.settings.crashes = true;
        self
    }

    /// Delays overdue timers by a millisecond after half of the pauses, so that requests and
    /// messages overtake them, as they can in a real process. This catches a lease that relies on a
    /// timer to expire instead of checking the clock.
    pub fn with_late_timers(mut self) -> Self {
        self.settings.late_timers = true;
        self
    }

    /// Aims every run at one bug: counting a vote or an acknowledgment from an earlier term or
    /// ballot toward the current one.
    ///
    /// A node leads, loses to a rival, and leads again. Then it's cut off and receives old
    /// messages, while the others continue without it. Such a run only has the final probe, and
    /// doesn't continue [to the end](Search::to_the_end).
    ///
    /// Use this in addition to a general search, with five to ten clients. If the design elects a
    /// leader, include scenarios with five nodes.
    pub fn aiming_at_old_answers(mut self) -> Self {
        self.settings.comebacks = true;
        self
    }

    /// Lets [`Test::search`](crate::Test::search) ignore [`Scenario::over_the_wire`], which takes
    /// about a quarter of its time.
    pub fn without_encoding(mut self) -> Self {
        self.settings.encodes = false;
        self
    }

    /// Limits the age of redelivered messages. By default, any message of the run can arrive again.
    pub fn echoes_within(mut self, age: Duration) -> Self {
        self.settings.max_redelivery_age = age;
        self
    }

    /// Sets how many times a probe asks each of its nodes. The default is once.
    pub fn asking_each(mut self, times: u32) -> Self {
        self.settings.questions_per_node = times;
        self
    }

    /// Sets the fraction of probes that continue to the end of the scenario, where
    /// [`Checker::at_end`](crate::Checker::at_end) is called. The others stop after their last
    /// response, and call [`Checker::so_far`](crate::Checker::so_far). The default is 0.1.
    pub fn to_the_end(mut self, share: f64) -> Self {
        self.settings.share_to_end = share;
        self
    }

    /// Marks a node that all the others depend on, such as a database. It doesn't count toward a
    /// majority, and is rarely cut off.
    pub fn sharing(mut self, node: Addr) -> Self {
        self.settings.shared = Some(node);
        self
    }
}
