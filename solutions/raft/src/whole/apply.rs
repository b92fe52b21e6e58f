// lab: yours file
//! Stage 2: the apply loop, which tells the state machine what has happened since its last report.

use super::{Cx, Raft};
use crate::{Index, Payload, Ret, Term};
use node::{Addr, OpId};

/// The state machine's subscription, and what it has been told so far.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Watch {
    pub id: OpId,
    applied: Index,
    role: (Term, Option<Addr>),
}

impl Watch {
    pub fn new(id: OpId) -> Watch {
        Watch {
            id,
            applied: Index(0),
            role: (Term(0), None),
        }
    }
}

impl Raft {
    pub(super) fn apply(&mut self, cx: &mut Cx) {
        let leader = self.leader_id();
        let Some(watch) = &mut self.watch else {
            return;
        };

        // This covers both a snapshot that we found on our disk and one that a leader sent.
        let snapshot = self.log.snapshot();
        if watch.applied < snapshot.index {
            let install = Ret::Install {
                index: snapshot.index,
                term: snapshot.term,
                image: snapshot.image.clone(),
            };
            cx.ret_more(watch.id, install);
            watch.applied = snapshot.index;
        }

        let unreported = self.log.since(watch.applied);
        for (index, entry) in unreported.take_while(|(index, _)| *index <= self.commit_index) {
            let committed = Ret::Committed {
                index,
                term: entry.term,
                command: match &entry.payload {
                    Payload::Command(command) => Some(command.clone()),
                    Payload::Empty | Payload::Config(_) => None,
                },
            };
            cx.ret_more(watch.id, committed);
            watch.applied = index;
        }

        // The role comes last. A store that hears that it no longer leads gives up on its waiting
        // writes, and the message that deposed us may have committed them.
        let term = self.term;
        if watch.role != (term, leader) {
            let mine = leader == Some(self.me);
            cx.ret_more(watch.id, Ret::Role { leader, term, mine });
            watch.role = (term, leader);
        }
    }

    pub(super) fn last_applied(&self) -> Index {
        self.watch.as_ref().map_or(Index(0), |watch| watch.applied)
    }
}
