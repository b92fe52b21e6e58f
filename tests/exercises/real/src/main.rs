//! Exercises and checks against real systems and real clients.
//!
//! ```text
//! cargo run -p real -- rpc [--solution]             the rpc lab's exercise: INCR at Redis, and replies that get lost
//! cargo run -p real -- lock [--solution] [--ours]   the lock lab's exercise: Redis, a pause, a fence
//! cargo run -p real -- lock record --write          what a Redis answers, for our server's own tests
//! cargo run -p real -- clients [NAME…]              real clients against our lock server
//! cargo run -p real -- bench [--quick]              our lock server beside Redis
//! cargo run -p real -- raft [--solution]            the raft lab's exercise: the same faults on etcd and on ours
//! cargo run -p real -- raft checks | NAME…          real clients against our raft-server, kills, histories
//! cargo run -p real -- raft bench [--quick]         our raft-server beside etcd
//! cargo run -p real -- hash-ring [--solution] [--ours]  the hash-ring lab's exercise: a watcher, and a restart of Consul
//! cargo run -p real -- hash-ring checks | NAME…     real clients against our ring-server, waiters, a kill behind balance
//! cargo run -p real -- hash-ring bench [--quick]    our balance beside HAProxy
//! cargo run -p real -- cache [--solution] [--ours]  the cache lab's exercise: the stale-set race, with and without leases
//! cargo run -p real -- cache checks | NAME…         real clients against our cache-server, memory, kills
//! cargo run -p real -- cache bench [--quick]        our cache-server beside memcached
//! cargo run -p real -- message-log [--solution] [--ours]  the message log's exercise: lost answers, a killed consumer
//! cargo run -p real -- message-log get-kafka        fetches a real Kafka, once, and starts it
//! cargo run -p real -- message-log checks | NAME…   real clients against our log-server, kills, damaged files
//! cargo run -p real -- message-log bench [--quick]  our log-server beside Kafka
//! cargo run -p real -- two-phase-commit [--solution] [--ours]  the two-phase commit lab's exercise: PostgreSQL, kills, an orphan
//! cargo run -p real -- two-phase-commit checks | NAME…  PostgreSQL's clients against our bank-server and tx-server
//! cargo run -p real -- two-phase-commit kill --rounds 50  kills of the coordinator and of databases under load
//! cargo run -p real -- two-phase-commit bench [--quick]  our tx-server beside Narayana
//! cargo run -p real -- two-phase-commit databases   two empty PostgreSQL databases to try things with
//! cargo run -p real -- capstone [--solution] [OPTION…]  the capstone's shop on the six real systems, under kills
//! cargo run -p real -- capstone checks | NAME…      the contract of the shop's services, and short runs of the reference
//! cargo run -p real -- shop [--solution] [OPTION…]  the shop on our servers, with its page
//! cargo run -p real --example first_contact_cache   thirty lines: set, get, a miss, a change that comes too late
//! cargo run -p real --example first_contact_hash_ring  thirty lines: two instances, a ring, requests
//! cargo run -p real --example first_contact_lock    thirty lines: a lock on a real Redis
//! cargo run -p real --example first_contact_two_phase_commit  thirty lines: money between two databases
//! ```
//!
//! An exercise asks before it downloads Kafka or builds Consul, and `--yes` agrees. The checks get what they need without asking.
//!
//! Exit codes: 0 it showed what it should, 1 it did not, 2 usage, 3 something that it needs is not
//! here; it says what, and how to get it. What was not run is never counted as passed.
//!
//! `cargo lab real LAB` builds this with the feature of that lab only: its exercise, without the crates of the checks and of
//! the other labs.
//!
//! Architecture invariant: client crates are dependencies here and nowhere else.

#![allow(clippy::duplicate_mod)]
// a lab's `carrier.rs` is compiled against two crates
// Built for one lab's exercise, it uses less.
#![cfg_attr(not(feature = "checks"), allow(dead_code))]

#[cfg(unix)]
mod block_on;
#[cfg(all(unix, feature = "cache"))]
mod cache;
#[cfg_attr(feature = "checks", path = "../../../proofs/real/mod.rs")]
#[cfg(unix)]
mod checks;
#[cfg(unix)]
mod consent;
#[cfg(unix)]
mod draw;
#[cfg(all(unix, feature = "lock"))]
mod lock;
#[cfg(unix)]
mod locked;
#[cfg(all(unix, feature = "message-log"))]
mod log;
#[cfg(unix)]
mod measure;
#[cfg(unix)]
mod outcome;
#[cfg(all(unix, feature = "raft"))]
mod raft;
#[cfg(all(unix, feature = "hash-ring"))]
mod ring;
#[cfg(all(unix, feature = "rpc"))]
mod rpc;
#[cfg(unix)]
mod servers;
#[cfg(all(unix, feature = "shop"))]
mod shop;
#[cfg(unix)]
mod tools;
#[cfg(all(unix, feature = "two-phase-commit"))]
mod tx;

use std::process::ExitCode;

#[cfg(unix)]
const USAGE: &str = "usage: real rpc [--solution] \
                     | lock [--solution] [--ours] [record --write] | clients [NAME…] | bench [--quick] \
                     | raft [--solution|checks|NAME…|bench [--quick]|record --write|proto --write] \
                     | hash-ring [--solution] [--ours] [checks|NAME…|bench [--quick]|record --write] \
                     | cache [--solution] [--ours] [checks|NAME…|bench [--quick]|record --write] \
                     | two-phase-commit [--solution] [--ours] [checks|NAME…|kill --rounds N|bench [--quick]|databases] \
                     | message-log [--solution] [--ours] [checks|NAME…|bench [--quick]|get-kafka] \
                     | capstone [OPTION…|checks|NAME…] | shop [OPTION…]";

#[cfg(not(unix))]
fn main() -> ExitCode {
    eprintln!("error: the exercises with real systems need Linux or macOS. On Windows, use WSL 2");
    ExitCode::from(3)
}

#[cfg(unix)]
fn main() -> ExitCode {
    let mut words: Vec<String> = std::env::args().skip(1).collect();
    consent::take_option(&mut words);
    let (first, rest) = match words.split_first() {
        Some((first, rest)) => (first.as_str(), rest),
        None => ("", &[][..]),
    };
    match first {
        #[cfg(feature = "rpc")]
        "rpc" => rpc::run(rest),
        #[cfg(feature = "lock")]
        "lock" => lock::run(rest),
        #[cfg(feature = "lock")]
        "holder" => lock::hold(rest),
        #[cfg(feature = "raft")]
        "raft" => raft::run(rest),
        #[cfg(feature = "hash-ring")]
        "hash-ring" => ring::run(rest),
        #[cfg(feature = "hash-ring")]
        "backend" => ring::backend(rest),
        #[cfg(feature = "cache")]
        "cache" => cache::run(rest),
        #[cfg(feature = "message-log")]
        "message-log" => log::run(rest),
        #[cfg(feature = "two-phase-commit")]
        "two-phase-commit" => tx::run(rest),
        #[cfg(feature = "two-phase-commit")]
        "transfers" => tx::transfers(rest),
        #[cfg(feature = "shop")]
        "capstone" => shop::exercise::run(rest),
        #[cfg(feature = "shop")]
        "shop" => shop::open::run(rest),
        #[cfg(feature = "shop")]
        "shop-process" => shop::process::run(rest),
        #[cfg(feature = "shop")]
        "shop-keeper" => shop::supervisor::keep(rest),
        #[cfg(feature = "checks")]
        "bench" if rest.iter().all(|w| w == "--quick") => {
            checks::lock::bench::run(!rest.is_empty())
        }
        #[cfg(feature = "checks")]
        "clients" => checks::lock::run(&rest.iter().map(String::as_str).collect::<Vec<_>>()),
        #[cfg(feature = "checks")]
        "idle" => checks::lock::hold_idle(rest),
        _ => {
            eprintln!("{USAGE}");
            ExitCode::from(2)
        }
    }
}
