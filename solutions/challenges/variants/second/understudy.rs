//! Understudy with chain replication. Operations enter at the head, and the tail sends the result to the server that was asked.
//! Each member pulls what it lacks from its predecessor.

use crate::given::understudy::{Config, Key, Member, Op, PING_EVERY, RequestId, Ret, View, Wire};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The replicated state.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct State {
    next: u64,
    counters: BTreeMap<Key, u64>,
    /// Each client's latest request number, and its result.
    results: BTreeMap<u32, Latest>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
struct Latest {
    number: u64,
    value: u64,
}

/// An operation, and the server at which its client waits.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Job {
    op: Op,
    origin: Addr,
}

/// What servers send each other, after the number of their view.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// To the head.
    Submit(Job),
    /// To the predecessor: the number of the next job, or `None` for the whole state.
    Want(Option<u64>),
    /// To the successor.
    State(State),
    /// To the successor, by their numbers.
    Jobs(BTreeMap<u64, Job>),
    /// From the tail.
    Done(Op, Ret),
}

/// One server.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Server {
    me: Member,
    view: View,
    /// Whether `state` belongs to this view.
    is_linked: bool,
    state: State,
    /// Jobs that have overtaken others, and applied ones that the successor may lack.
    jobs: BTreeMap<u64, Job>,
    waiting: BTreeMap<Op, OpId>,
}

impl Node for Server {
    type Config = Config;
    type Msg = Wire<(u64, Msg)>;
    type Timer = ();
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let mut server = Server {
            me: Member::boot(cx),
            view: View::default(),
            is_linked: false,
            state: State::default(),
            jobs: BTreeMap::new(),
            waiting: BTreeMap::new(),
        };
        server.on_timer(cx, ());
        server
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        if !self.is_linked {
            return cx.ret(id, Ret::TryAgain);
        }
        self.waiting.insert(op, id);
        let origin = cx.me();
        self.send(cx, self.view.members[0].addr, Msg::Submit(Job { op, origin }));
    }

    fn on_cancel(&mut self, _: &mut Ctx<'_, Self>, id: OpId) {
        self.waiting.retain(|_, it| *it != id);
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Self::Msg) {
        match msg {
            Wire::View(view) if view.number > self.view.number => {
                self.is_linked = view.members[0] == self.me;
                self.view = view;
                self.jobs.clear();
                for id in std::mem::take(&mut self.waiting).into_values() {
                    cx.ret(id, Ret::TryAgain);
                }
                self.pull(cx);
            }
            Wire::Peer((view, msg))
                if view == self.view.number && self.view.members.contains(&self.me) =>
            {
                self.handle(cx, from, msg);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, (): ()) {
        let (me, has_state_of) = (self.me, self.is_linked.then_some(self.view.number));
        cx.send(cx.cfg().service, Wire::Ping { me, has_state_of });
        cx.set_timer((), PING_EVERY);
        self.pull(cx);
    }

    fn view(&self, _now: LocalTime) {}
}

impl Server {
    fn neighbour(&self, offset: isize) -> Option<Addr> {
        let members = &self.view.members;
        let place = members.iter().position(|it| *it == self.me)?;
        Some(members.get(place.checked_add_signed(offset)?)?.addr)
    }

    fn send(&mut self, cx: &mut Ctx<'_, Self>, to: Addr, msg: Msg) {
        if to == cx.me() {
            self.handle(cx, to, msg);
        } else {
            cx.send(to, Wire::Peer((self.view.number, msg)));
        }
    }

    fn pull(&mut self, cx: &mut Ctx<'_, Self>) {
        if let Some(predecessor) = self.neighbour(-1) {
            let next = self.is_linked.then_some(self.state.next);
            self.send(cx, predecessor, Msg::Want(next));
        }
    }

    fn handle(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        match (msg, self.is_linked) {
            (Msg::State(state), false) => {
                self.state = state;
                self.is_linked = true;
            }
            (Msg::State(_), true) | (_, false) => {}
            (Msg::Submit(job), _) => self.advance(cx, [(self.state.next, job)].into()),
            (Msg::Jobs(jobs), _) => self.advance(cx, jobs),
            (Msg::Want(None), _) => self.send(cx, from, Msg::State(self.state.clone())),
            (Msg::Want(Some(next)), _) => {
                self.jobs = self.jobs.split_off(&next);
                self.pass_on(cx, next);
            }
            (Msg::Done(op, ret), _) => {
                if let Some(id) = self.waiting.remove(&op) {
                    cx.ret(id, ret);
                }
            }
        }
    }

    fn advance(&mut self, cx: &mut Ctx<'_, Self>, mut jobs: BTreeMap<u64, Job>) {
        let first = self.state.next;
        self.jobs.extend(jobs.split_off(&first));
        while let Some(&Job { op, origin }) = self.jobs.get(&self.state.next) {
            let ret = self.state.apply(op);
            if self.neighbour(1).is_none() {
                self.jobs.pop_first();
                self.send(cx, origin, Msg::Done(op, ret));
            }
        }
        self.pass_on(cx, first);
    }

    fn pass_on(&mut self, cx: &mut Ctx<'_, Self>, first: u64) {
        assert!(first <= self.state.next, "no member is ahead of its predecessor");
        let applied = self.jobs.range(first..self.state.next);
        let jobs = BTreeMap::from_iter(applied.map(|(number, job)| (*number, *job)));
        if let Some(successor) = self.neighbour(1).filter(|_| !jobs.is_empty()) {
            self.send(cx, successor, Msg::Jobs(jobs));
        }
    }
}

impl State {
    fn apply(&mut self, op: Op) -> Ret {
        self.next += 1;
        let (RequestId { client, number }, key, amount) = match op {
            Op::Get { request, key } => (request, key, 0),
            Op::Add { request, key, amount } => (request, key, amount),
        };
        match self.results.get(&client) {
            Some(latest) if latest.number == number => Ret::Value(latest.value),
            Some(latest) if latest.number > number => Ret::TryAgain,
            _ => {
                let value = self.counters.entry(key).or_default();
                *value += amount;
                self.results.insert(client, Latest { number, value: *value });
                Ret::Value(*value)
            }
        }
    }
}
