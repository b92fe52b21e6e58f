//! The search beside the simulator's explorer, which leaves out much less.

use super::nodes::Shown;
use super::{Budget, Search};
use crate::support::{self, CONTROLLER, brokers::start, produce_fast};
use dist_message_log::{Batch, Cast, LeaderEpoch, Op, View};
use node::Addr;
use sim::explore::{self, Scope};
use sim::{Checker, Step, Test, Violation};
use std::cell::RefCell;
use std::collections::BTreeSet;

/// What a broker shows: whether it leads, its epoch, the epochs of its records, and how many are committed.
type Look = (bool, LeaderEpoch, Vec<LeaderEpoch>, usize);

thread_local! {
    /// What [`Looks`] has seen.
    static SEEN: RefCell<BTreeSet<Vec<Look>>> = RefCell::default();
}

/// Writes down what so many brokers show together, whenever all of them are registered.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Looks(usize);

impl Checker<Cast> for Looks {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let looks = step.views().filter_map(|(_, view)| match view {
            View::Replica(view) if view.leader.is_some() => {
                let epochs = view.log.iter().map(Batch::leader_epoch).collect();
                Some((view.leads, view.leader_epoch, epochs, view.high_watermark.0 as usize))
            }
            _ => None,
        });
        let looks: Vec<Look> = looks.collect();
        if looks.len() == self.0 {
            SEEN.with_borrow_mut(|seen| seen.insert(looks));
        }
        Ok(())
    }
}

/// Checks that the search sees whatever the explorer sees of these brokers, with these elections in order. The scope must
/// be small. Each of the first `budget.records` brokers is asked to append a record.
pub fn misses_nothing(t: &mut Test, brokers: &[Addr], elections: &[Addr], budget: Budget) {
    let scene = support::brokers(4, 1, brokers);
    let mut searched = BTreeSet::new();
    let mut visit = |all: &[&Shown]| {
        let look = |one: &&Shown| {
            let epochs = one.log.iter().map(|(epoch, _)| *epoch).collect();
            (one.leads, one.epoch, epochs, one.committed)
        };
        searched.insert(all.iter().map(look).collect::<Vec<Look>>());
    };
    Search::new(&scene, 0, budget, &mut visit).run();
    let crashes = explore::Budget { crashes: budget.crashes, ..Default::default() };
    let elections = elections.iter().map(|broker| (CONTROLLER, Op::Elect(*broker)));
    let scope = Scope::new().client(elections).budget(crashes).only_timers(|_, _| false);
    let asked = brokers.iter().take(budget.records.into());
    let scope = asked.fold(scope, |scope, one| scope.client([(*one, produce_fast("pay"))]));
    t.script(&scene, Looks(brokers.len()), |w| {
        start(w);
        SEEN.take();
        w.explore(&scope);
    });
    let explored = SEEN.take();
    t.check(!explored.is_empty(), "the explorer has seen no state");
    let missed = explored.difference(&searched).next();
    t.check(
        missed.is_none(),
        format!("the search misses a state that the explorer sees: {missed:?}"),
    );
}
