//! The trace of a run: one lane for each shop and each service, and only the orders that matter.
//!
//! A run has thousands of events. `story.rs` groups them into requests, calls and faults, and drops
//! what happens inside a service. `choice.rs` chooses among the groups, and `words.rs` writes their
//! labels, with the help of `difference.rs`. A replay keeps all groups, marks the chosen ones, and
//! follows the services in `contents.rs`.

mod choice;
mod contents;
mod difference;
mod story;
mod words;

use crate::address::{Service, is_shop};
use crate::machine::Machine;
use crate::message::Msg;
use sim::internal::Recording;
use sim::internal::trace::{Class, Event, Kind, Trace};
use sim::{Label, Show};
use std::collections::BTreeSet;
use story::Story;

pub(crate) use words::call_text;

/// The promises whose failures get a chart.
const ABOUT_LOAD: [&str; 2] = ["Recovers", "FewCalls"];

/// Labels only requests and responses up front. [`draw`] later labels the few messages that it
/// shows.
pub(crate) fn show() -> Show<Machine> {
    Show {
        msg: |_| Label { text: String::new(), class: Class::Request },
        op: words::op_text,
        ret: words::ret_text,
        timer: |_| String::new(),
        dull: |msg| matches!(msg, Msg::Raft(_) | Msg::Commit(_) | Msg::Log(_) | Msg::NotLeader(..)),
        ..Show::default()
    }
}

pub(crate) fn draw(recording: &Recording<'_, Machine>, trace: &mut Trace) {
    let story = Story::of(recording, trace);
    let mut chosen = match recording.focused {
        true => choice::choose(&story, recording.violation),
        false => choice::Choice::all(&story),
    };
    let is_broken =
        |name: &&str| recording.violation.is_some_and(|it| it.invariant.ends_with(name));
    let is_about_load = recording.detailed && ABOUT_LOAD.iter().any(is_broken);
    if recording.detailed {
        // Under overload, there are too many other calls for them to be useful.
        if !is_broken(&"Recovers") {
            chosen.widen(&story);
        }
        trace.events = story.detailed(&chosen);
    } else {
        trace.events = story.events(&chosen);
        trace.folded = story.size() - trace.events.len();
    }
    for fault in &mut trace.faults {
        let is_it = |it: &&Event| it.k == Kind::Send && it.id == fault.messages.first().copied();
        if let Some(sent) = trace.events.iter().find(is_it) {
            let label = format!("“{:.60}”", sent.m);
            fault.text = fault.text.replacen(sim::internal::trace::UNLABELLED_MESSAGE, &label, 1);
        }
    }
    let ends = trace.events.iter().flat_map(|event| [Some(event.n), event.to]);
    let used: BTreeSet<u32> = ends.flatten().collect();
    trace.nodes.retain(|lane| used.contains(&lane.id) || is_shop(node::Addr(lane.id)));
    if let Some(violation) = &mut trace.violation {
        violation.is_about_load = is_about_load;
        let lane = |id: &u32| Service::of(node::Addr(*id)).map_or(*id, |it| it.front().0);
        violation.nodes = violation.nodes.iter().map(lane).filter(|id| used.contains(id)).collect();
    }
}
