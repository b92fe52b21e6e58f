//! The [`Node`] trait, and the types that appear in its methods.

use crate::{Ctx, LocalTime};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::hash::Hash;

/// The traits that operations, responses and timers need. Any type that has them implements `Plain`
/// automatically.
pub trait Plain: Clone + Ord + Hash + fmt::Debug + Send + 'static {}
impl<T: Clone + Ord + Hash + fmt::Debug + Send + 'static> Plain for T {}

/// The traits that messages need: [`Plain`], plus serialization so that they can go over a network.
pub trait Data: Plain + Serialize + DeserializeOwned {}
impl<T: Plain + Serialize + DeserializeOwned> Data for T {}

/// The largest encoded message that a real server accepts by default, which is 16 MiB.
pub const MAX_MESSAGE_BYTES: usize = 16 << 20;

/// A node's address. The driver maps this number to a socket, or to a simulated node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Addr(pub u32);

impl fmt::Debug for Addr {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}
impl fmt::Display for Addr {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

/// Identifies one operation that a client requested.
///
/// You can't serialize an `OpId`, because it must not survive a restart. By then, nobody is waiting
/// for the response.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct OpId {
    inner: bool,
    number: u64,
}

impl OpId {
    /// Creates the ID of an operation that an outer node passes to a node that it embeds (see
    /// [`crate::Role`]). It never equals an external ID.
    pub const fn inner(number: u64) -> Self {
        OpId {
            inner: true,
            number,
        }
    }

    /// Creates the ID of a client's operation. Only drivers should call this.
    pub const fn external(number: u64) -> Self {
        OpId {
            inner: false,
            number,
        }
    }

    /// Returns the number that the driver or the outer node chose.
    pub const fn number(self) -> u64 {
        self.number
    }
}

/// What a node does after a `sync` that failed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AfterFailedSync {
    /// Stop the node. This is the only safe choice: after a failed fsync, the kernel may have
    /// dropped the dirty pages, so a second fsync can report success for data that's gone.
    Stop,
    /// Sync again and trust the result. This is a bug, and it's only here so that you can watch the
    /// tests catch it.
    Retry,
}

/// One process in a distributed system, written as a deterministic state machine.
///
/// Each call to a handler is one atomic step. A handler doesn't do any I/O itself. It asks [`Ctx`]
/// for *effects*, such as sending a message, which happen after it returns. They run in the order
/// requested, after the effects of earlier handlers, and the node can crash between any two of
/// them.
///
/// The simulator tries out events on clones of a node. A clone therefore has to behave like the
/// original, and must not share mutable state with it, such as an `Arc<Mutex<_>>`. The simulator's
/// search uses `Eq` to find out whether an old message would change the node.
pub trait Node: Clone + Eq + Hash + Send + 'static {
    /// Settings that never change and aren't part of the node's state. Read them with [`Ctx::cfg`].
    type Config: Send + Sync + 'static;
    /// The messages that nodes send each other.
    type Msg: Data;
    /// Identifies a timer. Setting a timer that's already pending replaces it.
    type Timer: Plain;
    /// The operations that a client can request.
    type Op: Plain;
    /// The responses to those operations.
    type Ret: Plain;
    /// The part of the node's state that checkers, traces and diagrams can see.
    type View: Clone + Eq + Hash + fmt::Debug + Serialize;

    /// Creates the node, both on its first start and after every crash. This is where you recover
    /// state from the disk and set the first timers.
    fn boot(cx: &mut Ctx<'_, Self>) -> Self;

    /// Handles a message from the node at `from`.
    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Self::Msg);

    /// Handles a timer that fired. It won't fire again unless you set it again.
    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Self::Timer);

    /// Handles a client's operation. Respond with [`Ctx::ret`], either now or in a later handler.
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Self::Op);

    /// Called when the client that requested an operation stops waiting for the response. That can
    /// happen after you responded, if the client never read the response.
    fn on_cancel(&mut self, _cx: &mut Ctx<'_, Self>, _id: OpId) {}

    /// Decides what happens when the disk fails to sync a file. The tokio driver doesn't call this,
    /// and always stops the node.
    fn on_sync_failed(&mut self, _file: &str) -> AfterFailedSync {
        AfterFailedSync::Stop
    }

    /// Returns the node's visible state at the time `now`, which matters for things that expire,
    /// such as leases.
    fn view(&self, now: LocalTime) -> Self::View;
}
