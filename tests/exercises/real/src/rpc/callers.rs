//! The callers that share one pool.

use super::dist_rpc::frame::Frame;
use super::dist_rpc::pool::{Connect, Pool};
use crate::rpc::{CALLERS, CALLS, Command};
use std::io;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::net::TcpStream;

const TIMEOUT: Duration = Duration::from_millis(200);
const ATTEMPTS: u32 = 20;

struct Tcp(SocketAddr);

impl Connect for Tcp {
    type Stream = TcpStream;

    async fn connect(&self) -> io::Result<TcpStream> {
        TcpStream::connect(self.0).await
    }
}

/// Makes all calls, and returns the totals that they received.
pub async fn run(proxy: SocketAddr, command: Command) -> io::Result<Vec<i64>> {
    let pool = Pool::new(Tcp(proxy), CALLERS);
    let caller = async |first: usize| {
        let mut totals = Vec::new();
        for call in (first..CALLS).step_by(CALLERS) {
            let words = command(call);
            let words: Vec<&str> = words.iter().map(String::as_str).collect();
            match pool.call_with_retries(&words, TIMEOUT, ATTEMPTS).await? {
                Frame::Integer(total) => totals.push(total),
                other => return Err(io::Error::other(format!("{other:?} is not a total"))),
            }
        }
        Ok(totals)
    };
    let totals = tokio::try_join!(caller(0), caller(1), caller(2), caller(3))?;
    Ok(<[Vec<i64>; CALLERS]>::from(totals).concat())
}
