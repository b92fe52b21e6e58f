//! Checks with PostgreSQL and its clients.
//!
//! | file | what is there |
//! |---|---|
//! | `first.rs` | the page's first contact |
//! | `clients.rs`, `target.rs` | psql, pgbench, psycopg, pgx, lib/pq, JDBC, tokio-postgres, each on each server |
//! | `statements.rs` | `tx-server` serves a statement as PostgreSQL does, or refuses it |
//! | `kill.rs`, `victims.rs` | `kill -9` of the coordinator and of databases under load |
//! | `bench.rs` | our `tx-server` beside Narayana |
//! | `simulated.rs` | the lab's simulated database answers as PostgreSQL does |

mod bench;
mod clients;
mod first;
mod kill;
mod simulated;
mod statements;
mod target;
mod victims;

use crate::outcome::{Check, Checked, run_all, run_named};
use crate::tx::manager::BANKS;
use crate::tx::postgres::Postgres;
use std::process::ExitCode;

/// The checks, by name.
const CHECKS: [(&str, Check); 11] = [
    ("first-contact", first::contact),
    ("simulated", simulated::same),
    ("statements", statements::served_or_refused),
    ("psql", clients::psql),
    ("pgbench", clients::pgbench),
    ("psycopg", clients::psycopg),
    ("pgx", clients::pgx),
    ("pq", clients::pq),
    ("jdbc", clients::jdbc),
    ("tokio-postgres", clients::crate_client),
    ("kill", || kill::rounds(kill::EACH_ONCE)),
];

/// What is not the exercise.
pub fn run(words: &[&str]) -> ExitCode {
    match words {
        ["bench"] => bench::run(false),
        ["bench", "--quick"] => bench::run(true),
        ["kill", "--rounds", rounds] => match rounds.parse() {
            Ok(rounds) if rounds > 0 => run_all([("kill", move || kill::rounds(rounds))]),
            _ => {
                eprintln!("--rounds needs a number from 1 on, not {rounds:?}");
                ExitCode::from(2)
            }
        },
        ["databases"] => run_all([("databases", databases as Check)]),
        _ => run_named(
            &CHECKS,
            words,
            "[--solution] [--ours], kill --rounds N, databases",
        ),
    }
}

/// Two empty databases to try things with, until Enter is pressed.
fn databases() -> Checked {
    let [a, b] = BANKS.map(|bank| bank.database);
    let postgres = Postgres::start(a, &[])?;
    postgres.create(b)?;
    println!(
        "{}\n{}\n\nEnter stops the server and removes them.",
        postgres.place(a).url(),
        postgres.place(b).url()
    );
    std::io::stdin().read_line(&mut String::new())?;
    Ok("the server is stopped".into())
}
