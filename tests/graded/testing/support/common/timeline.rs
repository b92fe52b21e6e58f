//! The timing of a made-up history: who calls when, and for how long.

use super::drawing::CLIENTS;
use dist_testing::{Call, Op, Outcome};
use sim::Draw;

/// Random numbers from a seed. The learner's `Dice` won't do, because a learner could edit them.
pub struct Rolls {
    seed: u64,
    count: u64,
}

impl Rolls {
    pub fn new(seed: u64) -> Self {
        Rolls { seed, count: 0 }
    }

    pub fn below(&mut self, n: u64) -> u64 {
        self.count += 1;
        Draw::new(self.seed, self.count).below(n)
    }
}

/// The time in which a client waits for one call.
#[derive(Clone, Copy)]
pub struct Bar {
    pub client: u32,
    pub start: u64,
    pub end: u64,
}

impl Bar {
    pub fn call(self, op: Op, outcome: Outcome) -> Call {
        Call { client: self.client, op, start: self.start, outcome }
    }
}

/// `length` bars in the order they start. One client's bars never overlap.
pub fn timeline(length: u64, rolls: &mut Rolls) -> Vec<Bar> {
    let mut bars: Vec<Bar> = Vec::new();
    // For each client, the index of the bar that hasn't ended yet.
    let mut waiting = [None::<usize>; CLIENTS.len()];
    for now in 0.. {
        let is_complete = bars.len() as u64 == length;
        if is_complete && waiting.iter().all(Option::is_none) {
            break;
        }
        // Staying with one client for a while gives more calls that don't overlap.
        let client = match bars.last() {
            Some(last) if rolls.below(2) == 0 => last.client as usize,
            _ => rolls.below(CLIENTS.len() as u64) as usize,
        };
        if let Some(index) = waiting[client].take() {
            bars[index].end = now;
        } else if !is_complete {
            waiting[client] = Some(bars.len());
            bars.push(Bar { client: client as u32, start: now, end: now });
        }
    }
    bars
}
