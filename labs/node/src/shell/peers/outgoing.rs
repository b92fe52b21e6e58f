//! The connection to one peer, and how it's replaced after an outage.
//!
//! TCP doubles the time between its retransmissions, so after an outage of 30 seconds, a connection
//! may stay silent for another 30. When the peer's acks stop, we therefore try a new connection
//! *next to* the old one, and switch if only the new one responds. A peer that's merely slow
//! doesn't respond on either, so it keeps its connection and the frames in it.

use super::{ACK, BATCH_BYTES, Frame, MAGIC, TICK, write_status};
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

/// The sending side of the protocol for one peer, across reconnections.
pub(super) struct Link {
    pub me: Addr,
    pub socket: String,
    pub cluster: Rc<Cell<ClusterNumber>>,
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

    /// Connects, and waits for the first ack.
    async fn connect(&self) -> io::Result<TcpStream> {
        let mut stream = self.open().await?;
        match timeout(HELLO_TIMEOUT, stream.read_u8()).await?? {
            ACK => Ok(stream),
            // While a peer on this machine is down, the system may pick the peer's port for our
            // end, and connect the socket to itself. Keeping it would block the peer's restart.
            _ => Err(io::ErrorKind::InvalidData.into()),
        }
    }

    /// Connects and sends the hello.
    async fn open(&self) -> io::Result<TcpStream> {
        for addr in lookup_host(&self.socket).await? {
            if let Ok(Ok(mut stream)) = timeout(CONNECT_TIMEOUT, TcpStream::connect(addr)).await {
                stream.set_nodelay(true)?;
                let hello = [MAGIC, self.me.0.to_le_bytes()];
                stream.write_all(hello.as_flattened()).await?;
                return Ok(stream);
            }
        }
        Err(io::ErrorKind::HostUnreachable.into())
    }

    /// Writes frames until their queue is closed (`Ok`) or the connection breaks.
    async fn forward(
        &self,
        mut current: TcpStream,
        frames: &mut Receiver<Frame>,
    ) -> io::Result<()> {
        loop {
            let (reader, writer) = current.split();
            current = tokio::select! {
                biased;
                result = self.write_frames(writer, frames) => return result,
                next = self.read_acks(reader) => next?,
            };
        }
    }

    /// Writes queued frames in batches. It also writes a status on a tick, and before the next
    /// frame once our cluster number changes.
    async fn write_frames(
        &self,
        mut writer: WriteHalf<'_>,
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
                _ = ticks.tick() => None,
            };

            let cluster = self.cluster.get();
            if next.is_none() || announced != Some(cluster) {
                write_status(&mut bytes, cluster);
                announced = Some(cluster);
            }
            while let Some((frame, _permit)) = next.take() {
                bytes.extend(frame);
                if bytes.len() < BATCH_BYTES {
                    next = frames.try_recv().ok();
                }
            }

            writer.write_all(&bytes).await?;
            bytes.clear();
        }
    }

    /// Reads until the connection breaks, or until there's a better one, which it returns.
    async fn read_acks(&self, mut reader: ReadHalf<'_>) -> io::Result<TcpStream> {
        loop {
            tokio::select! {
                biased;
                ack = reader.read_u8() => ack?,
                next = self.replacement() => return Ok(next),
            };
        }
    }

    /// Waits for [`ACK_TIMEOUT`], and then opens a new connection. Every ack on the current
    /// connection cancels this future.
    async fn replacement(&self) -> TcpStream {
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
