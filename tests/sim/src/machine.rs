//! [`Machine`]: one node with its disk and its held effects. The simulator and the explorer drive
//! the same machine, so that they cannot disagree on what a crash point, a pause or a slow sync means.

mod effects;
mod env;

use crate::breadcrumb;
use crate::disk::{Disk, Kept};
use crate::panics::{self, Panic};
use crate::shared::Shared;
use env::HandlerEnv;
use node::driver::{self, DiskOp, Effect, FileName, Input, Moment, Origin, Output};
use node::{Addr, AfterFailedSync, LocalTime, Node};
use std::collections::VecDeque;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

pub use effects::{EffectSink, Interruption, Progress, RandomSource, Stop, SyncOutcome};

/// One node with its disk.
pub struct Machine<N: Node> {
    addr: Addr,
    cfg: Arc<N::Config>,
    node: Option<N>,
    /// The files.
    pub disk: Shared<Disk>,
    held: VecDeque<Effect<N::Msg, N::Ret>>,
    paused: bool,
    syncing: bool,
    boots: u32,
    /// Whether a script has damaged one of its files.
    pub(crate) is_damaged: bool,
    /// If set, each handler adds the lines of code behind its effects. A copy of the machine collects none.
    pub(crate) origins: Option<Vec<Origin>>,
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
            boots: self.boots,
            is_damaged: self.is_damaged,
            origins: None,
        }
    }
}

/// Equal machines behave identically from here on: the count of boots is not compared.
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
    /// As [`Hash`], with a number in the place of the node's own hash.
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

/// The number of effects, notes excluded: an added note does not move a crash point.
pub fn count_effects<M, R>(effects: &[Effect<M, R>]) -> usize {
    effects
        .iter()
        .filter(|effect| !matches!(effect, Effect::Note(_)))
        .count()
}

impl<N: Node> Machine<N> {
    /// A machine that is off, with an empty disk.
    pub fn new(addr: Addr, cfg: Arc<N::Config>) -> Self {
        Machine {
            addr,
            cfg,
            node: None,
            disk: Shared::default(),
            held: VecDeque::new(),
            paused: false,
            syncing: false,
            boots: 0,
            is_damaged: false,
            origins: None,
        }
    }

    /// Its address.
    pub fn addr(&self) -> Addr {
        self.addr
    }

    /// True if a node runs on it (it may be paused).
    pub fn is_up(&self) -> bool {
        self.node.is_some()
    }

    /// True if it handles nothing until [`Machine::resume`].
    pub fn is_paused(&self) -> bool {
        self.paused
    }

    /// True if a sync is under way.
    pub fn is_syncing(&self) -> bool {
        self.syncing
    }

    /// True if effects are held: the node shows no view.
    pub fn is_mid_step(&self) -> bool {
        !self.held.is_empty()
    }

    /// The effects that wait.
    pub fn held(&self) -> impl ExactSizeIterator<Item = &Effect<N::Msg, N::Ret>> {
        self.held.iter()
    }

    /// How often the node was started.
    pub fn boots(&self) -> u32 {
        self.boots
    }

    /// The node, unless it is down.
    pub(crate) fn node(&self) -> Option<&N> {
        self.node.as_ref()
    }

    /// What the node shows; `None` if it is down or in the middle of a step.
    pub fn view(&self, now: LocalTime) -> Option<N::View> {
        if self.is_mid_step() {
            return None;
        }
        self.node.as_ref().map(|node| node.view(now))
    }

    /// Starts the node. What it asks for is added to `out`.
    pub fn boot(
        &mut self,
        at: Moment,
        random: &mut impl RandomSource,
        out: &mut Output<N>,
    ) -> Result<(), Panic> {
        self.boots += 1;
        let _running = breadcrumb::begin::<(), (), ()>(&at, None);
        let mut env = HandlerEnv {
            disk: &mut self.disk,
            random,
            origins: &mut self.origins,
            is_damaged: self.is_damaged,
        };
        let node = panics::catch(|| driver::boot(at, &*self.cfg, &mut env, out));
        self.node = Some(node?);
        Ok(())
    }

    /// Runs one handler. What it asks for is added to `out`. The caller asks only a machine that
    /// is up and not paused.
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
        panics::catch(|| driver::step(node, at, &*self.cfg, &mut env, input, out))
    }

    /// Carries out the effects of one handler, as far as `interruption` allows. `effects` is empty afterwards.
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

        // Behind held effects, an interruption counts from the first of this handler's own.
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

    /// The node handles nothing from here on, and its held effects stay.
    pub fn pause(&mut self) {
        self.paused = true;
    }

    /// The node resumes, and its held effects are carried out.
    pub fn resume(&mut self, sink: &mut impl EffectSink<N>) -> Progress {
        self.paused = false;
        self.flush(sink)
    }

    /// The running sync has succeeded, and the effects that waited for it are carried out (unless the node is paused, or
    /// the next sync is slow too).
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

    /// The node and all that it held are gone; the disk keeps what is durable and what `keep` says
    /// of the rest.
    pub fn crash(&mut self, keep: impl FnMut(&FileName, &[DiskOp]) -> Kept) {
        self.node = None;
        self.held.clear();
        self.paused = false;
        self.syncing = false;
        self.disk.crash(keep);
    }
}

enum Executed<N: Node> {
    Done,
    Waits(Effect<N::Msg, N::Ret>),
    Stops(Stop),
}
