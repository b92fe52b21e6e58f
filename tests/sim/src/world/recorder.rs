//! [`Recorder`]: writes down what happened, for people. Slow, so it runs in scripts and on replay only.

use crate::clock::Clock;
use crate::scenario::{Scenario, Show};
use crate::trace::{self, Kind, Lane, Trace};
use crate::world::lines::{Lines, View};
use node::{Addr, Node};

/// Labels the values of a lab, and leaves all else to [`Lines`].
#[derive(Clone)]
pub(super) struct Recorder<N: Node> {
    show: Show<N>,
    pub(super) lines: Lines,
    /// The messages that are not dull, in the order of their ids, if the scenario draws its own traces.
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
        Recorder {
            show: scenario.show,
            lines: Lines::new(Trace {
                v: trace::VERSION,
                lab: scenario.lab.to_string(),
                title: scenario.title.clone(),
                seed,
                kept: Vec::new(),
                nodes,
                violation: None,
                events: Vec::new(),
                left_out: 0,
                folded: 0,
            }),
            messages: scenario.draw.map(|_| Vec::new()),
        }
    }

    pub(super) fn send(&mut self, t: u64, n: Addr, to: Addr, id: u64, msg: &N::Msg) {
        let (label, is_dull) = ((self.show.msg)(msg), (self.show.dull)(msg));
        if !is_dull && let Some(messages) = &mut self.messages {
            messages.push((id, msg.clone()));
        }
        self.lines.sent(t, (n, to), id, label, is_dull);
    }

    pub(super) fn timer(&mut self, t: u64, n: Addr, timer: &N::Timer) {
        self.lines
            .begin_text(Kind::Timer, t, n, (self.show.timer)(timer));
    }

    pub(super) fn op(&mut self, t: u64, n: Addr, id: u64, op: &N::Op) {
        self.lines.asked(t, n, id, (self.show.op)(op));
    }

    pub(super) fn ret(&mut self, t: u64, n: Addr, id: u64, ret: &N::Ret) {
        self.lines.answered(t, n, id, (self.show.ret)(ret));
    }

    /// What the node shows after the first event of the last handler or fault.
    pub(super) fn saw(&mut self, n: Addr, view: Option<&N::View>, clock: &Clock) {
        let Some(view) = view else {
            return self.lines.shows(n, None, clock);
        };
        let view = View {
            fields: &|| serde_json::to_value(view),
            bands: &|| (self.show.bands)(view),
        };
        self.lines.shows(n, Some(&view), clock);
    }
}
