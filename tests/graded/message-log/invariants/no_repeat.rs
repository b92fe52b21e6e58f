use dist_message_log::{Cast, Offset, Ret, TopicPartition};
use node::Addr;
use sim::internal::Map;
use sim::{Checker, Event, Step, Violation};

/// Checks **E-I13 NoNeedlessRepeat** of `invariants.md`. Reports any record that two polls return,
/// so only use it in runs that meet the invariant's condition.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct NoRepeat {
    handed: Map<(TopicPartition, Offset), Addr>,
}

impl Checker<Cast> for NoRepeat {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let Event::Ret { ret: Ret::Polled(records), .. } = step.event else {
            return Ok(());
        };
        for record in records {
            let (partition, offset) = (&record.partition, record.offset);
            let before = self.handed.insert((partition.clone(), offset), step.node);
            if let Some(before) = before {
                let message = format!(
                    "record {offset} of {partition} was handed to {before}, and again to {}",
                    step.node
                );
                let nodes = [before, step.node];
                return Err(Violation::new("E-I13 NoNeedlessRepeat", message).at(nodes));
            }
        }
        Ok(())
    }
}
