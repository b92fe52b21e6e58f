use dist_message_log::{Cast, Offset, Op, Ret, TopicPartition, View};
use node::Addr;
use sim::internal::{Map, Set};
use sim::{Checker, Event, Step, Violation};

/// Checks **E-I7 ProcessedBeforeCommit** of `invariants.md`.
/// Counts a poll's records as processed once the application polls again or commits.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct ProcessedFirst {
    /// The records that each application has received and not yet processed.
    in_hand: Map<Addr, Vec<(TopicPartition, Offset)>>,
    /// Processed records that come after a gap, so `processed` doesn't cover them yet.
    apart: Set<(TopicPartition, Offset)>,
    /// All records before this offset are processed.
    processed: Map<TopicPartition, Offset>,
}

impl Checker<Cast> for ProcessedFirst {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        match step.event {
            Event::Ret { ret: Ret::Polled(records), .. } => {
                let records = records.iter().map(|r| (r.partition.clone(), r.offset));
                self.in_hand.entry(step.node).or_default().extend(records);
            }
            Event::Op { op: Op::Poll | Op::Commit, .. } => {
                self.apart.extend(self.in_hand.remove(&step.node).into_iter().flatten());
                self.join();
            }
            // The application crashes along with its member.
            Event::Crash => drop(self.in_hand.remove(&step.node)),
            _ => {}
        }
        let Some(View::Group(group)) = step.stepped() else { return Ok(()) };
        for (partition, offset) in &group.offsets {
            let processed = self.processed.get(partition).copied().unwrap_or_default();
            if *offset > processed {
                let message = format!(
                    "{partition} is committed up to {offset}, but record {processed} was not processed"
                );
                return Err(Violation::new("E-I7 ProcessedBeforeCommit", message).at([step.node]));
            }
        }
        Ok(())
    }
}

impl ProcessedFirst {
    /// Advances `processed` over the records in `apart` that follow it without a gap.
    fn join(&mut self) {
        for (partition, offset) in std::mem::take(&mut self.apart) {
            let end = self.processed.entry(partition.clone()).or_default();
            if offset == *end {
                *end = offset + 1;
            } else if offset > *end {
                self.apart.insert((partition, offset));
            }
        }
    }
}
