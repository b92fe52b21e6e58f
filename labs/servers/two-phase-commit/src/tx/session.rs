//! A client's session, which proxies its statements to the participants.
//!
//! We don't rewrite the statements that we forward. We look at which schemas they name (see
//! [`Router`](super::route::Router)), how they affect the session and its transaction, and where a
//! response ends.
//!
//! A participant joins a transaction lazily: we send it `begin` along with its first statement. A
//! transaction therefore costs nothing in the databases that get none of its statements.
//!
//! | file in `session/` | contents |
//! |---|---|
//! | `opening.rs` | starting a session |
//! | `simple.rs` | the simple protocol, `Query` |
//! | `extended.rs` | the extended protocol, from `Parse` to `Sync` |
//! | `effects.rs` | checks before a statement, and bookkeeping after it |
//! | `own.rs` | the statements that the coordinator runs itself |
//! | `transaction.rs` | committing and rolling back |
//! | `relay.rs` | forwarding and merging responses |

mod effects;
mod extended;
mod opening;
mod own;
mod relay;
mod simple;
mod transaction;

use super::Shared;
use super::cancel::Key;
use super::client::{Client, End};
use super::link::Link;
use super::route::{Names, Place};
use crate::sql::{Source, is_in};
use crate::wire::{Format, Reply, Report, Status, frontend, sqlstate};
use extended::Series;
use relay::{Merge, relay};
use std::collections::BTreeMap;
use std::rc::Rc;
use tokio::net::TcpStream;
use tokio::sync::watch;
use transaction::Transaction;

/// One client, and its connections to the participants.
pub struct Session {
    shared: Rc<Shared>,
    client: Client,
    /// The connection to each participant, or the reason why we don't have one.
    links: Vec<Result<Link, Report>>,
    names: Names,
    transaction: Transaction,
    /// The extended protocol's messages since the last `Sync`.
    series: Series,
    key: Rc<Key>,
    /// The settings that we last reported to the client, by name.
    reported_settings: BTreeMap<String, String>,
    /// False as long as every transaction is known to be READ COMMITTED, which saves us from asking
    /// a database.
    may_have_snapshot: bool,
}

/// Messages that are sent to one or more participants together.
struct Batch<'a> {
    place: &'a Place,
    /// The encoded messages. The last one is a `Query`, a `Sync` or a `Flush`.
    messages: &'a [u8],
    /// How many responses to wait for after a `Flush`. With `None`, we read up to `ReadyForQuery`.
    expected_responses: Option<usize>,
    /// The format of the first column, if this is the extended protocol.
    extended: Option<Format>,
}

/// Serves one client until it disconnects, or `stopping` becomes true.
pub async fn serve(shared: Rc<Shared>, stream: TcpStream, mut stopping: watch::Receiver<bool>) {
    let Some(mut session) = Session::open(shared, Client::new(stream)).await else {
        return;
    };

    let end = loop {
        let message = tokio::select! {
            biased;
            message = session.client.next() => message,
            _ = stopping.wait_for(|is_stopping| *is_stopping) => {
                Err(End::Says(Report::fatal(
                    sqlstate::ADMIN_SHUTDOWN,
                    "the coordinator is being stopped: connect again",
                )))
            }
        };
        let result = match message {
            Ok(message) => match message.kind() {
                frontend::TERMINATE => Err(End::Gone),
                frontend::QUERY => session.handle_query(&message).await,
                _ => session.handle_extended(&message).await,
            },
            Err(end) => Err(end),
        };
        if let Err(end) = result {
            break end;
        }
        // A client can send any number of messages before it asks for their responses.
        if let Err(end) = session.client.make_room().await {
            break end;
        }
    };

    session.forget_transaction();
    session.client.close(end).await;
}

impl Session {
    /// Sends a batch to its participants, and forwards the response to the client, except for
    /// `ReadyForQuery`. Returns false if the response was an error.
    ///
    /// A participant that hasn't joined the client's transaction yet gets a `begin` first.
    async fn exchange(&mut self, batch: Batch<'_>) -> Result<bool, End> {
        let indexes = self.participants_at(batch.place);

        let mut newly_begun = Vec::new();
        for index in &indexes {
            let link = link_to(&mut self.links, *index)?;
            if link.status == Status::Idle && self.transaction.status() != Status::Idle {
                link.send_begin(&self.transaction.modes);
                newly_begun.push(*index);
            }
            link.forward(batch.messages);
            link.flush().await?;
        }

        let _busy = self.key.is_used_at(&indexes);
        let mut merge = Merge::new(batch.place, batch.extended.unwrap_or_default());
        let has_sync = batch.extended.is_some() && batch.expected_responses.is_none();
        let mut succeeded = true;
        for index in &indexes {
            let link = link_to(&mut self.links, *index)?;
            if newly_begun.contains(index)
                && let Err(err) = link.begun(has_sync).await?
            {
                merge.fail(err, &mut self.client);
            } else if let Place::One(_) = batch.place {
                succeeded = relay(link, &mut self.client, batch.expected_responses).await?;
            } else {
                merge.add(link, &mut self.client).await?;
            }
        }

        succeeded &= merge.finish(&mut self.client);
        if !succeeded {
            self.transaction.fail();
        }
        Ok(succeeded)
    }

    fn participants_at(&self, place: &Place) -> Vec<usize> {
        match place {
            Place::One(index) => vec![*index],
            Place::Servers { .. } => self.shared.servers.clone(),
            // A session never reconnects to a participant, so a missing one doesn't need the
            // settings.
            _ => {
                let mut connected = self.shared.all_indexes.clone();
                connected.retain(|index| self.links[*index].is_ok());
                connected
            }
        }
    }

    /// Prepares a query for tokenizing, with the same rule for backslashes as the participants.
    fn source<'q>(&self, sql: &'q str) -> Source<'q> {
        let conforms = self.reported_settings.get("standard_conforming_strings");
        Source::new(sql, conforms.is_some_and(|value| value == "off"))
    }

    /// Sends a nonfatal error to the client, and marks the transaction as failed. Any other error
    /// is returned.
    fn report_nonfatal(&mut self, result: Result<(), End>) -> Result<(), End> {
        match result {
            Err(End::Says(report)) if !report.is_fatal() => {
                self.client.say(&Reply::ErrorResponse(report));
                self.transaction.fail();
                Ok(())
            }
            result => result,
        }
    }

    fn warn(&mut self, sqlstate: &str, message: &str) {
        let warning = Report::warning(sqlstate, message);
        self.client.say(&Reply::NoticeResponse(warning));
    }

    /// Forwards the notices that participants sent in response to our own commands.
    fn forward_notices(&mut self) {
        let links = self.links.iter_mut().flatten();
        for notice in links.flat_map(|link| link.notices.drain(..)) {
            self.client.say(&Reply::NoticeResponse(notice));
        }
    }

    /// Tells the client which settings have changed. Ending a transaction can change them too.
    fn report_settings(&mut self) {
        let first = self.links.iter().flatten().take(1);
        for (name, value) in first.flat_map(|link| &link.settings) {
            if self.reported_settings.get(name) != Some(value) {
                self.reported_settings.insert(name.clone(), value.clone());
                self.client.say(&Reply::ParameterStatus(name, value));
            }
        }
    }

    /// Finishes a query or a series by sending `ReadyForQuery`.
    async fn send_ready(&mut self) -> Result<(), End> {
        let status = self.transaction.status();
        if status == Status::Failed {
            self.spread_failure().await?;
        } else if status == Status::Idle {
            self.names.portals.retain(|_, portal| portal.is_held);
            self.transaction.first_used = None;
        }

        self.report_settings();
        self.client.say(&Reply::ReadyForQuery(status));
        self.client.flush().await
    }
}

/// Returns true if a setting affects how values are formatted, so that all databases have to agree
/// on it.
fn is_format_setting(setting: &str) -> bool {
    is_in(
        setting,
        "client_encoding DateStyle IntervalStyle TimeZone standard_conforming_strings",
    )
}

/// Returns the connection to a participant. If there isn't one, the error ends the session, and the
/// client gets new connections when it reconnects.
fn link_to(links: &mut [Result<Link, Report>], index: usize) -> Result<&mut Link, Report> {
    links[index].as_mut().map_err(|err| err.clone())
}
