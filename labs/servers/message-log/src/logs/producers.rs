//! Kafka's rules for idempotent producers, where they differ from those of the lab.

use super::hosted::Hosted;
use super::settings::PRODUCER_EXPIRY;
use dist_message_log::{Batch, Offset, Replica, Segment, Sequence, Verdict};
use node::{LocalTime, Node};

/// Whether the replica may be given a producer's batch. Producers below `first_new` can have written to a log that is gone.
///
/// The lab's producer repeats a batch exactly as it was, but a real one can use the numbers again for other records. So a
/// duplicate is acknowledged only if it has the numbers of a batch in the table.
pub(super) fn admit(replica: &mut Replica, now: LocalTime, batch: &Batch, first_new: u64) -> bool {
    let (Some(stamp), records) = (batch.stamp(), batch.record_count()) else {
        return true;
    };
    let producers = replica.log().producers();
    let Some(state) = producers.table.get(&stamp.id) else {
        if stamp.id.0 < first_new && stamp.sequence != Sequence(0) {
            replica.forget_producers(Offset(0));
        }
        return true;
    };
    let mut known = state.batches.iter();
    let is_exact_retry =
        known.any(|known| (known.sequence, known.records) == (stamp.sequence, records));
    // A replica that does not lead refuses the batch for that reason.
    is_exact_retry
        || !matches!(producers.check(stamp, records), Verdict::Duplicate(_))
        || !replica.view(now).leads
}

/// Forgets the producers that have written to no new segment. A restart finds the same ones.
pub(super) fn forget_expired(hosted: &mut Hosted) {
    let (Some(replica), files) = (&mut hosted.replica, &hosted.files) else {
        return;
    };
    let is_expired = |segment: &Segment| files.unchanged_for(&segment.file()) > PRODUCER_EXPIRY;
    let sealed = replica.log().segments().split_last();
    let old = sealed.and_then(|(_, sealed)| sealed[..sealed.partition_point(is_expired)].last());
    if let Some(end) = old.map(|segment| segment.end) {
        replica.forget_producers(end);
    }
}
