//! [`Session`]: one client, and its connections to the participants.
//!
//! **How it works.** A client's statement goes to its participant as it is, and the answer comes back as it is. The session
//! reads only which schemas a statement names ([`Router`](super::route::Router)), where a transaction begins and ends, and
//! where an answer ends.
//!
//! A participant learns of the client's transaction with the first statement that it gets: `begin` is sent in front of it.
//! So a transaction costs nothing at a participant that it does not use.
//!
//! | file | what is there |
//! |---|---|
//! | `session.rs` | a session's life, and `exchange`: a question to participants and their answer |
//! | `session/opening.rs` | how a session begins |
//! | `session/simple.rs` | the simple protocol: `Query` |
//! | `session/extended.rs` | the extended protocol: `Parse` to `Sync` |
//! | `session/effects.rs` | what is checked before a statement, and noted after it |
//! | `session/own.rs` | what the coordinator answers itself |
//! | `session/transaction.rs` | begin, commit, rollback |
//! | `session/relay.rs` | answers on their way back |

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
use crate::wire::{Format, Reply, Report, Status};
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
    /// A connection to each participant, or why there is none.
    links: Vec<Result<Link, Report>>,
    names: Names,
    transaction: Transaction,
    series: Series,
    key: Rc<Key>,
    /// The settings that the client was notified of, by name.
    reported_settings: BTreeMap<String, String>,
    /// False as long as all transactions are known to be READ COMMITTED. That saves a question to a database.
    may_have_snapshot: bool,
}

/// What participants are asked.
struct Batch<'a> {
    place: &'a Place,
    /// The messages, up to a `Query`, a `Sync` or a `Flush`.
    messages: &'a [u8],
    /// If they end with `Flush`: how many answers they have. Otherwise `ReadyForQuery` ends the answer.
    expected_responses: Option<usize>,
    /// The format of the first column, if this is the extended protocol.
    extended: Option<Format>,
}

/// Serves one client until it goes away, or until `stopping` is true.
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
                    "57P01",
                    "the coordinator is being stopped: connect again",
                )))
            }
        };
        let result = match message {
            Ok(message) if message.kind() == b'X' => Err(End::Gone),
            Ok(message) if message.kind() == b'Q' => session.handle_query(&message).await,
            Ok(message) => session.handle_extended(&message).await,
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
    /// Asks participants, and passes their answer on to the client, without `ReadyForQuery`. False if it was an error.
    ///
    /// Those that have no part in the client's transaction yet get its `begin` first.
    async fn exchange(&mut self, batch: Batch<'_>) -> Result<bool, End> {
        let mut indexes = self.shared.all_indexes.clone();
        match batch.place {
            Place::One(index) => indexes = vec![*index],
            Place::Servers { .. } => indexes.clone_from(&self.shared.servers),
            // A participant that is missing stays so for this session, and needs no settings.
            _ => indexes.retain(|index| self.links[*index].is_ok()),
        }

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

    /// A query, as the participants read it.
    fn source<'q>(&self, sql: &'q str) -> Source<'q> {
        let conforms = self.reported_settings.get("standard_conforming_strings");
        Source::new(sql, conforms.is_some_and(|value| value == "off"))
    }

    /// Sends the client the error of a statement, with which the open transaction fails. A fatal error is passed on.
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

    /// Passes on the warnings with which participants have answered the coordinator's own commands.
    fn forward_notices(&mut self) {
        let links = self.links.iter_mut().flatten();
        for notice in links.flat_map(|link| link.notices.drain(..)) {
            self.client.say(&Reply::NoticeResponse(notice));
        }
    }

    /// Notifies the client of the settings that have changed. The end of a transaction can change them too.
    fn report_settings(&mut self) {
        let first = self.links.iter().flatten().take(1);
        for (name, value) in first.flat_map(|link| &link.settings) {
            if self.reported_settings.get(name) != Some(value) {
                self.reported_settings.insert(name.clone(), value.clone());
                self.client.say(&Reply::ParameterStatus(name, value));
            }
        }
    }

    /// Ends the answer to a query or to a series.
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

/// Whether this setting says how values are written. It must be the same in all databases.
fn is_format_setting(setting: &str) -> bool {
    is_in(
        setting,
        "client_encoding DateStyle IntervalStyle TimeZone standard_conforming_strings",
    )
}

/// The connection to a participant. A session without it ends: the client gets a new one when it connects again.
fn link_to(links: &mut [Result<Link, Report>], index: usize) -> Result<&mut Link, Report> {
    links[index].as_mut().map_err(|err| err.clone())
}
