//! The connection to one peer, and how it's replaced after an outage.
//!
//! TCP doubles the time between its retransmissions, so after an outage of 30 seconds, a connection
//! may stay silent for another 30. When the peer's acks stop, we therefore try a new connection
//! *next to* the old one, and switch if only the new one responds. A peer that's merely slow
//! doesn't respond on either, so it keeps its connection and the frames in it.

use super::{ACK, BATCH_BYTES, Frame, MAGIC, OLD_MAGIC, TICK, write_status};
use crate::Addr;
use crate::shell::ClusterNumber;
use std::cell::Cell;
use std::io;
use std::rc::Rc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::net::{TcpStream, lookup_host};
use tokio::sync::mpsc::Receiver;
use tokio::time::{MissedTickBehavior, interval, sleep, timeout};

const MIN_BACKOFF: Duration = Duration::from_millis(20);
pub(super) const MAX_BACKOFF: Duration = Duration::from_secs(1);
/// After this long without an ack, we try a new connection.
const ACK_TIMEOUT: Duration = Duration::from_secs(2);
/// The limit for one attempt to connect. The system's own attempts would back off, too.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a peer may take to respond to the hello.
const HELLO_TIMEOUT: Duration = Duration::from_secs(4);
/// A peer on the old protocol, which has no acks, gets a new connection if a write takes this long.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);

/// The sending side of the protocol for one peer, across reconnections.
pub(super) struct Link {
    pub me: Addr,
    pub socket: String,
    pub cluster: Rc<Cell<ClusterNumber>>,
}

struct Connection {
    stream: TcpStream,
    /// Whether it started with [`OLD_MAGIC`], so that it has neither statuses nor acks.
    is_old: bool,
}

impl Link {
    /// Sends `frames` to the peer until their queue is closed.
    pub async fn keep_connected(self, mut frames: Receiver<Frame>) {
        let mut backoff = MIN_BACKOFF;
        while !frames.is_closed() {
            if let Ok(connection) = self.connect().await {
                backoff = MIN_BACKOFF;
                if self.forward(connection, &mut frames).await.is_ok() {
                    return;
                }
            } else {
                // These frames would be out of date by the time the peer is back.
                while frames.try_recv().is_ok() {}
            }
            sleep(backoff).await;
            backoff = (backoff * 2).min(MAX_BACKOFF);
        }
    }

    /// Connects with the current protocol, or with the old one if the peer hangs up on it twice.
    async fn connect(&self) -> io::Result<Connection> {
        if let Some(connection) = self.greet().await? {
            return Ok(connection);
        }
        let stream = self.open(OLD_MAGIC).await?;
        // A proxy also hangs up while its server is down. If the server came back in between, it
        // must not take us for a node that can't name its cluster.
        Ok(self.greet().await?.unwrap_or(Connection {
            stream,
            is_old: true,
        }))
    }

    /// Connects with the current protocol, and waits for the first ack. Returns `None` if the peer
    /// hangs up, which it does if it only knows [`OLD_MAGIC`].
    async fn greet(&self) -> io::Result<Option<Connection>> {
        let mut stream = self.open(MAGIC).await?;
        match timeout(HELLO_TIMEOUT, stream.read_u8()).await? {
            Ok(ACK) => Ok(Some(Connection {
                stream,
                is_old: false,
            })),
            // While a peer on this machine is down, the system may pick the peer's port for our
            // end, and connect the socket to itself. Keeping it would block the peer's restart.
            Ok(_) => Err(io::ErrorKind::InvalidData.into()),
            Err(_) => Ok(None),
        }
    }

    /// Connects and sends the hello.
    async fn open(&self, magic: [u8; 4]) -> io::Result<TcpStream> {
        for addr in lookup_host(&self.socket).await? {
            if let Ok(Ok(mut stream)) = timeout(CONNECT_TIMEOUT, TcpStream::connect(addr)).await {
                stream.set_nodelay(true)?;
                let hello = [magic, self.me.0.to_le_bytes()];
                stream.write_all(hello.as_flattened()).await?;
                return Ok(stream);
            }
        }
        Err(io::ErrorKind::HostUnreachable.into())
    }

    /// Writes frames until their queue is closed (`Ok`) or the connection breaks.
    async fn forward(
        &self,
        mut current: Connection,
        frames: &mut Receiver<Frame>,
    ) -> io::Result<()> {
        loop {
            let (reader, writer) = current.stream.split();
            current = tokio::select! {
                biased;
                result = self.write_frames(writer, current.is_old, frames) => return result,
                next = self.read_acks(reader, current.is_old) => next?,
            };
        }
    }

    /// Writes queued frames in batches. Unless the peer `is_old`, it also writes a status on a
    /// tick, and before the next frame once our cluster number changes.
    async fn write_frames(
        &self,
        mut writer: WriteHalf<'_>,
        is_old: bool,
        frames: &mut Receiver<Frame>,
    ) -> io::Result<()> {
        let mut ticks = interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut bytes = Vec::new();
        let mut announced = None;
        loop {
            let mut next = tokio::select! {
                biased;
                frame = frames.recv() => match frame {
                    None => return Ok(()),
                    frame => frame,
                },
                _ = ticks.tick(), if !is_old => None,
            };

            let cluster = self.cluster.get();
            if !is_old && (next.is_none() || announced != Some(cluster)) {
                write_status(&mut bytes, cluster);
                announced = Some(cluster);
            }
            while let Some((frame, _permit)) = next.take() {
                bytes.extend(frame);
                if bytes.len() < BATCH_BYTES {
                    next = frames.try_recv().ok();
                }
            }

            if is_old {
                timeout(WRITE_TIMEOUT, writer.write_all(&bytes)).await??;
            } else {
                writer.write_all(&bytes).await?;
            }
            bytes.clear();
        }
    }

    /// Reads until the connection breaks, or until there's a better one, which it returns.
    async fn read_acks(&self, mut reader: ReadHalf<'_>, is_old: bool) -> io::Result<Connection> {
        loop {
            tokio::select! {
                biased;
                ack = reader.read_u8() => ack?,
                next = self.replacement(), if !is_old => return Ok(next),
            };
        }
    }

    /// Waits for [`ACK_TIMEOUT`], and then opens a new connection. Every ack on the current
    /// connection cancels this future.
    async fn replacement(&self) -> Connection {
        sleep(ACK_TIMEOUT).await;
        loop {
            if let Ok(connection) = self.connect().await {
                // A slow peer that just woke up needs a moment to respond on the old connection.
                sleep(3 * TICK).await;
                return connection;
            }
            sleep(TICK).await;
        }
    }
}
