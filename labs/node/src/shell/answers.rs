//! Passes a node's responses to the client that's waiting for them.
//!
//! A pending operation has a [`Slot`], which is a bounded, single-threaded channel. The machine
//! pushes responses into it, and the client reads them through [`Answers`].

use super::{Shell, ShellError};
use crate::{Node, OpId};
use std::cell::RefCell;
use std::collections::VecDeque;
use std::future::poll_fn;
use std::rc::Rc;
use std::task::{Poll, Waker};

/// An operation fails if its client falls further behind than this. Otherwise one stalled watcher
/// could use up all memory.
const MAX_UNREAD_RESPONSES: usize = 4096;
/// Only applies if the responses' sizes are known. See [`Answers::sized_by`].
const MAX_UNREAD_BYTES: usize = 16 << 20;

/// The immediate result of [`Shell::ask`].
pub enum Asked<N: Node> {
    /// The operation is complete, and this is its only response.
    Answered(N::Ret),
    /// The operation is pending, has several responses, or made the node fail.
    Waits(Answers<N>),
}

/// The unread responses to one operation.
pub(super) struct Slot<R> {
    answers: VecDeque<R>,
    size_of: fn(&R) -> usize,
    /// The total size of `answers`.
    bytes: usize,
    pub end: Option<End>,
    /// Wakes the client, if it's waiting in [`Answers::next`].
    pub waker: Option<Waker>,
}

impl<R> Slot<R> {
    pub fn has_room(&self) -> bool {
        self.answers.len() < MAX_UNREAD_RESPONSES && self.bytes < MAX_UNREAD_BYTES
    }

    pub fn push(&mut self, ret: R) {
        self.bytes += (self.size_of)(&ret);
        self.answers.push_back(ret);
    }

    fn pop(&mut self) -> Option<R> {
        let ret = self.answers.pop_front()?;
        self.bytes -= (self.size_of)(&ret);
        Some(ret)
    }
}

/// The reason why no more responses will arrive.
#[derive(Clone)]
pub(super) enum End {
    Last,
    Failed(ShellError),
}

pub(super) type SharedSlot<R> = Rc<RefCell<Slot<R>>>;

pub(super) fn slot<R>() -> SharedSlot<R> {
    Rc::new(RefCell::new(Slot {
        answers: VecDeque::new(),
        size_of: |_| 0,
        bytes: 0,
        end: None,
        waker: None,
    }))
}

/// The stream of responses to one operation. If you drop it before reading the last one, the
/// operation is canceled.
pub struct Answers<N: Node> {
    shell: Shell<N>,
    id: OpId,
    slot: SharedSlot<N::Ret>,
}

impl<N: Node> Answers<N> {
    pub(super) fn new(shell: Shell<N>, id: OpId, slot: SharedSlot<N::Ret>) -> Self {
        Answers { shell, id, slot }
    }

    /// Tells the shell how to measure a response in bytes. The operation then fails with
    /// [`ShellError::TooSlow`] if a response arrives while 16 MiB are unread.
    pub fn sized_by(self, size_of: fn(&N::Ret) -> usize) -> Self {
        {
            let slot = &mut *self.slot.borrow_mut();
            slot.size_of = size_of;
            slot.bytes = slot.answers.iter().map(size_of).sum();
        }
        self
    }

    /// Waits for the next response, or returns `None` after the last one. This is cancel-safe.
    pub async fn next(&mut self) -> Result<Option<N::Ret>, ShellError> {
        poll_fn(|cx| {
            let mut slot = self.slot.borrow_mut();
            if let Some(ret) = slot.pop() {
                return Poll::Ready(Ok(Some(ret)));
            }
            match &slot.end {
                Some(End::Last) => Poll::Ready(Ok(None)),
                Some(End::Failed(err)) => Poll::Ready(Err(err.clone())),
                None => {
                    slot.waker = Some(cx.waker().clone());
                    Poll::Pending
                }
            }
        })
        .await
    }
}

impl<N: Node> Drop for Answers<N> {
    fn drop(&mut self) {
        let slot = self.slot.borrow();
        let is_abandoned = match slot.end {
            None => true,
            // The unread response may grant something, which the node has to take back.
            Some(End::Last) => !slot.answers.is_empty(),
            Some(End::Failed(_)) => false,
        };
        drop(slot);
        if is_abandoned {
            self.shell.cancel(self.id);
        }
    }
}
