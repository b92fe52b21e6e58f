//! The extended protocol: `Parse`, `Bind`, `Describe`, `Execute` and `Close`, in series that end with `Sync`.
//!
//! Messages for the same participant are collected and sent together. If a series needs several participants, and the client
//! has begun no transaction, the session begins one and commits it at the `Sync`: a series is one transaction, as at
//! PostgreSQL.

use super::{Batch, End, Session};
use crate::tx::route::{Effect, Place, Plan, Portal};
use crate::wire::{Format, Message, Reply, Report, Request, Status, Target};
use bytes::BytesMut;

/// Messages that are collected before they are sent, in bytes.
const MAX_BUFFERED_BYTES: usize = 32 << 10;

/// What has come since the last `Sync`.
#[derive(Default)]
pub(super) struct Series {
    /// Messages that have not been sent.
    messages: BytesMut,
    /// Where they go; `None` if there are none.
    place: Option<Place>,
    /// How many they are.
    count: usize,
    /// There is a `Bind` or an `Execute` among them, which needs a transaction that lasts until the `Sync`.
    needs_transaction: bool,
    /// There is a `copy` among them. A participant would ignore a `Sync` behind it, or not, if it fails early.
    has_copy: bool,
    has_execute: bool,
    /// The format of the first column of what is executed.
    format: Format,
    /// There was an error: everything up to the `Sync` is ignored.
    has_failed: bool,
    /// A participant that has begun a transaction by itself, outside of a `begin`, and commits it at its next `Sync`.
    unsynced: Option<usize>,
}

impl Session {
    /// Takes a message of the extended protocol.
    pub(super) async fn handle_extended(&mut self, message: &Message) -> Result<(), End> {
        const SYNC: u8 = b'S';
        const FLUSH: u8 = b'H';
        const FUNCTION_CALL: u8 = b'F';

        if message.kind() == SYNC {
            return self.sync().await;
        }
        if self.series.has_failed {
            // The client may wait for the error before it sends its `Sync`.
            if message.kind() == FLUSH {
                self.client.flush().await?;
            }
            return Ok(());
        }
        if message.kind() == FUNCTION_CALL {
            // `FunctionCall`, which libpq uses for large objects, is answered without a `Sync`.
            let report = Report::error("0A000", "function calls are not supported");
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
                self.bind((portal, statement), &values, format, message)
                    .await
            }
            Ok(Some(Request::Describe(target))) => self.describe(target, message).await,
            Ok(Some(Request::Execute { portal, .. })) => self.execute(portal, message).await,
            Ok(Some(Request::Close(target))) => self.close(target, message).await,
            Ok(Some(Request::Flush)) => {
                self.send_series().await?;
                return self.client.flush().await;
            }
            // The rest of a `copy` that has failed.
            Ok(_) if matches!(message.kind(), b'd' | b'c' | b'f') => Ok(()),
            Ok(_) => {
                let kind = char::from(message.kind());
                let text = format!("messages of type {kind:?} are not supported");
                Err(Report::error("0A000", text).into())
            }
            Err(err) => Err(Report::from(&err).into()),
        };

        match result {
            // The session goes on behind the error of a statement.
            Err(End::Says(report)) if !report.is_fatal() => self.reject(report).await,
            result => result,
        }
    }

    async fn parse(&mut self, name: &str, sql: &str, message: &Message) -> Result<(), End> {
        let source = self.source(sql);
        let statements: Vec<_> = source.statements().take(2).collect::<Result<_, _>>()?;
        let plan = match &statements[..] {
            // The participant knows how to answer it.
            [] => Plan::at(self.names.reachable, false),
            [statement] => self.shared.router.plan(statement, &self.names)?,
            _ => {
                let message = "cannot insert multiple commands into a prepared statement";
                return Err(Report::error("42601", message).into());
            }
        };

        self.admit(&plan)?;
        self.check_name_unused(name)?;
        self.enqueue(&plan, message, &[Reply::ParseComplete])
            .await?;
        // A name is taken only if the participant has accepted the statement.
        if name.is_empty() || self.send_series().await? {
            self.names.statements.insert(name.into(), plan);
        }
        Ok(())
    }

    async fn bind(
        &mut self,
        (portal, statement): (&str, &str),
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

        // The session must know how such a statement has ended before it takes the next one.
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
        // To close what is not there is no error; the participant knows that too.
        let unknown = |_| Plan::at(self.names.reachable, false);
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

    /// A portal by its name, or what a portal of this statement would be.
    fn find(&self, target: Target<'_>) -> Result<Portal, Report> {
        let (found, code, what, name) = match target {
            Target::Statement(name) => {
                let plan = self.names.statements.get(name).cloned();
                (plan.map(Portal::new), "26000", "prepared statement", name)
            }
            Target::Portal(name) => {
                let portal = self.names.portals.get(name).cloned();
                (portal, "34000", "portal", name)
            }
        };
        found.ok_or_else(|| Report::error(code, format!("{what} \"{name}\" does not exist")))
    }

    /// Takes a message for its participant. If the coordinator answers it, it does so with `own`, behind the answers to the
    /// messages before it.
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

    /// Sends what has been collected before the `Sync` has come. False if the series has failed.
    async fn send_series(&mut self) -> Result<bool, End> {
        self.send_buffered(false).await?;
        Ok(!self.series.has_failed)
    }

    /// As [`Session::send_series`], before the session itself asks participants or ends the transaction.
    pub(super) async fn interrupt_series(&mut self) -> Result<bool, End> {
        self.send_series().await?;
        self.adopt_unsynced().await?;
        Ok(!self.series.has_failed)
    }

    /// Makes the transaction of [`Series::unsynced`] the session's. A `begin` takes in what has run before it.
    async fn adopt_unsynced(&mut self) -> Result<(), End> {
        if let Some(index) = self.series.unsynced.take() {
            self.transaction.begin_implicitly();
            self.run_on_each(&[index], "BEGIN").await?;
        }
        Ok(())
    }

    async fn send_buffered(&mut self, is_sync: bool) -> Result<(), End> {
        let unsynced = self.series.unsynced.map(Place::One);
        let place = self.series.place.take();
        let Some(place) = place.or(unsynced.clone().filter(|_| is_sync)) else {
            return Ok(());
        };
        if unsynced.is_some_and(|unsynced| unsynced != place) {
            self.adopt_unsynced().await?;
        }

        let mut series = std::mem::take(&mut self.series);
        let needs_transaction = series.needs_transaction || series.unsynced.is_some();
        if let Place::One(place) = place {
            // A `Sync` would commit too early, and a `begin` would forbid statements such as `vacuum`.
            let is_idle = self.transaction.status() == Status::Idle;
            self.series.unsynced = (needs_transaction && is_idle && !is_sync).then_some(place);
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

    /// Answers a message with an error, behind the answers to those before it.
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
