//! Tracks the batches that must survive a change of leader. [`super::Committed`] and
//! [`super::NoUnread`] decide which batches those are.

use dist_message_log::{Batch, Cast, LeaderEpoch, Offset, ReplicaView, View};
use sim::internal::{Map, Set};
use sim::{Step, Violation};

/// Batches that every later leader must have.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Durable {
    /// The batches by offset, each with the epoch of the leader that exposed it.
    batches: Map<Offset, (LeaderEpoch, Batch)>,
    /// The epochs whose leaders have passed the check. A leader doesn't truncate its log, so we
    /// only check it again when `batches` grows.
    complete: Set<LeaderEpoch>,
}

/// The wording of a violation.
#[derive(Clone, Copy)]
pub struct Why {
    pub invariant: &'static str,
    /// What happened to the batches, such as `committed`.
    pub done: &'static str,
}

impl Durable {
    /// Records batches that were exposed by the leader that just took a step.
    pub fn add<'b>(
        &mut self,
        step: &Step<'_, Cast>,
        why: Why,
        batches: impl Iterator<Item = &'b Batch>,
    ) -> Result<(), Violation> {
        let Some(View::Replica(leader)) = step.stepped() else { return Ok(()) };
        for batch in batches {
            let new = || (leader.leader_epoch, batch.clone());
            let offset = batch.base_offset();
            let (epoch, known) = self.batches.entry(offset).or_insert_with(|| {
                self.complete.clear();
                new()
            });
            if !same_batch(known, batch) {
                let Why { invariant, done } = why;
                let message = format!(
                    "two records were {done} at offset {offset}: {} in epoch {epoch}, and {} in epoch {}",
                    text(known),
                    text(batch),
                    leader.leader_epoch
                );
                return Err(Violation::new(invariant, message).at([step.node]));
            }
        }
        Ok(())
    }

    /// Fails if the leader of a later epoch is missing one of the batches.
    pub fn demand(&mut self, step: &Step<'_, Cast>, why: Why) -> Result<(), Violation> {
        for (addr, view) in step.views() {
            let View::Replica(leader) = view else { continue };
            if !leader.leads || self.complete.contains(&leader.leader_epoch) {
                continue;
            }
            if let Some((epoch, batch)) = self.missing(leader) {
                let Why { invariant, done } = why;
                let message = format!(
                    "{} was {done} at offset {} in epoch {epoch}, but {addr}, which leads epoch {}, does not have it",
                    text(batch),
                    batch.base_offset(),
                    leader.leader_epoch
                );
                return Err(Violation::new(invariant, message).at([addr]));
            }
            self.complete.insert(leader.leader_epoch);
        }
        Ok(())
    }

    fn missing(&self, leader: &ReplicaView) -> Option<&(LeaderEpoch, Batch)> {
        let earlier = self.batches.starting_at(&leader.log_start).map(|(_, shown)| shown);
        let mut earlier = earlier.filter(|(epoch, _)| *epoch < leader.leader_epoch);
        earlier.find(|(_, batch)| {
            let place = leader.log.binary_search_by_key(&batch.base_offset(), Batch::base_offset);
            place.map_or(true, |place| !same_batch(&leader.log[place], batch))
        })
    }
}

/// Returns true if two batches have the same records, offset and epoch.
pub fn same_batch(a: &Batch, b: &Batch) -> bool {
    std::ptr::eq(a.bytes(), b.bytes()) || a.bytes() == b.bytes()
}

fn text(batch: &Batch) -> String {
    let values = batch.records().unwrap_or_default().into_iter().filter_map(|r| r.value);
    let values: Vec<_> = values.map(|value| value.to_string()).collect();
    values.join(", ")
}
