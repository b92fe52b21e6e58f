//! Types for embedding one node in another, such as a replicated log inside a lock service.

use crate::{Node, OpId};

/// Describes how the outer node `O` embeds the inner node `I`. Pass it to
/// [`Ctx::scope`](crate::Ctx::scope) to run one of the inner node's handlers.
///
/// ```ignore
/// const RAFT: Role<Self, Raft> =
///     Role { dir: "raft/", cfg: |c| &c.raft, msg: Msg::Raft, timer: Timer::Raft };
/// ```
pub struct Role<O: Node, I: Node> {
    /// The prefix for the inner node's file names. End it with `/`, or leave it empty.
    pub dir: &'static str,
    /// Extracts the inner node's configuration from the outer node's.
    pub cfg: fn(&O::Config) -> &I::Config,
    /// Wraps an inner message.
    pub msg: fn(I::Msg) -> O::Msg,
    /// Wraps an inner timer.
    pub timer: fn(I::Timer) -> O::Timer,
}

impl<O: Node, I: Node> Clone for Role<O, I> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<O: Node, I: Node> Copy for Role<O, I> {}

/// A response from an inner node, which the outer node has to handle.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Answer<R> {
    /// The operation, usually an [`OpId::inner`].
    pub id: OpId,
    /// The response.
    pub ret: R,
    /// False if more responses to `id` may follow. See [`crate::Ctx::ret_more`].
    pub last: bool,
}
