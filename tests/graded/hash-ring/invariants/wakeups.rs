use super::catalog;
use hash_ring::{Cast, Index, Member, Msg, Op, Reply, Request, RequestId, Ret, Service};
use node::{Addr, OpId};
use sim::internal::Map;
use sim::internal::drift::shortest;
use sim::{Checker, Event, SimTime, Step, Violation};
use std::time::Duration;

const NAME: &str = "B-I7 WatchConvergence";

/// Checks the registry's part of **B-I7** (see `invariants.md`). Times each waiting query, and
/// remembers which list each index has referred to since the registry last started.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct WakeUps {
    registry: Addr,
    service: Service,
    /// The number of times that the service has changed.
    version: u64,
    content: Map<Member, String>,
    /// The version of the service for each index that was sent.
    told: Map<Index, u64>,
    /// The end of the registry's last pause.
    stood: SimTime,
    /// Whether the registry's timers may fire late, because a person chooses the next event.
    unhurried: bool,
    /// The blocking queries that haven't been answered yet.
    waiting: Map<Asker, Waiting>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Asker {
    Peer(Addr, RequestId),
    Client(OpId),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Waiting {
    since: SimTime,
    wait: Duration,
    index: Index,
    /// The version of the service for this index.
    known: Option<u64>,
}

impl WakeUps {
    /// Creates a checker for the queries about `service`.
    pub fn of(registry: Addr, service: Service) -> Self {
        WakeUps {
            registry,
            service,
            version: 0,
            content: Map::new(),
            told: Map::new(),
            stood: SimTime(0),
            unhurried: false,
            waiting: Map::new(),
        }
    }

    /// Turns off the check of how quickly a query is answered.
    pub fn unhurried(self) -> Self {
        WakeUps { unhurried: true, ..self }
    }

    fn asks(&mut self, now: SimTime, asker: Asker, request: &Request) {
        if let Request::Health { service, index, wait, .. } = request
            && *service == self.service
            && *index != Index::NONE
        {
            let wait = wait.unwrap_or(hash_ring::DEFAULT_WAIT).min(hash_ring::MAX_WAIT);
            // The network can deliver a query twice.
            let known = self.told.get(index).copied();
            let waiting = Waiting { since: now, wait, index: *index, known };
            self.waiting.entry(asker).or_insert(waiting);
        }
    }

    /// Records a reply from the registry, and describes what's wrong with it, if anything.
    fn answers(&mut self, now: SimTime, asker: Asker, reply: &Reply) -> Option<String> {
        let waiting = self.waiting.remove(&asker);
        let Reply::Instances { index, list } = reply else { return None };
        if list.iter().any(|known| known.instance.service != self.service) {
            return None;
        }
        if *index == Index::NONE {
            return Some(
                "a reply has index 0, which is reserved for clients that have no index".to_string(),
            );
        }
        if let Some(waiting) = waiting {
            let same = waiting.known == Some(self.version);
            let waited = now.since(waiting.since);
            if same && waited < shortest(waiting.wait) {
                return Some(format!(
                    "a query with a time limit of {} ms was answered after {} ms, but {} has not changed since index {}",
                    waiting.wait.as_millis(),
                    waited.as_millis(),
                    self.service,
                    waiting.index.0
                ));
            }
            if !self.unhurried
                && (self.stood < waiting.since || self.stood == SimTime(0))
                && waited > waiting.wait + waiting.wait / 8 + Duration::from_millis(20)
            {
                return Some(format!(
                    "a query with a time limit of {} ms wasn't answered until after {} ms",
                    waiting.wait.as_millis(),
                    waited.as_millis()
                ));
            }
        }
        let version = *self.told.entry(*index).or_insert(self.version);
        (version != self.version)
            .then(|| format!("{} has changed, but its index is still {}", self.service, index.0))
    }
}

impl Checker<Cast> for WakeUps {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        if step.node != self.registry {
            return Ok(());
        }
        let now = step.now;
        let wrong = match step.event {
            // After a restart, the registry may reuse indexes, and has forgotten its waiting
            // queries.
            Event::Boot | Event::Crash => {
                self.told.clear();
                self.waiting.clear();
                None
            }
            Event::Message { from, msg: Some(Msg::Ask(id, request)) } => {
                self.asks(now, Asker::Peer(from, *id), request);
                None
            }
            Event::Op { id, op: Op::Ask(request) } => {
                self.asks(now, Asker::Client(id), request);
                None
            }
            Event::Resume => {
                self.stood = now;
                None
            }
            Event::Cancel(id) => {
                self.waiting.remove(&Asker::Client(id));
                None
            }
            _ => None,
        };
        if let Some(view) = catalog(step, self.registry) {
            let all = view.services.get(&self.service).into_iter().flatten();
            let content =
                all.map(|(id, k)| (id.clone(), format!("{} {} {:?}", k.status, k.at, k.tags)));
            let content: Map<Member, String> = content.collect();
            if content != self.content {
                self.version += 1;
                self.content = content;
            }
        }
        let wrong = wrong.or_else(|| match step.event {
            Event::Sent { to, msg: Msg::Tell(id, reply) } => {
                self.answers(now, Asker::Peer(to, *id), reply)
            }
            Event::Ret { id, ret: Ret::Told(reply), .. } => {
                self.answers(now, Asker::Client(id), reply)
            }
            _ => None,
        });
        match wrong {
            Some(message) => Err(Violation::new(NAME, message).at([self.registry])),
            None => Ok(()),
        }
    }
}
