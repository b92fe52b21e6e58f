//! Describes a simulated system: its nodes, its clients, the faults that can happen, and how it
//! appears in traces.

mod clients;
mod fields;
pub(crate) mod names;
mod recording;

pub use clients::{Ask, Client, IsGood, Retired, Retries, Turn};
pub use fields::WithoutDebug;
pub use recording::{Recording, Takeover};

use crate::drift::DRIFT_PPM;
use crate::fault::Faults;
use crate::judge::Search;
use crate::panics::Panic;
use crate::time::ms;
use crate::trace::{Class, Trace};
use node::{Addr, LocalTime, Node};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

/// Everything that determines a run, apart from the seed.
///
/// ```
/// # use sim::{*, example::*, internal::{RunSpec, run}, judge::*};
/// let ann = |turn: &Turn<'_, Server>| {
///     (turn.nth < 3).then(|| Ask {
///         node: SERVER,
///         op: 7,
///         after: ms(10),
///     })
/// };
/// let scenario = Scenario::new("scores").node(SERVER, "server", "server", ()).client("Ann", ann);
/// # assert_eq!(run(&scenario, (), &RunSpec::default()).calls.len(), 3);
/// ```
pub struct Scenario<N: Node> {
    /// The name of the lab's directory, such as `lock`. It appears in traces and replay commands.
    pub lab: &'static str,
    /// The title of its traces.
    pub title: String,
    /// The nodes, in the order in which they boot and are shown.
    pub places: Vec<Place<N>>,
    /// The clients of random runs. A script sends its own requests.
    pub clients: Vec<Client<N>>,
    /// The one-way delay of a message. A script uses the lower bound unless it sets a link's delay.
    pub delay: Range<Duration>,
    /// How fast or slow a clock may run, in parts per million.
    pub drift_ppm: u32,
    /// How long faults are injected and clients send requests.
    pub horizon: Duration,
    /// How long the run continues after `horizon`, without faults. This gives the system time for
    /// whatever has to happen eventually.
    pub quiet: Duration,
    /// How far into the quiet time clients keep starting operations. The default is zero.
    pub asks_after_faults: Duration,
    /// The faults that may happen.
    pub faults: Faults<N>,
    /// How traces show messages, operations and states.
    pub show: Show<N>,
    /// See [`Scenario::over_the_wire`].
    pub wire: bool,
    /// Whether it's a violation if an operation has no response when the run ends, unless its node
    /// crashed or its client gave up. This is on by default, because a node that never responds
    /// passes most other checks.
    ///
    /// The explorer only checks it with [`Scope::check_ends`](crate::explore::Scope::check_ends). A
    /// script can stop at any point, so it has to check its own responses.
    pub must_answer: bool,
    /// The panic messages with which a node may stop itself. See [`Scenario::stops_on`].
    pub stops: Vec<&'static str>,
    /// Whether the messages on each link arrive in the order they were sent.
    pub fifo: bool,
    /// Decides which responses count as successes. A graded test doesn't pass without any.
    pub success: Option<IsGood<N>>,
    /// A handler with more effects than this is reported as a send loop.
    pub max_effects: usize,
    /// More events than this in one millisecond of true time are reported as a send loop.
    pub max_events_per_ms: u32,
    /// It's only public so that `..Scenario::new(lab)` compiles.
    #[doc(hidden)]
    pub internal: Internal<N>,
}

/// The settings of a [`Scenario`] that its methods and the workbook's own tools set.
pub struct Internal<N: Node> {
    /// See [`Scenario::retiring`].
    pub retired: Option<Retired<N>>,
    /// Whether a failure's operations are shrunk more thoroughly, and listed in its report.
    /// [`crate::Test::judge`] sets this, as do searches and stories.
    pub focused: bool,
    /// Whether a trace has every event, along with the nodes' fields and source lines.
    /// `cargo lab replay` sets this.
    pub detailed: bool,
    /// If set, a reader's choices replace the end of a traced run. `cargo lab replay --from` sets
    /// this.
    pub takeover: Option<Takeover>,
    /// See [`Scenario::showing_fields`].
    pub fields: Option<fn(&N) -> String>,
    /// The search that directs each random run. [`crate::Test::search`] sets this.
    pub search: Option<Search<N>>,
    /// Rewrites a trace that has all recorded events, for a lab that presents its runs in its own
    /// way.
    pub draw: Option<fn(&Recording<'_, N>, &mut Trace)>,
    /// What to look for when two runs of one seed differ.
    pub replay_advice: &'static str,
    /// See [`Scenario::must_succeed`].
    pub coverage: Option<(f64, IsGood<N>)>,
}

impl<N: Node> Clone for Internal<N> {
    fn clone(&self) -> Self {
        Internal {
            takeover: self.takeover.clone(),
            ..*self
        }
    }
}

/// One node of a scenario.
pub struct Place<N: Node> {
    /// Its address.
    pub addr: Addr,
    /// Its name in traces, such as `client A`.
    pub name: String,
    /// Its kind, such as `server`, `session` or `storage`.
    pub role: String,
    /// Its configuration.
    pub cfg: Arc<N::Config>,
    /// The capacity of its disk in bytes.
    pub disk: u64,
}

/// A message's label in a trace.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Label {
    /// The text to show.
    pub text: String,
    /// Whether the message is a request, a reply, and so on.
    pub class: Class,
}

/// A period that's highlighted on a node's lane in a trace, such as a lease that it holds.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BandLabel {
    /// The text to show, such as `lease → A · token 33`.
    pub text: String,
    /// When it expires, on the node's own clock.
    pub until: Option<LocalTime>,
}

/// The functions that label a node's values in traces. The default uses `Debug`.
pub struct Show<N: Node> {
    /// Labels a message.
    pub msg: fn(&N::Msg) -> Label,
    /// Labels a client's request.
    pub op: fn(&N::Op) -> String,
    /// Labels a response to a client.
    pub ret: fn(&N::Ret) -> String,
    /// Labels a timer.
    pub timer: fn(&N::Timer) -> String,
    /// Returns the bands that are open while a node has this view.
    pub bands: fn(&N::View) -> Vec<BandLabel>,
    /// Returns true for routine messages, such as heartbeats. An ordinary trace leaves them out if
    /// they had no visible effect.
    pub dull: fn(&N::Msg) -> bool,
}

impl<N: Node> Clone for Show<N> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<N: Node> Copy for Show<N> {}

impl<N: Node> Default for Show<N> {
    fn default() -> Self {
        Show {
            msg: |msg| Label {
                text: format!("{msg:?}"),
                class: Class::Request,
            },
            op: |op| format!("{op:?}"),
            ret: |ret| format!("{ret:?}"),
            timer: |timer| format!("{timer:?}"),
            bands: |_| Vec::new(),
            dull: |_| false,
        }
    }
}

impl<N: Node> Show<N> {
    /// Like the default, but doesn't assume that messages are requests. A trace then says that a
    /// node "tells" another, rather than "asks".
    pub fn neutral() -> Self {
        let msg = |msg: &N::Msg| Label {
            text: format!("{msg:?}"),
            class: Class::Gossip,
        };
        Show {
            msg,
            ..Show::default()
        }
    }
}

impl<N: Node> Clone for Place<N> {
    fn clone(&self) -> Self {
        Place {
            addr: self.addr,
            name: self.name.clone(),
            role: self.role.clone(),
            cfg: self.cfg.clone(),
            disk: self.disk,
        }
    }
}

impl<N: Node> Clone for Scenario<N> {
    fn clone(&self) -> Self {
        Scenario {
            title: self.title.clone(),
            places: self.places.clone(),
            clients: self.clients.clone(),
            delay: self.delay.clone(),
            faults: self.faults.clone(),
            stops: self.stops.clone(),
            internal: self.internal.clone(),
            ..*self
        }
    }
}

impl<N: Node> Scenario<N> {
    /// Returns a node's display name, or its address if it isn't in the scenario.
    pub(crate) fn name_of(&self, node: Addr) -> String {
        self.places
            .iter()
            .find(|place| place.addr == node)
            .map_or_else(|| node.to_string(), |place| place.name.clone())
    }

    /// Creates a scenario without nodes, clients or faults.
    ///
    /// Messages take 1 to 5 ms, and clocks may drift by 1%. A run lasts 5 s, followed by 2 s of
    /// quiet time.
    pub fn new(lab: &'static str) -> Self {
        Scenario {
            lab,
            title: String::new(),
            places: Vec::new(),
            clients: Vec::new(),
            delay: ms(1)..ms(5),
            drift_ppm: DRIFT_PPM,
            horizon: ms(5_000),
            quiet: ms(2_000),
            asks_after_faults: Duration::ZERO,
            faults: Faults::none(),
            show: Show::default(),
            wire: false,
            must_answer: true,
            stops: Vec::new(),
            fifo: false,
            success: None,
            max_effects: 10_000,
            max_events_per_ms: 20_000,
            internal: Internal {
                retired: None,
                focused: false,
                detailed: false,
                takeover: None,
                fields: None,
                search: None,
                draw: None,
                replay_advice: "Look for a HashMap or HashSet, a static, or a clock or randomness \
                that doesn't come from `cx`",
                coverage: None,
            },
        }
    }

    /// Adds a node. `name` and `role` appear in traces.
    pub fn node(
        mut self,
        addr: Addr,
        name: impl Into<String>,
        role: impl Into<String>,
        cfg: N::Config,
    ) -> Self {
        self.places.push(Place {
            addr,
            name: name.into(),
            role: role.into(),
            cfg: Arc::new(cfg),
            disk: u64::MAX,
        });
        self
    }

    /// Calls `change` on the configuration of each node added so far.
    pub fn configured(mut self, change: impl Fn(Addr, &mut N::Config)) -> Self
    where
        N::Config: Clone,
    {
        for place in &mut self.places {
            change(place.addr, Arc::make_mut(&mut place.cfg));
        }
        self
    }

    /// Sets the title of the scenario's traces.
    pub fn titled(mut self, title: impl Into<String>) -> Self {
        self.title = title.into();
        self
    }

    /// Sets the faults that random runs inject.
    pub fn with_faults(mut self, faults: Faults<N>) -> Self {
        self.faults = faults;
        self
    }

    /// Sets the one-way delay of a message.
    pub fn with_delay(mut self, delay: Range<Duration>) -> Self {
        self.delay = delay;
        self
    }

    /// Sets how fast or slow a clock may run, in parts per million.
    pub fn with_drift_ppm(mut self, ppm: u32) -> Self {
        self.drift_ppm = ppm;
        self
    }

    /// Sets how long faults happen, and the quiet time after that.
    pub fn lasting(mut self, horizon: Duration, quiet: Duration) -> Self {
        self.horizon = horizon;
        self.quiet = quiet;
        self
    }

    /// Sets how traces label messages, operations and timers.
    pub fn shown(mut self, show: Show<N>) -> Self {
        self.show = show;
        self
    }

    /// Encodes and decodes every message, as a real server would. It's a violation if a message
    /// comes out different, or is longer than [`node::MAX_MESSAGE_BYTES`].
    pub fn over_the_wire(mut self) -> Self {
        self.wire = true;
        self
    }

    /// Lets a node stop itself on purpose. A panic whose message contains `text`, such as
    /// `broken disk`, then takes the node down instead of failing the test. The node stays down
    /// unless a script restarts it.
    pub fn stops_on(mut self, text: &'static str) -> Self {
        self.stops.push(text);
        self
    }

    /// Makes every link deliver its messages in order, like a connection.
    ///
    /// A slow message delays the ones after it, and a duplicate arrives right after its original.
    /// Messages can still be lost, because connections break. A script can still reorder the
    /// messages that it holds, and the explorer still tries every order.
    pub fn fifo(mut self) -> Self {
        self.fifo = true;
        self
    }

    /// Defines which responses count as successes, such as a granted lock but not a rejected one. A
    /// test in which nothing succeeds proves nothing, so it doesn't pass. Each lab defines this
    /// once, for all its scenarios.
    pub fn success(mut self, is_success: IsGood<N>) -> Self {
        self.success = Some(is_success);
        self
    }

    /// Requires that at least the fraction `share` of a swarm's operations, across all its runs,
    /// get a response that satisfies `is_success`.
    pub fn must_succeed(mut self, share: f64, is_success: IsGood<N>) -> Self {
        self.internal.coverage = Some((share, is_success));
        self
    }

    /// Returns the fraction of a swarm's operations that have to succeed, and the definition of
    /// success. Even a fraction of 0 requires one success.
    pub(crate) fn required_successes(&self) -> Option<(f64, IsGood<N>)> {
        self.internal
            .coverage
            .or(self.success.map(|is_success| (0.0, is_success)))
    }

    /// Returns true if `panic` means that a node stopped on purpose.
    pub(crate) fn is_stop(&self, panic: &Panic) -> bool {
        is_deliberate_stop(&self.stops, panic)
    }

    /// Allows operations that never get a response, such as a request that waits for a lock
    /// forever.
    pub fn may_stay_unanswered(mut self) -> Self {
        self.must_answer = false;
        self
    }
}

/// Returns true if the panic's message contains one of `texts`. A `todo!` never counts.
pub(crate) fn is_deliberate_stop(texts: &[&str], panic: &Panic) -> bool {
    panic.todo().is_none() && texts.iter().any(|text| panic.message.contains(text))
}
