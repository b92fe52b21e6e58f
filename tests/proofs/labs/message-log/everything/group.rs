//! The programs of a group receive every record, and a confirmed commit counts.

use super::{is_stopped, partition_of};
use crate::support::COORDINATOR;
use dist_message_log::{Cast, GroupView, Msg, Offset, Op, Refusal, Reply, Ret, View};
use node::Addr;
use sim::internal::{Map, Set};
use sim::{Checker, Event, Step, Violation};

/// A partition, and an offset in it.
type Place = (u32, Offset);

/// Counts the records of a poll as processed when the program polls again or commits.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct Consumption {
    /// What each program has received, and not processed yet.
    in_hand: Map<Addr, Vec<Place>>,
    /// What each program has finished with its last operation.
    finished: Map<Addr, Vec<Place>>,
    processed: Set<Place>,
    /// The records whose commit was confirmed to a program.
    confirmed: Set<Place>,
    /// For each partition, the offset before which a broker has deleted records.
    deleted: Map<u32, Offset>,
    /// For each partition, the offset before which every record is processed or deleted.
    done: Map<u32, Offset>,
}

impl Checker<Cast> for Consumption {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let node = step.node;
        match step.event {
            Event::Ret { ret: Ret::Polled(records), .. } => {
                let places = records.iter().map(|it| (it.partition.partition, it.offset));
                self.in_hand.entry(node).or_default().extend(places);
            }
            Event::Op { op: Op::Poll | Op::Commit, .. } => {
                let finished = self.in_hand.remove(&node).unwrap_or_default();
                self.processed.extend(finished.iter().copied());
                self.finished.insert(node, finished);
            }
            Event::Ret { ret: Ret::Committed, .. } => {
                self.confirmed.extend(self.finished.remove(&node).unwrap_or_default());
            }
            // A broker shows no view during a slow sync, but it may already report a deletion.
            Event::Sent {
                msg: Msg::Reply(_, Reply::Refused(Refusal::OffsetOutOfRange { start })),
                ..
            } => self.note_deletion(node, *start),
            // The program goes down with its member.
            Event::Crash => drop(self.in_hand.remove(&node)),
            _ => {}
        }
        match step.stepped() {
            Some(View::Replica(broker)) => {
                self.note_deletion(node, broker.log_start);
                Ok(())
            }
            Some(View::Group(group)) => self.skips_nothing(group),
            _ => Ok(()),
        }
    }

    fn at_end(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let Some(View::Group(group)) = step.view(COORDINATOR) else {
            return Err(Violation::new("E-I12 Progress", "the coordinator does not run"));
        };
        for (partition, offset) in &self.confirmed {
            if !group.offsets.iter().any(|(it, next)| it.partition == *partition && next > offset) {
                let text =
                    format!("the commit of record {offset} of partition {partition} is lost");
                return Err(Violation::new("E-I6 GroupFence", text));
            }
        }
        if step.views().any(|(_, view)| is_stopped(view)) {
            return Ok(());
        }
        for (addr, view) in step.views() {
            let done = self.done_in(partition_of(addr));
            if matches!(view, View::Replica(broker) if done < broker.high_watermark) {
                let text = format!("no program has received record {done} of {addr}");
                return Err(Violation::new("E-I12 Progress", text));
            }
        }
        Ok(())
    }
}

impl Consumption {
    fn note_deletion(&mut self, broker: Addr, start: Offset) {
        let deleted = self.deleted.entry(partition_of(broker)).or_default();
        *deleted = start.max(*deleted);
    }

    fn done_in(&mut self, partition: u32) -> Offset {
        let done = self.done.entry(partition).or_default();
        *done = self.deleted.get(&partition).copied().unwrap_or_default().max(*done);
        while self.processed.contains(&(partition, *done)) {
            *done = *done + 1;
        }
        *done
    }

    fn skips_nothing(&mut self, group: &GroupView) -> Result<(), Violation> {
        for (partition, offset) in &group.offsets {
            let done = self.done_in(partition.partition);
            if done < *offset {
                let text = format!(
                    "{partition} is committed up to {offset}, but record {done} was not processed"
                );
                return Err(Violation::new("E-I7 ProcessedBeforeCommit", text));
            }
        }
        Ok(())
    }
}
