//! Moving Day. The chapter is `book/src/challenges/1-moving-day.md`.
//!
//! The keys are divided into a fixed number of slots. The first server announces each resize. An old owner freezes the
//! slots that it loses, pushes them to their new owners, and reports when all of them are confirmed.

use crate::given::moving_day::{Config, Key, Op, RequestId, Resize, Ret};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const FILE: &str = "state";
const SLOTS: u32 = 20;
const RETRY: Duration = Duration::from_millis(50);

type Slot = u32;

fn owner(slot: Slot, members: &[Addr]) -> Addr {
    members[slot as usize % members.len()]
}

/// A client's request: an addition, or a read if there is no amount.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Call {
    request: RequestId,
    key: Key,
    amount: Option<u64>,
}

/// All that belongs to one slot.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Shard {
    counters: BTreeMap<Key, u64>,
    /// For each client, the number of its last addition in this slot, and the answer.
    sessions: BTreeMap<u32, (u64, u64)>,
}

/// What servers send each other. An epoch is the number of a resize.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// Asks the presumed owner to carry out a request.
    Forward(Call),
    /// The answer to `Forward`.
    Answer { request: RequestId, ret: Ret },
    /// The first server announces new members.
    Move { epoch: u32, members: Vec<Addr> },
    /// The sender knows these members, and has nothing left to hand over.
    Moved { epoch: u32 },
    /// Hands a slot over.
    Give {
        epoch: u32,
        slot: Slot,
        shard: Shard,
    },
    /// The slot is on its new owner's disk.
    Got { epoch: u32, slot: Slot },
}

/// A server's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// Repeats `Move`.
    Announce,
    /// Repeats `Give`.
    Push,
}

/// What survives a crash.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct State {
    epoch: u32,
    members: Vec<Addr>,
    /// The slots that this server serves.
    shards: BTreeMap<Slot, Shard>,
    /// The slots that it gave up in this epoch, until they are confirmed.
    frozen: BTreeMap<Slot, Shard>,
    /// The epoch in which each slot last arrived. It stays when the slot leaves.
    arrived: BTreeMap<Slot, u32>,
    /// The last resize that this server has answered with `Done`.
    done: u32,
}

/// The resize for which the operator waits.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Running {
    id: OpId,
    resize: Resize,
    missing: BTreeSet<Addr>,
}

/// One server.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Server {
    state: State,
    forwarded: BTreeMap<RequestId, OpId>,
    running: Option<Running>,
}

impl Server {
    fn save(&self, cx: &mut Ctx<'_, Self>) {
        node::save(&mut cx.disk(), FILE, &self.state);
        cx.disk().sync(FILE);
    }

    /// Carries out a request, if its slot is here.
    fn execute(&mut self, cx: &mut Ctx<'_, Self>, call: Call) -> Option<Ret> {
        let shard = self.state.shards.get_mut(&(call.key % SLOTS))?;
        let current = shard.counters.get(&call.key).copied().unwrap_or(0);
        let Some(amount) = call.amount else {
            return Some(Ret::Value(current));
        };
        let RequestId { client, number } = call.request;
        match shard.sessions.get(&client) {
            Some(&(last, answer)) if number == last => return Some(Ret::Value(answer)),
            Some(&(last, _)) if number < last => return Some(Ret::TryAgain),
            _ => {}
        }
        let value = current + amount;
        shard.counters.insert(call.key, value);
        shard.sessions.insert(client, (number, value));
        self.save(cx);
        Some(Ret::Value(value))
    }

    fn on_call(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, call: Call) {
        if let Some(ret) = self.execute(cx, call) {
            return cx.ret(id, ret);
        }
        let to = owner(call.key % SLOTS, &self.state.members);
        // A spare server hears of no resize, so its members may be long gone.
        if to == cx.me() || !self.state.members.contains(&cx.me()) {
            return cx.ret(id, Ret::TryAgain);
        }
        self.forwarded.insert(call.request, id);
        cx.send(to, Msg::Forward(call));
    }

    fn on_answer(&mut self, cx: &mut Ctx<'_, Self>, request: RequestId, ret: Ret) {
        if let Some(id) = self.forwarded.remove(&request) {
            cx.ret(id, ret);
        }
    }

    fn on_resize(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, resize: Resize) {
        if resize.number <= self.state.done {
            return cx.ret(id, Ret::Done);
        }
        let missing = resize.from.iter().chain(&resize.to).copied().collect();
        self.running = Some(Running {
            id,
            resize,
            missing,
        });
        self.announce(cx);
    }

    fn announce(&self, cx: &mut Ctx<'_, Self>) {
        let Some(running) = &self.running else {
            return;
        };
        for &to in &running.missing {
            let epoch = running.resize.number;
            let members = running.resize.to.clone();
            cx.send(to, Msg::Move { epoch, members });
        }
        cx.set_timer(Timer::Announce, RETRY);
    }

    fn on_move(&mut self, cx: &mut Ctx<'_, Self>, epoch: u32, members: Vec<Addr>) {
        if epoch > self.state.epoch {
            let me = cx.me();
            let leaves = |(slot, _): &(Slot, Shard)| owner(*slot, &members) != me;
            let shards = std::mem::take(&mut self.state.shards);
            (self.state.frozen, self.state.shards) = shards.into_iter().partition(leaves);
            self.state.epoch = epoch;
            self.state.members = members;
            self.save(cx);
            self.push(cx);
        }
        self.report(cx);
    }

    fn push(&self, cx: &mut Ctx<'_, Self>) {
        let epoch = self.state.epoch;
        for (slot, shard) in self.state.frozen.clone() {
            let to = owner(slot, &self.state.members);
            cx.send(to, Msg::Give { epoch, slot, shard });
        }
        if !self.state.frozen.is_empty() {
            cx.set_timer(Timer::Push, RETRY);
        }
    }

    fn report(&self, cx: &mut Ctx<'_, Self>) {
        if self.state.frozen.is_empty() {
            let epoch = self.state.epoch;
            cx.send(cx.cfg().servers[0], Msg::Moved { epoch });
        }
    }

    /// Stores a slot, unless this handover or a later one has arrived before.
    fn on_give(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        from: Addr,
        epoch: u32,
        slot: Slot,
        shard: Shard,
    ) {
        let last = self.state.arrived.get(&slot).copied().unwrap_or(0);
        if epoch > last {
            self.state.arrived.insert(slot, epoch);
            self.state.shards.insert(slot, shard);
            self.save(cx);
        }
        cx.send(from, Msg::Got { epoch, slot });
    }

    fn on_got(&mut self, cx: &mut Ctx<'_, Self>, epoch: u32, slot: Slot) {
        if epoch == self.state.epoch && self.state.frozen.remove(&slot).is_some() {
            self.save(cx);
            self.report(cx);
        }
    }

    fn on_moved(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, epoch: u32) {
        let Some(running) = &mut self.running else {
            return;
        };
        if epoch != running.resize.number {
            return;
        }
        running.missing.remove(&from);
        if running.missing.is_empty() {
            let id = running.id;
            self.state.done = running.resize.number;
            self.running = None;
            self.save(cx);
            cx.ret(id, Ret::Done);
        }
    }
}

impl Node for Server {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let state = node::load(&cx.disk(), FILE).unwrap_or_else(|| {
            let members = &cx.cfg().members;
            let mine = (0..SLOTS).filter(|slot| owner(*slot, members) == cx.me());
            State {
                members: members.clone(),
                shards: mine.map(|slot| (slot, Shard::default())).collect(),
                ..State::default()
            }
        });
        let server = Server {
            state,
            forwarded: BTreeMap::new(),
            running: None,
        };
        server.push(cx);
        server
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        let (request, key, amount) = match op {
            Op::Get { request, key } => (request, key, None),
            Op::Add {
                request,
                key,
                amount,
            } => (request, key, Some(amount)),
            Op::Resize(resize) => return self.on_resize(cx, id, resize),
        };
        self.on_call(
            cx,
            id,
            Call {
                request,
                key,
                amount,
            },
        );
    }

    fn on_cancel(&mut self, _cx: &mut Ctx<'_, Self>, id: OpId) {
        self.forwarded.retain(|_, waiting| *waiting != id);
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        match msg {
            Msg::Forward(call) => {
                let request = call.request;
                let ret = self.execute(cx, call).unwrap_or(Ret::TryAgain);
                cx.send(from, Msg::Answer { request, ret });
            }
            Msg::Answer { request, ret } => self.on_answer(cx, request, ret),
            Msg::Move { epoch, members } => self.on_move(cx, epoch, members),
            Msg::Moved { epoch } => self.on_moved(cx, from, epoch),
            Msg::Give { epoch, slot, shard } => self.on_give(cx, from, epoch, slot, shard),
            Msg::Got { epoch, slot } => self.on_got(cx, epoch, slot),
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        match timer {
            Timer::Announce => self.announce(cx),
            Timer::Push => self.push(cx),
        }
    }

    fn view(&self, _now: LocalTime) {}
}
