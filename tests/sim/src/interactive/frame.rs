//! [`Frame`]: where a path leads, for a page.

use super::offer::{self, Offer};
use super::{PATH_ERROR, Playback, Scene};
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

/// Where a path leads.
#[derive(Clone, Debug, Serialize)]
pub struct Frame {
    /// The scene's name.
    pub scene: String,
    /// What a reader sees above it.
    pub title: String,
    /// The steps that were taken; the last of them may be the one that broke something.
    pub path: Vec<String>,
    /// A sentence for each of them.
    pub said: Vec<String>,
    /// True time in microseconds.
    pub now: u64,
    /// A hash of the state: two paths with the same hash lead to the same nodes, disks, timers and messages.
    pub hash: String,
    /// In the scene's order.
    pub nodes: Vec<NodeSeen>,
    /// What can happen next; nothing if an invariant is broken.
    pub offers: Vec<Offer>,
    /// The invariant that the last step broke, the node's panic, or the task that is still to do.
    pub broken: Option<Broken>,
    /// The step of the wanted path that cannot be taken, if it does not end as it was wanted.
    pub parted: Option<Parted>,
    /// The invariants that are watched.
    pub watched: Vec<String>,
    /// What happened so far.
    pub trace: Trace,
    /// The same as the list that a page's player reads.
    pub figure: String,
}

/// What can be seen of a node.
#[derive(Clone, Debug, Serialize)]
pub struct NodeSeen {
    /// Its address.
    pub id: u32,
    /// What a reader calls it.
    pub name: String,
    /// `up`, `down`, `paused`, `in the middle of a step`.
    pub state: String,
    /// Its view, if it shows one.
    pub view: Option<Value>,
    /// What it showed before the newest steps.
    pub before: Option<Value>,
}

/// What is wrong, and where.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Broken {
    /// The invariant's label and name.
    pub invariant: String,
    /// One sentence of what was seen.
    pub message: String,
    /// The task, if it is only still to do.
    pub todo: Option<String>,
    /// `file:line` of a panic.
    pub place: Option<String>,
}

/// Where a wanted path cannot be followed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Parted {
    /// How many steps could be taken.
    pub after: usize,
    /// The next one.
    pub step: String,
    /// Why that step cannot be taken.
    pub why: String,
}

/// What was observed at a path's end, before the world was dropped.
pub(super) struct EndState {
    pub(super) now: u64,
    pub(super) hash: u64,
    states: Vec<&'static str>,
    views: Vec<Option<Value>>,
    pub(super) offers: Vec<Offer>,
}

/// What every node shows.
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
            states: snapshot.machines.iter().map(state).collect(),
            views: views(script),
            offers: offer::offers(scene, script, &snapshot),
        }
    }
}

fn state<N: Node>(machine: &Machine<N>) -> &'static str {
    match (machine.is_up(), machine.is_paused(), machine.is_mid_step()) {
        (false, _, _) => "down",
        (true, true, _) => "paused",
        (true, false, true) => "in the middle of a step",
        (true, false, false) => "up",
    }
}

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

    let is_stuck = failure
        .as_ref()
        .is_some_and(|failure| failure.violation.invariant == PATH_ERROR)
        && panic.is_none();
    let broken = failure
        .as_ref()
        .filter(|_| !is_stuck)
        .map(|failure| broken(failure, panic.as_ref()));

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

    // The step that broke something was begun and not ended.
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
        nodes: nodes(scene, end_state.as_ref(), &before),
        offers,
        broken,
        parted,
        watched: scene
            .watched
            .iter()
            .map(|name| (*name).to_owned())
            .collect(),
        figure: figure(&trace, "by-hand"),
        trace,
    }
}

/// A failure as a page shows it. `panic` is a panic outside of a handler.
fn broken(failure: &Failure, panic: Option<&Panic>) -> Broken {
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

fn nodes<N: Node>(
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
