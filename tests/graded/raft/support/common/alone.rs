//! Runs a single server without a disk, either a store or a plain Raft. The test delivers its
//! messages, collects its replies, and advances its clock.

use super::{ELECTION, Server, same};
use dist_raft::{AppendResult, Appended, Index, Msg, Timer};
use node::driver::{Effect, Files, Input, Moment, Output, TimerChange};
use node::{Addr, LocalTime, OpId, WallTime};
use sim::internal::referee::Referee;
use std::time::Duration;

/// A server whose network and clock the test controls. Random draws always return the smallest
/// value.
pub struct Alone<N: Server> {
    me: Addr,
    now: LocalTime,
    cfg: N::Config,
    node: N,
    referee: Referee,
    asked: u64,
    /// The running timers, and when each is due.
    pending: Vec<(Timer, LocalTime)>,
    /// The round of the first AppendEntries that the server has sent.
    first_round: Option<u64>,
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
        let mut referee = Referee::appointed();
        let node = referee.boot(moment(me, now), &cfg, &mut Files::default(), &mut out);
        let mut alone = Alone {
            me,
            now,
            cfg,
            node,
            referee,
            asked: 0,
            pending: Vec::new(),
            first_round: None,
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
        self.referee.step(&mut self.node, at, &self.cfg, &mut Files::default(), input, &mut out);
        self.settle(out);
    }

    fn settle(&mut self, out: Output<N>) {
        for change in out.timers {
            match change {
                TimerChange::Set(timer, after) => {
                    self.timer_reset |= same(&timer, &ELECTION);
                    self.stop(&timer);
                    self.pending.push((timer, self.now + after));
                }
                TimerChange::Cancel(timer) => self.stop(&timer),
            }
        }
        let mut own = Vec::new();
        for effect in out.effects {
            match effect {
                Effect::Send { to, msg } if to == self.me => own.push(msg),
                Effect::Send { to, msg } => {
                    if let Msg::AppendEntries(request) = &msg {
                        self.first_round.get_or_insert(request.round);
                    }
                    self.sent.push((to, msg));
                }
                Effect::Ret { id, ret, .. } => self.told.push((id.number(), ret)),
                Effect::Disk { .. } | Effect::Sync { .. } | Effect::Note(_) => {}
            }
        }
        for msg in own {
            self.step(Input::Message(self.me, msg));
        }
    }

    fn stop(&mut self, timer: &Timer) {
        self.pending.retain(|(one, _)| !same(one, timer));
    }

    /// Tells the leader that the log of `from` matches up to `index`. This answers the leader's
    /// first round, whatever its number was, so it confirms nothing that has happened since.
    pub fn ack(&mut self, from: Addr, index: u64) -> Vec<(Addr, Msg)> {
        self.ack_round(from, index, self.first_round.unwrap_or_default())
    }
    fn ack_round(&mut self, from: Addr, index: u64, round: u64) -> Vec<(Addr, Msg)> {
        let term = self.view().as_ref().current_term;
        let result = AppendResult::Match(Index(index));
        self.hear(from, Msg::Appended(Appended { term, round, result }))
    }
    /// Lets `time` pass, and fires each timer when it's due. Only `followers` answer the
    /// heartbeats, and their logs match up to `index`.
    pub fn run(&mut self, time: Duration, followers: &[Addr], index: u64) {
        /// Ends the run if a timer keeps setting itself with no delay.
        const MAX_TIMERS: usize = 10_000;
        let end = self.now + time;
        for _ in 0..MAX_TIMERS {
            let due = self.pending.iter().filter(|(_, at)| *at <= end);
            let Some((timer, at)) = due.min_by_key(|(_, at)| *at).cloned() else { break };
            self.now = self.now.max(at);
            for (to, msg) in self.fire(timer) {
                if let Msg::AppendEntries(request) = msg
                    && followers.contains(&to)
                {
                    self.ack_round(to, index, request.round);
                }
            }
        }
        self.now = end;
    }
    /// Lets the server's clock advance, without firing any timer.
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
        self.stop(&timer);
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
        self.pending.iter().any(|(one, _)| same(one, &timer))
    }
}

pub(super) fn moment(me: Addr, now: LocalTime) -> Moment {
    Moment { me, now, wall: WallTime::from_unix_micros(0) }
}
