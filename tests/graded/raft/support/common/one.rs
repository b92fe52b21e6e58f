//! Runs a single Raft server, for table-driven tests of the rules in Figure 2. The test delivers
//! its messages and collects its replies.

use super::alone::moment;
use super::{ELECTION, HEARTBEAT, THREE, same};
use dist_raft::{Config, Index, Msg, Op, Raft, Ret, Timer, View};
use node::driver::{DiskOp, Effect, Env, FileName, Files, Input, Output, TimerChange};
use node::{Addr, LocalTime, Node, OpId};
use sim::internal::referee::Referee;
use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;
use std::time::Duration;

/// The clock does not advance.
const NOW: LocalTime = LocalTime::from_micros(1_000_000);

/// A server whose network the test controls. Random draws always return the smallest value.
#[derive(Clone)]
pub struct One {
    me: Addr,
    cfg: Config,
    raft: Raft,
    referee: Referee,
    /// The files on its disk.
    pub files: Files,
    /// Messages that the server has sent and the test has not taken yet.
    sent: Vec<(Addr, Msg)>,
    /// Whether the last handler has restarted the election timer.
    pub timer_reset: bool,
    /// Whether it has restarted that timer without drawing a timeout from the configured range.
    pub has_fixed_timeout: bool,
    /// Whether it has sent another server a message before all of its writes were synced.
    pub has_sent_early: bool,
    pending: Vec<Timer>,
    asked: u64,
    answers: Vec<Ret>,
    /// If set, a message that the server sends itself after a sync waits for
    /// [`One::disk_is_ready`]. All other messages go out immediately.
    pub slow_disk: bool,
    behind_sync: VecDeque<Msg>,
    /// The number of syncs so far.
    pub syncs: usize,
    /// The number of appends to a file so far.
    pub appends: usize,
    /// The notes that the server has left in the trace.
    pub notes: Vec<String>,
}

impl One {
    /// Boots `me` with this configuration and an empty disk.
    pub fn boot(me: Addr, cfg: Config) -> One {
        One::boot_from(me, cfg, Files::default())
    }
    /// Boots `me` with this configuration and these files.
    pub fn boot_from(me: Addr, cfg: Config, mut files: Files) -> One {
        let mut out = Output::default();
        let mut referee = Referee::appointed();
        let mut env = Recorder { files: &mut files, draws: Vec::new() };
        let raft = referee.boot(moment(me, NOW), &cfg, &mut env, &mut out);
        let draws = env.draws;
        let mut one = One {
            me,
            cfg,
            raft,
            referee,
            files,
            sent: Vec::new(),
            timer_reset: false,
            has_fixed_timeout: false,
            has_sent_early: false,
            pending: Vec::new(),
            asked: 0,
            answers: Vec::new(),
            slow_disk: false,
            behind_sync: VecDeque::new(),
            syncs: 0,
            appends: 0,
            notes: Vec::new(),
        };
        one.settle(out, &draws);
        one
    }

    /// Switches to a later stage's configuration, so that a test can skip a task that isn't done
    /// yet.
    pub fn enter_stage(&mut self, stage: u32) {
        self.cfg = Config::of_stage(stage, self.cfg.initial.voters.iter().copied());
    }

    /// Completes the oldest sync that a message is waiting for, and delivers that message.
    pub fn disk_is_ready(&mut self) {
        if let Some(msg) = self.behind_sync.pop_front() {
            self.input(Input::Message(self.me, msg));
        }
    }

    /// The oldest message that the server has sent itself and that's still waiting for a sync.
    pub fn behind_sync(&self) -> Option<&Msg> {
        self.behind_sync.front()
    }

    /// Completes every sync, including those that start in the meantime.
    pub fn disk_catches_up(&mut self) {
        self.slow_disk = false;
        while self.behind_sync().is_some() {
            self.disk_is_ready();
        }
    }

    fn input(&mut self, input: Input<Msg, Timer, Op>) {
        let (mut out, at) = (Output::default(), moment(self.me, NOW));
        let mut env = Recorder { files: &mut self.files, draws: Vec::new() };
        self.referee.step(&mut self.raft, at, &self.cfg, &mut env, input, &mut out);
        let draws = env.draws;
        self.settle(out, &draws);
    }

    fn settle(&mut self, out: Output<Raft>, draws: &[Range<Duration>]) {
        let anew = |change: &TimerChange<Timer>| matches!(change, TimerChange::Set(t, _) if same(t, &ELECTION));
        self.timer_reset = out.timers.iter().any(anew);
        self.has_fixed_timeout = self.timer_reset && !draws.contains(&self.cfg.election_timeout);
        self.has_sent_early = sends_early(&out, self.me);
        for change in out.timers {
            match change {
                TimerChange::Set(timer, _) => self.pending.push(timer),
                TimerChange::Cancel(timer) => self.pending.retain(|one| !same(one, &timer)),
            };
        }
        let (mut own, mut waits) = (Vec::new(), false);
        for effect in out.effects {
            match effect {
                Effect::Send { to, msg } if to == self.me && waits => {
                    self.behind_sync.push_back(msg)
                }
                Effect::Send { to, msg } if to == self.me => own.push(msg),
                Effect::Send { to, msg } => self.sent.push((to, msg)),
                Effect::Ret { ret, .. } => self.answers.push(ret),
                Effect::Sync { .. } => {
                    self.syncs += 1;
                    waits = self.slow_disk;
                }
                Effect::Note(text) => self.notes.push(text),
                Effect::Disk { op, .. } => {
                    self.appends += usize::from(matches!(op, DiskOp::Append(_)))
                }
            }
        }
        for msg in own {
            let reset = self.timer_reset;
            self.input(Input::Message(self.me, msg));
            self.timer_reset |= reset;
        }
    }

    /// Lets the server process a message. Returns the messages that it sends.
    pub fn hear(&mut self, from: Addr, msg: Msg) -> Vec<(Addr, Msg)> {
        self.sent.clear();
        self.input(Input::Message(from, msg));
        std::mem::take(&mut self.sent)
    }
    /// Lets a timer fire. Returns the messages that the server sends.
    pub fn fire(&mut self, timer: Timer) -> Vec<(Addr, Msg)> {
        self.sent.clear();
        self.pending.retain(|one| !same(one, &timer));
        self.input(Input::Timer(timer));
        std::mem::take(&mut self.sent)
    }
    /// A client sends a request. Returns the answers, and the messages that the server sends.
    pub fn ask(&mut self, op: Op) -> (Vec<Ret>, Vec<(Addr, Msg)>) {
        self.sent.clear();
        self.answers.clear();
        self.asked += 1;
        self.input(Input::Op(OpId::external(self.asked), op));
        let answers = std::mem::take(&mut self.answers);
        (answers, std::mem::take(&mut self.sent))
    }
    /// Takes the responses that clients got since the last request, or since the last call to this
    /// method.
    pub fn told(&mut self) -> Vec<Ret> {
        std::mem::take(&mut self.answers)
    }
    /// Whether a timer is running.
    pub fn waits_for(&self, timer: Timer) -> bool {
        self.pending.iter().any(|one| same(one, &timer))
    }
    /// The view of the server.
    pub fn view(&self) -> View {
        self.raft.view(NOW)
    }
}

/// Returns true if a message to another server comes before a write, or before that write's sync.
fn sends_early(out: &Output<Raft>, me: Addr) -> bool {
    let mut unsynced = BTreeSet::new();
    let mut has_sent = false;
    for effect in &out.effects {
        match effect {
            Effect::Disk { .. } if has_sent => return true,
            Effect::Disk { file, .. } => _ = unsynced.insert(file),
            Effect::Sync { file } => _ = unsynced.remove(file),
            Effect::Send { to, .. } if *to != me && !unsynced.is_empty() => return true,
            Effect::Send { to, .. } => has_sent |= *to != me,
            _ => {}
        }
    }
    false
}

/// Gives a handler its files, and records the ranges from which it draws a timeout.
struct Recorder<'a> {
    files: &'a mut Files,
    draws: Vec<Range<Duration>>,
}

impl Env for Recorder<'_> {
    fn read(&self, file: &str) -> Option<&[u8]> {
        self.files.read(file)
    }
    fn list(&self, prefix: &str) -> Vec<String> {
        self.files.list(prefix)
    }
    fn free_bytes(&self) -> u64 {
        self.files.free_bytes()
    }
    fn apply(&mut self, file: &FileName, op: &DiskOp) {
        self.files.apply(file, op);
    }
    fn choose(&mut self, n: u32) -> u32 {
        self.files.choose(n)
    }
    fn within(&mut self, within: Range<Duration>) -> Duration {
        self.draws.push(within.clone());
        self.files.within(within)
    }
}

/// Checks the `answer` to a `request` that was waiting when S1 learned of a later term.
#[track_caller]
pub fn redirects(t: &mut sim::Test, answer: Option<Ret>, request: &str) {
    let is_redirect = matches!(answer, Some(Ret::NotLeader { hint }) if hint != Some(super::S1));
    let text = format!(
        "S1 learned of a later term, so its waiting {request} should get NotLeader without a hint \
         at S1, but it got {}",
        super::shown(&answer)
    );
    t.check(is_redirect, text);
}
