//! Stage 5: the queues of clients waiting for a lock, in the order they arrived.

use crate::names::{Name, Owner};
use crate::server::Caller;
use crate::view::WaiterView;
use node::LocalTime;
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

/// A waiting client. The tests create values of this type with exactly these fields, so if you need
/// to remember more, put it in [`WaitQueue`].
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Waiter {
    /// The request or operation that gets the reply.
    pub caller: Caller,
    /// The owner value of the lease that it asks for.
    pub owner: Owner,
    /// The TTL of that lease.
    pub ttl: Duration,
    /// When the client stops waiting. At exactly this instant, its time is already up.
    pub deadline: LocalTime,
}

/// A server's queues, one for each lock that clients are waiting for. If nobody is waiting for a
/// lock, the lock doesn't have an entry here.
///
/// [`crate::ServerConfig::max_waiters`] limits the number of waiters. Their size depends on the
/// names and owners, so whoever accepts the requests has to limit those.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct WaitQueue {
    queues: BTreeMap<Name, VecDeque<Waiter>>,
}

impl WaitQueue {
    /// Whether there is a queue for `name`. Clients whose time is up count until they are removed.
    pub fn has(&self, name: &Name) -> bool {
        self.queues.contains_key(name)
    }

    /// The number of clients that wait, for all locks.
    pub fn len(&self) -> usize {
        self.queues.values().map(VecDeque::len).sum()
    }

    /// Whether no client waits.
    pub fn is_empty(&self) -> bool {
        self.queues.is_empty()
    }

    /// **Task 5.1** (join the queue): adds `waiter` to the queue for `name`, behind everyone who
    /// arrived earlier.
    ///
    /// An owner appears in a queue at most once. If the owner is already waiting for this lock, it
    /// didn't get a reply and has retried its request. In that case, it keeps its place, its
    /// deadline, and its TTL, but the reply goes to its latest request.
    pub fn join(&mut self, name: &Name, waiter: Waiter) {
        todo!("task 5.1")
    }

    /// **Task 5.2** (choose the next client): removes and returns the client that has waited
    /// longest for `name`, counting only clients whose deadline is after `now`.
    ///
    /// All the other clients stay in the queue. That includes those whose time is up, because they
    /// still need a reply.
    ///
    /// If the queue becomes empty, it's removed.
    pub fn next(&mut self, now: LocalTime, name: &Name) -> Option<Waiter> {
        todo!("task 5.2")
    }

    /// **Task 5.3** (the time is up): removes the clients in the queue for `name` whose time is up
    /// at `now`, and returns them in queue order.
    ///
    /// The other clients keep their places. If the queue becomes empty, it's removed.
    pub fn impatient(&mut self, now: LocalTime, name: &Name) -> Vec<Waiter> {
        todo!("task 5.3")
    }

    /// Removes the clients for which `is_it` is true, because they have gone away. Returns whether
    /// there were any.
    pub fn leave(&mut self, name: &Name, is_it: impl Fn(&Waiter) -> bool) -> bool {
        let Some(queue) = self.queues.get_mut(name) else {
            return false;
        };
        let before = queue.len();
        queue.retain(|w| !is_it(w));
        let left = queue.len() < before;
        if queue.is_empty() {
            self.queues.remove(name);
        }
        left
    }

    /// Whether `owner` waits for `name`.
    pub fn contains(&self, name: &Name, owner: &Owner) -> bool {
        let mut queue = self.queues.get(name).into_iter().flatten();
        queue.any(|w| w.owner == *owner)
    }

    /// The lock for which `caller` waits.
    pub fn waits_for(&self, caller: Caller) -> Option<Name> {
        let mut all = self.queues.iter();
        all.find(|(_, queue)| queue.iter().any(|w| w.caller == caller))
            .map(|(name, _)| name.clone())
    }

    /// The earliest deadline in the queue for `name`.
    pub fn first_deadline(&self, name: &Name) -> Option<LocalTime> {
        self.queues.get(name)?.iter().map(|w| w.deadline).min()
    }

    /// The clients that wait, for checkers and traces.
    pub fn view(&self) -> Vec<WaiterView> {
        let mut all = Vec::new();
        for (name, queue) in &self.queues {
            all.extend(queue.iter().map(|w| WaiterView {
                name: name.clone(),
                owner: w.owner.clone(),
            }));
        }
        all
    }
}
