//! Computes the data for the book's diagram in stage 4.

#[allow(dead_code)] // The graded tests use the rest.
#[path = "support/load.rs"]
mod load;

use dist_rpc::Config;
use live::Figure;
use node::Addr;
use serde::Deserialize;
use serde_json::{Value, json};
use sim::ms;

const CLIENTS: u32 = 5;
const SECONDS: u32 = 12;
/// Calls per second, across all clients.
const CALLS: u32 = 50;
/// The requests that the server handles per second.
const LIMIT: u32 = 100;

pub fn all() -> Vec<Figure> {
    vec![Figure::new("storm", storm)]
}

#[derive(Deserialize)]
struct Remedies {
    backoff: bool,
    jitter: bool,
    budget: bool,
}

/// Simulates the run from `the_server_recovers` with a tenth of the clients and a tenth of the
/// server's speed, so that the page doesn't have to wait for it.
fn storm(remedies: Remedies) -> Value {
    let second = ms(1_000);
    let mut config = Config { max_attempts: 10, deadline: second, ..Config::new(Addr(0)) };
    if remedies.backoff {
        config.max_backoff = second;
    }
    if remedies.budget {
        config.retry_budget = 5;
    }
    let has_randomness = remedies.jitter;
    let setup = || load::Setup { clients: CLIENTS, service: second / LIMIT, has_randomness };
    let calls = (0..CALLS * SECONDS).map(|n| (second / CALLS * n, Addr(1 + n % CLIENTS)));
    let run = load::run_on(setup(), &config, calls, second * 2..second * 4, second * (SECONDS + 1));
    let sent_before = |time| run.requests.partition_point(|(at, _)| *at < time);
    let seconds = (0..SECONDS).map(|n| {
        let during = second * n..second * (n + 1);
        let sent = sent_before(during.start)..sent_before(during.end);
        let wait = run.waits[sent.clone()].last().copied().unwrap_or_default();
        json!({
            "load": sent.len(),
            "wait": wait.as_secs_f64(),
            "succeeded": run.percent_succeeded(during),
        })
    });
    json!({ "seconds": Value::from_iter(seconds), "attempts": attempts(setup(), &config) })
}

/// Has each client make one call that gets no reply. Returns the times of each client's attempts,
/// in microseconds.
fn attempts(setup: load::Setup, config: &Config) -> Value {
    let clients = || (1..=CLIENTS).map(Addr);
    let end = config.deadline * 2;
    let run = load::run_on(setup, config, clients().map(|client| (ms(0), client)), ms(0)..end, end);
    Value::from_iter(clients().map(|client| {
        let sent = run.requests.iter().filter(|(_, by)| *by == client);
        // Don't let a client that never stops sending flood the page.
        Value::from_iter(sent.take(30).map(|(at, _)| at.as_micros() as u64))
    }))
}
