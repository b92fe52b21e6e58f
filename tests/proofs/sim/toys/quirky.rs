//! A server that answers each number with the highest so far. Its protocol is right, but its code has one quirk.

use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use sim::prelude::*;
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

pub const SERVER: Addr = Addr(1);

#[derive(Clone, Debug)]
pub enum Quirk {
    /// Its clones share the number.
    SharedState,
    /// Its clones share a counter that no handler reads. It also has a real bug.
    SharedMetric,
    /// It counts its operations over all runs, and answers these wrongly.
    Static(Arc<AtomicU64>, std::ops::Range<u64>),
    /// It sends itself a text of this length.
    Sends(usize),
    SendsUntagged,
    PanicsInStd,
    Hangs,
    SavesUntagged,
    SavesAnotherType,
    LogsAnotherType,
}

/// `Eq` and `Hash` do not look inside, as for the type of a library.
#[derive(Clone, Default)]
struct Handle(Arc<AtomicU64>);

impl PartialEq for Handle {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}
impl Eq for Handle {}
impl Hash for Handle {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Untagged {
    Number(u64),
}

#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub struct Quirky {
    highest: u64,
    shared: Handle,
}

impl Node for Quirky {
    type Config = Quirk;
    type Msg = Result<String, Untagged>;
    type Timer = ();
    type Op = u64;
    type Ret = u64;
    type View = u64;

    fn boot(_: &mut Ctx<'_, Self>) -> Self {
        Quirky::default()
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, number: u64) {
        self.highest = self.highest.max(number);
        match cx.cfg().clone() {
            Quirk::SharedState => {
                self.highest = self.shared.0.fetch_max(number, Relaxed).max(number)
            }
            Quirk::SharedMetric => {
                self.shared.0.fetch_add(1, Relaxed);
                self.highest = number;
            }
            Quirk::Static(count, wrong) => {
                self.highest += u64::from(wrong.contains(&count.fetch_add(1, Relaxed)))
            }
            Quirk::Sends(length) => cx.send(SERVER, Ok("x".repeat(length))),
            Quirk::SendsUntagged => cx.send(SERVER, Err(Untagged::Number(number))),
            Quirk::PanicsInStd => cx.set_timer((), ms(number) - ms(number + 1)),
            Quirk::Hangs => loop {
                std::thread::park();
            },
            Quirk::SavesUntagged => {
                node::save(&mut cx.disk(), "file", &Untagged::Number(number));
                node::load::<_, Untagged>(&cx.disk(), "file");
            }
            Quirk::SavesAnotherType => {
                node::save(&mut cx.disk(), "file", &number);
                node::load::<_, (u64, u64)>(&cx.disk(), "file");
            }
            Quirk::LogsAnotherType => {
                node::append_record(&mut cx.disk(), "file", &number);
                node::read_records::<_, (u64, u64)>(&cx.disk(), "file");
            }
        }
        cx.ret(id, self.highest);
    }

    fn on_message(&mut self, _: &mut Ctx<'_, Self>, _: Addr, _: Self::Msg) {}

    fn on_timer(&mut self, _: &mut Ctx<'_, Self>, (): ()) {}

    fn view(&self, _: LocalTime) -> u64 {
        self.highest
    }
}

/// The server, and a client that sends 7, 8, 9 and so on, ten numbers in all.
pub fn scenario(quirk: Quirk) -> Scenario<Quirky> {
    Scenario::new("toy")
        .node(SERVER, "server", "server", quirk)
        .client("client", |turn| {
            (turn.nth < 10).then(|| Ask {
                node: SERVER,
                op: 7 + turn.nth,
                after: ms(100),
            })
        })
        .retrying(Retries::new(|_| false))
}
