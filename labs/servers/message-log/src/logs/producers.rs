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
    let Some(stamp) = batch.stamp() else {
        return true;
    };
    let records = batch.record_count();

    let producers = replica.log().producers();
    let Some(state) = producers.table.get(&stamp.id) else {
        if stamp.id.0 < first_new && stamp.sequence != Sequence(0) {
            replica.forget_producers(Offset(0));
        }
        return true;
    };

    let is_exact_retry = state
        .batches
        .iter()
        .any(|known| (known.sequence, known.records) == (stamp.sequence, records));
    // A replica that does not lead refuses the batch for that reason.
    is_exact_retry
        || !matches!(producers.check(stamp, records), Verdict::Duplicate(_))
        || !replica.view(now).leads
}

/// Forgets the producers that have written to no new segment. A restart finds the same ones.
pub(super) fn forget_expired(hosted: &mut Hosted) {
    let Some(replica) = &mut hosted.replica else {
        return;
    };
    let Some((_, sealed)) = replica.log().segments().split_last() else {
        return;
    };

    let is_expired =
        |segment: &Segment| hosted.files.unchanged_for(&segment.file()) > PRODUCER_EXPIRY;
    let expired = &sealed[..sealed.partition_point(is_expired)];
    if let Some(end) = expired.last().map(|segment| segment.end) {
        replica.forget_producers(end);
    }
}
