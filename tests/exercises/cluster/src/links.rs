//! The links between the nodes. Each node sends to a port of the supervisor, which forwards the frames of `node::shell`.

use crate::cluster::Cluster;
use crate::collector::Report;
use crate::host::LOOPBACK;
use crate::process::State;
use node::Addr;
use node::shell::{ShellConfig, accept};
use serde::{Deserialize, Serialize};
use sim::ms;
use std::io;
use std::rc::Rc;
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::task::spawn_local;
use tokio::time::sleep;

/// On a slow link, each message takes a random time below this, so messages also overtake each other.
const SLOWEST_MS: u64 = 200;
/// An older message is lost, because a design may rely on a chapter's limit of 900 ms.
const OLDEST: Duration = ms(700);
/// If the supervisor itself stalls for longer, it does not know the age of the messages in its sockets, and loses them.
const STALL: Duration = ms(200);
/// Further messages on one link are lost.
const IN_FLIGHT: usize = 4096;

// The parts of `node::shell`'s protocol that aren't messages.
const HELLO: &[u8] = b"ndw2";
/// Takes the place of a length, and is followed by the sender's cluster number. No node here has one, so we don't forward it.
const STATUS: u32 = u32::MAX;
const STATUS_BYTES: usize = 9;
/// A sender that doesn't get these opens a new connection.
const ACK: u8 = 0;

/// The state of both directions between two nodes.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Link {
    Good,
    Slow,
    Cut,
}

pub async fn watch_for_stalls(cluster: Rc<Cluster>) {
    loop {
        let began = Instant::now();
        sleep(STALL / 10).await;
        if began.elapsed() < STALL {
            cluster.awake.set(Instant::now());
        }
    }
}

/// Forwards all that arrives for the node `to`.
pub async fn serve(cluster: Rc<Cluster>, to: Addr, listener: TcpListener) {
    loop {
        let (stream, _) = accept(&listener).await;
        spawn_local(receive(cluster.clone(), to, stream));
    }
}

/// Ends with an error when the sender is killed.
async fn receive(cluster: Rc<Cluster>, to: Addr, stream: TcpStream) -> io::Result<()> {
    let (mut reader, mut hello) = (BufReader::new(stream), [0; 8]);
    reader.read_exact(&mut hello).await?;
    if !hello.starts_with(HELLO) {
        return Ok(());
    }
    let [_, _, _, _, from @ ..] = hello;
    let (from, (queue, frames)) = (Addr(u32::from_le_bytes(from)), mpsc::channel(IN_FLIGHT));
    spawn_local(deliver(cluster.clone(), to, hello, frames));
    reader.write_u8(ACK).await?;
    loop {
        let length = reader.read_u32_le().await?;
        // A status arrives several times a second, even on an idle link.
        if length == STATUS {
            reader.read_exact(&mut [0; STATUS_BYTES]).await?;
            reader.write_u8(ACK).await?;
            continue;
        }
        let link = cluster
            .link(from, to)
            .filter(|_| length as usize <= ShellConfig::new(to).max_frame);
        let (link, mut frame) = (
            link.ok_or(io::ErrorKind::InvalidData)?,
            length.to_le_bytes().to_vec(),
        );
        frame.resize(4 + length as usize, 0);
        reader.read_exact(&mut frame[4..]).await?;
        cluster.messages.update(|it| it + 1);
        let ends = (from.min(to), from.max(to));
        cluster.used_links.borrow_mut().insert(ends);
        if (cluster.about.is_from_leader)(&frame[4..]) {
            cluster.heartbeats.borrow_mut().insert(from, Instant::now());
        }
        if cluster.about.given.contains(&from) {
            cluster.report(Report::Sent {
                from,
                to,
                bytes: frame[4..].to_vec(),
            });
        }
        let frame = (Instant::now(), frame);
        match (link, queue.clone().try_reserve_owned()) {
            _ if cluster.awake.get().elapsed() > STALL => {}
            (Link::Cut, _) | (_, Err(_)) => {}
            (Link::Good, Ok(place)) => drop(place.send(frame)),
            (Link::Slow, Ok(place)) => {
                let delay = sleep(ms(cluster.draw().below(SLOWEST_MS)));
                spawn_local(async move {
                    delay.await;
                    place.send(frame);
                });
            }
        }
    }
}

async fn deliver(
    cluster: Rc<Cluster>,
    to: Addr,
    hello: [u8; 8],
    mut frames: mpsc::Receiver<(Instant, Vec<u8>)>,
) {
    let mut connection = None;
    while let Some((sent, frame)) = frames.recv().await {
        while cluster.process(to).state() == State::Paused && sent.elapsed() < OLDEST {
            sleep(ms(5)).await;
        }
        let ports = cluster
            .process(to)
            .ports
            .filter(|_| sent.elapsed() < OLDEST);
        if let Some(port) = ports.map(|it| it.peers) {
            let open = connection
                .take()
                .filter(|(old, _)| *old == port)
                .map(|(_, stream)| stream);
            // If the receiver has just been killed, the message is lost.
            connection = write(open, port, hello, &frame)
                .await
                .ok()
                .map(|stream| (port, stream));
        }
    }
}

async fn write(
    open: Option<TcpStream>,
    port: u16,
    hello: [u8; 8],
    frame: &[u8],
) -> io::Result<TcpStream> {
    let mut stream = match open {
        Some(stream) => stream,
        None => {
            let mut stream = TcpStream::connect((LOOPBACK, port)).await?;
            stream.set_nodelay(true)?;
            stream.write_all(&hello).await?;
            stream
        }
    };
    stream.write_all(frame).await?;
    Ok(stream)
}
