//! Small random histories. They cover the ways in which a few calls can overlap much more densely
//! than real runs do, and a checker's mistake is easy to see in one.

use super::drawing::CLIENTS;
use dist_testing::{Call, Op, Outcome};
use sim::Draw;

const MOST_CALLS: u64 = 6;
const PER_LENGTH: u64 = 2_000;

/// The same histories every time, shortest first. They're about jobs 1 and 2, and their responses
/// are random, so many of them break a promise.
pub fn histories(with_claims: bool) -> impl Iterator<Item = Vec<Call>> {
    (0..MOST_CALLS * PER_LENGTH).map(move |seed| {
        let mut rolls = 0;
        let mut below = |n: u64| {
            rolls += 1;
            Draw::new(seed, rolls).below(n)
        };
        history(1 + seed / PER_LENGTH, with_claims, &mut below)
    })
}

fn history(length: u64, with_claims: bool, below: &mut dyn FnMut(u64) -> u64) -> Vec<Call> {
    let mut history: Vec<Call> = Vec::new();
    // For each client, the index of the call that it's waiting for.
    let mut waiting = [None::<usize>; CLIENTS.len()];
    for now in 0.. {
        let is_complete = history.len() as u64 == length;
        if is_complete && waiting.iter().all(Option::is_none) {
            break;
        }
        // Staying with one client for a while gives more calls that don't overlap.
        let client = match history.last() {
            Some(last) if below(2) == 0 => last.client as usize,
            _ => below(CLIENTS.len() as u64) as usize,
        };
        if let Some(index) = waiting[client].take() {
            let call = &mut history[index];
            call.outcome = outcome(call.op, now, below);
        } else if !is_complete {
            waiting[client] = Some(history.len());
            let op = op(with_claims, below);
            history.push(Call { client: client as u32, op, start: now, outcome: Outcome::Unknown });
        }
    }
    history
}

fn op(with_claims: bool, below: &mut dyn FnMut(u64) -> u64) -> Op {
    let job = if below(4) == 0 { 2 } else { 1 };
    match below(if with_claims { 9 } else { 5 }) {
        0 | 1 => Op::Add(job),
        2 => Op::Finish(job),
        3 | 4 => Op::List,
        _ => Op::Claim(job),
    }
}

fn outcome(op: Op, end: u64, below: &mut dyn FnMut(u64) -> u64) -> Outcome {
    match (op, below(6)) {
        (_, 0) => Outcome::Unknown,
        (Op::List, _) => {
            let lists: [&[u32]; 6] = [&[], &[], &[1], &[1], &[2], &[1, 2]];
            Outcome::Listed { jobs: lists[below(6) as usize].to_vec(), end }
        }
        (Op::Add(_), 1) | (Op::Claim(_), 1 | 2) => Outcome::Rejected { end },
        _ => Outcome::Done { end },
    }
}
