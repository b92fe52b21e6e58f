//! [`Scenario`]: the nodes of a run, the operations of its clients, the faults that may happen, and how a trace shows it.

mod clients;
mod fields;
mod names;
mod recording;

pub use clients::{Ask, Client, IsGood, NextOp, Retired, Retries, Turn};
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

/// A run without its seed.
///
/// ```
/// # use sim::{*, example::*, judge::*};
/// let ann = |turn: &Turn<'_, Server>| (turn.nth < 3).then(|| Ask { node: SERVER, op: 7, after: ms(10) });
/// let scenario = Scenario::new("scores").node(SERVER, "server", "server", ()).client("Ann", ann);
/// # assert_eq!(run(&scenario, (), &RunSpec::default()).calls.len(), 3);
/// ```
pub struct Scenario<N: Node> {
    /// The lab's folder name, `lock`; traces and replay commands carry it.
    pub lab: &'static str,
    /// The title of its traces.
    pub title: String,
    /// The nodes, in the order in which they boot and are shown.
    pub places: Vec<Place<N>>,
    /// The clients of random runs; scripts ask by themselves.
    pub clients: Vec<Client<N>>,
    /// One-way delay of a message. A script uses the lower end, for every message.
    pub delay: Range<Duration>,
    /// Bound on each clock's rate against true time, in parts per million.
    pub drift_ppm: u32,
    /// How long faults happen and clients ask.
    pub horizon: Duration,
    /// How long the run continues after that, without faults and new operations. What must happen in the end, happens here.
    pub quiet: Duration,
    /// How long the clients begin new operations in the quiet time. Zero by default.
    pub asks_after_faults: Duration,
    /// See [`Scenario::retiring`].
    #[doc(hidden)]
    pub retired: Option<Retired<N>>,
    /// If set, a failure is judged from outside: its operations are shrunk too, and its report lists them. [`crate::Test::judge`] sets it.
    #[doc(hidden)]
    pub focused: bool,
    /// If set, a trace has every event, with the node's fields and the lines of its code. `cargo lab replay` sets it.
    #[doc(hidden)]
    pub detailed: bool,
    /// If set, a traced run ends with the choices of a reader. `cargo lab replay --from` sets it.
    #[doc(hidden)]
    pub takeover: Option<Takeover>,
    /// See [`Scenario::showing_fields`].
    #[doc(hidden)]
    pub fields: Option<fn(&N) -> String>,
    /// If set, it directs each random run. [`crate::Test::search`] sets it.
    #[doc(hidden)]
    pub search: Option<Search<N>>,
    /// If set, it makes the trace from all recorded events, for a lab that shows its runs in its own way.
    #[doc(hidden)]
    pub draw: Option<fn(&Recording<'_, N>, &mut Trace)>,
    /// What to look for when two runs of one seed differ.
    #[doc(hidden)]
    pub replay_advice: &'static str,
    /// The faults that may happen.
    pub faults: Faults<N>,
    /// How traces show messages, operations and states.
    pub show: Show<N>,
    /// If set, every message is encoded and decoded on its way, and must come out equal.
    pub wire: bool,
    /// If set, an operation that has no answer at the end of the run is a violation, unless its node crashed. Set by
    /// default, because a node that never answers passes every other check. The explorer checks this under
    /// [`Scope::check_ends`](crate::explore::Scope::check_ends). A script may stop at any moment, so it checks its own answers.
    pub must_answer: bool,
    /// A handler that panics with one of these in its message stops its node, and is no violation.
    pub stops: Vec<&'static str>,
    /// Messages on one link arrive in the order in which they were sent.
    pub fifo: bool,
    /// Which answers are a success. A graded test in which no operation has one does not pass.
    pub success: Option<IsGood<N>>,
    /// The minimum share of a swarm's operations that must succeed, and the test for a success.
    #[doc(hidden)]
    pub coverage: Option<(f64, IsGood<N>)>,
    /// More effects in one handler are a violation.
    pub max_effects: usize,
    /// More events in one millisecond of true time are a violation ("send loop").
    pub max_events_per_ms: u32,
}

/// One node of a scenario.
pub struct Place<N: Node> {
    /// Its address.
    pub addr: Addr,
    /// Its name in traces: `client A`.
    pub name: String,
    /// Its kind: `server`, `session`, `storage`.
    pub role: String,
    /// Its configuration.
    pub cfg: Arc<N::Config>,
    /// The capacity of its disk in bytes.
    pub disk: u64,
}

/// A message's label in a trace.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Label {
    /// What it says.
    pub text: String,
    /// What it is to its receiver.
    pub class: Class,
}

/// A stretch on a node's lane: a lease that is held.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BandLabel {
    /// Its text: `lease → A · token 33`.
    pub text: String,
    /// When it expires, on the node's own clock.
    pub until: Option<LocalTime>,
}

/// How traces show a lab.
pub struct Show<N: Node> {
    /// A message.
    pub msg: fn(&N::Msg) -> Label,
    /// What a client asks.
    pub op: fn(&N::Op) -> String,
    /// The answer to a client.
    pub ret: fn(&N::Ret) -> String,
    /// A timer.
    pub timer: fn(&N::Timer) -> String,
    /// The bands open on a node's lane.
    pub bands: fn(&N::View) -> Vec<BandLabel>,
    /// True for messages that a trace leaves out when they changed nothing: heartbeats.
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
    /// As the default, for messages of unknown meaning: a node "tells" them, and does not "ask".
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
            takeover: self.takeover.clone(),
            ..*self
        }
    }
}

impl<N: Node> Scenario<N> {
    /// What a reader calls a node.
    pub(crate) fn name_of(&self, node: Addr) -> String {
        self.places
            .iter()
            .find(|place| place.addr == node)
            .map_or_else(|| node.to_string(), |place| place.name.clone())
    }

    /// A scenario without nodes, clients and faults: delay 1 to 5 ms, drift 1 %, horizon 5 s and
    /// 2 s of quiet.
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
            retired: None,
            focused: false,
            detailed: false,
            takeover: None,
            fields: None,
            search: None,
            draw: None,
            replay_advice: "Look for a HashMap or HashSet, a static, or a clock or randomness \
                that doesn't come from `cx`",
            faults: Faults::none(),
            show: Show::default(),
            wire: false,
            must_answer: true,
            stops: Vec::new(),
            fifo: false,
            success: None,
            coverage: None,
            max_effects: 10_000,
            max_events_per_ms: 20_000,
        }
    }

    /// Adds a node.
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

    /// The same scenario with other configurations: `change` is called with the configuration of each node.
    pub fn configured(mut self, change: impl Fn(Addr, &mut N::Config)) -> Self
    where
        N::Config: Clone,
    {
        for place in &mut self.places {
            change(place.addr, Arc::make_mut(&mut place.cfg));
        }
        self
    }

    /// Sets the title.
    pub fn titled(mut self, title: impl Into<String>) -> Self {
        self.title = title.into();
        self
    }

    /// Sets what may go wrong.
    pub fn with_faults(mut self, faults: Faults<N>) -> Self {
        self.faults = faults;
        self
    }

    /// Sets the one-way delay of a message.
    pub fn with_delay(mut self, delay: Range<Duration>) -> Self {
        self.delay = delay;
        self
    }

    /// Sets the bound on each clock's rate against true time.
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

    /// Sets how traces show the lab.
    pub fn shown(mut self, show: Show<N>) -> Self {
        self.show = show;
        self
    }

    /// Encodes and decodes every message on its way. It must come out equal, and have at most [`node::MAX_MESSAGE_BYTES`].
    pub fn over_the_wire(mut self) -> Self {
        self.wire = true;
        self
    }

    /// Lets a node stop itself on purpose: a panic whose message contains `text` (`broken disk`, say)
    /// takes the node down and is no violation. It stays down until a script starts it again.
    pub fn stops_on(mut self, text: &'static str) -> Self {
        self.stops.push(text);
        self
    }

    /// Lets every link keep the order of its messages, as a connection does: a slow message delays those after it. No
    /// message overtakes another, and a copy arrives directly after its original. Messages can still be lost, because
    /// connections break. In a script, held messages still arrive as the script says, and the explorer still tries every
    /// order.
    pub fn fifo(mut self) -> Self {
        self.fifo = true;
        self
    }

    /// Says which answers are a success: a lock that was granted, not one that was refused. Every lab says it once, for
    /// all its scenarios: a test in which nothing succeeds shows nothing, and does not pass.
    pub fn success(mut self, is_success: IsGood<N>) -> Self {
        self.success = Some(is_success);
        self
    }

    /// Of all operations that a swarm's clients ask, over all its runs, at least `share` must be
    /// answered so that `is_success` is true. A swarm in which nothing succeeds shows nothing.
    pub fn must_succeed(mut self, share: f64, is_success: IsGood<N>) -> Self {
        self.coverage = Some((share, is_success));
        self
    }

    /// The share of a swarm's operations that must succeed, and the test for a success. At least one operation must
    /// succeed.
    pub(crate) fn required_successes(&self) -> Option<(f64, IsGood<N>)> {
        self.coverage
            .or(self.success.map(|is_success| (0.0, is_success)))
    }

    /// True for the panic of a node that stops on purpose.
    pub(crate) fn is_stop(&self, panic: &Panic) -> bool {
        is_deliberate_stop(&self.stops, panic)
    }

    /// Lets operations stay unanswered (a lock that waits forever).
    pub fn may_stay_unanswered(mut self) -> Self {
        self.must_answer = false;
        self
    }
}

/// True if the panic's message contains one of `texts`; a task to do is never a stop.
pub(crate) fn is_deliberate_stop(texts: &[&str], panic: &Panic) -> bool {
    panic.todo().is_none() && texts.iter().any(|text| panic.message.contains(text))
}
