//! Understudy. The chapter is `book/src/challenges/9-understudy.md`.
// lab: yours begin
//!
//! This design is *primary-backup* replication. In each view, the primary sends its backups a snapshot, and then numbered operations.
//! It holds each answer back until all backups have the operation. Reads take the same way, so a replaced primary cannot answer.
// lab: yours end

use crate::given::understudy::{Config, Member, Op, PING_EVERY, Ret, View, Wire};
// lab: yours begin
use crate::given::understudy::{Key, RequestId};
// lab: yours end
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
// lab: yours begin
use std::collections::{BTreeMap, VecDeque};

/// All that a backup needs to take over.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Store {
    /// The number of operations so far, which is the index of the next one.
    applied: u64,
    counters: BTreeMap<Key, u64>,
    /// For each client.
    last_add: BTreeMap<u32, Answered>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
struct Answered {
    number: u64,
    value: u64,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum Role {
    /// Not a member of the view, or a backup without this view's snapshot.
    Waiting,
    Backup,
    Primary(Primary),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Primary {
    /// How many operations each backup has applied. `None` until it has acknowledged the snapshot.
    acked: BTreeMap<Addr, Option<u64>>,
    /// In the order of their indexes, without gaps.
    held: VecDeque<Held>,
}

/// An operation that the primary has applied, and that a backup may lack.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Held {
    index: u64,
    op: Op,
    id: OpId,
    ret: Ret,
}
// lab: yours end

/// What servers send each other, inside [`Wire::Peer`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    // lab: starter /// Replace this with your messages.
    // lab: starter Hello,
    // lab: yours begin
    /// The store of this view's primary.
    Snapshot(View, Store),
    /// The operations that a backup has not acknowledged.
    Apply {
        /// The primary's view.
        view: u64,
        /// The index of the first operation.
        first: u64,
        /// In the primary's order.
        ops: Vec<Op>,
    },
    /// A backup's answer to both.
    Ack {
        /// The backup's view.
        view: u64,
        /// The number of operations in its store.
        applied: u64,
    },
    // lab: yours end
}

/// A server's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    // lab: starter /// Replace this with your timers.
    // lab: starter Tick,
    // lab: yours begin
    /// Pings the view service, and repeats what the backups have not acknowledged.
    Tick,
    // lab: yours end
}

/// One server.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Server {
    me: Member,
    // lab: starter // Add your state.
    // lab: yours begin
    view: View,
    role: Role,
    store: Store,
    // lab: yours end
}

impl Node for Server {
    type Config = Config;
    type Msg = Wire<Msg>;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let me = Member::boot(cx);
        // lab: starter Server { me }
        // lab: yours begin
        let server = Server {
            me,
            view: View::default(),
            role: Role::Waiting,
            store: Store::default(),
        };
        server.tick(cx);
        server
        // lab: yours end
    }

    /// **Task 9.1**: handles a client's request. Answer with `cx.ret(id, …)`, either now or in a
    /// later handler.
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        // lab: starter todo!("task 9.1")
        // lab: yours begin
        let Role::Primary(primary) = &mut self.role else {
            return cx.ret(id, Ret::TryAgain);
        };
        let index = self.store.applied;
        let ret = self.store.apply(op);
        // Only an acknowledgement releases an answer, so a primary without a backup gives none.
        primary.held.push_back(Held { index, op, id, ret });
        primary.send_operations(cx, self.view.number);
        // lab: yours end
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Wire<Msg>) {
        // lab: starter // A message has arrived from the view service or another server.
        // lab: yours begin
        match msg {
            Wire::View(view) => self.enter(cx, &view),
            Wire::Peer(Msg::Snapshot(view, store)) => self.install(cx, &view, store),
            Wire::Peer(Msg::Apply { view, first, ops }) => self.follow(cx, view, first, ops),
            Wire::Peer(Msg::Ack { view, applied }) => self.note_ack(cx, from, view, applied),
            Wire::Ping { .. } => unreachable!("pings go to the view service"),
        }
        // lab: yours end
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        // lab: starter // One of your timers has fired.
        // lab: yours begin
        let Timer::Tick = timer;
        self.tick(cx);
        // lab: yours end
    }

    fn view(&self, _now: LocalTime) {}
}
// lab: yours begin

impl Server {
    fn tick(&self, cx: &mut Ctx<'_, Self>) {
        let me = self.me;
        let has_state_of = (self.role != Role::Waiting).then_some(self.view.number);
        cx.send(cx.cfg().service, Wire::Ping { me, has_state_of });
        cx.set_timer(Timer::Tick, PING_EVERY);
        if let Role::Primary(primary) = &self.role {
            primary.send_snapshots(cx, &self.view, &self.store);
            primary.send_operations(cx, self.view.number);
        }
    }

    /// The store stays until a snapshot replaces it, because the next view may promote this server.
    fn enter(&mut self, cx: &mut Ctx<'_, Self>, view: &View) {
        if view.number <= self.view.number {
            return;
        }
        self.view = view.clone();
        if let Role::Primary(old) = std::mem::replace(&mut self.role, Role::Waiting) {
            for held in old.held {
                cx.ret(held.id, Ret::TryAgain);
            }
        }
        if view.members[0] == self.me {
            let primary = Primary {
                acked: view.members[1..].iter().map(|it| (it.addr, None)).collect(),
                held: VecDeque::new(),
            };
            primary.send_snapshots(cx, view, &self.store);
            self.role = Role::Primary(primary);
        }
    }

    /// Takes one snapshot in each view. A late copy would undo operations that this backup has acknowledged.
    fn install(&mut self, cx: &mut Ctx<'_, Self>, view: &View, store: Store) {
        self.enter(cx, view);
        if *view != self.view || !view.members.contains(&self.me) {
            return;
        }
        if self.role == Role::Waiting {
            self.store = store;
            self.role = Role::Backup;
        }
        self.acknowledge(cx);
    }

    fn follow(&mut self, cx: &mut Ctx<'_, Self>, view: u64, first: u64, ops: Vec<Op>) {
        if view != self.view.number || self.role != Role::Backup {
            return;
        }
        for (index, op) in (first..).zip(ops) {
            if index == self.store.applied {
                self.store.apply(op);
            }
        }
        self.acknowledge(cx);
    }

    fn acknowledge(&self, cx: &mut Ctx<'_, Self>) {
        debug_assert_eq!(self.role, Role::Backup, "a view has one primary");
        let (view, applied) = (self.view.number, self.store.applied);
        let primary = self.view.members[0].addr;
        cx.send(primary, Wire::Peer(Msg::Ack { view, applied }));
    }

    fn note_ack(&mut self, cx: &mut Ctx<'_, Self>, backup: Addr, view: u64, applied: u64) {
        if view == self.view.number
            && let Role::Primary(primary) = &mut self.role
            && let Some(acked) = primary.acked.get_mut(&backup)
        {
            debug_assert!(applied <= self.store.applied, "no backup is ahead");
            *acked = Some(applied).max(*acked);
            primary.release(cx);
        }
    }
}

impl Primary {
    /// Answers the operations that every backup has.
    fn release(&mut self, cx: &mut Ctx<'_, Server>) {
        let is_safe = |held: &&Held| self.acked.values().all(|it| *it > Some(held.index));
        let safe = self.held.iter().take_while(is_safe).count();
        for held in self.held.drain(..safe) {
            cx.ret(held.id, held.ret);
        }
    }

    fn send_snapshots(&self, cx: &mut Ctx<'_, Server>, view: &View, store: &Store) {
        for (backup, _) in self.acked.iter().filter(|(_, acked)| acked.is_none()) {
            let snapshot = Msg::Snapshot(view.clone(), store.clone());
            cx.send(*backup, Wire::Peer(snapshot));
        }
    }

    fn send_operations(&self, cx: &mut Ctx<'_, Server>, view: u64) {
        for (backup, acked) in &self.acked {
            let Some(first) = *acked else { continue };
            let missing = self.held.iter().filter(|held| held.index >= first);
            let ops: Vec<Op> = missing.map(|held| held.op).collect();
            if !ops.is_empty() {
                cx.send(*backup, Wire::Peer(Msg::Apply { view, first, ops }));
            }
        }
    }
}

impl Store {
    fn apply(&mut self, op: Op) -> Ret {
        self.applied += 1;
        match op {
            Op::Get { key, .. } => Ret::Value(self.counters.get(&key).copied().unwrap_or(0)),
            Op::Add {
                request,
                key,
                amount,
            } => self.add(request, key, amount),
        }
    }

    fn add(&mut self, RequestId { client, number }: RequestId, key: Key, amount: u64) -> Ret {
        match self.last_add.get(&client) {
            Some(last) if last.number == number => Ret::Value(last.value),
            // This try has waited in a paused server, and its client has moved on.
            Some(last) if last.number > number => Ret::TryAgain,
            _ => {
                let value = self.counters.get(&key).unwrap_or(&0) + amount;
                self.counters.insert(key, value);
                self.last_add.insert(client, Answered { number, value });
                Ret::Value(value)
            }
        }
    }
}
// lab: yours end
