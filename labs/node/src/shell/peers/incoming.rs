//! The receiving side of the [peer protocol](super): reads frames, delivers their messages to the
//! node, and sends acks.

use super::{ACK, BATCH_BYTES, MAGIC, STATUS, TICK, read_status};
use crate::shell::{ClusterNumber, Shell};
use crate::{Addr, Node, encoding};
use std::cell::Cell;
use std::io;
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::net::{TcpListener, TcpStream};

/// While this many connections are open, we stop accepting new ones.
const MAX_CONNECTIONS: usize = 1024;
/// If this many effects are waiting for the disk, we stop reading from peers.
const MAX_QUEUED_EFFECTS: usize = 65_536;

/// Accepts connections from peers and delivers their messages, until the node stops.
pub async fn accept<N: Node>(shell: Shell<N>, listener: TcpListener, max_frame: usize) {
    let mut connections = tokio::task::JoinSet::new();
    loop {
        let has_room = connections.len() < MAX_CONNECTIONS;
        tokio::select! {
            biased;
            _err = shell.stopped() => return,
            Some(_) = connections.join_next() => {}
            (stream, _) = crate::shell::accept(&listener), if has_room => {
                let shell = shell.clone();
                connections.spawn_local(async move {
                    let _ended = serve(shell, stream, max_frame).await;
                });
            }
        }
    }
}

async fn serve<N: Node>(
    shell: Shell<N>,
    mut stream: TcpStream,
    max_frame: usize,
) -> io::Result<()> {
    let (reader, writer) = stream.split();
    let mut reader = BufReader::with_capacity(BATCH_BYTES, reader);
    let mut magic = [0; 4];
    reader.read_exact(&mut magic).await?;
    if magic != MAGIC {
        return Err(io::ErrorKind::InvalidData.into());
    }

    let incoming = Incoming {
        shell,
        from: Addr(reader.read_u32_le().await?),
        max_frame,
        has_read: Cell::new(true),
        is_waiting: Cell::new(false),
    };
    tokio::select! {
        biased;
        result = incoming.send_acks(writer) => result,
        result = incoming.read_frames(reader) => result,
    }
}

/// A connection after its hello.
struct Incoming<N: Node> {
    shell: Shell<N>,
    from: Addr,
    max_frame: usize,
    /// Whether any bytes have arrived since the last ack.
    has_read: Cell<bool>,
    /// Whether we've stopped reading because our disk is behind.
    is_waiting: Cell<bool>,
}

impl<N: Node> Incoming<N> {
    /// Sends an ack on each tick while bytes arrive or our disk holds us up. Never returns, because
    /// the peer's last frames may still be unread when it hangs up.
    async fn send_acks(&self, mut writer: WriteHalf<'_>) -> io::Result<()> {
        loop {
            let is_due = self.has_read.take() || self.is_waiting.get();
            if is_due && writer.write_u8(ACK).await.is_err() {
                return std::future::pending().await;
            }
            tokio::time::sleep(TICK).await;
        }
    }

    /// Delivers messages until the connection ends. Those from a *stranger*, a member of another
    /// cluster, are dropped.
    async fn read_frames(&self, mut reader: BufReader<ReadHalf<'_>>) -> io::Result<()> {
        let shell = &self.shell;
        let from = self.from;
        let mut theirs = ClusterNumber::Unknown;
        let mut is_reported = false;
        let mut body = Vec::new();
        loop {
            let len = reader.read_u32_le().await?;
            self.has_read.set(true);
            let msg = if len == STATUS {
                theirs = read_status(&mut reader).await?;
                None
            } else {
                Some(
                    self.read_message(&mut reader, len as usize, &mut body)
                        .await?,
                )
            };

            self.is_waiting.set(true);
            shell.room(MAX_QUEUED_EFFECTS).await;
            self.is_waiting.set(false);

            match (shell.stranger(from, theirs), msg) {
                // The connection stays open. Otherwise the stranger would keep reconnecting.
                (Some(stranger), _) if !is_reported => {
                    stranger.report();
                    is_reported = true;
                }
                (None, Some(msg)) => shell.deliver_checked(from, theirs, msg),
                _ => {}
            }
        }
    }

    /// Reads a message of `len` bytes, using `body` as the buffer.
    async fn read_message(
        &self,
        reader: &mut BufReader<ReadHalf<'_>>,
        len: usize,
        body: &mut Vec<u8>,
    ) -> io::Result<N::Msg> {
        let Self {
            from, max_frame, ..
        } = *self;
        if len > max_frame {
            eprintln!(
                "rejected a message from {from}: it's {len} bytes long, and the limit is \
                 {max_frame}"
            );
            return Err(io::ErrorKind::InvalidData.into());
        }

        body.clear();
        // The buffer grows with what really arrives, so a length alone doesn't reserve anything.
        let mut rest = reader.take(len as u64);
        while body.len() < len {
            if rest.read_buf(body).await? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
            self.has_read.set(true);
        }

        let Ok(msg) = encoding::decode(body) else {
            let wanted = std::any::type_name::<N::Msg>();
            eprintln!("rejected a message from {from}: postcard can't read it as a `{wanted}`");
            return Err(io::ErrorKind::InvalidData.into());
        };
        Ok(msg)
    }
}
