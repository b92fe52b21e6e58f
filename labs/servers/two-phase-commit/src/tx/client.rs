//! [`Client`]: the connection to an application.

use super::Shared;
use crate::wire::{Message, Opening, Reader, Reply, Report, WireError, release};
use bytes::BytesMut;
use node::shell::ShellError;
use std::rc::Rc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// The longest message of a client, in bytes.
const MAX_MESSAGE_BYTES: usize = 64 << 20;
/// How long a client may take for a message that it has begun, and how long it may take nothing of its answers.
const STALL_TIMEOUT: Duration = Duration::from_secs(60);
/// Answers that are kept back to be sent in one piece, in bytes.
const FLUSH_BYTES: usize = 64 << 10;
/// How long a connection that ends with an error listens on: closing a socket with unread input takes back what was written.
const LINGER: Duration = Duration::from_secs(1);

/// Why a statement or a session ends.
#[derive(Debug)]
pub enum End {
    /// The client went away, or asked for it.
    Gone,
    /// It gets this error. If that is fatal, the session ends.
    Says(Report),
}

impl From<Report> for End {
    fn from(report: Report) -> End {
        End::Says(report)
    }
}

impl From<ShellError> for End {
    fn from(err: ShellError) -> End {
        End::Says(Report::fatal("57P01", err.to_string()))
    }
}

impl From<WireError> for End {
    fn from(err: WireError) -> End {
        match err {
            WireError::Io(_) | WireError::Cut => End::Gone,
            err => End::Says(Report::from(&err)),
        }
    }
}

/// The connection to an application. What is said is sent with [`Client::flush`].
pub struct Client {
    stream: TcpStream,
    reader: Reader,
    out: BytesMut,
}

impl Client {
    /// A client that has connected and said nothing.
    pub fn new(stream: TcpStream) -> Client {
        Client {
            stream,
            reader: Reader::new(MAX_MESSAGE_BYTES),
            out: BytesMut::new(),
        }
    }

    /// What it wants: a session, or the end of another one's statement. It is told that there is no encryption.
    pub async fn opening(&mut self) -> Result<Opening, End> {
        loop {
            let opening = self.reader.next_opening(&mut self.stream);
            match timeout(STALL_TIMEOUT, opening).await {
                Ok(Ok(Some(Opening::Ssl | Opening::Gss))) => {
                    self.out.extend_from_slice(b"N");
                    self.flush().await?;
                }
                Ok(Ok(Some(opening))) => return Ok(opening),
                Ok(Ok(None)) | Err(_) => return Err(End::Gone),
                Ok(Err(err)) => return Err(err.into()),
            }
        }
    }

    /// Its next message. It can be dropped at any time.
    pub async fn next(&mut self) -> Result<Message, End> {
        loop {
            let message = self.reader.next_message(&mut self.stream);
            match timeout(STALL_TIMEOUT, message).await {
                Ok(Ok(Some(message))) => return Ok(message),
                Ok(Ok(None)) => return Err(End::Gone),
                Ok(Err(err)) => return Err(err.into()),
                // A client that says nothing may stay.
                Err(_) if self.reader.is_empty() => {}
                Err(_) => {
                    let message = "a message was begun, and its end did not come within a minute";
                    return Err(Report::fatal("08P01", message).into());
                }
            }
        }
    }

    /// Adds an answer.
    pub fn say(&mut self, reply: &Reply<'_>) {
        reply.write(&mut self.out);
    }

    /// Adds a participant's answer.
    pub fn forward(&mut self, message: &Message) {
        self.out.extend_from_slice(message.as_bytes());
    }

    /// Sends what has been added.
    pub async fn flush(&mut self) -> Result<(), End> {
        while !self.out.is_empty() {
            match timeout(STALL_TIMEOUT, self.stream.write_buf(&mut self.out)).await {
                Ok(Ok(1..)) => {}
                _gone_or_too_slow => return Err(End::Gone),
            }
        }
        release(&mut self.out);
        Ok(())
    }

    /// Sends what has been added if it is much.
    pub async fn make_room(&mut self) -> Result<(), End> {
        if self.out.len() > FLUSH_BYTES {
            self.flush().await
        } else {
            Ok(())
        }
    }

    /// Ends the connection, with its last words.
    pub async fn close(mut self, end: End) {
        let End::Says(report) = end else { return };
        self.say(&Reply::ErrorResponse(report));
        if self.flush().await.is_err() || self.stream.shutdown().await.is_err() {
            return;
        }

        let drain = async {
            let mut discard = [0; 4096];
            while matches!(self.stream.read(&mut discard).await, Ok(1..)) {}
        };
        let _ = timeout(LINGER, drain).await;
    }
}

/// Tells a client that there are too many. It can still cancel the statement of another connection.
pub async fn refuse(shared: Rc<Shared>, stream: TcpStream) {
    let mut client = Client::new(stream);
    match client.opening().await {
        Ok(Opening::Cancel { process, secret }) => shared.cancel(process, secret).await,
        Ok(_) => {
            let message = "the coordinator has too many clients: try again later";
            let report = Report::fatal("53300", message);
            client.close(End::Says(report)).await;
        }
        Err(_) => {}
    }
}
