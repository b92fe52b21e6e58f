//! What a real Redis answers to the requests of a file: recorded, and compared with the recording.

#[path = "../../servers/lock/server/transcript/form.rs"]
mod form;

use crate::checks::recording;
use crate::checks::transcript::{self as steps, Step};
use crate::lock::resp::Client;
use crate::outcome::{Checked, Outcome};
use crate::servers;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

/// `lock record --write`: asks a real Redis, and writes what it answers.
pub fn write() -> Checked {
    recording::write(&recording::file("lock"), record)
}

/// The real Redis still answers as is recorded.
pub fn same() -> Checked {
    recording::same(&recording::file("lock"), "lock", "redis-server", record)
}

fn record(text: &str) -> Result<(String, usize), Outcome> {
    let redis = servers::redis(false)?;
    let mut cleaner = Client::connect(&redis.address())?;
    let mut goes_on = false;
    steps::record(text, |step| match step {
        Step::Pass(seconds) => {
            std::thread::sleep(Duration::from_secs(seconds.into()));
            goes_on = true;
            Ok(String::new())
        }
        Step::Send(text) => {
            if !std::mem::take(&mut goes_on) {
                cleaner.ask(&["FLUSHALL"])?;
                cleaner.ask(&["SCRIPT", "FLUSH"])?;
            }
            ask(&redis.address(), text)
        }
        _ => Ok(String::new()),
    })
}

/// On a connection of its own.
fn ask(address: &str, text: &str) -> Result<String, Outcome> {
    let mut stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(Duration::from_secs(20)))?;
    stream.write_all(&form::bytes(text))?;
    let (mut answer, mut part) = (Vec::new(), [0; 1 << 16]);
    while !form::is_whole(&answer) {
        match stream.read(&mut part) {
            Ok(length @ 1..) => answer.extend_from_slice(&part[..length]),
            Err(why) if why.kind() == std::io::ErrorKind::Interrupted => {}
            Err(why) if why.kind() != std::io::ErrorKind::ConnectionReset => return Err(why.into()),
            _ => break,
        }
    }
    Ok(form::told(&answer))
}
