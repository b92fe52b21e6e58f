//! A record of clients' requests and responses, for the checkers in [`crate::linear`] and
//! [`crate::txn`].
//!
//! A history has to be complete. An operation without a response may have taken effect, may do so
//! later, or may never do so. It therefore stays in the history, as if it returned at infinity. If
//! a checker dropped an unanswered write, it couldn't explain a read of that value.
//!
//! Two events can happen in the same simulated microsecond, so each one also records its position
//! in the order of all events.

use crate::call::Call;
use std::collections::BTreeMap;

/// When an event happened.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Instant {
    /// The position in the order of all events. The event with the smaller position came first.
    pub place: u64,
    /// True time in microseconds, for display.
    pub at: u64,
}

/// A response that a client received.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Told<R> {
    /// When the response arrived.
    pub when: Instant,
    /// The returned value.
    pub ret: R,
}

/// A client's request and its responses.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Operation<O, R> {
    /// An ID that's unique within the history.
    pub id: u64,
    /// Who sent the request, such as a node's address, a client's number or a connection.
    pub client: u32,
    /// The request.
    pub op: O,
    /// When the request was sent.
    pub invoked: Instant,
    /// The final response, or `None` if it hasn't arrived or was lost.
    pub returned: Option<Told<R>>,
    /// The responses before the final one, as in a watch.
    pub more: Vec<Told<R>>,
}

impl<O, R> Operation<O, R> {
    /// Returns the position of the final response, or `u64::MAX` if there is none.
    pub fn end(&self) -> u64 {
        self.returned
            .as_ref()
            .map_or(u64::MAX, |response| response.when.place)
    }

    /// Returns the value of the final response.
    pub fn ret(&self) -> Option<&R> {
        self.returned.as_ref().map(|response| &response.ret)
    }
}

/// All operations of a run, in the order of their requests.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct History<O, R> {
    operations: Vec<Operation<O, R>>,
    index: Index,
    /// The position that the next event gets.
    next: u64,
}

/// Maps an operation's ID to its index. This is a separate, non-generic type so that the map's code
/// is only compiled once.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
struct Index(BTreeMap<u64, usize>);

impl Index {
    fn insert(&mut self, id: u64, position: usize) -> Option<usize> {
        self.0.insert(id, position)
    }

    fn get(&self, id: u64) -> Option<usize> {
        self.0.get(&id).copied()
    }
}

impl<O, R> Default for History<O, R> {
    fn default() -> Self {
        History {
            operations: Vec::new(),
            index: Index::default(),
            next: 0,
        }
    }
}

/// The error for a response to an operation that isn't open. The simulator reports such a response
/// as a violation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum BadAnswer {
    /// No client requested the operation with this ID.
    NeverAsked(u64),
    /// The operation with this ID already had its final response.
    AnsweredTwice(u64),
}

impl std::fmt::Display for BadAnswer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            BadAnswer::NeverAsked(id) => {
                write!(
                    f,
                    "operation {id} was answered, but nobody asked for it: call `cx.ret` with the \
                     ID from `on_op`"
                )
            }
            BadAnswer::AnsweredTwice(id) => write!(
                f,
                "operation {id} was answered twice: `cx.ret` ends an operation, while \
                 `cx.ret_more` doesn't"
            ),
        }
    }
}

impl std::error::Error for BadAnswer {}

impl<O, R> History<O, R> {
    /// Creates an empty history.
    pub fn new() -> Self {
        Self::default()
    }

    fn next_instant(&mut self, at: u64) -> Instant {
        let place = self.next;
        self.next += 1;
        Instant { place, at }
    }

    /// Records that `client` requested `op` at the true time `at`, in microseconds.
    ///
    /// # Panics
    ///
    /// Panics if the history already has an operation with this `id`.
    pub fn invoke(&mut self, at: u64, client: u32, id: u64, op: O) {
        let invoked = self.next_instant(at);
        let duplicate = self.index.insert(id, self.operations.len());
        assert!(
            duplicate.is_none(),
            "operation {id} is already in the history: give each operation its own ID"
        );
        self.operations.push(Operation {
            id,
            client,
            op,
            invoked,
            returned: None,
            more: Vec::new(),
        });
    }

    /// Records a response to the operation `id`. If `last` is true, it ends the operation.
    pub fn told(&mut self, at: u64, id: u64, ret: R, last: bool) -> Result<(), BadAnswer> {
        let when = self.next_instant(at);
        let index = self.index.get(id).ok_or(BadAnswer::NeverAsked(id))?;
        let operation = &mut self.operations[index];
        if operation.returned.is_some() {
            return Err(BadAnswer::AnsweredTwice(id));
        }

        let response = Told { when, ret };
        if last {
            operation.returned = Some(response);
        } else {
            operation.more.push(response);
        }
        Ok(())
    }

    /// Merges operations that were recorded separately, for example by the client threads of a real
    /// system.
    ///
    /// The positions of requests and final responses are recomputed from their times. If one
    /// operation ends at the same time as another starts, they count as overlapping.
    ///
    /// # Panics
    ///
    /// Panics if two operations have the same ID.
    pub fn from_times(operations: impl IntoIterator<Item = Operation<O, R>>) -> Self {
        let mut operations: Vec<_> = operations.into_iter().collect();

        // Each event is (time, is a response, operation), so requests sort first if times are
        // equal.
        let mut events: Vec<(u64, bool, usize)> = Vec::new();
        for (i, operation) in operations.iter().enumerate() {
            events.push((operation.invoked.at, false, i));
            if let Some(response) = &operation.returned {
                events.push((response.when.at, true, i));
            }
        }
        sort_events(&mut events);

        for (place, &(_, is_response, i)) in events.iter().enumerate() {
            let operation = &mut operations[i];
            match (&mut operation.returned, is_response) {
                (Some(response), true) => response.when.place = place as u64,
                _ => operation.invoked.place = place as u64,
            }
        }

        crate::sort::by_key(&mut operations, |operation| operation.invoked.place);
        let mut index = Index::default();
        for (i, operation) in operations.iter().enumerate() {
            let duplicate = index.insert(operation.id, i);
            assert!(
                duplicate.is_none(),
                "two operations have the ID {}: give each its own",
                operation.id
            );
        }
        History {
            operations,
            index,
            next: events.len() as u64,
        }
    }

    /// Builds the history of a simulated run.
    pub fn of_calls(calls: &[Call<O, R>]) -> Self
    where
        O: Clone,
        R: Clone,
    {
        let mut history = History::new();
        for call in calls {
            let mut responses: Vec<_> = call
                .rets
                .iter()
                .map(|ret| Told {
                    when: Instant {
                        place: ret.order,
                        at: ret.at.as_micros(),
                    },
                    ret: ret.value.clone(),
                })
                .collect();
            let returned = if call.done { responses.pop() } else { None };
            let invoked = Instant {
                place: call.asked_order,
                at: call.asked.as_micros(),
            };

            let id = call.id.number();
            history.index.insert(id, history.operations.len());
            let last = returned.as_ref().map_or(invoked, |response| response.when);
            history.next = history.next.max(last.place + 1);
            history.operations.push(Operation {
                id,
                client: call.process as u32,
                op: call.op.clone(),
                invoked,
                returned,
                more: responses,
            });
        }
        history
    }

    /// Returns all operations, in the order of their requests.
    pub fn operations(&self) -> &[Operation<O, R>] {
        &self.operations
    }

    /// Looks up an operation by its ID.
    pub fn get(&self, id: u64) -> Option<&Operation<O, R>> {
        self.index.get(id).map(|i| &self.operations[i])
    }

    /// Returns the operations that don't have a final response.
    pub fn unanswered(&self) -> impl Iterator<Item = &Operation<O, R>> {
        self.operations
            .iter()
            .filter(|operation| operation.returned.is_none())
    }
}

fn sort_events(events: &mut [(u64, bool, usize)]) {
    events.sort_unstable();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unanswered_operation_stays_and_ends_at_infinity() {
        let mut history = History::new();
        history.invoke(5, 1, 10, "write");
        history.invoke(5, 2, 11, "read");
        history.told(5, 11, "old", true).unwrap();
        assert_eq!(history.operations().len(), 2);
        assert_eq!(history.get(10).unwrap().end(), u64::MAX);
        assert_eq!(history.unanswered().count(), 1);
        assert!(history.get(10).unwrap().invoked < history.get(11).unwrap().invoked);
    }

    #[test]
    fn duplicate_and_unrequested_responses_are_errors() {
        let mut history = History::new();
        history.invoke(0, 1, 1, "watch");
        assert_eq!(history.told(1, 1, 7, false), Ok(()));
        assert_eq!(history.told(2, 1, 8, true), Ok(()));
        assert_eq!(
            history.told(3, 1, 9, true),
            Err(BadAnswer::AnsweredTwice(1))
        );
        assert_eq!(history.told(3, 2, 9, true), Err(BadAnswer::NeverAsked(2)));
        assert_eq!(history.get(1).unwrap().more.len(), 1);
    }

    #[test]
    fn equal_times_overlap_when_logs_are_merged() {
        let timed = |id, from, to| Operation {
            id,
            client: id as u32,
            op: (),
            invoked: Instant { place: 0, at: from },
            returned: Some(Told {
                when: Instant { place: 0, at: to },
                ret: (),
            }),
            more: Vec::new(),
        };
        let history = History::from_times([timed(1, 3, 5), timed(2, 5, 6), timed(3, 6, 6)]);
        let [a, b, c] = history.operations() else {
            panic!("three operations")
        };
        assert!(b.invoked.place < a.end(), "asked when the other returned");
        assert!(a.end() < c.invoked.place);
    }
}
