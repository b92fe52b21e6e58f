//! [`Search`]: runs that look for a mistake, and do not wait for chance.

use crate::erased::Erased;
use crate::key::FaultKey;
use crate::runs::{Finished, RunOptions};
use crate::scenario::{Scenario, Turn};
use crate::world::search;
use crate::world::story::{self, Plot};
use node::{Addr, Node};
use std::sync::Arc;
use std::time::Duration;

/// What a client asks this node in a probe. `None` if this client does not ask this node.
pub type Question<N> = fn(&Turn<'_, N>, Addr) -> Option<<N as Node>::Op>;

type DirectedRun<N> = fn(Search<N>, &Arc<Scenario<N>>, Erased<N>, &RunOptions) -> Finished<N>;
type CloneCheck<N> = fn(&Arc<Scenario<N>>, Erased<N>, u64) -> bool;

/// How [`Test::search`](crate::Test::search) looks for mistakes in a node of any design.
///
/// A random run often does damage that no client sees, because the protocol repairs it a moment later. A search has three means
/// against that.
///
/// - **Phases.** The run is a series of short phases. In each, only some nodes reach each other, or links lose some kinds of
///   messages, and a few clients ask. A phase often ends in the middle of the work, directly after a write. Unlike other
///   partitions, some phases also lose the messages that are already in flight on the links that they cut.
/// - **Probes.** After a phase, a copy of the run is questioned at once. For example, a majority restarts and is asked, and then
///   the nodes that were cut off. Hidden damage becomes a wrong answer.
/// - **Redeliveries.** After a handler, old messages to its node are tried on a copy of that node. One that would change the node arrives
///   again. Right code ignores most old messages, so this aims at a missing check.
///
/// All of this happens within the scenario's time for faults, and in addition to its [`Faults`](crate::Faults). Clocks that drift do
/// so as far as the scenario allows. The scenario's clients choose their operations as usual, but the phases decide when they ask.
///
/// The phases obey [`Faults::max_down`](crate::Faults::max_down) and [`Faults::only`](crate::Faults::only()), and under
/// [`Scenario::fifo`] nothing is redelivered. The rates and durations in `Faults` are not those of the phases.
///
/// The search interprets no message, state or file. It only copies and compares them, and tells the variants of an enum apart. If
/// you write a message's `Hash` by hand, begin with `write_isize` of its kind, as the derived one does. Each
/// phase, probe and redelivery has a [`FaultKey`] (`scene`, `probe` and `echo`), so a failure is an ordinary run:
/// a seed, and the faults to keep.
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
    /// What the builder's methods have set.
    pub(crate) settings: SearchSettings,
    /// The key and the plot of a story, which has no phases and probes.
    pub(crate) story: Option<(FaultKey, Plot<N>)>,
    /// A pointer, so that only the tests that search compile the search.
    pub(crate) run: DirectedRun<N>,
    /// A pointer for the same reason. A story makes no clones.
    pub(crate) clones_differ: Option<CloneCheck<N>>,
}

/// The part of a [`Search`] that does not depend on the node's type. A new setting is a field here, and a method of the builder.
#[derive(Clone, Copy)]
pub(crate) struct SearchSettings {
    /// Whether nodes may crash.
    pub(crate) crashes: bool,
    /// Whether input can overtake the timers that have come due in a pause.
    pub(crate) late_timers: bool,
    /// Whether a scenario may encode its messages.
    pub(crate) encodes: bool,
    /// Whether each run is a comeback.
    pub(crate) comebacks: bool,
    /// The age of the oldest message that may arrive again.
    pub(crate) max_redelivery_age: Duration,
    /// How often a step of a probe asks each of its nodes.
    pub(crate) questions_per_node: u32,
    /// The share of the probes that run on to the scenario's end.
    pub(crate) share_to_end: f64,
    /// The node that all others need.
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
    /// A search whose probes ask this. It cuts links, pauses nodes, and loses and repeats messages. No node crashes.
    pub fn probing(question: Question<N>) -> Self {
        Search {
            question,
            settings: SearchSettings::default(),
            story: None,
            run: search::run,
            clones_differ: Some(search::clones_differ),
        }
    }

    /// Directs the runs of [`Test::stories`](crate::Test::stories).
    pub(crate) fn following(plot: Plot<N>, part: u64) -> Self {
        Search {
            question: |_, _| None,
            settings: SearchSettings::default(),
            story: Some((FaultKey::story(part), plot)),
            run: story::run,
            clones_differ: None,
        }
    }

    /// Also crashes and restarts nodes. They lose what they have not synced.
    pub fn with_crashes(mut self) -> Self {
        self.settings.crashes = true;
        self
    }

    /// After half of the pauses, the timers that have come due fire a millisecond after the node has resumed. So requests and messages
    /// overtake them, as they can in a real process. This finds a lease that only a timer ends, without a look at the clock.
    pub fn with_late_timers(mut self) -> Self {
        self.settings.late_timers = true;
        self
    }

    /// Aims every run at one mistake: a vote or an acknowledgement of an earlier term or ballot counts for the present one. A node
    /// leads, loses to a rival, and leads again. It is then cut off and receives old messages, and the others go on without it.
    ///
    /// Use it beside a general search, with five to ten clients. If the design elects a leader, some scenarios need five nodes.
    /// Such a run has only the final probe, and does not go on [to the end](Search::to_the_end).
    pub fn aiming_at_old_answers(mut self) -> Self {
        self.settings.comebacks = true;
        self
    }

    /// Lets [`Test::search`](crate::Test::search) ignore [`Scenario::over_the_wire`], which takes about a quarter of its time.
    pub fn without_encoding(mut self) -> Self {
        self.settings.encodes = false;
        self
    }

    /// A message that is redelivered is at most this old. Without a limit, any message of the run can arrive again.
    pub fn echoes_within(mut self, age: Duration) -> Self {
        self.settings.max_redelivery_age = age;
        self
    }

    /// A probe asks each of its nodes this many times. The default is once.
    pub fn asking_each(mut self, times: u32) -> Self {
        self.settings.questions_per_node = times;
        self
    }

    /// This share of the probes runs on to the scenario's end, where [`Checker::at_end`](crate::Checker::at_end) looks at it. The
    /// others end after their last answer, with [`Checker::so_far`](crate::Checker::so_far). The default is a tenth.
    pub fn to_the_end(mut self, share: f64) -> Self {
        self.settings.share_to_end = share;
        self
    }

    /// All other nodes need this one, as they need a database. It counts for no majority, and is seldom cut off.
    pub fn sharing(mut self, node: Addr) -> Self {
        self.settings.shared = Some(node);
        self
    }
}
