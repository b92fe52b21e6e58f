use super::lives;
use dist_lock::{Cast, Name, Owner, View};
use node::Addr;
use sim::internal::Map;
use sim::{Checker, Step, Violation};

const NAME: &str = "D-I1 ServiceMutex";

/// **D-I1 ServiceMutex**: see `invariants.md`. Compares the clients' views.
///
/// This version is for replicated services, where a grant involves more than one server's lease.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct OneHolder;

impl Checker<Cast> for OneHolder {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let mut holders: Map<&Name, (Addr, &Owner)> = Map::new();
        for (addr, view) in step.views() {
            let View::Client(client) = view else { continue };
            let now = step.local_time(addr);
            for held in client.held.iter().filter(|h| lives(h.valid_until, now)) {
                if let Some((other, owner)) = holders.insert(&held.name, (addr, &held.owner)) {
                    let message = format!(
                        "{other} and {addr} both hold `{}`, as {owner} and {}",
                        held.name, held.owner
                    );
                    return Err(Violation::new(NAME, message).at([other, addr]));
                }
            }
        }
        Ok(())
    }
}
