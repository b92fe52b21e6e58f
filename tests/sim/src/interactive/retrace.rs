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
/// list of what was left out. Returns `None` if no scene has the run's nodes.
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

/// Follows `trace` in `scene`. Returns the path, and descriptions of what was left out.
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

        if !follower.follow_event(event, &sentences[i], &trace.events[i + 1..]) {
            break;
        }
    }

    // Otherwise the run would end in nothing but green ticks, as if the bug were fixed. Even a
    // scene that lists the invariant may only check part of it, or miss a fault that the failure
    // needs.
    if let Some(violation) = &trace.violation
        && follower.broken_invariant().as_ref() != Some(&violation.invariant)
    {
        let failure = format!(
            "the failure itself. The original run broke “{}”, but this page didn't see that when \
             it copied the steps. Only the test can tell you whether your code has that bug.",
            violation.invariant.trim_start_matches("the kit: ")
        );
        follower.left_out.insert(0, failure);
    }
    (follower.run.path, follower.left_out)
}

struct Follower<'s, 't, N: Node> {
    run: InteractiveRun<'s, N>,
    /// Describes what was left out, usually with one sentence for each event.
    left_out: Vec<String>,
    /// Maps the ID of a message, or of a copy, to the original's `Send` event.
    sent: BTreeMap<u64, &'t Event>,
}

impl<'t, N: Node> Follower<'_, 't, N> {
    /// Extends the path for `event`, or notes its `sentence` as left out. `rest` has the later
    /// events. Returns false if the path has to end here.
    fn follow_event(&mut self, event: &'t Event, sentence: &str, rest: &[Event]) -> bool {
        match (event.k, event.id) {
            (Kind::Send, Some(id)) => {
                self.sent.insert(id, event);
            }
            (Kind::Dup, Some(id)) => {
                if let Some(original) = event.of.and_then(|of| self.sent.get(&of).copied()) {
                    self.sent.insert(id, original);
                }
            }
            // These are effects of a handler, so they happen as part of its step.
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
            _ => return self.add_steps(event, sentence, rest),
        }
        true
    }

    fn add_steps(&mut self, event: &Event, sentence: &str, rest: &[Event]) -> bool {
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
            Kind::Part => vec![link_step(event, Outside::Part)],
            Kind::Heal => vec![link_step(event, Outside::Heal)],
            _ => self
                .matching_steps(&end_state.offers, event, rest)
                .unwrap_or_default(),
        };
        if steps.is_empty() && !needs_no_step(event) {
            self.left_out.push(sentence.to_owned());
        }

        let parsed = steps.iter().filter_map(|step| step.parse().ok());
        self.run.path.extend(parsed);
        steps.is_empty() || self.broken_invariant().is_none()
    }

    fn broken_invariant(&self) -> Option<String> {
        let failure = self.run.playback(0).played.failure?;
        Some(failure.violation.invariant)
    }

    fn push(&mut self, act: Act) {
        let execution = crate::explore::Execution::default();
        self.run.path.push(Choice { act, execution });
    }

    /// Returns the steps of the button that matches `event`. The labels have to agree with those in
    /// `offer.rs`.
    fn matching_steps(
        &self,
        offers: &[Offer],
        event: &Event,
        rest: &[Event],
    ) -> Option<Vec<String>> {
        let (topic, labels): (_, &[&str]) = match event.k {
            Kind::Recv if self.arrives_again(event, rest) => {
                (Topic::Message, &["Deliver, keep a copy"])
            }
            Kind::Recv => (Topic::Message, &["Deliver"]),
            Kind::Drop => (Topic::Message, &["Drop"]),
            Kind::Timer => (Topic::Timer, &["Fire", "Wait, then fire"]),
            Kind::Op => (Topic::Ask, &["Ask"]),
            Kind::Crash => (Topic::Node, &["Crash"]),
            Kind::Up => (Topic::Node, &["Restart"]),
            Kind::Pause => (Topic::Node, &["Pause"]),
            Kind::Resume => (Topic::Node, &["Resume"]),
            _ => return None,
        };

        let card = self.find_card(offers, topic, event)?;
        let button = labels
            .iter()
            .find_map(|label| card.deeds.iter().find(|button| button.word == *label))?;
        Some(button.steps.clone())
    }

    /// Finds the card for the message, timer, request or node that `event` is about.
    fn find_card<'o>(&self, offers: &'o [Offer], topic: Topic, event: &Event) -> Option<&'o Offer> {
        let (from, node, text) = if topic == Topic::Message {
            let sent = self.sent.get(&event.id?)?;
            (Some(sent.n), sent.to?, &sent.m)
        } else {
            (None, event.n, &event.m)
        };

        let is_candidate =
            |offer: &&Offer| (offer.topic, offer.from, offer.node) == (topic, from, node);
        let candidates = || offers.iter().filter(is_candidate);
        let exact = candidates().find(|offer| topic == Topic::Node || offer.text == *text);

        // If no card has the exact label, settle for the same first word, such as `write first` for
        // `write x`.
        let first_word = text.split(' ').next();
        exact.or_else(|| candidates().find(|offer| offer.text.split(' ').next() == first_word))
    }

    /// Returns whether `rest` delivers another copy of the message in `delivery`.
    fn arrives_again(&self, delivery: &Event, rest: &[Event]) -> bool {
        let original_id = |event: &Event| self.sent.get(&event.id?)?.id;
        rest.iter()
            .any(|later| later.k == Kind::Recv && original_id(later) == original_id(delivery))
    }
}

/// Formats the step that applies `change` to the link of `event`.
fn link_step(event: &Event, change: fn(Addr, Addr) -> Outside) -> String {
    change(Addr(event.n), Addr(event.to.unwrap_or_default())).to_string()
}

/// Returns true for events that can happen without a step, such as the first boot or a loss on a
/// cut link.
fn needs_no_step(event: &Event) -> bool {
    matches!(event.k, Kind::Up | Kind::Drop)
}
