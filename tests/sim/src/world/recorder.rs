//! Records a run's trace. That's slow, so most random runs go without a recorder.
//!
//! The recorder is generic and gets compiled for each lab, so all it does is turn the lab's values
//! into text. [`Lines`] does the rest.

use crate::call::Call;
use crate::clock::Clock;
use crate::panics;
use crate::scenario::{Scenario, Show};
use crate::trace::{self, Kind, Lane, Trace};
use crate::world::details::{HandlerReport, Requested};
use crate::world::host::Host;
use crate::world::lines::{Lines, View};
use node::driver::{Effect, Output, TimerChange};
use node::{Addr, Node, OpId};

#[derive(Clone)]
pub(super) struct Recorder<N: Node> {
    show: Show<N>,
    fields: Option<fn(&N) -> String>,
    pub(super) lines: Lines,
    /// Recording stops after the step that reaches this number of events.
    pub(super) max_events: usize,
    /// If the scenario draws its own traces, the messages that aren't dull, in order of ID.
    pub(super) messages: Option<Vec<(u64, N::Msg)>>,
}

impl<N: Node> Recorder<N> {
    pub(super) fn new(scenario: &Scenario<N>, seed: Option<u64>) -> Self {
        let mut nodes = Vec::new();
        for place in &scenario.places {
            nodes.push(Lane {
                id: place.addr.0,
                name: place.name.clone(),
                role: place.role.clone(),
            });
        }
        let mut clients = Vec::new();
        for client in &scenario.clients {
            clients.push(client.name.clone());
        }

        let head = Trace {
            v: trace::VERSION,
            lab: scenario.lab.to_string(),
            title: scenario.title.clone(),
            seed,
            nodes,
            ..Trace::default()
        };
        Recorder {
            show: scenario.show,
            fields: scenario.internal.fields,
            lines: Lines::new(
                head,
                clients,
                scenario.internal.detailed,
                scenario.internal.takeover.clone(),
            ),
            max_events: usize::MAX,
            messages: scenario.internal.draw.map(|_| Vec::new()),
        }
    }

    pub(super) fn record_send(&mut self, time: u64, addr: Addr, to: Addr, id: u64, msg: &N::Msg) {
        let label = (self.show.msg)(msg);
        let is_dull = (self.show.dull)(msg);
        if !is_dull && let Some(messages) = &mut self.messages {
            messages.push((id, msg.clone()));
        }
        self.lines.record_send(time, addr, to, id, label, is_dull);
        self.lines.set_full_text(msg);
    }

    pub(super) fn record_timer(&mut self, time: u64, addr: Addr, timer: &N::Timer) {
        self.lines
            .begin_text(Kind::Timer, time, addr, (self.show.timer)(timer));
        self.lines.set_full_text(timer);
    }

    /// Records a request. `client` is the client's index, and `first_try` is set for a retry.
    pub(super) fn record_request(
        &mut self,
        time: u64,
        addr: Addr,
        id: OpId,
        op: &N::Op,
        client: Option<u32>,
        first_try: Option<OpId>,
    ) {
        self.lines
            .record_request(time, addr, id, (self.show.op)(op), client, first_try);
        self.lines.set_full_text(op);
    }

    /// Records that `call` has to wait because its node is paused.
    pub(super) fn record_held_call(&mut self, time: u64, call: &Call<N::Op, N::Ret>) {
        let first_try = call.retry_of.unwrap_or(call.id);
        let label = (self.show.op)(&call.op);
        self.lines
            .record_held_call(time, call.node, call.id, first_try, label);
    }

    pub(super) fn record_response(&mut self, time: u64, addr: Addr, id: u64, ret: &N::Ret) {
        self.lines
            .record_response(time, addr, id, (self.show.ret)(ret));
        self.lines.set_full_text(ret);
    }

    /// Records what a handler printed and, in a detailed trace, what it requested. Call this before
    /// carrying out its effects. `out` is `None` if it panicked.
    pub(super) fn after_handler(&mut self, time: u64, host: &mut Host<N>, out: Option<&Output<N>>) {
        let machine = &mut host.machine;
        let addr = machine.addr();
        self.lines.after_handler(time, addr);
        let Some(origins) = machine.origins.as_mut().map(std::mem::take) else {
            return;
        };

        let requests = match out {
            Some(out) => self.label_output(out),
            None => Vec::new(),
        };

        // A panic in the node's `Debug` mustn't change the run.
        let formatter_and_node = self.fields.zip(machine.node());
        let fields = &mut || {
            formatter_and_node
                .and_then(|(fields, node)| panics::catch_expected(|| fields(node)).ok())
        };
        let handler = HandlerReport {
            local_time: host.clock.local(time).as_micros(),
            fields,
            requests: &requests,
            origins,
        };
        self.lines
            .record_handler(time, addr, handler, &machine.disk);
    }

    /// Labels a handler's effects other than notes, followed by its timer changes.
    fn label_output<'a>(&self, out: &'a Output<N>) -> Vec<Requested<'a>> {
        let show = self.show;
        let mut requests = Vec::new();
        for effect in &out.effects {
            requests.push(match effect {
                Effect::Send { to, msg } => Requested::Send(*to, (show.msg)(msg).text),
                Effect::Ret { id, ret, .. } => Requested::Ret(*id, (show.ret)(ret)),
                Effect::Disk { file, op, .. } => Requested::Write(file, op),
                Effect::Sync { file } => Requested::Sync(file),
                Effect::Note(_) => continue,
            });
        }

        for change in &out.timers {
            let (timer, after) = match change {
                TimerChange::Set(timer, after) => (timer, Some(*after)),
                TimerChange::Cancel(timer) => (timer, None),
            };
            requests.push(Requested::Timer((show.timer)(timer), timer, after));
        }
        requests
    }

    /// Records the node's view after the latest handler or fault.
    pub(super) fn record_view(&mut self, addr: Addr, view: Option<&N::View>, clock: &Clock) {
        let Some(view) = view else {
            return self.lines.record_view(addr, None, clock);
        };
        let view = View {
            fields: &|| serde_json::to_value(view),
            bands: &|| (self.show.bands)(view),
        };
        self.lines.record_view(addr, Some(&view), clock);
    }
}
