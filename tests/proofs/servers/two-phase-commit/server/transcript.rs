//! Our answers beside those of a real PostgreSQL 15, which stand in `recorded.txt`; the example `record` writes that file. Where
//! ours are others on purpose, `differences.md` says which and why.

use crate::bank::{connect, paused, server};
use crate::client::Client;
use crate::steps::{Step, replay, steps};
use tokio::io::DuplexStream;

#[test]
fn every_answer_is_postgresql_s_or_explained() {
    let recorded = include_str!("transcript/recorded.txt");
    let differences = include_str!("transcript/differences.md");
    let answers = paused(async {
        let mut answers = Vec::new();
        let mut sessions: Option<(Client<DuplexStream>, Client<DuplexStream>)> = None;
        for step in steps(recorded) {
            match (step, &mut sessions) {
                (Step::Begin(_), _) => {
                    let server = server();
                    sessions = Some((connect(&server).await, connect(&server).await));
                }
                (Step::Send(sql), Some((first, other))) => {
                    answers.push(match sql.strip_prefix("other: ") {
                        Some(sql) => other.ask(sql).await,
                        None => first.ask(sql).await,
                    });
                }
                _ => {}
            }
        }
        answers
    });
    let mut answers = answers.into_iter();
    replay(recorded, differences, |step| match step {
        Step::Send(_) => answers.next().expect("each query was answered"),
        _ => String::new(),
    });
}
