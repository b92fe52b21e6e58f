//! What a server does when it becomes the leader, and when it steps down. Provided.

use crate::entry::{Index, Payload};
use crate::lease::Lease;
use crate::op::Ret;
use crate::progress::Progress;
use crate::raft::{Raft, Timer};
use node::{Addr, Ctx};
use std::collections::BTreeSet;

impl Raft {
    /// Stops the leader's timers, forgets what it knew about the other servers, and answers the
    /// waiting clients, which it points to [`Raft::leader_id`].
    pub(crate) fn stop_leading(&mut self, cx: &mut Ctx<'_, Self>) {
        for timer in [Timer::Heartbeat, Timer::Quorum, Timer::Transfer] {
            cx.cancel_timer(timer);
        }
        self.progress.clear();
        self.announced = Index(0);
        self.lease = Lease::default();
        let hint = self.leader_id;
        for read in std::mem::take(&mut self.reads) {
            cx.ret(read.id, Ret::NotLeader { hint });
        }
        if let Some(change) = self.change.take() {
            cx.ret(change.id, Ret::NotLeader { hint });
        }
        if let Some(handover) = self.handover.take() {
            cx.ret(handover.id, Ret::NotLeader { hint });
        }
    }

    /// Sets up a [`Progress`] for every member and sends the first heartbeats. From stage 4 on, the
    /// new leader also appends an entry from its own term.
    pub(crate) fn begin_leading(&mut self, cx: &mut Ctx<'_, Self>) {
        self.incoming = None;
        self.announced = self.commit_index;
        if cx.cfg().check_quorum {
            cx.set_timer(Timer::Quorum, cx.cfg().election_timeout.start);
        }
        let next = self.log.last_index().next();
        let mut servers: BTreeSet<Addr> = self.membership().servers().collect();
        servers.insert(cx.me());
        let all = servers.into_iter().map(|s| (s, Progress::new(next)));
        self.progress = all.collect();
        if cx.cfg().no_op {
            // The entry goes to all other members, so it is a heartbeat too.
            self.count_round(cx);
            self.append_as_leader(cx, Payload::Empty);
            return;
        }
        self.begin_round(cx);
        if cx.cfg().replication {
            self.count_own_copy(cx);
        }
    }
}
