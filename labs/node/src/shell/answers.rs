//! [`Answers`]: what one client waits for.

use super::{Shell, ShellError};
use crate::{Node, OpId};
use std::cell::RefCell;
use std::collections::VecDeque;
use std::future::poll_fn;
use std::rc::Rc;
use std::task::{Poll, Waker};

/// Answers that may wait for one client. A watch whose client is slower than this is cancelled:
/// without a bound one sleeping client would take all memory.
const MAX_UNREAD_RESPONSES: usize = 4096;
/// The same limit in bytes, for answers whose size is known. See [`Answers::sized_by`].
const MAX_UNREAD_BYTES: usize = 16 << 20;

/// What [`Shell::ask`] gave at once.
pub enum Asked<N: Node> {
    /// The only answer.
    Answered(N::Ret),
    /// Answers come later, one or many.
    Waits(Answers<N>),
}

/// Where the machine puts a client's answers.
pub(super) struct Slot<R> {
    answers: VecDeque<R>,
    size_of: fn(&R) -> usize,
    /// The total size of `answers`.
    bytes: usize,
    pub end: Option<End>,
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

/// Why no further answer comes.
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

/// The answers to one operation. Dropping it before the last one is taken cancels the operation.
pub struct Answers<N: Node> {
    shell: Shell<N>,
    id: OpId,
    slot: SharedSlot<N::Ret>,
}

impl<N: Node> Answers<N> {
    pub(super) fn new(shell: Shell<N>, id: OpId, slot: SharedSlot<N::Ret>) -> Self {
        Answers { shell, id, slot }
    }

    /// Tells the shell how many bytes an answer takes. The operation then ends with
    /// [`ShellError::TooSlow`] once 16 MiB of answers are unread, even if there are only a few.
    pub fn sized_by(self, size_of: fn(&N::Ret) -> usize) -> Self {
        {
            let slot = &mut *self.slot.borrow_mut();
            slot.size_of = size_of;
            slot.bytes = slot.answers.iter().map(size_of).sum();
        }
        self
    }

    /// The next answer; `None` after the last one. Cancel-safe.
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
            // The unread answer may be a grant, which the node must take back.
            Some(End::Last) => !slot.answers.is_empty(),
            Some(End::Failed(_)) => false,
        };
        drop(slot);
        if is_abandoned {
            self.shell.cancel(self.id);
        }
    }
}
