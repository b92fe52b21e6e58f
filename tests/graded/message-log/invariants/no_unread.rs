use super::durable::{Durable, Why};
use dist_message_log::{Cast, LeaderEpoch, Offset, Reply, Ret};
use sim::{Checker, Event, Step, Violation};

/// Checks **E-I3 NoUnread** of `invariants.md`.
/// Collects the batches and latest offsets from the responses to consumers.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct NoUnread {
    read: Durable,
    latest: (LeaderEpoch, Offset),
}

const WHY: Why = Why { invariant: "E-I3 NoUnread", done: "read" };

impl Checker<Cast> for NoUnread {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        match step.event {
            Event::Ret { ret: Ret::Reply(Reply::Records { batches, .. }), .. } => {
                self.read.add(step, WHY, batches.iter())?;
            }
            Event::Ret { ret: Ret::Reply(Reply::Latest { leader_epoch, offset }), .. } => {
                self.told(step, *leader_epoch, *offset)?;
            }
            _ => {}
        }
        self.read.demand(step, WHY)
    }
}

impl NoUnread {
    fn told(
        &mut self,
        step: &Step<'_, Cast>,
        epoch: LeaderEpoch,
        offset: Offset,
    ) -> Result<(), Violation> {
        if epoch < self.latest.0 {
            return Ok(());
        }
        let (_, before) = std::mem::replace(&mut self.latest, (epoch, offset));
        if offset < before {
            let message = format!(
                "the latest offset was {before}, but the leader of epoch {epoch} now says it is {offset}"
            );
            return Err(Violation::new(WHY.invariant, message).at([step.node]));
        }
        Ok(())
    }
}
