//! One client's connection: the beginning of its session, its messages, and the bytes of the answers.

use super::evaluate::Facts;
use super::net::{Shared, Ticket};
use super::session::Session;
use super::settings::Settings;
use super::transaction::Transaction;
use crate::wire::{Message, Opening, Reader, Reply, Report, Startup, Status, WireError, release};
use bytes::BytesMut;
use std::io;
use std::rc::Rc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::time::timeout;

/// Answers that are kept back while there may be more, in bytes.
const CHUNK: usize = 64 << 10;
/// The version of the protocol.
const VERSION: u32 = 3 << 16;
/// Effects that may wait for the disk before the server takes another message.
const WAITING: usize = 10_000;

/// The answers to a client, until they are sent. When the client takes none any more, what is put here is lost.
pub struct Output<W> {
    to: W,
    bytes: BytesMut,
    /// How long the client may take nothing.
    patience: Duration,
    broken: bool,
}

impl<W: AsyncWrite + Unpin> Output<W> {
    /// Adds an answer.
    pub fn put(&mut self, reply: &Reply<'_>) {
        reply.write(&mut self.bytes);
    }

    /// Sends what is there if that is much.
    pub async fn room(&mut self) {
        if self.bytes.len() >= CHUNK {
            self.send().await;
        }
    }

    /// Sends what is there.
    pub async fn send(&mut self) {
        while !self.bytes.is_empty() && !self.broken {
            let sent = timeout(self.patience, self.to.write_buf(&mut self.bytes)).await;
            self.broken = !matches!(sent, Ok(Ok(1..)));
        }
        release(&mut self.bytes);
    }
}

/// A client's connection.
pub struct Connection<S> {
    shared: Rc<Shared>,
    reader: Reader,
    from: ReadHalf<S>,
    out: Output<WriteHalf<S>>,
}

impl<S: AsyncRead + AsyncWrite> Connection<S> {
    /// A connection that has just been made.
    pub fn new(stream: S, shared: Rc<Shared>) -> Connection<S> {
        let (from, to) = tokio::io::split(stream);
        Connection {
            reader: Reader::new(shared.config.max_message),
            from,
            out: Output {
                to,
                bytes: BytesMut::new(),
                patience: shared.config.patience,
                broken: false,
            },
            shared,
        }
    }

    /// Serves the client until it goes away. A server that is `full` says so and closes.
    pub async fn run(mut self, full: bool) {
        if let Err(why) = self.talk(full).await {
            self.out.put(&Reply::ErrorResponse(why));
        }
        self.out.send().await;
        // Without it the client may lose the last answer. If it has gone already, there is nothing to do.
        let _closed = timeout(self.out.patience, self.out.to.shutdown()).await;
    }

    async fn talk(&mut self, full: bool) -> Result<(), Report> {
        let opening = timeout(self.out.patience, self.opening()).await;
        let opening =
            opening.unwrap_or_else(|_| Err(WireError::Io(io::ErrorKind::TimedOut.into())));
        let startup = match opening.map_err(|why| Report::from(&why))? {
            Some(Opening::Startup(startup)) => startup,
            Some(Opening::Cancel { process, secret }) => {
                self.shared.cancel(process, secret);
                return Ok(());
            }
            _ => return Ok(()),
        };
        if full {
            return Err(Report::fatal("53300", "sorry, too many clients already"));
        }
        let ticket = Ticket::new(&self.shared);
        let mut session = self.begin(&startup, &ticket).map_err(fatal)?;
        self.out.send().await;
        self.serve(&mut session).await
    }

    /// What the client begins with, behind its questions for encryption.
    async fn opening(&mut self) -> Result<Option<Opening>, WireError> {
        loop {
            match self.reader.next_opening(&mut self.from).await? {
                Some(Opening::Ssl | Opening::Gss) => self.out.to.write_all(b"N").await?,
                other => return Ok(other),
            }
        }
    }

    fn begin(&mut self, startup: &Startup, ticket: &Ticket) -> Result<Session, Report> {
        let user = startup.get("user").filter(|user| !user.is_empty());
        let user = user.ok_or_else(|| {
            Report::fatal(
                "28000",
                "no PostgreSQL user name specified in startup packet",
            )
        })?;
        let schema = &self.shared.config.schema;
        let facts = Facts {
            user: user.into(),
            database: startup.get("database").unwrap_or(user).into(),
            schema: schema.clone(),
            has_written: false,
        };
        let asked = startup.parameters.iter();
        let mut settings = Settings::new(user, asked.map(|(name, value)| (&**name, &**value)))?;
        let options = startup.parameters.iter().map(|(name, _)| name.as_str());
        let unknown: Vec<&str> = options.filter(|name| name.starts_with("_pq_.")).collect();
        if startup.minor > 0 || !unknown.is_empty() {
            self.out
                .put(&Reply::NegotiateProtocolVersion(VERSION, unknown));
        }
        self.out.put(&Reply::Authentication(0));
        for (name, value) in settings.news() {
            self.out.put(&Reply::ParameterStatus(name, &value));
        }
        let (process, secret) = (ticket.process, ticket.secret);
        self.out.put(&Reply::BackendKeyData { process, secret });
        self.out.put(&Reply::ReadyForQuery(Status::Idle));
        let cancel = Rc::clone(&ticket.cancel);
        let transaction = Transaction::new(self.shared.shell.clone(), schema, cancel);
        Ok(Session::new(facts, settings, transaction))
    }

    async fn serve(&mut self, session: &mut Session) -> Result<(), Report> {
        while !self.out.broken {
            self.shared.shell.room(WAITING).await;
            if let Some(why) = self.shared.shell.failure() {
                return Err(Report::fatal(
                    "57P01",
                    format!("the server is stopping: {why}"),
                ));
            }
            let message = self.message().await;
            match message.map_err(|why| Report::from(&why))? {
                Some(message) if session.take(&message, &mut self.out).await => {}
                _ => break,
            }
            // A client can send any number of messages before it asks for their responses.
            self.out.room().await;
        }
        Ok(())
    }

    /// The next message. A client may say nothing for as long as it likes, but not in the middle of a message.
    async fn message(&mut self) -> Result<Option<Message>, WireError> {
        loop {
            if let Some(message) = self.reader.message()? {
                return Ok(Some(message));
            }
            let is_between = self.reader.is_empty();
            let read = self.reader.fill(&mut self.from);
            let more = match is_between {
                true => read.await?,
                false => timeout(self.out.patience, read)
                    .await
                    .map_err(|_| WireError::Io(io::ErrorKind::TimedOut.into()))??,
            };
            if !more {
                return Ok(None);
            }
        }
    }
}

/// The same error, as one that ends the session.
fn fatal(why: Report) -> Report {
    Report::fatal(why.sqlstate(), why.message())
}
