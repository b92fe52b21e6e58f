//! Our answers beside those of a real Redis 7.0.15, which stand in `recorded.txt`; that file is written by
//! `cargo run -p real -- lock record --write`. Where ours are others on purpose, `differences.md` says which and why.

mod form;
#[path = "../../transcript.rs"]
#[allow(dead_code)] // the recorder uses the rest
mod steps;

use crate::client::{connect, pass, paused, server};
use std::time::Duration;
use steps::Step;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// On a connection of its own.
async fn ask(server: &lock_server::net::Server, text: &str) -> String {
    let mut stream = connect(server).stream;
    stream.write_all(&form::bytes(text)).await.expect("writes");
    let (mut answer, mut part) = (Vec::new(), [0; 4096]);
    while !form::is_whole(&answer) {
        match stream.read(&mut part).await {
            Ok(length @ 1..) => answer.extend_from_slice(&part[..length]),
            _ => break,
        }
    }
    form::told(&answer)
}

#[test]
fn every_answer_is_redis_s_or_explained() {
    let recorded = include_str!("transcript/recorded.txt");
    let differences = include_str!("transcript/differences.md");
    let mut answers = Vec::new();
    paused(async {
        let mut server = server();
        let mut goes_on = false;
        for step in steps::steps(recorded) {
            match step {
                Step::Pass(seconds) => {
                    pass(Duration::from_secs(seconds.into())).await;
                    goes_on = true;
                }
                Step::Send(text) => {
                    if !std::mem::take(&mut goes_on) {
                        server = crate::client::server();
                    }
                    answers.push(ask(&server, text).await);
                }
                _ => {}
            }
        }
    });
    let mut answers = answers.into_iter();
    steps::replay(recorded, differences, |step| match step {
        Step::Send(_) => answers.next().expect("each request was answered"),
        _ => String::new(),
    });
}
