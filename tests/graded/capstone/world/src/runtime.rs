//! [`Runtime`]: tokio, driven by the simulator.

use std::cell::Cell;
use std::panic;
use std::sync::{Arc, Once};
use std::time::Duration;
use tokio::runtime::{Builder, Handle};
use tokio::sync::Notify;

/// A tokio runtime without threads, whose clock moves only in [`Runtime::run`].
pub(crate) struct Runtime {
    tokio: tokio::runtime::Runtime,
    /// Notified when every task waits.
    idle: Arc<Notify>,
    /// The time on tokio's clock, since the start.
    clock: Duration,
}

impl Runtime {
    pub(crate) fn new() -> Runtime {
        watch_panics();
        let idle = Arc::new(Notify::new());
        let parked = idle.clone();
        let tokio = Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            .on_thread_park(move || parked.notify_waiters())
            .build()
            .expect("a runtime without threads and sockets needs nothing from the system");
        let clock = Duration::ZERO;
        Runtime { tokio, idle, clock }
    }

    pub(crate) fn handle(&self) -> &Handle {
        self.tokio.handle()
    }

    /// Moves the clock to `now`, and runs the tasks until all of them wait.
    ///
    /// # Panics
    /// If a task panics. Tokio would hide that, and the test would fail much later with another
    /// message.
    pub(crate) fn run(&mut self, now: Duration) {
        let passed = now.saturating_sub(self.clock);
        self.clock += passed;
        PANIC.take();
        self.tokio.block_on(async {
            tokio::time::advance(passed).await;
            self.idle.notified().await;
        });
        if let Some(message) = PANIC.take() {
            panic::resume_unwind(Box::new(message));
        }
    }
}

thread_local! {
    /// The message of this thread's last panic. The simulator knows its location.
    static PANIC: Cell<Option<String>> = const { Cell::new(None) };
}

fn watch_panics() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let before = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            let message = info.payload_as_str().unwrap_or("a panic without a text");
            PANIC.set(Some(message.to_string()));
            before(info);
        }));
    });
}
