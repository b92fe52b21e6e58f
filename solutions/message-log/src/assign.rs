//! Decides which member of a consumer group owns which partitions.

use crate::names::{Bytes, MemberId, TopicPartition};
use std::collections::{BTreeMap, BTreeSet};

/// **Task 6.1** (share the partitions): divides `partitions` among `members`, and returns the
/// partitions that each member owns.
///
/// - Every partition has exactly one owner.
/// - Any two members' shares differ by at most one partition. For example, three members share
///   seven partitions as 3, 2 and 2.
/// - The result has an entry for every member, even one that gets no partitions.
/// - The result depends only on *which* members and partitions there are, not on their order.
///
/// `members` isn't empty and has no duplicates.
pub fn assign(
    members: &[MemberId],
    partitions: &[TopicPartition],
) -> BTreeMap<MemberId, Vec<TopicPartition>> {
    let mut shares: BTreeMap<_, Vec<_>> = BTreeMap::new();
    // Without sorting, the same members in another order would swap partitions for no reason.
    let members: BTreeSet<_> = members.iter().cloned().collect();
    let partitions: BTreeSet<_> = partitions.iter().cloned().collect();
    for member in &members {
        shares.insert(member.clone(), Vec::new());
    }
    for (member, partition) in members.iter().cycle().zip(partitions) {
        shares.entry(member.clone()).or_default().push(partition);
    }
    shares
}

/// Encodes an assignment or a subscription as the bytes that our own members exchange. Provided
/// code.
pub fn encode(partitions: &[TopicPartition]) -> Bytes {
    Bytes::new(node::encoding::encode(partitions))
}

/// The reverse of [`encode`]. Returns an empty list if the bytes are something else. Provided code.
pub fn decode(bytes: &Bytes) -> Vec<TopicPartition> {
    node::encoding::decode(bytes.as_bytes()).unwrap_or_default()
}
