use super::Compare;
use super::invariants::views;
use dist_raft::{Msg, View};
use node::Node;
use sim::{Checker, Step, Test, Violation};
use std::cell::Cell;

thread_local! {
    /// The numbers of completed runs, of runs that ended with a leader, and of committed entries.
    static SEEN: Cell<(u64, u64, u64)> = const { Cell::new((0, 0, 0)) };
}

/// Counts the random runs that end with a leader, and their committed entries, because a run in
/// which nothing happens proves nothing. It never fails an individual run.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Lively;

impl Lively {
    /// Resets the totals, and returns a new checker.
    pub fn new() -> Self {
        SEEN.set((0, 0, 0));
        Lively
    }
    /// Fails the test unless every run since [`Lively::new`] ended with a leader, and they
    /// committed at least `commits` entries on average.
    #[track_caller]
    pub fn check(t: &mut Test, commits: u64) {
        let (runs, led, committed) = SEEN.get();
        t.same(led, runs, "the number of runs that end with a leader");
        // A replay only has one run, and shrinking removes client requests.
        if runs >= 50 {
            t.check(
                committed >= commits * runs,
                format!(
                    "only {committed} entries were committed in {runs} runs, which is too few to \
                     test anything"
                ),
            );
        }
    }
}

impl<N: Node<Msg = Msg, View: AsRef<View>>> Checker<N> for Lively {
    fn after(&mut self, _step: &Step<'_, N>) -> Result<(), Violation> {
        Ok(())
    }
    fn at_end(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        let (runs, led, committed) = SEEN.get();
        let leads = u64::from(views(step).any(|(_, view)| view.leads()));
        let most = views(step).map(|(_, view)| view.commit_index.0).max();
        SEEN.set((runs + 1, led + leads, committed + most.unwrap_or(0)));
        Ok(())
    }
}
