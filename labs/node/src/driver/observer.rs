//! Shows a driver each handler call of a node, even if that node is embedded in another.

use super::{Files, Input, Moment, Origin, Output};
use crate::{Ctx, Node};
use std::any::{Any, TypeId};
use std::sync::Arc;

/// Receives handler calls. See [`Env::observer`](super::Env::observer).
pub trait Observer {
    /// Takes an [`Observation<N>`], and the `N::Config` of that node.
    fn observe(&mut self, observation: Box<dyn Any>, cfg: &dyn Any);
}

/// One call of a handler that returned.
pub struct Observation<N: Node> {
    /// Where and when it ran.
    pub at: Moment,
    /// The prefix of the node's file names.
    pub dir: String,
    /// What the node started from.
    pub start: Start<N>,
    /// The node after the call.
    pub node: N,
    /// What the call asked for.
    pub output: Output<N>,
    /// The source locations of `output`, if the driver records them.
    pub origins: Vec<Origin>,
}

/// The state at the start of a handler call.
pub enum Start<N: Node> {
    /// The node booted from these files, whose names don't have the prefix.
    Boot(Files),
    /// This node got this input.
    Step(N, Input<N::Msg, N::Timer, N::Op>),
}

/// Boots a node, and tells the observer if there is one.
pub(crate) fn boot<N: Node>(cx: &mut Ctx<'_, N>) -> N {
    if !is_observed(cx) {
        return N::boot(cx);
    }

    let mut files = Files::default();
    for name in cx.env.list(&cx.dir) {
        let bytes = cx.env.read(&name).unwrap_or_default().to_vec();
        files.0.insert(name[cx.dir.len()..].into(), Arc::new(bytes));
    }
    let mark = Mark::new(cx);
    let node = N::boot(cx);
    mark.report(cx, Start::Boot(files), &node);
    node
}

/// Runs the handler for `input`, and tells the observer if there is one.
pub(crate) fn step<N: Node>(
    node: &mut N,
    cx: &mut Ctx<'_, N>,
    input: Input<N::Msg, N::Timer, N::Op>,
) {
    let observed =
        is_observed(cx).then(|| (Mark::new(cx), Start::Step(node.clone(), input.clone())));
    match input {
        Input::Message(from, msg) => node.on_message(cx, from, msg),
        Input::Timer(timer) => node.on_timer(cx, timer),
        Input::Op(id, op) => node.on_op(cx, id, op),
        Input::Cancel(id) => node.on_cancel(cx, id),
    }
    if let Some((mark, start)) = observed {
        mark.report(cx, start, node);
    }
}

fn is_observed<N: Node>(cx: &mut Ctx<'_, N>) -> bool {
    cx.env.observer(TypeId::of::<N>()).is_some()
}

/// The lengths of the lists that a handler appends to, which may have earlier handlers' items.
struct Mark {
    effects: usize,
    timers: usize,
    origins: usize,
}

impl Mark {
    fn new<N: Node>(cx: &mut Ctx<'_, N>) -> Mark {
        Mark {
            effects: cx.out.effects.len(),
            timers: cx.out.timers.len(),
            origins: cx.env.origins().map_or(0, |origins| origins.len()),
        }
    }

    #[cold]
    fn report<N: Node>(self, cx: &mut Ctx<'_, N>, start: Start<N>, node: &N) {
        let origins = cx.env.origins();
        let observation = Observation {
            origins: origins.map_or_default(|origins| origins[self.origins..].to_vec()),
            at: cx.at,
            dir: cx.dir.clone(),
            start,
            node: node.clone(),
            output: Output {
                effects: cx.out.effects[self.effects..].to_vec(),
                timers: cx.out.timers[self.timers..].to_vec(),
            },
        };
        let cfg = cx.cfg();
        if let Some(observer) = cx.env.observer(TypeId::of::<N>()) {
            observer.observe(Box::new(observation), cfg);
        }
    }
}
