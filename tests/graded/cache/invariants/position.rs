use cache::{Cast, Key, Version, View};
use sim::{Checker, Step, Violation};

/// Checks **C-I1 Position** of `invariants.md`.
///
/// This is checked after every event and needs no clock, so the explorer can check it in all orders
/// of events.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct PositionTruth {
    /// The key of each write, and a position that its commit comes before. The exact position may
    /// be unknown: a database has no view while it waits for a slow disk, and then several commits
    /// appear together.
    log: Vec<(Key, u64)>,
}

impl PositionTruth {
    /// Returns how many writes of `key` are known to come before the position `place`.
    fn written(&self, key: &Key, place: u64) -> u64 {
        let before = self.log.iter().filter(|(k, end)| k == key && *end <= place);
        before.count() as u64
    }
}

impl Checker<Cast> for PositionTruth {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        match step.stepped() {
            Some(View::Database(database)) => {
                let end = database.rows.iter().map(|(_, version)| version.0).sum();
                for (key, version) in &database.rows {
                    let known = self.written(key, u64::MAX);
                    self.log.extend((known..version.0).map(|_| (key.clone(), end)));
                }
            }
            Some(View::Follower(server)) => {
                let Some(position) = server.position else { return Ok(()) };
                for copy in server.copies.iter().filter(|copy| !copy.stale) {
                    let row = Version(self.written(&copy.key, position.0));
                    if copy.version < row {
                        let text = format!(
                            "{} has seen the first {} commits, after which {:?} is {row}, but its valid copy is {}",
                            step.node, position.0, copy.key, copy.version
                        );
                        return Err(Violation::new("C-I1 Position", text).at([step.node]));
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }
}
