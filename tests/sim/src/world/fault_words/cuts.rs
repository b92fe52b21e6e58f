//! Works out which links a fault cut, for how long, and which messages were lost as a result.

use super::InjectedFault;
use crate::key::{FaultKey, FaultKind};
use crate::small::Map;
use crate::trace::{Event, Kind};
use crate::world::lines::Lines;

/// The IDs of a sender and a receiver.
pub(super) type Link = (u32, u32);

/// The links that one fault cut. We track these separately because cuts can overlap, and the trace
/// only shows when a link's first cut starts and its last one ends.
#[derive(Clone)]
pub(super) struct Cut {
    pub(super) links: Vec<Link>,
    /// Its index among the run's partitions, if it is one.
    partition: Option<usize>,
    /// When that partition healed.
    healed: Option<End>,
}

/// The point in the trace at which a cut ends.
#[derive(Clone, Copy)]
pub(super) struct End {
    /// The index of the first event after the cut.
    pub(super) event: usize,
    /// True time in microseconds.
    pub(super) time: u64,
}

fn link_of(event: &Event) -> Link {
    (event.n, event.to.unwrap_or_default())
}

impl Cut {
    /// Infers a fault's cut from its key and the events that it `caused`. Returns `None` if it
    /// didn't cut anything.
    pub(super) fn infer<'t>(key: FaultKey, caused: impl Iterator<Item = &'t Event>) -> Option<Cut> {
        let links = match key.kind {
            FaultKind::LinkGone => vec![(key.a, key.b), (key.b, key.a)],
            _ => caused
                .filter(|event| event.k == Kind::Part)
                .map(link_of)
                .collect(),
        };
        (!links.is_empty()).then_some(Cut {
            links,
            partition: None,
            healed: None,
        })
    }
}

impl InjectedFault {
    /// Returns true if this fault cuts the same links as `earlier`, starting exactly when that one
    /// heals.
    pub(super) fn prolongs(&self, earlier: &InjectedFault) -> bool {
        let (Some(cut), Some(earlier)) = (&self.cut, &earlier.cut) else {
            return false;
        };
        let is_seamless = |end: End| end.time == self.time && end.event == self.events.start;
        cut.links == earlier.links && earlier.healed.is_some_and(is_seamless)
    }
}

impl Lines {
    /// Records that the latest fault created this partition.
    pub(in crate::world) fn record_partition(
        &mut self,
        partition: usize,
        links: Vec<Link>,
        extra_keys: &[FaultKey],
    ) {
        if let Some(fault) = self.faults.last_mut() {
            fault.cut = Some(Cut {
                links,
                partition: Some(partition),
                healed: None,
            });
            fault.extra_keys = extra_keys.to_vec();
        }
    }

    pub(in crate::world) fn record_heal(&mut self, partition: usize, time: u64) {
        let event = self.len();
        let mut cuts = self
            .faults
            .iter_mut()
            .filter_map(|fault| fault.cut.as_mut());
        if let Some(cut) = cuts.find(|cut| cut.partition == Some(partition)) {
            cut.healed.get_or_insert(End { event, time });
        }
    }

    /// Returns when the fault's links healed, or `None` if the run ended first.
    pub(super) fn end_of_cut(&self, fault: &InjectedFault) -> Option<End> {
        let cut = fault.cut.as_ref()?;
        if cut.partition.is_some() {
            return cut.healed;
        }

        let mut still_cut = cut.links.clone();
        let event = (fault.events.end..self.len()).find(|index| {
            let event = self.event_at(*index);
            if event.k == Kind::Heal {
                still_cut.retain(|link| *link != link_of(event));
            }
            still_cut.is_empty()
        })?;
        Some(End {
            event,
            time: self.event_at(event).t,
        })
    }

    /// Returns the IDs of the messages that were lost on the fault's links while they were cut.
    pub(super) fn lost_in_cut(&self, fault: &InjectedFault) -> Vec<u64> {
        let Some(cut) = &fault.cut else {
            return Vec::new();
        };

        let routes = self.routes();
        let end = self.end_of_cut(fault).map_or(self.len(), |end| end.event);
        (fault.events.start..end)
            .map(|index| self.event_at(index))
            .filter(|event| event.k == Kind::Drop)
            .filter_map(|event| event.id)
            .filter(|id| routes.get(id).is_some_and(|link| cut.links.contains(link)))
            .collect()
    }

    /// Maps the ID of each message and duplicate to its link.
    pub(super) fn routes(&self) -> Map<u64, Link> {
        let mut routes = Map::new();
        for event in self.events(0) {
            let link = match event.k {
                Kind::Send => Some(link_of(event)),
                Kind::Dup => event.of.and_then(|original| routes.get(&original).copied()),
                _ => None,
            };
            if let Some((id, link)) = event.id.zip(link) {
                routes.insert(id, link);
            }
        }
        routes
    }

    /// Returns whether the link of the message `sent` is cut just before the event at `index`.
    pub(super) fn is_cut_at(&self, sent: &Event, index: usize) -> bool {
        let is_change = |event: &&Event| {
            matches!(event.k, Kind::Part | Kind::Heal) && link_of(event) == link_of(sent)
        };
        self.lines[..index]
            .iter()
            .map(|line| &line.event)
            .rfind(is_change)
            .is_some_and(|last| last.k == Kind::Part)
    }
}
