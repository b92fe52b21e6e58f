//! The cluster's ID, which keeps the brokers of different clusters apart.
//!
//! Every broker proposes an ID, and the first one in the log wins. Until that entry is committed, a
//! later controller may overwrite it, so a broker must not insist on an ID that it has merely
//! stored. But after a restart, Raft doesn't remember what was committed.
//!
//! That's why a controller appends no other command until the ID is committed. Any command after
//! the ID then proves that it's final, and a log without such a command has nothing to lose.

use super::commands::decode;
use super::{Broker, Msg, inner_raft};
use crate::cluster::State;
use dist_raft::Payload;
use node::shell::{ClusterMember, ClusterNumber};
use node::{Ctx, Node};

impl ClusterMember for Broker {
    fn cluster(&self) -> ClusterNumber {
        self.cluster_id
    }

    fn wants_to_lead(msg: &Msg) -> bool {
        matches!(msg, Msg::Raft(msg) if inner_raft::wants_to_lead(msg))
    }
}

impl Broker {
    /// Updates what we know about the ID, from the applied state or else from the log.
    pub(super) fn update_cluster_id(&mut self, cx: &Ctx<'_, Self>) {
        if self.state.id != 0 {
            self.cluster_id = ClusterNumber::Committed(self.state.id);
        } else if !matches!(self.cluster_id, ClusterNumber::Committed(_)) {
            self.cluster_id = self.id_in_log(cx);
        }
    }

    /// Looks for the ID by replaying the unapplied entries on a copy of the state.
    fn id_in_log(&self, cx: &Ctx<'_, Self>) -> ClusterNumber {
        let view = self.raft.view(cx.now());
        let mut state = State::clone(&self.state);
        for (_, entry) in view.entries().filter(|(index, _)| *index > self.applied) {
            let Payload::Command(command) = &entry.payload else {
                continue;
            };
            // A command that follows the ID proves that the ID was committed.
            if state.id != 0 {
                return ClusterNumber::Committed(state.id);
            }
            state.apply(&decode(command.bytes()));
        }

        match state.id {
            0 => ClusterNumber::Unknown,
            id => ClusterNumber::Proposed(id),
        }
    }
}
