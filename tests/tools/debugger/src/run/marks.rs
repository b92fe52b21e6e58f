//! The passes that finish a new [`Run`] once all of its steps exist. They number the retries,
//! compute vector clocks, and mark late messages, stopped timers and faults.

use super::{Message, Run};
use crate::facts::FaultImpact;
use crate::format::{Event, Fault, Kind};
use std::collections::{BTreeSet, HashMap};

/// A message is late if it takes more than this multiple of the median delay.
const LATE_FACTOR: u64 = 5;
/// The median delay is rounded up to at least this.
const MIN_MEDIAN_MICROS: u64 = 1_000;

impl Run {
    /// Numbers the tries of each operation. A paused node handles a try late or never, so this goes
    /// by call ID instead of by step.
    pub(super) fn number_tries(&mut self) {
        let handled = self.calls.iter().map(|(id, call)| (*id, call.first_try));
        let unhandled = self.unhandled_calls().map(|call| (call.id, call.first_try));
        let calls: BTreeSet<_> = handled.chain(unhandled).collect();

        let mut tries: HashMap<u64, usize> = HashMap::new();
        for (id, first_try) in calls {
            let count = tries.entry(first_try).or_default();
            *count += 1;
            if let Some(call) = self.calls.get_mut(&id) {
                call.try_number = *count;
            }
        }
    }

    /// Marks the messages that a fault delayed, or that took much longer than the median.
    pub(super) fn mark_late_messages(&mut self) {
        let events = &self.file.trace.events;
        let delay = |message: &Message| {
            let delivery = &events[self.steps[message.received_in?].events[0]];
            let send = &events[message.send_event];
            Some(delivery.time().saturating_sub(send.time()))
        };

        let mut delays: Vec<u64> = self.messages.values().filter_map(delay).collect();
        delays.sort_unstable();
        let median = delays.get(delays.len() / 2).copied().unwrap_or(0);
        let limit = LATE_FACTOR * median.max(MIN_MEDIAN_MICROS);

        for message in self.messages.values_mut() {
            // A send only has a remark if a fault delayed it.
            let is_delayed = events[message.send_event].remark().is_some();
            message.is_late = is_delayed || delay(message).is_some_and(|delay| delay > limit);
        }
    }

    /// Computes each step's vector clock. A step happens after its node's previous step, after the
    /// step that sent its message, and after the previous response to its client.
    pub(super) fn set_vector_clocks(&mut self) {
        let lane_count = self.trace().nodes.len();
        let mut last_step_of_lane = vec![None; lane_count];
        let mut last_response_to: HashMap<String, usize> = HashMap::new();

        for step in self.all_steps() {
            let mut clock = vec![0; lane_count];
            if let Some(lane) = self.lane(step) {
                let client = self.head(step).client();
                let last_response = client.and_then(|client| last_response_to.get(client).copied());
                let predecessors = [last_step_of_lane[lane], self.cause(step), last_response];
                for predecessor in predecessors.into_iter().flatten() {
                    merge_clock(&mut clock, &self.steps[predecessor].clock);
                }
                clock[lane] = step + 1;

                last_step_of_lane[lane] = Some(step);
                for client in self.answered_clients(step) {
                    last_response_to.insert(client.to_string(), step);
                }
            }
            self.steps[step].clock = clock;
        }
    }

    /// Returns the clients that get a response from `step`. A response with a remark never reached
    /// its client.
    fn answered_clients(&self, step: usize) -> impl Iterator<Item = &str> {
        self.events_of_kind(step, Kind::Ret)
            .filter(|response| response.remark().is_none())
            .filter_map(|response| self.request(response.id)?.client())
    }

    /// Marks the steps that leave their node without a pending timer. Timers that are lost in a
    /// crash count toward the restart, which could have set them again.
    pub(super) fn mark_last_timers(&mut self) {
        let events = &self.file.trace.events;
        let mut pending: HashMap<u32, BTreeSet<&str>> = HashMap::new();
        for step in &mut self.steps {
            let node = events[step.events[0]].node();
            let timers = pending.entry(node).or_default();
            let had_timers = !timers.is_empty();
            for event in step.events.iter().map(|index| &events[*index]) {
                match event.kind() {
                    Kind::Up => timers.clear(),
                    Kind::Set => {
                        timers.insert(event.full_text());
                    }
                    Kind::Unset | Kind::Timer => {
                        timers.remove(event.full_text());
                    }
                    _ => {}
                }
            }
            step.ends_timers = had_timers && timers.is_empty();
        }
    }

    /// Attaches each of the trace's faults to the steps in which it takes effect.
    pub(super) fn mark_faults(&mut self) {
        for (number, fault) in (1..).zip(&self.file.trace.faults) {
            let steps = match fault.messages.first() {
                Some(&id) => self.step_of_message(id).into_iter().collect(),
                None => self.steps_of_impact(fault),
            };
            for step in steps {
                self.steps[step].faults.push(number);
            }
        }
    }

    /// Returns the step that received a message or, if it never arrived, the step that sent it.
    fn step_of_message(&self, id: u64) -> Option<usize> {
        let message = self.messages.get(&id)?;
        Some(message.received_in.unwrap_or(message.sent_in))
    }

    /// Returns the steps for a fault that doesn't target a message: the step with the fault's own
    /// event, and the crashes and pauses that it caused at the same instant.
    fn steps_of_impact(&self, fault: &Fault) -> Vec<usize> {
        let matches_fault =
            |impact: &&FaultImpact| impact.time == fault.t && impact.key == fault.key;
        let Some(impact) = self.file.trace.facts.faults.iter().find(matches_fault) else {
            return Vec::new();
        };

        let main_step = impact
            .event
            .and_then(|(kind, id)| self.step_of_event(kind, id));
        let first = self
            .steps
            .partition_point(|step| self.event(step.events[0]).time() < fault.t);
        (first..self.length())
            .take_while(|&step| self.time(step) == fault.t)
            .filter(|step| Some(*step) != main_step && is_caused_by(impact, self.head(*step)))
            .chain(main_step)
            .collect()
    }
}

fn merge_clock(clock: &mut [usize], other: &[usize]) {
    for (ours, &theirs) in clock.iter_mut().zip(other) {
        *ours = theirs.max(*ours);
    }
}

fn is_caused_by(impact: &FaultImpact, event: &Event) -> bool {
    match event.kind() {
        Kind::Crash => impact.crashed.contains(&event.node()),
        Kind::Pause => impact.paused.contains(&event.node()),
        _ => false,
    }
}
