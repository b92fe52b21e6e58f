//! The faults of a random run in words. A key says little, so the words come from the events that the fault has caused.

use crate::key::{FaultKey, FaultKind};
use crate::small::Map;
use crate::trace::links::links_text;
use crate::trace::{Event, Fault, Kind, clock_text};
use crate::world::lines::Lines;
use crate::world::outages::POWER_CUT;
use std::ops::Range;

/// The most bytes of a message in the text of a fault.
const LONGEST: usize = 70;

/// The least number of losses on one link that are a series.
const SERIES: usize = 3;

/// A fault, and its place among the lines.
#[derive(Clone)]
pub(super) struct Struck {
    key: FaultKey,
    t: u64,
    /// The first event of the handler that has run last.
    handler: usize,
    /// The events that it has caused, if they are all there. Otherwise the range is empty, and they follow.
    events: Range<usize>,
}

impl Lines {
    /// A fault has caused the events `since` that index, or is about to cause its events.
    pub(super) fn fault(&mut self, key: FaultKey, t: u64, since: Option<usize>) {
        let (handler, events) = (self.first, since.unwrap_or(self.len())..self.len());
        self.faults.push(Struck {
            key,
            t,
            handler,
            events,
        });
    }

    /// A series of losses on one link is one fault for a reader.
    pub(super) fn faults_in_words(&self) -> Vec<Fault> {
        let mut all: Vec<Fault> = Vec::new();
        // For each link with a series: its place among the faults, the words for its first loss, and the further losses.
        let mut series: Map<(u32, u32), (usize, String, u64)> = Map::new();
        for struck in &self.faults {
            let (key, t) = (struck.key.to_string(), struck.t);
            let is_copy = matches!(struck.key.kind, FaultKind::Duplicate | FaultKind::Echo);
            let message = match struck.key.kind {
                FaultKind::Drop | FaultKind::Late => self.last_sent(struck),
                _ => self
                    .events(struck.events.start)
                    .find(|it| it.k == Kind::Dup)
                    .filter(|_| is_copy),
            };
            let messages: Vec<u64> = message.and_then(|it| it.id).into_iter().collect();
            let Some(text) = self.words(struck) else {
                continue;
            };
            if struck.key.kind == FaultKind::Drop {
                let link = (struck.key.a, struck.key.b);
                if let Some((place, first, more)) = series.get_mut(&link) {
                    *more += 1;
                    all[*place].messages.extend(messages);
                    all[*place].key += &format!(",{key}");
                    all[*place].text = format!(
                        "{first}, and {more} more on this link until {}",
                        clock_text(t)
                    );
                    continue;
                }
                if self
                    .faults
                    .iter()
                    .filter(|it| {
                        (it.key.kind, it.key.a, it.key.b) == (FaultKind::Drop, link.0, link.1)
                    })
                    .count()
                    >= SERIES
                {
                    series.insert(link, (all.len(), text.clone(), 0));
                }
            }
            all.push(Fault {
                key,
                t,
                text,
                messages,
            });
        }
        all
    }

    /// `None` for a scene of a search in which only the clients do something.
    fn words(&self, struck: &Struck) -> Option<String> {
        let (key, handler, events) = (struck.key, &struck.handler, &struck.events);
        let node = self.name(key.a);
        let last_sent = || self.last_sent(struck);
        let next = |kind| self.events(events.start).find(|it| it.k == kind);
        Some(match key.kind {
            FaultKind::Drop => format!("the network loses {}", self.message(last_sent()?)),
            FaultKind::Duplicate => format!("the network copies {}", self.message(last_sent()?)),
            FaultKind::Late => {
                let sent = last_sent()?;
                let arrival = self
                    .events(events.start)
                    .find(|it| it.k == Kind::Recv && it.id == sent.id);
                let by = arrival.map(|it| format!(" for {}", clock_text(it.t - sent.t)));
                format!(
                    "the network delays {}{}",
                    self.message(sent),
                    by.unwrap_or_default()
                )
            }
            FaultKind::Echo => {
                let sent = self.sent_as(next(Kind::Dup)?.of)?;
                format!(
                    "the old {}, sent at {}, arrives",
                    self.message(sent),
                    clock_text(sent.t)
                )
            }
            FaultKind::CrashInHandler | FaultKind::PauseInHandler => {
                let what = if key.kind == FaultKind::CrashInHandler {
                    "crashes"
                } else {
                    "is paused"
                };
                let node = self.name(self.events(*handler).next()?.n);
                format!("{node} {what} between two effects of a handler")
            }
            FaultKind::Reboot => format!("{node} crashes and restarts"),
            FaultKind::Drift => format!("the clock of {node} drifts: {}", next(Kind::Clock)?.m),
            FaultKind::SlowSync => format!("a sync of {node} is slow"),
            FaultKind::BadSync => format!("a sync of {node} fails"),
            FaultKind::PostponedSyncs => {
                format!("each sync of {node} ends only when a message or an answer waits for it")
            }
            FaultKind::Cancel => format!(
                "{} will not wait for its answer",
                self.clients.get(key.a as usize)?
            ),
            _ => match self.caused(events) {
                said if !said.is_empty() => {
                    let after = match key.kind {
                        FaultKind::AfterAnswer => format!(
                            ", just after the answer to {}",
                            self.clients.get(key.a as usize)?
                        ),
                        FaultKind::AfterSync => format!(", just after a sync of {node}"),
                        _ => String::new(),
                    };
                    said.join("; ") + &after
                }
                _ if key.is_scene() => return None,
                _ => {
                    "a fault is prepared: a later handler or sync is struck, or a cut lasts longer"
                        .into()
                }
            },
        })
    }

    /// What these events have done to the machines and the links.
    fn caused(&self, events: &Range<usize>) -> Vec<String> {
        let these = || self.events(events.start).take(events.len());
        let mut said = Vec::new();
        for (kind, one, many) in [
            (Kind::Crash, "crashes", "crash"),
            (Kind::Pause, "is paused", "are paused"),
        ] {
            let mut names = Vec::new();
            for event in these().filter(|it| it.k == kind) {
                names.push(self.name(event.n));
            }
            let verb = if names.len() == 1 { one } else { many };
            said.extend((!names.is_empty()).then(|| format!("{} {verb}", names.join(", "))));
        }
        if these().any(|it| it.m == POWER_CUT) {
            said = vec![format!("the power fails: {}", said.concat())];
        }
        for event in these()
            .take(1)
            .filter(|it| matches!(it.k, Kind::Clock | Kind::Note))
        {
            said.push(format!("{}: {}", self.name(event.n), event.m));
        }
        if these().any(|it| matches!(it.k, Kind::Part | Kind::Heal)) {
            let mut links = Vec::new();
            for event in self.events(0).take(events.end) {
                let link = (event.n, event.to.unwrap_or_default());
                match event.k {
                    Kind::Part => links.push(link),
                    Kind::Heal => links.retain(|other| *other != link),
                    _ => {}
                }
            }
            said.extend((!links.is_empty()).then(|| links_text(&links, &self.head.nodes)));
        }
        said
    }

    fn last_sent(&self, struck: &Struck) -> Option<&Event> {
        let earlier = self.lines[..struck.events.start].iter();
        earlier.map(|it| &it.event).rfind(|it| it.k == Kind::Send)
    }

    fn sent_as(&self, id: Option<u64>) -> Option<&Event> {
        self.events(0).find(|it| it.k == Kind::Send && it.id == id)
    }

    fn message(&self, sent: &Event) -> String {
        let text = match sent.m.is_empty() {
            true => "a message".to_string(),
            false if sent.m.len() > LONGEST => {
                format!("{}…", &sent.m[..sent.m.floor_char_boundary(LONGEST)])
            }
            false => sent.m.clone(),
        };
        format!(
            "{text} from {} to {}",
            self.name(sent.n),
            self.name(sent.to.unwrap_or_default())
        )
    }

    fn name(&self, id: u32) -> &str {
        let lane = self.head.nodes.iter().find(|lane| lane.id == id);
        lane.map_or("a node", |lane| &lane.name)
    }
}
