//! [`Steps`]: a recorded run as handlers and faults, with the messages that connect them.

use crate::small::{Map, Set};
use crate::trace::{Event, Kind};
use crate::world::lines::Line;
use std::ops::Range;

/// A handler that writes nothing is periodic if the run has more than this number of its kind.
const PERIODIC: usize = 8;

/// The indices of one message's lines.
#[derive(Clone, Copy, Default)]
struct Message {
    sent: usize,
    /// If it is the network's copy.
    copied: Option<usize>,
    received: Option<usize>,
    lost: Option<usize>,
    /// Whether a fault of this one message has lost, delayed or copied it. A cut link is another fault.
    is_struck: bool,
}

/// A step is one handler or one fault. Steps are numbered in the order in which they happened.
pub(super) struct Steps<'l> {
    lines: &'l [Line],
    steps: Vec<Range<usize>>,
    /// The step of each line.
    step_of: Vec<usize>,
    messages: Map<u64, Message>,
    /// The line at which each call was made.
    calls: Map<u64, usize>,
    /// For each step, how many steps of its kind there are.
    frequency: Vec<usize>,
}

impl<'l> Steps<'l> {
    pub(super) fn of(lines: &'l [Line], longest_delay: u64) -> Self {
        let (mut steps, mut step_of) = (Vec::new(), Vec::new());
        for group in lines.chunk_by(|a, b| a.group == b.group) {
            let start = step_of.len();
            step_of.resize(start + group.len(), steps.len());
            steps.push(start..step_of.len());
        }
        let calls = lines
            .iter()
            .enumerate()
            .filter(|(_, line)| line.event.k == Kind::Op);
        let mut all = Steps {
            lines,
            steps,
            step_of,
            messages: messages(lines, longest_delay),
            calls: calls
                .filter_map(|(place, line)| Some((line.event.id?, place)))
                .collect(),
            frequency: Vec::new(),
        };
        let kinds: Vec<String> = (0..all.steps.len()).map(|step| all.kind(step)).collect();
        let mut counts: Map<&str, usize> = Map::new();
        kinds
            .iter()
            .for_each(|kind| *counts.entry(kind).or_default() += 1);
        all.frequency = kinds.iter().map(|kind| counts[&kind.as_str()]).collect();
        all
    }

    fn events(&self, step: usize) -> impl Iterator<Item = &'l Event> + use<'l> {
        self.lines[self.steps[step].clone()]
            .iter()
            .map(|line| &line.event)
    }

    fn head(&self, step: usize) -> &'l Event {
        &self.lines[self.steps[step].start].event
    }

    fn message(&self, event: &Event) -> Option<&Message> {
        let is_message = matches!(event.k, Kind::Send | Kind::Recv | Kind::Dup);
        self.messages.get(&event.id.filter(|_| is_message)?)
    }

    /// What a step received and did, by the first word of each event.
    fn kind(&self, step: usize) -> String {
        let events = self
            .events(step)
            .filter(|event| !matches!(event.k, Kind::Drop | Kind::Dup | Kind::Note | Kind::Sync));
        let word = |event: &'l Event| {
            let sent = self
                .message(event)
                .map(|message| &self.lines[message.sent].event);
            let text = &sent.unwrap_or(event).m;
            let words = text
                .split(|letter: char| !letter.is_alphabetic())
                .filter(|word| !word.is_empty());
            let mut variants = words.filter(|word| word.starts_with(char::is_uppercase));
            format!("{:?} {:?} {:?}", event.k, variants.next(), variants.next())
        };
        let words: Set<String> = events.map(word).collect();
        words.into_iter().collect()
    }

    pub(super) fn writes(&self, step: usize) -> bool {
        self.events(step).any(|event| event.k == Kind::Write)
    }

    fn is_periodic(&self, step: usize) -> bool {
        self.frequency[step] > PERIODIC && !self.writes(step)
    }

    /// The step in which a call was made (`Kind::Op`) or answered (`Kind::Ret`).
    pub(super) fn of_call(&self, kind: Kind, id: u64) -> Option<usize> {
        let is_it = |line: &Line| line.event.k == kind && line.event.id == Some(id);
        Some(self.step_of[self.lines.iter().rposition(is_it)?])
    }

    /// The last step, if it happened at this time.
    pub(super) fn last_at(&self, time: u64) -> Option<usize> {
        let last = self.steps.len().checked_sub(1)?;
        (self.head(last).t == time).then_some(last)
    }

    /// The faults of machines and links, with their ends. A node's first start counts if it restarts later.
    pub(super) fn faults(&self) -> Vec<usize> {
        let all = 0..self.steps.len();
        let restarts = all
            .clone()
            .map(|step| self.head(step))
            .filter(|head| head.k == Kind::Up && head.t > 0);
        let restarted: Set<u32> = restarts.map(|head| head.n).collect();
        let is_fault = |step: &usize| match self.head(*step).k {
            Kind::Crash | Kind::Pause | Kind::Resume | Kind::Part | Kind::Heal | Kind::Clock => {
                true
            }
            Kind::Up => restarted.contains(&self.head(*step).n),
            _ => false,
        };
        all.filter(is_fault).collect()
    }

    /// The step that sent the message which `step` handles, then the step before that one, and so on.
    pub(super) fn causes(&self, step: usize) -> impl Iterator<Item = usize> {
        let cause = |step: &usize| {
            let head = Some(self.head(*step)).filter(|head| head.k == Kind::Recv)?;
            Some(self.step_of[self.message(head)?.sent])
        };
        std::iter::successors(cause(&step), cause)
    }

    /// The last two steps before `step` in which its node stored something after a message, each with the step that sent this
    /// message. A wrong answer often comes from state that another node has handed over.
    pub(super) fn sources(&self, step: usize) -> Vec<usize> {
        let node = self.head(step).n;
        let stores = |earlier: &usize| {
            let head = self.head(*earlier);
            head.n == node && head.k == Kind::Recv && self.writes(*earlier)
        };
        let last = (0..step).rev().filter(stores).take(2);
        last.flat_map(|step| [Some(step), self.causes(step).next()])
            .flatten()
            .collect()
    }

    /// The steps that handle the messages of `step`, then those that handle their messages, up to `depth` messages away.
    pub(super) fn effects(&self, step: usize, depth: usize) -> Vec<usize> {
        let (mut all, mut front) = (Vec::new(), vec![step]);
        for _ in 0..depth {
            let sent = front
                .iter()
                .flat_map(|step| self.events(*step))
                .filter(|event| event.k == Kind::Send);
            let received = sent.filter_map(|event| self.message(event)?.received);
            front = received
                .map(|place| self.step_of[place])
                .take(PERIODIC)
                .collect();
            all.extend(&front);
        }
        all
    }

    /// The steps around each struck message; each node's last write before its crash; its first steps after a restart or a pause.
    pub(super) fn near_faults(&self) -> Vec<usize> {
        let mut near = Vec::new();
        for message in self
            .messages
            .values()
            .rev()
            .filter(|message| message.is_struck)
        {
            near.push(self.step_of[message.received.unwrap_or(message.sent)]);
        }
        for fault in self.faults().into_iter().rev() {
            let head = self.head(fault);
            let is_own = |step: &usize| self.head(*step).n == head.n;
            match head.k {
                Kind::Crash => near.extend(
                    (0..fault)
                        .rev()
                        .filter(is_own)
                        .find(|step| self.writes(*step)),
                ),
                Kind::Up | Kind::Resume if head.t > 0 => {
                    let later = (fault + 1..self.steps.len()).filter(is_own);
                    near.extend(later.filter(|step| !self.is_periodic(*step)).take(1));
                }
                _ => {}
            }
        }
        near
    }

    /// The steps with a causal path to one of `ends` that are not periodic: the rarest kinds first, and of one kind the latest.
    pub(super) fn rarest_before(&self, ends: &[usize]) -> Vec<usize> {
        let mut needed: Set<usize> = ends.iter().copied().collect();
        let (mut nodes, mut past) = (Set::new(), Vec::new());
        for step in (0..self.steps.len()).rev() {
            if needed.contains(&step) || nodes.contains(&self.head(step).n) {
                nodes.insert(self.head(step).n);
                needed.extend(self.causes(step).next());
                past.push(step);
            }
        }
        past.retain(|step| !self.is_periodic(*step) && self.steps[*step].len() > 1);
        // The sort is stable, and the latest step comes first already.
        crate::sort::by_key(&mut past, |step| self.frequency[*step].ilog2().into());
        past
    }

    /// The indices of the lines that show these steps. A message is shown if its receipt is, or if it was lost.
    pub(super) fn lines(&self, steps: &Set<usize>) -> Set<usize> {
        let mut shown = Set::new();
        for place in steps.iter().flat_map(|step| self.steps[*step].clone()) {
            let event = &self.lines[place].event;
            match (event.k, self.message(event)) {
                (Kind::Recv, Some(message)) => {
                    shown.extend([message.sent, place].into_iter().chain(message.copied))
                }
                (
                    Kind::Send,
                    Some(Message {
                        lost: Some(lost), ..
                    }),
                ) => shown.extend([place, *lost]),
                (Kind::Send | Kind::Drop | Kind::Dup, _) => {}
                (Kind::Ret, _) => {
                    let asked = event.id.and_then(|id| self.calls.get(&id));
                    shown.extend(asked.copied().into_iter().chain([place]));
                }
                _ => _ = shown.insert(place),
            }
        }
        shown
    }
}

fn messages(lines: &[Line], longest_delay: u64) -> Map<u64, Message> {
    let mut messages: Map<u64, Message> = Map::new();
    let (mut cut, mut resumed) = (Set::new(), None);
    for (place, Line { event, .. }) in lines.iter().enumerate() {
        let id = event.id.unwrap_or_default();
        let known = messages.get(&event.of.unwrap_or(id)).copied();
        let sent = known.map(|message| &lines[message.sent].event);
        match (event.k, known.zip(sent)) {
            (Kind::Part, _) => _ = cut.insert((event.n, event.to)),
            (Kind::Heal, _) => _ = cut.remove(&(event.n, event.to)),
            (Kind::Resume, _) => resumed = Some((event.n, event.t)),
            (Kind::Send, _) => {
                _ = messages.insert(
                    id,
                    Message {
                        sent: place,
                        ..Message::default()
                    },
                )
            }
            (Kind::Dup, Some((message, _))) => {
                messages.insert(
                    id,
                    Message {
                        copied: Some(place),
                        is_struck: true,
                        ..message
                    },
                );
            }
            (Kind::Recv, Some((message, sent))) => {
                let is_late =
                    event.t - sent.t > longest_delay && resumed != Some((event.n, event.t));
                let is_struck = message.is_struck || is_late;
                messages.insert(
                    id,
                    Message {
                        received: Some(place),
                        is_struck,
                        ..message
                    },
                );
            }
            (Kind::Drop, Some((message, sent))) => {
                let is_struck = event.t == sent.t && !cut.contains(&(sent.n, sent.to));
                messages.insert(
                    id,
                    Message {
                        lost: Some(place),
                        is_struck,
                        ..message
                    },
                );
            }
            _ => {}
        }
    }
    messages
}
