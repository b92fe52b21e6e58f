use super::Fates;
use dist_commit::View;
use node::Node;
use sim::{Checker, Step, Violation};

/// **F-I1 Agreement** (see `invariants.md`). Compares how each transaction has ended at the banks.
///
/// After a crash, an aborted transaction may reappear as prepared. The bank must then abort it
/// again.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Agreement(Fates);

impl<N: Node<View = View>> Checker<N> for Agreement {
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        for gid in self.0.learn(step) {
            if let (Some(one), Some(other)) = (self.0.committer(gid), self.0.aborter(gid)) {
                let text = format!("{one} committed transaction {gid}, but {other} aborted it");
                return Err(Violation::new("F-I1 Agreement", text).at([one, other]));
            }
        }
        Ok(())
    }
}
