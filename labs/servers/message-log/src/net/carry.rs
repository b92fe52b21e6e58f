//! The task that passes messages between the local replicas and the broker, which owns the
//! connections to the rest of the cluster. It applies backpressure, so that a lagging follower or a
//! hung disk can't fill our memory.

use super::fetches::Fetches;
use crate::broker::{Ask, Broker};
use crate::logs::{Logs, Outgoing};
use dist_message_log::Msg;
use node::shell::Shell;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::time::timeout;

/// After forwarding this much, we pause to let the connections send it.
const MAX_BURST_BYTES: usize = 4 << 20;
/// What we count for each message, in addition to its records.
const MESSAGE_OVERHEAD_BYTES: usize = 1 << 10;
/// How long messages wait for a broker whose disk doesn't respond.
const STALE_AFTER: Duration = Duration::from_secs(3);

type Messages = UnboundedReceiver<Outgoing>;

/// Forwards the replicas' messages to the broker, and followers' fetches to the replicas.
///
/// A follower that's far behind fetches all of its partitions at once, and the responses might not
/// fit in memory together. We therefore only serve more fetches once the earlier responses have
/// reached the connection's queue, which is bounded.
pub(super) async fn carry(
    mut outgoing: Messages,
    fetches: Rc<Fetches>,
    logs: Logs,
    broker: Shell<Broker>,
) {
    // An error means that the broker has stopped, in which case the process is about to exit.
    let forward = |(partition, to, msg): Outgoing| drop(broker.ask(Ask::Tell(partition, to, msg)));
    let mut unsent_bytes = 0;
    loop {
        tokio::select! {
            biased;
            Some((partition, to, msg)) = outgoing.recv() => {
                unsent_bytes += MESSAGE_OVERHEAD_BYTES;
                if let Msg::Fetched(response) = &msg {
                    unsent_bytes += fetches.record_response(&partition, to, response);
                }
                forward((partition, to, msg));
            }
            ((partition, from), fetch) = fetches.next() => {
                logs.deliver(&partition, from, Msg::Fetch(fetch));
            }
        }

        if unsent_bytes > MAX_BURST_BYTES {
            // The broker responds in order, so this call returns once it has sent the earlier
            // messages.
            drop_stale_until(broker.call(Ask::State), &mut outgoing, forward).await;
            tokio::task::yield_now().await;
            unsent_bytes = 0;
        }
    }
}

/// Waits for `done`, and empties `outgoing` every [`STALE_AFTER`] so that the replicas' retries
/// don't pile up. A report of lost records is the only message that isn't retried, so it's passed
/// to `keep`.
async fn drop_stale_until(done: impl Future, outgoing: &mut Messages, keep: impl Fn(Outgoing)) {
    let mut done = pin!(done);
    while timeout(STALE_AFTER, &mut done).await.is_err() {
        while let Ok(message) = outgoing.try_recv() {
            if matches!(message, (_, _, Msg::Register { .. })) {
                keep(message);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dist_message_log::{Fetch, LeaderEpoch, Offset, TopicPartition};
    use node::Addr;
    use std::cell::RefCell;
    use tokio::time::sleep;

    #[tokio::test(start_paused = true)]
    async fn only_reports_of_lost_records_outlast_a_hung_disk() {
        let fetch = Msg::Fetch(Fetch {
            leader_epoch: LeaderEpoch::default(),
            offset: Offset(0),
            high_watermark: Offset(0),
        });
        let report = Msg::Register {
            life: 1,
            clean: false,
        };
        let (sender, mut outgoing) = tokio::sync::mpsc::unbounded_channel();
        for msg in [fetch.clone(), report.clone(), fetch] {
            let partition = TopicPartition::new("orders", 0);
            sender.send((partition, Addr(2), msg)).unwrap();
        }
        let kept = RefCell::new(Vec::new());
        let keep = |(_, _, msg): Outgoing| kept.borrow_mut().push(msg);

        drop_stale_until(sleep(STALE_AFTER / 2), &mut outgoing, keep).await;
        assert_eq!(outgoing.len(), 3, "a slow disk loses nothing");

        drop_stale_until(sleep(2 * STALE_AFTER), &mut outgoing, keep).await;
        assert_eq!((outgoing.len(), kept.take()), (0, vec![report]));
    }
}
