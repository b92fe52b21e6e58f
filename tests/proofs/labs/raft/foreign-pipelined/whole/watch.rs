//! The reports to the state machine.

use super::{Cx, Raft};
use crate::{Index, Payload, Ret, Term};
use node::{Addr, OpId};

/// An open `Op::Watch`, and what it has been told.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Watch {
    id: OpId,
    applied: Index,
    role: Option<(Term, Option<Addr>)>,
}

impl Watch {
    pub fn new(id: OpId) -> Self {
        Watch {
            id,
            applied: Index(0),
            role: None,
        }
    }
}

impl Raft {
    /// The last index that the state machine has heard of.
    pub(super) fn applied(&self) -> Index {
        self.watch.as_ref().map_or(Index(0), |w| w.applied)
    }

    pub(super) fn report(&mut self, cx: &mut Cx) {
        let (term, leader) = (self.term, self.leader_id());
        let Some(watch) = &mut self.watch else { return };
        if let Some(snapshot) = &self.snapshot
            && watch.applied < snapshot.index
        {
            let (index, term, image) = (snapshot.index, snapshot.term, snapshot.image.clone());
            cx.ret_more(watch.id, Ret::Install { index, term, image });
            watch.applied = index;
        }
        while watch.applied < self.commit {
            let index = watch.applied.next();
            let entry = self.log.get(index).expect("a committed entry");
            let command = match &entry.payload {
                Payload::Command(command) => Some(command.clone()),
                _ => None,
            };
            let term = entry.term;
            cx.ret_more(
                watch.id,
                Ret::Committed {
                    index,
                    term,
                    command,
                },
            );
            watch.applied = index;
        }
        if watch.role != Some((term, leader)) {
            watch.role = Some((term, leader));
            let mine = leader == Some(self.me);
            cx.ret_more(watch.id, Ret::Role { leader, term, mine });
        }
    }
}
