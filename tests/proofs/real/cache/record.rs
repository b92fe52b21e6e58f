//! What a real memcached answers to the requests of a file: recorded, and compared with the recording.

#[path = "../../servers/cache/server/transcript/numbers.rs"]
mod numbers;

use crate::checks::recording;
use crate::checks::transcript::{self as steps, Step};
use crate::outcome::{Checked, Outcome, fail};
use crate::servers::{Process, memcached};
use numbers::{Numbers, SECOND, is_whole};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

/// `cache record --write`: asks a real memcached, and writes what it answers.
pub fn write() -> Checked {
    recording::write(&recording::file("cache"), record)
}

/// The real memcached still answers as is recorded.
pub fn same() -> Checked {
    recording::same(&recording::file("cache"), "cache", "memcached", record)
}

/// The same file with the answers that a memcached gives now, and their number.
fn record(text: &str) -> Result<(String, usize), Outcome> {
    let mut asked = None;
    steps::record(text, |step| {
        match step {
            Step::Begin(_) => asked = Some(Asked::start()?),
            Step::Pass(seconds) => std::thread::sleep(Duration::from_secs(seconds.into())),
            Step::Send(text) => {
                return match &mut asked {
                    Some(asked) => asked.ask(text),
                    None => fail("a request stands before the first `== name`"),
                };
            }
            Step::Answer(_) | Step::Text => {}
        }
        Ok(String::new())
    })
}

/// A memcached, a connection to it, and the numbers that it has told.
struct Asked {
    server: Process,
    connection: TcpStream,
    numbers: Numbers,
}

impl Asked {
    fn start() -> Result<Asked, Outcome> {
        let server = memcached(&[])?;
        Ok(Asked {
            connection: TcpStream::connect(server.address())?,
            server,
            numbers: Numbers::default(),
        })
    }

    /// Sends a request, and a second one behind it whose answer tells that the first one's is over.
    fn ask(&mut self, text: &str) -> Result<String, Outcome> {
        let sent = [&self.numbers.bytes(text)[..], SECOND].concat();
        let mut from = self.connection.try_clone()?;
        let sender = std::thread::spawn({
            let mut to = self.connection.try_clone()?;
            // A server that has closed the connection takes no more: its answer says so.
            move || to.write_all(&sent).is_ok()
        });
        let (mut answer, mut part) = (Vec::new(), [0; 1 << 16]);
        while !is_whole(&answer) {
            match from.read(&mut part) {
                Ok(length @ 1..) => answer.extend_from_slice(&part[..length]),
                _ => break,
            }
        }
        let _ = sender.join();
        if !is_whole(&answer) {
            self.connection = TcpStream::connect(self.server.address())?;
        }
        Ok(self.numbers.tell(&answer))
    }
}
