//! Builds the list of faults that a learner sees in a report, along with their facts.
//!
//! A key such as `crash:2@7` doesn't say how long the node was down, or whether it mattered. We
//! therefore remember where each fault happened in the trace, and work out its impact from the
//! surrounding events once the run is over.

mod cuts;
mod sentences;

use crate::key::{FaultKey, FaultKind, print_keys};
use crate::trace::{Event, EventId, Fault, FaultImpact, Kind};
use crate::world::crashes::IN_HANDLER;
use crate::world::lines::Lines;
use cuts::Cut;
use std::ops::Range;

/// It takes this many losses or delays on one link, or occurrences of one key, to be listed as a
/// single series.
const MIN_SERIES_LEN: usize = 3;

/// A fault that happened, and its position in the trace.
#[derive(Clone)]
pub(super) struct InjectedFault {
    key: FaultKey,
    /// The fault's other keys. A phase's partition has a key for each link.
    extra_keys: Vec<FaultKey>,
    /// True time in microseconds.
    time: u64,
    /// The index of the first event of the latest handler.
    handler: usize,
    /// The events that it caused. If it was recorded before them, this is an empty range at their
    /// start.
    events: Range<usize>,
    cut: Option<Cut>,
    pub(super) follow_up: Option<FollowUp>,
}

/// A later consequence of a fault that can't be inferred from its own events.
#[derive(Clone, Copy)]
pub(super) enum FollowUp {
    /// A handler of the node with this ID will be interrupted by this kind of event.
    Interruption(u32, Kind),
    /// The next sync of the node with this ID will be slow.
    SlowSync(u32),
    /// The fault ends at this true time.
    EndsAt(u64),
}

impl InjectedFault {
    /// Returns the kind, the sender and the receiver, if the fault loses or delays a message.
    fn series(&self) -> Option<(FaultKind, u32, u32)> {
        let FaultKey { kind, a, b, .. } = self.key;
        matches!(kind, FaultKind::Drop | FaultKind::Late).then_some((kind, a, b))
    }
}

impl Lines {
    /// Records a fault that caused the events from index `since` on. If that's `None`, its events
    /// are about to follow.
    pub(super) fn record_fault(
        &mut self,
        key: FaultKey,
        time: u64,
        since: Option<usize>,
    ) -> &mut InjectedFault {
        let events = since.unwrap_or(self.len())..self.len();
        self.faults.push_mut(InjectedFault {
            key,
            extra_keys: Vec::new(),
            time,
            handler: self.group_start,
            cut: Cut::infer(key, self.events(events.start)),
            events,
            follow_up: None,
        })
    }

    /// Marks the first crash from index `first` on as a planned shutdown.
    pub(super) fn record_retirement(&mut self, first: usize) {
        if let Some(crash) = self.position(first, &|event| event.k == Kind::Crash) {
            self.facts.retirements.push(self.id_at(crash));
        }
    }

    /// Returns the faults to list, and the impact of each. A cut that didn't lose any message is
    /// left out, unless the reader took over and it's still in effect.
    pub(super) fn listed_faults(&self) -> (Vec<Fault>, Vec<FaultImpact>) {
        let mut faults = Vec::new();
        let mut impacts = Vec::new();
        for group in self.fault_groups() {
            let impact = self.impact(&group);
            if impact.cuts_links && impact.lost.is_empty() && !self.affects_takeover(&group) {
                continue;
            }

            faults.push(Fault {
                key: impact.key.clone(),
                t: impact.time,
                text: self.sentence(&group, &impact),
                messages: group
                    .iter()
                    .filter_map(|fault| self.message_id(fault))
                    .collect(),
            });
            impacts.push(impact);
        }
        (faults, impacts)
    }

    /// Returns true if a reader has taken over the replay, and this group's cut is in effect where
    /// the trace ends.
    fn affects_takeover(&self, group: &[&InjectedFault]) -> bool {
        let is_taken_over = !self.head.offers.is_empty() || !self.head.chosen.is_empty();
        let has_started = group[0].events.start < self.end;
        let outlasts_trace = |last: &&InjectedFault| {
            self.end_of_cut(last)
                .is_none_or(|end| end.event >= self.end)
        };
        is_taken_over && has_started && group.last().is_some_and(outlasts_trace)
    }

    /// Groups the faults that a reader would see as one: a series of losses or delays on a link, a
    /// cut that spans several phases, or repeats of one key, such as a crash on every retry.
    fn fault_groups(&self) -> Vec<Vec<&InjectedFault>> {
        let mut groups: Vec<Vec<&InjectedFault>> = Vec::new();
        for fault in self.faults.iter().filter(|fault| fault.key.is_fault()) {
            let series = fault.series();
            let on_link = self.faults.iter().filter(|other| other.series() == series);
            let is_series = series.is_some() && on_link.count() >= MIN_SERIES_LEN;
            let recurs = self.recurs(fault);
            let continues = |last: &&InjectedFault| {
                (is_series && last.series() == series)
                    || (recurs && last.key == fault.key)
                    || fault.prolongs(last)
            };

            match groups
                .iter_mut()
                .find(|group| group.last().is_some_and(continues))
            {
                Some(group) => group.push(fault),
                None => groups.push(vec![fault]),
            }
        }
        groups
    }

    /// Returns whether the fault's key keeps recurring. Losses, delays and cuts don't count,
    /// because they're grouped by their own rules.
    fn recurs(&self, fault: &InjectedFault) -> bool {
        let occurrences = self.faults.iter().filter(|other| other.key == fault.key);
        fault.series().is_none() && fault.cut.is_none() && occurrences.count() >= MIN_SERIES_LEN
    }

    /// Returns the message that the fault loses or delays, or the copy that it makes.
    fn message_id(&self, fault: &InjectedFault) -> Option<u64> {
        match fault.key.kind {
            FaultKind::Drop | FaultKind::Late => self.last_sent(fault)?.id,
            FaultKind::Duplicate | FaultKind::Echo => {
                self.events(fault.events.start)
                    .find(|event| event.k == Kind::Dup)?
                    .id
            }
            _ => None,
        }
    }

    fn impact(&self, group: &[&InjectedFault]) -> FaultImpact {
        let first = group[0];
        let mut impact = FaultImpact {
            time: first.time,
            cuts_links: first.cut.is_some(),
            ..FaultImpact::default()
        };

        let mut keys = Vec::new();
        for fault in group {
            keys.push(fault.key);
            keys.extend(&fault.extra_keys);
            impact.lost.extend(self.lost_in_cut(fault));
        }
        if self.recurs(first) {
            keys.dedup();
        }
        impact.key = print_keys(&keys);

        for stop in self
            .stops(first)
            .into_iter()
            .map(|index| self.event_at(index))
        {
            match stop.k {
                Kind::Crash => impact.crashed.push(stop.n),
                _ => impact.paused.push(stop.n),
            }
        }

        let shown = self.first_visible_event(first, &impact.lost);
        impact.event = shown.map(|index| (self.event_at(index).k, self.id_at(index)));
        impact
    }

    /// Returns the indices of the crashes and pauses that the fault caused.
    fn stops(&self, fault: &InjectedFault) -> Vec<usize> {
        let (node, kind) = match (fault.key.kind, fault.follow_up) {
            (_, Some(FollowUp::Interruption(node, kind))) => {
                // Any other crash cancels the interruption.
                let is_interruption = |event: &Event| event.k == kind && event.m == IN_HANDLER;
                let decides = |event: &Event| {
                    event.n == node && (is_interruption(event) || event.k == Kind::Crash)
                };
                return self
                    .position(fault.events.start, &decides)
                    .filter(|index| is_interruption(self.event_at(*index)))
                    .into_iter()
                    .collect();
            }
            (FaultKind::CrashInHandler, _) => (self.event_at(fault.handler).n, Kind::Crash),
            (FaultKind::PauseInHandler, _) => (self.event_at(fault.handler).n, Kind::Pause),
            (FaultKind::Reboot | FaultKind::BadSync, _) => (fault.key.a, Kind::Crash),
            _ => {
                let is_stop =
                    |index: &usize| matches!(self.event_at(*index).k, Kind::Crash | Kind::Pause);
                return fault.events.clone().filter(is_stop).collect();
            }
        };
        self.find_node_event(node, &[kind], fault.events.start)
            .into_iter()
            .collect()
    }

    /// Returns the index of the first event in which the fault is visible. `lost` has the messages
    /// that its cut lost.
    fn first_visible_event(&self, fault: &InjectedFault, lost: &[u64]) -> Option<usize> {
        let start = fault.events.start;
        if let Some(id) = self.message_id(fault) {
            return self
                .find_message_event(Kind::Recv, id)
                .or(start.checked_sub(1));
        }
        if let Some(id) = lost.first() {
            // Another fault may have cut the same links already.
            let cut = fault
                .events
                .clone()
                .find(|index| self.event_at(*index).k == Kind::Part);
            return cut.or_else(|| self.find_message_event(Kind::Drop, *id));
        }
        if let Some(stop) = self.stops(fault).first() {
            return Some(*stop);
        }

        match (fault.key.kind, fault.follow_up) {
            (FaultKind::SlowSync, _) => Some(fault.handler),
            (FaultKind::PostponedSyncs, _) => self.find_node_event(fault.key.a, &[Kind::Up], start),
            (_, Some(FollowUp::SlowSync(node))) => {
                self.find_node_event(node, &[Kind::Write], start)
            }
            (_, Some(FollowUp::Interruption(..))) => None,
            _ => (start < self.len()).then_some(start),
        }
    }

    fn event_at(&self, index: usize) -> &Event {
        &self.lines[index].event
    }

    pub(super) fn id_at(&self, index: usize) -> EventId {
        let earlier = self.lines[..index].iter().map(|line| &line.event);
        EventId::of(self.event_at(index), earlier)
    }

    fn position(&self, from: usize, is_wanted: &dyn Fn(&Event) -> bool) -> Option<usize> {
        Some(from + self.events(from).position(is_wanted)?)
    }

    /// Returns the index of the node's next event of one of these kinds.
    fn find_node_event(&self, node: u32, kinds: &[Kind], from: usize) -> Option<usize> {
        self.position(from, &|event| event.n == node && kinds.contains(&event.k))
    }

    fn find_message_event(&self, kind: Kind, id: u64) -> Option<usize> {
        self.position(0, &|event| event.k == kind && event.id == Some(id))
    }

    /// Returns the last `Send` before the fault. For a fault on a link, that's the affected
    /// message.
    fn last_sent(&self, fault: &InjectedFault) -> Option<&Event> {
        self.lines[..fault.events.start]
            .iter()
            .map(|line| &line.event)
            .rfind(|event| event.k == Kind::Send)
    }
}
