use super::{Servers, lives};
use dist_lock::{Cast, HeldView, View};
use node::Addr;
use sim::{Checker, Step, Violation};
use std::time::Duration;

const NAME: &str = "D-I5 ConservativeClient";

/// **D-I5 ConservativeClient**: see `invariants.md`. Compares each client's deadline with the
/// expiry of its lease, in true time.
///
/// Skips clients that ignore time (stage 1). Stops checking once a server crashes, because the
/// server forgets its leases.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct ConservativeClient {
    servers: Servers,
    crashed: bool,
}

/// The tolerance for rounding a deadline to whole microseconds, on either clock.
const ROUNDING: Duration = Duration::from_micros(3);

impl Checker<Cast> for ConservativeClient {
    fn has_stopped_checking(&self, invariant: &str) -> bool {
        self.crashed && invariant == NAME
    }

    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let servers = || step.views().filter(|(_, v)| matches!(v, View::Server(_)));
        self.crashed |= self.servers.crashed(step);
        // A server in the middle of a step shows no leases.
        if self.crashed || servers().next().is_none() {
            return Ok(());
        }
        for (addr, view) in step.views() {
            let View::Client(client) = view else { continue };
            let now = step.local_time(addr);
            for held in &client.held {
                if held.valid_until.is_some() && lives(held.valid_until, now) {
                    judge(step, addr, held)?;
                }
            }
        }
        Ok(())
    }
}

fn judge(step: &Step<'_, Cast>, client: Addr, held: &HeldView) -> Result<(), Violation> {
    let broken = |what: String| {
        let message = format!("{client} considers itself the holder of `{}` {what}", held.name);
        Err(Violation::new(NAME, message).at([client]))
    };
    let Some(valid_until) = held.valid_until else {
        return Ok(());
    };
    let believed = step.true_time(client, valid_until);
    for (addr, view) in step.views() {
        let View::Server(server) = view else { continue };
        let lease = server.leases.iter().find(|l| l.owner == held.owner);
        match lease.map(|l| l.until) {
            Some(None) => return Ok(()),
            Some(Some(until)) => {
                let granted = step.true_time(addr, until);
                if believed > granted + ROUNDING {
                    return broken(format!("until {believed}, but its lease expires at {granted}"));
                }
                return Ok(());
            }
            None => {}
        }
    }
    broken(format!("until {believed}, but no server has a lease for it"))
}
