use super::{handled, lives};
use dist_lock::{Cast, LeaseView, Msg, Name, Op, Owner, Proof, Request, RequestId, View};
use node::Addr;
use sim::internal::{Map, Set};
use sim::{Checker, Event, Step, Violation};

/// **D-I7 NoResurrection**: see `invariants.md`. Compares the lease before and after each renewal.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct NoResurrection {
    /// The owner value in each client's latest request for each lock.
    latest: Map<(Addr, Name), Owner>,
    unlocked: Set<Owner>,
    /// Renewals that were sent after their lock was unlocked.
    late: Set<(Addr, RequestId)>,
    leases: Map<(Addr, Name), LeaseView>,
}

impl Checker<Cast> for NoResurrection {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        match step.event {
            Event::Op { op: Op::Unlock { name }, .. } => {
                let key = (step.node, name.clone());
                self.unlocked.extend(self.latest.remove(&key));
            }
            Event::Sent { msg: Msg::Request(id, request), .. } => {
                self.sent(step.node, *id, request)
            }
            _ => {}
        }
        let Some(View::Server(server)) = step.stepped() else {
            return Ok(());
        };
        if let Some((from, id, Request::Renew { name, proof, .. })) = handled(step) {
            let key = (step.node, name.clone());
            let now = step.local_time(step.node);
            let before = self.leases.get(&key).filter(|l| lives(l.until, now));
            let after = server.leases.iter().find(|l| l.name == *name && is_of(l, proof));
            if let Some(after) = after {
                let alive = before.is_some_and(|l| l.owner == after.owner);
                if !alive {
                    return broken(step.node, after, "which had expired");
                }
                if self.late.contains(&(from, id)) && before.map(|l| l.until) != Some(after.until) {
                    return broken(
                        step.node,
                        after,
                        "but it was sent after the application asked to unlock",
                    );
                }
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

impl NoResurrection {
    fn sent(&mut self, by: Addr, id: RequestId, request: &Request) {
        match request {
            Request::Set { name, owner, .. } | Request::Acquire { name, owner, .. }
                if !self.unlocked.contains(owner) =>
            {
                self.latest.insert((by, name.clone()), owner.clone());
            }
            Request::Renew { proof: Proof::Owner(owner), .. } if self.unlocked.contains(owner) => {
                self.late.insert((by, id));
            }
            _ => {}
        }
    }
}

fn is_of(lease: &LeaseView, proof: &Proof) -> bool {
    match proof {
        Proof::Owner(owner) => lease.owner == *owner,
        Proof::Token(token) => lease.token == *token,
    }
}

fn broken(server: Addr, lease: &LeaseView, why: &str) -> Result<(), Violation> {
    let message =
        format!("a renewal extended the lease of {} on `{}`, {why}", lease.owner, lease.name);
    Err(Violation::new("D-I7 NoResurrection", message).at([server]))
}
