//! What producers and readers are told about the log is true, and stays true.

use super::{LONE, partition_of};
use crate::support::CONTROLLER;
use dist_message_log::{
    Batch, Cast, CastConfig, LeaderEpoch, Offset, Op, Record, ReplicaView, Reply, Request, Ret,
    View,
};
use node::{Addr, OpId};
use sim::internal::Map;
use sim::{Checker, Event, Step, Violation};

const DURABLE: &str = "E-I1 CommittedDurable";

/// A partition, and an offset in it.
type Place = (u32, Offset);

/// Collects each record that an answer or a high watermark has called committed, and compares the
/// leaders with them.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct Ledger {
    records: Map<Place, Record>,
    /// The records that were given to a producer or a broker, in the order in which they arrived
    /// there.
    sent: Vec<Sent>,
    /// For each partition, the offset before which an operator has asked to delete.
    deletable: Map<u32, Offset>,
    /// For each broker, the high watermark up to which its log is in `records`.
    copied: Map<Addr, Offset>,
    /// The last epoch of partition 0 whose leader was compared.
    compared: LeaderEpoch,
    /// For each partition, the highest answer to [`Request::Latest`].
    latest: Map<u32, (LeaderEpoch, Offset)>,
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct Sent {
    id: OpId,
    node: Addr,
    record: Record,
    /// The partition that a producer's acknowledgement has named.
    stored_in: Option<u32>,
}

fn records_of(batch: &Batch) -> impl Iterator<Item = (Offset, Record)> {
    let records = batch.records().expect("no batch is compressed");
    (batch.base_offset().0..).map(Offset).zip(records)
}

impl Checker<Cast> for Ledger {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        match step.event {
            Event::Op { id, op } => self.asked(step.node, id, op),
            Event::Ret { id, ret, .. } => self.answered(step.node, id, ret)?,
            _ => {}
        }
        let Some(View::Replica(broker)) = step.stepped() else { return Ok(()) };
        self.copy(step.node, broker)?;
        // A deposed leader need not have what its successor has committed.
        let epoch = broker.leader_epoch;
        let is_newest =
            matches!(step.view(CONTROLLER), Some(View::Controller(it)) if it.leader_epoch == epoch);
        if broker.leads && is_newest && step.node != LONE && self.compared < epoch {
            self.compared = epoch;
            self.compare(step.node, broker)?;
        }
        if step.node == LONE && matches!(step.event, Event::Boot) {
            self.compare(LONE, broker)?;
        }
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        for (addr, view) in step.views() {
            if let View::Replica(broker) = view
                && broker.leads
            {
                self.compare(addr, broker)?;
            }
        }
        for place in &step.scenario().expect("a random run").places {
            if let CastConfig::Producer(cfg) = &*place.cfg {
                let is_idempotent = cfg.idempotent.is_some();
                let keeps_order = is_idempotent || cfg.batching.in_flight == 1;
                self.find_all(place.addr, 0, is_idempotent, keeps_order)?;
                self.find_all(place.addr, 1, is_idempotent, keeps_order)?;
            }
        }
        Ok(())
    }
}

impl Ledger {
    fn asked(&mut self, node: Addr, id: OpId, op: &Op) {
        let mut send = |record| self.sent.push(Sent { id, node, record, stored_in: None });
        match op {
            Op::Send(record) => send(record.clone()),
            Op::Ask(Request::Produce { batch, .. }) => {
                records_of(batch).for_each(|(_, record)| send(record));
            }
            Op::DeleteBefore(offset) => {
                let deletable = self.deletable.entry(partition_of(node)).or_default();
                *deletable = (*offset).max(*deletable);
            }
            _ => {}
        }
    }

    fn answered(&mut self, node: Addr, id: OpId, ret: &Ret) -> Result<(), Violation> {
        match ret {
            Ret::Sent { partition, offset } => {
                let sent = self.sent_by(id);
                sent.stored_in = Some(*partition);
                let record = sent.record.clone();
                offset.map_or(Ok(()), |offset| self.note((*partition, offset), record))
            }
            Ret::NotSent(why) => {
                let text = format!("{node} has no later run, and gives a record up with {why:?}");
                Err(Violation::new("E-I12 Progress", text))
            }
            Ret::Reply(Reply::Produced { base_offset: Some(offset) }) => {
                let record = self.sent_by(id).record.clone();
                self.note((partition_of(node), *offset), record)
            }
            Ret::Reply(Reply::Records { batches, .. }) => {
                let mut records = batches.iter().flat_map(records_of);
                records.try_for_each(|(at, record)| self.note((partition_of(node), at), record))
            }
            Ret::Polled(records) => records.iter().try_for_each(|it| {
                self.note((it.partition.partition, it.offset), it.record.clone())
            }),
            Ret::Reply(Reply::Latest { leader_epoch, offset }) => {
                let latest = self.latest.entry(partition_of(node)).or_default();
                if *leader_epoch >= latest.0 && *offset < latest.1 {
                    let text = format!("the latest offset went back from {} to {offset}", latest.1);
                    return Err(Violation::new("E-I3 NoUnread", text).at([node]));
                }
                *latest = (*leader_epoch, *offset).max(*latest);
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn sent_by(&mut self, id: OpId) -> &mut Sent {
        self.sent.iter_mut().rfind(|sent| sent.id == id).expect("the operation was asked")
    }

    fn note(&mut self, place: Place, record: Record) -> Result<(), Violation> {
        let known = self.records.entry(place).or_insert(record.clone());
        if *known == record {
            return Ok(());
        }
        let text =
            format!("{:?} and {:?} are both committed at {place:?}", known.value, record.value);
        Err(Violation::new(DURABLE, text))
    }

    fn copy(&mut self, addr: Addr, broker: &ReplicaView) -> Result<(), Violation> {
        let from = self.copied.insert(addr, broker.high_watermark).unwrap_or_default();
        let news = broker.log.iter().rev().take_while(|batch| batch.base_offset() >= from);
        let committed = news.filter(|batch| batch.next_offset() <= broker.high_watermark);
        let mut records = committed.flat_map(records_of);
        records.try_for_each(|(offset, record)| self.note((partition_of(addr), offset), record))
    }

    /// A leader has every committed record that no operator has deleted, and uses no offset again.
    fn compare(&self, addr: Addr, leader: &ReplicaView) -> Result<(), Violation> {
        let partition = partition_of(addr);
        let deletable = self.deletable.get(&partition).copied().unwrap_or_default();
        let deleted = leader.log_start.min(deletable);
        let log: Map<Offset, Record> = leader.log.iter().flat_map(records_of).collect();
        let mut wanted = self.log_of(partition).filter(|(offset, _)| *offset >= deleted);
        let Some((offset, record)) = wanted.find(|(at, record)| log.get(at) != Some(record)) else {
            return Ok(());
        };
        let text =
            format!("{addr} leads without {:?}, which was committed at {offset}", record.value);
        Err(Violation::new(DURABLE, text).at([addr]))
    }

    fn log_of(&self, partition: u32) -> impl Iterator<Item = (Offset, &Record)> {
        let all = self.records.iter().filter(move |(place, _)| place.0 == partition);
        all.map(|(place, record)| (place.1, record))
    }

    /// Each record that the producer has acknowledged was in the partition: once and in order, as
    /// far as that is promised.
    fn find_all(
        &self,
        producer: Addr,
        partition: u32,
        is_idempotent: bool,
        keeps_order: bool,
    ) -> Result<(), Violation> {
        let mut copies: Map<&Record, Vec<Offset>> = Map::new();
        for (n, (offset, record)) in (0..).zip(self.log_of(partition)) {
            if offset != Offset(n) {
                // A broker shows nothing while it waits for its disk, and has deleted this record
                // before it was seen.
                return Ok(());
            }
            copies.entry(record).or_default().push(offset);
        }
        let may_forget = self.deletable.contains_key(&partition);
        let stored = |sent: &&Sent| sent.node == producer && sent.stored_in == Some(partition);
        let mut previous = None;
        for Sent { record, .. } in self.sent.iter().filter(stored) {
            let offsets = copies.get(&record).map_or(&[][..], Vec::as_slice);
            let (invariant, what) = match offsets {
                [] => ("E-I11 SendOrder", "was never stored"),
                [first, ..] if keeps_order && Some(first) < previous => {
                    ("E-I11 SendOrder", "has overtaken an earlier record")
                }
                [_, _, ..] if is_idempotent && !may_forget => ("E-I5 OnceAppend", "is there twice"),
                _ => {
                    previous = offsets.first();
                    continue;
                }
            };
            let text = format!("{producer} has acknowledged {:?}, which {what}", record.value);
            return Err(Violation::new(invariant, text).at([producer]));
        }
        Ok(())
    }
}

/// Even a broker that loses its last records never hands out the offset of a deleted record again.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct NoOffsetAgain {
    deleted: Offset,
}

impl Checker<Cast> for NoOffsetAgain {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let Some(View::Replica(broker)) = step.view(LONE) else { return Ok(()) };
        self.deleted = broker.log_start.max(self.deleted);
        if broker.log_end < self.deleted {
            let text = format!("{LONE} has deleted offset {}, and uses it next", broker.log_end);
            return Err(Violation::new("E-I8 CleanRecovery", text).at([LONE]));
        }
        Ok(())
    }
}
