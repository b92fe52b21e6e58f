use super::durable::same_batch;
use dist_message_log::{Batch, Cast, LeaderEpoch, Offset, View};
use node::Addr;
use sim::internal::Map;
use sim::{Checker, Step, Violation};

/// Checks **E-I2 LogMatching** of `invariants.md`.
/// Whenever the end of a log changes, compares that log with all others.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct LogMatching {
    /// Where each log ended when it was compared, and the epoch of its last batch.
    ends: Map<Addr, (Offset, LeaderEpoch)>,
}

impl Checker<Cast> for LogMatching {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let Some(View::Replica(changed)) = step.stepped() else { return Ok(()) };
        let Some(last) = changed.log.last() else {
            self.ends.remove(&step.node);
            return Ok(());
        };
        let end = (last.next_offset(), last.leader_epoch());
        if self.ends.insert(step.node, end) == Some(end) {
            return Ok(());
        }
        for (addr, view) in step.views() {
            let View::Replica(other) = view else { continue };
            if let Some((common, different)) = conflict(&changed.log, &other.log) {
                let message = format!(
                    "{} and {addr} both have a record from epoch {} at offset {}, but different records at offset {}",
                    step.node,
                    common.leader_epoch(),
                    common.base_offset(),
                    different.base_offset()
                );
                return Err(Violation::new("E-I2 LogMatching", message).at([step.node, addr]));
            }
        }
        Ok(())
    }
}

/// Finds the last batch with the same offset and epoch in both logs. If the logs differ up to that
/// point, returns it along with a batch that differs.
fn conflict<'a>(a: &'a [Batch], b: &'a [Batch]) -> Option<(&'a Batch, &'a Batch)> {
    // The logs may have deleted prefixes of different lengths.
    let start = a.first()?.base_offset().max(b.first()?.base_offset());
    let rest = |log: &'a [Batch]| &log[log.partition_point(|one| one.base_offset() < start)..];
    let (a, b) = (rest(a), rest(b));
    let place = |batch: &Batch| (batch.base_offset(), batch.leader_epoch());
    let last = a.iter().zip(b).rposition(|(a, b)| place(a) == place(b))?;
    let different = (0..=last).find(|i| !same_batch(&a[*i], &b[*i]))?;
    Some((&a[last], &a[different]))
}
