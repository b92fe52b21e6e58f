//! [`Observed`] wraps a learner's node so that the tests can observe it from the outside.

use dist_rpc::{Cast, CastConfig, Msg, Op, Ret, Timer};
use node::{Addr, AfterFailedSync, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use sim::internal::Map;
use sim::internal::trace::Class;
use sim::{BandLabel, Label, Show};
use std::hash::{Hash, Hasher};

/// A client or the server.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Observed {
    node: Cast,
    measured: bool,
    /// Maps each waiting call's ID, as the node sees it, to the simulator's ID. The simulator keeps
    /// counting across restarts, which a real process can't do, so the node gets IDs that start
    /// over at 0.
    callers: Map<OpId, OpId>,
    calls: u64,
}

impl Observed {
    /// Formats the learner's node for a replay, without the wrapper's fields.
    pub fn fields(&self) -> String {
        format!("{:?}", self.node)
    }
}

#[derive(Clone)]
pub struct Setup {
    pub role: CastConfig,
    /// Whether the view contains the node's size.
    pub measured: bool,
}

/// A message with its direction, so that a replay can tell requests from replies.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Wire {
    ToServer(Msg),
    ToClient(Msg),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct View {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub counter: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bytes: Option<usize>,
}

/// Runs a handler of the wrapped node.
fn scope<T>(
    cx: &mut Ctx<'_, Observed>,
    handler: impl FnOnce(&mut Ctx<'_, Cast>) -> T,
) -> (T, Vec<node::Answer<Ret>>) {
    let role = &cx.cfg().role;
    let wire = match role {
        CastConfig::Client(_) => Wire::ToServer,
        CastConfig::Server => Wire::ToClient,
    };
    cx.scope_with(role, "", wire, |timer| timer, handler)
}

impl Observed {
    fn run(&mut self, cx: &mut Ctx<'_, Self>, handler: impl FnOnce(&mut Cast, &mut Ctx<'_, Cast>)) {
        for answer in scope(cx, |cx| handler(&mut self.node, cx)).1 {
            let Some(caller) = self.callers.remove(&answer.id) else {
                panic!("`cx.ret` returned {:?} to a caller that already has an answer", answer.ret);
            };
            cx.ret(caller, answer.ret);
        }
    }
}

impl Node for Observed {
    type Config = Setup;
    type Msg = Wire;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = View;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let node = scope(cx, Cast::boot).0;
        Observed { node, measured: cx.cfg().measured, callers: Map::new(), calls: 0 }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, wire: Wire) {
        let (Wire::ToServer(msg) | Wire::ToClient(msg)) = wire;
        self.run(cx, |node, cx| node.on_message(cx, from, msg));
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        self.run(cx, |node, cx| node.on_timer(cx, timer));
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, caller: OpId, op: Op) {
        let own = OpId::external(self.calls);
        self.calls += 1;
        self.callers.insert(own, caller);
        self.run(cx, |node, cx| node.on_op(cx, own, op));
    }

    fn on_sync_failed(&mut self, file: &str) -> AfterFailedSync {
        self.node.on_sync_failed(file)
    }

    fn view(&self, now: LocalTime) -> View {
        let bytes = self.measured.then(|| size_of_value(&self.node));
        View { counter: self.node.view(now), bytes }
    }
}

/// Measures the data in a value, including its collections, by counting the bytes that its `Hash`
/// implementation writes.
pub fn size_of_value(value: &impl Hash) -> usize {
    struct Bytes(usize);
    impl Hasher for Bytes {
        fn write(&mut self, bytes: &[u8]) {
            self.0 += bytes.len();
        }
        fn finish(&self) -> u64 {
            self.0 as u64
        }
    }
    let mut bytes = Bytes(0);
    value.hash(&mut bytes);
    bytes.0
}

/// Returns the labels for replays, which show the learner's messages in their `Debug` format and
/// the counter as a band.
pub fn show() -> Show<Observed> {
    Show {
        msg: |wire| match wire {
            Wire::ToServer(msg) => Label { text: format!("{msg:?}"), class: Class::Request },
            Wire::ToClient(msg) => Label { text: format!("{msg:?}"), class: Class::Reply },
        },
        op: |Op::Add(amount)| format!("add {amount}"),
        bands: |view: &View| {
            let band = |total| BandLabel { text: format!("counter = {total}"), until: None };
            view.counter.map(band).into_iter().collect()
        },
        ..Show::default()
    }
}
