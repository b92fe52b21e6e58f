//! Runs a single server without a disk, either a store or a plain Raft. The test delivers its
//! messages, collects its replies, and advances its clock.

use super::{ELECTION, Server, same};
use dist_raft::{Msg, Timer};
use node::driver::{self, Effect, Files, Input, Moment, Output, TimerChange};
use node::{Addr, LocalTime, OpId, WallTime};
use std::time::Duration;

/// A server whose network and clock the test controls. Random draws always return the smallest
/// value.
pub struct Alone<N: Server> {
    me: Addr,
    now: LocalTime,
    cfg: N::Config,
    node: N,
    asked: u64,
    pending: Vec<Timer>,
    /// Whether the last input has restarted the election timer.
    pub timer_reset: bool,
    /// Messages that the server has sent and the test has not taken yet.
    sent: Vec<(Addr, Msg)>,
    /// The answers to its clients, with the numbers of their requests.
    pub told: Vec<(u64, N::Ret)>,
}

impl<N: Server> Alone<N> {
    /// Boots `me` with this configuration, which must not need a disk.
    pub fn boot(me: Addr, cfg: N::Config) -> Self {
        let now = LocalTime::from_micros(1_000_000);
        let mut out = Output::default();
        let node = driver::boot(moment(me, now), &cfg, &mut Files::default(), &mut out);
        let mut alone = Alone {
            me,
            now,
            cfg,
            node,
            asked: 0,
            pending: Vec::new(),
            timer_reset: false,
            sent: Vec::new(),
            told: Vec::new(),
        };
        alone.settle(out);
        alone
    }

    fn input(&mut self, input: Input<Msg, Timer, N::Op>) {
        self.timer_reset = false;
        self.sent.clear();
        self.step(input);
    }

    fn step(&mut self, input: Input<Msg, Timer, N::Op>) {
        let (mut out, at) = (Output::default(), moment(self.me, self.now));
        driver::step(&mut self.node, at, &self.cfg, &mut Files::default(), input, &mut out);
        self.settle(out);
    }

    fn settle(&mut self, out: Output<N>) {
        for change in out.timers {
            match change {
                TimerChange::Set(timer, _) => {
                    self.timer_reset |= same(&timer, &ELECTION);
                    self.pending.push(timer);
                }
                TimerChange::Cancel(timer) => {
                    self.pending.retain(|one| !same(one, &timer));
                }
            }
        }
        let mut own = Vec::new();
        for effect in out.effects {
            match effect {
                Effect::Send { to, msg } if to == self.me => own.push(msg),
                Effect::Send { to, msg } => self.sent.push((to, msg)),
                Effect::Ret { id, ret, .. } => self.told.push((id.number(), ret)),
                Effect::Disk { .. } | Effect::Sync { .. } | Effect::Note(_) => {}
            }
        }
        for msg in own {
            self.step(Input::Message(self.me, msg));
        }
    }

    /// Lets the server's clock advance.
    pub fn wait(&mut self, time: Duration) {
        self.now = self.now + time;
    }
    /// Lets the server process a message. Returns the messages that it sends.
    pub fn hear(&mut self, from: Addr, msg: Msg) -> Vec<(Addr, Msg)> {
        self.input(Input::Message(from, msg));
        std::mem::take(&mut self.sent)
    }
    /// Lets a timer fire. Returns the messages that the server sends.
    pub fn fire(&mut self, timer: Timer) -> Vec<(Addr, Msg)> {
        self.pending.retain(|one| !same(one, &timer));
        self.input(Input::Timer(timer));
        std::mem::take(&mut self.sent)
    }
    /// A client sends a request. Returns its number, and the messages that the server sends.
    pub fn ask(&mut self, op: N::Op) -> (u64, Vec<(Addr, Msg)>) {
        self.asked += 1;
        let id = OpId::external(self.asked);
        self.input(Input::Op(id, op));
        (id.number(), std::mem::take(&mut self.sent))
    }
    /// Cancels the request `number`, as if its client had gone away.
    pub fn cancel(&mut self, number: u64) {
        self.input(Input::Cancel(OpId::external(number)));
    }
    /// The last answer to the request `number`.
    pub fn answer(&self, number: u64) -> Option<N::Ret> {
        let mut told = self.told.iter().rev();
        told.find(|(n, _)| *n == number).map(|(_, ret)| ret.clone())
    }
    /// The view of the server.
    pub fn view(&self) -> N::View {
        self.node.view(self.now)
    }
    /// Whether a timer is running.
    pub fn waits_for(&self, timer: Timer) -> bool {
        self.pending.iter().any(|one| same(one, &timer))
    }
}

pub(super) fn moment(me: Addr, now: LocalTime) -> Moment {
    Moment { me, now, wall: WallTime::from_unix_micros(0) }
}
