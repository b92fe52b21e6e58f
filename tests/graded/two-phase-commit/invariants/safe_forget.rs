use super::sent;
use dist_commit::{Cast, Decision, Gid, Msg, Reply, Request, View};
use node::Addr;
use sim::internal::{Map, Set};
use sim::{Checker, Event, Step, Violation};

/// **F-I9 SafeForget** (see `invariants.md`). Checks that a commit stays in the coordinator's view
/// from the first commit message until the last acknowledgment.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct SafeForget {
    /// The participants that have said yes, for each transaction without a decision.
    able: Map<Gid, Set<Addr>>,
    /// The transactions that their coordinator has committed.
    decided: Set<Gid>,
    /// For each committed transaction, the participants that haven't acknowledged it.
    waiting: Map<Gid, Set<Addr>>,
}

impl Checker<Cast> for SafeForget {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        match sent(step) {
            Some((_, Msg::Reply(gid, Reply::Vote(dist_commit::Vote::Yes)))) => {
                self.able.entry(*gid).or_default().insert(step.node);
            }
            Some((_, Msg::Request(gid, Request::Finish(Decision::Commit))))
                if step.node == gid.coordinator && self.decided.insert(*gid) =>
            {
                self.waiting.insert(*gid, self.able.remove(gid).unwrap_or_default());
            }
            _ => {}
        }
        if let Event::Message { from, msg: Some(Msg::Reply(gid, Reply::Finished(_))) } = step.event
            && let Some(waiting) = self.waiting.get_mut(gid)
        {
            waiting.remove(&from);
        }
        self.waiting.retain(|_, waiting| !waiting.is_empty());
        let Some(View::Coordinator(coordinator)) = step.stepped() else { return Ok(()) };
        let knows = |gid: &&Gid| coordinator.committed.iter().any(|commit| commit.gid == **gid);
        let mut own = self.waiting.keys().filter(|gid| gid.coordinator == step.node);
        if let Some(gid) = own.find(|gid| !knows(gid)) {
            let text = format!(
                "{} forgot that transaction {gid} is committed before all its participants knew",
                step.node
            );
            return Err(Violation::new("F-I9 SafeForget", text).at([step.node]));
        }
        Ok(())
    }
}
