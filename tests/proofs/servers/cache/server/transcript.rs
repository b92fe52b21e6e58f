//! Compares our answers with those of a real memcached 1.6.18 in `recorded.txt`. This file is written by
//! `cargo run -p real -- cache record --write`. `differences.md` lists the intended differences and their reasons.

mod numbers;
#[path = "../../transcript.rs"]
#[allow(dead_code)] // the recorder uses the rest
mod steps;

use crate::client::{Client, connect, pass, paused, server};
use cache_server::net::{NetConfig, Server};
use numbers::{Numbers, SECOND, is_whole};
use std::sync::Arc;
use std::time::Duration;
use steps::Step;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};

/// A server, a connection to it, and the CAS numbers that it has returned.
struct Asked {
    server: Arc<Server>,
    client: Client<DuplexStream>,
    numbers: Numbers,
}

impl Asked {
    fn start() -> Asked {
        let server = server(NetConfig::default());
        let time = Arc::clone(&server);
        tokio::spawn(async move { time.keep_time().await });
        Asked {
            client: connect(&server),
            server,
            numbers: Numbers::default(),
        }
    }

    async fn ask(&mut self, text: &str) -> String {
        let sent = [&self.numbers.bytes(text)[..], SECOND].concat();
        let (mut from, mut to) = tokio::io::split(&mut self.client.stream);
        let (mut answer, mut part) = (Vec::new(), [0; 1 << 12]);
        // A server that has closed the connection accepts nothing more, as its answer says.
        let mut sending = std::pin::pin!(to.write_all(&sent));
        let mut sent = false;
        while !is_whole(&answer) {
            tokio::select! {
                _ = &mut sending, if !sent => sent = true,
                read = from.read(&mut part) => match read {
                    Ok(length @ 1..) => answer.extend_from_slice(&part[..length]),
                    _ => break,
                },
            }
        }
        if !is_whole(&answer) {
            self.client = connect(&self.server);
        }
        self.numbers.tell(&answer)
    }
}

#[test]
fn every_answer_is_memcacheds_or_explained() {
    let recorded = include_str!("transcript/recorded.txt");
    let differences = include_str!("transcript/differences.md");
    let mut answers = Vec::new();
    paused(async {
        let mut asked = Asked::start();
        for step in steps::steps(recorded) {
            match step {
                Step::Begin(_) => asked = Asked::start(),
                Step::Pass(seconds) => pass(Duration::from_secs(seconds.into())).await,
                Step::Send(text) => answers.push(asked.ask(text).await),
                Step::Answer(_) | Step::Text => {}
            }
        }
    });
    let mut answers = answers.into_iter();
    steps::replay(recorded, differences, |step| match step {
        Step::Send(_) => answers.next().expect("each request was answered"),
        _ => String::new(),
    });
}
