use super::{Held, changed};
use dist_raft::{Entry, Index, Msg, View};
use node::{Addr, Node};
use sim::{Checker, Step, Violation};

/// **G-I3 LogMatching**, as defined in `invariants.md`.
///
/// This checks that an index and a term always identify the same entry, with the same term before
/// it. If this is true for every index, all earlier entries are equal too.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct LogMatching {
    /// For each index, from 1 on: every entry that any log has contained there.
    seen: Vec<Vec<Seen>>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Seen {
    term: u64,
    held: Held,
    /// The entry as it appears in failure messages.
    text: String,
    /// The term of the entry before it.
    behind: u64,
    /// The first server whose log had the entry.
    by: Addr,
}

impl<N: Node<Msg = Msg, View: AsRef<View>>> Checker<N> for LogMatching {
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        let Some(view) = changed(step) else {
            return Ok(());
        };
        let mut behind = view.snapshot_term.0;
        for (index, entry) in view.entries() {
            self.see(step.node, index, entry, behind)?;
            behind = entry.term.0;
        }
        Ok(())
    }
}

impl LogMatching {
    fn see(&mut self, by: Addr, index: Index, entry: &Entry, behind: u64) -> Result<(), Violation> {
        let place = usize::try_from(index.0 - 1).unwrap_or(usize::MAX);
        if self.seen.len() <= place {
            self.seen.resize_with(place + 1, Vec::new);
        }
        let here = &mut self.seen[place];
        let Some(old) = here.iter().rev().find(|s| s.term == entry.term.0) else {
            let (term, held) = (entry.term.0, Held::of(entry));
            here.push(Seen { term, held, text: format!("{:?}", entry.payload), behind, by });
            // The state must not depend on the order in which the entries were seen.
            here.sort_by_key(|s| s.term);
            return Ok(());
        };
        let what = if !old.held.is_in(entry) {
            let (new, was) = (&entry.payload, &old.text);
            format!("it is {new:?} at {by}, and {was} at {}", old.by)
        } else if old.behind != behind {
            let (new, was) = (behind, old.behind);
            format!(
                "the entry before it is from term {new} at {by}, and from term {was} at {}",
                old.by
            )
        } else {
            return Ok(());
        };
        let term = entry.term;
        let message =
            format!("{by} and {} both have an entry {index} from term {term}, but {what}", old.by);
        Err(Violation::new("G-I3 LogMatching", message).at([old.by, by]))
    }
}
