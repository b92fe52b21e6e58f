use super::{changed, leaders_term, sent};
use dist_raft::{Msg, View};
use node::{Addr, Node};
use sim::internal::Map;
use sim::{Checker, Step, Violation};

/// **G-I1 ElectionSafety**, as defined in `invariants.md`. A leader is a server that shows this
/// role, or that sends a message which only leaders send.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct ElectionSafety {
    leaders: Map<u64, Addr>,
}

impl<N: Node<Msg = Msg, View: AsRef<View>>> Checker<N> for ElectionSafety {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        let shown = changed(step).filter(|view| view.leads());
        let term = shown.map(|view| view.current_term);
        let term = term.or_else(|| sent(step).and_then(|(_, msg)| leaders_term(msg)));
        let Some(term) = term else { return Ok(()) };
        let leader = *self.leaders.entry(term.0).or_insert(step.node);
        if leader == step.node {
            return Ok(());
        }
        let message = format!("{} and {leader} are both leaders of term {term}", step.node);
        Err(Violation::new("G-I1 ElectionSafety", message).at([leader, step.node]))
    }
}
