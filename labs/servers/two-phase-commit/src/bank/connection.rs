//! One client's connection: the beginning of its session, its messages, and the bytes of the answers.

use super::evaluate::SessionInfo;
use super::net::{Registration, Shared};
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
const FLUSH_BYTES: usize = 64 << 10;
/// The version of the protocol.
const PROTOCOL_VERSION: u32 = 3 << 16;
/// Effects that may wait for the disk before the server takes another message.
const MAX_PENDING_EFFECTS: usize = 10_000;

/// The answers to a client, until they are sent. When the client takes none any more, what is put here is lost.
pub struct Output<W> {
    writer: W,
    buffer: BytesMut,
    /// How long the client may take nothing.
    patience: Duration,
    broken: bool,
}

impl<W: AsyncWrite + Unpin> Output<W> {
    /// Adds an answer.
    pub fn put(&mut self, reply: &Reply<'_>) {
        reply.write(&mut self.buffer);
    }

    /// Sends what is there if that is much.
    pub async fn flush_if_full(&mut self) {
        if self.buffer.len() >= FLUSH_BYTES {
            self.flush().await;
        }
    }

    /// Sends what is there.
    pub async fn flush(&mut self) {
        while !self.buffer.is_empty() && !self.broken {
            let sent = timeout(self.patience, self.writer.write_buf(&mut self.buffer)).await;
            self.broken = !matches!(sent, Ok(Ok(1..)));
        }
        release(&mut self.buffer);
    }
}

/// A client's connection.
pub struct Connection<S> {
    shared: Rc<Shared>,
    reader: Reader,
    input: ReadHalf<S>,
    out: Output<WriteHalf<S>>,
}

impl<S: AsyncRead + AsyncWrite> Connection<S> {
    /// A connection that has just been made.
    pub fn new(stream: S, shared: Rc<Shared>) -> Connection<S> {
        let (input, writer) = tokio::io::split(stream);
        Connection {
            reader: Reader::new(shared.config.max_message),
            input,
            out: Output {
                writer,
                buffer: BytesMut::new(),
                patience: shared.config.patience,
                broken: false,
            },
            shared,
        }
    }

    /// Serves the client until it goes away. A server that is `is_full` says so and closes.
    pub async fn run(mut self, is_full: bool) {
        if let Err(err) = self.run_session(is_full).await {
            self.out.put(&Reply::ErrorResponse(err));
        }
        self.out.flush().await;
        // Without it the client may lose the last answer. If it has gone already, there is nothing to do.
        let _ = timeout(self.out.patience, self.out.writer.shutdown()).await;
    }

    async fn run_session(&mut self, is_full: bool) -> Result<(), Report> {
        let opening = timeout(self.out.patience, self.read_opening())
            .await
            .unwrap_or_else(|_| Err(timed_out()));
        let startup = match opening.map_err(|err| Report::from(&err))? {
            Some(Opening::Startup(startup)) => startup,
            Some(Opening::Cancel { process, secret }) => {
                self.shared.cancel(process, secret);
                return Ok(());
            }
            _ => return Ok(()),
        };
        if is_full {
            return Err(Report::fatal("53300", "sorry, too many clients already"));
        }

        let registration = Registration::new(&self.shared);
        let mut session = self
            .start_session(&startup, &registration)
            .map_err(into_fatal)?;
        self.out.flush().await;
        self.serve(&mut session).await
    }

    /// What the client begins with, behind its questions for encryption.
    async fn read_opening(&mut self) -> Result<Option<Opening>, WireError> {
        loop {
            match self.reader.next_opening(&mut self.input).await? {
                Some(Opening::Ssl | Opening::Gss) => self.out.writer.write_all(b"N").await?,
                other => return Ok(other),
            }
        }
    }

    fn start_session(
        &mut self,
        startup: &Startup,
        registration: &Registration,
    ) -> Result<Session, Report> {
        let user = startup
            .get("user")
            .filter(|user| !user.is_empty())
            .ok_or_else(|| {
                Report::fatal(
                    "28000",
                    "no PostgreSQL user name specified in startup packet",
                )
            })?;

        let schema = &self.shared.config.schema;
        let info = SessionInfo {
            user: user.into(),
            database: startup.get("database").unwrap_or(user).into(),
            schema: schema.clone(),
            has_written: false,
        };
        let parameters = startup.parameters.iter();
        let mut settings =
            Settings::new(user, parameters.map(|(name, value)| (&**name, &**value)))?;

        let unknown_options: Vec<&str> = startup
            .parameters
            .iter()
            .map(|(name, _)| name.as_str())
            .filter(|name| name.starts_with("_pq_."))
            .collect();
        if startup.minor > 0 || !unknown_options.is_empty() {
            self.out.put(&Reply::NegotiateProtocolVersion(
                PROTOCOL_VERSION,
                unknown_options,
            ));
        }

        self.out.put(&Reply::Authentication(0));
        for (name, value) in settings.take_changes() {
            self.out.put(&Reply::ParameterStatus(name, &value));
        }
        let process = registration.process;
        let secret = registration.secret;
        self.out.put(&Reply::BackendKeyData { process, secret });
        self.out.put(&Reply::ReadyForQuery(Status::Idle));

        let cancel = Rc::clone(&registration.cancel);
        let transaction = Transaction::new(self.shared.shell.clone(), schema, cancel);
        Ok(Session::new(info, settings, transaction))
    }

    async fn serve(&mut self, session: &mut Session) -> Result<(), Report> {
        while !self.out.broken {
            self.shared.shell.room(MAX_PENDING_EFFECTS).await;
            if let Some(err) = self.shared.shell.failure() {
                return Err(Report::fatal(
                    "57P01",
                    format!("the server is stopping: {err}"),
                ));
            }

            let message = self.read_message().await;
            match message.map_err(|err| Report::from(&err))? {
                Some(message) if session.handle(&message, &mut self.out).await => {}
                _ => break,
            }
            // A client can send any number of messages before it asks for their responses.
            self.out.flush_if_full().await;
        }
        Ok(())
    }

    /// The next message. A client may say nothing for as long as it likes, but not in the middle of a message.
    async fn read_message(&mut self) -> Result<Option<Message>, WireError> {
        loop {
            if let Some(message) = self.reader.message()? {
                return Ok(Some(message));
            }

            let is_idle = self.reader.is_empty();
            let read = self.reader.fill(&mut self.input);
            let is_open = if is_idle {
                read.await?
            } else {
                timeout(self.out.patience, read)
                    .await
                    .map_err(|_| timed_out())??
            };
            if !is_open {
                return Ok(None);
            }
        }
    }
}

fn timed_out() -> WireError {
    WireError::Io(io::ErrorKind::TimedOut.into())
}

/// The same error, as one that ends the session.
fn into_fatal(err: Report) -> Report {
    Report::fatal(err.sqlstate(), err.message())
}
