use super::{Owners, handled, lives};
use dist_lock::{Cast, Op, Owner, Request, View};
use node::Addr;
use sim::internal::Map;
use sim::internal::drift::longest;
use sim::{Checker, Event, SimTime, Step, Violation};
use std::time::Duration;

/// **D-I4 ReleaseLiveness**: see `invariants.md`. Counts from the grant, or from the arrival of the
/// holder's last request.
///
/// Uses the TTL that the application asked for, regardless of what the client sends to the server.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct ReleaseLiveness {
    owners: Owners,
    ttl: Map<Addr, Duration>,
    /// When each server last received a request from the owner of each of its leases.
    heard: Map<(Addr, Owner), SimTime>,
}

impl Checker<Cast> for ReleaseLiveness {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        if let Event::Op { op: Op::Lock { ttl, .. }, .. } = step.event {
            let longest = self.ttl.entry(step.node).or_default();
            *longest = (*longest).max(*ttl);
        }
        if let Some((from, _, request)) = handled(step) {
            self.owners.learn(from, request);
            if takes_time(request) {
                // If the server is in the middle of a step, we only see this request's effect
                // later.
                for owner in self.owners.of(from, request.name()) {
                    self.heard.insert((step.node, owner.clone()), step.now);
                }
            }
        }
        if let Some(View::Server(server)) = step.stepped() {
            // Forget past owners, because one can get the lock again if it had a late request in
            // the queue.
            let shown = |owner: &Owner| server.leases.iter().any(|l| l.owner == *owner);
            self.heard.retain(|(addr, owner), _| *addr != step.node || shown(owner));
        }
        for (addr, view) in step.views() {
            let View::Server(server) = view else { continue };
            let now = step.local_time(addr);
            for lease in server.leases.iter().filter(|l| lives(l.until, now)) {
                let Some(ttl) = self.owners.addr(&lease.owner).and_then(|a| self.ttl.get(&a))
                else {
                    continue;
                };
                // A queued request can be granted long after it arrived.
                let key = (addr, lease.owner.clone());
                let heard = *self.heard.entry(key).or_insert(step.now);
                if step.now > heard + longest(*ttl) {
                    return Err(Violation::new(
                        "D-I4 ReleaseLiveness",
                        format!(
                            "the last request from {} arrived at {heard}, and its lease on `{}` \
                             still exists, more than its TTL of {} ms later",
                            lease.owner,
                            lease.name,
                            ttl.as_millis()
                        ),
                    )
                    .at([addr]));
                }
            }
        }
        Ok(())
    }
}

fn takes_time(request: &Request) -> bool {
    !matches!(request, Request::Get { .. } | Request::TimeLeft { .. } | Request::Release { .. })
}
