//! Executes a planned statement for a [`Session`].
//!
//! Statements about rows go to [`Query`], and those about transactions go to the session's
//! transaction. The rest, such as `set` and `deallocate`, are handled here.

use super::node::Prepared;
use super::plan::Plan;
use super::query::{Query, Row};
use super::session::Session;
use super::sql::{Action, Change, Statement, Table};
use super::transaction::{Completion, unix_micros};
use super::value::Value;
use crate::wire::{Report, Status, sqlstate};
use dist_commit::Decision;

#[derive(Default)]
pub(super) struct StatementResult {
    pub rows: Vec<Row>,
    /// The command tag. It's `None` for a `select`, whose tag depends on how many rows are sent.
    pub tag: Option<String>,
    /// A warning or notice for the client.
    pub notice: Option<Report>,
}

impl StatementResult {
    fn tagged(tag: &str) -> StatementResult {
        StatementResult {
            tag: Some(tag.into()),
            ..StatementResult::default()
        }
    }
}

impl From<Completion> for StatementResult {
    fn from((tag, notice): Completion) -> StatementResult {
        StatementResult {
            notice,
            ..StatementResult::tagged(tag)
        }
    }
}

impl Session {
    /// Fails if the transaction has been aborted by an error, unless `statement` ends it.
    pub(super) fn check_not_aborted(&self, statement: &Statement) -> Result<(), Report> {
        let ends_transaction = matches!(
            statement,
            Statement::Commit | Statement::Rollback | Statement::PrepareTransaction(_)
        );
        if self.transaction.status != Status::Failed || ends_transaction {
            return Ok(());
        }
        Err(Report::error(
            sqlstate::IN_FAILED_SQL_TRANSACTION,
            "current transaction is aborted, commands ignored until end of transaction block",
        ))
    }

    /// Runs a statement, and casts its rows to the types that the plan promised.
    pub(super) async fn run(
        &mut self,
        plan: &Plan,
        parameters: &[Value],
    ) -> Result<StatementResult, Report> {
        self.check_not_aborted(&plan.statement)?;
        self.transaction.wait_limit = self.settings.wait_limit();
        self.info.has_written = self.transaction.has_written();

        let mut result = self.dispatch(plan, parameters).await?;
        for row in &mut result.rows {
            for (value, column) in row.iter_mut().zip(&plan.columns) {
                *value = std::mem::replace(value, Value::Null).cast(column.oid)?;
            }
        }
        Ok(result)
    }

    async fn dispatch(
        &mut self,
        plan: &Plan,
        parameters: &[Value],
    ) -> Result<StatementResult, Report> {
        match &plan.statement {
            Statement::Select(select) => {
                let mut query = Query::new(&mut self.transaction, plan, parameters, &self.info);
                let rows = query.select(select, &plan.columns).await?;
                Ok(StatementResult {
                    rows,
                    ..StatementResult::default()
                })
            }
            Statement::Change(change) => self.run_change(plan, change, parameters).await,
            Statement::Set { .. }
            | Statement::Reset(_)
            | Statement::Show(_)
            | Statement::Deallocate(_)
            | Statement::Discard => self.run_session_command(&plan.statement).await,
            Statement::Create {
                name,
                is_schema,
                if_not_exists,
            } => self.create(name, *is_schema, *if_not_exists),
            other => self.run_transaction_command(other).await,
        }
    }

    async fn run_change(
        &mut self,
        plan: &Plan,
        change: &Change,
        parameters: &[Value],
    ) -> Result<StatementResult, Report> {
        let command = match change.action {
            Action::Insert { .. } => "INSERT",
            Action::Update(_) => "UPDATE",
            Action::Delete => "DELETE",
            Action::Truncate => "TRUNCATE TABLE",
        };
        self.transaction.check_writable(command)?;

        let mut query = Query::new(&mut self.transaction, plan, parameters, &self.info);
        let (count, rows) = query.change(change).await?;

        let tag = match change.action {
            Action::Insert { .. } => format!("INSERT 0 {count}"),
            Action::Truncate => command.into(),
            _ => format!("{command} {count}"),
        };
        Ok(StatementResult {
            rows,
            ..StatementResult::tagged(&tag)
        })
    }

    async fn run_transaction_command(
        &mut self,
        statement: &Statement,
    ) -> Result<StatementResult, Report> {
        let (tag, notice) = match statement {
            Statement::Begin(modes) => self.transaction.begin(*modes)?,
            Statement::Start(modes) => {
                let (_, notice) = self.transaction.begin(*modes)?;
                ("START TRANSACTION", notice)
            }
            Statement::SetTransaction(modes) => self.transaction.set_modes(*modes)?,
            Statement::Commit => self.transaction.commit().await?,
            Statement::PrepareTransaction(name) => {
                let prepared = Prepared {
                    name: name.clone(),
                    at: unix_micros(),
                    owner: self.info.user.clone(),
                    database: self.info.database.clone(),
                };
                self.transaction.prepare(prepared).await?
            }
            Statement::CommitPrepared(name) => {
                self.transaction
                    .finish_prepared(name, Decision::Commit)
                    .await?
            }
            Statement::RollbackPrepared(name) => {
                self.transaction
                    .finish_prepared(name, Decision::Abort)
                    .await?
            }
            _ => self.transaction.rollback().await?,
        };

        // Go by the tag, because committing a failed transaction rolls it back.
        if matches!(tag, "COMMIT" | "PREPARE TRANSACTION" | "ROLLBACK") {
            self.settings.end_transaction(tag != "ROLLBACK");
            self.portals.clear();
        }
        Ok((tag, notice).into())
    }

    async fn run_session_command(
        &mut self,
        statement: &Statement,
    ) -> Result<StatementResult, Report> {
        match statement {
            Statement::Reset(name) if name == "all" => {
                self.settings.reset();
                Ok(StatementResult::tagged("RESET"))
            }
            Statement::Reset(name) => {
                self.settings.set(name, None, false)?;
                Ok(StatementResult::tagged("RESET"))
            }
            Statement::Set { name, value, local } => {
                self.settings.set(name, value.as_deref(), *local)?;
                Ok(StatementResult::tagged("SET"))
            }
            Statement::Show(name) => {
                let value = match name.as_str() {
                    "transaction_read_only" if self.transaction.read_only => "on",
                    name => self.settings.get(name)?,
                };
                let value = Value::Text(value.into());
                Ok(StatementResult {
                    rows: vec![vec![value]],
                    ..StatementResult::tagged("SHOW")
                })
            }
            Statement::Deallocate(Some(name)) => match self.statements.remove(name) {
                Some(_) => Ok(StatementResult::tagged("DEALLOCATE")),
                None => {
                    let message = format!("prepared statement \"{name}\" does not exist");
                    Err(Report::error(sqlstate::INVALID_SQL_STATEMENT_NAME, message))
                }
            },
            Statement::Deallocate(None) => {
                self.statements.retain(|name, _| name.is_empty());
                Ok(StatementResult::tagged("DEALLOCATE ALL"))
            }
            // Only `discard all` is left.
            _ => {
                if self.transaction.status != Status::Idle {
                    return Err(Report::error(
                        sqlstate::ACTIVE_SQL_TRANSACTION,
                        "DISCARD ALL cannot run inside a transaction block",
                    ));
                }
                self.statements.retain(|name, _| name.is_empty());
                self.settings.reset();
                Ok(StatementResult::tagged("DISCARD ALL"))
            }
        }
    }

    /// Handles `create schema` and `create table`. Ours always exist and we can't create others, so
    /// this only succeeds with `if not exists`.
    fn create(
        &self,
        target: &Table,
        is_schema: bool,
        if_not_exists: bool,
    ) -> Result<StatementResult, Report> {
        let Table { schema, name, .. } = target;
        let ours = &self.info.schema;
        let is_ours = if is_schema {
            name == ours
        } else {
            name == "accounts" && schema.as_ref().is_none_or(|schema| schema == ours)
        };
        let (tag, kind, code) = if is_schema {
            ("CREATE SCHEMA", "schema", sqlstate::DUPLICATE_SCHEMA)
        } else {
            ("CREATE TABLE", "relation", sqlstate::DUPLICATE_TABLE)
        };

        if !is_ours {
            let message = format!("bank-server cannot create the {kind} \"{name}\"");
            let hint = format!(
                "It has one table, {}.accounts. Its option --schema names the schema.",
                self.info.schema
            );
            return Err(Report::error(sqlstate::FEATURE_NOT_SUPPORTED, message).hint(hint));
        }

        let message = format!("{kind} \"{name}\" already exists");
        if if_not_exists {
            Ok(StatementResult {
                notice: Some(Report::notice(code, format!("{message}, skipping"))),
                ..StatementResult::tagged(tag)
            })
        } else {
            Err(Report::error(code, message))
        }
    }
}
