//! Steps for scripted tests with a consumer group.

use super::{COORDINATOR, produce};
use dist_message_log::{Cast, GroupView, Op, Ret, View};
use node::{Addr, OpId};
use sim::{Script, ms};

/// A record that an application received, as (member, partition, offset).
pub type Got = (Addr, u32, u64);

/// Appends `records` records to the partition of this broker.
pub fn fill(w: &mut Script<Cast>, broker: Addr, records: usize) {
    for n in 0..records {
        w.op(broker, produce(&format!("order {n}")));
    }
    w.run_for(ms(10));
}

/// Polls `members` until they've returned at least `wanted` records in total, which leaves their
/// applications working on the last ones. If that takes too many polls, returns what it has.
pub fn consume(w: &mut Script<Cast>, members: &[Addr], wanted: usize) -> Vec<Got> {
    let mut open: Vec<(Addr, OpId)> = members.iter().map(|m| (*m, w.op(*m, Op::Poll))).collect();
    let mut all = Vec::new();
    // A poll that finds nothing takes 100 ms.
    for _ in 0..60 * members.len() {
        w.run_until(ms(200), |w| open.iter().any(|(_, id)| w.answer(*id).is_some()));
        for (member, id) in &mut open {
            let Some(Ret::Polled(records)) = w.answer(*id) else { continue };
            all.extend(records.iter().map(|r| (*member, r.partition.partition, r.offset.0)));
            if all.len() >= wanted {
                return all;
            }
            *id = w.op(*member, Op::Poll);
        }
    }
    all
}

/// Returns each record's partition and offset, sorted.
pub fn records(got: &[Got]) -> Vec<(u32, u64)> {
    let mut records: Vec<_> =
        got.iter().map(|(_, partition, offset)| (*partition, *offset)).collect();
    records.sort_unstable();
    records
}

/// Returns the coordinator's view of the group.
pub fn group(w: &Script<Cast>) -> GroupView {
    match w.view(COORDINATOR) {
        Some(View::Group(group)) => group,
        other => panic!("{COORDINATOR} shows {other:?}, but should show a group"),
    }
}

/// The committed offset of a partition.
pub fn committed(w: &Script<Cast>, partition: u32) -> u64 {
    let offsets = group(w).offsets;
    let found = offsets.into_iter().find(|(p, _)| p.partition == partition);
    found.map_or(0, |(_, offset)| offset.0)
}

/// The partitions that a member owns.
pub fn owned(w: &Script<Cast>, member: Addr) -> Vec<u32> {
    match w.view(member) {
        Some(View::Member(view)) => view.assigned.iter().map(|p| p.partition).collect(),
        other => panic!("{member} shows {other:?}, but should show a member"),
    }
}
