//! Clients that read and write, and operators that change the members and move the leadership.

use super::{FAULTS_END, SPARES};
use crate::support::{add, get, put, write};
use dist_raft::{Change, Kv, KvOp, KvRet, Refusal, Update};
use lab_proofs::Mix;
use node::Addr;
use sim::{Ask, Retries, Scenario, Turn, ms};

/// An abandoned write may take effect at any later time, so each one multiplies the orders that
/// the check of linearizability must try. After this number, a client only reads.
const MOST_ABANDONED: usize = 4;

type NextOp = Box<dyn Fn(&Turn<'_, Kv>) -> KvOp + Send + Sync>;

/// What the operators may do.
pub struct Operators {
    /// The servers that they may remove.
    pub dispensable: Vec<Addr>,
    /// Whether there is a second operator, which abandons its changes.
    pub may_give_up: bool,
}

/// Adds three clients and an operator that retry until they have an answer, and users that give up.
pub fn with_users(scene: Scenario<Kv>, mix: &mut Mix, operators: &Operators) -> Scenario<Kv> {
    let servers: Vec<Addr> = scene.places.iter().map(|place| place.addr).collect();
    let retries = Retries {
        timeout: mix.one_of(&[ms(100), ms(400)]),
        pause: ms(5),
        ..Retries::new(asks_for_retry).among(&servers)
    };
    let (client_pause, operator_pause) = (mix.one_of(&[30, 100]), mix.one_of(&[20, 150, 600]));
    let user = |longest_pause, op: NextOp| {
        let servers = servers.clone();
        move |turn: &Turn<'_, Kv>| {
            // A user stays with the server that has answered, also when that one is deposed.
            let node = turn.past().next().map_or(*turn.one_of(1, &servers), |call| call.node);
            let after = ms(1 + turn.draw.again(2).below(longest_pause));
            Some(Ask { node, op: op(turn), after })
        }
    };
    let client = || user(client_pause, Box::new(read_or_write));
    let operator = || {
        let (servers, dispensable) = (servers.clone(), operators.dispensable.clone());
        user(operator_pause, Box::new(move |turn| operate(turn, &servers, &dispensable)))
    };
    let mut scene = scene
        .client("Ann", client())
        .client("Bob", client())
        .client("reader", user(client_pause, Box::new(|turn| get(key(turn)))))
        .retrying(retries.clone())
        // It waits longer than a transfer can take.
        .client("operator", operator())
        .retrying(Retries { timeout: ms(400), ..retries.clone() })
        .client("hasty client", during_the_faults(client()));
    if operators.may_give_up {
        scene = scene.client("hasty operator", during_the_faults(operator()));
    }
    scene.retrying(Retries { timeout: ms(20), most: 4, ..retries })
}

fn asks_for_retry(ret: &KvRet) -> bool {
    matches!(
        ret,
        KvRet::NotLeader { .. } | KvRet::Refused(Refusal::ChangePending | Refusal::NoCommitInTerm)
    )
}

/// A user that gives up may never find the leader, so it stops before progress is measured.
fn during_the_faults(
    user: impl Fn(&Turn<'_, Kv>) -> Option<Ask<Kv>>,
) -> impl Fn(&Turn<'_, Kv>) -> Option<Ask<Kv>> {
    let end = sim::SimTime(0) + (FAULTS_END - ms(100));
    move |turn| user(turn).filter(|ask| turn.now + ask.after < end)
}

fn key(turn: &Turn<'_, Kv>) -> &'static str {
    turn.one_of::<&str>(3, &["x", "y"])
}

fn abandoned_writes(turn: &Turn<'_, Kv>) -> usize {
    let writes = || turn.past().filter(|call| matches!(call.op, KvOp::Write(_)));
    let begun = writes().filter(|call| call.retry_of.is_none());
    let done = writes().filter(|call| matches!(call.answer(), Some(KvRet::Done(_))));
    begun.count().saturating_sub(done.count())
}

fn read_or_write(turn: &Turn<'_, Kv>) -> KvOp {
    let (key, text) = (key(turn), format!("{}.{} ", turn.client, turn.nth));
    let last_read = match turn.last_answer() {
        Some(KvRet::Value(value)) => value.clone(),
        _ => None,
    };
    let update = match turn.draw.again(4).below(10) {
        _ if abandoned_writes(turn) >= MOST_ABANDONED => return get(key),
        0..3 => return get(key),
        3 => put(key, &text),
        4 => Update::Delete { key: key.into() },
        5..7 => Update::Swap { key: key.into(), from: last_read, to: text },
        _ => add(key, &text),
    };
    KvOp::Write(write(turn.client.into(), turn.nth + 1, update))
}

fn operate(turn: &Turn<'_, Kv>, servers: &[Addr], dispensable: &[Addr]) -> KvOp {
    let spare = *turn.one_of(3, &SPARES);
    match turn.draw.again(4).below(12) {
        0..2 => KvOp::Change(Change::AddLearner(spare)),
        2..4 => KvOp::Change(Change::Promote(spare)),
        4..6 => KvOp::Change(Change::AddVoter(spare)),
        6 => KvOp::Change(Change::Remove(*turn.one_of(5, dispensable))),
        7..9 => KvOp::Transfer(spare),
        _ => KvOp::Transfer(*turn.one_of(5, servers)),
    }
}
