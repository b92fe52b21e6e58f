//! The cases of one implementation of the lab.

use super::lab::{
    Batch, Flush, Index, LeaderEpoch, Log, LogConfig, Offset, Record, ReplicaConfig, next_batch,
};
use crate::compare::{Cases, cycle, workload};
use node::driver::{self, Files, Input, Moment, Output};
use node::{Addr, Ctx, LocalTime, Node, OpId, WallTime};
use rand::RngExt;
use rand_distr::{Alphanumeric, Distribution};
use std::hint::black_box;

/// The numbers of records in a batch.
const BATCHES: [usize; 4] = [1, 10, 50, 200];
const RECORD_BYTES: usize = 200;
/// A log is replaced by an empty one at this size, so that the benchmark needs little memory.
const LOG_BYTES: usize = 16 << 20;

fn batch(records: usize) -> Batch {
    let mut letters = Alphanumeric.sample_iter(workload(1)).map(char::from);
    let record = |_| Record::of(&letters.by_ref().take(RECORD_BYTES).collect::<String>());
    Batch::of(&(0..records).map(record).collect::<Vec<_>>())
}

pub fn add(cases: &mut Cases) {
    for records in BATCHES {
        cases.add("check a batch", records, move || {
            let batch = batch(records);
            move || next_batch(black_box(batch.bytes()))
        });
        cases.add("append a batch", records, move || append(batch(records)));
    }
    for entries in [16, 256, 4_096, 262_144] {
        cases.add("index lookup", entries, move || {
            // As in a segment with one entry for every 4 KiB, which are 20 records.
            let entry = |number: u64| (Offset(20 * number), 4_096 * number);
            let index = Index {
                entries: (1..=entries).map(entry).collect(),
            };
            let mut random = workload(1);
            let offset = |_| Offset(random.random_range(0..20 * entries));
            let mut next = cycle((0..1 << 16).map(offset).collect());
            move || index.locate(next())
        });
    }
}

/// An operation that gives the batch its place and appends it.
fn append(batch: Batch) -> impl FnMut() {
    let mut log = ReplicaConfig::of_stage(1, None).log;
    (log.flush, log.shown) = (Flush::Written, false);
    let (mut files, mut out) = (Files::default(), Output::default());
    let (length, config) = (batch.bytes().len(), (log, batch));
    let at = Moment {
        me: Addr(1),
        now: LocalTime::default(),
        wall: WallTime::from_unix_micros(0),
    };
    let (mut node, mut written) = (Appender(Log::new(Offset(0))), 0);
    move || {
        written += length;
        if written > LOG_BYTES {
            (files, written) = (Files::default(), 0);
            node = driver::boot(at, &config, &mut files, &mut out);
        }
        driver::step(
            &mut node,
            at,
            &config,
            &mut files,
            Input::Timer(()),
            &mut out,
        );
        out.effects.clear();
    }
}

/// A log needs a node's context to write its files. This node appends the batch of its configuration whenever its timer fires.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Appender(Log);

impl Node for Appender {
    type Config = (LogConfig, Batch);
    type Msg = ();
    type Timer = ();
    type Op = ();
    type Ret = ();
    type View = ();

    fn boot(_: &mut Ctx<'_, Self>) -> Self {
        Appender(Log::new(Offset(0)))
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, (): ()) {
        let (config, batch) = cx.cfg();
        let placed = batch.placed(self.0.end(), LeaderEpoch::default());
        self.0.append(cx, config, placed);
    }

    fn on_message(&mut self, _: &mut Ctx<'_, Self>, _: Addr, (): ()) {}
    fn on_op(&mut self, _: &mut Ctx<'_, Self>, _: OpId, (): ()) {}
    fn view(&self, _: LocalTime) {}
}
