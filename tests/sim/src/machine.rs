//! A node together with its disk and the effects it's holding back.
//!
//! The simulator and the explorer both drive a [`Machine`], so they can't disagree about what a
//! crash point, a pause or a slow sync means. A step takes two calls: [`Machine::handle`] runs the
//! handler and collects its effects, and [`Machine::execute`] carries them out. If the resulting
//! [`Progress`] says that the node went down, the driver then has to call [`Machine::crash`].

mod effects;
mod env;

use crate::breadcrumb;
use crate::disk::{Disk, Kept};
use crate::panics::{self, Panic};
use crate::referee::{self, Mode, Referee};
use crate::shared::Shared;
use env::HandlerEnv;
use node::driver::{DiskOp, Effect, FileName, Input, Moment, Origin, Output};
use node::{Addr, AfterFailedSync, LocalTime, Node};
use std::collections::VecDeque;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

pub use effects::{EffectSink, Interruption, Progress, RandomSource, Stop, SyncOutcome};

/// One node with its disk.
pub struct Machine<N: Node> {
    addr: Addr,
    cfg: Arc<N::Config>,
    /// `None` while the node is down.
    node: Option<N>,
    /// The files.
    pub disk: Shared<Disk>,
    /// The effects that are waiting for a pause or a slow sync to end. A slow sync is itself at the
    /// front.
    held: VecDeque<Effect<N::Msg, N::Ret>>,
    paused: bool,
    syncing: bool,
    /// Whether a script has damaged one of its files.
    pub(crate) is_damaged: bool,
    /// If set, each handler adds the source locations of its effects. A clone of the machine
    /// doesn't collect them.
    pub(crate) origins: Option<Vec<Origin>>,
    pub(crate) referee: Referee,
}

impl<N: Node> Clone for Machine<N> {
    fn clone(&self) -> Self {
        Machine {
            addr: self.addr,
            cfg: self.cfg.clone(),
            node: self.node.clone(),
            disk: self.disk.clone(),
            held: self.held.clone(),
            paused: self.paused,
            syncing: self.syncing,
            is_damaged: self.is_damaged,
            origins: None,
            referee: self.referee.clone(),
        }
    }
}

/// Equality ignores the configuration, `is_damaged`, `origins` and the referee.
impl<N: Node> PartialEq for Machine<N> {
    fn eq(&self, other: &Self) -> bool {
        self.addr == other.addr
            && self.node == other.node
            && self.paused == other.paused
            && self.syncing == other.syncing
            && self.held == other.held
            && self.disk == other.disk
    }
}

impl<N: Node> Eq for Machine<N> {}

impl<N: Node> Machine<N> {
    /// Like [`Hash::hash`], but uses `node_hash` instead of the node's own hash.
    pub(crate) fn hash_with<H: Hasher>(&self, node_hash: u64, state: &mut H) {
        (
            self.addr,
            node_hash,
            self.is_up(),
            self.paused,
            self.syncing,
        )
            .hash(state);
        self.held.hash(state);
        self.disk.hash(state);
    }
}

impl<N: Node> Hash for Machine<N> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.addr.hash(state);
        self.node.hash(state);
        self.paused.hash(state);
        self.syncing.hash(state);
        self.held.hash(state);
        self.disk.hash(state);
    }
}

/// Counts the effects other than notes, so that adding a note doesn't move a crash point.
pub fn count_effects<M, R>(effects: &[Effect<M, R>]) -> usize {
    effects
        .iter()
        .filter(|effect| !matches!(effect, Effect::Note(_)))
        .count()
}

impl<N: Node> Machine<N> {
    /// Creates a machine with an empty disk, whose node hasn't booted yet.
    pub fn new(addr: Addr, cfg: Arc<N::Config>) -> Self {
        Machine {
            addr,
            cfg,
            node: None,
            disk: Shared::default(),
            held: VecDeque::new(),
            paused: false,
            syncing: false,
            is_damaged: false,
            origins: None,
            referee: Referee::default(),
        }
    }

    /// Returns the node's address.
    pub fn addr(&self) -> Addr {
        self.addr
    }

    /// Returns whether the node is up. A paused node counts as up.
    pub fn is_up(&self) -> bool {
        self.node.is_some()
    }

    /// Returns whether the node is waiting for [`Machine::resume`].
    pub fn is_paused(&self) -> bool {
        self.paused
    }

    /// Returns whether a slow sync is in progress.
    pub fn is_syncing(&self) -> bool {
        self.syncing
    }

    /// Returns whether effects are being held back, in which case the node has no view.
    pub fn is_mid_step(&self) -> bool {
        !self.held.is_empty()
    }

    /// Returns the held effects, in order.
    pub fn held(&self) -> impl ExactSizeIterator<Item = &Effect<N::Msg, N::Ret>> {
        self.held.iter()
    }

    /// Returns the node, unless it is down.
    pub(crate) fn node(&self) -> Option<&N> {
        self.node.as_ref()
    }

    /// Returns the node's view, or `None` if it's down or in the middle of a step.
    pub fn view(&self, now: LocalTime) -> Option<N::View> {
        if self.is_mid_step() {
            return None;
        }
        self.node.as_ref().map(|node| node.view(now))
    }

    /// Starts the node, and adds the effects and timers of its `boot` to `out`.
    pub fn boot(
        &mut self,
        at: Moment,
        random: &mut impl RandomSource,
        out: &mut Output<N>,
    ) -> Result<(), Panic> {
        let _running = breadcrumb::begin::<(), (), ()>(&at, None);
        let mut env = HandlerEnv {
            disk: &mut self.disk,
            random,
            origins: &mut self.origins,
            is_damaged: self.is_damaged,
        };
        let node = panics::catch(|| self.referee.boot(at, &*self.cfg, &mut env, out));
        self.node = Some(node?);
        Ok(())
    }

    /// Runs the handler for `input`, and adds its effects and timers to `out`. Only call this if
    /// the node is up and not paused.
    pub fn handle(
        &mut self,
        at: Moment,
        random: &mut impl RandomSource,
        input: Input<N::Msg, N::Timer, N::Op>,
        out: &mut Output<N>,
    ) -> Result<(), Panic> {
        let Some(node) = &mut self.node else {
            return Ok(());
        };

        let _running = breadcrumb::begin(&at, Some(&input));
        let mut env = HandlerEnv {
            disk: &mut self.disk,
            random,
            origins: &mut self.origins,
            is_damaged: self.is_damaged,
        };
        panics::catch(|| {
            self.referee
                .step(node, at, &*self.cfg, &mut env, input, out)
        })
    }

    /// Returns a copy for the explorer. A finding in one of its branches wouldn't explain the path
    /// that it reports, so outside of an audit, the copy has no referee.
    pub(crate) fn clone_for_search(&self) -> Self {
        let mut copy = self.clone();
        if *referee::MODE != Some(Mode::Audit) {
            copy.referee = Referee::default();
        }
        copy
    }

    /// Drains a handler's effects, and carries them out up to the `interruption`.
    pub fn execute(
        &mut self,
        effects: &mut Vec<Effect<N::Msg, N::Ret>>,
        interruption: Interruption,
        sink: &mut impl EffectSink<N>,
    ) -> Progress {
        let limit = match interruption {
            Interruption::Never => usize::MAX,
            Interruption::CrashAfter(count) | Interruption::PauseAfter(count) => count,
        };
        if self.held.is_empty() && limit == usize::MAX && !self.paused && !self.syncing {
            return self.execute_all(effects, sink);
        }

        // The interruption only counts this handler's effects, not any that were already held.
        let crashes = matches!(interruption, Interruption::CrashAfter(_));
        let mut done = 0;
        for effect in std::mem::take(effects) {
            if done == limit {
                if crashes {
                    return Progress::CrashPoint;
                }
                self.paused = true;
            }
            done += count_effects(std::slice::from_ref(&effect));
            self.held.push_back(effect);
            if let stop @ (Progress::CrashPoint | Progress::Stopped(_)) = self.flush(sink) {
                return stop;
            }
        }

        match interruption {
            Interruption::CrashAfter(_) => Progress::CrashPoint,
            Interruption::PauseAfter(_) => {
                self.paused = true;
                self.progress()
            }
            Interruption::Never => self.progress(),
        }
    }

    fn progress(&self) -> Progress {
        if self.held.is_empty() {
            Progress::Done
        } else {
            Progress::Held
        }
    }

    /// Carries out effects directly, in the common case where nothing is held or interrupted.
    fn execute_all(
        &mut self,
        effects: &mut Vec<Effect<N::Msg, N::Ret>>,
        sink: &mut impl EffectSink<N>,
    ) -> Progress {
        let mut rest = effects.drain(..);
        while let Some(effect) = rest.next() {
            match Self::execute_one(&mut self.disk, &mut self.node, effect, sink) {
                Executed::Done => {}
                Executed::Waits(sync) => {
                    self.syncing = true;
                    self.held.push_back(sync);
                    self.held.extend(rest);
                    return Progress::Held;
                }
                Executed::Stops(stop) => return Progress::Stopped(stop),
            }
        }
        Progress::Done
    }

    /// Carries out held effects until they run out, or the node has to wait or stop.
    fn flush(&mut self, sink: &mut impl EffectSink<N>) -> Progress {
        while !self.paused && !self.syncing {
            let Some(effect) = self.held.pop_front() else {
                break;
            };
            match Self::execute_one(&mut self.disk, &mut self.node, effect, sink) {
                Executed::Done => {}
                Executed::Waits(sync) => {
                    self.syncing = true;
                    self.held.push_front(sync);
                }
                Executed::Stops(stop) => return Progress::Stopped(stop),
            }
        }
        self.progress()
    }

    fn execute_one(
        disk: &mut Shared<Disk>,
        node: &mut Option<N>,
        effect: Effect<N::Msg, N::Ret>,
        sink: &mut impl EffectSink<N>,
    ) -> Executed<N> {
        match effect {
            Effect::Send { to, msg } => sink.send(to, msg),
            Effect::Ret { id, ret, last } => sink.ret(id, ret, last),
            Effect::Note(text) => sink.note(text),
            Effect::Disk { file, op, fits } => {
                if !fits {
                    return Executed::Stops(Stop::DiskFull(file));
                }
                sink.wrote(&file, &op);
                disk.execute(&file, op);
            }
            Effect::Sync { file } => match sink.sync_outcome(&file) {
                SyncOutcome::Durable => {
                    disk.sync(&file);
                    sink.synced(&file);
                }
                SyncOutcome::Slow => return Executed::Waits(Effect::Sync { file }),
                SyncOutcome::Failed => match node.as_mut().map(|node| node.on_sync_failed(&file)) {
                    Some(AfterFailedSync::Retry) => disk.lose_pending(&file),
                    Some(AfterFailedSync::Stop) | None => {
                        return Executed::Stops(Stop::SyncFailed(file));
                    }
                },
            },
        }
        Executed::Done
    }

    /// Pauses the node. Any held effects stay held.
    pub fn pause(&mut self) {
        self.paused = true;
    }

    /// Resumes the node and carries out its held effects.
    pub fn resume(&mut self, sink: &mut impl EffectSink<N>) -> Progress {
        self.paused = false;
        self.flush(sink)
    }

    /// Completes the slow sync, and carries out the effects that were waiting for it. They keep
    /// waiting if the node is paused, or if they're behind another slow sync.
    pub fn finish_sync(&mut self, sink: &mut impl EffectSink<N>) -> Progress {
        self.syncing = false;
        if let Some(Effect::Sync { file }) = self.held.front() {
            let file = file.clone();
            self.held.pop_front();
            self.disk.sync(&file);
            sink.synced(&file);
        }
        self.flush(sink)
    }

    /// Drops the node and its held effects. `keep` decides which unsynced writes survive.
    pub fn crash(&mut self, keep: impl FnMut(&FileName, &[DiskOp]) -> Kept) {
        self.node = None;
        self.held.clear();
        self.paused = false;
        self.syncing = false;
        self.disk.crash(keep);
    }
}

/// The result of carrying out one effect.
enum Executed<N: Node> {
    Done,
    /// The effect is a slow sync, which the caller has to hold.
    Waits(Effect<N::Msg, N::Ret>),
    Stops(Stop),
}
