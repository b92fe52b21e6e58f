//! Converts a recorded run to a path, so that a reader can continue it interactively.
//!
//! For each event of the trace, we play the path so far and press the button that matches the
//! event. An event without a matching button is left out.

use super::offer::{Offer, Topic};
use super::{AnyScene, InteractiveRun, Scene};
use crate::explore::{Act, Choice, Outside};
use crate::trace::{Event, Kind, Narrator, Trace};
use node::{Addr, Node};
use std::collections::BTreeMap;
use std::time::Duration;

/// Shorter gaps between events are ignored, because each would need its own step.
const MIN_WAIT_MICROS: u64 = 5_000;
const MAX_STEPS: usize = 300;

/// Follows `trace` in the scene that matches it best. Returns that scene's index, the path, and a
/// description of each event that was left out. Returns `None` if no scene has the run's nodes.
///
/// The path only approximates the run. It has no short delays, no clock faults and no faults inside
/// handlers, and it ends as soon as the current code breaks an invariant.
pub fn retrace(
    scenes: &[impl AsRef<dyn AnyScene>],
    trace: &Trace,
) -> Option<(usize, Vec<Choice>, Vec<String>)> {
    let (_, index) = scenes
        .iter()
        .enumerate()
        .filter_map(|(index, scene)| Some((scene.as_ref().misfit(trace)?, index)))
        .min()?;
    let (path, left_out) = scenes[index].as_ref().retrace(trace);
    Some((index, path, left_out))
}

/// Follows `trace` in `scene`. Returns the path, and descriptions of the events that were left out.
pub(super) fn follow<N: Node>(scene: &Scene<N>, trace: &Trace) -> (Vec<Choice>, Vec<String>) {
    let mut follower = Follower {
        run: InteractiveRun::new(scene),
        left_out: Vec::new(),
        sent: BTreeMap::new(),
    };
    let sentences = Narrator::sentences(trace);
    for (i, event) in trace.events.iter().enumerate() {
        if follower.run.path.len() >= MAX_STEPS {
            let rest = trace.events.len() - i;
            follower.left_out.push(format!(
                "the last {rest} events: you can explore at most {MAX_STEPS} steps"
            ));
            break;
        }

        let next_note = follower.left_out.len();
        let can_continue = follower.follow_event(event, &trace.events[i + 1..]);
        if let Some(text) = follower.left_out.get_mut(next_note) {
            text.clone_from(&sentences[i]);
        }
        if !can_continue {
            break;
        }
    }
    (follower.run.path, follower.left_out)
}

struct Follower<'s, 't, N: Node> {
    run: InteractiveRun<'s, N>,
    /// One sentence for each event that was left out. `step` pushes an empty one, which [`follow`]
    /// fills in.
    left_out: Vec<String>,
    /// Maps the ID of a message, or of a copy, to the original's ID and `Send` event.
    sent: BTreeMap<u64, (u64, &'t Event)>,
}

impl<'t, N: Node> Follower<'_, 't, N> {
    /// Extends the path for `event`, which the events in `rest` follow. Returns false if the path
    /// has to end here.
    fn follow_event(&mut self, event: &'t Event, rest: &[Event]) -> bool {
        match (event.k, event.id) {
            (Kind::Send, Some(id)) => drop(self.sent.insert(id, (id, event))),
            (Kind::Dup, Some(id)) => {
                if let Some(original) = event.of.and_then(|of| self.sent.get(&of).copied()) {
                    self.sent.insert(id, original);
                }
            }
            (
                Kind::Write
                | Kind::Sync
                | Kind::Note
                | Kind::Print
                | Kind::Ret
                | Kind::Send
                | Kind::Dup,
                _,
            ) => {}
            _ => return self.step(event, rest),
        }
        true
    }

    fn step(&mut self, event: &Event, rest: &[Event]) -> bool {
        let Some(mut end_state) = self.run.playback(0).end_state else {
            return false;
        };
        if event.t > end_state.now + MIN_WAIT_MICROS && event.k != Kind::Timer {
            let wait = Outside::Wait(Duration::from_micros(event.t - end_state.now));
            self.push(Act::Outside(wait));
            match self.run.playback(0).end_state {
                Some(later) => end_state = later,
                None => return false,
            }
        }

        let steps = match event.k {
            Kind::Part => vec![self.link(event, Outside::Part)],
            Kind::Heal => vec![self.link(event, Outside::Heal)],
            _ => self.matching_steps(&end_state.offers, event, rest),
        };
        if steps.is_empty() && !needs_no_step(event) {
            self.left_out.push(String::new());
        }

        let parsed = steps.iter().filter_map(|step| step.parse().ok());
        self.run.path.extend(parsed);
        steps.is_empty() || !self.is_broken()
    }

    fn is_broken(&self) -> bool {
        self.run.playback(0).played.failure.is_some()
    }

    fn push(&mut self, act: Act) {
        let execution = crate::explore::Execution::default();
        self.run.path.push(Choice { act, execution });
    }

    fn link(&self, event: &Event, change: fn(Addr, Addr) -> Outside) -> String {
        change(Addr(event.n), Addr(event.to.unwrap_or_default())).to_string()
    }

    /// Returns the steps of the button that matches `event`, or none if there's no such button.
    fn matching_steps(&self, offers: &[Offer], event: &Event, rest: &[Event]) -> Vec<String> {
        let (topic, labels): (_, &[&str]) = match event.k {
            Kind::Recv => (Topic::Message, &["Deliver"]),
            Kind::Drop => (Topic::Message, &["Drop"]),
            Kind::Timer => (Topic::Timer, &["Fire", "Wait, then fire"]),
            Kind::Op => (Topic::Ask, &["Ask"]),
            Kind::Crash => (Topic::Node, &["Crash"]),
            Kind::Up => (Topic::Node, &["Restart"]),
            Kind::Pause => (Topic::Node, &["Pause"]),
            Kind::Resume => (Topic::Node, &["Resume"]),
            _ => return Vec::new(),
        };

        let sent = event.id.and_then(|id| self.sent.get(&id));
        let (from, text) = match (topic, sent) {
            (Topic::Message, Some((_, sent))) => (Some(sent.n), &sent.m),
            (Topic::Message, None) => return Vec::new(),
            _ => (None, &event.m),
        };
        let node = match sent {
            Some((_, sent)) if topic == Topic::Message => sent.to,
            _ => Some(event.n),
        };

        let is_candidate =
            |offer: &&Offer| (offer.topic, offer.from, Some(offer.node)) == (topic, from, node);
        let candidates = || offers.iter().filter(is_candidate);
        let exact = candidates().find(|offer| topic == Topic::Node || offer.text == *text);
        // If no card has the exact label, settle for the same first word, such as `write first` for
        // `write x`.
        let first_word = |text: &str| text.split(' ').next().map(str::to_owned);
        let found = exact
            .or_else(|| candidates().find(|offer| first_word(&offer.text) == first_word(text)));

        // If a duplicate arrives later, this delivery has to leave a copy in flight.
        let original_id = |id: &Option<u64>| {
            id.and_then(|id| self.sent.get(&id))
                .map(|(original, _)| *original)
        };
        let arrives_again = event.k == Kind::Recv
            && rest.iter().any(|later| {
                later.k == Kind::Recv && original_id(&later.id) == sent.map(|entry| entry.0)
            });
        let buttons = found.map_or(&[][..], |offer| &offer.deeds);
        let find_button = |label: &str| buttons.iter().find(|button| button.word == label);
        let button = if arrives_again {
            find_button("Deliver, keep a copy")
        } else {
            labels.iter().find_map(|label| find_button(label))
        };
        button
            .map(|button| button.steps.clone())
            .unwrap_or_default()
    }
}

/// Returns true for events that can happen without a step, such as the first boot or a loss on a
/// cut link.
fn needs_no_step(event: &Event) -> bool {
    matches!(event.k, Kind::Up | Kind::Drop)
}
