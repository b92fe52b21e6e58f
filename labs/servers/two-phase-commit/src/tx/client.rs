//! An application's connection to `tx-server`. This module handles buffering and timeouts, while
//! [`super::session`] decides what the messages mean.

use super::Shared;
use crate::wire::{Message, Opening, Reader, Reply, Report, WireError, release, sqlstate};
use bytes::BytesMut;
use node::shell::ShellError;
use std::rc::Rc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

const MAX_MESSAGE_BYTES: usize = 64 << 20;
/// How long a client may take to finish a message, or leave a response unread.
const STALL_TIMEOUT: Duration = Duration::from_secs(60);
/// [`Client::make_room`] writes the output once it's larger than this.
const FLUSH_BYTES: usize = 64 << 10;
/// How long we keep reading after a final error. If a socket is closed with unread input, the
/// client may lose what we wrote.
const LINGER: Duration = Duration::from_secs(1);

/// The reason why a statement or a session ends early.
#[derive(Debug)]
pub enum End {
    /// The client disconnected, stalled, or asked to end the session.
    Gone,
    /// An error to send to the client. The session only ends if it's fatal.
    Says(Report),
}

impl From<Report> for End {
    fn from(report: Report) -> End {
        End::Says(report)
    }
}

impl From<ShellError> for End {
    fn from(err: ShellError) -> End {
        End::Says(Report::fatal(sqlstate::ADMIN_SHUTDOWN, err.to_string()))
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

/// A connection to an application. Output is buffered until [`Client::flush`].
pub struct Client {
    stream: TcpStream,
    reader: Reader,
    out: BytesMut,
}

impl Client {
    /// Wraps a newly accepted connection.
    pub fn new(stream: TcpStream) -> Client {
        Client {
            stream,
            reader: Reader::new(MAX_MESSAGE_BYTES),
            out: BytesMut::new(),
        }
    }

    /// Reads the client's startup or cancellation request, after declining any requests for
    /// encryption.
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

    /// Reads the next message. This is cancel safe.
    pub async fn next(&mut self) -> Result<Message, End> {
        loop {
            let message = self.reader.next_message(&mut self.stream);
            match timeout(STALL_TIMEOUT, message).await {
                Ok(Ok(Some(message))) => return Ok(message),
                Ok(Ok(None)) => return Err(End::Gone),
                Ok(Err(err)) => return Err(err.into()),
                // An idle client may stay as long as it likes.
                Err(_) if self.reader.is_empty() => {}
                Err(_) => {
                    let message = "a message was begun, and its end did not come within a minute";
                    return Err(Report::fatal(sqlstate::PROTOCOL_VIOLATION, message).into());
                }
            }
        }
    }

    /// Buffers a message of our own.
    pub fn say(&mut self, reply: &Reply<'_>) {
        reply.write(&mut self.out);
    }

    /// Buffers a participant's message, unchanged.
    pub fn forward(&mut self, message: &Message) {
        self.out.extend_from_slice(message.as_bytes());
    }

    /// Writes all buffered output.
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

    /// Writes the buffered output if it has grown large.
    pub async fn make_room(&mut self) -> Result<(), End> {
        if self.out.len() > FLUSH_BYTES {
            self.flush().await
        } else {
            Ok(())
        }
    }

    /// Closes the connection, after sending the error if `end` has one.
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

/// Turns a client away because there are too many sessions. It can still cancel another session's
/// statement.
pub async fn refuse(shared: Rc<Shared>, stream: TcpStream) {
    let mut client = Client::new(stream);
    match client.opening().await {
        Ok(Opening::Cancel { process, secret }) => shared.cancel(process, secret).await,
        Ok(_) => {
            let message = "the coordinator has too many clients: try again later";
            let report = Report::fatal(sqlstate::TOO_MANY_CONNECTIONS, message);
            client.close(End::Says(report)).await;
        }
        Err(_) => {}
    }
}
