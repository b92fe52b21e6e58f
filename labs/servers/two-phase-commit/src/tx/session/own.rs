//! Executes the statements that the coordinator handles itself: `begin`, `commit`, `rollback`,
//! `tx_id()` and `tx_outcome()`. The router has already parsed them into an [`Own`].

use super::{End, Session, link_to};
use crate::tx::route::Own;
use crate::wire::{Column, Format, Reply, Report, oid, sqlstate};
use dist_commit::Outcome;

impl Own {
    /// Describes the statement's only result column, or returns `None` if it doesn't return rows.
    pub(super) fn column(&self, format: Format) -> Option<Column<'_>> {
        match self {
            Own::Id(name) | Own::Outcome(name, _) => Some(Column::new(name, oid::TEXT, format)),
            _ => None,
        }
    }

    pub(super) fn parameter_types(&self) -> Vec<u32> {
        match self {
            Own::Outcome(_, None) => vec![oid::TEXT],
            _ => Vec::new(),
        }
    }
}

impl Session {
    /// Runs a statement and buffers its response. In the extended protocol, `value` is its
    /// parameter, and `extended` is the format of its result.
    pub(super) async fn run_own(
        &mut self,
        own: &Own,
        value: Option<&str>,
        extended: Option<Format>,
    ) -> Result<(), End> {
        let tag = match own {
            Own::Begin(tag, modes) => self.begin(modes).await.map(|()| *tag)?,
            Own::End { commits, chain } => self.end(*commits, *chain).await?,
            Own::Deallocate => "DEALLOCATE",
            Own::Id(_) if !self.transaction.is_explicit() => {
                let message = "tx_id() is the identifier of a transaction: send \"begin\" first";
                return Err(Report::error(sqlstate::NO_ACTIVE_SQL_TRANSACTION, message).into());
            }
            Own::Id(_) => {
                let gid = self.gid().await?;
                self.send_row(own, &self.shared.manager.id_of(gid), extended)
            }
            Own::Outcome(_, id) => {
                let id = id.as_deref().or(value).unwrap_or_default();
                let outcome = self.outcome(id).await?;
                self.send_row(own, outcome, extended)
            }
        };
        self.client.say(&Reply::CommandComplete(tag));
        Ok(())
    }

    async fn begin(&mut self, modes: &str) -> Result<(), End> {
        if self.transaction.is_explicit() {
            self.warn(
                sqlstate::ACTIVE_SQL_TRANSACTION,
                "there is already a transaction in progress",
            );
        }
        self.transaction.begin(modes);

        // Participants that join later get the modes with their `begin`, but the others need them
        // now.
        if !modes.is_empty() {
            self.may_have_snapshot |= modes.contains("isolation");
            let command = format!("SET TRANSACTION{modes}");
            self.run_on_each(&self.enlisted(), &command).await?;
        }
        Ok(())
    }

    /// Commits or rolls back, and returns the command tag. With `chain`, this starts another
    /// transaction with the same modes.
    async fn end(&mut self, commits: bool, chain: bool) -> Result<&'static str, End> {
        if !self.transaction.is_explicit() {
            if chain {
                let message = "AND CHAIN can only be used in transaction blocks";
                return Err(Report::error(sqlstate::NO_ACTIVE_SQL_TRANSACTION, message).into());
            }
            self.warn(
                sqlstate::NO_ACTIVE_SQL_TRANSACTION,
                "there is no transaction in progress",
            );
        }

        let next_modes = if chain {
            Some(self.current_modes().await?)
        } else {
            None
        };
        let tag = if commits {
            self.commit().await?
        } else {
            self.roll_back().await?
        };
        if let Some(modes) = next_modes {
            self.transaction.begin(&modes);
        }
        Ok(tag)
    }

    /// Returns the transaction's modes. We ask a participant if we can, because a `set` may have
    /// changed them.
    async fn current_modes(&mut self) -> Result<String, End> {
        let mut modes = self.transaction.modes.clone();
        if let Some(index) = self.enlisted().first()
            && !self.transaction.has_failed
        {
            let link = link_to(&mut self.links, *index)?;
            let level = link.show("transaction_isolation").await?;
            let is_read_only = link.show("transaction_read_only").await? == "on";
            let access = if is_read_only { "only" } else { "write" };
            let is_deferrable = modes.contains("deferrable") && !modes.contains("not deferrable");
            let deferrable = if is_deferrable { " deferrable" } else { "" };
            modes = format!(" isolation level {level} read {access}{deferrable}");
        }
        Ok(modes)
    }

    async fn outcome(&self, id: &str) -> Result<&'static str, End> {
        match self.shared.manager.outcome(id).await? {
            Some(Outcome::Committed) => Ok("committed"),
            Some(Outcome::Aborted) => Ok("aborted"),
            Some(Outcome::InProgress) => Ok("in progress"),
            Some(Outcome::Unknown) => {
                let message = format!(
                    "transaction {id} ended so long ago that its outcome is no longer known"
                );
                Err(Report::error(sqlstate::NOT_IN_PREREQUISITE_STATE, message).into())
            }
            None => {
                let message = format!(
                    "{id:?} is not the identifier of a transaction of this coordinator: \"select \
                     tx_id()\" gives it"
                );
                Err(Report::error(sqlstate::INVALID_PARAMETER_VALUE, message).into())
            }
        }
    }

    /// Buffers a result with a single text value, and returns its command tag.
    fn send_row(&mut self, own: &Own, text: &str, extended: Option<Format>) -> &'static str {
        // In the extended protocol, the client asks for the description separately.
        if extended.is_none() {
            let columns = own.column(Format::Text).into_iter().collect();
            self.client.say(&Reply::RowDescription(columns));
        }
        let values = vec![Some(text.as_bytes())];
        self.client.say(&Reply::DataRow(values));
        "SELECT 1"
    }
}
