//! [`Diagram`]: what the page draws between the steps of a story. A place in it is the number of a step.

use crate::format::Kind;
use crate::run::Run;
use serde::Serialize;
use std::collections::BTreeSet;

/// The arrows and the bands of the time diagram.
#[derive(Default, Serialize)]
pub struct Diagram {
    /// Each message whose receipt is shown, or which a shown step sends in vain.
    pub arrows: Vec<Arrow>,
    /// All crashes and pauses, shown or not.
    pub stops: Vec<Stop>,
}

/// One message.
#[derive(Serialize)]
pub struct Arrow {
    /// The sender and the receiver.
    pub nodes: (u32, u32),
    /// The step that sends it.
    pub sent: usize,
    /// The step that receives it; `None` if it is lost.
    pub received: Option<usize>,
    /// Its text without the values: `Cancel`.
    pub kind: String,
    /// Whether it is late, or a copy.
    pub is_unusual: bool,
}

/// A stretch in which a node handles nothing.
#[derive(Serialize)]
pub struct Stop {
    /// The node.
    pub node: u32,
    /// `crash` or `pause`.
    pub kind: Kind,
    /// The step at which it begins.
    pub from: usize,
    /// The step at which it ends, if any.
    pub to: Option<usize>,
}

impl Diagram {
    pub(crate) fn of(run: &Run, shown: &BTreeSet<usize>) -> Diagram {
        let mut diagram = Diagram::default();
        for event in shown.iter().flat_map(|step| run.events(*step)) {
            let sent = run.source(event);
            let drawn = run
                .message(event)
                .filter(|it| event.k == Kind::Recv || it.lost.is_some());
            diagram.arrows.extend(drawn.map(|message| Arrow {
                nodes: (sent.n, sent.to.unwrap_or(sent.n)),
                sent: message.sent_in + 1,
                received: message.received_in.map(|step| step + 1),
                kind: run.kind_of(&sent.m),
                is_unusual: message.is_late || message.copied.is_some(),
            }));
        }
        for (from, head) in (1..).zip((0..run.length()).map(|step| run.head(step))) {
            let (node, kind) = (head.n, head.k);
            if matches!(kind, Kind::Crash | Kind::Pause | Kind::Up | Kind::Resume)
                && let Some(last) = diagram.stops.iter_mut().rfind(|it| it.node == node)
            {
                last.to.get_or_insert(from);
            }
            if matches!(kind, Kind::Crash | Kind::Pause) {
                diagram.stops.push(Stop {
                    node,
                    kind,
                    from,
                    to: None,
                });
            }
        }
        diagram
    }
}
