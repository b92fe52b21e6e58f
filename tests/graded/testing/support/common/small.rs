//! Small random histories. They cover the ways in which a few calls can overlap much more densely
//! than real runs do, and a checker's mistake is easy to see in one.

use super::timeline::{Rolls, timeline};
use dist_testing::{Call, Op, Outcome};

const MOST_CALLS: u64 = 6;
const PER_LENGTH: u64 = 2_000;

/// The same histories every time, shortest first. They're about jobs 0 and 1, and their responses
/// are random, so many of them break a promise.
pub fn histories(with_claims: bool) -> impl Iterator<Item = Vec<Call>> {
    (0..MOST_CALLS * PER_LENGTH).map(move |seed| history(seed, 1 + seed / PER_LENGTH, with_claims))
}

pub fn history(seed: u64, length: u64, with_claims: bool) -> Vec<Call> {
    let mut rolls = Rolls::new(seed);
    let bars = timeline(length, &mut rolls);
    let calls = bars.into_iter().map(|bar| {
        let op = op(with_claims, &mut rolls);
        bar.call(op, outcome(op, bar.end, &mut rolls))
    });
    calls.collect()
}

fn op(with_claims: bool, rolls: &mut Rolls) -> Op {
    let job = if rolls.below(4) == 0 { 0 } else { 1 };
    match rolls.below(if with_claims { 9 } else { 5 }) {
        0 | 1 => Op::Add(job),
        2 => Op::Finish(job),
        3 | 4 => Op::List,
        _ => Op::Claim(job),
    }
}

fn outcome(op: Op, end: u64, rolls: &mut Rolls) -> Outcome {
    match (op, rolls.below(6)) {
        (_, 0) => Outcome::Unknown,
        (Op::List, _) => {
            let lists: [&[u32]; 6] = [&[], &[], &[1], &[1], &[0], &[0, 1]];
            Outcome::Listed { jobs: lists[rolls.below(6) as usize].to_vec(), end }
        }
        (Op::Add(_), 1) | (Op::Claim(_), 1 | 2) => Outcome::Rejected { end },
        _ => Outcome::Done { end },
    }
}
