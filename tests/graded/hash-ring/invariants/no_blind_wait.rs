use super::{catalog, passing};
use hash_ring::{Cast, Msg, RequestId, Service, View};
use node::Addr;
use sim::{Checker, Event, SimTime, Step, Violation, ms};

const NAME: &str = "B-I7 WatchConvergence";

/// Checks the part of **B-I7** that holds whatever the reader does: the registry only keeps the
/// watcher's query waiting while both have the same list. A query that follows a reply from before
/// a restart is exempt, because the watcher can't know any better.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct NoBlindWait {
    registry: Addr,
    watcher: Addr,
    service: Service,
    /// The last query that the registry has answered since its start.
    answered: Option<RequestId>,
    follows_old_answer: bool,
    /// The query being checked, and whether it has reached the registry.
    query: Option<(RequestId, bool)>,
    wrong_since: Option<SimTime>,
}

impl NoBlindWait {
    /// Creates a checker for one watcher of `service`.
    pub fn of(registry: Addr, watcher: Addr, service: Service) -> Self {
        NoBlindWait {
            registry,
            watcher,
            service,
            answered: None,
            follows_old_answer: false,
            query: None,
            wrong_since: None,
        }
    }

    fn follow(&mut self, step: &Step<'_, Cast>) {
        let at_watcher = step.node == self.watcher;
        if !at_watcher && step.node != self.registry {
            return;
        }

        match step.event {
            Event::Boot | Event::Crash => {
                *self = Self::of(self.registry, self.watcher, self.service.clone());
            }
            Event::Message { msg: Some(Msg::Tell(id, _)), .. } if at_watcher => {
                self.follows_old_answer = self.answered != Some(*id);
            }
            Event::Sent { msg: Msg::Ask(id, _), .. } if at_watcher => {
                let is_judged = !std::mem::take(&mut self.follows_old_answer);
                self.query = is_judged.then_some((*id, false));
            }
            Event::Message { from, msg: Some(Msg::Ask(id, _)) } if from == self.watcher => {
                self.query = self.query.map(|(query, arrived)| (query, arrived || query == *id));
            }
            Event::Sent { to, msg: Msg::Tell(id, _) } if to == self.watcher => {
                self.answered = Some(*id);
                self.query.take_if(|(query, _)| query == id);
            }
            _ => {}
        }
    }
}

impl Checker<Cast> for NoBlindWait {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        self.follow(step);
        let (Some(registry), Some(View::Watcher(watcher))) =
            (catalog(step, self.registry), step.view(self.watcher))
        else {
            return Ok(());
        };

        let differs = !passing(registry, &self.service).keys().eq(watcher.list.keys());
        if !differs || !matches!(self.query, Some((_, true))) {
            self.wrong_since = None;
            return Ok(());
        }
        if step.now.since(*self.wrong_since.get_or_insert(step.now)) < ms(200) {
            return Ok(());
        }

        let index = registry.indexes.get(&self.service).map_or(0, |index| index.0);
        let text = format!(
            "the watcher has an old list, but its query is waiting for an index above {}, while the \
             registry is at {index}",
            watcher.index.0
        );
        Err(Violation::new(NAME, text).at([self.registry, self.watcher]))
    }
}
