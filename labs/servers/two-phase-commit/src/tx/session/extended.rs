//! Proxies the extended query protocol: `Parse`, `Bind`, `Describe`, `Execute` and `Close`.
//!
//! We call the messages up to a `Sync` a *series*. Consecutive messages for the same participant
//! are buffered and sent together. As in PostgreSQL, a series is a single transaction. If it needs
//! several participants and the client hasn't sent `begin`, we start a transaction ourselves, and
//! commit it at the `Sync`.

use super::{Batch, End, Session};
use crate::tx::route::{Effect, Place, Plan, Portal};
use crate::wire::{Format, Message, Reply, Report, Request, Status, Target, frontend, sqlstate};
use bytes::BytesMut;

/// We send the buffered messages before adding one that would take them beyond this size.
const MAX_BUFFERED_BYTES: usize = 32 << 10;

/// The state of the current series.
#[derive(Default)]
pub(super) struct Series {
    /// The messages that we haven't sent yet.
    messages: BytesMut,
    /// Where those messages go, or `None` if there aren't any.
    place: Option<Place>,
    /// How many messages are buffered.
    count: usize,
    /// Whether they include a `Bind` or `Execute` whose transaction has to last until the `Sync`.
    needs_transaction: bool,
    /// Whether they include a `copy`. We can't send a `Sync` after that, because the database may
    /// or may not ignore it, depending on whether the copy fails early.
    has_copy: bool,
    has_execute: bool,
    /// The format of the executed portal's first column.
    format: Format,
    /// Set after an error, to ignore everything until the `Sync`.
    has_failed: bool,
    /// A participant that's in an implicit transaction of its own, without a `begin`, and would
    /// commit it at its next `Sync`.
    unsynced: Option<usize>,
}

impl Session {
    /// Handles any message other than `Query` and `Terminate`.
    pub(super) async fn handle_extended(&mut self, message: &Message) -> Result<(), End> {
        if message.kind() == frontend::SYNC {
            return self.sync().await;
        }
        if self.series.has_failed {
            // The client may wait for the error before it sends its `Sync`.
            if message.kind() == frontend::FLUSH {
                self.client.flush().await?;
            }
            return Ok(());
        }
        if message.kind() == frontend::FUNCTION_CALL {
            // libpq uses this for large objects, and expects `ReadyForQuery` without sending a
            // `Sync`.
            let report = Report::error(
                sqlstate::FEATURE_NOT_SUPPORTED,
                "function calls are not supported",
            );
            self.reject(report).await?;
            return self.sync().await;
        }

        let result = match Request::read(message) {
            Ok(Some(Request::Parse { name, sql, .. })) => self.parse(name, sql, message).await,
            Ok(Some(Request::Bind {
                portal,
                statement,
                values,
                results,
                ..
            })) => {
                let format = Format::of(&results, 0);
                self.bind(portal, statement, &values, format, message).await
            }
            Ok(Some(Request::Describe(target))) => self.describe(target, message).await,
            Ok(Some(Request::Execute { portal, .. })) => self.execute(portal, message).await,
            Ok(Some(Request::Close(target))) => self.close(target, message).await,
            Ok(Some(Request::Flush)) => {
                self.send_series().await?;
                return self.client.flush().await;
            }
            // Ignore the remaining messages of a failed `copy`.
            Ok(_) if frontend::is_copy(message.kind()) => Ok(()),
            Ok(_) => {
                let kind = char::from(message.kind());
                let text = format!("messages of type {kind:?} are not supported");
                Err(Report::error(sqlstate::FEATURE_NOT_SUPPORTED, text).into())
            }
            Err(err) => Err(Report::from(&err).into()),
        };

        match result {
            Err(End::Says(report)) if !report.is_fatal() => self.reject(report).await,
            result => result,
        }
    }

    async fn parse(&mut self, name: &str, sql: &str, message: &Message) -> Result<(), End> {
        let source = self.source(sql);
        let statements: Vec<_> = source.statements().take(2).collect::<Result<_, _>>()?;
        let plan = match &statements[..] {
            // Let a database respond to an empty statement.
            [] => Plan::without_data(self.names.reachable),
            [statement] => self.shared.router.plan(statement, &self.names)?,
            _ => {
                let message = "cannot insert multiple commands into a prepared statement";
                return Err(Report::error(sqlstate::SYNTAX_ERROR, message).into());
            }
        };

        self.admit(&plan)?;
        self.check_name_unused(name)?;
        self.enqueue(&plan, message, &[Reply::ParseComplete])
            .await?;
        // A name only counts as taken once the participant has accepted the statement.
        if name.is_empty() || self.send_series().await? {
            self.names.statements.insert(name.into(), plan);
        }
        Ok(())
    }

    async fn bind(
        &mut self,
        portal: &str,
        statement: &str,
        values: &[Option<&[u8]>],
        format: Format,
        message: &Message,
    ) -> Result<(), End> {
        let mut bound = self.find(Target::Statement(statement))?;
        let mut values = values
            .iter()
            .flatten()
            .map(|value| String::from_utf8_lossy(value).into_owned());
        match &bound.plan.place {
            Place::Here(_) => bound.value = values.next(),
            Place::ByValues(literals, fallback) => {
                let values: Vec<String> = values.chain([literals.clone()]).collect();
                bound.plan = self
                    .shared
                    .router
                    .by_values(&values, fallback, &self.names)?;
            }
            _ => {}
        }
        bound.format = format;

        self.admit(&bound.plan)?;
        self.enqueue(&bound.plan, message, &[Reply::BindComplete])
            .await?;
        self.series.needs_transaction = self.series.place.is_some();
        self.names.portals.insert(portal.into(), bound);
        Ok(())
    }

    async fn describe(&mut self, target: Target<'_>, message: &Message) -> Result<(), End> {
        let Portal { plan, format, .. } = self.find(target)?;
        let mut replies = Vec::new();
        if let Place::Here(own) = &plan.place {
            if let Target::Statement(_) = target {
                replies.push(Reply::ParameterDescription(own.parameter_types()));
            }
            let column = own.column(format).map(|column| vec![column]);
            replies.push(column.map_or(Reply::NoData, Reply::RowDescription));
        }
        self.enqueue(&plan, message, &replies).await
    }

    async fn execute(&mut self, name: &str, message: &Message) -> Result<(), End> {
        let portal = self.find(Target::Portal(name))?;
        let plan = &portal.plan;

        // If the statement affects the session, we need its result before we handle the next one.
        let needs_result = plan.effect != Effect::None || !matches!(plan.place, Place::One(_));
        if needs_result && self.series.has_execute && !self.send_series().await? {
            return Ok(());
        }

        self.before_statement(plan).await?;
        if let Place::Here(own) = &plan.place {
            if self.interrupt_series().await? {
                let value = portal.value.as_deref();
                self.run_own(own, value, Some(portal.format)).await?;
            }
        } else {
            self.enqueue(plan, message, &[]).await?;
            self.series.needs_transaction = plan.effect != Effect::Discard;
            self.series.has_copy = plan.effect == Effect::Copy;
            self.series.has_execute = true;
            self.series.format = portal.format;
        }

        if needs_result && self.send_series().await? {
            self.after_statement(plan);
        }
        Ok(())
    }

    async fn close(&mut self, target: Target<'_>, message: &Message) -> Result<(), End> {
        // Closing something that doesn't exist isn't an error, so any database can confirm it.
        let unknown = |_| Plan::without_data(self.names.reachable);
        let plan = self.find(target).map_or_else(unknown, |found| found.plan);
        self.enqueue(&plan, message, &[Reply::CloseComplete])
            .await?;

        match target {
            Target::Portal(name) => _ = self.names.portals.remove(name),
            Target::Statement(name) if self.send_series().await? => {
                self.names.statements.remove(name);
            }
            Target::Statement(_) => {}
        }
        Ok(())
    }

    /// Looks up a portal. For a prepared statement, this returns a new, unbound portal.
    fn find(&self, target: Target<'_>) -> Result<Portal, Report> {
        let (found, code, what, name) = match target {
            Target::Statement(name) => {
                let plan = self.names.statements.get(name).cloned();
                (
                    plan.map(Portal::new),
                    sqlstate::INVALID_SQL_STATEMENT_NAME,
                    "prepared statement",
                    name,
                )
            }
            Target::Portal(name) => {
                let portal = self.names.portals.get(name).cloned();
                (portal, sqlstate::INVALID_CURSOR_NAME, "portal", name)
            }
        };
        found.ok_or_else(|| Report::error(code, format!("{what} \"{name}\" does not exist")))
    }

    /// Buffers a message for its participant. If the statement runs in the coordinator, the client
    /// gets `own_replies` instead, after the responses to its earlier messages.
    async fn enqueue(
        &mut self,
        plan: &Plan,
        message: &Message,
        own_replies: &[Reply<'_>],
    ) -> Result<(), End> {
        if matches!(plan.place, Place::Here(_)) {
            if self.send_series().await? {
                for reply in own_replies {
                    self.client.say(reply);
                }
            }
            return Ok(());
        }

        let goes_elsewhere = |place: &Place| *place != plan.place;
        let changes_place = self.series.place.as_ref().is_some_and(goes_elsewhere);
        if changes_place
            || self.series.messages.len() + message.as_bytes().len() > MAX_BUFFERED_BYTES
        {
            self.send_series().await?;
        }

        if !self.series.has_failed {
            self.series.place = Some(plan.place.clone());
            self.series.count += 1;
            self.series.messages.extend_from_slice(message.as_bytes());
        }
        Ok(())
    }

    /// Sends the buffered messages without ending the series, and forwards their responses. Returns
    /// false if the series has failed.
    async fn send_series(&mut self) -> Result<bool, End> {
        self.send_buffered(false).await?;
        Ok(!self.series.has_failed)
    }

    /// Like [`Session::send_series`], but also makes it safe for us to send commands of our own or
    /// to end the transaction.
    pub(super) async fn interrupt_series(&mut self) -> Result<bool, End> {
        self.send_series().await?;
        self.adopt_unsynced().await?;
        Ok(!self.series.has_failed)
    }

    /// Makes the implicit transaction in [`Series::unsynced`] part of the session's transaction. A
    /// late `begin` takes over the work that has already been done.
    async fn adopt_unsynced(&mut self) -> Result<(), End> {
        if let Some(index) = self.series.unsynced.take() {
            self.transaction.begin_implicitly();
            self.run_on_each(&[index], "BEGIN").await?;
        }
        Ok(())
    }

    /// Sends the buffered messages. `is_sync` is true if the client's `Sync` has arrived.
    async fn send_buffered(&mut self, is_sync: bool) -> Result<(), End> {
        let unsynced = self.series.unsynced.map(Place::One);
        let place = match (self.series.place.take(), self.series.unsynced) {
            (Some(place), _) => place,
            // Nothing is buffered, but this participant still needs the `Sync` to commit.
            (None, Some(index)) if is_sync => Place::One(index),
            (None, _) => return Ok(()),
        };
        if unsynced.is_some_and(|unsynced| unsynced != place) {
            self.adopt_unsynced().await?;
        }

        let mut series = std::mem::take(&mut self.series);
        let needs_transaction = series.needs_transaction || series.unsynced.is_some();
        if let Place::One(index) = place {
            // A `Sync` would commit too early, and a `begin` would forbid statements such as
            // `vacuum`.
            let is_idle = self.transaction.status() == Status::Idle;
            self.series.unsynced = (needs_transaction && is_idle && !is_sync).then_some(index);
        } else if needs_transaction {
            self.transaction.begin_implicitly();
        }

        let use_flush = self.series.unsynced.is_some() || series.has_copy;
        let end = if use_flush {
            Request::Flush
        } else {
            Request::Sync
        };
        end.write(&mut series.messages);

        let batch = Batch {
            place: &place,
            messages: &series.messages,
            expected_responses: use_flush.then_some(series.count),
            extended: Some(series.format),
        };
        if !self.exchange(batch).await? {
            self.series.has_failed = true;
            self.series.unsynced = None;
        }
        Ok(())
    }

    /// Fails the series, and sends the error after the responses to the earlier messages.
    async fn reject(&mut self, report: Report) -> Result<(), End> {
        if self.interrupt_series().await? {
            self.series.has_failed = true;
            self.report_nonfatal(Err(report.into()))?;
        }
        Ok(())
    }

    async fn sync(&mut self) -> Result<(), End> {
        self.send_buffered(true).await?;
        self.series = Series::default();
        self.end_implicitly().await?;
        self.send_ready().await
    }
}
