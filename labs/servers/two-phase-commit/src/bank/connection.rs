//! One client's connection to the bank. This module does the startup handshake, reads messages and
//! buffers the responses. The [`Session`] decides what the messages mean.

use super::evaluate::SessionInfo;
use super::net::{Registration, Shared};
use super::session::Session;
use super::settings::Settings;
use super::transaction::Transaction;
use crate::wire::{
    Message, Opening, Reader, Reply, Report, Startup, Status, WireError, backend, release, sqlstate,
};
use bytes::BytesMut;
use std::io;
use std::rc::Rc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::time::timeout;

/// Once this much output has built up, we write it even if more is coming.
const FLUSH_BYTES: usize = 64 << 10;
/// Version 3.0, with the major version in the high 16 bits.
const PROTOCOL_VERSION: u32 = 3 << 16;
/// We stop reading messages while more than this many of the node's effects are waiting for the
/// disk.
const MAX_PENDING_EFFECTS: usize = 10_000;

/// A buffered writer for responses. It never returns an error. If the client disconnects or stalls,
/// it sets `broken` and discards everything from then on.
pub struct Output<W> {
    writer: W,
    buffer: BytesMut,
    /// How long a write may block.
    patience: Duration,
    broken: bool,
}

impl<W: AsyncWrite + Unpin> Output<W> {
    /// Adds a message to the buffer.
    pub fn put(&mut self, reply: &Reply<'_>) {
        reply.write(&mut self.buffer);
    }

    pub async fn flush_if_full(&mut self) {
        if self.buffer.len() >= FLUSH_BYTES {
            self.flush().await;
        }
    }

    pub async fn flush(&mut self) {
        while !self.buffer.is_empty() && !self.broken {
            let sent = timeout(self.patience, self.writer.write_buf(&mut self.buffer)).await;
            self.broken = !matches!(sent, Ok(Ok(1..)));
        }
        release(&mut self.buffer);
    }
}

pub struct Connection<S> {
    shared: Rc<Shared>,
    reader: Reader,
    input: ReadHalf<S>,
    out: Output<WriteHalf<S>>,
}

impl<S: AsyncRead + AsyncWrite> Connection<S> {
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

    /// Serves the client until the session ends. If the server `is_full`, the client can only
    /// cancel another session's statement.
    pub async fn run(mut self, is_full: bool) {
        if let Err(err) = self.run_session(is_full).await {
            self.out.put(&Reply::ErrorResponse(err));
        }
        self.out.flush().await;
        // Without a shutdown, the client may lose the last response.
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
            return Err(Report::fatal(
                sqlstate::TOO_MANY_CONNECTIONS,
                "sorry, too many clients already",
            ));
        }

        let registration = Registration::new(&self.shared);
        let mut session = self
            .start_session(&startup, &registration)
            .map_err(into_fatal)?;
        self.out.flush().await;
        self.serve(&mut session).await
    }

    /// Reads the client's first real message, after declining any requests for encryption.
    async fn read_opening(&mut self) -> Result<Option<Opening>, WireError> {
        loop {
            match self.reader.next_opening(&mut self.input).await? {
                Some(Opening::Ssl | Opening::Gss) => self.out.writer.write_all(b"N").await?,
                other => return Ok(other),
            }
        }
    }

    /// Creates a session, and buffers the server's side of the handshake.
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
                    sqlstate::INVALID_AUTHORIZATION,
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

        // Protocol extensions start with `_pq_.`, and we don't support any.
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

        self.out.put(&Reply::Authentication(backend::LOGGED_IN));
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
                    sqlstate::ADMIN_SHUTDOWN,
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

    /// Reads the next message, or returns `None` if the client closed the connection. A client may
    /// stay idle forever, but not in the middle of a message.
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

/// Turns an error into one that ends the session.
fn into_fatal(err: Report) -> Report {
    Report::fatal(err.sqlstate(), err.message())
}
