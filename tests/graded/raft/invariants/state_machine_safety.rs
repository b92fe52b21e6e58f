use super::{Held, changed};
use dist_raft::{Command, Index, Msg, Payload, Raft, Ret, Term, View};
use node::{Addr, Node};
use sim::internal::Map;
use sim::{Checker, Event, Step, Violation};
use std::hash::{Hash, Hasher};

const NAME: &str = "G-I5 StateMachineSafety";

/// **G-I5 StateMachineSafety**, as defined in `invariants.md`. Compares each committed entry with
/// the first that any server committed at its index.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct StateMachineSafety {
    /// For each index, from 1 on. `None` for entries that were only visible in snapshots.
    committed: Vec<Option<Line>>,
}

/// The term of an entry, its content, and its first commit.
type Line = (u64, Held, FirstCommit);

/// Describes an entry's first commit for a failure message. The debugger finds that step by its
/// server and time. All values compare as equal, because otherwise the explorer would revisit a
/// state for each of them.
#[derive(Clone, Debug)]
struct FirstCommit(String);

impl PartialEq for FirstCommit {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for FirstCommit {}

impl Hash for FirstCommit {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl<N: Node<Msg = Msg, View: AsRef<View>>> Checker<N> for StateMachineSafety {
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        let Some(view) = changed(step) else {
            return Ok(());
        };
        let (addr, commit) = (step.node, view.commit_index);
        if commit.0 > view.last_index().0 {
            let message = format!(
                "the commit index of {addr} is {commit}, but its log ends at entry {}",
                view.last_index()
            );
            return Err(Violation::new(NAME, message).at([addr]));
        }
        if view.last_applied.0 > commit.0.max(view.snapshot_index.0) {
            let message = format!(
                "{addr} has applied entry {}, but its commit index is only {commit}",
                view.last_applied
            );
            return Err(Violation::new(NAME, message).at([addr]));
        }
        let upto = usize::try_from(commit.0).unwrap_or(usize::MAX);
        if self.committed.len() < upto {
            self.committed.resize(upto, None);
        }
        for (index, entry) in view.entries().take_while(|(index, _)| index.0 <= commit.0) {
            let place = &mut self.committed[index.0 as usize - 1];
            let shown = || format!("{:?} from term {}", entry.payload, entry.term);
            let (term, held, FirstCommit(first)) = place.get_or_insert_with(|| {
                let first =
                    format!("{} was already committed there by {addr} at {}", shown(), step.now);
                (entry.term.0, Held::of(entry), FirstCommit(first))
            });
            if *term != entry.term.0 || !held.is_in(entry) {
                let message = format!("{addr} committed {} as entry {index}, but {first}", shown());
                return Err(Violation::new(NAME, message).at([addr]));
            }
        }
        Ok(())
    }
}

/// **G-I5** for what Raft reports to its state machine. A server reports each index after its
/// snapshot once and in order, and only starts over after a restart or for a new watch. All servers
/// report the same entries. This is for a [`Raft`] without a store, whose clients get the reports.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Told {
    /// For each index: the term, and the bytes of the command.
    entries: Map<u64, (u64, Option<Vec<u8>>)>,
    /// The last index that each server has reported.
    last: Map<Addr, u64>,
}

impl Checker<Raft> for Told {
    fn after(&mut self, step: &Step<'_, Raft>) -> Result<(), Violation> {
        match step.event {
            Event::Op { op: dist_raft::Op::Watch, .. } | Event::Crash => {
                self.last.remove(&step.node);
                Ok(())
            }
            Event::Ret { ret: Ret::Install { index, .. }, .. } => {
                self.last.insert(step.node, index.0);
                Ok(())
            }
            Event::Ret { ret: Ret::Committed { index, term, command }, .. } => {
                self.told(step, *index, *term, command.as_ref())
            }
            _ => Ok(()),
        }
    }
}

impl Told {
    fn told(
        &mut self,
        step: &Step<'_, Raft>,
        index: Index,
        term: Term,
        command: Option<&Command>,
    ) -> Result<(), Violation> {
        let addr = step.node;
        let last = self.last.insert(addr, index.0).unwrap_or_default();
        if index.0 != last + 1 {
            let message = format!(
                "{addr} reported entry {index} to its state machine right after entry {last}"
            );
            return Err(Violation::new(NAME, message).at([addr]));
        }
        let bytes = command.map(Command::bytes);
        let new = || (term.0, bytes.map(<[u8]>::to_vec));
        let (first, of_first) = self.entries.entry(index.0).or_insert_with(new);
        if (*first, of_first.as_deref()) != (term.0, bytes) {
            let shown = of_first.clone().map(Command::from);
            let message = format!(
                "{addr} reported {command:?} from term {term} as entry {index}, but {shown:?} \
                 from term {first} was already reported there"
            );
            return Err(Violation::new(NAME, message).at([addr]));
        }
        let held = step.stepped().and_then(|view| view.entry(index));
        let held = held.map(|entry| match &entry.payload {
            Payload::Command(command) => Some(command.bytes()),
            _ => None,
        });
        if held.is_some_and(|held| held != bytes) {
            let message = format!(
                "{addr} reported {command:?} as entry {index}, but its log has a different entry \
                 there"
            );
            return Err(Violation::new(NAME, message).at([addr]));
        }
        Ok(())
    }
}
