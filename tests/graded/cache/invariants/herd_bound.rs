use super::{Asked, Given, handled};
use cache::{CacheReply, CacheRequest, Cast, Key, Msg, RequestId, RowRequest};
use node::{Addr, LocalTime};
use sim::internal::{Map, Set};
use sim::{Checker, Event, Step, Violation};
use std::collections::VecDeque;
use std::time::Duration;

/// Checks **C-I3 HerdBound** of `invariants.md`.
/// Counts tokens and fetches in stage 4, and measures the interval on the server's clock.
///
/// A server that restarts forgets when it issued the last token. A retried request keeps its ID,
/// and only counts once.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct HerdBound {
    interval: Duration,
    asked: Asked,
    /// When a server handled each `Get`, including retries. The responses are sent in this order,
    /// but possibly later.
    looked: Map<(Addr, Addr, RequestId), VecDeque<LocalTime>>,
    last: Map<(Addr, Key), LocalTime>,
    /// How many tokens each frontend has received and not yet used for a fetch, by key.
    unused: Map<(Addr, Key), u32>,
    fetched: Set<(Addr, RequestId)>,
}

impl HerdBound {
    /// Creates a checker for servers that wait at least `interval` between two tokens for a key.
    pub fn new(interval: Duration) -> Self {
        HerdBound {
            interval,
            asked: Asked::default(),
            looked: Map::new(),
            last: Map::new(),
            unused: Map::new(),
            fetched: Set::new(),
        }
    }

    /// Returns when the server handled the request that it's responding to in this step.
    fn looked_at(&mut self, step: &Step<'_, Cast>) -> LocalTime {
        let looked = match step.event {
            Event::Sent { to, msg: Msg::FromCache(id, CacheReply::Look(_)) } => {
                self.looked.get_mut(&(step.node, to, *id)).and_then(VecDeque::pop_front)
            }
            _ => None,
        };
        looked.unwrap_or(step.local_time(step.node))
    }

    fn given(
        &mut self,
        now: LocalTime,
        step: &Step<'_, Cast>,
        given: Given,
    ) -> Result<(), Violation> {
        let Given { key, to, .. } = given;
        *self.unused.entry((to, key.clone())).or_default() += 1;
        let last = self.last.insert((step.node, key.clone()), now);
        match last.map(|last| now - last) {
            Some(since) if since < self.interval => {
                let (since, interval) = (since.as_millis(), self.interval.as_millis());
                let text = format!(
                    "the cache handed out two tokens for {key:?} within {since} ms, but only one per {interval} ms is allowed"
                );
                Err(Violation::new("C-I3 HerdBound", text).at([step.node, to]))
            }
            _ => Ok(()),
        }
    }
}

impl Checker<Cast> for HerdBound {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let now = self.looked_at(step);
        if let Some(given) = self.asked.given(step) {
            return self.given(now, step, given);
        }
        if let Some((from, id, CacheRequest::Get { .. })) = handled(step) {
            let looked = self.looked.entry((step.node, from, id)).or_default();
            looked.push_back(step.local_time(step.node));
        }
        match step.event {
            Event::Crash => {
                self.last.retain(|(addr, _), _| *addr != step.node);
                self.looked.retain(|(addr, ..), _| *addr != step.node);
            }
            Event::Message { from, msg: Some(Msg::ToDatabase(id, RowRequest::Read { key })) }
                if self.fetched.insert((from, *id)) =>
            {
                let unused = self.unused.entry((from, key.clone())).or_default();
                if *unused == 0 {
                    let text = format!("{from} reads {key:?} from the database without a token");
                    return Err(Violation::new("C-I3 HerdBound", text).at([from, step.node]));
                }
                *unused -= 1;
            }
            _ => {}
        }
        Ok(())
    }
}
