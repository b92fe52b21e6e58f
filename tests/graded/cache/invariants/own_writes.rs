use cache::{Cast, Key, Op, Ret, Version};
use node::{Addr, OpId};
use sim::internal::Map;
use sim::{Checker, Event, Step, Violation};

/// Checks **C-I1 OwnWrites** of `invariants.md`.
/// Notes the frontend's last confirmed write when a read begins, and compares the answer with it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct OwnWrites {
    writing: Map<OpId, Key>,
    /// The newest version that each frontend has confirmed.
    confirmed: Map<(Addr, Key), Version>,
    /// For each read: the oldest version that it may return, and whether it accepts a stale value.
    reading: Map<OpId, (Version, bool)>,
}

impl Checker<Cast> for OwnWrites {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        match step.event {
            Event::Op { id, op: Op::Write { key } } => {
                self.writing.insert(id, key.clone());
            }
            Event::Op { id, op: Op::Read { key, stale_ok } } => {
                let least = self.confirmed.get(&(step.node, key.clone())).copied();
                self.reading.insert(id, (least.unwrap_or_default(), *stale_ok));
            }
            Event::Ret { id, ret, .. } => return self.told(step.node, id, *ret),
            _ => {}
        }
        Ok(())
    }
}

impl OwnWrites {
    fn told(&mut self, node: Addr, id: OpId, ret: Ret) -> Result<(), Violation> {
        if let (Ret::Written(version), Some(key)) = (ret, self.writing.remove(&id)) {
            let confirmed = self.confirmed.entry((node, key)).or_default();
            *confirmed = version.max(*confirmed);
        }
        let Some((least, stale_ok)) = self.reading.remove(&id) else {
            return Ok(());
        };
        let text = match ret {
            Ret::Row(version) if version < least => {
                format!(
                    "{node} confirmed the write of {least}, but a later read there returned {version}"
                )
            }
            Ret::Stale(version) if !stale_ok => {
                format!(
                    "{node} returned the stale value {version} to a reader that needs the current row"
                )
            }
            _ => return Ok(()),
        };
        Err(Violation::new("C-I1 OwnWrites", text).at([node]))
    }
}
