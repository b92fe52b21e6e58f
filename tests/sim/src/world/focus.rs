//! [`Focus`]: chooses the events of a long run that a reader needs to understand its violation.
//!
//! In a replicated system, nearly every event has some causal path to the wrong answer. So the handlers are ranked, and shown in
//! this order while there is room:
//!
//! 1. the operations that contradict each other, and all faults of machines and links;
//! 2. the chain of messages that has led to each of their answers, and the last messages that the node of the wrong answer stored;
//! 3. the handlers next to a fault: around a lost, late or copied message, before a crash, and after a restart;
//! 4. the chain of messages that each of these operations has started, those that write first;
//! 5. the other handlers with a causal path to the violation, those of a rare kind first. Periodic ones are left out.

mod steps;

use crate::call::Call;
use crate::runs::Failure;
use crate::scenario::Scenario;
use crate::small::{Map, Set};
use crate::sort;
use crate::time::{SimTime, micros};
use crate::trace::Kind;
use crate::world::lines::Line;
use node::{Node, OpId};
use steps::Steps;

/// The number of events that a focused trace aims at. The first rank is always shown.
const EVENTS: usize = 60;
/// The number of messages that are followed from an operation or back from its answer.
const DEPTH: usize = 4;

/// What a focused trace is about.
pub(super) struct Focus {
    /// The calls to show, the latest first.
    calls: Vec<u64>,
    /// The trace ends at this time, in microseconds.
    until: u64,
    /// A message that takes longer than this is late.
    longest_delay: u64,
}

impl Focus {
    pub(super) fn of<N: Node>(
        scenario: &Scenario<N>,
        calls: &[Call<N::Op, N::Ret>],
        failure: &Failure,
    ) -> Focus {
        let mut tries = Vec::with_capacity(calls.len());
        for call in calls {
            tries.push((call.id, call.retry_of.unwrap_or(call.id), call.asked));
        }
        Focus::of_tries(&tries, failure, micros(scenario.delay.end))
    }

    /// `calls` has the id of each call, the id of its first try, and the time at which it was asked.
    fn of_tries(calls: &[(OpId, OpId, SimTime)], failure: &Failure, longest_delay: u64) -> Focus {
        let named = |id: &OpId| calls.get(id.number() as usize).map(|(_, first, _)| *first);
        let mut shown = Vec::new();
        for first in failure.violation.calls.iter().filter_map(named) {
            let tries = calls
                .iter()
                .filter(|(_, of, asked)| *of == first && *asked <= failure.at);
            let tries: Vec<u64> = tries.map(|(id, ..)| id.number()).collect();
            // The first try and the last two.
            shown.extend(tries.first().into_iter().chain(tries.iter().rev().take(2)));
        }
        sort::by_key(&mut shown, |id: &u64| !id);
        shown.dedup();
        Focus {
            calls: shown,
            until: failure.at.as_micros(),
            longest_delay,
        }
    }

    /// The lines to show.
    pub(super) fn select(&self, mut lines: Vec<Line>) -> Vec<Line> {
        lines.retain(|line| line.event.t <= self.until);
        if lines.len() <= EVENTS {
            return lines;
        }
        let steps = Steps::of(&lines, self.longest_delay);
        let asked: Vec<usize> = self.steps_of_calls(&steps, Kind::Op);
        let mut answered: Vec<usize> = self.steps_of_calls(&steps, Kind::Ret);
        // A violation that a checker saw at once, or a panic, is in the last step.
        answered.extend(steps.last_at(self.until).filter(|_| answered.is_empty()));
        let mut chosen: Set<usize> = asked.iter().chain(&answered).copied().collect();
        chosen.extend(steps.faults());
        let causes = answered
            .iter()
            .flat_map(|step| steps.causes(*step).take(DEPTH));
        let mut effects: Vec<_> = asked
            .iter()
            .map(|step| steps.effects(*step, DEPTH))
            .collect();
        sort::by_key(&mut effects, |chain| {
            u64::from(!chain.iter().any(|step| steps.writes(*step)))
        });
        let sources = answered.first().map(|step| steps.sources(*step));
        let ranked = causes
            .chain(sources.into_iter().flatten())
            .chain(steps.near_faults())
            .chain(effects.into_iter().flatten());
        let ends: Vec<usize> = answered.iter().chain(&asked).copied().collect();
        let mut refused = 0;
        for step in ranked.chain(steps.rarest_before(&ends)) {
            if chosen.insert(step) && steps.lines(&chosen).len() > EVENTS {
                chosen.remove(&step);
                refused += 1;
                if refused == EVENTS {
                    break;
                }
            }
        }
        let shown = steps.lines(&chosen);
        keep(lines, &shown)
    }

    fn steps_of_calls(&self, steps: &Steps<'_>, kind: Kind) -> Vec<usize> {
        let step = |id: &u64| steps.of_call(kind, *id);
        self.calls.iter().filter_map(step).collect()
    }
}

/// The lines at the indices `shown`. Changes of a view in the omitted lines appear at the node's next handler.
fn keep(lines: Vec<Line>, shown: &Set<usize>) -> Vec<Line> {
    let mut missed: Map<u32, Line> = Map::new();
    let mut kept = Vec::new();
    for (place, mut line) in lines.into_iter().enumerate() {
        let begins = matches!(
            line.event.k,
            Kind::Recv | Kind::Timer | Kind::Op | Kind::Up | Kind::Crash
        );
        if begins && let Some(earlier) = missed.remove(&line.event.n) {
            if line.event.k != Kind::Crash {
                let own = std::mem::replace(&mut line.event.s, earlier.event.s);
                line.event.s.extend(own);
            }
            line.event.b = line.event.b.or(earlier.event.b);
        }
        if shown.contains(&place) {
            kept.push(line);
        } else if begins {
            missed.insert(line.event.n, line);
        }
    }
    kept
}
