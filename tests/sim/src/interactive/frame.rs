//! The description of an interactive run that we send to the page, as JSON.
//!
//! A run is a *scene* (its nodes and checkers) and a *path* (the steps chosen so far). The page
//! reads the fields by name, so don't rename them.

use super::offer::{self, Offer};
use super::{PATH_ERROR, Playback, Scene};
use crate::check::Checker;
use crate::explore::Choice;
use crate::explore::fasthash::fingerprint;
use crate::machine::Machine;
use crate::panics::Panic;
use crate::runs::Failure;
use crate::script::Script;
use crate::trace::{Trace, figure};
use node::{Addr, Node};
use serde::Serialize;
use serde_json::Value;

/// The state at the end of a path, and everything else that the page needs to draw it.
#[derive(Clone, Debug, Serialize)]
pub struct Frame {
    /// The scene's name.
    pub scene: String,
    /// The scene's heading.
    pub title: String,
    /// The steps that were taken, including one that broke an invariant.
    pub path: Vec<String>,
    /// A sentence that describes each of those steps.
    pub said: Vec<String>,
    /// True time in microseconds.
    pub now: u64,
    /// A hash of the time, the nodes, their disks, the cut links, and the sets of pending timers
    /// and messages.
    pub hash: String,
    /// The nodes, in the scene's order.
    pub nodes: Vec<NodeSeen>,
    /// What can happen next. This is empty once an invariant is broken.
    pub offers: Vec<Offer>,
    /// The violation, panic or unfinished task that the last step ran into.
    pub broken: Option<Broken>,
    /// The first step of the requested path that can't be taken, if there is one.
    pub parted: Option<Parted>,
    /// The names of the invariants that the page shows.
    pub watched: Vec<String>,
    /// Those of `watched` that are no longer checked, because a node crashed.
    pub unchecked: Vec<String>,
    /// What happened so far.
    pub trace: Trace,
    /// The trace as the HTML list that the page's player reads.
    pub figure: String,
}

/// The visible state of a node.
#[derive(Clone, Debug, Serialize)]
pub struct NodeSeen {
    /// Its address.
    pub id: u32,
    /// Its display name.
    pub name: String,
    /// One of `up`, `down`, `paused`, `in the middle of a step` and `not started`.
    pub state: String,
    /// Its current view, if it has one.
    pub view: Option<Value>,
    /// Its view before the newest steps.
    pub before: Option<Value>,
}

/// A failure, as the page shows it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Broken {
    /// The invariant's label and name.
    pub invariant: String,
    /// One sentence that says what went wrong.
    pub message: String,
    /// The name of the task, if the failure is just an unfinished task.
    pub todo: Option<String>,
    /// `file:line` of a panic.
    pub place: Option<String>,
}

/// The point at which the requested path can no longer be followed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Parted {
    /// How many steps could be taken.
    pub after: usize,
    /// The step that comes next.
    pub step: String,
    /// Why that step can't be taken.
    pub why: String,
}

/// The state at the end of a path, captured before the script's world is dropped.
pub(super) struct EndState {
    pub(super) now: u64,
    pub(super) hash: u64,
    states: Vec<&'static str>,
    views: Vec<Option<Value>>,
    pub(super) offers: Vec<Offer>,
    unchecked: Vec<String>,
}

/// Returns each node's view as JSON.
pub(super) fn views<N: Node>(script: &Script<N>) -> Vec<Option<Value>> {
    let view = |addr: &Addr| serde_json::to_value(script.view(*addr)?).ok();
    script.world.addrs().iter().map(view).collect()
}

impl EndState {
    pub(super) fn capture<N: Node>(scene: &Scene<N>, script: &Script<N>) -> Self {
        let snapshot = script.snapshot();
        let sight = script.sight();
        let micros = snapshot.now.as_micros();
        let hash = fingerprint(&(&sight.nodes, &sight.messages, &snapshot.cut, micros));
        EndState {
            now: micros,
            hash,
            states: snapshot.machines.iter().map(describe_state).collect(),
            views: views(script),
            offers: offer::offers(scene, script, &snapshot),
            unchecked: scene
                .watched
                .iter()
                .filter(|name| snapshot.checker.has_stopped_checking(name))
                .map(|name| (*name).to_owned())
                .collect(),
        }
    }
}

fn describe_state<N: Node>(machine: &Machine<N>) -> &'static str {
    if !machine.is_up() {
        "down"
    } else if machine.is_paused() {
        "paused"
    } else if machine.is_mid_step() {
        "in the middle of a step"
    } else {
        "up"
    }
}

/// Builds the frame for `path` from the result of playing it.
pub(super) fn frame<N: Node>(scene: &Scene<N>, path: &[Choice], playback: Playback) -> Frame {
    let Playback {
        played,
        taken,
        mut sentences,
        end_state,
        before,
        panic,
        rejection,
        ..
    } = playback;
    let mut trace = played.trace;
    let failure = played.failure;

    // An impossible step fails the script, but it isn't a bug in the nodes.
    let is_stuck = failure
        .as_ref()
        .is_some_and(|failure| failure.violation.invariant == PATH_ERROR)
        && panic.is_none();
    let broken = failure
        .as_ref()
        .filter(|_| !is_stuck)
        .map(|failure| describe_failure(failure, panic.as_ref()));

    let why = match (&failure, rejection) {
        (Some(failure), _) if is_stuck => Some(failure.violation.message.clone()),
        (None, rejection) => rejection,
        _ => None,
    };
    let parted = why.and_then(|why| {
        let step = path.get(taken)?.to_string();
        Some(Parted {
            after: taken,
            step,
            why,
        })
    });
    if is_stuck {
        trace.violation = None;
    }

    // A step that broke an invariant never completed, so `taken` doesn't include it.
    let shown = path.len().min(taken + usize::from(broken.is_some()));
    sentences.truncate(shown);

    let (now, hash, mut offers) = match &end_state {
        Some(end_state) => (end_state.now, end_state.hash, end_state.offers.clone()),
        None => (0, 0, Vec::new()),
    };
    if broken.is_some() {
        offers.clear();
    }

    Frame {
        scene: scene.name.to_owned(),
        title: scene.scenario.title.clone(),
        path: path[..shown].iter().map(Choice::to_string).collect(),
        said: sentences,
        now,
        hash: format!("{hash:016x}"),
        nodes: describe_nodes(scene, end_state.as_ref(), &before),
        offers,
        broken,
        parted,
        watched: scene
            .watched
            .iter()
            .map(|name| (*name).to_owned())
            .collect(),
        unchecked: end_state.map(|end| end.unchecked).unwrap_or_default(),
        figure: figure(&trace, "by-hand"),
        trace,
    }
}

/// Describes a failure for the page. `panic` is a panic outside a handler, which takes precedence.
fn describe_failure(failure: &Failure, panic: Option<&Panic>) -> Broken {
    let panic = panic.or(failure.panic.as_ref());
    let todo = panic.and_then(Panic::todo);
    let violation = &failure.violation;
    Broken {
        invariant: match panic {
            Some(_) => "no panic".to_owned(),
            None => violation.invariant.clone(),
        },
        message: panic.map_or_else(|| violation.message.clone(), |panic| panic.message.clone()),
        todo: todo.map(str::to_owned),
        place: panic.and_then(|panic| panic.location.clone()),
    }
}

fn describe_nodes<N: Node>(
    scene: &Scene<N>,
    end_state: Option<&EndState>,
    before: &[Option<Value>],
) -> Vec<NodeSeen> {
    let describe_node = |i: usize| {
        let place = &scene.places()[i];
        NodeSeen {
            id: place.addr.0,
            name: place.name.clone(),
            state: end_state
                .map_or("not started", |end| end.states[i])
                .to_owned(),
            view: end_state.and_then(|end| end.views[i].clone()),
            before: before.get(i).cloned().flatten(),
        }
    };
    (0..scene.places().len()).map(describe_node).collect()
}
