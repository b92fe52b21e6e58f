use super::{bank, sent};
use dist_commit::{Account, BranchView, Cast, Gid, Msg, Reply, Request, Vote};
use node::Addr;
use sim::internal::{Map, Set};
use sim::{Checker, Event, Step, Violation};

/// **F-I5 WAL rule, F-I6 HoldLocks** (see `invariants.md`). Between a yes vote and the decision,
/// checks that the bank's view has the prepared branch, and that nothing else writes its accounts.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Promise {
    /// The accounts that each yes vote covers. The list is empty until the branch appears in the
    /// bank's view.
    promised: Map<(Gid, Addr), Vec<Account>>,
    /// The transactions whose decision each bank has received. A slow disk can delay a vote until
    /// after that.
    told: Set<(Gid, Addr)>,
}

impl Checker<Cast> for Promise {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        if let Some((_, Msg::Reply(gid, Reply::Vote(Vote::Yes)))) = sent(step) {
            let vote = (*gid, step.node);
            if !self.told.contains(&vote) {
                self.promised.entry(vote).or_default();
            }
        }
        if let Event::Message { msg: Some(Msg::Request(gid, Request::Finish(_))), .. } = step.event
        {
            self.promised.remove(&(*gid, step.node));
            self.told.insert((*gid, step.node));
        }
        let Some(bank) = bank(step) else { return Ok(()) };
        for ((gid, node), accounts) in self.promised.iter_mut() {
            if *node != step.node {
                continue;
            }
            let Some(branch) = bank.branches.iter().find(|b| b.gid == *gid && b.prepared) else {
                let text = format!(
                    "{node} voted yes on transaction {gid} and no longer has it, even \
                     though nobody told it the decision"
                );
                return Err(Violation::new("F-I5 WAL rule", text).at([*node]));
            };
            accounts.clone_from(&branch.writes);
            let mut others = bank.branches.iter().filter(|other| other.gid != *gid);
            let taken = |other: &&BranchView| other.writes.iter().any(|a| accounts.contains(a));
            if let Some(other) = others.find(taken) {
                let text = format!(
                    "{node} promised to commit transaction {gid}, but it let {} change the same account",
                    other.gid
                );
                return Err(Violation::new("F-I6 HoldLocks", text).at([*node]));
            }
        }
        Ok(())
    }
}
