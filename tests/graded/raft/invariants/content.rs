use super::{Held, changed};
use dist_raft::{Index, Kv, KvView, Term, Update, Write, decode};
use node::Addr;
use sim::internal::Map;
use sim::{Checker, Event, Step, Violation};
use std::collections::BTreeMap;
use std::sync::Arc;

const LABEL: &str = "G-I12 SnapshotLabel";
const ONCE: &str = "G-I9 ExactlyOnce";

/// **G-I12 SnapshotLabel**, as defined in `invariants.md`. Replays the committed entries, and
/// compares the result with each server's state. If the *writes* in the state differ from those in
/// the log, it reports **G-I9**.
///
/// The entries are taken from the logs of the servers, which other invariants compare.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Content {
    /// Every entry that any log has contained, and the term of the entry before it.
    seen: Map<(u64, u64), (Held, u64)>,
    /// The state after each committed entry, and the term of this entry.
    states: Vec<(u64, Arc<State>)>,
    /// Each running server's last known state: both ends of its log, its commit index and its
    /// applied index.
    #[allow(clippy::type_complexity)] // explained above
    shown: Map<Addr, ([(u64, u64); 2], u64, u64)>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct State {
    store: BTreeMap<String, String>,
    sessions: BTreeMap<u64, u64>,
}

impl Default for Content {
    fn default() -> Self {
        Content { seen: Map::new(), states: vec![Default::default()], shown: Map::new() }
    }
}

impl Checker<Kv> for Content {
    fn after(&mut self, step: &Step<'_, Kv>) -> Result<(), Violation> {
        if matches!(step.event, Event::Crash | Event::Boot) {
            self.shown.remove(&step.node);
        }
        if changed(step).is_none() {
            return Ok(());
        }
        let Some(view) = step.stepped() else {
            return Ok(());
        };
        let raft = &view.raft;
        let last = raft.last_index();
        let ends = [
            (raft.snapshot_index.0, raft.snapshot_term.0),
            (last.0, raft.term_at(last).unwrap_or_default().0),
        ];
        let now = (ends, raft.commit_index.0, view.applied.0);
        let before = self.shown.insert(step.node, now);
        if before == Some(now) {
            return Ok(());
        }
        if view.applied.0 != raft.last_applied.0 {
            let addr = step.node;
            let message = format!(
                "the state of {addr} goes up to entry {}, but its Raft says that the last applied \
                 entry is {}",
                view.applied, raft.last_applied
            );
            return Err(Violation::new(LABEL, message).at([addr]));
        }
        self.learn(view);
        if let Some((_, _, applied)) = before
            && view.applied.0 < applied
        {
            let addr = step.node;
            let message = format!(
                "the state of {addr} went back from entry {applied} to entry {} without a restart",
                view.applied
            );
            return Err(Violation::new(LABEL, message).at([addr]));
        }
        self.compare(step.node, view)
    }
}

impl Content {
    fn learn(&mut self, view: &KvView) {
        let raft = &view.raft;
        let mut behind = raft.snapshot_term.0;
        for (index, entry) in raft.entries() {
            let at = (index.0, entry.term.0);
            self.seen.entry(at).or_insert_with(|| (Held::of(entry), behind));
            behind = entry.term.0;
        }
        let commit = raft.commit_index.0.max(raft.snapshot_index.0);
        let Some(Term(mut term)) = raft.term_at(Index(commit)) else {
            return;
        };
        // Go back from the last committed entry: each entry is stored with the term of the one
        // before it.
        let (mut chain, mut index) = (Vec::new(), commit);
        while index >= self.states.len() as u64 {
            let Some((held, before)) = self.seen.get(&(index, term)) else {
                return;
            };
            chain.push((term, held.clone()));
            (index, term) = (index - 1, *before);
        }
        for (term, held) in chain.into_iter().rev() {
            let last = &self.states[self.states.len() - 1].1;
            let next = after(last, held);
            self.states.push((term, next));
        }
    }

    fn compare(&self, addr: Addr, view: &KvView) -> Result<(), Violation> {
        let place = |index: Index| usize::try_from(index.0).unwrap_or(usize::MAX);
        let (index, term) = (view.raft.snapshot_index, view.raft.snapshot_term);
        if let Some((of, _)) = self.states.get(place(index))
            && *of != term.0
        {
            let message = format!(
                "the snapshot of {addr} says that entry {index} is from term {term}, but that \
                 entry is from term {of}"
            );
            return Err(Violation::new(LABEL, message).at([addr]));
        }
        let Some((_, state)) = self.states.get(place(view.applied)) else {
            return Ok(());
        };
        let (name, what) = if state.sessions != view.sessions {
            let (is, of) = (&view.sessions, &state.sessions);
            (ONCE, format!("the clients' last writes as {is:?} instead of {of:?}"))
        } else if state.store != view.store {
            (LABEL, format!("the values {:?} instead of {:?}", view.store, state.store))
        } else {
            return Ok(());
        };
        let message = format!("the state of {addr} after entry {} has {what}", view.applied);
        Err(Violation::new(name, message).at([addr]))
    }
}

/// The state after an entry.
fn after(state: &Arc<State>, held: Held) -> Arc<State> {
    let Held::Command(bytes) = held else {
        return state.clone();
    };
    let Write { client, seq, update } = decode(&bytes.into());
    if state.sessions.get(&client.0).is_some_and(|s| *s >= seq) {
        return state.clone();
    }
    let mut next = State::clone(state);
    next.sessions.insert(client.0, seq);
    match update {
        Update::Put { key, value } => {
            next.store.insert(key, value);
        }
        Update::Append { key, text } => next.store.entry(key).or_default().push_str(&text),
        Update::Swap { key, from, to } => {
            if next.store.get(&key) == from.as_ref() {
                next.store.insert(key, to);
            }
        }
        Update::Delete { key } => {
            next.store.remove(&key);
        }
    }
    Arc::new(next)
}
