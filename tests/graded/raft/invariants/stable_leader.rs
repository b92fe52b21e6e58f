use super::{changed, views};
use dist_raft::{Msg, View};
use node::{Addr, Node};
use sim::{Checker, Event, SimTime, Step, Violation};
use std::time::Duration;

const NAME: &str = "G-I10 StableLeader";

/// **G-I10 StableLeader**, as defined in `invariants.md`.
///
/// Only for runs whose faults end. There must be a leader from the time `by` until the end of the
/// run.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct StableLeader {
    by: SimTime,
    leader: Option<(u64, Addr)>,
}

impl StableLeader {
    /// Requires a leader at the time `by`, which has to stay the leader until the end.
    pub fn by(by: Duration) -> Self {
        StableLeader { by: SimTime::default() + by, leader: None }
    }

    fn look<N: Node<View: AsRef<View>>>(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        let leads = views(step).filter(|(_, view)| view.leads());
        let newest = leads.map(|(addr, view)| (view.current_term.0, addr)).max();
        let Some((term, addr)) = newest else {
            let message =
                format!("there is no leader, although all faults ended long before {}", self.by);
            return Err(Violation::new(NAME, message));
        };
        let (t, first) = *self.leader.get_or_insert((term, addr));
        if (t, first) != (term, addr) {
            let message = format!(
                "{addr} replaced {first}, the leader of term {t}, in term {term}, even though \
                 nothing was failing"
            );
            return Err(Violation::new(NAME, message).at([first, addr]));
        }
        Ok(())
    }
}

impl<N: Node<Msg = Msg, View: AsRef<View>>> Checker<N> for StableLeader {
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        if step.now < self.by || changed(step).is_none() {
            return Ok(());
        }
        self.look(step)
    }

    fn at_end(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        assert!(matches!(step.event, Event::End));
        self.look(step)
    }
}
