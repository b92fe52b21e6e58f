//! Describes each listed fault in a sentence that says what happened and for how long, such as
//! "server crashes, and is down for 240 ms".

use super::cuts::Link;
use super::{FollowUp, InjectedFault};
use crate::key::{FaultKind, Tag};
use crate::time::micros;
use crate::trace::duration::duration_text;
use crate::trace::links::listed;
use crate::trace::{Event, FaultImpact, Kind, Lane, clock_text};
use crate::world::crashes::TIMER_LAG;
use crate::world::lines::Lines;

/// A longer message is truncated, and a longer list of links is avoided if possible.
const MAX_LABEL_BYTES: usize = 70;

/// Summarizes the faults of a series after the first one.
fn rest_of_series(series: &[&InjectedFault]) -> String {
    let [_, .., last] = series else {
        return String::new();
    };
    let more = series.len() - 1;
    format!(
        ", and {more} more on this link until {}",
        clock_text(last.time)
    )
}

/// Lists the links either in groups or node by node, whichever is shorter. Node by node is shorter
/// for a chain.
fn shortest_list(links: &[Link], nodes: &[Lane]) -> String {
    let mut parts = Vec::new();
    for node in nodes {
        let mut node_links = links.to_vec();
        node_links.retain(|(from, to)| *from.min(to) == node.id);
        if !node_links.is_empty() {
            parts.push(listed(&node_links, nodes));
        }
    }
    std::cmp::min_by_key(listed(links, nodes), parts.join(", and "), String::len)
}

impl Lines {
    pub(super) fn sentence(&self, group: &[&InjectedFault], impact: &FaultImpact) -> String {
        let key = group[0].key;
        let Some(text) = self.describe(group, impact) else {
            return format!("the fault {key} happens");
        };

        let text = match (key.kind, self.clients.get(key.a as usize)) {
            (FaultKind::AfterAnswer, Some(client)) => {
                format!("{text}, just after the answer to {client}")
            }
            (FaultKind::AfterSync, _) => {
                format!("{text}, just after a sync of {}", self.name(key.a))
            }
            _ => text,
        };

        match group {
            [first, .., last] if self.recurs(first) => {
                let times = group.len();
                let end = clock_text(last.time);
                format!("{text}; it strikes {times} times until {end}")
            }
            _ => text,
        }
    }

    /// Returns the main part of the sentence, or `None` if an event that it needs isn't in the
    /// trace.
    fn describe(&self, group: &[&InjectedFault], impact: &FaultImpact) -> Option<String> {
        let fault = group[0];
        let node = self.name(fault.key.a);
        let first_event = self.events(fault.events.start).next();
        // Aimed and triggered faults can do many things, so the later arms go by a fault's impact
        // rather than its kind.
        Some(match (fault.key.kind, fault.follow_up) {
            (FaultKind::Drop, _) => {
                let message = self.describe_message(self.last_sent(fault)?);
                format!("the network loses {message}{}", rest_of_series(group))
            }
            (FaultKind::Late, _) => self.describe_delay(fault)? + &rest_of_series(group),
            (FaultKind::Duplicate, _) => self.describe_delay(fault)?,
            (FaultKind::Echo, _) => self.describe_redelivery(fault)?,
            (FaultKind::Drift, _) => format!("the clock of {node} drifts: {}", first_event?.m),
            (FaultKind::SlowSync, _) => {
                self.describe_slow_sync(fault, fault.key.a, fault.events.start)
            }
            (_, Some(FollowUp::SlowSync(node))) => self.describe_slow_sync(
                fault,
                node,
                self.find_node_event(node, &[Kind::Write], fault.events.start)?,
            ),
            (FaultKind::PostponedSyncs, _) => {
                format!(
                    "from here on, each sync of {node} ends only when a message or an answer \
                     waits for it"
                )
            }
            (FaultKind::Cancel, _) => {
                let client = self.clients.get(fault.key.a as usize)?;
                format!("{client} will not wait for its answer")
            }
            _ if Tag::LateTimers.matches(&fault.key) => {
                let lag = duration_text(micros(TIMER_LAG));
                format!("{node} resumes, and the timers that are due wait for {lag} more")
            }
            _ if impact.cuts_links => self.describe_cut(group, &impact.lost)?,
            _ if !impact.crashed.is_empty() || !impact.paused.is_empty() => {
                self.describe_stops(fault)
            }
            (_, Some(FollowUp::Interruption(node, _))) => {
                format!(
                    "a later handler of {} is to be interrupted, but none is",
                    self.name(node)
                )
            }
            (_, Some(FollowUp::EndsAt(end))) => {
                format!(
                    "{node}: {} {}",
                    first_event?.m,
                    self.span_text(fault, end.checked_sub(fault.time))
                )
            }
            _ if fault.events.is_empty() => return None,
            _ => format!("{}: {}", self.name(first_event?.n), first_event?.m),
        })
    }

    /// Describes how long a fault lasted. `duration` is in microseconds, and `None` if it hasn't
    /// ended.
    fn span_text(&self, fault: &InjectedFault, duration: Option<u64>) -> String {
        let awaits_choice = !self.head.offers.is_empty();
        match (fault.key.kind, duration) {
            (FaultKind::NodeGone | FaultKind::LinkGone, _) => "forever".into(),
            (_, None) if awaits_choice => "beyond the latest step".into(),
            (_, None) => "for the rest of the run".into(),
            (_, Some(0)) => "for an instant".into(),
            (_, Some(micros)) => format!("for {}", duration_text(micros)),
        }
    }

    fn describe_delay(&self, fault: &InjectedFault) -> Option<String> {
        let sent = self.last_sent(fault)?;
        let id = self.message_id(fault)?;
        let end = self
            .find_message_event(Kind::Recv, id)
            .or_else(|| self.find_message_event(Kind::Drop, id))
            .map(|index| self.event_at(index).t);
        let mut span = self.span_text(fault, end.map(|end| end - sent.t));
        let mut resumptions = self.events(0).filter(|event| event.k == Kind::Resume);
        if resumptions.any(|event| Some(event.t) == end && Some(event.n) == sent.to) {
            span += ", including its wait at the paused node";
        }

        let message = self.describe_message(sent);
        Some(match fault.key.kind {
            FaultKind::Late => format!("the network delays {message} {span}"),
            _ => format!("the network copies {message}, and delays the copy {span}"),
        })
    }

    fn describe_redelivery(&self, fault: &InjectedFault) -> Option<String> {
        let copy = self.find_message_event(Kind::Dup, self.message_id(fault)?)?;
        let original = self.find_message_event(Kind::Send, self.event_at(copy).of?)?;
        let sent = self.event_at(original);
        let route = match [original, copy].map(|index| self.is_cut_at(sent, index)) {
            [true, true] => " by a detour around the cut",
            [true, false] => ", although the original was lost",
            [false, true] => ": it had passed the link before the cut",
            [false, false] => "",
        };

        let message = self.describe_message(sent);
        let time = clock_text(sent.t);
        Some(format!(
            "a copy of the old {message}, sent at {time}, arrives{route}"
        ))
    }

    /// Describes a sync that starts just before the event at index `from`, or in that event's
    /// handler.
    fn describe_slow_sync(&self, fault: &InjectedFault, node: u32, from: usize) -> String {
        let start = match fault.follow_up {
            Some(_) => self.event_at(from).t,
            None => fault.time,
        };
        let end = self.find_node_event(node, &[Kind::Sync, Kind::Crash], from);
        let span = self.span_text(fault, end.map(|end| self.event_at(end).t - start));
        format!("a sync of {} is slow, and lasts {span}", self.name(node))
    }

    /// Describes a cut. It only names the links that lost a message, unless that list is both long
    /// and longer than the full one.
    fn describe_cut(&self, group: &[&InjectedFault], lost: &[u64]) -> Option<String> {
        let fault = group[0];
        let all = &fault.cut.as_ref()?.links;
        let routes = self.routes();
        let has_lost = |link| lost.iter().any(|id| routes.get(id) == Some(&link));
        let mut lossy = all.clone();
        lossy.retain(|&(from, to)| lost.is_empty() || has_lost((from, to)) || has_lost((to, from)));

        let nodes = &self.head.nodes;
        let [lossy_subject, full_subject] = [&lossy, all].map(|links| match links.len() {
            1 => format!("the link {} is", listed(links, nodes)),
            count if count == nodes.len() * (nodes.len() - 1) => "all links are".into(),
            _ => format!("the links {} are", shortest_list(links, nodes)),
        });
        let is_too_long = lossy_subject.len() > MAX_LABEL_BYTES.max(full_subject.len());
        let (subject, others) = if lossy == *all || is_too_long {
            (full_subject, "")
        } else {
            (lossy_subject, "; this fault's other cuts lose no message")
        };

        let end = self.end_of_cut(group.last()?);
        let span = self.span_text(fault, end.map(|end| end.time - fault.time));
        Some(format!("{subject} cut {span}{others}"))
    }

    /// Describes a fault that crashed or paused at least one node.
    fn describe_stops(&self, fault: &InjectedFault) -> String {
        let stops = self.stops(fault);
        let names: Vec<&str> = stops
            .iter()
            .map(|index| self.name(self.event_at(*index).n))
            .collect();
        let names = names.join(", ");
        let durations: Option<Vec<u64>> =
            stops.iter().map(|index| self.duration_of(*index)).collect();
        let longest = durations.and_then(|all| all.into_iter().max());
        let span = self.span_text(fault, longest);

        let how = match (fault.key.kind, fault.follow_up) {
            (_, Some(FollowUp::Interruption(..))) => " between two effects of a later handler",
            (FaultKind::CrashInHandler | FaultKind::PauseInHandler, _) => {
                " between two effects of a handler"
            }
            (FaultKind::BadSync, _) => " because a sync fails",
            (FaultKind::Amnesia, _) => ", loses its disk",
            _ => "",
        };
        let cause = if self.power_cuts.contains(&stops[0]) {
            "the power fails: "
        } else {
            ""
        };

        match (self.event_at(stops[0]).k, stops.len()) {
            (Kind::Pause, 1) => format!("{names} is paused{how} {span}"),
            (Kind::Pause, _) => format!("{names} are paused, the last {span}"),
            (_, 1) => format!("{cause}{names} crashes{how}, and is down {span}"),
            _ => format!("{cause}{names} crash, and the last is down {span}"),
        }
    }

    /// Returns how many microseconds the crash or pause at `index` lasted, or `None` if it never
    /// ended.
    fn duration_of(&self, index: usize) -> Option<u64> {
        let stop = self.event_at(index);
        let ends: &[Kind] = match stop.k {
            Kind::Pause => &[Kind::Resume, Kind::Crash],
            _ => &[Kind::Up],
        };
        Some(self.event_at(self.find_node_event(stop.n, ends, index)?).t - stop.t)
    }

    /// Describes the input of the latest handler.
    pub(in crate::world) fn describe_input(&self) -> String {
        let event = self.event_at(self.group_start);
        match (event.k, event.id) {
            (Kind::Recv, Some(id)) => {
                let original = self
                    .find_message_event(Kind::Dup, id)
                    .and_then(|copy| self.event_at(copy).of);
                match self.find_message_event(Kind::Send, original.unwrap_or(id)) {
                    Some(sent) => self.describe_message(self.event_at(sent)),
                    None => crate::trace::UNLABELLED_MESSAGE.into(),
                }
            }
            (Kind::Up, _) => "its start".into(),
            (Kind::Timer, _) if event.m.is_empty() => "a timer".into(),
            (Kind::Timer, _) => format!("the timer {}", event.m),
            _ => event.m.clone(),
        }
    }

    fn describe_message(&self, sent: &Event) -> String {
        let label = self.with_names(&sent.m);
        let text = match label.len() {
            0 => crate::trace::UNLABELLED_MESSAGE.to_string(),
            1..=MAX_LABEL_BYTES => label,
            _ => format!("{}…", &label[..label.floor_char_boundary(MAX_LABEL_BYTES)]),
        };
        let sender = self.name(sent.n);
        let receiver = self.name(sent.to.unwrap_or_default());
        format!("{text} from {sender} to {receiver}")
    }

    /// Replaces each address, such as `n3`, with its node's name, except inside quoted strings.
    fn with_names(&self, text: &str) -> String {
        let is_separator = |ch: char| !ch.is_alphanumeric() && ch != '_';
        let mut named = String::new();
        let mut is_quoted = false;
        for piece in text.split_inclusive(is_separator) {
            let word = piece.trim_end_matches(is_separator);
            let id = word
                .strip_prefix('n')
                .and_then(|digits| digits.parse().ok());
            let lane = self
                .head
                .nodes
                .iter()
                .find(|lane| Some(lane.id) == id && !is_quoted);
            named += lane.map_or(word, |lane| &lane.name);
            named += &piece[word.len()..];
            is_quoted ^= named.ends_with('"') && !named.ends_with("\\\"");
        }
        named
    }

    fn name(&self, id: u32) -> &str {
        let lane = self.head.nodes.iter().find(|lane| lane.id == id);
        lane.map_or("a node", |lane| &lane.name)
    }
}
