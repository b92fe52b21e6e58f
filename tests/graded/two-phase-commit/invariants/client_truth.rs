use super::Fates;
use dist_commit::{Decision, Gid, Op, Outcome, Ret, View};
use node::Node;
use sim::internal::Map;
use sim::{Checker, Event, Step, Violation};

/// **F-I4 ClientTruth** (see `invariants.md`). Compares the clients' answers with each other and
/// with the banks.
///
/// Tests should only ask for the outcome of a transaction that writes, because the coordinator
/// keeps no record of the others.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct ClientTruth {
    fates: Fates,
    told: Map<Gid, Decision>,
    asked: Option<Gid>,
}

impl<N: Node<Op = Op, Ret = Ret, View = View>> Checker<N> for ClientTruth {
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        let mut news = self.fates.learn(step);
        if let Event::Op { op: Op::Outcome(gid), .. } = step.event {
            self.asked = Some(*gid);
        }
        let told = match step.event {
            Event::Ret { ret: Ret::Committed { gid, .. }, .. } => Some((*gid, Decision::Commit)),
            Event::Ret { ret: Ret::Aborted { gid, .. }, .. } => Some((*gid, Decision::Abort)),
            // `Op::Outcome` returns immediately, so this is the result for `asked`.
            Event::Ret { ret: Ret::Outcome(outcome), .. } => match outcome {
                Outcome::Committed => self.asked.take().map(|gid| (gid, Decision::Commit)),
                Outcome::Aborted => self.asked.take().map(|gid| (gid, Decision::Abort)),
                Outcome::InProgress | Outcome::Unknown => None,
            },
            _ => None,
        };
        if let Some((gid, said)) = told {
            if self.told.insert(gid, said).is_some_and(|before| before != said) {
                let text = format!("clients were told both Commit and Abort for transaction {gid}");
                return Err(Violation::new("F-I4 ClientTruth", text));
            }
            news.push(gid);
        }
        for gid in news {
            let (said, bank, did) = match self.told.get(&gid) {
                Some(Decision::Commit) => ("Commit", self.fates.aborter(gid), "aborted"),
                Some(Decision::Abort) => ("Abort", self.fates.committer(gid), "committed"),
                None => continue,
            };
            if let Some(bank) = bank {
                let text =
                    format!("a client was told {said} for transaction {gid}, but {bank} {did} it");
                return Err(Violation::new("F-I4 ClientTruth", text).at([bank]));
            }
        }
        Ok(())
    }
}
