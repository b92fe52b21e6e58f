//! [`Asked`]: the answer of a partition, at once or later.

use super::Logs;
use dist_message_log::{Refusal, Reply, Ret, TopicPartition};
use node::OpId;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use tokio::sync::oneshot;

/// An operation of a replica, and where its answer arrives.
pub(super) type PendingOp = (OpId, oneshot::Receiver<Ret>);

/// A request to a partition. Dropping it cancels it.
pub struct Asked {
    pub(super) logs: Logs,
    pub(super) partition: TopicPartition,
    /// `None` if there is no such partition here, or after the answer.
    pub(super) pending: Option<PendingOp>,
}

/// `None` if there is no such partition here, or no longer, or if the server is about to stop.
impl Future for Asked {
    type Output = Option<Reply>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let Some((_, receiver)) = &mut self.pending else {
            return Poll::Ready(None);
        };

        // An answer that is there is taken, however many the task has taken in this turn.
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
