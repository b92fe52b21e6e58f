use dist_message_log::{Cast, Generation, Offset, TopicPartition, View};
use node::Addr;
use sim::internal::Map;
use sim::{Checker, Step, Violation};

/// Checks **E-I6 GroupFence** of `invariants.md`.
/// Compares the members' assignments, and reports any committed offset that goes back.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct OneOwner {
    committed: Map<TopicPartition, Offset>,
}

impl Checker<Cast> for OneOwner {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        match step.stepped() {
            Some(View::Group(group)) => {
                for (partition, offset) in &group.offsets {
                    let before = self.committed.insert(partition.clone(), *offset);
                    if let Some(before) = before.filter(|before| before > offset) {
                        let message = format!(
                            "the committed offset of {partition} went back from {before} to {offset}: a member \
                             that no longer owns the partition has committed"
                        );
                        return Err(Violation::new("E-I6 GroupFence", message).at([step.node]));
                    }
                }
                Ok(())
            }
            Some(View::Member(_)) => owners(step),
            _ => Ok(()),
        }
    }
}

fn owners(step: &Step<'_, Cast>) -> Result<(), Violation> {
    let mut owners: Map<(Generation, &TopicPartition), Addr> = Map::new();
    for (addr, view) in step.views() {
        let View::Member(member) = view else { continue };
        for partition in &member.assigned {
            if let Some(other) = owners.insert((member.generation, partition), addr) {
                let message = format!(
                    "{other} and {addr} both own {partition} in generation {}",
                    member.generation
                );
                return Err(Violation::new("E-I6 GroupFence", message).at([other, addr]));
            }
        }
    }
    Ok(())
}
