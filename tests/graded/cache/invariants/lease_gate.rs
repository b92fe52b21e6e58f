use super::{Asked, handled};
use cache::{CacheRequest, Cast, Key, Token, Version, View};
use node::Addr;
use sim::internal::{Map, Set};
use sim::{Checker, Event, Step, Violation};

/// Checks **C-I2 LeaseGate** of `invariants.md`.
/// Tracks the tokens in the messages, and compares the copy before and after each request.
///
/// This doesn't check how many of a key's tokens are valid at the same time, or whether a token is
/// used twice. A plain `set` needs no token, and C-I1 catches any harm that it does.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct LeaseGate {
    asked: Asked,
    /// The valid tokens, by server and key.
    live: Map<(Addr, Key), Set<(Addr, Token)>>,
    /// The valid copies before this step.
    copies: Map<(Addr, Key), Version>,
    /// The keys for which a server handled a request while its view was unavailable.
    unseen: Set<(Addr, Key)>,
}

impl Checker<Cast> for LeaseGate {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        if let Some(given) = self.asked.given(step) {
            let live = self.live.entry((step.node, given.key)).or_default();
            live.insert((given.to, given.token));
        }
        if let Event::Crash = step.event {
            self.live.retain(|(addr, _), _| *addr != step.node);
            self.copies.retain(|(addr, _), _| *addr != step.node);
        }
        let Some((from, _, request)) = handled(step) else {
            return Ok(());
        };
        let place = (step.node, request.key().clone());
        let Some(View::Server(server)) = step.stepped() else {
            self.unseen.insert(place);
            return Ok(());
        };
        let mut valid = server.copies.iter().filter(|copy| !copy.stale);
        let now = valid.find(|copy| copy.key == place.1).map(|copy| copy.version);
        let before = match now {
            Some(version) => self.copies.insert(place.clone(), version),
            None => self.copies.remove(&place),
        };
        let unseen = self.unseen.remove(&place);
        let live = self.live.entry(place).or_default();
        let text = match (request, now) {
            (CacheRequest::Delete { .. }, now) => {
                live.clear();
                now.map(|version| format!("{from} deleted the copy, but {version} is still valid"))
            }
            (CacheRequest::Fill { token, .. }, _) if live.contains(&(from, *token)) => None,
            (CacheRequest::Fill { .. }, Some(version)) if now != before && !unseen => {
                Some(format!("the cache stored {version} from {from}, which has no valid token"))
            }
            _ => None,
        };
        match text {
            Some(text) => Err(Violation::new("C-I2 LeaseGate", text).at([from, step.node])),
            None => Ok(()),
        }
    }
}
