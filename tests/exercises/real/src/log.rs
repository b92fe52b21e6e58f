//! The message-log lab against the real thing: Kafka and its clients.
//!
//! | file | what is there |
//! |---|---|
//! | `log/kafka.rs` | a real Kafka as a process |
//! | `log/exercise.rs`, `exercise/` | the exercise: Kafka reads a segment, answers are lost, a consumer is killed |
//! | `log/carrier.rs`, `carrier/` | what the lab's nodes say, as Kafka's requests |
//! | `log/client.rs` | a small client |

mod client;
pub mod exercise;
pub mod kafka;
mod lab;
#[cfg(feature = "checks")]
mod solution;

use crate::block_on::block_on;
use crate::outcome::{Check, Checked, EXERCISE_FLAGS, run_all};
use exercise::Options;
use exercise::consumer::Setup;
use std::process::ExitCode;

/// Where clients look for Kafka.
const PORT: u16 = 9092;

/// `message-log [--solution] [--ours]`, `message-log get-kafka`, `message-log start-kafka`, `message-log first-contact`,
/// `message-log checks`, `message-log NAME…`, `message-log bench [--quick]`.
pub fn run(words: &[String]) -> ExitCode {
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let flag = |word: &&str| EXERCISE_FLAGS.contains(word);
    match words.split_first() {
        Some((&"get-kafka", [])) => run_all([("get-kafka", get as Check)]),
        Some((&"start-kafka", [])) => run_all([("start-kafka", start as Check)]),
        Some((&"member", setup)) => member(setup),
        _ if words.iter().all(flag) => {
            let (solution, ours) = (words.contains(&"--solution"), words.contains(&"--ours"));
            let exercise = || {
                let ours = ours || kafka::is_refused()?;
                exercise::run(Options { solution, ours })
            };
            run_all([("exercise", exercise)])
        }
        _ => crate::checks::run("log", &words),
    }
}

/// Fetches Kafka, and starts it once.
fn get() -> Checked {
    let kafka = kafka::Kafka::start(&[])?;
    let (id, address, data) = (kafka.pid(), kafka.address(), kafka.data());
    Ok(format!(
        "process {id} listened on {address}, with its log in {}",
        data.display()
    ))
}

/// Runs a Kafka until Ctrl-C.
fn start() -> Checked {
    let kafka = kafka::Kafka::start_at(PORT, &[])?;
    println!(
        "Kafka listens on {}; Ctrl-C stops it and removes its log",
        kafka.address()
    );
    block_on(async {
        node::shell::asked_to_stop()?.await;
        std::io::Result::Ok(())
    })?;
    Ok("stopped".into())
}

/// The process of one group member; the exercise starts it, and kills it.
fn member(words: &[&str]) -> ExitCode {
    let Some(setup) = Setup::parse(words) else {
        return ExitCode::from(2);
    };
    std::thread::spawn(|| {
        // The input ends with the exercise, also if that could not kill this process.
        let _ended = std::io::copy(&mut std::io::stdin(), &mut std::io::sink());
        std::process::exit(1);
    });
    match block_on(exercise::nodes!(setup, consume(&setup))) {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            eprintln!("group member: {why}");
            ExitCode::FAILURE
        }
    }
}
