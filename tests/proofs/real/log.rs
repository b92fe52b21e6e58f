//! Checks of our `log-server` with Kafka's clients, and beside Kafka.
//!
//! | file | what is there |
//! |---|---|
//! | `kcat.rs`, `java.rs`, `foreign.rs` | kcat; Kafka's own tools; clients in Go and Python |
//! | `rust.rs`, `rdkafka.rs` | the crates `rskafka` and `rdkafka` |
//! | `first.rs` | the book's first contact |
//! | `idle.rs` | ten thousand connections |
//! | `kill.rs`, `writer.rs`, `damage.rs` | `kill -9` under load, and what it leaves; damaged files |
//! | `brokers.rs`, `client.rs` | our server as processes, and a small client |
//! | `bench.rs`, `performance.rs` | our server beside Kafka |

mod bench;
mod brokers;
mod client;
mod damage;
mod first;
mod foreign;
mod idle;
mod java;
mod kcat;
mod kill;
mod latency;
mod performance;
mod rdkafka;
mod rust;
mod writer;

use crate::outcome::{Check, run_all, run_named};
use std::process::ExitCode;

/// The checks, by name.
const CHECKS: [(&str, Check); 13] = [
    ("kcat", kcat::produces_and_consumes),
    ("java", java::tools),
    ("java-refusals", java::refusals),
    ("sarama", foreign::sarama),
    ("franz-go", foreign::franz_go),
    ("kafka-python", foreign::kafka_python),
    ("confluent-kafka", foreign::confluent_kafka),
    ("rskafka", rust::rskafka),
    ("rdkafka", rdkafka::produces_and_consumes),
    ("idle", idle::ten_thousand),
    ("kill-9", kill::one_broker),
    ("kill-9-cluster", kill::three_brokers),
    ("damage", damage::torn_and_corrupt),
];

/// What is not the exercise.
pub fn run(words: &[&str]) -> ExitCode {
    match words {
        ["bench"] => bench::run(false),
        ["bench", "--quick"] => bench::run(true),
        ["first-contact"] => run_all([("first-contact", first::contact as Check)]),
        ["hold", address, count] => idle::hold(address, count),
        _ => run_named(&CHECKS, words, "[--solution] [--ours], bench [--quick]"),
    }
}
