use super::{changed, sent};
use dist_raft::{Msg, View};
use node::{Addr, Node};
use sim::internal::Map;
use sim::{Checker, Event, Step, Violation};
use std::collections::BTreeSet;

/// **G-I11 UsableConfigs**, as defined in `invariants.md`. Compares the newest leader with each
/// earlier one, using the latest membership in the earlier leader's log.
///
/// A server's term is the latest one that we've seen in its view or its messages.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct UsableConfigs {
    terms: Map<Addr, u64>,
    /// Each leader's last known term and voters.
    leaders: Map<Addr, (u64, BTreeSet<Addr>)>,
}

impl<N: Node<Msg = Msg, View: AsRef<View>>> Checker<N> for UsableConfigs {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        let addr = step.node;
        if let Some((_, msg)) = sent(step)
            // These two contain a term that no server has entered yet.
            && !matches!(msg, Msg::PreVote(_) | Msg::PreVoted(_))
        {
            self.heard(addr, msg.term().0);
        }
        if matches!(step.event, Event::Crash) {
            self.leaders.remove(&addr);
        }
        let Some(view) = changed(step) else {
            return Ok(());
        };
        self.heard(addr, view.current_term.0);
        if view.leads() {
            let (term, voters) = (view.current_term.0, &view.membership.voters);
            if self.leaders.get(&addr).is_some_and(|(t, v)| (*t, v) == (term, voters)) {
                return Ok(());
            }
            self.leaders.insert(addr, (term, voters.clone()));
        } else if self.leaders.remove(&addr).is_none() {
            return Ok(());
        }
        self.compare()
    }
}

impl UsableConfigs {
    fn heard(&mut self, addr: Addr, term: u64) {
        let known = self.terms.entry(addr).or_default();
        *known = term.max(*known);
    }

    fn compare(&self) -> Result<(), Violation> {
        let newest = self.leaders.iter().max_by_key(|(_, (term, _))| *term);
        let Some((leader, (newest, config))) = newest else {
            return Ok(());
        };
        for (old, (term, of_old)) in &self.leaders {
            let follows = |v: &&Addr| self.terms.get(v).copied().unwrap_or_default() <= *term;
            if term < newest && of_old.iter().filter(follows).count() * 2 > of_old.len() {
                let message = format!(
                    "{leader} leads term {newest} with the voters {config:?}, but {old}, the \
                     leader of term {term} with the voters {of_old:?}, may still have a majority \
                     too"
                );
                return Err(Violation::new("G-I11 UsableConfigs", message).at([*leader, *old]));
            }
        }
        Ok(())
    }
}
