//! [`Choice`]: the requests and the calls that a trace shows.
//!
//! The learner chooses the format of the shop's records, so we treat a call as related to an order
//! if the order's task made it, or if its text mentions the order. We show these groups, in order,
//! for as long as there's room:
//!
//! 1. the requests and calls that the violation names, the calls that got a scripted fault, and all
//!    crashes and pauses;
//! 2. the changes, cache hits and failed writes that are related to their orders;
//! 3. the calls that explain those calls, such as the read before a write;
//! 4. the retries of those requests, and the other calls that are related to their orders.

use super::difference::differences;
use super::story::{Story, Told};
use super::words::{Words, names};
use crate::address::{Service, TESTER};
use crate::call::{Call, Reply};
use crate::message::Envelope;
use node::{Addr, OpId};
use services::Posted;
use services::shop::REPORT_KEY;
use sim::Violation;
use std::collections::{BTreeMap, BTreeSet};

/// The target number of events in a trace. The first group is always shown, even if it's larger.
const EVENTS: usize = 60;
/// The target number of events in a replay.
const EVENTS_OF_A_REPLAY: usize = 170;
/// The maximum number of requests that a trace focuses on, and also of named calls.
const SUBJECTS: usize = 4;
/// The approximate maximum size of a record that holds a reader's offset.
const OFFSET_BYTES: usize = 40;

#[derive(Default)]
pub(super) struct Choice<'r> {
    /// The IDs of the orders that matter.
    pub(super) orders: Vec<&'r str>,
    pub(super) requests: BTreeSet<u64>,
    /// Indices of [`Story::calls`].
    pub(super) calls: BTreeSet<usize>,
    events: usize,
}

impl<'r> Choice<'r> {
    pub(super) fn all(story: &Story<'r>) -> Self {
        Choice {
            requests: story.requests.keys().copied().collect(),
            calls: (0..story.calls.len()).collect(),
            ..Choice::default()
        }
    }

    /// Adds what only a replay has room for: the test's own calls, all of the orders' calls, other
    /// calls with the same keys, and whatever the shops did last.
    pub(super) fn widen(&mut self, story: &Story<'r>) {
        let those = |is_it: &dyn Fn(&Told<'_>) -> bool| {
            let places = (0..story.calls.len()).rev().filter(|place| is_it(&story.calls[*place]));
            without_repetitions(story, places.collect())
        };
        let key =
            |told: &Told<'_>| (told.envelope.call.service(), told.envelope.call.key().to_string());
        let keys: BTreeSet<_> = self.calls.iter().map(|place| key(&story.calls[*place])).collect();
        let named = |number: &u64| {
            story.requests[number]
                .0
                .is_none_or(|it| it.order().is_some_and(|it| self.orders.contains(&it)))
        };
        let requests = Vec::from_iter(story.requests.keys().copied().filter(named));
        self.add_requests(story, &requests, 2 * EVENTS);
        let mut by_the_test = those(&|told| told.envelope.id.caller() == TESTER && changes(told));
        by_the_test.truncate(SUBJECTS);
        let concerned = those(&|told| self.concerns(told));
        let neighbours = those(&|told| keys.contains(&key(told)) && told.envelope.call.writes());
        // The last call from each line of code in each process shows which jobs are still running.
        let (mut last, mut seen) = (
            those(&|told| told.envelope.request.is_none() && told.envelope.at.is_some()),
            BTreeSet::new(),
        );
        last.retain(|place| {
            let envelope = story.calls[*place].envelope;
            seen.insert((envelope.id.caller(), envelope.at))
        });
        // A job that stopped or skipped something usually ran into an error or a rejection first.
        let mut setbacks = those(&|told| {
            told.envelope.request.is_none()
                && (told.failed || matches!(told.reply, Some(Reply::Posted(Posted::Refused))))
        });
        setbacks.truncate(SUBJECTS);
        self.add_calls(story, &[by_the_test, setbacks].concat(), usize::MAX);
        for (places, share) in [(&concerned, 3), (&neighbours, 4), (&concerned, 4)] {
            self.add_calls(story, places, EVENTS_OF_A_REPLAY * share / 5);
        }
        self.add_calls(story, &last, EVENTS_OF_A_REPLAY);
        let callers = Vec::from_iter(
            self.calls.iter().filter_map(|place| story.calls[*place].envelope.request),
        );
        self.requests.extend(callers.into_iter().filter(|it| story.requests.contains_key(it)));
    }

    fn add_requests(&mut self, story: &Story<'_>, numbers: &[u64], room: usize) {
        for number in numbers {
            let events = self.events + story.requests[number].1.len();
            if events <= room && self.requests.insert(*number) {
                self.events = events;
            }
        }
    }

    fn add_calls(&mut self, story: &Story<'_>, places: &[usize], room: usize) {
        for place in places {
            let events = self.events + story.calls[*place].events.len();
            if events <= room && self.calls.insert(*place) {
                self.events = events;
            }
        }
    }

    fn concerns(&self, told: &Told<'_>) -> bool {
        let (call, words) = (&told.envelope.call, Words::of(&self.orders));
        let is_in_value = |value: &str| match told.before {
            Some(before) => {
                (words.are_in(before) || words.are_in(value))
                    && differences(Some(before), value).iter().any(|it| words.concern(it))
            }
            None => words.are_in(value) && call.service() != Service::Cache,
        };
        let is_fetched = matches!(told.reply, Some(Reply::Records(all)) if all.iter().any(|it| words.are_in(&it.value)));
        told.envelope.request.is_some_and(|it| self.requests.contains(&it))
            || words.are_in(call.key())
            || is_fetched
            || call.value().is_some_and(is_in_value)
    }
}

pub(super) fn choose<'r>(story: &Story<'r>, violation: Option<&Violation>) -> Choice<'r> {
    let is_named = |id: OpId| violation.is_some_and(|violation| violation.calls.contains(&id));
    let calls_with = |is_it: &dyn Fn(&Told<'_>) -> bool| -> Vec<usize> {
        (0..story.calls.len()).rev().filter(|place| is_it(&story.calls[*place])).collect()
    };
    let mut first = calls_with(&|told| is_named(told.envelope.id.into()));
    first.truncate(SUBJECTS);
    let subjects = subjects(story, violation, !first.is_empty());
    first.extend(without_repetitions(story, calls_with(&|told| told.envelope.fault.is_some())));

    let order_of = |number: &u64| story.requests[number].0?.order();
    let mut choice = Choice {
        orders: subjects.iter().filter_map(order_of).collect(),
        events: story.faults.len(),
        ..Choice::default()
    };
    choice.add_requests(story, &subjects, usize::MAX);
    choice.add_calls(story, &first, usize::MAX);

    let concerned = without_repetitions(story, calls_with(&|told| choice.concerns(told)));
    let those = |is_it: &dyn Fn(&Told<'_>) -> bool| -> Vec<usize> {
        concerned.iter().copied().filter(|place| is_it(&story.calls[*place])).collect()
    };
    let mut decisive =
        those(&|told| changes(told) || matches!(told.reply, Some(Reply::Cached(Some(_)))));
    let (mut failed, mut seen) =
        (those(&|told| told.failed && told.envelope.call.writes()), BTreeSet::new());
    failed.retain(|place| seen.insert(&story.calls[*place].envelope.call));
    decisive.extend(failed);
    let bases = |places: &[usize]| -> Vec<usize> {
        places.iter().flat_map(|it| basis(story, *it)).collect()
    };
    let causes = [bases(&first), bases(&decisive)].concat();
    for places in [&decisive, &causes, &bases(&causes)] {
        choice.add_calls(story, places, EVENTS);
    }
    let is_repetition =
        |number: &u64| order_of(number).is_some_and(|it| choice.orders.contains(&it));
    let repetitions: Vec<u64> = story.requests.keys().copied().filter(is_repetition).collect();
    choice.add_requests(story, &repetitions, EVENTS);
    choice.add_calls(story, &concerned, EVENTS);
    if choice.calls.is_empty() {
        let latest = without_repetitions(story, calls_with(&|_| true));
        choice.add_calls(story, &latest, EVENTS);
    }
    choice
}

/// Returns the requests that the violation mentions by ID or by order, or the latest requests if it
/// doesn't mention anything.
fn subjects(story: &Story<'_>, violation: Option<&Violation>, names_calls: bool) -> Vec<u64> {
    let latest = || story.requests.keys().rev().copied();
    let by_id =
        |number: &u64| violation.is_some_and(|it| it.calls.contains(&OpId::external(*number)));
    let by_order = |number: &u64| {
        let order = story.requests[number].0.and_then(|request| request.order());
        violation.zip(order).is_some_and(|(it, order)| names(&it.message, order).is_some())
    };
    let mut subjects: Vec<u64> = latest().filter(by_id).collect();
    if subjects.is_empty() {
        subjects.extend(latest().filter(by_order));
    }
    if subjects.is_empty() && !names_calls {
        subjects.extend(latest());
    }
    if subjects.len() > SUBJECTS {
        subjects.drain(SUBJECTS - 1..subjects.len() - 1);
    }
    subjects
}

/// Whether the call has changed a record, a balance, the log, the cache or the list of instances.
fn changes(told: &Told<'_>) -> bool {
    let call = &told.envelope.call;
    match told.reply {
        None | Some(Reply::Whether(false) | Reply::Posted(Posted::Before | Posted::Refused)) => {
            false
        }
        Some(_) => {
            call.writes() && call.service() != Service::Locks && !matches!(call, Call::Beat { .. })
        }
    }
}

/// Returns the indices of the calls that explain the call at index `place`.
fn basis(story: &Story<'_>, place: usize) -> Vec<usize> {
    let (told, earlier) = (&story.calls[place], &story.calls[..place]);
    let (Envelope { id, call, request, .. }, key) = (told.envelope, told.envelope.call.key());
    let is_own =
        |it: &Told<'_>| it.envelope.id.caller() == id.caller() && it.envelope.request == *request;
    let last_own = |is_it: &dyn Fn(&Told<'_>) -> bool| {
        earlier.iter().rposition(|it| is_own(it) && !it.failed && is_it(it))
    };
    let is_get = |it: &Told<'_>| matches!(it.envelope.call, Call::Get { .. });
    let found = match (call, told.reply) {
        // A blind write is based on a read, and a report on a lock grant. A swap already shows the
        // value that was read.
        (Call::Put { .. } | Call::Swap { .. }, _) => vec![
            last_own(&|it| {
                matches!(call, Call::Put { .. }) && is_get(it) && it.envelope.call.key() == key
            }),
            last_own(&|it| key == REPORT_KEY && matches!(it.reply, Some(Reply::Token(Some(_))))),
            // A report is refused because another one was faster, even if that one was sent later.
            story.calls.iter().rposition(|it| {
                key == REPORT_KEY
                    && told.reply == Some(&Reply::Whether(false))
                    && it.envelope.call.key() == key
                    && changes(it)
                    && it.took_effect < told.took_effect
            }),
        ],
        // A cached item comes from a fill, and a fill comes from a read.
        (Call::CacheGet { .. }, Some(Reply::Cached(Some(item)))) => {
            vec![
                earlier
                    .iter()
                    .rposition(|it| changes(it) && it.envelope.call.value() == Some(&item.value)),
            ]
        }
        (Call::CachePut { .. }, _) => vec![last_own(&is_get)],
        // A background job's payment follows a fetch, and so does the write of the reader's offset.
        (Call::Post { .. }, _) if request.is_none() => {
            vec![last_own(&|it| matches!(it.reply, Some(Reply::Records(all)) if !all.is_empty()))]
        }
        (Call::Fetch { .. }, Some(Reply::Records(all))) if !all.is_empty() => {
            let is_offset = |it: &Told<'_>| {
                let is_short =
                    it.envelope.call.value().is_some_and(|value| value.len() <= OFFSET_BYTES);
                is_own(it)
                    && changes(it)
                    && it.envelope.call.service() == Service::Store
                    && is_short
            };
            vec![story.calls[place..].iter().position(is_offset).map(|later| place + later)]
        }
        // The list of instances follows from the last call of each shop.
        (Call::Passing { .. }, _) => {
            let of_registry = |it: &Told<'_>| {
                it.envelope.call.service() == Service::Registry && it.envelope.call.writes()
            };
            let by = |number| {
                earlier
                    .iter()
                    .rposition(|it| of_registry(it) && it.envelope.id.caller() == Addr(number))
            };
            (1..TESTER.0).map(by).collect()
        }
        _ => Vec::new(),
    };
    found.into_iter().flatten().collect()
}

/// Keeps only the first and last of each set of identical calls with the same outcome.
fn without_repetitions(story: &Story<'_>, mut places: Vec<usize>) -> Vec<usize> {
    let mut ends = BTreeMap::new();
    for place in &places {
        let told = &story.calls[*place];
        let kind = (told.envelope.id.caller(), &told.envelope.call, told.reply, told.failed);
        ends.entry(kind).or_insert([*place; 2])[1] = *place;
    }
    let ends: BTreeSet<usize> = ends.into_values().flatten().collect();
    places.retain(|place| ends.contains(place));
    places
}
