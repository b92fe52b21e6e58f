use super::Compare;
use super::invariants::{changed, handled, views};
use dist_raft::{Kv, KvRet, Msg};
use node::Addr;
use sim::internal::Map;
use sim::{Call, Checker, Event, Step, Test, Violation};
use std::cell::Cell;

/// Totals of what happened in a test's completed random runs.
#[derive(Clone, Copy, Default, Debug)]
pub struct Deeds {
    /// The number of runs.
    pub runs: u64,
    /// Runs that ended with a leader.
    pub led: u64,
    /// Terms that had a leader.
    pub elections: u64,
    /// Committed entries.
    pub commits: u64,
    /// Writes that were applied and answered.
    pub writes: u64,
    /// Reads that were answered with a value.
    pub reads: u64,
    /// Snapshots that followers have installed.
    pub installs: u64,
    /// Times that a log was shortened.
    pub compactions: u64,
    /// Completed membership changes.
    pub changes: u64,
    /// Completed leadership transfers.
    pub transfers: u64,
}

thread_local! {
    static SEEN: Cell<Deeds> = const { Cell::new(Deeds {
        runs: 0, led: 0, elections: 0, commits: 0, writes: 0, reads: 0, installs: 0, compactions: 0,
        changes: 0, transfers: 0,
    }) };
}

/// Counts what happens in random runs of stores, because a run in which nothing happens proves
/// nothing. It never fails an individual run.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Busy {
    snapshots: Map<Addr, u64>,
    terms: Map<u64, Addr>,
    installs: u64,
    compactions: u64,
}

impl Busy {
    /// Resets the totals, and returns a new checker.
    pub fn new() -> Self {
        SEEN.set(Deeds::default());
        Busy::default()
    }
    /// Fails the test unless every run since [`Busy::new`] ended with a leader, and enough happened
    /// in them. `least` is the minimum per 100 runs. It's about half of what correct solutions
    /// reach, so that they don't fail by chance.
    #[track_caller]
    pub fn check(t: &mut Test, least: Deeds) {
        let seen = SEEN.get();
        t.same(seen.led, seen.runs, "the number of runs that end with a leader");
        // A replay only has one run, and shrinking removes client requests.
        if seen.runs < 50 {
            return;
        }
        let pairs = [
            ("elections", seen.elections, least.elections),
            ("commits", seen.commits, least.commits),
            ("writes", seen.writes, least.writes),
            ("reads", seen.reads, least.reads),
            ("snapshots installed by followers", seen.installs, least.installs),
            ("shortened logs", seen.compactions, least.compactions),
            ("membership changes", seen.changes, least.changes),
            ("leadership transfers", seen.transfers, least.transfers),
        ];
        for (what, count, least) in pairs {
            let message = format!(
                "only {count} {what} in {} runs, which is too few to test anything",
                seen.runs
            );
            t.check(count * 100 >= least * seen.runs, message);
        }
    }
}

impl Checker<Kv> for Busy {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Kv>) -> Result<(), Violation> {
        if matches!(step.event, Event::Boot | Event::Crash) {
            self.snapshots.remove(&step.node);
        }
        let Some(view) = changed(step) else {
            return Ok(());
        };
        if view.leads() {
            self.terms.entry(view.current_term.0).or_insert(step.node);
        }
        let now = view.snapshot_index.0;
        let before = self.snapshots.insert(step.node, now);
        if before.is_some_and(|before| before < now) {
            let taken = matches!(handled(step), Some((_, Msg::InstallSnapshot(_))));
            self.installs += u64::from(taken);
            self.compactions += 1;
        }
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Kv>) -> Result<(), Violation> {
        let mut seen = SEEN.get();
        let told = |which: fn(&KvRet) -> bool| {
            let answers = step.calls().iter().filter_map(Call::answer);
            answers.filter(|ret| which(ret)).count() as u64
        };
        seen.runs += 1;
        seen.led += u64::from(views(step).any(|(_, view)| view.leads()));
        seen.elections += self.terms.len() as u64;
        let most = views(step).map(|(_, view)| view.commit_index.0).max();
        seen.commits += most.unwrap_or(0);
        seen.writes += told(|ret| matches!(ret, KvRet::Done(_)));
        seen.reads += told(|ret| matches!(ret, KvRet::Value(_)));
        seen.installs += self.installs;
        seen.compactions += self.compactions;
        seen.changes += told(|ret| matches!(ret, KvRet::Changed));
        seen.transfers += told(|ret| matches!(ret, KvRet::Transferred));
        SEEN.set(seen);
        Ok(())
    }
}
