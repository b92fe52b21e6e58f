use super::changed;
use dist_raft::{Index, Msg, View};
use node::{Addr, Node};
use sim::internal::Map;
use sim::{Checker, Step, Violation};

/// **G-I4 LeaderCompleteness**, as defined in `invariants.md`.
///
/// The term in which an entry was committed is at most the smallest term of a server that knows it
/// to be committed.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct LeaderCompleteness {
    /// For each index: the term of the entry, and the smallest term of a server that knew it to be
    /// committed.
    committed: Map<u64, (u64, u64)>,
    /// The leaders whose logs were compared with all of these.
    compared: Map<Addr, u64>,
}

impl<N: Node<Msg = Msg, View: AsRef<View>>> Checker<N> for LeaderCompleteness {
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        let Some(view) = changed(step) else {
            return Ok(());
        };
        let news = self.learn(view);
        if view.leads() {
            let before = self.compared.insert(step.node, view.current_term.0);
            if before != Some(view.current_term.0) {
                self.compare(step.node, view, 0)?;
            }
        }
        // An old leader can commit an entry when there is already a new one.
        if let Some(first) = news {
            let leads = |(_, view): &(Addr, &View)| view.leads();
            for (addr, view) in super::views(step).filter(leads) {
                self.compare(addr, view, first)?;
            }
        }
        Ok(())
    }
}

impl LeaderCompleteness {
    /// Records what a server knows to be committed. Returns the first index whose record changed.
    fn learn(&mut self, view: &View) -> Option<u64> {
        let (mut news, current) = (None, view.current_term.0);
        for (index, entry) in view.entries() {
            if index.0 > view.commit_index.0 {
                break;
            }
            let first = (entry.term.0, current);
            let known = self.committed.entry(index.0).or_insert_with(|| {
                news = news.or(Some(index.0));
                first
            });
            if current < known.1 {
                known.1 = current;
                news = news.or(Some(index.0));
            }
        }
        news
    }

    fn compare(&self, leader: Addr, view: &View, first: u64) -> Result<(), Violation> {
        for (index, (term, since)) in self.committed.starting_at(&first) {
            let here = view.term_at(Index(*index)).map(|term| term.0);
            let held = *index < view.snapshot_index.0 || here == Some(*term);
            if view.current_term.0 > *since && !held {
                let message = format!(
                    "{leader} leads term {}, but its log is missing entry {index} from term \
                     {term}, which was committed in term {since} or earlier",
                    view.current_term
                );
                return Err(Violation::new("G-I4 LeaderCompleteness", message).at([leader]));
            }
        }
        Ok(())
    }
}
