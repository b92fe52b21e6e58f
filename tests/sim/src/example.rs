//! A tiny system for the examples in this documentation.
//!
//! Its one server remembers the highest number it has received. It only keeps that number in
//! memory, so it breaks its specification as soon as it crashes.

use crate::judge::Service;
use crate::linear::Model;
use crate::{Ask, Retries, Scenario, ms};
use node::{Addr, Ctx, LocalTime, Node, OpId};

/// The server's address.
pub const SERVER: Addr = Addr(1);

/// A node that responds to each number with the highest one so far.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Server(u64);

impl Node for Server {
    type Config = ();
    type Msg = ();
    type Timer = ();
    type Op = u64;
    type Ret = u64;
    type View = u64;

    fn boot(_: &mut Ctx<'_, Self>) -> Self {
        Server(0)
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, number: u64) {
        self.0 = self.0.max(number);
        cx.ret(id, self.0);
    }

    fn on_message(&mut self, _: &mut Ctx<'_, Self>, _: Addr, (): ()) {}
    fn on_timer(&mut self, _: &mut Ctx<'_, Self>, (): ()) {}
    fn view(&self, _: LocalTime) -> u64 {
        self.0
    }
}

/// The server's specification.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Highest;

impl Model for Highest {
    type Op = u64;
    type Ret = u64;
    type Key = ();
    type State = u64;

    fn key(&self, _: &u64) {}
    fn start(&self, (): &()) -> u64 {
        0
    }

    fn apply(&self, state: &u64, op: &u64, ret: Option<&u64>) -> Option<u64> {
        Some(*state.max(op)).filter(|next| ret.is_none_or(|ret| ret == next))
    }
}

impl Service for Highest {
    const INVARIANT: &'static str = "Linearizable";

    fn is_try_again(_: &u64) -> bool {
        false
    }
}

/// Returns a scenario without faults, in which one client sends the server a random number below
/// 100 every 100 ms.
#[inline] // so that only the examples compile it
pub fn scenario() -> Scenario<Server> {
    Scenario::new("example")
        .node(SERVER, "server", "server", ())
        .client("Ann", |turn| {
            Some(Ask {
                node: SERVER,
                op: turn.draw.below(100),
                after: ms(100),
            })
        })
        .retrying(Retries::new(Highest::is_try_again))
}
