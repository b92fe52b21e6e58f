//! The protocol between nodes, and the queue for each peer.
//!
//! A connection carries messages in one direction. All numbers are little-endian.
//!
//! | what | bytes | when |
//! |---|---|---|
//! | hello | [`MAGIC`], then the sender's address (4), which is trusted | first |
//! | message | a length (4), then that many bytes of postcard | |
//! | status | [`STATUS`], then a [`ClusterNumber`] (9) | every [`TICK`], and on a change |
//! | ack | [`ACK`], back to the sender | every [`TICK`], as long as bytes keep arriving |
//!
//! A message that's too long or doesn't decode ends the connection, with a line on standard error.
//! If a peer's queue is full, we drop the message. A node has to cope with lost messages anyway,
//! and it must not wait for a slow peer.

mod incoming;
mod outgoing;

pub(super) use incoming::accept;

use super::{ClusterNumber, ShellConfig};
use crate::{Addr, Data, encoding};
use outgoing::Link;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::io;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

const MAGIC: [u8; 4] = *b"ndw2";
/// Takes the place of a message's length.
const STATUS: u32 = u32::MAX;
const ACK: u8 = 0;
const TICK: Duration = Duration::from_millis(250);
/// Frames that have piled up are written together, up to about this many bytes.
const BATCH_BYTES: usize = 64 << 10;
/// The limit on the total size of the long frames in one peer's queue. A frame that exceeds it by
/// itself is only accepted if no other long frame is queued.
const MAX_QUEUED_BYTES: usize = 32 << 20;
/// Frames up to this size don't count toward [`MAX_QUEUED_BYTES`], so that a large transfer can't
/// crowd out the heartbeats.
const MAX_SHORT_FRAME_BYTES: usize = 4 << 10;

/// The queues to the other nodes.
pub(super) struct Peers {
    me: Addr,
    /// The number of messages that one peer's queue can hold.
    queue_capacity: usize,
    queues: BTreeMap<Addr, Peer>,
    /// What the connections tell the peers about this node's cluster.
    cluster: Rc<Cell<ClusterNumber>>,
}

struct Peer {
    socket: String,
    queue: mpsc::Sender<Frame>,
    /// Has one permit for each unused byte of [`MAX_QUEUED_BYTES`].
    budget: Arc<Semaphore>,
}

/// An encoded message, and its share of [`MAX_QUEUED_BYTES`], which is released on drop.
type Frame = (Vec<u8>, OwnedSemaphorePermit);

/// Starts a task for each peer that keeps a connection to it.
pub(super) fn connect_all(config: &ShellConfig) -> Peers {
    let mut peers = Peers {
        me: config.me,
        queue_capacity: config.peer_queue.max(1),
        queues: BTreeMap::new(),
        cluster: Rc::default(),
    };
    for (addr, socket) in &config.peers {
        peers.set_address(*addr, Some(socket));
    }
    peers
}

impl Peers {
    /// Sets the socket of the peer `addr`, or removes the peer if `socket` is `None`.
    pub fn set_address(&mut self, addr: Addr, socket: Option<&str>) {
        let known = self.queues.get(&addr).map(|peer| peer.socket.as_str());
        if addr == self.me || known == socket {
            return;
        }

        // Dropping the queue ends the task of the old connection.
        self.queues.remove(&addr);
        if let Some(socket) = socket {
            let (queue, frames) = mpsc::channel(self.queue_capacity);
            let socket = socket.to_string();
            let link = Link {
                me: self.me,
                socket: socket.clone(),
                cluster: Rc::clone(&self.cluster),
            };
            tokio::task::spawn_local(link.keep_connected(frames));
            let budget = Arc::new(Semaphore::new(MAX_QUEUED_BYTES));
            self.queues.insert(
                addr,
                Peer {
                    socket,
                    queue,
                    budget,
                },
            );
        }
    }

    /// Queues a message, or drops it if the peer is unknown or its queue is full.
    pub fn send(&self, to: Addr, msg: &impl Data) {
        let Some(Peer { queue, budget, .. }) = self.queues.get(&to) else {
            return;
        };
        let frame = match encode_frame(msg) {
            Ok(frame) => frame,
            Err(err) => {
                eprintln!("dropped a message to {to}, because postcard can't encode it: {err}");
                return;
            }
        };

        let counted = if frame.len() > MAX_SHORT_FRAME_BYTES {
            frame.len().min(MAX_QUEUED_BYTES)
        } else {
            0
        };
        if let Ok(permit) = Arc::clone(budget).try_acquire_many_owned(counted as u32) {
            let _lost = queue.try_send((frame, permit));
        }
    }

    /// Sets our cluster number, which the peers learn before they get another message.
    pub fn announce(&self, cluster: ClusterNumber) {
        self.cluster.set(cluster);
    }

    pub fn close(&mut self) {
        self.queues.clear();
    }
}

fn encode_frame(msg: &impl Data) -> Result<Vec<u8>, encoding::Error> {
    const PREFIX_LEN: usize = size_of::<u32>();
    let mut frame = vec![0; PREFIX_LEN];
    encoding::encode_into(msg, &mut frame)?;
    let body_len = (frame.len() - PREFIX_LEN) as u32;
    frame[..PREFIX_LEN].copy_from_slice(&body_len.to_le_bytes());
    Ok(frame)
}

fn write_status(bytes: &mut Vec<u8>, cluster: ClusterNumber) {
    let (kind, number) = match cluster {
        ClusterNumber::Unknown => (0, 0),
        ClusterNumber::Proposed(number) => (1, number),
        ClusterNumber::Committed(number) => (2, number),
    };
    bytes.extend(STATUS.to_le_bytes());
    bytes.push(kind);
    bytes.extend(number.to_le_bytes());
}

/// Reads what follows [`STATUS`].
async fn read_status(reader: &mut (impl AsyncRead + Unpin)) -> io::Result<ClusterNumber> {
    match (reader.read_u8().await?, reader.read_u64_le().await?) {
        (0, _) => Ok(ClusterNumber::Unknown),
        (1, number) => Ok(ClusterNumber::Proposed(number)),
        (2, number) => Ok(ClusterNumber::Committed(number)),
        _ => Err(io::ErrorKind::InvalidData.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_peer_holds_few_long_frames_and_still_gets_short_ones() {
        let (queue, mut frames) = mpsc::channel(1024);
        let peer = Peer {
            socket: String::new(),
            queue,
            budget: Arc::new(Semaphore::new(MAX_QUEUED_BYTES)),
        };
        let mut peers = connect_all(&ShellConfig::new(Addr(1)));
        peers.queues.insert(Addr(2), peer);
        let long = "x".repeat(MAX_QUEUED_BYTES / 4 - 8);
        for _round in 0..2 {
            for _ in 0..10 {
                peers.send(Addr(2), &long);
            }
            peers.send(Addr(2), &"heartbeat".to_owned());
            let queued = std::iter::from_fn(|| frames.try_recv().ok());
            let is_long: Vec<bool> = queued
                .map(|(frame, _)| frame.len() > MAX_SHORT_FRAME_BYTES)
                .collect();
            assert_eq!(is_long, [true, true, true, true, false]);
        }
    }

    #[test]
    fn nothing_is_kept_for_a_peer_that_cannot_be_reached() {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .start_paused(true)
            .build()
            .expect("a runtime starts");
        runtime.block_on(async {
            let (queue, frames) = mpsc::channel(2);
            for byte in [1, 2] {
                let permit = Arc::new(Semaphore::new(1)).try_acquire_owned();
                let frame = (vec![byte], permit.expect("there is a permit"));
                queue.try_send(frame).expect("there is room");
            }
            let link = Link {
                me: Addr(1),
                socket: "nowhere".to_string(),
                cluster: Rc::default(),
            };
            let connecting = link.keep_connected(frames);
            tokio::pin!(connecting);
            let retried = tokio::time::timeout(outgoing::MAX_BACKOFF, &mut connecting).await;
            assert!(retried.is_err(), "it goes on trying");
            assert_eq!(queue.capacity(), 2);
        });
    }
}
