use super::{Fates, can_commit, sent};
use dist_commit::{Cast, Gid, Msg, Request};
use node::Addr;
use sim::internal::{Map, Set};
use sim::{Checker, Step, Violation};

/// **F-I3 Validity** (see `invariants.md`). At a commit, compares the banks that were sent work
/// with those that have voted for it or inquired.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Validity {
    fates: Fates,
    worked: Map<Gid, Set<Addr>>,
    able: Set<(Gid, Addr)>,
}

impl Checker<Cast> for Validity {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        if let Some((to, msg)) = sent(step) {
            if let Msg::Request(gid, Request::Work { .. }) = msg {
                self.worked.entry(*gid).or_default().insert(to);
            }
            self.able.extend(can_commit(msg).map(|gid| (gid, step.node)));
        }
        for gid in self.fates.learn(step) {
            let all = self.worked.get(&gid).filter(|banks| banks.len() > 1);
            let silent = all.into_iter().flatten().find(|bank| !self.able.contains(&(gid, **bank)));
            if let (Some(one), Some(silent)) = (self.fates.committer(gid), silent) {
                let text = format!(
                    "{one} committed transaction {gid}, but {silent} did work for it and \
                     never said that it can commit"
                );
                return Err(Violation::new("F-I3 Validity", text).at([one, *silent]));
            }
        }
        Ok(())
    }
}
