//! The answers that linearizability does not cover: `OldWrite`, and those about the members.

use super::SPARES;
use dist_raft::{Change, Kv, KvOp, KvRet, Membership, Refusal};
use node::Addr;
use sim::{Checker, Step, Violation};

const NAME: &str = "true answers";

/// A server passes through these in one direction only.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Standing {
    Outside,
    Learner,
    Voter,
    Removed,
}

fn standing(members: &Membership, server: Addr) -> Standing {
    if members.removed.contains(&server) {
        Standing::Removed
    } else if members.voters.contains(&server) {
        Standing::Voter
    } else if members.learners.contains(&server) {
        Standing::Learner
    } else {
        Standing::Outside
    }
}

fn goal(change: Change) -> (Addr, Standing) {
    match change {
        Change::AddLearner(server) => (server, Standing::Learner),
        Change::AddVoter(server) | Change::Promote(server) => (server, Standing::Voter),
        Change::Remove(server) => (server, Standing::Removed),
    }
}

/// A confirmed change lasts, and a refused one has no effect. A first member can always list the
/// members. No client is told that the write for which it waits is an old one.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct TrueAnswers;

impl Checker<Kv> for TrueAnswers {
    fn after(&mut self, step: &Step<'_, Kv>) -> Result<(), Violation> {
        let server = step.node;
        let lists_none = step.stepped().is_some_and(|view| view.raft.membership.voters.is_empty());
        if lists_none && !SPARES.contains(&server) {
            return Err(Violation::new(NAME, format!("{server} lists no voters")).at([server]));
        }
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Kv>) -> Result<(), Violation> {
        let leaders = step.views().filter(|(_, view)| view.raft.leads());
        let Some((_, leader)) = leaders.max_by_key(|(_, view)| view.raft.current_term) else {
            return Err(Violation::new("G-I13 Progress", "no server leads at the end"));
        };
        let members = &leader.raft.membership;
        let mut not_refused = Vec::new();
        for call in step.calls() {
            let is_true = match (&call.op, call.answer()) {
                (KvOp::Write(_), Some(KvRet::OldWrite)) => call.gone,
                (KvOp::Change(change), answer) => {
                    let (server, wanted) = goal(*change);
                    if !matches!(answer, Some(KvRet::Refused(_))) {
                        not_refused.push((server, wanted));
                    }
                    let confirmed = match answer {
                        Some(KvRet::Changed | KvRet::Refused(Refusal::AlreadyThere)) => wanted,
                        Some(KvRet::Refused(Refusal::WasRemoved)) => Standing::Removed,
                        _ => Standing::Outside,
                    };
                    standing(members, server) >= confirmed
                }
                _ => true,
            };
            if !is_true {
                let text =
                    format!("{:?} got {:?}; the end has {members:?}", call.op, call.answer());
                return Err(Violation::new(NAME, text).about([call.id]));
            }
        }
        for server in step.addrs().iter().copied() {
            let first = if SPARES.contains(&server) { Standing::Outside } else { Standing::Voter };
            let last = standing(members, server);
            if last != first && !not_refused.contains(&(server, last)) {
                let text =
                    format!("{server} ends as {last:?}, but no accepted change asked for it");
                return Err(Violation::new(NAME, text).at([server]));
            }
        }
        Ok(())
    }
}
