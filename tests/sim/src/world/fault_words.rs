//! The faults of a random run, in words and as facts. A key says little, so both come from the events that the fault has caused.

use crate::key::{FaultKey, FaultKind, print_keys};
use crate::trace::links::links_text;
use crate::trace::{Event, Fault, FaultImpact, Kind, clock_text};
use crate::world::lines::Lines;
use std::ops::Range;

/// The most bytes of a message in the text of a fault.
const LONGEST: usize = 70;

/// The least number of losses on one link that are a series.
const SERIES: usize = 3;

/// The words for a fault that has caused no event at its moment.
const PREPARED: &str =
    "a fault is prepared: a later handler or sync is struck, or a cut lasts longer";

/// A fault that has happened, and its place among the lines.
#[derive(Clone)]
pub(super) struct InjectedFault {
    /// Which fault it is.
    key: FaultKey,
    /// True time in microseconds.
    time: u64,
    /// The first event of the handler that has run last.
    handler: usize,
    /// The events that it has caused, if they are all there. Otherwise the range is empty, and they follow.
    events: Range<usize>,
}

impl InjectedFault {
    /// The sender and the receiver, if the fault loses a message.
    fn lossy_link(&self) -> Option<(u32, u32)> {
        (self.key.kind == FaultKind::Drop).then_some((self.key.a, self.key.b))
    }
}

impl Lines {
    /// A fault has caused the events `since` that index, or is about to cause its events.
    pub(super) fn fault(&mut self, key: FaultKey, time: u64, since: Option<usize>) {
        self.faults.push(InjectedFault {
            key,
            time,
            handler: self.first,
            events: since.unwrap_or(self.len())..self.len(),
        });
    }

    /// The faults that a reader can notice, and the impact of each.
    pub(super) fn listed_faults(&self) -> (Vec<Fault>, Vec<FaultImpact>) {
        let mut faults = Vec::new();
        let mut impacts = Vec::new();
        for group in self.fault_groups() {
            let first = group[0];
            let mut impact = self.impact(first);
            // In such a phase of a search, only the clients do something.
            if first.key.is_phase() && self.clauses(first, &impact).is_empty() {
                continue;
            }
            let mut text = self
                .words(first, &impact)
                .unwrap_or_else(|| format!("the fault {} happens", first.key));
            if let [_, .., last] = group[..] {
                let more = group.len() - 1;
                let until = clock_text(last.time);
                text += &format!(", and {more} more on this link until {until}");
            }
            let keys: Vec<FaultKey> = group.iter().map(|fault| fault.key).collect();
            impact.key = print_keys(&keys);
            faults.push(Fault {
                key: impact.key.clone(),
                t: first.time,
                text,
                messages: group
                    .iter()
                    .filter_map(|fault| self.message_id(fault))
                    .collect(),
            });
            impacts.push(impact);
        }
        (faults, impacts)
    }

    /// A series of losses on one link is one fault for a reader. Any other fault is a group by itself.
    fn fault_groups(&self) -> Vec<Vec<&InjectedFault>> {
        let mut groups = Vec::new();
        let mut links_with_series = Vec::new();
        for fault in &self.faults {
            match fault.lossy_link() {
                Some(link) if links_with_series.contains(&link) => {}
                Some(link) if self.losses_on(link).count() >= SERIES => {
                    links_with_series.push(link);
                    groups.push(self.losses_on(link).collect());
                }
                _ => groups.push(vec![fault]),
            }
        }
        groups
    }

    fn losses_on(&self, link: (u32, u32)) -> impl Iterator<Item = &InjectedFault> {
        self.faults
            .iter()
            .filter(move |fault| fault.lossy_link() == Some(link))
    }

    /// The message that the fault loses or delays, or the copy that it makes.
    fn message_id(&self, fault: &InjectedFault) -> Option<u64> {
        match fault.key.kind {
            FaultKind::Drop | FaultKind::Late => self.last_sent(fault)?.id,
            FaultKind::Duplicate | FaultKind::Echo => self.next_event(fault, Kind::Dup)?.id,
            _ => None,
        }
    }

    /// All but the key, which belongs to the fault's group.
    fn impact(&self, fault: &InjectedFault) -> FaultImpact {
        let mut impact = FaultImpact {
            time: fault.time,
            ..FaultImpact::default()
        };
        let handler_node = self.events(fault.handler).next().map(|event| event.n);
        match fault.key.kind {
            FaultKind::CrashInHandler => impact.crashed.extend(handler_node),
            FaultKind::PauseInHandler => impact.paused.extend(handler_node),
            FaultKind::Reboot => impact.crashed.push(fault.key.a),
            _ => {}
        }
        let mut changes_links = false;
        for event in self.caused_by(fault) {
            match event.k {
                Kind::Crash => impact.crashed.push(event.n),
                Kind::Pause => impact.paused.push(event.n),
                Kind::Part | Kind::Heal => changes_links = true,
                _ => {}
            }
        }
        impact.cuts_links = changes_links && !self.cut_links_after(fault).is_empty();
        impact
    }

    /// `None` if an event that the words need is not among the lines.
    fn words(&self, fault: &InjectedFault, impact: &FaultImpact) -> Option<String> {
        let node = self.name(fault.key.a);
        let client = self.clients.get(fault.key.a as usize);
        let message = || self.last_sent(fault).map(|sent| self.message(sent));
        let caused = self.clauses(fault, impact).join("; ");
        Some(match fault.key.kind {
            FaultKind::Drop => format!("the network loses {}", message()?),
            FaultKind::Duplicate => format!("the network copies {}", message()?),
            FaultKind::Late => self.delay_words(fault)?,
            FaultKind::Echo => self.redelivery_words(fault)?,
            FaultKind::CrashInHandler | FaultKind::PauseInHandler => {
                format!("{caused} between two effects of a handler")
            }
            FaultKind::Reboot => format!("{node} crashes and restarts"),
            FaultKind::Drift => {
                let drift = self.next_event(fault, Kind::Clock)?;
                format!("the clock of {node} drifts: {}", drift.m)
            }
            FaultKind::SlowSync => format!("a sync of {node} is slow"),
            FaultKind::BadSync => format!("a sync of {node} fails"),
            FaultKind::PostponedSyncs => {
                format!("each sync of {node} ends only when a message or an answer waits for it")
            }
            FaultKind::Cancel => format!("{} will not wait for its answer", client?),
            _ if caused.is_empty() => PREPARED.to_string(),
            FaultKind::AfterAnswer => format!("{caused}, just after the answer to {}", client?),
            FaultKind::AfterSync => format!("{caused}, just after a sync of {node}"),
            _ => caused,
        })
    }

    fn delay_words(&self, fault: &InjectedFault) -> Option<String> {
        let sent = self.last_sent(fault)?;
        let mut text = format!("the network delays {}", self.message(sent));
        let mut later = self.events(fault.events.start);
        if let Some(arrival) = later.find(|event| event.k == Kind::Recv && event.id == sent.id) {
            text += &format!(" for {}", clock_text(arrival.t - sent.t));
        }
        Some(text)
    }

    fn redelivery_words(&self, fault: &InjectedFault) -> Option<String> {
        let original = self.next_event(fault, Kind::Dup)?.of;
        let sent = self
            .events(0)
            .find(|event| event.k == Kind::Send && event.id == original)?;
        let message = self.message(sent);
        let time = clock_text(sent.t);
        Some(format!("the old {message}, sent at {time}, arrives"))
    }

    /// One clause for each thing that the fault has done to the machines and the links.
    fn clauses(&self, fault: &InjectedFault, impact: &FaultImpact) -> Vec<String> {
        let mut clauses = Vec::new();
        if let Some(crashes) = self.clause(&impact.crashed, "crashes", "crash") {
            if self.power_cuts.iter().any(|at| fault.events.contains(at)) {
                clauses.push(format!("the power fails: {crashes}"));
            } else {
                clauses.push(crashes);
            }
        }
        if let Some(pauses) = self.clause(&impact.paused, "is paused", "are paused") {
            clauses.push(pauses);
        }
        if let Some(event) = self.caused_by(fault).next()
            && matches!(event.k, Kind::Clock | Kind::Note)
        {
            clauses.push(format!("{}: {}", self.name(event.n), event.m));
        }
        if impact.cuts_links {
            clauses.push(links_text(&self.cut_links_after(fault), &self.head.nodes));
        }
        clauses
    }

    /// The names of the nodes with a verb; `None` without nodes.
    fn clause(&self, nodes: &[u32], singular: &str, plural: &str) -> Option<String> {
        let verb = match nodes.len() {
            0 => return None,
            1 => singular,
            _ => plural,
        };
        let names: Vec<&str> = nodes.iter().map(|node| self.name(*node)).collect();
        Some(format!("{} {verb}", names.join(", ")))
    }

    fn cut_links_after(&self, fault: &InjectedFault) -> Vec<(u32, u32)> {
        let mut links = Vec::new();
        for event in self.events(0).take(fault.events.end) {
            let link = (event.n, event.to.unwrap_or_default());
            match event.k {
                Kind::Part => links.push(link),
                Kind::Heal => links.retain(|other| *other != link),
                _ => {}
            }
        }
        links
    }

    fn caused_by(&self, fault: &InjectedFault) -> impl Iterator<Item = &Event> {
        self.events(fault.events.start).take(fault.events.len())
    }

    fn next_event(&self, fault: &InjectedFault, kind: Kind) -> Option<&Event> {
        self.events(fault.events.start)
            .find(|event| event.k == kind)
    }

    fn last_sent(&self, fault: &InjectedFault) -> Option<&Event> {
        let earlier = self.lines[..fault.events.start].iter();
        earlier
            .map(|line| &line.event)
            .rfind(|event| event.k == Kind::Send)
    }

    fn message(&self, sent: &Event) -> String {
        let text = match sent.m.len() {
            0 => crate::trace::UNLABELLED_MESSAGE.to_string(),
            1..=LONGEST => sent.m.clone(),
            _ => format!("{}…", &sent.m[..sent.m.floor_char_boundary(LONGEST)]),
        };
        let sender = self.name(sent.n);
        let receiver = self.name(sent.to.unwrap_or_default());
        format!("{text} from {sender} to {receiver}")
    }

    fn name(&self, id: u32) -> &str {
        let lane = self.head.nodes.iter().find(|lane| lane.id == id);
        lane.map_or("a node", |lane| &lane.name)
    }
}
