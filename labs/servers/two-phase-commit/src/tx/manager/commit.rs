//! The commit of one transaction.

use super::agents::{Gate, Returned};
use super::{COORDINATOR, Manager};
use crate::tx::link::Link;
use crate::wire::Report;
use dist_commit::{Gid, Msg, Op, Outcome, Request, Ret};
use node::Addr;
use node::shell::{Asked, ShellError};
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::timeout;

/// How long a client waits, behind the decision, for participants to carry it out.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(5);

/// How a transaction was decided.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Decided {
    /// It is committed. These participants have not confirmed it yet; until then they show the old rows, and the new ones are
    /// locked there.
    Committed(Vec<usize>),
    /// It is aborted, for this reason.
    Aborted(Report),
    /// The coordinator has stopped. After its next start it knows the outcome.
    Unknown(ShellError),
}

impl Manager {
    /// Commits `gid`, which has worked on these connections, at all of them or at none. The connections come back, as far as
    /// they are not lost.
    pub async fn commit(
        &self,
        gid: Gid,
        links: Vec<(usize, Link)>,
    ) -> (Decided, Vec<(usize, Link)>) {
        let indexes: Vec<usize> = links.iter().map(|(index, _)| *index).collect();
        let mut branches = JoinSet::new();
        let writers = Gate::new(());
        for (index, link) in links {
            let driver = &self.drivers[index];
            let loan = self.agents.lend(gid, index);
            branches.spawn_local(loan.serve(link, driver.clone(), writers.clone()));
            // The client's statements have been carried out; this lets the driver know of the transaction.
            let work = Request::Work {
                step: 1,
                statements: Vec::new(),
            };
            driver.deliver(COORDINATOR, Msg::Request(gid, work));
        }

        let mut returned = Vec::new();
        let decision = self
            .decide(gid, &indexes, &mut branches, &mut returned)
            .await;
        let collect_rest = async {
            while let Some(branch) = branches.join_next().await {
                returned.extend(branch);
            }
        };
        // A connection that is still in use then is closed with its task.
        let _ = timeout(CONFIRM_TIMEOUT, collect_rest).await;

        let has_ended = |index: &usize| {
            returned
                .iter()
                .any(|branch| branch.index == *index && branch.has_ended)
        };
        let unconfirmed: Vec<usize> = indexes
            .iter()
            .copied()
            .filter(|index| !has_ended(index))
            .collect();
        let decided = match decision {
            Ok(Ret::Committed { .. } | Ret::Outcome(Outcome::Committed)) => {
                Decided::Committed(unconfirmed)
            }
            Ok(_) => Decided::Aborted(abort_reason(&returned)),
            Err(err) => Decided::Unknown(err),
        };
        let links = returned
            .into_iter()
            .filter_map(|branch| Some((branch.index, branch.link?)));
        (decided, links.collect())
    }

    /// Waits for the coordinator's decision.
    async fn decide(
        &self,
        gid: Gid,
        indexes: &[usize],
        branches: &mut JoinSet<Returned>,
        returned: &mut Vec<Returned>,
    ) -> Result<Ret, ShellError> {
        let participants: BTreeSet<Addr> =
            indexes.iter().map(|index| self.addresses[*index]).collect();
        let commit = Op::Commit(gid, participants.clone());
        let mut pending = match self.coordinator.ask(commit)? {
            Asked::Answered(ret) => return Ok(ret),
            Asked::Waits(pending) => pending,
        };

        // The coordinator's own requests wait for the decisions that it writes now. A participant may be asked twice, so the
        // same ones go ahead.
        for index in indexes {
            let prepare = Request::Prepare {
                participants: participants.clone(),
            };
            self.drivers[*index].deliver(COORDINATOR, Msg::Request(gid, prepare));
        }

        loop {
            tokio::select! {
                biased;
                ret = pending.next() => return ret?.ok_or(ShellError::Stopped),
                Some(Ok(branch)) = branches.join_next() => {
                    let is_lost = branch.link.is_none();
                    returned.push(branch);
                    if is_lost {
                        break;
                    }
                }
            }
        }

        drop(pending);
        // This participant will not vote any more. If the decision has fallen meanwhile, that is the answer.
        self.coordinator.call(Op::Abort(gid)).await
    }
}

/// Why a transaction was aborted: what a participant said, if one did.
fn abort_reason(returned: &[Returned]) -> Report {
    let error = returned
        .iter()
        .find_map(|branch| branch.prepare_error.as_ref());
    let reason = match error {
        // The session goes on: only the participant's connection has ended.
        Some(lost) if lost.is_fatal() => lost.message(),
        Some(error) => return error.clone(),
        None => "a database did not say in time that it can commit",
    };
    Report::error("40000", format!("the transaction is rolled back: {reason}"))
}
