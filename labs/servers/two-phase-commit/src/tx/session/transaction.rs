//! A client's transaction, and how it ends.

use super::{End, Session, link_to};
use crate::tx::link::{Answer, Link};
use crate::tx::manager::Decided;
use crate::wire::{Report, Status};
use dist_commit::Gid;
use std::rc::Rc;

/// Whether there is a transaction.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
enum Mode {
    /// There is none. A statement is a transaction of its own, at its participant.
    #[default]
    Idle,
    /// The session has begun it for several statements that came together, and ends it behind them.
    Implicit,
    /// The client has begun it.
    Explicit,
}

/// A client's transaction. Each [`Link`] knows whether its participant takes part in it.
#[derive(Clone, Debug, Default)]
pub(super) struct Transaction {
    mode: Mode,
    /// Whether it has failed, and waits for its end.
    pub has_failed: bool,
    /// What follows `begin` at a participant: ` read only`.
    pub modes: String,
    /// The first participant whose data it has used.
    pub first_used: Option<usize>,
    /// Whether it has changed a setting of the session.
    pub has_changed_settings: bool,
    /// Its identifier, if the client has asked for it.
    pub id: Option<Gid>,
}

impl Transaction {
    /// The client begins it, or adds modes to it.
    pub fn begin(&mut self, modes: &str) {
        self.mode = Mode::Explicit;
        self.modes += modes;
    }

    /// Begins one for the statements that have come together, if there is none.
    pub fn begin_implicitly(&mut self) {
        if self.mode == Mode::Idle {
            self.mode = Mode::Implicit;
        }
    }

    /// Whether the client has begun it.
    pub fn is_explicit(&self) -> bool {
        self.mode == Mode::Explicit
    }

    /// There was an error in it.
    pub fn fail(&mut self) {
        self.has_failed |= self.mode != Mode::Idle;
    }

    /// What a client is told.
    pub fn status(&self) -> Status {
        match self.mode {
            Mode::Idle => Status::Idle,
            _ if self.has_failed => Status::Failed,
            _ => Status::InTransaction,
        }
    }
}

impl Session {
    /// The participants at which the transaction has begun.
    pub(super) fn enlisted(&self) -> Vec<usize> {
        let has_begun = |link: &Link| link.status != Status::Idle;
        (0..self.links.len())
            .filter(|index| self.links[*index].as_ref().is_ok_and(has_begun))
            .collect()
    }

    /// Ends the transaction that the session has begun, if there is one.
    pub(super) async fn end_implicitly(&mut self) -> Result<(), End> {
        if self.transaction.mode != Mode::Implicit {
            return Ok(());
        }
        let result = self.commit().await;
        self.report_nonfatal(result.map(|_tag| ()))
    }

    /// Commits the transaction. The result is the command tag; an error says why the transaction was rolled back.
    ///
    /// If one participant has written, that is a plain commit. If several have, each prepares, and the coordinator decides.
    /// The others end last, so their locks hold until the changes are visible.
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
        if result.is_err() {
            // The client needs the first error, and a lost connection shows at its next use.
            let _ = self.roll_back().await;
            return result.map(|()| "ROLLBACK");
        }

        self.transaction = Transaction::default();
        if let Err(err) = self.run_on_each(&self.enlisted(), "COMMIT").await {
            let message = format!(
                "the transaction is committed, but a database that it has only read says: {err}"
            );
            self.warn("01000", &message);
        }
        Ok("COMMIT")
    }

    /// Those of `indexes` that have written or locked a row. Only a database knows: a view or a function may do both.
    async fn find_writers(&mut self, indexes: &[usize]) -> Result<Vec<usize>, End> {
        if self.transaction.id.is_some() && indexes.is_empty() {
            // Its outcome must be known even if it has changed nothing, so a participant must prepare it.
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

    /// A plain commit.
    async fn commit_one_phase(&mut self, indexes: &[usize]) -> Result<(), End> {
        match self.run_on_each(indexes, "COMMIT").await {
            Ok(responses) if responses.iter().all(|response| response.tag == "COMMIT") => Ok(()),
            Ok(_) => {
                Err(Report::error("40000", "a database has rolled the transaction back").into())
            }
            Err(err) if err.is_fatal() => {
                let message = format!(
                    "whether the transaction is committed is not known: {}",
                    err.message()
                );
                let hint = "Connect again and look. If a transaction sends \"select tx_id()\" \
                            before its commit, \"select tx_outcome('ID')\" answers this question.";
                Err(Report::fatal("08007", message).hint(hint).into())
            }
            Err(err) => Err(err.into()),
        }
    }

    /// Two-phase commit.
    async fn commit_two_phase(&mut self, writers: &[usize]) -> Result<(), End> {
        let shared = Rc::clone(&self.shared);
        let gid = self.gid().await?;

        let mut lent: Vec<(usize, Link)> = Vec::with_capacity(writers.len());
        for index in writers {
            let schema = &shared.participants[*index].schema;
            let message =
                format!("the connection to the database of {schema} was lost during a commit");
            let lost = Err(Report::fatal("08006", message).hint("Connect again."));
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
                    self.warn("01000", &message);
                }
                Ok(())
            }
            // `ROLLBACK PREPARED` does not undo `set`, so the databases would differ from now on.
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
                Err(Report::fatal("08007", message).hint(hint).into())
            }
        }
    }

    /// The transaction's identifier. It gets one now if it has none.
    pub(super) async fn gid(&mut self) -> Result<Gid, End> {
        let gid = match self.transaction.id {
            Some(gid) => gid,
            None => self.shared.manager.begin().await?,
        };
        Ok(*self.transaction.id.insert(gid))
    }

    /// Rolls the transaction back. The result is the command tag.
    pub(super) async fn roll_back(&mut self) -> Result<&'static str, End> {
        self.forget_transaction();
        self.run_on_each(&self.enlisted(), "ROLLBACK").await?;
        Ok("ROLLBACK")
    }

    /// Ends the transaction here. If the client has asked for its identifier, it counts as aborted from now on.
    pub(super) fn forget_transaction(&mut self) {
        if let Some(gid) = std::mem::take(&mut self.transaction).id {
            self.shared.manager.abort(gid);
        }
    }

    /// At an error, PostgreSQL releases the locks that were taken since the last savepoint. So the other participants get
    /// an error too.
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

    /// Sends a command to each of these participants at once, and reads all answers. A lost connection is reported first.
    pub(super) async fn run_on_each(
        &mut self,
        indexes: &[usize],
        sql: &str,
    ) -> Result<Vec<Answer>, Report> {
        for index in indexes {
            // A connection that is lost has no answer either.
            let _ = link_to(&mut self.links, *index)?.start(sql).await;
        }

        let mut responses = Vec::new();
        let mut lost = Ok(());
        for index in indexes {
            match link_to(&mut self.links, *index)?.answer().await {
                Ok(response) => responses.push(response),
                Err(err) => {
                    self.links[*index] = Err(err.clone());
                    lost = Err(err);
                }
            }
        }

        self.forward_notices();
        lost.and(responses.into_iter().collect())
    }
}
