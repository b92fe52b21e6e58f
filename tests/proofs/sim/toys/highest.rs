//! A register on three nodes that keeps the highest number. A write reaches a majority; a read asks a majority and writes back.

use node::{Addr, Ctx, LocalTime, Node, OpId, load, save};
use serde::{Deserialize, Serialize};
use sim::judge::Service;
use sim::linear::Model;
use std::collections::{BTreeMap, BTreeSet};

pub const NODES: [Addr; 3] = [Addr(1), Addr(2), Addr(3)];

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Design {
    Right,
    /// Acknowledges, and then syncs.
    AcksBeforeSync,
    /// Never syncs.
    NeverSyncs,
    /// Waits for all nodes, not for a majority.
    NeedsAll,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Op {
    Raise(u64),
    Read,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Ret {
    Done,
    Value(u64),
}

/// The number of the operation, and whether this is the last phase. Numbers of operations are unique in a run.
type Round = (u64, bool);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    Merge(Round, u64),
    Merged(Round, u64),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Open {
    id: OpId,
    op: Op,
    value: u64,
    answered: BTreeSet<Addr>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Highest {
    value: u64,
    open: BTreeMap<Round, Open>,
}

impl Highest {
    fn begin(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op, last: bool, value: u64) {
        let (round, answered) = ((id.number(), last), BTreeSet::new());
        self.open.insert(
            round,
            Open {
                id,
                op,
                value,
                answered,
            },
        );
        NODES
            .into_iter()
            .for_each(|node| cx.send(node, Msg::Merge(round, value)));
    }

    fn merge(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, round: Round, value: u64) {
        let (design, is_new) = (*cx.cfg(), value > self.value);
        self.value = self.value.max(value);
        if design == Design::AcksBeforeSync {
            cx.send(from, Msg::Merged(round, self.value));
        }
        if is_new {
            save(&mut cx.disk(), "value", &value);
            if design != Design::NeverSyncs {
                cx.disk().sync("value");
            }
        }
        if design != Design::AcksBeforeSync {
            cx.send(from, Msg::Merged(round, self.value));
        }
    }
}

impl Node for Highest {
    type Config = Design;
    type Msg = Msg;
    type Timer = ();
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let value = load::<Self, u64>(&cx.disk(), "value").unwrap_or(0);
        Highest {
            value,
            open: BTreeMap::new(),
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        match op {
            Op::Raise(value) => self.begin(cx, id, op, true, value),
            Op::Read => self.begin(cx, id, op, false, 0),
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let (round, value) = match msg {
            Msg::Merge(round, value) => return self.merge(cx, from, round, value),
            Msg::Merged(round, value) => (round, value),
        };
        let Some(open) = self.open.get_mut(&round) else {
            return;
        };
        open.answered.insert(from);
        if !round.1 {
            open.value = open.value.max(value);
        }
        if open.answered.len() == if *cx.cfg() == Design::NeedsAll { 3 } else { 2 } {
            let Open { id, op, value, .. } = *open;
            self.open.remove(&round);
            match (op, round.1) {
                (Op::Raise(_), _) => cx.ret(id, Ret::Done),
                (Op::Read, true) => cx.ret(id, Ret::Value(value)),
                (Op::Read, false) => self.begin(cx, id, op, true, value),
            }
        }
    }

    fn on_timer(&mut self, _: &mut Ctx<'_, Self>, (): ()) {}
    fn view(&self, _: LocalTime) {}
}

/// One copy of the register.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct OneCopy;

impl Model for OneCopy {
    type Op = Op;
    type Ret = Ret;
    type Key = ();
    type State = u64;

    fn key(&self, _: &Op) {}
    fn start(&self, (): &()) -> u64 {
        0
    }
    fn apply(&self, state: &u64, op: &Op, ret: Option<&Ret>) -> Option<u64> {
        match op {
            Op::Raise(value) => Some(*value.max(state)),
            Op::Read => ret
                .is_none_or(|ret| *ret == Ret::Value(*state))
                .then_some(*state),
        }
    }
}

impl Service for OneCopy {
    const INVARIANT: &'static str = "Linearizable";
    fn is_try_again(_: &Ret) -> bool {
        false
    }
}
