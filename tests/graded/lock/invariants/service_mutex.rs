use super::{Owners, Servers, gives_back, handled};
use dist_lock::{Cast, Name, Owner, Token, View};
use sim::internal::drift::shortest;
use sim::{Checker, SimTime, Step, Violation};

const NAME: &str = "D-I1 ServiceMutex";

/// **D-I1 ServiceMutex**: see `invariants.md`. Compares each new lease with the earlier grants, in
/// true time.
///
/// The leases come from the lock servers' views. This lab's server is allowed to forget its leases
/// when it restarts, so checking stops the first time that a server crashes.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct ServiceMutex {
    owners: Owners,
    servers: Servers,
    grants: Vec<Grant>,
    crashed: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Grant {
    name: Name,
    owner: Owner,
    token: Token,
    ends: SimTime,
}

impl Checker<Cast> for ServiceMutex {
    fn watches_messages(&self) -> bool {
        true
    }

    fn has_stopped_checking(&self, invariant: &str) -> bool {
        self.crashed && invariant == NAME
    }

    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        self.crashed |= self.servers.crashed(step);
        if self.crashed {
            return Ok(());
        }
        self.grants.retain(|g| step.now < g.ends);
        if let Some((from, _, request)) = handled(step) {
            self.owners.learn(from, request);
            let owners = &self.owners;
            self.grants.retain(|g| {
                let holder = owners.addr(&g.owner);
                !gives_back(request, from, &g.name, &g.owner, g.token, holder)
            });
        }
        let Some(View::Server(server)) = step.stepped() else {
            return Ok(());
        };
        let now = step.local_time(step.node);
        for lease in &server.leases {
            let ends = lease
                .until
                .map_or(SimTime(u64::MAX), |until| step.now + shortest(until.since(now)));
            let same = |g: &&mut Grant| g.name == lease.name && g.owner == lease.owner;
            if let Some(grant) = self.grants.iter_mut().find(same) {
                grant.ends = grant.ends.max(ends);
                continue;
            }
            if let Some(other) = self.grants.iter().find(|g| g.name == lease.name) {
                return Err(Violation::new(
                    NAME,
                    format!(
                        "{} was granted `{}`, but the lease of {} had neither expired nor been \
                         released",
                        lease.owner, lease.name, other.owner
                    ),
                )
                .at([step.node]));
            }
            self.grants.push(Grant {
                name: lease.name.clone(),
                owner: lease.owner.clone(),
                token: lease.token,
                ends,
            });
        }
        Ok(())
    }
}
