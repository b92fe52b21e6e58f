//! Pins each phase and operation of a search's run to a fixed time, so that it can be shrunk
//! further.
//!
//! An ordinary phase reacts to the nodes: it waits for a response, or ends after a write. Removing
//! one cut would shift everything after it, and the cut would seem to matter. In a schedule, we can
//! remove a fault while all the operations and other faults stay where they are.

use super::SearchRun;
use super::node_set::NodeSet;
use super::operations::Operation;
use super::phase::Phase;
use super::planner::Activity;
use super::play::Playing;
use crate::key::{FaultKey, Tag};
use node::{Addr, Node};

/// How much we extend the last phase at a time while an operation is waiting for its client.
const WAIT_MICROS: u64 = 50_000;

/// A point between two events.
#[derive(Clone, Copy, Default)]
pub(super) struct Timestamp {
    /// True time in microseconds.
    time: u64,
    /// The number of events that have happened at this time.
    order: u32,
}

/// One entry of a schedule. Each is stored as a tagged key.
#[derive(Clone, Copy)]
pub(super) enum Entry {
    /// A phase starts, and is planned with this activity.
    Start(Phase, Activity),
    /// A client starts one of this phase's operations.
    Operation(Phase, Operation),
    /// The last phase ends.
    End,
}

impl Entry {
    fn key(self, Timestamp { time, order }: Timestamp) -> FaultKey {
        match self {
            Entry::Start(phase, activity) => {
                let active = activity.last_active.code();
                let answered = activity.last_to_answer.code();
                Tag::Start.key(phase.code(), &[order, active, answered], time)
            }
            Entry::Operation(phase, operation) => {
                let numbers = [
                    order,
                    operation.nth,
                    operation.client,
                    operation.turn,
                    operation.attempt,
                ];
                Tag::Operation.key(phase.code(), &numbers, time)
            }
            Entry::End => Tag::End.key(0, &[order], time),
        }
    }

    fn from_key(key: &FaultKey) -> Option<(Timestamp, Entry)> {
        let (tag, numbers) = Tag::parse(key)?;
        let (&order, rest) = numbers.split_first()?;
        let phase = Phase::from_code(key.a);
        let entry = match (tag, rest) {
            (Tag::Start, &[active, answered]) => {
                let activity = Activity {
                    progress: 0,
                    last_active: NodeSet::from_code(active),
                    last_to_answer: NodeSet::from_code(answered),
                };
                Entry::Start(phase, activity)
            }
            (Tag::Operation, &[nth, client, turn, attempt]) => {
                let operation = Operation {
                    nth,
                    client,
                    turn,
                    attempt,
                };
                Entry::Operation(phase, operation)
            }
            (Tag::End, []) => Entry::End,
            _ => return None,
        };
        Some((Timestamp { time: key.n, order }, entry))
    }

    /// Returns the sort key that puts entries in playing order.
    fn rank(self) -> (u32, Option<u32>) {
        match self {
            Entry::Start(phase, _) => (phase.code(), None),
            Entry::Operation(phase, operation) => (phase.code(), Some(operation.nth)),
            Entry::End => (u32::MAX, None),
        }
    }
}

/// Entries in the order in which they are played.
pub(super) struct Schedule(Vec<(Timestamp, Entry)>);

impl Schedule {
    /// Parses the entries in `keys`, dropping the operations of any phase whose start was left out.
    pub(super) fn from_keys(keys: &[FaultKey]) -> Schedule {
        let mut entries: Vec<_> = keys.iter().filter_map(Entry::from_key).collect();
        crate::sort::insertion(&mut entries, |(_, a), (_, b)| a.rank() < b.rank());
        entries.dedup_by_key(|(_, entry)| entry.rank());

        let mut current_phase = None;
        entries.retain(|(_, entry)| match entry {
            Entry::Start(phase, _) => {
                current_phase = Some(phase.code());
                true
            }
            Entry::Operation(phase, _) => current_phase == Some(phase.code()),
            Entry::End => current_phase.is_some(),
        });
        Schedule(entries)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// How a run uses a schedule.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    /// The run is searching, and doesn't record a schedule, since most such runs pass.
    Searching,
    /// The run replays entire phases, and records their schedule.
    Writing,
    /// The run follows a schedule.
    Following,
}

/// An operation whose time has come. It waits if its client is still busy.
struct DueOperation {
    phase: Phase,
    target: Addr,
    operation: Operation,
}

impl<N: Node> SearchRun<N> {
    /// Adds `entry` at the current time, if the run is recording a schedule.
    pub(super) fn record_entry(&mut self, entry: Entry) {
        if self.mode == Mode::Writing {
            let key = entry.key(self.timestamp());
            self.world.core.net.injector.schedule.push(key);
        }
    }

    /// Returns whether a planned crash, pause or cut should happen, and records its key if the mode
    /// needs it. Only a schedule can leave one out.
    pub(super) fn keep_fault(&mut self, key: &dyn Fn() -> FaultKey) -> bool {
        let injector = &mut self.world.core.net.injector;
        match self.mode {
            Mode::Searching => {}
            Mode::Writing => injector.schedule.push(key()),
            Mode::Following if injector.allows(key()) => injector.record(key()),
            Mode::Following => return false,
        }
        true
    }

    /// Boots the nodes, and plays the schedule up to its end.
    pub(super) fn follow(&mut self, schedule: &Schedule) {
        let mut playing = None;
        let mut due = Vec::new();
        if let Some((_, Entry::Start(first, _))) = schedule.0.first() {
            self.boot(*first);
        }

        for &(timestamp, entry) in &schedule.0 {
            self.play_until(timestamp, &mut playing, &mut due);
            // Record the entry even after a failure, because it determined how long the previous
            // phase lasted.
            self.world.core.net.injector.record(entry.key(timestamp));
            match (entry, &playing) {
                (Entry::Start(phase, activity), _) if self.can_begin_phase() => {
                    self.activity = activity;
                    playing = Some(self.begin_phase(phase));
                }
                (Entry::Operation(phase, operation), Some(playing)) => {
                    let is_known =
                        (operation.client as usize) < self.world.scenario().clients.len();
                    if is_known
                        && let Some(target) =
                            self.target(phase, playing.plan.targets, operation.nth)
                    {
                        due.push(DueOperation {
                            phase,
                            target,
                            operation,
                        });
                    }
                }
                _ => {}
            }
        }

        // Don't drop an operation just because its client was still busy at the end.
        while !due.is_empty() && self.can_begin_phase() {
            let soon = Timestamp {
                time: self.world.now() + WAIT_MICROS,
                order: 0,
            };
            self.play_until(soon, &mut playing, &mut due);
        }
    }

    /// Runs until `end`, starting each operation in `due` as soon as its client is idle.
    fn play_until(
        &mut self,
        end: Timestamp,
        playing: &mut Option<Playing>,
        due: &mut Vec<DueOperation>,
    ) {
        let until = end.time.min(self.world.horizon());
        while !self.world.failed() {
            let before = self.totals();
            let now = self.timestamp();
            let is_ready = |waiting: &DueOperation| self.world.is_idle(waiting.operation.client);
            if let Some(ready) = due.iter().position(is_ready) {
                let DueOperation {
                    phase,
                    target,
                    operation,
                } = due.remove(ready);
                self.world.skip_to_turn(operation.client, operation.turn);
                if let Some(ask) = self.request(phase, target, operation) {
                    self.world.prompt(operation.client, ask);
                }
            } else if (now.time, now.order) >= (until, end.order) {
                return;
            } else if !self.world.advance(until) {
                return self.world.skip_to(until);
            }
            if let Some(playing) = playing {
                self.after_step(playing, before);
            }
        }
    }

    fn timestamp(&self) -> Timestamp {
        Timestamp {
            time: self.world.now(),
            order: self.world.events_now(),
        }
    }
}
