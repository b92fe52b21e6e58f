//! Counts a run's calls, responses, messages and syncs over time.
//!
//! When a run is overloaded or exceeds a budget, no single step is at fault, so its story includes
//! this chart. Each column is a period of time, and each row counts one kind of event.

use crate::format::{Event, Kind};
use crate::run::Run;
use serde::Serialize;
use std::cmp::Reverse;
use std::collections::{BTreeMap, HashSet};

/// The maximum number of columns.
const MAX_PERIODS: u64 = 10;
/// The maximum number of rows in a group.
const MAX_SERIES: usize = 6;

/// Event counts for periods of equal length, starting at time 0.
#[derive(Serialize)]
pub struct Chart {
    /// The length of a period, in milliseconds.
    pub period_ms: u64,
    /// The rows. Rows of the same group are adjacent.
    pub series: Vec<Series>,
}

/// One row of a chart.
#[derive(Serialize)]
pub struct Series {
    /// The heading that this row goes under, such as `answers` or `messages`.
    pub group: &'static str,
    /// The kind that this row counts, such as `Busy`.
    pub name: String,
    /// One value for each period.
    pub values: Vec<u64>,
}

impl Chart {
    pub(crate) fn new(run: &Run) -> Chart {
        let periods = Periods::new(run);
        let mut series = vec![calls_in_flight(run, periods)];
        for group in [
            Group::Responses,
            Group::Refusals,
            Group::Messages,
            Group::Syncs,
        ] {
            series.extend(merge_rare_series(count_by_kind(run, periods, group)));
        }
        Chart {
            period_ms: periods.length_ms,
            series,
        }
    }
}

/// A category of events, which gets its own heading in the chart.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Group {
    Responses,
    Refusals,
    Messages,
    Syncs,
}

impl Group {
    fn for_event(event: &Event) -> Option<Group> {
        match event.kind() {
            Kind::Ret => Some(Group::Responses),
            Kind::Send if event.is_refusal() => Some(Group::Refusals),
            Kind::Send => Some(Group::Messages),
            Kind::Sync => Some(Group::Syncs),
            _ => None,
        }
    }

    fn title(self) -> &'static str {
        match self {
            Group::Responses => "answers",
            Group::Refusals => "refusals",
            Group::Messages => "messages",
            Group::Syncs => "syncs",
        }
    }
}

/// The time axis. It ends at the last request or response, or at the last event if there are none.
#[derive(Clone, Copy)]
struct Periods {
    /// A round number: 1, 2 or 5 times a power of ten.
    length_ms: u64,
    /// At most [`MAX_PERIODS`].
    count: usize,
}

impl Periods {
    fn new(run: &Run) -> Periods {
        let events = &run.trace().events;
        let last_call = events
            .iter()
            .rfind(|event| matches!(event.kind(), Kind::Op | Kind::Ret));
        let end_ms = last_call.or(events.last()).map_or(0, millis) + 1;

        let min_length_ms = end_ms.div_ceil(MAX_PERIODS);
        let power = 10_u64.pow(min_length_ms.ilog10());
        let length_ms = [power, 2 * power, 5 * power]
            .into_iter()
            .find(|length| *length >= min_length_ms)
            .unwrap_or(10 * power);

        Periods {
            length_ms,
            count: end_ms.div_ceil(length_ms) as usize,
        }
    }

    /// Iterates over the events that fall on the axis, each with the index of its period.
    fn events(self, run: &Run) -> impl Iterator<Item = (&Event, usize)> {
        run.trace()
            .events
            .iter()
            .map(move |event| (event, (millis(event) / self.length_ms) as usize))
            .filter(move |(_, period)| *period < self.count)
    }
}

fn millis(event: &Event) -> u64 {
    event.time() / 1000
}

/// Returns the peak number of open calls in each period. A call is open until its first response,
/// or until its client gives up or its node crashes.
fn calls_in_flight(run: &Run, periods: Periods) -> Series {
    let mut open = HashSet::new();
    let mut peaks = vec![0; periods.count];
    let mut previous = 0;
    for (event, period) in periods.events(run) {
        // These calls have been open since the previous event, which may be several periods ago.
        for peak in &mut peaks[previous.min(period)..=period] {
            *peak = (*peak).max(open.len() as u64);
        }
        previous = period;

        let node = event.node();
        match event.kind() {
            Kind::Op => {
                open.insert((node, event.id));
            }
            Kind::Ret => {
                open.remove(&(node, event.id));
            }
            Kind::Note if event.begins_step() => {
                open.remove(&(node, event.abandoned_call()));
            }
            Kind::Crash => open.retain(|(call_node, _)| *call_node != node),
            _ => {}
        }
    }

    Series {
        group: "calls in flight",
        name: "at most".into(),
        values: peaks,
    }
}

/// Returns one row for each kind of response or message in `group`, or for each node that syncs.
fn count_by_kind(run: &Run, periods: Periods, group: Group) -> Vec<Series> {
    let mut counts: BTreeMap<String, Vec<u64>> = BTreeMap::new();
    for (event, period) in periods.events(run) {
        if Group::for_event(event) != Some(group) {
            continue;
        }
        let name = match group {
            Group::Syncs => run.name(event.node()).to_string(),
            _ => run.label_kind(event.label()),
        };
        let values = counts.entry(name).or_insert_with(|| vec![0; periods.count]);
        values[period] += 1;
    }

    counts
        .into_iter()
        .map(|(name, values)| Series {
            group: group.title(),
            name,
            values,
        })
        .collect()
}

/// Sorts the rows by their totals. If there are too many, adds up the rarest in a row named
/// "others".
fn merge_rare_series(mut rows: Vec<Series>) -> Vec<Series> {
    rows.sort_by_key(|series| Reverse(series.values.iter().sum::<u64>()));
    if rows.len() > MAX_SERIES {
        let rare = rows.split_off(MAX_SERIES);
        let others = &mut rows[MAX_SERIES - 1];
        others.name = "others".into();
        for series in rare {
            for (sum, value) in others.values.iter_mut().zip(series.values) {
                *sum += value;
            }
        }
    }
    rows
}
