//! A client's session with the bank, in both of PostgreSQL's query protocols.
//!
//! In the *simple* protocol, one `Query` message runs a string of statements. In the *extended*
//! protocol, `Parse` prepares a statement, `Bind` adds parameter values to make a *portal*,
//! `Execute` runs the portal, and `Sync` ends the exchange. Unless the client sent `begin`, we
//! commit at the end of the `Query` or at the `Sync`.

use super::connection::Output;
use super::evaluate::SessionInfo;
use super::plan::Plan;
use super::query::Row;
use super::run::StatementResult;
use super::settings::Settings;
use super::transaction::Transaction;
use super::value::Value;
use super::{plan, sql};
use crate::wire::{
    Column, Format, Message, Reply, Report, Request, Status, Target, frontend, sqlstate,
};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::vec::IntoIter;
use tokio::io::AsyncWrite;

/// How many prepared statements a session may have. The same limit applies to portals.
const MAX_NAMED: usize = 1000;
/// The row limit with which `Execute` asks for all rows.
const NO_LIMIT: u32 = 0;

pub struct Session {
    pub(super) info: SessionInfo,
    pub(super) settings: Settings,
    pub(super) transaction: Transaction,
    /// The prepared statements, by name. `None` is an empty statement.
    pub(super) statements: BTreeMap<String, Option<Rc<Plan>>>,
    pub(super) portals: BTreeMap<String, Portal>,
    /// Set after an error in the extended protocol, to ignore messages until the next `Sync`.
    skipping: bool,
}

/// A prepared statement that's bound to parameter values.
pub(super) struct Portal {
    plan: Option<Rc<Plan>>,
    parameters: Vec<Value>,
    /// The formats of the result's columns.
    formats: Vec<Format>,
    /// `None` until the statement has run.
    progress: Option<Progress>,
}

/// The part of a statement's result that we haven't sent yet.
struct Progress {
    rows: IntoIter<Row>,
    /// See [`StatementResult::tag`].
    tag: Option<String>,
}

impl Session {
    pub fn new(info: SessionInfo, settings: Settings, transaction: Transaction) -> Session {
        Session {
            info,
            settings,
            transaction,
            statements: BTreeMap::new(),
            portals: BTreeMap::new(),
            skipping: false,
        }
    }

    /// Handles one message. Returns false if the session is over.
    pub async fn handle(
        &mut self,
        message: &Message,
        out: &mut Output<impl AsyncWrite + Unpin>,
    ) -> bool {
        let request = match Request::read(message) {
            Ok(Some(request)) => request,
            // Ignore the remaining messages of a failed COPY.
            Ok(None) if frontend::is_copy(message.kind()) => return true,
            Ok(None) => {
                let message = format!(
                    "there is no message of type {:?}",
                    char::from(message.kind())
                );
                out.put(&Reply::ErrorResponse(Report::fatal(
                    sqlstate::PROTOCOL_VIOLATION,
                    message,
                )));
                return false;
            }
            Err(err) => {
                self.fail(Report::from(&err), out).await;
                // After `Query` and `Sync`, the client is waiting for `ReadyForQuery`.
                match message.kind() {
                    frontend::QUERY | frontend::SYNC => self.send_ready(out).await,
                    _ => self.skipping = true,
                }
                return true;
            }
        };

        match request {
            Request::Terminate => return false,
            Request::Sync => {
                self.skipping = false;
                self.end_implicit(out).await;
                self.send_ready(out).await;
            }
            Request::Flush => out.flush().await,
            _ if self.skipping => {}
            Request::Query(sql) => {
                self.portals.remove("");
                if let Err(report) = self.run_simple_query(sql, out).await {
                    self.fail(report, out).await;
                }
                self.end_implicit(out).await;
                self.send_ready(out).await;
            }
            other => {
                if let Err(report) = self.handle_extended(other, out).await {
                    self.fail(report, out).await;
                    self.skipping = true;
                }
            }
        }
        true
    }

    /// Aborts the transaction, and reports the error to the client.
    async fn fail(&mut self, report: Report, out: &mut Output<impl AsyncWrite + Unpin>) {
        self.transaction.fail().await;
        self.settings.end_transaction(false);
        out.put(&Reply::ErrorResponse(report));
    }

    /// Commits the work that was done outside of a transaction block.
    async fn end_implicit(&mut self, out: &mut Output<impl AsyncWrite + Unpin>) {
        if self.transaction.status == Status::Idle {
            if let Err(report) = self.transaction.commit().await {
                out.put(&Reply::ErrorResponse(report));
            }
            self.settings.end_transaction(true);
            self.portals.clear();
        }
    }

    async fn send_ready(&mut self, out: &mut Output<impl AsyncWrite + Unpin>) {
        for (name, value) in self.settings.take_changes() {
            out.put(&Reply::ParameterStatus(name, &value));
        }
        out.put(&Reply::ReadyForQuery(self.transaction.status));
        out.flush().await;
    }

    /// Runs the statements of a `Query` in order, and stops at the first error.
    async fn run_simple_query(
        &mut self,
        sql: &str,
        out: &mut Output<impl AsyncWrite + Unpin>,
    ) -> Result<(), Report> {
        let statements = sql::parse(sql)?;
        if statements.is_empty() {
            out.put(&Reply::EmptyQueryResponse);
        }

        for statement in statements {
            let plan = Plan::new(statement, &[], &self.info.schema)?;
            let result = self.run(&plan, &[]).await?;
            self.send_notice(&result, out);
            if !plan.columns.is_empty() {
                out.put(&row_description(&plan.columns, &[]));
            }
            let mut rows = result.rows.into_iter();
            let count = send_rows(&plan.columns, &[], &mut rows, NO_LIMIT, out).await;
            let tag = command_tag(&plan, result.tag.as_deref(), count);
            out.put(&Reply::CommandComplete(&tag));
            out.flush_if_full().await;
        }
        Ok(())
    }

    fn send_notice(&mut self, result: &StatementResult, out: &mut Output<impl AsyncWrite + Unpin>) {
        if let Some(notice) = &result.notice {
            out.put(&Reply::NoticeResponse(notice.clone()));
        }
    }

    async fn handle_extended(
        &mut self,
        request: Request<'_>,
        out: &mut Output<impl AsyncWrite + Unpin>,
    ) -> Result<(), Report> {
        match request {
            Request::Parse { name, sql, types } => {
                self.parse(name, sql, &types)?;
                out.put(&Reply::ParseComplete);
            }
            Request::Bind {
                portal,
                statement,
                formats,
                values,
                results,
            } => {
                let bound = self.bind(statement, &formats, &values, results)?;
                self.add_portal(portal, bound)?;
                out.put(&Reply::BindComplete);
            }
            Request::Describe(Target::Statement(name)) => {
                let plan = self.statement(name)?;
                let types = plan.as_ref().map(|plan| plan.parameters.clone());
                out.put(&Reply::ParameterDescription(types.unwrap_or_default()));
                out.put(&describe(plan.as_deref(), &[]));
            }
            Request::Describe(Target::Portal(name)) => {
                let portal = self.portals.get(name).ok_or_else(|| no_portal(name))?;
                out.put(&describe(portal.plan.as_deref(), &portal.formats));
            }
            Request::Execute { portal, rows } => self.execute(portal, rows, out).await?,
            Request::Close(target) => {
                match target {
                    Target::Statement(name) => drop(self.statements.remove(name)),
                    Target::Portal(name) => drop(self.portals.remove(name)),
                }
                out.put(&Reply::CloseComplete);
            }
            // `handle` deals with the other requests.
            _ => {}
        }
        Ok(())
    }

    fn parse(&mut self, name: &str, sql: &str, types: &[u32]) -> Result<(), Report> {
        if !name.is_empty() && self.statements.contains_key(name) {
            let message = format!("prepared statement \"{name}\" already exists");
            return Err(Report::error(
                sqlstate::DUPLICATE_PREPARED_STATEMENT,
                message,
            ));
        }
        if self.statements.len() >= MAX_NAMED && !self.statements.contains_key(name) {
            let message = format!("a session can have {MAX_NAMED} prepared statements");
            return Err(
                Report::error(sqlstate::CONFIGURATION_LIMIT_EXCEEDED, message)
                    .hint("Close some of them."),
            );
        }

        let mut statements = sql::parse(sql)?.into_iter();
        if statements.len() > 1 {
            return Err(Report::error(
                sqlstate::SYNTAX_ERROR,
                "cannot insert multiple commands into a prepared statement",
            ));
        }

        let plan = match statements.next() {
            None => None,
            Some(statement) => {
                self.check_not_aborted(&statement)?;
                Some(Rc::new(Plan::new(statement, types, &self.info.schema)?))
            }
        };
        self.statements.insert(name.into(), plan);
        Ok(())
    }

    fn statement(&self, name: &str) -> Result<Option<Rc<Plan>>, Report> {
        self.statements.get(name).cloned().ok_or_else(|| {
            let message = format!("prepared statement \"{name}\" does not exist");
            Report::error(sqlstate::INVALID_SQL_STATEMENT_NAME, message)
        })
    }

    fn bind(
        &self,
        statement: &str,
        formats: &[Format],
        values: &[Option<&[u8]>],
        results: Vec<Format>,
    ) -> Result<Portal, Report> {
        let plan = self.statement(statement)?;
        let types = plan.as_ref().map_or(&[][..], |plan| &plan.parameters);
        if values.len() != types.len() {
            let message = format!(
                "bind message supplies {} parameters, but prepared statement \"{statement}\" \
                 requires {}",
                values.len(),
                types.len()
            );
            return Err(Report::error(sqlstate::PROTOCOL_VIOLATION, message));
        }

        let mut parameters = Vec::new();
        for (index, (value, oid)) in values.iter().zip(types).enumerate() {
            parameters.push(match value {
                None => Value::Null,
                Some(bytes) => Value::decode(bytes, *oid, Format::of(formats, index))?,
            });
        }
        Ok(Portal {
            plan,
            parameters,
            formats: results,
            progress: None,
        })
    }

    fn add_portal(&mut self, name: &str, portal: Portal) -> Result<(), Report> {
        if !name.is_empty() && self.portals.contains_key(name) {
            let message = format!("cursor \"{name}\" already exists");
            return Err(Report::error(sqlstate::DUPLICATE_CURSOR, message));
        }
        if self.portals.len() >= MAX_NAMED && !self.portals.contains_key(name) {
            let message = format!("a session can have {MAX_NAMED} portals");
            return Err(
                Report::error(sqlstate::CONFIGURATION_LIMIT_EXCEEDED, message)
                    .hint("Close some of them."),
            );
        }

        self.portals.insert(name.into(), portal);
        Ok(())
    }

    /// Sends up to `limit` more rows of a portal. Its statement only runs on the first call.
    async fn execute(
        &mut self,
        name: &str,
        limit: u32,
        out: &mut Output<impl AsyncWrite + Unpin>,
    ) -> Result<(), Report> {
        // Take the portal out of the map while it runs, because `run` borrows the whole session.
        let mut portal = self.portals.remove(name).ok_or_else(|| no_portal(name))?;
        let Some(plan) = portal.plan.clone() else {
            out.put(&Reply::EmptyQueryResponse);
            self.portals.insert(name.into(), portal);
            return Ok(());
        };

        let Progress { mut rows, tag } = match portal.progress.take() {
            // Sending the tag again would tell the client that the statement ran twice. One that
            // returns rows is different, because a client may keep fetching until it gets none.
            Some(Progress { tag: Some(_), .. }) if plan.columns.is_empty() => {
                let message = format!("portal \"{name}\" cannot be run");
                return Err(Report::error(sqlstate::NOT_IN_PREREQUISITE_STATE, message)
                    .hint("Its statement has already run. Bind it again to repeat it."));
            }
            Some(progress) => progress,
            None => {
                let result = self.run(&plan, &portal.parameters).await?;
                self.send_notice(&result, out);
                Progress {
                    rows: result.rows.into_iter(),
                    tag: result.tag,
                }
            }
        };

        let count = send_rows(&plan.columns, &portal.formats, &mut rows, limit, out).await;
        if rows.len() > 0 {
            out.put(&Reply::PortalSuspended);
        } else {
            let final_tag = command_tag(&plan, tag.as_deref(), count);
            out.put(&Reply::CommandComplete(&final_tag));
        }

        portal.progress = Some(Progress { rows, tag });
        self.portals.insert(name.into(), portal);
        Ok(())
    }
}

/// Sends up to `limit` rows, which may be [`NO_LIMIT`]. Returns how many it sent.
async fn send_rows(
    columns: &[plan::Column],
    formats: &[Format],
    rows: &mut IntoIter<Row>,
    limit: u32,
    out: &mut Output<impl AsyncWrite + Unpin>,
) -> usize {
    let limit = if limit == NO_LIMIT {
        usize::MAX
    } else {
        limit as usize
    };

    let mut count = 0;
    for row in rows.take(limit) {
        let values: Vec<Option<Vec<u8>>> = row
            .iter()
            .zip(columns)
            .enumerate()
            .map(|(index, (value, column))| value.encode(column.oid, Format::of(formats, index)))
            .collect();
        out.put(&Reply::DataRow(
            values.iter().map(Option::as_deref).collect(),
        ));
        out.flush_if_full().await;
        count += 1;
    }
    count
}

/// Returns the tag that ends a response with `sent` rows. As in PostgreSQL, a statement that
/// returns rows only counts the ones in this response.
fn command_tag(plan: &Plan, tag: Option<&str>, sent: usize) -> String {
    let Some(tag) = tag else {
        return format!("SELECT {sent}");
    };
    match tag.rsplit_once(' ') {
        Some((command, _count)) if !plan.columns.is_empty() => format!("{command} {sent}"),
        _ => tag.to_string(),
    }
}

fn describe<'p>(plan: Option<&'p Plan>, formats: &[Format]) -> Reply<'p> {
    match plan {
        Some(plan) if !plan.columns.is_empty() => row_description(&plan.columns, formats),
        _ => Reply::NoData,
    }
}

fn row_description<'p>(columns: &'p [plan::Column], formats: &[Format]) -> Reply<'p> {
    let columns = columns
        .iter()
        .enumerate()
        .map(|(index, column)| Column::new(&column.name, column.oid, Format::of(formats, index)))
        .collect();
    Reply::RowDescription(columns)
}

fn no_portal(name: &str) -> Report {
    Report::error(
        sqlstate::INVALID_CURSOR_NAME,
        format!("portal \"{name}\" does not exist"),
    )
}
