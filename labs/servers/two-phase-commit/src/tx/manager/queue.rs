//! A queue of the queries that are waiting for one database connection. A driver fills it, and the
//! task that owns the connection drains it.

use dist_commit::{Query, Session};
use std::cell::RefCell;
use std::collections::{BTreeSet, VecDeque};
use tokio::sync::Notify;

/// A driver's query, and the session that it's for.
pub(super) type Job = (Session, Query);

/// Holds each query at most once.
///
/// The coordinator repeats an unacknowledged commit every second. If we queued each copy, a slow
/// database would fall further behind the longer it took.
#[derive(Default)]
pub(super) struct Queue {
    order: RefCell<VecDeque<Job>>,
    /// The queries in `order`, and the one that the database is working on.
    unfinished: RefCell<BTreeSet<Job>>,
    added: Notify,
}

impl Queue {
    /// Adds a query, unless an identical one is unfinished. In that case, one result serves both.
    pub fn push(&self, job: Job) {
        if self.unfinished.borrow_mut().insert(job.clone()) {
            self.order.borrow_mut().push_back(job);
            self.added.notify_one();
        }
    }

    /// Removes the oldest waiting query. Its duplicates are still dropped until [`Queue::finish`].
    pub fn pop(&self) -> Option<Job> {
        self.order.borrow_mut().pop_front()
    }

    /// Like [`Queue::pop`], but waits if the queue is empty.
    pub async fn next(&self) -> Job {
        loop {
            match self.pop() {
                Some(job) => return job,
                None => self.added.notified().await,
            }
        }
    }

    /// Marks a query as done, so that the same query can be queued again.
    pub fn finish(&self, job: &Job) {
        self.unfinished.borrow_mut().remove(job);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn duplicates_are_dropped_until_the_query_finishes() {
        let commit = |name: &str| (Session::Control, Query::CommitPrepared(name.into()));
        let queue = Queue::default();
        for name in ["a", "b", "a", "b"] {
            queue.push(commit(name));
        }
        assert_eq!(queue.pop(), Some(commit("a")));

        queue.push(commit("a"));
        assert_eq!([queue.pop(), queue.pop()], [Some(commit("b")), None]);

        queue.finish(&commit("a"));
        queue.push(commit("a"));
        assert_eq!(queue.pop(), Some(commit("a")));
    }
}
