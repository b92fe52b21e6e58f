use super::{catalog, passing};
use hash_ring::{Cast, KnownView, Member, Service, View};
use node::Addr;
use sim::internal::Map;
use sim::{Checker, Event, SimTime, Step, Violation};
use std::time::Duration;

const NAME: &str = "B-I7 WatchConvergence";

/// Checks **B-I7 WatchConvergence** (see `invariants.md`). Each watcher's list must match the
/// registry's within `soon` of a change. If there was a recent fault, or messages can be lost, the
/// watcher has until `poll` after the latest change or fault.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct WatchConvergence {
    registry: Addr,
    service: Service,
    /// How long a change may take to reach a watcher when there are no faults, or `None` if
    /// messages can be lost.
    soon: Option<Duration>,
    /// How long a change may take to reach a watcher after a fault.
    poll: Duration,
    /// The passing instances in the registry.
    says: Map<Member, String>,
    changed: SimTime,
    disturbed: SimTime,
}

/// Reduces a list to the parts that we compare: the instances and their addresses.
fn content(list: impl IntoIterator<Item = (Member, KnownView)>) -> Map<Member, String> {
    list.into_iter().map(|(id, known)| (id, known.at)).collect()
}

impl WatchConvergence {
    /// Creates a checker for all watchers of `service`. `poll` is the longest time between two of a
    /// watcher's queries.
    pub fn of(registry: Addr, service: Service, soon: Option<Duration>, poll: Duration) -> Self {
        WatchConvergence {
            registry,
            service,
            soon,
            poll,
            says: Map::new(),
            changed: SimTime(0),
            disturbed: SimTime(0),
        }
    }

    /// Returns the time by which every watcher must have the current list.
    fn due(&self) -> SimTime {
        match self.soon {
            Some(soon) if self.disturbed + self.poll < self.changed => self.changed + soon,
            _ => self.changed.max(self.disturbed) + self.poll,
        }
    }
}

impl Checker<Cast> for WatchConvergence {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        if let Event::Boot | Event::Crash | Event::Pause | Event::Resume | Event::Network =
            step.event
        {
            self.disturbed = step.now;
        }
        let Some(view) = catalog(step, self.registry) else {
            self.disturbed = step.now;
            return Ok(());
        };
        let says = content(passing(view, &self.service));
        if says != self.says {
            self.says = says;
            self.changed = step.now;
        }
        if step.now <= self.due() {
            return Ok(());
        }
        for (addr, view) in step.views() {
            let View::Watcher(watcher) = view else { continue };
            let knows = content(watcher.list.clone());
            if knows != self.says {
                let list = |all: &Map<Member, String>| match all.is_empty() {
                    true => "empty".to_string(),
                    false => all.keys().map(Member::as_str).collect::<Vec<_>>().join(", "),
                };
                let message = format!(
                    "the registry's list has been {} for {} ms, but the list of {addr} is still {}",
                    list(&self.says),
                    step.now.since(self.changed).as_millis(),
                    list(&knows),
                );
                return Err(Violation::new(NAME, message).at([self.registry, addr]));
            }
        }
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        self.after(step)
    }
}
