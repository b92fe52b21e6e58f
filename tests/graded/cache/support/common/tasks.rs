//! Async code with a paused clock: the test polls each task itself, in any order, and decides when
//! time passes.

use cache::{Key, LeaseCache, LeaseConfig, Leases, Look, Token, Version};
use node::LocalTime;
use sim::ms;
use std::cell::Cell;
use std::io;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::task::Poll;
use std::time::Duration;
use tokio::runtime::{Builder, Runtime};
use tokio::time::Instant;
use tokio_test::task::{Spawn, spawn};

/// A runtime whose clock moves only by [`Clockwork::pass`].
pub struct Clockwork(Runtime);

impl Clockwork {
    /// Runs `test` inside a runtime, so that it can use tokio's timers.
    pub fn run<T>(test: impl FnOnce(&Clockwork) -> T) -> T {
        let runtime = Builder::new_current_thread().enable_time().start_paused(true).build();
        let clockwork = Clockwork(runtime.expect("a runtime without sockets"));
        let _inside = clockwork.0.enter();
        test(&clockwork)
    }

    /// Lets time pass. Tasks whose timers fire are woken, but not polled.
    pub fn pass(&self, time: Duration) {
        self.0.block_on(tokio::time::advance(time));
    }
}

/// A future that's only polled when it's new or has been woken, as in a real executor. If nothing
/// wakes it, it makes no progress.
pub struct Task<F: Future> {
    future: Option<Spawn<F>>,
    new: bool,
    /// The result, if the task has ended.
    pub answer: Option<F::Output>,
}

impl<F: Future> Task<F> {
    pub fn new(future: F) -> Self {
        Task { future: Some(spawn(future)), new: true, answer: None }
    }

    /// Polls the task if it is new or was woken. Returns whether it was polled.
    pub fn go(&mut self) -> bool {
        let Some(future) = self.future.as_mut().filter(|f| self.new || f.is_woken()) else {
            return false;
        };
        self.new = false;
        if let Poll::Ready(answer) = future.poll() {
            self.future = None;
            self.answer = Some(answer);
        }
        true
    }

    /// Polls the task until it waits.
    pub fn rest(&mut self) {
        settle(std::slice::from_mut(self));
    }

    /// Drops the task at its current `await`, as after a timeout, or when a user closes the page.
    pub fn cancel(&mut self) {
        self.future = None;
    }
}

/// Polls the tasks in order until none can make progress. Returns false if one keeps waking itself.
pub fn settle<F: Future>(tasks: &mut [Task<F>]) -> bool {
    (0..10).any(|_| tasks.iter_mut().filter_map(|task| task.go().then_some(())).count() == 0)
}

/// Counts the loads that were started.
#[derive(Default)]
pub struct Loads(Cell<u32>);

impl Loads {
    /// A load that returns `value` after `time`.
    pub async fn load<V>(&self, value: V, time: Duration) -> V {
        self.0.set(self.0.get() + 1);
        tokio::time::sleep(time).await;
        value
    }

    /// A load that panics.
    pub async fn panic<V>(&self) -> V {
        self.0.set(self.0.get() + 1);
        tokio::time::sleep(ms(10)).await;
        panic!("this load panics on purpose")
    }

    pub fn begun(&self) -> u32 {
        self.0.get()
    }
}

/// A cache server without a network.
pub struct NearCache {
    leases: Mutex<Leases>,
    began: Instant,
    down: AtomicBool,
    looks: AtomicU32,
}

impl NearCache {
    pub fn new(config: LeaseConfig) -> Self {
        let leases = Mutex::new(Leases::new(config, hash_ring::Numbers::default()));
        let (down, looks) = (AtomicBool::new(false), AtomicU32::new(0));
        NearCache { leases, began: Instant::now(), down, looks }
    }

    /// Returns how many lookups the tasks have made.
    pub fn looks(&self) -> u32 {
        self.looks.load(Ordering::Relaxed)
    }

    /// Makes the cache unreachable from now on.
    pub fn goes_down(&self) {
        self.down.store(true, Ordering::Relaxed);
    }

    fn ask<T>(&self, what: impl FnOnce(&mut Leases, LocalTime) -> T) -> io::Result<T> {
        if self.down.load(Ordering::Relaxed) {
            return Err(io::ErrorKind::ConnectionRefused.into());
        }
        let now = LocalTime::from_micros(self.began.elapsed().as_micros() as u64);
        Ok(what(&mut self.leases.lock().expect("no task panics while it holds this lock"), now))
    }

    pub fn look(&self, key: &Key) -> Look {
        self.ask(|leases, now| leases.get(now, key)).expect("it is up")
    }

    pub fn delete(&self, key: &Key) {
        self.ask(|leases, now| leases.delete(now, key)).expect("it is up");
    }
}

impl LeaseCache for NearCache {
    async fn get(&self, key: &Key) -> io::Result<Look> {
        self.looks.fetch_add(1, Ordering::Relaxed);
        self.ask(|leases, now| leases.get(now, key))
    }

    async fn fill(&self, key: &Key, token: Token, version: Version) -> io::Result<bool> {
        self.ask(|leases, _| leases.fill(key, token, version))
    }
}
