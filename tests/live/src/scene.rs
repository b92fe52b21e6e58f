//! [`Scene`]: what a lab offers for live runs. A lab's scenes are in `tests/graded/LAB/live.rs`.

use crate::moves;
use crate::protocol::SceneAbout;
use crate::session::{AnySession, Session};
use node::{Addr, Node};
use serde_json::Value;
use sim::internal::Erased;
use sim::{Checker, Scenario};
use std::rc::Rc;
use std::time::Duration;

/// How long a scene lasts at its normal speed, in seconds of the reader. Rewinding replays the run, so it must stay short.
const SECONDS: u64 = 300;

/// A fault that a scene offers only if it says so, because not every protocol is meant to survive it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// A message is held for any time, and others overtake it.
    Hold,
    /// A message is duplicated.
    Copy,
    /// A sync of this node hangs.
    Stall(Addr),
    /// This node restarts with an empty disk.
    Wipe(Addr),
}

/// A request that the reader can send.
pub(crate) struct Request<N: Node> {
    pub node: Addr,
    pub name: &'static str,
    pub label: String,
    pub op: Box<dyn Fn(u64) -> N::Op>,
}

/// A scenario that runs by itself, and what a reader may do to it.
///
/// The scenario gives the nodes, the title, the delays of messages and the clients that keep the picture moving. By
/// default, the reader can crash and pause nodes, cut links and drop messages. Whatever the reader does, the reference must keep
/// the scene's invariants.
pub struct Scene<N: Node> {
    pub(crate) about: SceneAbout,
    pub(crate) scenario: Scenario<N>,
    pub(crate) checker: Erased<N>,
    pub(crate) invariants: Vec<(&'static str, &'static str)>,
    pub(crate) requests: Vec<Request<N>>,
    pub(crate) faults: Vec<Fault>,
    pub(crate) spared: Vec<Addr>,
    pub(crate) may_fire: fn(&N::Timer) -> bool,
}

impl<N: Node> Scene<N> {
    /// A scene in which `pace` of true time passes in one second. Its name has small letters, digits and hyphens.
    pub fn new(
        name: &str,
        pace: Duration,
        scenario: Scenario<N>,
        checker: impl Checker<N>,
    ) -> Self {
        assert!(moves::is_name(name), "a link cannot contain `{name}`");
        let about = SceneAbout {
            name: name.to_owned(),
            title: scenario.title.clone(),
            seed: 1,
            pace: pace.as_micros() as u64,
            facts: Value::Null,
            only: Vec::new(),
            is_breakable: false,
        };
        Scene {
            scenario: scenario.lasting(pace * SECONDS as u32, Duration::ZERO),
            about,
            checker: Erased::new(checker),
            invariants: Vec::new(),
            requests: Vec::new(),
            faults: Vec::new(),
            spared: Vec::new(),
            may_fire: |_| false,
        }
    }

    /// The invariants of the checker: for each, its name as in a violation, and one sentence for the reader.
    pub fn watching(mut self, invariants: &[(&'static str, &'static str)]) -> Self {
        self.invariants.extend(invariants);
        self
    }

    /// Like [`Scene::watching`], with the wording of `table`, which is the lab's `invariants.md`.
    ///
    /// # Panics
    /// If the table has no row for one of the names. `G-I3 LogMatching` needs the row that begins with `LogMatching`.
    pub fn watching_from(mut self, table: &'static str, names: &[&'static str]) -> Self {
        for name in names {
            let without_id = name.split_once(' ').map_or(*name, |(_, rest)| rest);
            let words = table.lines().find_map(|row| {
                let mut cells = row.split('|').skip(1).map(str::trim);
                (cells.next()? == without_id).then(|| cells.next())?
            });
            let words = words.unwrap_or_else(|| panic!("invariants.md has no row for {name}"));
            self.invariants.push((name, words));
        }
        self
    }

    /// Offers a request at each of these nodes. `name` is for moves, and `label` for the button. `op` receives the node, and
    /// the number of requests that the reader has sent before.
    pub fn asking(
        mut self,
        nodes: &[Addr],
        name: &'static str,
        label: &str,
        op: impl Fn(Addr, u64) -> N::Op + Clone + 'static,
    ) -> Self {
        assert!(moves::is_name(name), "a link cannot contain `{name}`");
        for &node in nodes {
            let op = op.clone();
            self.requests.push(Request {
                node,
                name,
                label: label.to_owned(),
                op: Box::new(move |nth| op(node, nth)),
            });
        }
        self
    }

    /// Offers these faults too.
    pub fn allowing(mut self, faults: impl IntoIterator<Item = Fault>) -> Self {
        self.faults.extend(faults);
        self
    }

    /// Sets [`SceneAbout::only`].
    pub fn only(mut self, kinds: &[&str]) -> Self {
        self.about.only = kinds.iter().map(|kind| kind.to_string()).collect();
        self
    }

    /// Sets [`SceneAbout::is_breakable`].
    pub fn breakable(mut self, is_breakable: bool) -> Self {
        self.about.is_breakable = is_breakable;
        self
    }

    /// These nodes never crash or pause, because the lab assumes so.
    pub fn sparing(mut self, nodes: &[Addr]) -> Self {
        self.spared.extend(nodes);
        self
    }

    /// Lets the reader fire these timers before they are due. No invariant may depend on their length.
    pub fn firing(mut self, may_fire: fn(&N::Timer) -> bool) -> Self {
        self.may_fire = may_fire;
        self
    }

    /// Sets [`SceneAbout::facts`].
    pub fn with_facts(mut self, facts: Value) -> Self {
        self.about.facts = facts;
        self
    }

    /// The scene for a lab's list, which may have scenes of several node types.
    pub fn erased(self) -> AnyScene {
        let scene = Rc::new(self);
        AnyScene {
            about: scene.about.clone(),
            start: Box::new(move |seed, record| {
                Box::new(Session::new(scene.clone(), seed, record))
            }),
        }
    }

    /// When the scene ends, in microseconds.
    pub(crate) fn end(&self) -> u64 {
        self.about.pace * SECONDS
    }
}

/// Starts a run with a seed. A run that is not recorded is faster, and has no frames.
type Start = Box<dyn Fn(u32, bool) -> Box<dyn AnySession>>;

/// A [`Scene`] without its node type.
pub struct AnyScene {
    pub(crate) about: SceneAbout,
    pub(crate) start: Start,
}
