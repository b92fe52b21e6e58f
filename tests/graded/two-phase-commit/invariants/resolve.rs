use dist_commit::View;
use node::Node;
use sim::{Checker, Step, Violation};

/// **F-I7 Resolve** (see `invariants.md`). Checks that no bank or database has a transaction left
/// at the end of a run.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Resolve;

impl<N: Node<View = View>> Checker<N> for Resolve {
    fn after(&mut self, _: &Step<'_, N>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        for (node, view) in step.views() {
            let left = match view {
                View::Participant(bank) => {
                    bank.branches.first().map(|branch| branch.gid.to_string())
                }
                View::Database(database) => database.prepared.first().cloned(),
                _ => None,
            };
            if let Some(gid) = left {
                let text = format!(
                    "all nodes are connected again, but {node} still holds transaction {gid}"
                );
                return Err(Violation::new("F-I7 Resolve", text).at([node]));
            }
        }
        Ok(())
    }
}
