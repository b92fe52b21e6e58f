use cache::{Cast, Key, Op, Ret, Version, View};
use node::{Addr, OpId};
use sim::internal::Map;
use sim::{Checker, Event, SimTime, Step, Violation};
use std::time::Duration;

/// Checks **C-I1 BoundedStaleness** of `invariants.md`.
/// Notes the oldest allowed version when a read begins, and compares the answer with it.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct BoundedStaleness {
    bound: Duration,
    /// When each version was committed, by row, in order.
    commits: Map<Key, Vec<(SimTime, Version)>>,
    /// For each read: the row, the oldest version that it may return, and whether it accepts a
    /// stale value.
    reading: Map<OpId, (Key, Version, bool)>,
}

impl BoundedStaleness {
    /// Creates a checker for servers that trust their copies for `trust`, and whose clocks are slow
    /// by at most `drift_ppm`.
    pub fn new(trust: Duration, drift_ppm: u32) -> Self {
        BoundedStaleness {
            bound: trust * 1_000_000 / (1_000_000 - drift_ppm),
            commits: Map::new(),
            reading: Map::new(),
        }
    }

    /// Returns the oldest version that a read may return: the one that was current `bound` before
    /// `now`.
    fn least(&self, now: SimTime, key: &Key) -> Version {
        let commits = self.commits.get(key).into_iter().flatten();
        let old = commits.take_while(|(at, _)| *at + self.bound < now);
        old.last().map(|(_, version)| *version).unwrap_or_default()
    }

    fn told(&mut self, step: &Step<'_, Cast>, id: OpId, ret: Ret) -> Result<(), Violation> {
        let Some((key, least, stale_ok)) = self.reading.remove(&id) else {
            return Ok(());
        };
        let text = match ret {
            Ret::Row(version) if version < least => format!(
                "{} got {version} of {key:?}, which had been replaced more than {} ms before its request",
                step.node,
                self.bound.as_millis()
            ),
            Ret::Stale(version) if !stale_ok => {
                format!(
                    "{} got the stale value {version} of {key:?}, but needs the current row",
                    step.node
                )
            }
            _ => return Ok(()),
        };
        Err(Violation::new("C-I1 BoundedStaleness", text).at([step.node]))
    }
}

impl Checker<Cast> for BoundedStaleness {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        if let Some(View::Database(database)) = step.stepped() {
            for (key, version) in &database.rows {
                let commits = self.commits.entry(key.clone()).or_default();
                if commits.last().is_none_or(|(_, last)| last < version) {
                    commits.push((step.now, *version));
                }
            }
        }
        match step.event {
            Event::Op { id, op: Op::Read { key, stale_ok } } => {
                let least = self.least(step.now, key);
                self.reading.insert(id, (key.clone(), least, *stale_ok));
                Ok(())
            }
            Event::Ret { id, ret, .. } => self.told(step, id, *ret),
            _ => Ok(()),
        }
    }
}
