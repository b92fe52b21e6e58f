//! The backtracking search for a valid order of one key's operations.
//!
//! The requests and responses of the answered operations form a doubly linked list, in the order
//! they happened. Any request before the first response in the list can be placed next. Placing an
//! operation unlinks its two entries, and backtracking links them in again. Unanswered operations
//! aren't in the list, because they don't have to be placed at all.

use super::{Model, Stuck};
use crate::explore::fasthash::Fast;
use crate::history::Operation;
use std::collections::HashSet;

/// How a turn of one key's search ended.
pub(super) enum TurnResult {
    Ordered,
    /// Every order was tried, and none is valid.
    NoOrder,
    /// The turn's steps are used up. The next turn continues from here.
    Paused,
}

/// An index into the linked list. The list has a sentinel at each end, so unlinking and relinking
/// need no special cases.
type ListIndex = usize;
const HEAD: ListIndex = 0;

/// Where the search looks for the next operation to place.
#[derive(Clone, Copy)]
enum Cursor {
    /// At this entry of the list.
    Answered(ListIndex),
    /// At this index into the operations. A candidate has to be requested before the position
    /// `limit` in the history.
    Unanswered { index: usize, limit: u64 },
}

/// A request or a response in the linked list.
#[derive(Clone, Copy)]
struct ListEntry {
    operation: usize,
    is_response: bool,
}

/// Where an answered operation is in the linked list.
#[derive(Clone, Copy, Default)]
struct Span {
    request: ListIndex,
    response: ListIndex,
}

/// An operation in the order so far, with what's needed to undo it.
struct Placed<S> {
    operation: usize,
    before: S,
    /// Where the search continues after it backtracks.
    resume: Cursor,
}

pub(super) struct Search<'a, M: Model> {
    model: &'a M,
    /// First the answered operations, then the unanswered ones, each in the order of their
    /// requests.
    operations: Vec<&'a Operation<M::Op, M::Ret>>,
    /// The number of answered operations.
    answered: usize,
    entries: Vec<ListEntry>,
    next: Vec<ListIndex>,
    prev: Vec<ListIndex>,
    /// Indexed by answered operation.
    spans: Vec<Span>,
    set: PlacedSet,
    state: M::State,
    path: Vec<Placed<M::State>>,
    /// The number of answered operations in `path`.
    placed: usize,
    /// Where the next turn begins.
    cursor: Cursor,
    /// The combinations of placed operations and state that we've already reached.
    tried: HashSet<(Box<[u64]>, M::State), Fast>,
    /// The farthest we've come: the number of placed operations, the operation that had to come
    /// next, and the state.
    best: Option<(usize, usize, M::State)>,
}

fn sort_events(events: &mut [(u64, usize, bool)]) {
    events.sort_unstable();
}

impl<'a, M: Model> Search<'a, M> {
    pub(super) fn new(
        model: &'a M,
        start: M::State,
        operations: &[&'a Operation<M::Op, M::Ret>],
    ) -> Self {
        let (mut sorted, unanswered): (Vec<&'a Operation<_, _>>, Vec<_>) = operations
            .iter()
            .partition(|operation| operation.returned.is_some());
        let answered = sorted.len();
        sorted.extend(unanswered);

        let mut order: Vec<(u64, usize, bool)> = Vec::with_capacity(2 * answered);
        for (i, operation) in sorted[..answered].iter().enumerate() {
            order.push((operation.invoked.place, i, false));
            order.push((operation.end(), i, true));
        }
        sort_events(&mut order);

        let len = order.len() + 2;
        let mut spans = vec![Span::default(); answered];
        // The entry at `HEAD` is a placeholder, which is never read.
        let mut entries = vec![ListEntry {
            operation: usize::MAX,
            is_response: true,
        }];
        for &(_, operation, is_response) in &order {
            if is_response {
                spans[operation].response = entries.len();
            } else {
                spans[operation].request = entries.len();
            }
            entries.push(ListEntry {
                operation,
                is_response,
            });
        }

        Search {
            model,
            set: PlacedSet::new(answered, sorted.len() - answered),
            operations: sorted,
            answered,
            entries,
            next: (1..=len).collect(),
            prev: (0..len).map(|i| i.saturating_sub(1)).collect(),
            spans,
            state: start,
            path: Vec::with_capacity(answered),
            placed: 0,
            cursor: Cursor::Answered(HEAD + 1),
            tried: HashSet::default(),
            best: None,
        }
    }

    /// Continues the search for up to `max_steps` steps. Returns how many it took, and why it
    /// stopped.
    pub(super) fn run(&mut self, max_steps: u64) -> (u64, TurnResult) {
        let mut steps = 0;
        let mut cursor = self.cursor;
        while self.placed < self.answered {
            let Some((operation, resume)) = self.next_candidate(&mut cursor) else {
                match self.path.pop() {
                    Some(last) => cursor = self.backtrack(last),
                    None => return (steps, TurnResult::NoOrder),
                }
                continue;
            };

            if steps == max_steps {
                self.cursor = cursor;
                return (steps, TurnResult::Paused);
            }
            steps += 1;
            cursor = if self.place(operation, resume) {
                Cursor::Answered(self.next[HEAD])
            } else {
                resume
            };
        }
        (steps, TurnResult::Ordered)
    }

    /// Returns the next operation to try in this position, and the cursor for the one after it.
    fn next_candidate(&mut self, cursor: &mut Cursor) -> Option<(usize, Cursor)> {
        if let Cursor::Answered(at) = *cursor {
            let ListEntry {
                operation,
                is_response,
            } = self.entries[at];
            if !is_response {
                return Some((operation, Cursor::Answered(self.next[at])));
            }
            // Nothing that was requested after this response can come before it.
            self.update_best();
            *cursor = Cursor::Unanswered {
                index: self.answered,
                limit: self.operations[operation].end(),
            };
        }

        let Cursor::Unanswered {
            index: mut i,
            limit,
        } = *cursor
        else {
            unreachable!("set just above")
        };
        while i < self.operations.len() && self.operations[i].invoked.place < limit {
            if !self.set.contains(i) {
                let index = i + 1;
                return Some((i, Cursor::Unanswered { index, limit }));
            }
            i += 1;
        }
        None
    }

    /// Appends `operation` to the order. Returns false if the model rejects it here, or if it leads
    /// nowhere new.
    fn place(&mut self, operation: usize, resume: Cursor) -> bool {
        let details = self.operations[operation];
        let Some(after) = self.model.apply(&self.state, &details.op, details.ret()) else {
            return false;
        };
        let is_unanswered = operation >= self.answered;
        if is_unanswered && after == self.state {
            return false; // Any order with this operation is also valid without it.
        }

        self.set.insert(operation);
        if !self.tried.insert((self.set.key(), after.clone())) {
            self.set.remove(operation);
            return false;
        }

        if !is_unanswered {
            self.placed += 1;
            let Span { request, response } = self.spans[operation];
            self.unlink(request);
            self.unlink(response);
        }
        let before = std::mem::replace(&mut self.state, after);

        // If any valid order continues from here, then one continues with this read. An exhausted
        // cursor keeps us from trying the alternatives.
        let only_reads = |ret| self.model.only_reads(&details.op, ret);
        let resume = if details.ret().is_some_and(only_reads) {
            Cursor::Unanswered {
                index: self.operations.len(),
                limit: 0,
            }
        } else {
            resume
        };
        self.path.push(Placed {
            operation,
            before,
            resume,
        });
        true
    }

    fn backtrack(&mut self, last: Placed<M::State>) -> Cursor {
        self.state = last.before;
        self.set.remove(last.operation);
        if last.operation < self.answered {
            self.placed -= 1;
            let Span { request, response } = self.spans[last.operation];
            // Relink in the opposite order, or an entry would point to a removed one.
            self.relink(response);
            self.relink(request);
        }
        last.resume
    }

    fn unlink(&mut self, at: ListIndex) {
        let prev = self.prev[at];
        let next = self.next[at];
        self.next[prev] = next;
        self.prev[next] = prev;
    }

    fn relink(&mut self, at: ListIndex) {
        let prev = self.prev[at];
        let next = self.next[at];
        self.next[prev] = at;
        self.prev[next] = at;
    }

    /// Records the current position if it's the farthest so far.
    fn update_best(&mut self) {
        if self
            .best
            .as_ref()
            .is_some_and(|(placed, ..)| *placed >= self.placed)
        {
            return;
        }

        let mut at = self.next[HEAD];
        while !self.entries[at].is_response {
            at = self.next[at];
        }
        self.best = Some((self.placed, self.entries[at].operation, self.state.clone()));
    }

    /// Describes how far an unsuccessful search got. `steps` is the total for all keys.
    pub(super) fn stuck(mut self, key: &M::Key, steps: u64) -> Stuck {
        self.update_best();
        let (placed, operation, state) = self.best.expect("an operation was left");
        let details = self.operations[operation];
        let text = format!(
            "operation {} of client {}, {:?} → {:?}, finds the state {:?}",
            details.id,
            details.client,
            details.op,
            details.ret().expect("it was answered"),
            state
        );
        Stuck {
            key: format!("{key:?}"),
            operation: details.id,
            placed,
            of: self.answered,
            steps,
            text,
        }
    }
}

/// A bit set of the placed operations.
///
/// At any point, nearly all early operations are placed and no late ones are. The cache key only
/// includes the words in between, which are usually one or two however long the history is.
struct PlacedSet {
    answered: Vec<u64>,
    unanswered: Vec<u64>,
    first_unanswered: usize,
    /// All words of `answered` before this one are full.
    low: usize,
    /// All words of `answered` after this one are empty.
    high: usize,
}

impl PlacedSet {
    fn new(answered: usize, unanswered: usize) -> Self {
        PlacedSet {
            answered: vec![0; answered.div_ceil(64).max(1)],
            unanswered: vec![0; unanswered.div_ceil(64)],
            first_unanswered: answered,
            low: 0,
            high: 0,
        }
    }

    /// Returns the word that holds the bit for `operation`, and the bit's mask.
    fn word(&mut self, operation: usize) -> (&mut u64, u64) {
        match operation.checked_sub(self.first_unanswered) {
            Some(i) => (&mut self.unanswered[i / 64], 1 << (i % 64)),
            None => (&mut self.answered[operation / 64], 1 << (operation % 64)),
        }
    }

    fn contains(&mut self, operation: usize) -> bool {
        let (word, bit) = self.word(operation);
        *word & bit != 0
    }

    fn insert(&mut self, operation: usize) {
        let (word, bit) = self.word(operation);
        *word |= bit;
        if operation < self.first_unanswered {
            self.high = self.high.max(operation / 64);
            while self.low < self.high && self.answered[self.low] == u64::MAX {
                self.low += 1;
            }
        }
    }

    fn remove(&mut self, operation: usize) {
        let (word, bit) = self.word(operation);
        *word &= !bit;
        if operation < self.first_unanswered {
            self.low = self.low.min(operation / 64);
            while self.high > self.low && self.answered[self.high] == 0 {
                self.high -= 1;
            }
        }
    }

    fn key(&self) -> Box<[u64]> {
        let window = &self.answered[self.low..=self.high];
        let mut key = Vec::with_capacity(1 + self.unanswered.len() + window.len());
        key.push(self.low as u64);
        key.extend_from_slice(&self.unanswered);
        key.extend_from_slice(window);
        key.into_boxed_slice()
    }
}
