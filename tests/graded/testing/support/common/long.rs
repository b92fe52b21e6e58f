//! Long histories with at most one wrong response. They find a checker that stops early, forgets
//! old calls, or mixes up large IDs.

use super::timeline::{Bar, Rolls, timeline};
use dist_testing::{Call, Job, Op, Outcome};
use std::collections::{BTreeMap, BTreeSet};

const ORIGINALS: u64 = 24;
pub const COPIES: usize = 12;
/// A list merges what two servers know, so it can have more jobs than one server accepts.
const MOST_OPEN: usize = 20;

/// The same histories every time. Each correct one is followed by copies with one response changed.
pub fn histories(with_claims: bool) -> impl Iterator<Item = Vec<Call>> {
    (0..ORIGINALS).flat_map(move |seed| with_copies(seed, with_claims))
}

/// One correct history, followed by its changed copies.
pub fn with_copies(seed: u64, with_claims: bool) -> impl Iterator<Item = Vec<Call>> {
    let mut rolls = Rolls::new(seed);
    let original = correct(seed, with_claims, &mut rolls);
    let copies: Vec<_> = (0..COPIES).map(|_| changed(&original, &mut rolls)).collect();
    [original].into_iter().chain(copies)
}

/// A history of a board on one machine, where each call takes effect just as it ends.
fn correct(seed: u64, with_claims: bool, rolls: &mut Rolls) -> Vec<Call> {
    let ids: [fn(Job) -> Job; 3] = [|n| n, |n| n << 16, |n| Job::MAX - n];
    let id = ids[seed as usize % ids.len()];
    let timeouts = [0, 5, 30][rolls.below(3) as usize];
    let mut bars = timeline(if seed < ORIGINALS / 4 { 40 } else { 240 }, rolls);
    bars.sort_by_key(|bar| bar.end);
    let (mut board, mut history) = (Board::default(), Vec::new());
    for (nth, bar) in (0..).zip(bars) {
        // Most calls are about a recent job, and some go back to any of the older ones.
        let newest = nth / 5;
        let age = if rolls.below(4) == 0 { rolls.below(newest + 1) } else { rolls.below(3) };
        let job = id(newest.saturating_sub(age) as Job);
        let op = match rolls.below(if with_claims { 9 } else { 6 }) {
            0..3 => Op::Add(job),
            3 => Op::Finish(job),
            4 | 5 => Op::List,
            _ => Op::Claim(job),
        };
        let times_out = rolls.below(100) < timeouts;
        let outcome = match times_out && rolls.below(2) == 0 {
            true => Outcome::Unknown,
            false => board.carry_out(op, bar),
        };
        history.push(bar.call(op, if times_out { Outcome::Unknown } else { outcome }));
    }
    history.sort_by_key(|call| call.start);
    history
}

#[derive(Default)]
struct Board {
    added: BTreeSet<Job>,
    finished: BTreeSet<Job>,
    workers: BTreeMap<Job, u32>,
}

impl Board {
    fn carry_out(&mut self, op: Op, Bar { client, end, .. }: Bar) -> Outcome {
        let open = Vec::from_iter(self.added.difference(&self.finished).copied());
        match op {
            Op::List => return Outcome::Listed { jobs: open, end },
            Op::Add(_) if open.len() >= MOST_OPEN => return Outcome::Rejected { end },
            Op::Add(job) => _ = self.added.insert(job),
            Op::Finish(job) => _ = self.finished.insert(job),
            Op::Claim(job) => {
                if !open.contains(&job) || *self.workers.entry(job).or_insert(client) != client {
                    return Outcome::Rejected { end };
                }
            }
        }
        Outcome::Done { end }
    }
}

/// Returns a copy in which one list has an extra or a missing job, or one claim has the opposite
/// response.
fn changed(original: &[Call], rolls: &mut Rolls) -> Vec<Call> {
    let mut history = original.to_vec();
    let known = Vec::from_iter(original.iter().filter_map(job_of));
    let can_change = |call: &&mut Call| {
        matches!(call.op, Op::List | Op::Claim(_)) && call.outcome != Outcome::Unknown
    };
    let mut calls = Vec::from_iter(history.iter_mut().rev().filter(can_change));
    // Half of the changes come near the end.
    let reach = if rolls.below(2) == 0 { calls.len().min(4) } else { calls.len() };
    let outcome = &mut calls[rolls.below(reach as u64) as usize].outcome;
    match outcome {
        Outcome::Done { end } => *outcome = Outcome::Rejected { end: *end },
        Outcome::Rejected { end } => *outcome = Outcome::Done { end: *end },
        Outcome::Listed { jobs, .. } => {
            let job = known[rolls.below(known.len() as u64) as usize];
            match jobs.binary_search(&job) {
                Ok(place) => _ = jobs.remove(place),
                Err(place) => jobs.insert(place, job),
            }
        }
        Outcome::Unknown => {}
    }
    history
}

pub fn job_of(call: &Call) -> Option<Job> {
    match call.op {
        Op::Add(job) | Op::Finish(job) | Op::Claim(job) => Some(job),
        Op::List => None,
    }
}
