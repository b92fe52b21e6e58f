//! The future that [`Logs::ask`] returns.

use super::Logs;
use dist_message_log::{Refusal, Reply, Ret, TopicPartition};
use node::OpId;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use tokio::sync::oneshot;

/// The ID of an operation on a replica, and the channel for its result.
pub(super) type PendingOp = (OpId, oneshot::Receiver<Ret>);

/// A request to a partition. Dropping it cancels the request.
///
/// It resolves to the replica's reply, or to `None` if the partition isn't on this broker, has been
/// deleted, or the server is about to stop.
pub struct Asked {
    pub(super) logs: Logs,
    pub(super) partition: TopicPartition,
    /// `None` if the partition isn't here, or once the future has resolved.
    pub(super) pending: Option<PendingOp>,
}

impl Future for Asked {
    type Output = Option<Reply>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let Some((_, receiver)) = &mut self.pending else {
            return Poll::Ready(None);
        };

        // `try_recv` ignores tokio's cooperative budget, so we get a reply that's ready no matter
        // how many this task has already taken since it last yielded.
        let ret = if receiver.is_empty() {
            ready!(Pin::new(receiver).poll(cx)).ok()
        } else {
            receiver.try_recv().ok()
        };

        self.pending = None;
        Poll::Ready(ret.map(|ret| match ret {
            Ret::Reply(reply) => reply,
            _ => Reply::Refused(Refusal::Offline),
        }))
    }
}

impl Drop for Asked {
    fn drop(&mut self) {
        if let Some((id, _)) = self.pending.take() {
            self.logs.cancel(&self.partition, id);
        }
    }
}
