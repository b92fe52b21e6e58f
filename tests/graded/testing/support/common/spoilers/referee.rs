//! **Spoilers: this file knows which responses are wrong, which is what stages 1 and 3 ask you.**
//!
//! The tests need their own opinion of a history. Otherwise, a checker could earn points by
//! objecting to a broken board's runs without finding anything wrong in them.
//!
//! It only reads fields and matches patterns, so a learner's trait implementations can't sway it.

use dist_testing::{Call, Job, Op, Outcome};
use sim::internal::Map;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Promise {
    NoPhantom,
    NoComeback,
    NoLoss,
    /// Everything that the users expect of `Claim`.
    Claims,
}

pub const OF_LISTS: &[Promise] = &[Promise::NoPhantom, Promise::NoComeback, Promise::NoLoss];
pub const ALL: &[Promise] =
    &[Promise::NoPhantom, Promise::NoComeback, Promise::NoLoss, Promise::Claims];

const NEVER: u64 = u64::MAX;

/// The stretch of time in which something first happened. Either end can be [`NEVER`].
#[derive(Clone, Copy)]
struct Window {
    opens: u64,
    closes: u64,
}

impl Default for Window {
    fn default() -> Self {
        Window { opens: NEVER, closes: NEVER }
    }
}

/// What a history says about one job.
#[derive(Clone, Default)]
struct Life {
    added: Window,
    finished: Window,
    /// For each claim: its client, its start, and whether it was granted.
    claims: Vec<(u32, u64, bool)>,
}

/// The indexes of the calls whose responses break one of these promises.
pub fn wrong_calls(history: &[Call], promises: &[Promise]) -> Vec<usize> {
    let lives = lives(history);
    let is_wrong = |call: &Call| {
        let is_broken = |promise| lives.iter().any(|(job, life)| life.breaks(promise, *job, call));
        promises.iter().copied().any(is_broken)
    };
    (0..history.len()).filter(|&index| is_wrong(&history[index])).collect()
}

fn lives(history: &[Call]) -> Map<Job, Life> {
    let mut lives: Map<Job, Life> = Map::new();
    for call in history {
        match (call.op, &call.outcome) {
            (Op::Add(job), _) => lives.entry(job).or_default().added.include(call),
            (Op::Finish(job), _) => lives.entry(job).or_default().finished.include(call),
            (Op::Claim(job), outcome) => {
                let claim = (call.client, call.start, matches!(outcome, Outcome::Done { .. }));
                lives.entry(job).or_default().claims.push(claim);
            }
            (Op::List, Outcome::Listed { jobs, .. }) => {
                for &job in jobs {
                    lives.entry(job).or_default();
                }
            }
            (Op::List, _) => {}
        }
    }
    lives
}

impl Window {
    fn include(&mut self, call: &Call) {
        match call.outcome {
            Outcome::Rejected { .. } => return,
            Outcome::Done { end } => self.closes = self.closes.min(end),
            _ => {}
        }
        self.opens = self.opens.min(call.start);
    }
}

impl Life {
    /// Whether what this call's response says about the job breaks the promise.
    fn breaks(&self, promise: Promise, job: Job, call: &Call) -> bool {
        let (says_open, end) = match (call.op, &call.outcome) {
            (Op::List, Outcome::Listed { jobs, end }) => (jobs.contains(&job), *end),
            (Op::Claim(it), Outcome::Done { end }) if it == job => (true, *end),
            (Op::Claim(it), Outcome::Rejected { end }) if it == job => (false, *end),
            _ => return false,
        };
        let too_early = says_open && end < self.added.opens;
        let too_late = says_open && self.finished.closes < call.start;
        let is_lost = !says_open && self.added.closes < call.start && end < self.finished.opens;
        let mut rivals = self.claims.iter().filter(|(client, ..)| *client != call.client);
        match (promise, call.op) {
            (Promise::NoPhantom, Op::List) => too_early,
            (Promise::NoComeback, Op::List) => too_late,
            (Promise::NoLoss, Op::List) => is_lost,
            (Promise::Claims, Op::Claim(_)) if says_open => {
                too_early || too_late || rivals.any(|&(_, _, is_granted)| is_granted)
            }
            (Promise::Claims, Op::Claim(_)) => is_lost && rivals.all(|&(_, start, _)| end < start),
            _ => false,
        }
    }
}
