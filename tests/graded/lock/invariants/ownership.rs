use super::{Owners, handled, lives};
use dist_lock::{Cast, LeaseView, Name, Request, View};
use node::Addr;
use sim::internal::Map;
use sim::{Checker, Step, Violation};

/// **D-I3 Ownership**: see `invariants.md`. Compares a lease before and after each request from a
/// client other than its holder.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Ownership {
    owners: Owners,
    leases: Map<(Addr, Name), LeaseView>,
}

impl Checker<Cast> for Ownership {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        if let Some((from, _, request)) = handled(step) {
            self.owners.learn(from, request);
        }
        let Some(View::Server(server)) = step.stepped() else {
            return Ok(());
        };
        let now = step.local_time(step.node);
        if let Some((from, _, request)) = handled(step) {
            let key = (step.node, request.name().clone());
            let before = self.leases.get(&key).filter(|l| lives(l.until, now));
            let after = server.leases.iter().find(|l| l.name == key.1);
            if let Some(before) = before
                && self.owners.addr(&before.owner).is_some_and(|a| a != from)
                && changes_a_lease(request)
                && Some(before) != after
            {
                return Err(Violation::new(
                    "D-I3 Ownership",
                    format!(
                        "a request from {from} changed the lease {} on `{}`, which belongs to {}",
                        before.owner,
                        before.name,
                        self.owners.addr(&before.owner).unwrap_or(from)
                    ),
                )
                .at([from, step.node]));
            }
        }
        self.leases.retain(|(addr, _), _| *addr != step.node);
        for lease in &server.leases {
            let key = (step.node, lease.name.clone());
            self.leases.insert(key, lease.clone());
        }
        Ok(())
    }
}

/// Returns whether the request tries to change an existing lease. D-I1 covers the requests that
/// acquire a lock.
fn changes_a_lease(request: &Request) -> bool {
    matches!(
        request,
        Request::Delete { .. }
            | Request::Expire { .. }
            | Request::Renew { .. }
            | Request::Release { .. }
    )
}
