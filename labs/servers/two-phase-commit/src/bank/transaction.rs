//! A session's transaction state, and all of its calls to the [`Bank`] node.
//!
//! The client and the node see different lifetimes. For the client, a transaction starts at
//! `begin`. The node only hears about it when it first needs an ID, and forgets it as soon as a
//! statement fails, even though the client still has to send `rollback`.

use super::node::{Answer, Ask, Bank, Prepared, Which};
use super::refusal;
use super::settings::WaitLimit;
use super::sql::Modes;
use crate::wire::{Report, Status, sqlstate};
use dist_commit::{Action, Decision, Gid, Reply, Row, Statement, Vote};
use node::shell::{Asked, Shell, ShellError};
use std::rc::Rc;
use std::time::UNIX_EPOCH;
use tokio::sync::Notify;

/// PostgreSQL's limit on the name of a prepared transaction.
const MAX_NAME_BYTES: usize = 199;

/// A session's current transaction, if it has one.
///
/// Invariant: if `status` is [`Status::Failed`], the node has already aborted the transaction.
pub struct Transaction {
    shell: Shell<Bank>,
    schema: String,
    /// Signals that a client wants the current statement canceled.
    cancel: Rc<Notify>,
    /// The status that we report to the client. Without `begin`, it stays idle, and the transaction
    /// ends with the `Query` or at the next `Sync`.
    pub status: Status,
    pub wait_limit: Option<WaitLimit>,
    pub read_only: bool,
    open: Option<OpenTransaction>,
}

/// A transaction that the node knows about.
struct OpenTransaction {
    gid: Gid,
    /// The number of the last step that we sent.
    step: u32,
    has_written: bool,
}

/// The command tag and optional warning from a statement such as `begin` or `commit`.
pub type Completion = (&'static str, Option<Report>);

impl Transaction {
    pub fn new(shell: Shell<Bank>, schema: &str, cancel: Rc<Notify>) -> Transaction {
        Transaction {
            shell,
            schema: schema.into(),
            cancel,
            status: Status::Idle,
            wait_limit: None,
            read_only: false,
            open: None,
        }
    }

    /// Applies `action` to the selected accounts and returns their rows. This doesn't count as a
    /// write, so only use it to read or lock.
    pub async fn apply_to_each(
        &mut self,
        which: Which,
        action: Action,
    ) -> Result<Vec<Row>, Report> {
        let (gid, step) = self.next_step().await?;
        self.run_step(Ask::Each(gid, step, which, action), &[])
            .await
    }

    /// Changes accounts, and returns their new rows.
    pub async fn change(&mut self, statements: Vec<Statement>) -> Result<Vec<Row>, Report> {
        let (gid, step) = self.next_step().await?;
        if let Some(open) = &mut self.open {
            open.has_written = true;
        }
        let ask = Ask::Work(gid, step, statements.clone());
        self.run_step(ask, &statements).await
    }

    /// Fails if the transaction is read-only. `command` is for the error message.
    pub fn check_writable(&self, command: &str) -> Result<(), Report> {
        if self.read_only {
            let message = format!("cannot execute {command} in a read-only transaction");
            Err(Report::error(sqlstate::READ_ONLY_SQL_TRANSACTION, message))
        } else {
            Ok(())
        }
    }

    pub fn begin(&mut self, modes: Modes) -> Result<Completion, Report> {
        self.set_modes(modes)?;
        let is_nested = self.status != Status::Idle;
        self.status = Status::InTransaction;
        let warning = || {
            Report::warning(
                sqlstate::ACTIVE_SQL_TRANSACTION,
                "there is already a transaction in progress",
            )
        };
        Ok(("BEGIN", is_nested.then(warning)))
    }

    pub fn has_written(&self) -> bool {
        self.open.as_ref().is_some_and(|open| open.has_written)
    }

    /// Handles `set transaction`.
    pub fn set_modes(&mut self, modes: Modes) -> Result<Completion, Report> {
        if modes.repeatable {
            let message = "bank-server has READ COMMITTED transactions only";
            let hint = "Read with FOR SHARE: then no other transaction changes these accounts \
                        until yours has ended.";
            return Err(Report::error(sqlstate::FEATURE_NOT_SUPPORTED, message).hint(hint));
        }
        if self.read_only && modes.read_only == Some(false) && self.open.is_some() {
            return Err(Report::error(
                sqlstate::ACTIVE_SQL_TRANSACTION,
                "transaction read-write mode must be set before any query",
            ));
        }
        self.read_only = modes.read_only.unwrap_or(self.read_only);
        Ok(("SET", None))
    }

    /// Commits the transaction. If it has failed, this rolls it back and returns the tag
    /// `ROLLBACK`.
    pub async fn commit(&mut self) -> Result<Completion, Report> {
        if self.status == Status::Failed {
            return self.rollback().await;
        }

        let warning = self.warning_if_idle();
        self.status = Status::Idle;
        self.read_only = false;
        if let Some(open) = self.open.take() {
            // If nothing changed, an abort has the same effect and doesn't write to the disk.
            let decision = if open.has_written {
                Decision::Commit
            } else {
                Decision::Abort
            };
            self.call(Ask::Finish(open.gid, decision)).await?;
        }
        Ok(("COMMIT", warning))
    }

    pub async fn rollback(&mut self) -> Result<Completion, Report> {
        let warning = self.warning_if_idle();
        self.status = Status::Idle;
        self.read_only = false;
        self.abort_work().await?;
        Ok(("ROLLBACK", warning))
    }

    /// Aborts the transaction's work after an error. A transaction block then rejects statements
    /// until the client ends it.
    pub async fn fail(&mut self) {
        if self.status == Status::InTransaction {
            self.status = Status::Failed;
        }
        // If the node has stopped, there's nothing to abort.
        let _ = self.abort_work().await;
    }

    /// Handles `prepare transaction`. This ends the session's transaction even if it's rejected.
    pub async fn prepare(&mut self, prepared: Prepared) -> Result<Completion, Report> {
        if self.status != Status::InTransaction {
            return self.rollback().await;
        }
        if prepared.name.len() > MAX_NAME_BYTES {
            self.rollback().await?;
            let message = format!("transaction identifier \"{}\" is too long", prepared.name);
            return Err(Report::error(sqlstate::INVALID_PARAMETER_VALUE, message));
        }

        let gid = match &self.open {
            Some(open) => open.gid,
            None => {
                let (gid, _step) = self.next_step().await?;
                gid
            }
        };
        self.status = Status::Idle;
        self.read_only = false;
        self.open = None;

        let name = prepared.name.clone();
        match self.call(Ask::Prepare(gid, prepared)).await? {
            Answer::Participant(Reply::Vote(Vote::Yes)) => Ok(("PREPARE TRANSACTION", None)),
            Answer::NameTaken => {
                let message = format!("transaction identifier \"{name}\" is already in use");
                Err(Report::error(sqlstate::DUPLICATE_OBJECT, message))
            }
            Answer::Participant(Reply::Vote(_)) => {
                let message = "maximum number of prepared transactions reached";
                let hint = "Commit or roll back some of those in pg_prepared_xacts.";
                Err(Report::error(sqlstate::OUT_OF_MEMORY, message).hint(hint))
            }
            other => Err(unexpected(&other)),
        }
    }

    /// Handles `commit prepared` and `rollback prepared`.
    pub async fn finish_prepared(
        &mut self,
        name: &str,
        decision: Decision,
    ) -> Result<Completion, Report> {
        let tag = match decision {
            Decision::Commit => "COMMIT PREPARED",
            Decision::Abort => "ROLLBACK PREPARED",
        };
        if self.status != Status::Idle {
            let message = format!("{tag} cannot run inside a transaction block");
            return Err(Report::error(sqlstate::ACTIVE_SQL_TRANSACTION, message));
        }

        match self
            .call(Ask::FinishPrepared(name.into(), decision))
            .await?
        {
            Answer::NoSuchName => {
                let message =
                    format!("prepared transaction with identifier \"{name}\" does not exist");
                Err(Report::error(sqlstate::UNDEFINED_OBJECT, message))
            }
            _ => Ok((tag, None)),
        }
    }

    /// Returns the prepared transactions of all sessions.
    pub async fn list_prepared(&self) -> Result<Vec<(Gid, Prepared)>, Report> {
        match self.call(Ask::List).await? {
            Answer::Prepared(prepared) => Ok(prepared),
            other => Err(unexpected(&other)),
        }
    }

    fn warning_if_idle(&self) -> Option<Report> {
        let idle = self.status == Status::Idle;
        idle.then(|| {
            Report::warning(
                sqlstate::NO_ACTIVE_SQL_TRANSACTION,
                "there is no transaction in progress",
            )
        })
    }

    async fn abort_work(&mut self) -> Result<(), Report> {
        if let Some(open) = self.open.take() {
            self.call(Ask::Finish(open.gid, Decision::Abort)).await?;
        }
        Ok(())
    }

    /// Returns the transaction's ID and the number of its next step. The first call gets the ID
    /// from the node.
    async fn next_step(&mut self) -> Result<(Gid, u32), Report> {
        let open = match &mut self.open {
            Some(open) => open,
            None => match self.call(Ask::Begin).await? {
                Answer::Begun(gid) => self.open.insert(OpenTransaction {
                    gid,
                    step: 0,
                    has_written: false,
                }),
                other => return Err(unexpected(&other)),
            },
        };
        open.step += 1;
        Ok((open.gid, open.step))
    }

    /// Calls the node. This ignores cancellation, because a client that asked for a commit needs to
    /// know the outcome.
    async fn call(&self, ask: Ask) -> Result<Answer, Report> {
        self.shell.call(ask).await.map_err(|err| stopped(&err))
    }

    /// Runs a step that may wait for a lock, until it's canceled or times out. `statements` is only
    /// used for error details.
    async fn run_step(&self, ask: Ask, statements: &[Statement]) -> Result<Vec<Row>, Report> {
        let answer = match self.shell.ask(ask).map_err(|err| stopped(&err))? {
            Asked::Answered(answer) => answer,
            Asked::Waits(mut answers) => {
                // Dropping `answers` cancels the step.
                let answer = tokio::select! {
                    biased;
                    answer = answers.next() => answer,
                    () = self.cancel.notified() => {
                        return Err(Report::error(
                            sqlstate::QUERY_CANCELED,
                            "canceling statement due to user request",
                        ));
                    }
                    err = wait_for_timeout(self.wait_limit) => return Err(err),
                };
                answer
                    .map_err(|err| stopped(&err))?
                    .ok_or_else(|| stopped(&ShellError::Stopped))?
            }
        };

        match answer {
            Answer::Participant(Reply::Rows { rows, .. }) => Ok(rows),
            Answer::Participant(Reply::Refused(err)) => {
                Err(refusal::to_report(&err, statements, &self.schema))
            }
            other => Err(unexpected(&other)),
        }
    }
}

/// Aborts the open transaction when the session ends.
impl Drop for Transaction {
    fn drop(&mut self) {
        if let Some(open) = self.open.take() {
            // If the node has stopped, there's nothing to abort.
            let _ = self.shell.ask(Ask::Finish(open.gid, Decision::Abort));
        }
    }
}

/// Sleeps until `limit` has passed, and returns the error to report. Without a limit, it never
/// returns.
async fn wait_for_timeout(limit: Option<WaitLimit>) -> Report {
    let Some(WaitLimit {
        duration,
        is_lock_timeout,
    }) = limit
    else {
        return std::future::pending().await;
    };
    tokio::time::sleep(duration).await;
    if is_lock_timeout {
        Report::error(
            sqlstate::LOCK_NOT_AVAILABLE,
            "canceling statement due to lock timeout",
        )
    } else {
        Report::error(
            sqlstate::QUERY_CANCELED,
            "canceling statement due to statement timeout",
        )
    }
}

fn stopped(err: &ShellError) -> Report {
    Report::fatal(
        sqlstate::ADMIN_SHUTDOWN,
        format!("the server is stopping: {err}"),
    )
}

fn unexpected(answer: &Answer) -> Report {
    let message =
        format!("the participant has answered something else than it was asked: {answer:?}");
    Report::error(sqlstate::INTERNAL_ERROR, message)
}

pub fn unix_micros() -> i64 {
    UNIX_EPOCH
        .elapsed()
        .map_or(0, |elapsed| elapsed.as_micros() as i64)
}
