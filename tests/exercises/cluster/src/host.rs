//! The process of one node. A client connects for each try, and sends one line of JSON. If it hangs up, the node gets `on_cancel`.

use crate::challenge::Challenge;
use node::Addr;
use node::shell::{Shell, ShellConfig, ShellError, accept};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::{self, ExitCode};
use std::{io, thread};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{LocalSet, spawn_local};

pub const LOOPBACK: &str = "127.0.0.1";
/// The exit code of a node whose machine has failed it, as with a full disk.
pub const MACHINE_FAILED: u8 = 3;
/// In bytes.
const LONGEST_OPERATION: u64 = 4096;

/// What a node's process is started with.
#[derive(Serialize, Deserialize)]
pub struct Plan {
    pub challenge: usize,
    pub me: Addr,
    /// The number of earlier starts of all nodes.
    pub start: u64,
    pub data: PathBuf,
    pub peers: BTreeMap<Addr, String>,
}

/// The first line that the process prints.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Ports {
    pub peers: u16,
    pub clients: u16,
}

pub fn block_on<T>(work: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    LocalSet::new().block_on(&runtime, work)
}

pub fn run<C: Challenge>(plan: Plan) -> io::Result<ExitCode> {
    // The input ends with the supervisor, even if that is killed.
    thread::spawn(|| process::exit(io::copy(&mut io::stdin(), &mut io::sink()).map_or(1, |_| 0)));
    let why = block_on(serve::<C>(plan))?;
    if matches!(why, ShellError::Panicked(_)) {
        Ok(ExitCode::FAILURE)
    } else {
        Err(io::Error::other(why))
    }
}

async fn serve<C: Challenge>(plan: Plan) -> io::Result<ShellError> {
    let (peers, clients) = (
        TcpListener::bind((LOOPBACK, 0)).await?,
        TcpListener::bind((LOOPBACK, 0)).await?,
    );
    let ports = Ports {
        peers: peers.local_addr()?.port(),
        clients: clients.local_addr()?.port(),
    };
    println!("{}", json!(ports));
    let place = C::nodes()
        .places
        .into_iter()
        .find(|it| it.addr == plan.me)
        .expect("the plan names a node");
    let config = ShellConfig {
        data: Some(plan.data),
        peers: plan.peers,
        ..ShellConfig::new(plan.me)
    };
    let max_frame = config.max_frame;
    let shell = match Shell::<C::Node>::boot(config, place.cfg) {
        Ok(shell) => shell,
        Err(why) => return Ok(why),
    };
    shell.write_through();
    shell.number_operations_from(plan.start << 20);
    let for_clients = shell.clone();
    spawn_local(async move {
        loop {
            let (stream, _) = accept(&clients).await;
            spawn_local(answer::<C>(for_clients.clone(), stream));
        }
    });
    shell.listen(peers, max_frame).await;
    Ok(shell.stopped().await)
}

/// An error closes the connection, and the client retries.
async fn answer<C: Challenge>(shell: Shell<C::Node>, mut stream: TcpStream) -> io::Result<()> {
    let (reader, mut writer) = stream.split();
    let (mut reader, mut line) = (
        BufReader::new(reader.take(LONGEST_OPERATION)),
        String::new(),
    );
    reader.read_line(&mut line).await?;
    tokio::select! {
        biased;
        ret = shell.call(serde_json::from_str(&line)?) => writer.write_all(&serde_json::to_vec(&ret.map_err(io::Error::other)?)?).await,
        _left = reader.read_u8() => Ok(()),
    }
}
