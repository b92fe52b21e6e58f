use dist_message_log::{Cast, ProducerEpoch, ProducerId, Sequence, View};
use sim::internal::Map;
use sim::{Checker, Step, Violation};

/// Checks **E-I5 OnceAppend** and **E-I4 Dense** of `invariants.md`.
/// Walks through a log, and compares each sequence number with the next one of its producer epoch.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct Dense;

impl Checker<Cast> for Dense {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let Some(View::Replica(broker)) = step.stepped() else { return Ok(()) };
        let mut next: Map<(ProducerId, ProducerEpoch), Sequence> = Map::new();
        for batch in broker.log.iter() {
            let Some(stamp) = batch.stamp() else { continue };
            let run = (stamp.id, stamp.epoch);
            let wanted = next.get(&run).copied().unwrap_or_default();
            if stamp.sequence != wanted {
                let twice = stamp.sequence < wanted;
                let (invariant, what) = match twice {
                    true => ("E-I5 OnceAppend", "the log has these records twice"),
                    false => ("E-I4 Dense", "earlier records are missing"),
                };
                let text = format!(
                    "{}: {batch:?} starts at sequence number {}, but {} should be next: {what}",
                    step.node, stamp.sequence.0, wanted.0
                );
                return Err(Violation::new(invariant, text).at([step.node]));
            }
            next.insert(run, Sequence(stamp.sequence.0 + batch.record_count()));
        }
        Ok(())
    }
}
