use super::{Held, changed};
use dist_raft::{Entry, Msg, View};
use node::{Addr, Node};
use sim::internal::Map;
use sim::{Checker, Event, Step, Violation};

/// For a leader: its term, the index after which its log begins, and the term and content of each
/// entry.
type Log = (u64, u64, Vec<(u64, Held)>);

/// **G-I2 LeaderAppendOnly**, as defined in `invariants.md`. Compares each leader's log with what
/// it has shown before.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct LeaderAppendOnly {
    logs: Map<Addr, Log>,
}

impl<N: Node<Msg = Msg, View: AsRef<View>>> Checker<N> for LeaderAppendOnly {
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        if matches!(step.event, Event::Crash) {
            self.logs.remove(&step.node);
        }
        let Some(view) = changed(step) else {
            return Ok(());
        };
        if !view.leads() {
            self.logs.remove(&step.node);
            return Ok(());
        }
        let (term, start) = (view.current_term.0, view.snapshot_index.0);
        let (t, begins, log) = self.logs.entry(step.node).or_default();
        if *t != term || *begins > start {
            (*t, *begins) = (term, start);
            log.clear();
        }
        // We can't see entries in the snapshot, including any that were appended and compacted in
        // the same step.
        let gone = usize::try_from(start - *begins).unwrap_or(usize::MAX);
        log.drain(..gone.min(log.len()));
        *begins = start;
        let same = log.iter().zip(&view.log).take_while(|(old, new)| is_same(old, new)).count();
        if same < log.len() {
            return Err(changes(step.node, term, start + same as u64 + 1));
        }
        log.extend(view.log[same..].iter().map(|entry| (entry.term.0, Held::of(entry))));
        Ok(())
    }
}

fn is_same((term, held): &(u64, Held), entry: &Entry) -> bool {
    *term == entry.term.0 && held.is_in(entry)
}

fn changes(leader: Addr, term: u64, index: u64) -> Violation {
    let message = format!(
        "{leader}, the leader of term {term}, changed or deleted entry {index} in its own log"
    );
    Violation::new("G-I2 LeaderAppendOnly", message).at([leader])
}
