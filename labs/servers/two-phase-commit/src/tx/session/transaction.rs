//! Tracks a client's transaction across the participants, and commits it or rolls it back.
//!
//! We only use two-phase commit if several databases have written or locked rows, or if the client
//! asked for the transaction's ID. Otherwise a plain `COMMIT` is enough.

use super::{End, Session, link_to};
use crate::tx::link::{Answer, Link};
use crate::tx::manager::Decided;
use crate::wire::{Report, Status, sqlstate};
use dist_commit::Gid;
use std::rc::Rc;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
enum Mode {
    /// There's no transaction, so each statement commits by itself on its participant.
    #[default]
    Idle,
    /// We started the transaction for statements that arrived together, and will end it after them.
    Implicit,
    /// The client sent `begin`.
    Explicit,
}

/// A client's transaction. Each [`Link`] knows whether its participant has joined.
#[derive(Clone, Debug, Default)]
pub(super) struct Transaction {
    mode: Mode,
    /// Whether a statement has failed, so that the transaction can't commit.
    pub has_failed: bool,
    /// The text to append to each participant's `begin`, such as `" read only"`.
    pub modes: String,
    /// The first participant whose data the transaction used.
    pub first_used: Option<usize>,
    /// Whether it has run a `set` that outlives the transaction.
    pub has_changed_settings: bool,
    /// Its ID, once the client has asked for it or two-phase commit needs it.
    pub id: Option<Gid>,
}

impl Transaction {
    /// Handles the client's `begin`. If a transaction is already open, it becomes explicit and
    /// gains these modes.
    pub fn begin(&mut self, modes: &str) {
        self.mode = Mode::Explicit;
        self.modes += modes;
    }

    /// Starts an implicit transaction, unless one is already open.
    pub fn begin_implicitly(&mut self) {
        if self.mode == Mode::Idle {
            self.mode = Mode::Implicit;
        }
    }

    pub fn is_explicit(&self) -> bool {
        self.mode == Mode::Explicit
    }

    /// Marks the transaction as failed, if there is one.
    pub fn fail(&mut self) {
        self.has_failed |= self.mode != Mode::Idle;
    }

    /// Returns the status to report in `ReadyForQuery`.
    pub fn status(&self) -> Status {
        match self.mode {
            Mode::Idle => Status::Idle,
            _ if self.has_failed => Status::Failed,
            _ => Status::InTransaction,
        }
    }
}

impl Session {
    /// Returns the participants that have joined the transaction.
    pub(super) fn enlisted(&self) -> Vec<usize> {
        let has_begun = |link: &Link| link.status != Status::Idle;
        (0..self.links.len())
            .filter(|index| self.links[*index].as_ref().is_ok_and(has_begun))
            .collect()
    }

    /// Commits the implicit transaction, if there is one, or rolls it back if it has failed.
    pub(super) async fn end_implicitly(&mut self) -> Result<(), End> {
        if self.transaction.mode != Mode::Implicit {
            return Ok(());
        }
        let result = self.commit().await;
        self.report_nonfatal(result.map(|_tag| ()))
    }

    /// Commits the transaction and returns the command tag, which is `ROLLBACK` if it had already
    /// failed.
    ///
    /// Participants that only read commit last, so that they hold their locks until the changes are
    /// visible.
    pub(super) async fn commit(&mut self) -> Result<&'static str, End> {
        if self.transaction.has_failed {
            return self.roll_back().await;
        }

        let key = Rc::clone(&self.key);
        let indexes = self.enlisted();
        let _busy = key.is_used_at(&indexes);
        let result = match self.find_writers(&indexes).await {
            Ok(writers) if writers.len() > 1 || self.transaction.id.is_some() => {
                self.commit_two_phase(&writers).await
            }
            Ok(writers) if writers.is_empty() => self.commit_one_phase(&indexes).await,
            Ok(writers) => self.commit_one_phase(&writers).await,
            Err(end) => Err(end),
        };
        if let Err(end) = result {
            // Report the original error. If this loses a connection, its next use will fail.
            let _ = self.roll_back().await;
            return Err(end);
        }

        self.transaction = Transaction::default();
        if let Err(err) = self.run_on_each(&self.enlisted(), "COMMIT").await {
            let message = format!(
                "the transaction is committed, but a database that it has only read says: {err}"
            );
            self.warn(sqlstate::WARNING, &message);
        }
        Ok("COMMIT")
    }

    /// Returns the participants in `indexes` that have to be treated as writers. If it makes a
    /// difference, we ask the databases, because even a view or a function can write or lock a row.
    async fn find_writers(&mut self, indexes: &[usize]) -> Result<Vec<usize>, End> {
        if self.transaction.id.is_some() && indexes.is_empty() {
            // The client can ask for the outcome even if nothing changed, so some participant has
            // to prepare the transaction.
            self.run_on_each(&[self.names.reachable], "BEGIN").await?;
            return Ok(vec![self.names.reachable]);
        }
        if self.transaction.id.is_some() || indexes.len() < 2 {
            return Ok(indexes.to_vec());
        }

        let has_written = |index: &usize| {
            self.links[*index]
                .as_ref()
                .is_ok_and(|link| link.has_written)
        };
        let (mut writers, others): (Vec<usize>, Vec<usize>) =
            indexes.iter().copied().partition(has_written);
        let sql = "select pg_current_xact_id_if_assigned() is not null";
        let responses = self.run_on_each(&others, sql).await?;
        for (index, response) in others.iter().zip(responses) {
            if response.rows != ["f"] {
                writers.push(*index);
            }
        }
        Ok(writers)
    }

    async fn commit_one_phase(&mut self, indexes: &[usize]) -> Result<(), End> {
        match self.run_on_each(indexes, "COMMIT").await {
            Ok(responses) if responses.iter().all(|response| response.tag == "COMMIT") => Ok(()),
            Ok(_) => Err(Report::error(
                sqlstate::TRANSACTION_ROLLBACK,
                "a database has rolled the transaction back",
            )
            .into()),
            Err(err) if err.is_fatal() => {
                let message = format!(
                    "whether the transaction is committed is not known: {}",
                    err.message()
                );
                let hint = "Connect again and look. If a transaction sends \"select tx_id()\" \
                            before its commit, \"select tx_outcome('ID')\" answers this question.";
                Err(
                    Report::fatal(sqlstate::TRANSACTION_RESOLUTION_UNKNOWN, message)
                        .hint(hint)
                        .into(),
                )
            }
            Err(err) => Err(err.into()),
        }
    }

    async fn commit_two_phase(&mut self, writers: &[usize]) -> Result<(), End> {
        let shared = Rc::clone(&self.shared);
        let gid = self.gid().await?;

        // Lend the connections to the manager. The errors stay in place of any that don't come
        // back.
        let mut lent: Vec<(usize, Link)> = Vec::with_capacity(writers.len());
        for index in writers {
            let schema = &shared.participants[*index].schema;
            let message =
                format!("the connection to the database of {schema} was lost during a commit");
            let lost =
                Err(Report::fatal(sqlstate::CONNECTION_FAILURE, message).hint("Connect again."));
            lent.push((*index, std::mem::replace(&mut self.links[*index], lost)?));
        }

        self.transaction.id = None;
        let (decided, links) = shared.manager.commit(gid, lent).await;
        for (index, link) in links {
            self.links[index] = Ok(link);
        }
        self.forward_notices();

        match decided {
            Decided::Committed(unconfirmed) => {
                for index in unconfirmed {
                    let schema = &shared.participants[index].schema;
                    let message = format!(
                        "the transaction is committed, and the database of {schema} has not \
                         confirmed it yet: until then it shows the old rows"
                    );
                    self.warn(sqlstate::WARNING, &message);
                }
                Ok(())
            }
            // `ROLLBACK PREPARED` doesn't undo a `set`, so the databases would disagree from now
            // on.
            Decided::Aborted(err) if self.transaction.has_changed_settings => {
                let hint = "The transaction is rolled back, but its SET cannot be: connect again. \
                            SET LOCAL avoids this.";
                Err(Report::fatal(err.sqlstate(), err.message())
                    .hint(hint)
                    .into())
            }
            Decided::Aborted(err) => Err(err.into()),
            Decided::Unknown(err) => {
                let id = shared.manager.id_of(gid);
                let message = format!(
                    "the coordinator has stopped, so the outcome of transaction {id} is not known \
                     yet: {err}"
                );
                let hint = format!("Connect again and send: select tx_outcome('{id}')");
                Err(
                    Report::fatal(sqlstate::TRANSACTION_RESOLUTION_UNKNOWN, message)
                        .hint(hint)
                        .into(),
                )
            }
        }
    }

    /// Returns the transaction's ID, and allocates one if necessary.
    pub(super) async fn gid(&mut self) -> Result<Gid, End> {
        let gid = match self.transaction.id {
            Some(gid) => gid,
            None => self.shared.manager.begin().await?,
        };
        Ok(*self.transaction.id.insert(gid))
    }

    /// Rolls the transaction back, and returns the command tag.
    pub(super) async fn roll_back(&mut self) -> Result<&'static str, End> {
        self.forget_transaction();
        self.run_on_each(&self.enlisted(), "ROLLBACK").await?;
        Ok("ROLLBACK")
    }

    /// Resets our transaction state without telling the databases. If the transaction has an ID,
    /// the coordinator counts it as aborted.
    pub(super) fn forget_transaction(&mut self) {
        if let Some(gid) = std::mem::take(&mut self.transaction).id {
            self.shared.manager.abort(gid);
        }
    }

    /// Makes the transaction fail in every other database too, by sending invalid SQL. After an
    /// error, PostgreSQL releases the locks taken since the last savepoint, and that has to happen
    /// everywhere.
    pub(super) async fn spread_failure(&mut self) -> Result<(), End> {
        for link in self.links.iter_mut().flatten() {
            if link.status == Status::InTransaction {
                let _expected_error = link
                    .ask("\"tx-server: the transaction has failed\"")
                    .await?;
            }
        }
        Ok(())
    }

    /// Runs a command on these participants in parallel, and returns their results in order. A lost
    /// connection takes precedence over a SQL error.
    pub(super) async fn run_on_each(
        &mut self,
        indexes: &[usize],
        sql: &str,
    ) -> Result<Vec<Answer>, Report> {
        for index in indexes {
            // If the connection is lost, reading its response will fail too.
            let _ = link_to(&mut self.links, *index)?.start(sql).await;
        }

        let mut responses = Vec::new();
        let mut lost = None;
        for index in indexes {
            match link_to(&mut self.links, *index)?.answer().await {
                Ok(response) => responses.push(response),
                Err(err) => {
                    self.links[*index] = Err(err.clone());
                    lost = Some(err);
                }
            }
        }

        self.forward_notices();
        match lost {
            Some(err) => Err(err),
            None => responses.into_iter().collect(),
        }
    }
}
