//! A queue of followers' fetches that drops duplicates.
//!
//! A follower repeats its fetch until the response arrives. Serving every copy would read and send
//! the same records again, just when the disk or the network is already behind.

use dist_message_log::{Fetch, Fetched, LeaderEpoch, Offset, TopicPartition};
use node::Addr;
use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::Instant;

/// The time that we give a follower to receive each MiB of a response.
const TRANSFER_TIME_PER_MIB: Duration = Duration::from_millis(250);

/// A partition and one of its followers.
type Follower = (TopicPartition, Addr);

/// Holds at most one fetch for each follower of each partition.
#[derive(Default)]
pub(super) struct Fetches {
    /// The followers in `latest`, in the order that we'll serve them.
    order: RefCell<VecDeque<Follower>>,
    latest: RefCell<BTreeMap<Follower, Fetch>>,
    /// The large responses that are probably still on their way.
    sent: RefCell<BTreeMap<Follower, SentResponse>>,
    arrived: Notify,
}

struct SentResponse {
    leader_epoch: LeaderEpoch,
    /// The offset after the response's last record.
    end: Offset,
    /// When we assume that the response was lost, and serve a retry.
    expires: Instant,
}

impl Fetches {
    /// Queues a fetch. If the follower already has one waiting, the new one takes its place.
    pub fn push(&self, follower: Follower, fetch: Fetch) {
        let replaced = self.latest.borrow_mut().insert(follower.clone(), fetch);
        if replaced.is_none() {
            self.order.borrow_mut().push_back(follower);
            self.arrived.notify_one();
        }
    }

    /// Waits for the next fetch to serve. It's safe to cancel.
    pub async fn next(&self) -> (Follower, Fetch) {
        loop {
            let first = self.order.borrow_mut().pop_front();
            let Some(follower) = first else {
                self.arrived.notified().await;
                continue;
            };
            let fetch = self.latest.borrow_mut().remove(&follower);
            if let Some(fetch) = fetch.filter(|fetch| !self.is_response_in_flight(&follower, fetch))
            {
                return (follower, fetch);
            }
        }
    }

    /// Returns the size of the records in an outgoing response. If that's at least 1 MiB, retries
    /// of its fetch are ignored for a while.
    pub fn record_response(
        &self,
        partition: &TopicPartition,
        to: Addr,
        response: &Fetched,
    ) -> usize {
        let bytes: usize = response
            .batches
            .iter()
            .map(|batch| batch.bytes().len())
            .sum();
        let mib = bytes >> 20;
        if mib > 0
            && let Some(last) = response.batches.last()
        {
            let now = Instant::now();
            let mut sent = self.sent.borrow_mut();
            sent.retain(|_, sent| now < sent.expires);
            let entry = SentResponse {
                leader_epoch: response.leader_epoch,
                end: last.next_offset(),
                expires: now + TRANSFER_TIME_PER_MIB * mib as u32,
            };
            sent.insert((partition.clone(), to), entry);
        }
        bytes
    }

    fn is_response_in_flight(&self, follower: &Follower, fetch: &Fetch) -> bool {
        self.sent.borrow().get(follower).is_some_and(|sent| {
            let is_retry = fetch.leader_epoch == sent.leader_epoch && fetch.offset < sent.end;
            is_retry && Instant::now() < sent.expires
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dist_message_log::{Batch, Record};

    fn follower(partition: u32) -> Follower {
        (TopicPartition::new("orders", partition), Addr(2))
    }

    fn fetch_at(offset: u64) -> Fetch {
        Fetch {
            leader_epoch: LeaderEpoch::default(),
            offset: Offset(offset),
            high_watermark: Offset(0),
        }
    }

    #[tokio::test]
    async fn a_new_fetch_replaces_the_same_followers_queued_one() {
        let fetches = Fetches::default();
        for (partition, offset) in [(0, 1), (0, 1), (1, 5), (0, 2)] {
            fetches.push(follower(partition), fetch_at(offset));
        }
        assert_eq!(fetches.next().await, (follower(0), fetch_at(2)));
        assert_eq!(fetches.next().await, (follower(1), fetch_at(5)));
        assert!(fetches.order.borrow().is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn retries_are_dropped_while_a_large_response_is_in_flight() {
        let fetches = Fetches::default();
        let response = Fetched {
            leader_epoch: LeaderEpoch::default(),
            batches: vec![Batch::of(&[Record::of(&"x".repeat(2 << 20))])],
            high_watermark: Offset(0),
            start: Offset(0),
        };
        fetches.record_response(&follower(0).0, Addr(2), &response);

        fetches.push(follower(0), fetch_at(0));
        fetches.push(follower(1), fetch_at(0));
        assert_eq!(fetches.next().await, (follower(1), fetch_at(0)));

        fetches.push(follower(0), fetch_at(1));
        assert_eq!(
            fetches.next().await,
            (follower(0), fetch_at(1)),
            "it has arrived"
        );

        tokio::time::advance(2 * TRANSFER_TIME_PER_MIB).await;
        fetches.push(follower(0), fetch_at(0));
        assert_eq!(fetches.next().await, (follower(0), fetch_at(0)));
    }
}
