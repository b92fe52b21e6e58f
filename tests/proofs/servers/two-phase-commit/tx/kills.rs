//! `kill -9` of the coordinator, and of a database, at the six points of a commit. A proxy in front of each database stops
//! there.

use crate::client::until;
use crate::databases::{Databases, Kind, folder};
use crate::postgresql::PostgreSql;
use crate::program::Program;
use crate::proxy::{Proxy, Stop};
use std::sync::Arc;

const PREPARE: &str = "PREPARE TRANSACTION";
const COMMIT: &str = "COMMIT PREPARED";

/// Where the proxies stop before the coordinator is killed, and what must have passed the first one by then.
struct Point {
    stops: [Stop; 2],
    passed: Option<&'static str>,
    outcome: &'static str,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Victim {
    Coordinator,
    /// The database with this number.
    Database(usize),
}

fn kill_at(mut databases: Databases, victim: Victim, point: &Point) {
    let folder = folder();
    let proxies = [0, 1].map(|number: usize| Proxy::new(&databases.places[number].0));
    let places = [0, 1].map(|n: usize| (proxies[n].at.clone(), databases.places[n].1.clone()));
    // Somebody else's transaction, which must stay as it is.
    let mut other = databases.client(0);
    other.run("begin");
    other.run("insert into bank_a.accounts values ('carol', 7)");
    let name = format!("carol-{}", databases.places[0].1);
    other.run(&format!("prepare transaction '{name}'"));

    let mut program = Program::start(&folder, &places);
    let mut client = program.client();
    client.run("begin");
    client.run("update bank_a.accounts set balance = balance - 10 where id = 'alice'");
    client.run("update bank_b.accounts set balance = balance + 10 where id = 'bob'");
    let id = client.value("select tx_id()");
    for (proxy, stop) in proxies.iter().zip(point.stops) {
        proxy.stop_at(stop);
    }
    client.begin("commit").expect("the coordinator is there");
    for (proxy, stop) in proxies.iter().zip(point.stops) {
        if stop != Stop::Never {
            proxy.wait_until_it_holds();
        }
    }
    if let Some(tag) = point.passed {
        proxies[0].wait_until_it_has_passed(tag);
    }
    let free = || proxies.iter().for_each(|proxy| proxy.stop_at(Stop::Never));
    match victim {
        Victim::Coordinator => {
            program.kill();
            client.answer().expect_err("the client was told nothing");
            free();
            program = Program::start(&folder, &places);
        }
        Victim::Database(number) => {
            databases.kill(number);
            free();
            // The coordinator decides without the database.
            let told = client.answer().map(|answer| answer.tags);
            let is_committed = told.is_ok_and(|tags| tags == ["COMMIT"]);
            assert_eq!(is_committed, point.outcome == "committed", "{victim:?}");
            databases.start_again(number);
        }
    }
    let mut client = program.client();
    let outcome = client.value(&format!("select tx_outcome('{id}')"));
    assert_eq!(outcome, point.outcome);
    until("nothing of this coordinator stays prepared", || {
        let prepared = [databases.prepared(0), databases.prepared(1)];
        prepared == [vec![name.clone()], vec![]]
    });
    let moved = if outcome == "committed" { 10 } else { 0 };
    assert_eq!(databases.balances(), [100 - moved, 100 + moved]);
    assert_eq!(client.value(&format!("select tx_outcome('{id}')")), outcome);
    databases
        .client(0)
        .run(&format!("rollback prepared '{name}'"));
}

fn kill_at_all(kind: Kind, victim: Victim, points: &[Point]) {
    for point in points {
        kill_at(Databases::new(kind), victim, point);
    }
}

/// Before the first prepare, between two, and after all votes: nothing is decided.
const BEFORE: [Point; 3] = [
    Point {
        stops: [Stop::Before(PREPARE), Stop::Before(PREPARE)],
        passed: None,
        outcome: "aborted",
    },
    Point {
        stops: [Stop::Never, Stop::Before(PREPARE)],
        passed: Some(PREPARE),
        outcome: "aborted",
    },
    Point {
        stops: [Stop::Never, Stop::Behind(PREPARE)],
        passed: Some(PREPARE),
        outcome: "aborted",
    },
];

/// After the decision is forced, between two commits, and before the end record.
const AFTER: [Point; 3] = [
    Point {
        stops: [Stop::Before(COMMIT), Stop::Before(COMMIT)],
        passed: None,
        outcome: "committed",
    },
    Point {
        stops: [Stop::Never, Stop::Before(COMMIT)],
        passed: Some(COMMIT),
        outcome: "committed",
    },
    Point {
        stops: [Stop::Never, Stop::Behind(COMMIT)],
        passed: Some(COMMIT),
        outcome: "committed",
    },
];

#[test]
fn a_crash_before_the_decision_aborts() {
    kill_at_all(Kind::PostgreSql, Victim::Coordinator, &BEFORE);
}

#[test]
fn a_crash_after_the_decision_commits() {
    kill_at_all(Kind::PostgreSql, Victim::Coordinator, &AFTER);
}

#[test]
fn banks_learn_the_outcome_after_a_crash_too() {
    kill_at_all(Kind::Banks, Victim::Coordinator, &BEFORE);
    kill_at_all(Kind::Banks, Victim::Coordinator, &AFTER);
}

#[test]
fn a_bank_that_crashes_keeps_its_promise() {
    for number in [0, 1] {
        kill_at_all(Kind::Banks, Victim::Database(number), &BEFORE);
        kill_at_all(Kind::Banks, Victim::Database(number), &AFTER);
    }
}

/// The first database is killed between two statements of a transaction, and starts again.
fn kill_between_statements(mut databases: Databases) {
    let folder = folder();
    let program = Program::start(&folder, &databases.places);
    let mut client = program.client();
    client.run("begin");
    client.run("update bank_a.accounts set balance = balance - 10 where id = 'alice'");
    client.run("update bank_b.accounts set balance = balance + 9 where id = 'bob'");
    let id = client.value("select tx_id()");
    databases.kill(0);
    databases.start_again(0);
    let refund = "update bank_a.accounts set balance = balance + 1 where id = 'alice'";
    // PostgreSQL may still have sent 57P01 before its connection broke.
    let (code, message) = client.refusal(refund);
    assert!(code == "08006" || code == "57P01", "{code}: {message}");
    client.ask("commit").expect_err("the session has ended");
    let outcome = format!("select tx_outcome('{id}')");
    until("the transaction is aborted", || {
        program.client().value(&outcome) == "aborted"
    });
    assert_eq!(databases.balances(), [100, 100]);
}

#[test]
fn a_bank_that_has_lost_work_commits_nothing() {
    kill_between_statements(Databases::new(Kind::Banks));
}

#[test]
#[cfg_attr(
    not(target_os = "linux"),
    ignore = "finds the processes of PostgreSQL in /proc"
)]
fn a_postgresql_that_has_lost_work_commits_nothing() {
    let programs = PostgreSql::find().expect("this test needs PostgreSQL: install it");
    let servers = [0, 1].map(|_| Arc::new(PostgreSql::start(&programs)));
    kill_between_statements(Databases::on(servers));
}

#[test]
#[cfg_attr(
    not(target_os = "linux"),
    ignore = "finds the processes of PostgreSQL in /proc"
)]
fn a_postgresql_that_crashes_keeps_its_promise() {
    let programs = PostgreSql::find().expect("this test needs PostgreSQL: install it");
    let servers = [0, 1].map(|_| Arc::new(PostgreSql::start(&programs)));
    for number in [0, 1] {
        for point in BEFORE.iter().chain(&AFTER) {
            let databases = Databases::on(servers.clone());
            kill_at(databases, Victim::Database(number), point);
        }
    }
}
