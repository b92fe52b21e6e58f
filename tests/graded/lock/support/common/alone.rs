//! Runs a single node without the simulator. The test acts as the node's network and clock, so it
//! can send the node any message.

use super::*;
use dist_lock::{Msg, Reply, Request, RequestId, Timer, Token, View};
use node::driver::{self, Effect, Files, Input, Moment, Output, TimerChange};
use node::{LocalTime, Node, OpId, WallTime};
use sim::Test;
use sim::internal::Map;

/// Returns the local time `millis` ms after a node starts.
pub fn moment(millis: u64) -> LocalTime {
    LocalTime::default() + ms(millis)
}

/// One node from a scenario, running in isolation.
#[derive(Clone)]
pub struct Alone {
    pub me: Addr,
    cfg: CastConfig,
    node: Cast,
    files: Files,
    now: LocalTime,
    timers: Map<Timer, LocalTime>,
    ops: u64,
    /// Every message that the node has sent, with its time and recipient.
    pub sent: Vec<(LocalTime, Addr, Msg)>,
    told: Vec<(OpId, Ret)>,
}

impl Alone {
    /// Starts the node `me` of `scene`.
    pub fn of(scene: &Scenario<Cast>, me: Addr) -> Alone {
        let place = scene.places.iter().find(|place| place.addr == me);
        let cfg = (*place.expect("the scenario has this node").cfg).clone();
        Alone::boot(me, cfg, Files::default())
    }

    /// Restarts the node. All its writes to disk survive.
    pub fn restarted(self) -> Alone {
        Alone::boot(self.me, self.cfg, self.files)
    }

    fn boot(me: Addr, cfg: CastConfig, mut files: Files) -> Alone {
        let (now, mut out) = (moment(0), Output::default());
        let node = driver::boot(clocks(me, now), &cfg, &mut files, &mut out);
        let (timers, sent, told) = Default::default();
        let mut alone = Alone { me, cfg, node, files, now, timers, ops: 0, sent, told };
        alone.carry_out(out);
        alone
    }

    fn step(&mut self, input: Input<Msg, Timer, Op>) {
        let (at, mut out) = (clocks(self.me, self.now), Output::default());
        driver::step(&mut self.node, at, &self.cfg, &mut self.files, input, &mut out);
        self.carry_out(out);
    }

    fn carry_out(&mut self, out: Output<Cast>) {
        for change in out.timers {
            match change {
                TimerChange::Set(timer, after) => self.timers.insert(timer, self.now + after),
                TimerChange::Cancel(timer) => self.timers.remove(&timer),
            };
        }
        for effect in out.effects {
            match effect {
                Effect::Send { to, msg } => self.sent.push((self.now, to, msg)),
                Effect::Ret { id, ret, .. } => self.told.push((id, ret)),
                _ => {}
            }
        }
    }

    /// Advances the clock to `millis`, firing timers as they come due.
    pub fn run_to(&mut self, millis: u64) {
        for _ in 0..10_000 {
            let first = self.timers.iter().min_by_key(|(_, due)| **due);
            let Some((timer, due)) = first.filter(|(_, due)| **due <= moment(millis)) else {
                self.now = moment(millis);
                return;
            };
            let timer = timer.clone();
            self.now = *due;
            self.timers.remove(&timer);
            self.step(Input::Timer(timer));
        }
        panic!(
            "the timers {:?} are set again and again, without a pause",
            Vec::from_iter(self.timers.keys())
        );
    }

    /// Starts `op` on behalf of the application.
    pub fn op(&mut self, op: Op) -> OpId {
        self.ops += 1;
        let id = OpId::external(self.ops);
        self.step(Input::Op(id, op));
        id
    }

    /// Delivers a message to the node.
    pub fn receive(&mut self, from: Addr, msg: Msg) {
        self.step(Input::Message(from, msg));
    }

    /// Delivers the lock server's reply to the request `id`.
    pub fn reply(&mut self, id: RequestId, reply: Reply) {
        self.receive(SERVER, Msg::Reply(id, reply));
    }

    /// Returns all the results of the operation `id` so far.
    pub fn answers(&self, id: OpId) -> Vec<Ret> {
        self.told.iter().filter(|(to, _)| *to == id).map(|(_, ret)| ret.clone()).collect()
    }

    /// Returns the send time and ID of each request that matches `which`.
    pub fn requests(&self, which: impl Fn(&Msg) -> bool) -> Vec<(LocalTime, RequestId)> {
        let request = |(at, _, msg): &(LocalTime, Addr, Msg)| match msg {
            Msg::Request(id, _) | Msg::ToStorage(id, _) if which(msg) => Some((*at, *id)),
            _ => None,
        };
        self.sent.iter().filter_map(request).collect()
    }

    /// Returns the ID of the last request that matches `which`. Fails the test if there isn't one.
    #[track_caller]
    pub fn last(&self, t: &mut Test, which: fn(&Msg) -> bool, what: &str) -> RequestId {
        let all = self.requests(which);
        let text = format!("{what} should have been sent by {:?}, but it wasn't", self.now);
        t.check(!all.is_empty(), text);
        all[all.len() - 1].1
    }

    pub fn view(&self) -> View {
        self.node.view(self.now)
    }

    /// Returns the token and expiry of the lease on `name`, according to this node's view.
    pub fn lease(&self, name: &Name) -> Option<(Token, LocalTime)> {
        match self.view() {
            View::Client(client) => {
                let held = client.held.into_iter().find(|held| held.name == *name)?;
                Some((held.token, held.valid_until?))
            }
            View::Server(server) => {
                let lease = server.leases.into_iter().find(|lease| lease.name == *name)?;
                Some((lease.token, lease.until?))
            }
            _ => None,
        }
    }

    /// Checks that receiving `msg` makes no difference to what the node does, now or in the next
    /// two seconds.
    #[track_caller]
    pub fn ignores(&self, t: &mut Test, from: Addr, msg: Msg, what: &str) {
        let (mut with, mut without) = (self.clone(), self.clone());
        with.receive(from, msg);
        let start = self.now.as_micros().div_ceil(1_000);
        for millis in (start..=start + 2_000).step_by(10) {
            with.run_to(millis);
            without.run_to(millis);
            let text =
                |part| format!("{what}, which must not change anything: {part} at {millis} ms");
            t.check_eq(with.view(), without.view(), text("the view"));
            let answers = text("the answers to the application") + " (operation, answer)";
            t.check_eq(&with.told, &without.told, answers);
            let sent = [&mut with, &mut without].map(|node| std::mem::take(&mut node.sent));
            let known = if millis == start { self.sent.len() } else { 0 };
            let messages = text("the new messages") + " (time, recipient, message)";
            t.check_eq(&sent[0][known..], &sent[1][known..], messages);
        }
    }
}

fn clocks(me: Addr, now: LocalTime) -> Moment {
    Moment { me, now, wall: WallTime::from_unix_micros(0) }
}

/// Returns whether the message is a request for a lock.
pub fn is_acquire(msg: &Msg) -> bool {
    matches!(msg, Msg::Request(_, Request::Acquire { .. }))
}

/// Starts session A from `scene` in isolation, with a `patience` of 10 s.
pub fn session_of(scene: Scenario<Cast>) -> Alone {
    let scene = scene.configured(|_, cfg| {
        if let CastConfig::Session(cfg) = cfg {
            cfg.patience = ms(10_000);
        }
    });
    Alone::of(&scene, A)
}

/// Requests a lock with `op`, grants it right away, and checks the result. Returns the request's
/// ID.
#[track_caller]
pub fn grant(t: &mut Test, session: &mut Alone, op: Op, token: Token) -> RequestId {
    let asked = session.op(op);
    let id = session.last(t, is_acquire, "the request for the lock");
    session.reply(id, Reply::Granted { token });
    let text = "the server granted the lock right away: the answers to the application";
    t.check_eq(session.answers(asked), vec![Ret::Locked { token }], text);
    id
}
