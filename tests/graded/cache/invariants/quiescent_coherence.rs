use cache::{Cast, Key, Op, View};
use node::{Addr, OpId};
use sim::internal::{Map, Set};
use sim::{Checker, Event, Step, Violation};

/// Checks **C-I1 QuiescentCoherence** of `invariants.md`.
///
/// A write is in progress from its call until it returns. Reads may be in progress at any point. A
/// frontend that crashed during a write may not have deleted the copy. Only stage 5 solves that, so
/// this checker skips such a row.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct QuiescentCoherence {
    writing: Map<OpId, (Addr, Key)>,
    broken_off: Set<Key>,
}

impl Checker<Cast> for QuiescentCoherence {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        match step.event {
            Event::Op { id, op: Op::Write { key } } => {
                self.writing.insert(id, (step.node, key.clone()));
            }
            Event::Ret { id, .. } => {
                self.writing.remove(&id);
            }
            Event::Crash => {
                let lost = self.writing.values().filter(|(addr, _)| *addr == step.node);
                self.broken_off.extend(lost.map(|(_, key)| key.clone()));
                self.writing.retain(|_, (addr, _)| *addr != step.node);
            }
            _ => {}
        }
        let database = step.views().find_map(|(addr, view)| match view {
            View::Database(database) => Some((addr, database)),
            _ => None,
        });
        let Some((database, truth)) = database else {
            return Ok(());
        };
        let quiet = |key: &Key| {
            !self.broken_off.contains(key) && self.writing.values().all(|(_, k)| k != key)
        };
        for (addr, view) in step.views() {
            let View::Server(server) = view else { continue };
            let valid = server.copies.iter().filter(|copy| !copy.stale && quiet(&copy.key));
            if let Some(copy) = valid.into_iter().find(|c| c.version != truth.row(&c.key)) {
                let (key, version, row) = (&copy.key, copy.version, truth.row(&copy.key));
                let text = format!(
                    "no write is in progress, but for the key `{key:?}` the cache has {version}, while the database has {row}"
                );
                let violation = Violation::new("C-I1 QuiescentCoherence", text);
                return Err(violation.at([addr, database]));
            }
        }
        Ok(())
    }
}
