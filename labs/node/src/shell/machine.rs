//! The state of a running node, and the code that calls its handlers.
//!
//! Nothing here is async. [`Machine::input`] runs a handler, and then executes or queues its
//! effects (see `effects.rs`). If that leaves work for a background task, it sets a flag in
//! [`Wakeups`], and the [`Shell`](super::Shell) wakes that task afterward.

use super::ShellError;
use super::answers::{End, SharedSlot, slot};
use super::clock::Timers;
use super::files::Step;
use super::image::Image;
use super::peers::Peers;
use super::strangers::Guard;
use crate::driver::{self, DiskOp, Effect, Input, Moment, Output};
use crate::{Addr, LocalTime, Node, OpId, WallTime};
use std::collections::{BTreeMap, HashMap, VecDeque};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::time::Instant;

pub(super) type InputOf<N> = Input<<N as Node>::Msg, <N as Node>::Timer, <N as Node>::Op>;

/// A callback that receives the messages for an address in this process. See
/// [`Shell::route`](super::Shell::route).
pub type Route<N> = Box<dyn Fn(<N as Node>::Msg)>;

/// The limit on appends that are queued behind the disk. See [`Shell::room`](super::Shell::room).
const MAX_APPENDED_BYTES: usize = 64 << 20;

/// A disk that takes this long for one batch counts as hung.
const HUNG_AFTER: Duration = Duration::from_secs(10);

/// The tasks to wake after a step. Each flag matches a `Notify` in [`Inner`](super::Inner).
#[derive(Default)]
pub(super) struct Wakeups {
    pub clock: bool,
    pub disk: bool,
    pub settled: bool,
}

/// The state of an operation right after its `on_op` handler returned.
pub(super) enum Outcome<N: Node> {
    Answered(N::Ret),
    Waits(OpId, SharedSlot<N::Ret>),
}

pub(super) struct Machine<N: Node> {
    pub(super) me: Addr,
    pub(super) cfg: Arc<N::Config>,
    pub(super) node: N,
    pub(super) booted: Instant,
    pub(super) image: Image,
    /// False if there's no data directory, so that writes only change `image`.
    pub(super) durable: bool,
    /// See [`Shell::write_through`](super::Shell::write_through).
    pub(super) write_through: bool,
    pub(super) out: Output<N>,

    /// The effects that are waiting for the disk, in order.
    pub(super) queue: VecDeque<Effect<N::Msg, N::Ret>>,
    /// The bytes that were queued for appending since the disk started its last batch.
    pub(super) appended_bytes: usize,
    /// Buffered writes, which will start the next batch.
    pub(super) writes: Vec<Step>,
    /// The total size of `writes`.
    pub(super) unsynced_bytes: usize,
    /// Whether the disk is working on a batch.
    pub(super) in_batch: bool,
    /// When the disk started its last batch.
    pub(super) batch_started: Instant,

    /// Inputs that resulted from the node's own effects, such as its messages to itself. The clock
    /// task delivers them, because handlers must not nest.
    pub(super) deferred: VecDeque<InputOf<N>>,
    /// Where to put the responses to each pending operation.
    pub(super) waiters: HashMap<OpId, SharedSlot<N::Ret>>,
    pub(super) next_op: u64,
    /// The operation that [`Machine::ask`] is running right now.
    pub(super) current_op: Option<OpId>,
    /// The response to `current_op`, if its first one was final. That doesn't need a slot.
    pub(super) immediate: Option<N::Ret>,
    /// The slot of `current_op`, if it has responded and more responses may follow.
    pub(super) current_slot: Option<SharedSlot<N::Ret>>,

    pub(super) peers: Peers,
    /// The checks that keep out members of other clusters, if the server turned them on.
    pub(super) guard: Option<Guard<N>>,
    pub(super) routes: BTreeMap<Addr, Route<N>>,
    pub(super) timers: Timers<N::Timer>,
    pub(super) wakeups: Wakeups,
    pub(super) failed: Option<ShellError>,
    /// Whether a graceful shutdown has started.
    pub(super) closing: bool,
    pub(super) fsyncs: u64,
}

impl<N: Node> Machine<N> {
    pub fn boot(
        me: Addr,
        cfg: Arc<N::Config>,
        mut image: Image,
        durable: bool,
        peers: Peers,
        routes: impl IntoIterator<Item = (Addr, Route<N>)>,
    ) -> Result<Self, ShellError> {
        let booted = Instant::now();
        let mut out = Output::default();
        let at = moment(me, booted, booted);
        let node = catch_unwind(AssertUnwindSafe(|| {
            driver::boot::<N>(at, &cfg, &mut image, &mut out)
        }))
        .map_err(|panic| ShellError::Panicked(panic_message(&*panic)))?;

        let mut machine = Machine {
            me,
            cfg,
            node,
            booted,
            image,
            durable,
            write_through: false,
            out,
            queue: VecDeque::new(),
            appended_bytes: 0,
            writes: Vec::new(),
            unsynced_bytes: 0,
            in_batch: false,
            batch_started: booted,
            deferred: VecDeque::new(),
            waiters: HashMap::new(),
            next_op: 0,
            current_op: None,
            immediate: None,
            current_slot: None,
            peers,
            guard: None,
            routes: routes.into_iter().collect(),
            timers: Timers::new(),
            wakeups: Wakeups::default(),
            failed: None,
            closing: false,
            fsyncs: 0,
        };
        machine.apply_output(booted);
        machine.failed.clone().map_or(Ok(machine), Err)
    }

    /// Runs the `on_op` handler for a new operation. Fails if the node has stopped or is shutting
    /// down.
    pub fn ask(&mut self, op: N::Op) -> Result<Outcome<N>, ShellError> {
        if let Some(err) = &self.failed {
            return Err(err.clone());
        }
        if self.closing {
            return Err(ShellError::Stopped);
        }

        let id = OpId::external(self.next_op);
        self.next_op += 1;
        self.current_op = Some(id);
        self.input(Input::Op(id, op));
        self.current_op = None;
        if let Some(ret) = self.immediate.take() {
            return Ok(Outcome::Answered(ret));
        }

        // If the handler sent the first of several responses, there's already a slot.
        let shared = self.current_slot.take().unwrap_or_else(|| {
            let shared = slot();
            self.waiters.insert(id, Rc::clone(&shared));
            shared
        });
        if let Some(err) = &self.failed {
            shared.borrow_mut().end = Some(End::Failed(err.clone()));
        }
        Ok(Outcome::Waits(id, shared))
    }

    /// Runs the handler for `input`, and those of its effects that don't have to wait for the disk.
    pub fn input(&mut self, input: InputOf<N>) {
        if self.failed.is_some() {
            return;
        }
        if self.closing {
            // Have `shutdown` check again whether we're idle.
            self.wakeups.settled = true;
            // The node's messages to itself may still lead to a response. We ignore all other
            // inputs, because they could keep coming forever.
            if !matches!(&input, Input::Message(from, _) if *from == self.me) {
                return;
            }
        }

        let now = Instant::now();
        let at = moment(self.me, self.booted, now);
        let result = catch_unwind(AssertUnwindSafe(|| {
            driver::step(
                &mut self.node,
                at,
                &self.cfg,
                &mut self.image,
                input,
                &mut self.out,
            );
        }));
        match result {
            Ok(()) => self.apply_output(now),
            // The handler stopped halfway, so we can't trust the node's state anymore.
            Err(panic) => self.fail(ShellError::Panicked(panic_message(&*panic))),
        }
    }

    /// Applies the last handler's timer changes, and executes its effects or queues them behind the
    /// disk.
    fn apply_output(&mut self, now: Instant) {
        if let Some(guard) = &self.guard {
            self.peers.announce((guard.cluster)(&self.node));
        }
        self.wakeups.clock |= self.timers.apply(now, &mut self.out.timers);

        let mut effects = std::mem::take(&mut self.out.effects);
        for effect in effects.drain(..) {
            if self.queue.is_empty() && !self.in_batch {
                self.execute(effect);
            } else if !self.is_dropped(&effect, now) {
                if let Effect::Disk {
                    op: DiskOp::Append(bytes),
                    ..
                } = &effect
                {
                    self.appended_bytes += bytes.len();
                }
                self.queue.push_back(effect);
            }
            if self.failed.is_some() {
                return;
            }
        }
        self.out.effects = effects;
        self.wakeups.disk |= !self.queue.is_empty() && !self.in_batch;
    }

    /// Returns true for a message to a peer while the disk hangs. Timers keep firing then, so
    /// heartbeats and retries would pile up without a limit. We drop them, as the network might
    /// have.
    fn is_dropped(&self, effect: &Effect<N::Msg, N::Ret>, now: Instant) -> bool {
        let is_hung = self.in_batch && now >= self.batch_started + HUNG_AFTER;
        let is_peer = |to: &Addr| *to != self.me && !self.routes.contains_key(to);
        is_hung && matches!(effect, Effect::Send { to, .. } if is_peer(to))
    }

    /// Stops the node for good, drops its queued effects, and fails every pending operation. Only
    /// the first error is kept.
    pub fn fail(&mut self, err: ShellError) {
        if self.failed.is_some() {
            return;
        }
        self.queue.clear();
        self.peers.close();
        for (_, shared) in self.waiters.drain() {
            let mut slot = shared.borrow_mut();
            slot.end = Some(End::Failed(err.clone()));
            if let Some(waker) = slot.waker.take() {
                waker.wake();
            }
        }
        self.failed = Some(err);
        self.wakeups.settled = true;
    }

    /// Discards any further responses to the operation `id`.
    pub fn forget(&mut self, id: OpId) {
        self.waiters.remove(&id);
    }

    pub fn pop_deferred(&mut self) -> Option<InputOf<N>> {
        self.deferred.pop_front()
    }

    pub fn has_deferred(&self) -> bool {
        !self.deferred.is_empty()
    }

    pub fn has_room(&self, effects: usize) -> bool {
        self.queue.len() < effects
            && (self.queue.is_empty() || self.appended_bytes < MAX_APPENDED_BYTES)
    }

    pub fn is_idle(&self) -> bool {
        self.queue.is_empty()
            && self.writes.is_empty()
            && !self.in_batch
            && self.deferred.is_empty()
    }

    pub fn view(&self) -> N::View {
        self.node.view(local_time(self.booted, Instant::now()))
    }
}

fn local_time(booted: Instant, now: Instant) -> LocalTime {
    LocalTime::from_micros(now.duration_since(booted).as_micros() as u64)
}

fn moment(me: Addr, booted: Instant, now: Instant) -> Moment {
    let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH);
    let wall = since_epoch.unwrap_or(Duration::ZERO).as_micros() as i64;
    Moment {
        me,
        now: local_time(booted, now),
        wall: WallTime::from_unix_micros(wall),
    }
}

fn panic_message(panic: &(dyn std::any::Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().map(ToString::to_string);
    text.or_else(|| panic.downcast_ref::<String>().cloned())
        .unwrap_or_else(|| "with no message".into())
}
