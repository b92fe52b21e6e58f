//! Clients that differ from the graded ones.

use crate::support::own_consensus::{SERVERS, Texts, cluster};
use challenges::given::own_consensus::{Id, Op};
use challenges::own_consensus::Server;
use node::Node;
use sim::judge::Service;
use sim::{Ask, Retries, Scenario, Turn, ms};
use std::sync::Arc;

/// Passes each request of each client through `change`. `None` ends that client.
pub fn asking<N: Node>(
    mut scenario: Scenario<N>,
    change: impl Fn(&Turn<'_, N>, Ask<N>) -> Option<Ask<N>> + Copy + Send + Sync + 'static,
) -> Scenario<N> {
    for client in &mut scenario.clients {
        let next = client.next.clone();
        client.next = Arc::new(move |turn| change(turn, next(turn)?));
    }
    scenario
}

/// Your Own Consensus with three clients, which use one key. Each stays at the server that has
/// answered it, and appends with the chance `writes`.
pub fn consensus(size: usize, writes: f64) -> Scenario<Server> {
    let client = move |turn: &Turn<'_, Server>| {
        let id = Id(turn.client, turn.nth + 1);
        let op = match turn.draw.again(1).chance(writes) {
            true => Op::Append { id, key: 0, letter: char::from(b'a' + turn.client as u8) },
            false => Op::Get { id, key: 0 },
        };
        let node = turn.past().next().map_or(SERVERS[0], |call| call.node);
        Some(Ask { node, op, after: ms(turn.draw.below(60)) })
    };
    (0..3)
        .fold(cluster(size), |run, number| run.client(format!("client {number}"), client))
        .retrying(Retries::new(Texts::is_try_again).among(&SERVERS[..size]))
}
