//! Kafka's rules for idempotent producers, where they differ from the lab's.

use super::hosted::Hosted;
use super::settings::PRODUCER_EXPIRY;
use dist_message_log::{Batch, Offset, Replica, Segment, Sequence, Verdict};
use node::{LocalTime, Node};

/// Returns true if `batch` may be passed to the replica, or false if it should be rejected as out
/// of order. This may mark the replica's table of producers as incomplete.
///
/// The lab's producer always retries a batch unchanged, but a real one can reuse sequence numbers
/// for other records. We therefore only acknowledge a duplicate if its first sequence number and
/// its length match a batch that we remember.
pub(super) fn admit(replica: &mut Replica, now: LocalTime, batch: &Batch, first_new: u64) -> bool {
    let Some(stamp) = batch.stamp() else {
        return true;
    };
    let records = batch.record_count();

    let producers = replica.log().producers();
    let Some(state) = producers.table.get(&stamp.id) else {
        // A producer older than `first_new` may have sent its earlier batches to a log that's gone.
        // Marking the table as incomplete lets it start at any sequence number.
        if stamp.id.0 < first_new && stamp.sequence != Sequence(0) {
            replica.forget_producers(Offset(0));
        }
        return true;
    };

    let is_exact_retry = state
        .batches
        .iter()
        .any(|known| (known.sequence, known.records) == (stamp.sequence, records));
    // If the replica isn't the leader, let it reject the batch for that reason instead.
    is_exact_retry
        || !matches!(producers.check(stamp, records), Verdict::Duplicate(_))
        || !replica.view(now).leads
}

/// Forgets the producers whose last batch is in a sealed segment older than [`PRODUCER_EXPIRY`]. A
/// restart forgets the same ones.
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
