//! Runs two-phase commit for one transaction, on the connections that its session lends us.
//!
//! Each connection gets a task, a *branch*, that runs the driver's queries on it. We wait for the
//! coordinator's decision, and then give the branches a few seconds to carry it out.

use super::agents::{Gate, Returned};
use super::{COORDINATOR, Manager};
use crate::tx::link::Link;
use crate::wire::{Report, sqlstate};
use dist_commit::{Gid, Msg, Op, Outcome, Request, Ret};
use node::Addr;
use node::shell::{Asked, ShellError};
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::timeout;

/// How long a client waits for the participants to carry out a decision.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(5);

/// The outcome of [`Manager::commit`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Decided {
    /// The transaction committed. The listed participants haven't confirmed that yet, so they may
    /// still show the old rows and keep them locked.
    Committed(Vec<usize>),
    /// The transaction aborted, with this error for the client.
    Aborted(Report),
    /// The coordinator has stopped. It will know the outcome once it restarts.
    Unknown(ShellError),
}

impl Manager {
    /// Commits `gid` on all of these connections, or on none. Each comes with its participant's
    /// index. Returns the outcome, and the connections that are still usable.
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
            // The client's statements have already run, so this empty step only introduces the
            // transaction to the driver.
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
        // A connection that's still busy after the timeout is closed along with its task.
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

    /// Asks the coordinator to commit, and waits for its decision. Branches that finish in the
    /// meantime are moved to `returned`.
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

        // The coordinator's own prepare requests may be waiting for a sync of other decisions. It's
        // safe to ask a participant twice, so we send copies ahead.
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
        // That participant's vote may never come. If the coordinator has already decided, this
        // returns its decision.
        self.coordinator.call(Op::Abort(gid)).await
    }
}

/// Returns the error for an aborted transaction, preferably the one from a participant.
fn abort_reason(returned: &[Returned]) -> Report {
    let error = returned
        .iter()
        .find_map(|branch| branch.prepare_error.as_ref());
    let reason = match error {
        // Only the participant's connection ended, so this isn't fatal for the session.
        Some(lost) if lost.is_fatal() => lost.message(),
        Some(error) => return error.clone(),
        None => "a database did not say in time that it can commit",
    };
    Report::error(
        sqlstate::TRANSACTION_ROLLBACK,
        format!("the transaction is rolled back: {reason}"),
    )
}
