//! The client side of PostgreSQL's protocol, for our connections to the databases.
//!
//! A [`Link`] carries both an application's messages and the coordinator's own commands. It watches
//! the responses as they go by, to keep track of the database's transaction status and settings.
//!
//! Several methods return a `Result<CommandResult, _>`. The outer error means that the connection
//! is lost. The inner one is an ordinary SQL error.

mod password;

use super::participant::Participant;
use crate::wire::{
    Message, Opening, Reader, Reply, Report, Request, Startup, Status, Target, WireError, backend,
    release, sqlstate,
};
use bytes::BytesMut;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::time::timeout;

/// How long a database may take to accept a connection, to finish the handshake, or to close.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// PostgreSQL's own limit on the size of a value.
const MAX_MESSAGE_BYTES: usize = 1 << 30;
/// The name of the prepared statement and portal for our own commands. We don't send them as a
/// `Query`, because that would replace the client's unnamed statement and portal.
const COMMAND_NAME: &str = "tx-server command";

/// The result of a command on a connection that's still usable.
pub(super) type CommandResult<T = Answer> = Result<T, Report>;

/// A connection to a participant.
pub struct Link {
    participant: Rc<Participant>,
    stream: TcpStream,
    reader: Reader,
    out: BytesMut,
    /// The transaction status that the database last reported.
    pub status: Status,
    /// Whether this transaction has run an `insert`, `update` or `delete`, even of no rows. If not,
    /// it may still have written.
    pub has_written: bool,
    /// The settings that the participant reports, by name.
    pub settings: BTreeMap<String, String>,
    /// The notices in response to our own commands. The owner has to drain them.
    pub notices: Vec<Report>,
    /// The process ID and secret for canceling a statement on this connection.
    pub key: (u32, u32),
    /// Whether the database asked for a password.
    pub has_used_password: bool,
}

/// The result of one of our own commands.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Answer {
    /// The command tag.
    pub tag: String,
    /// The first column of each row.
    pub rows: Vec<String>,
}

impl Link {
    /// Connects and logs in to a participant, with `settings` as extra startup parameters.
    ///
    /// # Errors
    ///
    /// Fails if the database can't be reached or rejects us. A later attempt may succeed.
    pub async fn open(
        participant: Rc<Participant>,
        settings: &[(String, String)],
    ) -> Result<Link, Report> {
        let connect = async {
            let stream = TcpStream::connect(&participant.server).await?;
            stream.set_nodelay(true)?;
            Ok(stream)
        };
        let stream = match timeout(CONNECT_TIMEOUT, connect).await {
            Ok(result) => result.map_err(|err: std::io::Error| err.to_string()),
            Err(_) => Err("it does not answer".into()),
        };
        let schema = &participant.schema;
        let server = &participant.server;
        let stream = stream.map_err(|err| {
            let message = format!("the database of {schema} at {server} cannot be reached: {err}");
            Report::fatal(sqlstate::UNABLE_TO_CONNECT, message)
                .hint("Connect again when it is there.")
        })?;

        let mut link = Link {
            participant: Rc::clone(&participant),
            stream,
            reader: Reader::new(MAX_MESSAGE_BYTES),
            out: BytesMut::new(),
            status: Status::Idle,
            has_written: false,
            settings: BTreeMap::new(),
            notices: Vec::new(),
            key: (0, 0),
            has_used_password: false,
        };
        timeout(CONNECT_TIMEOUT, link.handshake(settings))
            .await
            .map_err(|_| {
                link_error(
                    &participant,
                    sqlstate::UNABLE_TO_CONNECT,
                    "it does not answer",
                )
            })??;
        Ok(link)
    }

    async fn handshake(&mut self, settings: &[(String, String)]) -> Result<(), Report> {
        let Participant { user, database, .. } = &*self.participant;
        let login = [("user", user), ("database", database)]
            .map(|(name, value)| (name.to_string(), value.clone()));
        let parameters = login.into_iter().chain(settings.iter().cloned()).collect();
        let startup = Startup {
            minor: 0,
            parameters,
        };
        Opening::Startup(startup).write(&mut self.out);
        self.flush().await?;

        loop {
            let message = self.next().await?;
            match Reply::read(&message).map_err(|err| self.connection_lost(&err))? {
                Some(Reply::Authentication(backend::LOGGED_IN)) => {}
                Some(Reply::Authentication(kind)) => self.authenticate(kind, &message).await?,
                Some(Reply::BackendKeyData { process, secret }) => self.key = (process, secret),
                Some(Reply::ErrorResponse(report)) => return Err(report),
                Some(Reply::ReadyForQuery(_)) => return Ok(()),
                _ => {}
            }
        }
    }

    /// Ends the session, and waits for the database to close it, so that its slot is free again.
    pub async fn close(mut self) {
        self.send(&Request::Terminate);
        let _ = timeout(CONNECT_TIMEOUT, async {
            self.flush().await.and(self.next().await)
        })
        .await;
    }

    /// Buffers a request until [`Link::flush`].
    pub fn send(&mut self, request: &Request<'_>) {
        request.write(&mut self.out);
    }

    /// Buffers a client's encoded messages until [`Link::flush`].
    pub fn forward(&mut self, messages: &[u8]) {
        self.out.extend_from_slice(messages);
    }

    /// Buffers the messages that run `sql` in the extended protocol, without a `Sync`.
    fn send_command(&mut self, sql: &str) {
        self.send(&Request::Close(Target::Portal(COMMAND_NAME)));
        self.send(&Request::Close(Target::Statement(COMMAND_NAME)));
        self.send(&Request::Parse {
            name: COMMAND_NAME,
            sql,
            types: Vec::new(),
        });
        self.send(&Request::Bind {
            portal: COMMAND_NAME,
            statement: COMMAND_NAME,
            formats: Vec::new(),
            values: Vec::new(),
            results: Vec::new(),
        });
        self.send(&Request::Execute {
            portal: COMMAND_NAME,
            rows: 0,
        });
    }

    /// Buffers a `BEGIN` with these modes. Read its result with [`Link::begun`].
    ///
    /// It's safe to send statements right behind it. If the `BEGIN` fails, the database ignores
    /// everything up to the next `Sync`.
    pub fn send_begin(&mut self, modes: &str) {
        self.send_command(&format!("BEGIN{modes}"));
        // Otherwise the database might hold an error back until the next `Sync`.
        self.send(&Request::Flush);
    }

    /// Reads the result of [`Link::send_begin`]. If the database rejected it, the messages after it
    /// don't get a response. `has_sync` says whether those messages ended with a `Sync`.
    pub async fn begun(&mut self, has_sync: bool) -> Result<CommandResult<()>, Report> {
        loop {
            let message = self.next().await?;
            match Reply::read(&message).map_err(|err| self.connection_lost(&err))? {
                Some(Reply::CommandComplete(_)) => {
                    self.status = Status::InTransaction;
                    return Ok(Ok(()));
                }
                Some(Reply::ErrorResponse(report)) if report.is_fatal() => return Err(report),
                Some(Reply::ErrorResponse(report)) => {
                    if !has_sync {
                        self.send(&Request::Sync);
                        self.flush().await?;
                    }
                    let _ready = self.answer().await?;
                    return Ok(Err(report));
                }
                _ => {}
            }
        }
    }

    /// Writes the buffered messages. We keep reading in the meantime, because a database that's
    /// blocked on sending notices stops reading.
    pub async fn flush(&mut self) -> Result<(), Report> {
        let (mut read_half, mut write_half) = self.stream.split();
        let err = loop {
            tokio::select! {
                biased;
                sent = write_half.write_all_buf(&mut self.out) => match sent {
                    Ok(()) => {
                        release(&mut self.out);
                        return Ok(());
                    }
                    Err(err) => break WireError::Io(err),
                },
                more = self.reader.fill(&mut read_half) => if !matches!(more, Ok(true)) {
                    break WireError::Cut;
                },
            }
        };
        Err(self.connection_lost(&err))
    }

    /// Reads the next message, and updates `status`, `has_written` and `settings` from it.
    pub async fn next(&mut self) -> Result<Message, Report> {
        let message = match self.reader.next_message(&mut self.stream).await {
            Ok(Some(message)) => message,
            Ok(None) => return Err(self.connection_lost(&WireError::Cut)),
            Err(err) => return Err(self.connection_lost(&err)),
        };

        if !matches!(
            message.kind(),
            backend::READY_FOR_QUERY | backend::COMMAND_COMPLETE | backend::PARAMETER_STATUS
        ) {
            return Ok(message);
        }
        match Reply::read(&message) {
            Ok(Some(Reply::ReadyForQuery(status))) => {
                self.status = status;
                self.has_written &= status != Status::Idle;
            }
            Ok(Some(Reply::CommandComplete(tag))) => {
                self.has_written |= matches!(tag.get(..6), Some("INSERT" | "UPDATE" | "DELETE"));
            }
            Ok(Some(Reply::ParameterStatus(name, value))) => {
                self.settings.insert(name.into(), value.into());
            }
            _ => {}
        }
        Ok(message)
    }

    /// Runs a command and waits for its result.
    pub async fn ask(&mut self, sql: &str) -> Result<CommandResult, Report> {
        self.start(sql).await?;
        self.answer().await
    }

    /// Asks the database for the value of a setting.
    pub async fn show(&mut self, name: &str) -> Result<String, Report> {
        Ok(self.ask(&format!("show {name}")).await??.rows.concat())
    }

    /// Sends a command without waiting. Read its result with [`Link::answer`].
    pub async fn start(&mut self, sql: &str) -> Result<(), Report> {
        self.send_command(sql);
        self.send(&Request::Sync);
        self.flush().await
    }

    /// Reads a command's result, up to `ReadyForQuery`.
    pub async fn answer(&mut self) -> Result<CommandResult, Report> {
        let mut answer = Answer::default();
        let mut first_error = None;
        loop {
            let message = self.next().await?;
            match Reply::read(&message).map_err(|err| self.connection_lost(&err))? {
                Some(Reply::ReadyForQuery(_)) => return Ok(first_error.map_or(Ok(answer), Err)),
                Some(Reply::ErrorResponse(report)) if report.is_fatal() => return Err(report),
                Some(Reply::ErrorResponse(report)) => first_error = first_error.or(Some(report)),
                Some(Reply::NoticeResponse(notice)) => self.notices.push(notice),
                Some(Reply::CommandComplete(tag)) => answer.tag = tag.into(),
                Some(Reply::DataRow(values)) => {
                    let value = values.first().copied().flatten().unwrap_or_default();
                    answer
                        .rows
                        .push(String::from_utf8_lossy(value).into_owned());
                }
                _ => {}
            }
        }
    }

    fn connection_lost(&self, err: &WireError) -> Report {
        let reason = match err {
            WireError::Cut => "it was closed by the database".to_string(),
            other => other.to_string(),
        };
        link_error(&self.participant, sqlstate::CONNECTION_FAILURE, &reason)
    }
}

fn link_error(participant: &Participant, sqlstate: &str, reason: &str) -> Report {
    let Participant { schema, server, .. } = participant;
    let message =
        format!("the connection to the database of {schema} at {server} is lost: {reason}");
    Report::fatal(sqlstate, message).hint("Connect again.")
}
