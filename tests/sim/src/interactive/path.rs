//! Validates a path (the steps that a reader has chosen) against a scene before it's played.
//!
//! A step only has the text of an operation, while a script takes the real values from a [`Scope`].
//! We therefore look up each operation in the scene, and build a scope from those.

use super::Scene;
use crate::explore::{Act, Choice, Scope};
use node::{Addr, Node};

/// The longest prefix of a path that is valid in the scene.
pub(super) struct Plan<'p, N: Node> {
    pub(super) steps: &'p [Choice],
    /// A scope whose clients have the path's operations, in order.
    pub(super) scope: Scope<N>,
    /// Why the step after the prefix is invalid, if there is one.
    pub(super) rejection: Option<String>,
}

/// The limit on a client's index. No scene has this many nodes, so a larger index is a mistake in
/// the path.
const MAX_CLIENTS: usize = 64;

pub(super) fn plan<'p, N: Node>(scene: &Scene<N>, path: &'p [Choice]) -> Plan<'p, N> {
    let mut scope = Scope::new();
    let mut rejection = None;
    let mut len = path.len();
    for (i, choice) in path.iter().enumerate() {
        if let Err(reason) = add_step(scene, &mut scope, &choice.act) {
            rejection = Some(reason);
            len = i;
            break;
        }
    }

    if path.iter().any(|choice| choice.act == Act::Tick)
        && let Some(wait) = scene.wait
    {
        scope = scope.ticks(wait, u32::MAX);
    }
    Plan {
        steps: &path[..len],
        scope,
        rejection,
    }
}

/// Checks that the scene has everything `act` mentions. If it's a request, also adds its operation
/// to `scope`.
fn add_step<N: Node>(scene: &Scene<N>, scope: &mut Scope<N>, act: &Act) -> Result<(), String> {
    if let Some(unknown) = mentioned_nodes(act)
        .into_iter()
        .find(|addr| scene.index_of(*addr).is_none())
    {
        return Err(format!("the scene has no node {unknown}"));
    }
    let Act::Ask { client, node, op } = act else {
        return Ok(());
    };
    if *client >= MAX_CLIENTS {
        return Err(format!("the scene has no client {client}"));
    }

    // An exact match wins over an operation that `op` abbreviates.
    let offered = || {
        scene
            .asks
            .iter()
            .filter(|(addr, _)| addr == node)
            .map(|(_, offer)| offer)
    };
    let text = |offer: &N::Op| format!("{offer:?}");
    let known = offered().find(|offer| text(offer) == *op);
    let Some(known) =
        known.or_else(|| offered().find(|offer| text(offer).starts_with(op.as_str())))
    else {
        return Err(format!("the scene's clients do not ask {node} for {op}"));
    };

    while scope.clients.len() <= *client {
        scope.clients.push(Vec::new());
    }
    scope.clients[*client].push((*node, known.clone()));
    Ok(())
}

fn mentioned_nodes(act: &Act) -> Vec<Addr> {
    match act {
        Act::Deliver { from, to, .. } | Act::Lose { from, to, .. } => vec![*from, *to],
        Act::Fire { node, .. } | Act::Ask { node, .. } => vec![*node],
        Act::Crash(node)
        | Act::Restart(node)
        | Act::Amnesia(node)
        | Act::Pause(node)
        | Act::Resume(node)
        | Act::FinishSync(node) => vec![*node],
        Act::Outside(event) => event.nodes(),
        Act::Tick | Act::Cancel { .. } => Vec::new(),
    }
}
