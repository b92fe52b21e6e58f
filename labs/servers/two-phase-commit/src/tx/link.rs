//! [`Link`]: a connection to a participant.

mod password;

use super::participant::Participant;
use crate::wire::{
    Message, Opening, Reader, Reply, Report, Request, Startup, Status, Target, WireError, release,
};
use bytes::BytesMut;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::time::timeout;

/// How long a participant may take to accept a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// The longest message of a participant, in bytes: PostgreSQL's own limit for a value.
const MAX_MESSAGE_BYTES: usize = 1 << 30;
/// The prepared statement and the portal of the coordinator's own commands. A `Query` would replace the client's unnamed ones.
const COMMAND_NAME: &str = "tx-server command";

/// A connection to a participant. After an error of any of its functions it is of no further use.
pub struct Link {
    participant: Rc<Participant>,
    stream: TcpStream,
    reader: Reader,
    out: BytesMut,
    /// Whether it has a transaction, as the participant said last.
    pub status: Status,
    /// Whether a command tag of this transaction has reported a change. Without one, the transaction may still have written.
    pub has_written: bool,
    /// The settings that the participant reports, by name.
    pub settings: BTreeMap<String, String>,
    /// Warnings in the answers to the coordinator's own commands.
    pub notices: Vec<Report>,
    /// What cancels its statement: the number of the connection, and the secret.
    pub key: (u32, u32),
}

/// What a participant answers a command.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Answer {
    /// The command tag.
    pub tag: String,
    /// The first column of each row.
    pub rows: Vec<String>,
}

impl Link {
    /// Connects to a participant. `settings` are names and values, as a client sends them when it connects.
    ///
    /// # Errors
    /// Why there is no connection; a new one may succeed later.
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
            Report::fatal("08001", message).hint("Connect again when it is there.")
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
        };
        timeout(CONNECT_TIMEOUT, link.handshake(settings))
            .await
            .map_err(|_| link_error(&participant, "08001", "it does not answer"))??;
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
                Some(Reply::Authentication(0)) => {}
                Some(Reply::Authentication(kind)) => self.authenticate(kind, &message).await?,
                Some(Reply::BackendKeyData { process, secret }) => self.key = (process, secret),
                Some(Reply::ErrorResponse(report)) => return Err(report),
                Some(Reply::ReadyForQuery(_)) => return Ok(()),
                _ => {}
            }
        }
    }

    /// Ends the session, and waits until the participant has room for another one.
    pub async fn close(mut self) {
        self.send(&Request::Terminate);
        let _ = timeout(CONNECT_TIMEOUT, async {
            self.flush().await.and(self.next().await)
        })
        .await;
    }

    /// Adds a request to what [`Link::flush`] sends.
    pub fn send(&mut self, request: &Request<'_>) {
        request.write(&mut self.out);
    }

    /// Adds a client's messages to what [`Link::flush`] sends.
    pub fn forward(&mut self, messages: &[u8]) {
        self.out.extend_from_slice(messages);
    }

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

    /// Adds the beginning of a transaction with these modes. If the participant refuses it, it ignores what follows:
    /// after an error in the extended protocol, a server ignores all messages up to the next `Sync`.
    pub fn send_begin(&mut self, modes: &str) {
        self.send_command(&format!("BEGIN{modes}"));
        // Without it, a server may keep the refusal until the next `Sync`.
        self.send(&Request::Flush);
    }

    /// The answer to [`Link::send_begin`]. The inner error is the participant's refusal; then what followed has no answer.
    /// `has_sync` says whether that ended with a `Sync`.
    pub async fn begun(&mut self, has_sync: bool) -> Result<Result<(), Report>, Report> {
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

    /// Sends what has been added. It reads meanwhile, because a participant that cannot send its notices reads nothing.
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

    /// The next message of the participant.
    pub async fn next(&mut self) -> Result<Message, Report> {
        let message = match self.reader.next_message(&mut self.stream).await {
            Ok(Some(message)) => message,
            Ok(None) => return Err(self.connection_lost(&WireError::Cut)),
            Err(err) => return Err(self.connection_lost(&err)),
        };

        if !matches!(message.kind(), b'Z' | b'C' | b'S') {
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

    /// Runs a command and waits for its end. The inner error is the participant's own; the connection is still good then.
    pub async fn ask(&mut self, sql: &str) -> Result<Result<Answer, Report>, Report> {
        self.start(sql).await?;
        self.answer().await
    }

    /// The value of a setting.
    pub async fn show(&mut self, name: &str) -> Result<String, Report> {
        Ok(self.ask(&format!("show {name}")).await??.rows.concat())
    }

    /// Sends a command, and does not wait for the answer.
    pub async fn start(&mut self, sql: &str) -> Result<(), Report> {
        self.send_command(sql);
        self.send(&Request::Sync);
        self.flush().await
    }

    /// The answer to a command that has been sent.
    pub async fn answer(&mut self) -> Result<Result<Answer, Report>, Report> {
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
        link_error(&self.participant, "08006", &reason)
    }
}

fn link_error(participant: &Participant, sqlstate: &str, reason: &str) -> Report {
    let Participant { schema, server, .. } = participant;
    let message =
        format!("the connection to the database of {schema} at {server} is lost: {reason}");
    Report::fatal(sqlstate, message).hint("Connect again.")
}
