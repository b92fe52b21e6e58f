//! One step of the server. Each of the node's handlers creates a [`Turn`], reaches the lock server
//! through it, and then calls [`Turn::finish`]. The turn tracks what changed, and holds back the
//! replies until those changes are in the journal.

use super::{LOCK, Replies, RespServer};
use dist_lock::LockServer;
use dist_lock::Name;
use dist_lock::{Lease, Reply, Request};
use node::{Ctx, Node, OpId};
use std::collections::{BTreeMap, VecDeque};

/// The context of one handler call.
pub(crate) struct Turn<'t, 'c> {
    pub server: &'t mut RespServer,
    pub cx: &'t mut Ctx<'c, RespServer>,
    /// The names to journal, because their lease may have changed in this step. Each maps to
    /// whether it may have had a lease before the step.
    touched: BTreeMap<Name, bool>,
    /// The replies to requests that were waiting from earlier steps, with their request numbers.
    woken: VecDeque<(u64, Reply)>,
    /// The replies to send after the journal's sync.
    replies: Vec<QueuedReplies>,
}

struct QueuedReplies {
    op: OpId,
    replies: Replies,
    is_last: bool,
}

impl<'t, 'c> Turn<'t, 'c> {
    pub fn new(server: &'t mut RespServer, cx: &'t mut Ctx<'c, RespServer>) -> Self {
        Turn {
            server,
            cx,
            touched: BTreeMap::new(),
            woken: VecDeque::new(),
            replies: Vec::new(),
        }
    }

    /// Runs one of the lock server's handlers. Any replies to waiting requests are kept for
    /// [`Self::finish`].
    pub fn with_lock_server(
        &mut self,
        run: impl FnOnce(&mut LockServer, &mut Ctx<'_, LockServer>),
    ) {
        let lock = &mut self.server.lock;
        for answer in self.cx.scope(&LOCK, |cx| run(lock, cx)) {
            self.on_deferred_reply(answer.id.number(), answer.ret);
        }
    }

    /// Handles the lock server's reply to a request from an earlier step.
    fn on_deferred_reply(&mut self, number: u64, reply: Reply) {
        if let Some(waiting) = self.server.waiting.get(&number) {
            let name = waiting.name.clone();
            if self.server.journal.is_enabled() {
                self.touched.insert(name.clone(), true);
            }
            if matches!(reply, Reply::Granted { .. }) {
                self.server.changes.record(&name);
            }
            self.woken.push_back((number, reply));
        }
    }

    /// Sends a request to the lock server. If the request has to wait, returns its number as the
    /// error.
    pub fn try_request(&mut self, request: Request) -> Result<Reply, u64> {
        let mut watched = None;
        let mut before = None;
        if is_write(&request) {
            let name = request.name();
            if self.server.journal.is_enabled() {
                before = Some((name.clone(), self.lease(name)));
            }
            if !self.server.changes.is_empty() {
                watched = Some(name.clone());
            }
        }

        let number = self.server.next_request;
        self.server.next_request += 1;
        let lock = &mut self.server.lock;
        let id = OpId::inner(number);
        let answers = self.cx.scope(&LOCK, |cx| lock.on_op(cx, id, request));
        if let Some((name, before)) = before {
            self.touch(name, before);
        }

        let mut result = Err(number);
        for answer in answers {
            if answer.id.number() == number {
                result = Ok(answer.ret);
            } else {
                self.on_deferred_reply(answer.id.number(), answer.ret);
            }
        }
        if let (Some(name), Ok(Reply::Granted { .. } | Reply::Done)) = (&watched, &result) {
            self.server.changes.record(name);
        }
        result
    }

    /// Sends the lock server a request that can't wait, and returns the reply.
    pub fn request(&mut self, request: Request) -> Reply {
        // Only an `Acquire` with a `wait` can be answered in a later step.
        self.try_request(request).unwrap_or(Reply::Overloaded)
    }

    fn lease(&self, name: &Name) -> Option<Lease> {
        self.server.lock.table.get(self.cx.now(), name).cloned()
    }

    /// Marks a name for the journal, if a request has changed its lease from `before`.
    fn touch(&mut self, name: Name, before: Option<Lease>) {
        let after = self.lease(&name);
        // Clients poll a held lock with `SET NX`. If every try cost a record and an fsync, they
        // would slow down the release that they're waiting for.
        if after == before {
            return;
        }
        let existed = *self.touched.entry(name.clone()).or_insert(before.is_some());
        // A name that came and went within this step needs no record. Keeping it would let a script
        // that creates and deletes names in a loop fill the memory.
        if !existed && after.is_none() {
            self.touched.remove(&name);
        }
    }

    /// Gives `reply` to another batch's waiting request when this step ends.
    pub fn wake(&mut self, number: u64, reply: Reply) {
        self.woken.push_back((number, reply));
    }

    /// Queues replies for an operation that will have more.
    pub fn queue_partial_replies(&mut self, op: OpId, replies: Replies) {
        self.replies.push(QueuedReplies {
            op,
            replies,
            is_last: false,
        });
    }

    /// Queues the replies that end an operation.
    pub fn queue_last_replies(&mut self, op: OpId, replies: Replies) {
        self.replies.push(QueuedReplies {
            op,
            replies,
            is_last: true,
        });
    }

    /// Ends the step: resumes the batches that it woke, journals its changes, and only then sends
    /// the replies.
    pub fn finish(mut self) {
        while let Some((number, reply)) = self.woken.pop_front() {
            self.resume(number, reply);
        }

        if !self.touched.is_empty() {
            let RespServer { journal, lock, .. } = self.server;
            self.server.produced += journal.write(self.cx, lock, self.touched.keys());
        }

        for queued in self.replies {
            self.server.produced += queued.replies.bytes.len() as u64;
            if queued.is_last {
                self.cx.ret(queued.op, queued.replies);
            } else {
                self.cx.ret_more(queued.op, queued.replies);
            }
        }
    }
}

fn is_write(request: &Request) -> bool {
    !matches!(request, Request::Get { .. } | Request::TimeLeft { .. })
}
