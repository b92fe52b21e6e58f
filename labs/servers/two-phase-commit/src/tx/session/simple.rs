//! Proxies the simple query protocol, in which one `Query` message holds any number of statements.
//!
//! If there's just one, or they're ordinary statements that all have the same [`Plan`], we handle
//! the message as a whole. Otherwise we split it up and run one statement at a time.

use super::{Batch, End, Link, Session, link_to};
use crate::sql::{POSITION_FIELD, Source};
use crate::tx::route::{Effect, Place, Plan};
use crate::wire::{Message, Reply, Report, Request, Status, sqlstate};
use bytes::BytesMut;
use std::rc::Rc;

impl Session {
    /// Handles a `Query`. This also ends a series of extended messages that hasn't had its `Sync`.
    pub(super) async fn handle_query(&mut self, message: &Message) -> Result<(), End> {
        if !self.interrupt_series().await? {
            return Ok(());
        }
        self.names.statements.remove("");

        let result = match Request::read(message) {
            Ok(Some(Request::Query(sql))) => self.run_query(sql, message).await,
            Ok(_) => Ok(()),
            Err(err) => Err(Report::from(&err).into()),
        };
        self.report_nonfatal(result)?;
        self.end_implicitly().await?;
        self.send_ready().await
    }

    async fn run_query(&mut self, sql: &str, message: &Message) -> Result<(), End> {
        let source = self.source(sql);
        let is_plain =
            |plan: &Plan| matches!(plan.place, Place::One(_)) && plan.effect == Effect::None;

        let mut is_empty = true;
        // The plan for forwarding the message as it is, as long as that's possible.
        let mut whole_plan = None;
        let mut has_ended = false;
        let mut ends_midway = false;
        for statement in source.statements() {
            let plan = match self.shared.router.plan(&statement?, &self.names) {
                Err(report) if report.sqlstate() == sqlstate::SYNTAX_ERROR => {
                    return Err(report.into());
                }
                // Only a syntax error rejects the whole query. Others are reported after the
                // earlier statements have run.
                plan => plan.ok(),
            };
            ends_midway |= has_ended;
            has_ended = plan.as_ref().is_some_and(Plan::ends_transaction);
            if is_empty {
                is_empty = false;
                whole_plan = plan;
            } else if plan != whole_plan || !plan.as_ref().is_some_and(is_plain) {
                whole_plan = None;
            }
        }

        if is_empty {
            self.client.say(&Reply::EmptyQueryResponse);
        } else if let Some(plan) = whole_plan {
            self.run(&plan, message.as_bytes()).await?;
        } else {
            if ends_midway {
                self.check_syntax(&source).await?;
            }
            self.run_each(&source).await?;
        }
        Ok(())
    }

    /// Has each database parse its statements without running them. PostgreSQL parses a whole query
    /// first, so a `commit` in the middle must not run if there's a syntax error after it.
    async fn check_syntax(&mut self, source: &Source<'_>) -> Result<(), End> {
        let mut texts = vec![String::new(); self.links.len()];
        for statement in source.statements() {
            let statement = statement?;
            let plan = self.shared.router.plan(&statement, &self.names);
            let index = match plan.map(|plan| plan.place) {
                Ok(Place::One(index)) => index,
                Ok(Place::Here(_)) | Err(_) => continue,
                Ok(_) => self.names.reachable,
            };
            texts[index].extend([statement.text, "\n;"]);
        }

        for (index, sql) in texts.into_iter().enumerate() {
            if sql.is_empty() {
                continue;
            }

            // A database refuses to prepare several statements at once, but only after parsing
            // them. Unlike a syntax error, that error has no position. It would abort an open
            // transaction, so we need an idle connection.
            let sql = sql + "select 1";
            let link = link_to(&mut self.links, index)?;
            let result = if link.status == Status::Idle {
                link.ask(&sql).await?
            } else {
                let participant = Rc::clone(&self.shared.participants[index]);
                let settings: Vec<_> = self
                    .reported_settings
                    .clone()
                    .into_iter()
                    .filter(|(name, _)| super::is_format_setting(name))
                    .collect();
                Link::open(participant, &settings).await?.ask(&sql).await?
            };
            if let Err(err) = result
                && err.get(POSITION_FIELD).is_some()
            {
                return Err(Report::error(err.sqlstate(), err.message()).into());
            }
        }
        Ok(())
    }

    /// Runs the statements one by one, until the first error. As in PostgreSQL, they form a single
    /// transaction unless they say otherwise.
    async fn run_each(&mut self, source: &Source<'_>) -> Result<(), End> {
        let mut query = BytesMut::new();
        for statement in source.statements() {
            let statement = statement?;
            self.client.make_room().await?;
            self.transaction.begin_implicitly();
            let plan = self.shared.router.plan(&statement, &self.names)?;
            query.clear();
            Request::Query(statement.text).write(&mut query);
            if !self.run(&plan, &query).await? {
                break;
            }
        }
        Ok(())
    }

    /// Runs the encoded `Query` message `query` according to `plan`. Returns false if a participant
    /// responded with an error.
    async fn run(&mut self, plan: &Plan, query: &[u8]) -> Result<bool, End> {
        self.before_statement(plan).await?;
        if let Place::Here(own) = &plan.place {
            self.run_own(own, None, None).await?;
        } else {
            let batch = Batch {
                place: &plan.place,
                messages: query,
                extended: None,
                expected_responses: None,
            };
            if !self.exchange(batch).await? {
                return Ok(false);
            }
        }
        self.after_statement(plan);
        Ok(true)
    }
}
