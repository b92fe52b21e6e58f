use super::views;
use dist_raft::{Op, Raft, Ret};
use node::{Addr, OpId};
use sim::internal::Map;
use sim::{Checker, Event, Step, Violation};

/// **G-I8 FreshReads**, as defined in `invariants.md`. It stands in for Linearizable on a [`Raft`]
/// without a store. It doesn't need a history, so it's small enough for the explorer.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct FreshReads {
    committed: u64,
    /// For each read, the server and the last committed entry when it arrived.
    asked: Map<OpId, (Addr, u64)>,
}

impl Checker<Raft> for FreshReads {
    fn after(&mut self, step: &Step<'_, Raft>) -> Result<(), Violation> {
        match step.event {
            Event::Ret { id, ret, .. } => {
                let asked = self.asked.remove(&id);
                let (Some((_, committed)), Ret::ReadAt { index }) = (asked, ret) else {
                    return Ok(());
                };
                if index.0 < committed {
                    let message = format!(
                        "{} answered a read with the state after entry {index}, but entry \
                         {committed} was already committed when the read arrived",
                        step.node
                    );
                    return Err(Violation::new("G-I8 FreshReads", message).at([step.node]));
                }
                return Ok(());
            }
            // What this same step commits does not count.
            Event::Op { id, op: Op::Read } => {
                self.asked.insert(id, (step.node, self.committed));
            }
            Event::Crash => self.asked.retain(|_, (addr, _)| *addr != step.node),
            _ => {}
        }
        let newest = views(step).map(|(_, view)| view.commit_index.0).max();
        self.committed = self.committed.max(newest.unwrap_or_default());
        Ok(())
    }
}
