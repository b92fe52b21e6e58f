//! Pending timers, and the task that fires them.

use super::Shell;
use crate::Node;
use crate::driver::{Input, TimerChange};
use std::collections::BTreeMap;
use tokio::time::Instant;

/// How many inputs the task handles before it yields to other tasks.
const MAX_INPUTS_PER_TURN: usize = 256;

/// A node's pending timers, indexed both by deadline and by value. Each value appears at most once.
pub(super) struct Timers<T> {
    /// Keyed by deadline and sequence number.
    due: BTreeMap<(Instant, u64), T>,
    by_value: BTreeMap<T, (Instant, u64)>,
    /// The next sequence number. Timers with equal deadlines fire in the order they were set.
    next: u64,
}

impl<T: Clone + Ord> Timers<T> {
    pub fn new() -> Self {
        Timers {
            due: BTreeMap::new(),
            by_value: BTreeMap::new(),
            next: 0,
        }
    }

    /// Drains `changes` and applies them in order. Returns true if the earliest deadline changed.
    pub fn apply(&mut self, now: Instant, changes: &mut Vec<TimerChange<T>>) -> bool {
        if changes.is_empty() {
            return false;
        }

        let earliest = self.earliest();
        for apply in changes.drain(..) {
            match apply {
                TimerChange::Set(timer, after) => {
                    self.remove(&timer);
                    // A deadline that overflows `Instant` would never be reached.
                    let Some(deadline) = now.checked_add(after) else {
                        continue;
                    };
                    self.due.insert((deadline, self.next), timer.clone());
                    self.by_value.insert(timer, (deadline, self.next));
                    self.next += 1;
                }
                TimerChange::Cancel(timer) => self.remove(&timer),
            }
        }
        self.earliest() != earliest
    }

    fn remove(&mut self, timer: &T) {
        if let Some(deadline) = self.by_value.remove(timer) {
            self.due.remove(&deadline);
        }
    }

    pub fn earliest(&self) -> Option<Instant> {
        self.due
            .first_key_value()
            .map(|((deadline, _), _)| *deadline)
    }

    pub fn pop_due(&mut self, now: Instant) -> Option<T> {
        let entry = self.due.first_entry()?;
        if entry.key().0 > now {
            return None;
        }
        let timer = entry.remove();
        self.by_value.remove(&timer);
        Some(timer)
    }
}

/// Fires timers and delivers deferred inputs, such as the node's messages to itself, until the node
/// stops.
pub(super) async fn run<N: Node>(shell: Shell<N>) {
    loop {
        for _ in 0..MAX_INPUTS_PER_TURN {
            let input = {
                let mut machine = shell.inner.machine.borrow_mut();
                if machine.failed.is_some() {
                    return;
                }
                match machine.timers.pop_due(Instant::now()) {
                    Some(timer) => Some(Input::Timer(timer)),
                    None => machine.pop_deferred(),
                }
            };
            let Some(input) = input else { break };
            shell.input(input);
        }

        let (earliest, has_deferred) = {
            let machine = shell.inner.machine.borrow();
            (machine.timers.earliest(), machine.has_deferred())
        };
        if has_deferred || earliest.is_some_and(|deadline| deadline <= Instant::now()) {
            tokio::task::yield_now().await;
            continue;
        }

        match earliest {
            Some(deadline) => {
                tokio::select! {
                    biased;
                    () = shell.inner.clock.notified() => {}
                    () = tokio::time::sleep_until(deadline) => {}
                }
            }
            None => shell.inner.clock.notified().await,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn a_timer_that_is_due_can_still_be_stopped_and_set_anew() {
        let set = |timer, millis| TimerChange::Set(timer, Duration::from_millis(millis));
        let start = Instant::now();
        let mut timers = Timers::new();
        timers.apply(start, &mut vec![set('a', 1), set('b', 2), set('c', 3)]);
        // All three timers became due during a slow handler.
        let late = start + Duration::from_millis(9);
        assert_eq!(timers.pop_due(late), Some('a'));
        timers.apply(late, &mut vec![TimerChange::Cancel('b'), set('c', 5)]);
        assert_eq!(timers.pop_due(late), None);
        assert_eq!(timers.pop_due(late + Duration::from_millis(5)), Some('c'));
    }
}
