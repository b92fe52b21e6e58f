//! Roll Call's crashes leave enough servers running for a design that gossips with random peers.

use crate::support::roll_call::{SMALL, asked, long_crashes};
use challenges::roll_call::Server;
use node::Addr;
use sim::internal::Set;
use sim::{Checker, Event, Step, Violation, grade};

/// Holds the servers that are down.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct ThreeRunning(Set<Addr>);

impl Checker<Server> for ThreeRunning {
    fn after(&mut self, step: &Step<'_, Server>) -> Result<(), Violation> {
        match step.event {
            Event::Crash => _ = self.0.insert(step.node),
            Event::Boot => _ = self.0.remove(&step.node),
            _ => {}
        }
        if SMALL as usize - self.0.len() < 3 {
            return Err(Violation::new("ThreeRunning", "only two servers are running"));
        }
        Ok(())
    }
}

#[test]
fn long_crashes_leave_three_of_five_servers_running() {
    grade("ThreeRunning", |t| {
        let scenarios = long_crashes(SMALL).map(|faults| asked(SMALL, faults));
        t.judge(&scenarios, ThreeRunning::default(), 40);
    });
}
