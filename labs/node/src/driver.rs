//! The interface for *drivers*, the programs that run a node: the simulator, the explorer and the
//! tokio shell. You don't need this module to solve a lab.
//!
//! A driver implements [`Env`], creates the node with [`boot`], and calls [`step`] for each event.
//! After each call, it carries out the effects and timer changes in the [`Output`].

mod files;
pub(crate) mod observer;
mod origin;
mod probe;

pub use crate::save::{Frame, split_frame};
pub use files::Files;
pub use observer::{Observation, Observer, Start};
pub(crate) use origin::record_origin;
pub use origin::{Deed, Origin};
pub use probe::{probe, take_probes, without_probes};

use crate::{Addr, Ctx, LocalTime, Node, OpId, WallTime};
use std::any::TypeId;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

/// A file's full name on a node's disk, including the prefix of its [`Role`](crate::Role).
pub type FileName = Arc<str>;

/// A change to a file.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum DiskOp {
    /// Appends bytes, creating the file if necessary.
    Append(Arc<[u8]>),
    /// Atomically replaces the contents, creating the file if necessary.
    Replace(Arc<[u8]>),
    /// Shortens the file to at most this many bytes.
    Truncate(u64),
    /// Deletes the file.
    Remove,
}

impl DiskOp {
    /// Applies this change to a file's contents. `None` means that the file doesn't exist.
    pub fn apply(&self, content: &mut Option<Arc<Vec<u8>>>) {
        match self {
            DiskOp::Append(bytes) => {
                Arc::make_mut(content.get_or_insert_default()).extend_from_slice(bytes);
            }
            DiskOp::Replace(bytes) => *content = Some(Arc::new(bytes.to_vec())),
            DiskOp::Truncate(len) => {
                if let Some(file) = content {
                    Arc::make_mut(file).truncate(usize::try_from(*len).unwrap_or(usize::MAX));
                }
            }
            DiskOp::Remove => *content = None,
        }
    }
}

/// An action that a handler asked for. `M` is the node's message type, and `R` is its response
/// type.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Effect<M, R> {
    /// Sends a message.
    Send {
        /// The recipient.
        to: Addr,
        /// The message.
        msg: M,
    },
    /// Responds to a client's operation.
    Ret {
        /// The operation.
        id: OpId,
        /// The response.
        ret: R,
        /// False if more responses may follow.
        last: bool,
    },
    /// Changes a file. Reads already see the change, but it's only durable after an
    /// [`Effect::Sync`].
    Disk {
        /// The file.
        file: FileName,
        /// The change.
        op: DiskOp,
        /// False if the disk is too full for the change, in which case the node stops here.
        fits: bool,
    },
    /// Makes the earlier changes to a file durable. All later effects wait until that's done.
    Sync {
        /// The file.
        file: FileName,
    },
    /// Adds a note to the trace.
    Note(String),
}

/// A change to a node's timers.
///
/// Unlike an [`Effect`], it applies as soon as the handler returns. If it had to wait for a slow
/// sync, a canceled timer could still fire.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum TimerChange<T> {
    /// Starts or restarts the timer, with a delay that's measured on the node's own clock.
    Set(T, Duration),
    /// Cancels the timer if it's pending.
    Cancel(T),
}

/// The files and the randomness that a driver provides while a handler runs.
pub trait Env {
    /// Returns a file's contents, including unsynced changes, or `None` if it doesn't exist.
    fn read(&self, file: &str) -> Option<&[u8]>;
    /// Returns the file names that start with `prefix`, sorted.
    fn list(&self, prefix: &str) -> Vec<String>;
    /// Returns the number of bytes that can still be written.
    fn free_bytes(&self) -> u64;
    /// Makes a change visible to reads. The driver also gets it as an [`Effect::Disk`] to store.
    fn apply(&mut self, file: &FileName, op: &DiskOp);
    /// Returns a random number in `0..n`, where `n` is at least 1.
    fn choose(&mut self, n: u32) -> u32;
    /// Returns a random delay for a timer, in the range `within`.
    fn within(&mut self, within: Range<Duration>) -> Duration;
    /// Returns the list in which to record the source location of each effect and timer change, or
    /// `None` if the driver doesn't want them.
    fn origins(&mut self) -> Option<&mut Vec<Origin>> {
        None
    }
    /// Returns false if the driver knows that nothing but the node has changed its files.
    fn may_be_damaged(&self) -> bool {
        true
    }
    /// Returns who wants to see the handler calls of a node with this type, if anyone does.
    fn observer(&mut self, _node: TypeId) -> Option<&mut dyn Observer> {
        None
    }
}

/// Where and when a handler runs.
#[derive(Clone, Copy, Debug)]
pub struct Moment {
    /// The node's own address.
    pub me: Addr,
    /// Its monotonic clock.
    pub now: LocalTime,
    /// Its wall clock.
    pub wall: WallTime,
}

/// An event for a node. Each variant holds the arguments for one handler.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Input<M, T, O> {
    /// [`Node::on_message`].
    Message(Addr, M),
    /// [`Node::on_timer`].
    Timer(T),
    /// [`Node::on_op`].
    Op(OpId, O),
    /// [`Node::on_cancel`].
    Cancel(OpId),
}

/// Everything that a handler asked for. To avoid allocations, drain it after each step and reuse
/// it.
pub struct Output<N: Node> {
    /// The effects, in order. The node may crash after any prefix of them.
    pub effects: Vec<Effect<N::Msg, N::Ret>>,
    /// The timer changes, in order. They all apply when the handler returns.
    pub timers: Vec<TimerChange<N::Timer>>,
}

impl<N: Node> Default for Output<N> {
    fn default() -> Self {
        Output {
            effects: Vec::new(),
            timers: Vec::new(),
        }
    }
}

/// Boots a node, and appends its effects and timer changes to `out`.
pub fn boot<N: Node>(at: Moment, cfg: &N::Config, env: &mut dyn Env, out: &mut Output<N>) -> N {
    observer::boot(&mut Ctx::new(at, cfg, env, out))
}

/// Runs the handler for `input`, and appends its effects and timer changes to `out`.
pub fn step<N: Node>(
    node: &mut N,
    at: Moment,
    cfg: &N::Config,
    env: &mut dyn Env,
    input: Input<N::Msg, N::Timer, N::Op>,
    out: &mut Output<N>,
) {
    observer::step(node, &mut Ctx::new(at, cfg, env, out), input);
}
