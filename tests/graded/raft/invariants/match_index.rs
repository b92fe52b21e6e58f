use super::{acknowledged, changed, sent};
use dist_raft::{Msg, View};
use node::{Addr, Node};
use sim::internal::Map;
use sim::{Checker, Step, Violation};

/// **G-I6 MatchIndex**, as defined in `invariants.md`. Compares a match index with the
/// acknowledgments that were sent. A match index may decrease.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct MatchIndex {
    /// For each follower and leader: the last term with an acknowledgment, and its index.
    acknowledged: Map<(Addr, Addr), (u64, u64)>,
}

impl<N: Node<Msg = Msg, View: AsRef<View>>> Checker<N> for MatchIndex {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        if let Some((leader, msg)) = sent(step)
            && let Some((term, index)) = acknowledged(msg)
        {
            let best = self.acknowledged.entry((step.node, leader)).or_default();
            *best = (term.0, index.0).max(*best);
        }
        let Some(view) = changed(step).filter(|view| view.leads()) else {
            return Ok(());
        };
        let leader = step.node;
        for (server, index) in view.match_index.iter().copied() {
            let most = match self.acknowledged.get(&(server, leader)) {
                _ if server == leader => view.last_index().0,
                Some((term, index)) if *term == view.current_term.0 => *index,
                _ => 0,
            };
            if index.0 > most {
                let message = format!(
                    "{leader}, the leader of term {}, believes that {server} has its log up to \
                     entry {index}, but {server} has only acknowledged up to entry {most} in this \
                     term",
                    view.current_term
                );
                return Err(Violation::new("G-I6 MatchIndex", message).at([leader, server]));
            }
        }
        Ok(())
    }
}
