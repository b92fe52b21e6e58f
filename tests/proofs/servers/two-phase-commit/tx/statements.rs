//! What a client sees of the coordinator, compared with one PostgreSQL.

use crate::client::{Client, until};
use crate::databases::{Databases, Kind, folder};
use crate::program::Program;
use std::net::TcpStream;
use tempfile::TempDir;
use tx_server::wire::{Opening, Status};

/// A coordinator over databases of this kind, and a client.
pub fn start(kind: Kind) -> (TempDir, Databases, Program, Client) {
    let (folder, databases) = (folder(), Databases::new(kind));
    let program = Program::start(&folder, &databases.places);
    let client = program.client();
    (folder, databases, program, client)
}

pub const FROM_ALICE: &str = "update bank_a.accounts set balance = balance - 10 where id = 'alice'";
pub const TO_BOB: &str = "update bank_b.accounts set balance = balance + 10 where id = 'bob'";

fn a_transfer_takes_effect_in_both_or_in_none(kind: Kind) {
    let (_folder, databases, _program, mut client) = start(kind);
    client.run("begin");
    assert_eq!(client.run(FROM_ALICE).tags, ["UPDATE 1"]);
    client.run(TO_BOB);
    assert_eq!(client.status, Status::InTransaction);
    assert_eq!(databases.balances(), [100, 100]);
    assert_eq!(client.run("commit").tags, ["COMMIT"]);
    assert_eq!(databases.balances(), [90, 110]);

    client.run("begin");
    client.run(FROM_ALICE);
    client.run(TO_BOB);
    assert_eq!(client.run("rollback").tags, ["ROLLBACK"]);
    assert_eq!(databases.balances(), [90, 110]);

    // Alice does not have so much: the transaction fails, and nothing of it stays.
    client.run("begin");
    client.run(TO_BOB);
    let (code, _) =
        client.refusal("update bank_a.accounts set balance = balance - 1000 where id = 'alice'");
    assert_eq!((code.as_str(), client.status), ("23514", Status::Failed));
    assert_eq!(client.refusal(TO_BOB).0, "25P02");
    assert_eq!(client.run("commit").tags, ["ROLLBACK"]);
    assert_eq!(
        (databases.balances(), client.status),
        ([90, 110], Status::Idle)
    );
    assert_eq!([databases.prepared(0), databases.prepared(1)], [[""; 0]; 2]);
}

#[test]
fn a_transfer_on_postgresql() {
    a_transfer_takes_effect_in_both_or_in_none(Kind::PostgreSql);
}

#[test]
fn a_transfer_on_banks() {
    a_transfer_takes_effect_in_both_or_in_none(Kind::Banks);
}

#[test]
fn nothing_takes_effect_if_a_database_refuses_to_begin() {
    let (_folder, databases, _program, mut client) = start(Kind::Banks);
    // A bank has only `read committed`. It gets the `begin` together with the first statement.
    client.run("begin isolation level serializable");
    assert_eq!(client.refusal(FROM_ALICE).0, "0A000");
    assert_eq!(client.status, Status::Failed);
    assert_eq!(client.run("commit").tags, ["ROLLBACK"]);
    assert_eq!(databases.balances(), [100, 100]);
    // The session goes on.
    client.run(FROM_ALICE);
    assert_eq!(databases.balances(), [90, 100]);
}

#[test]
fn several_statements_in_one_query_are_one_transaction() {
    let (_folder, databases, _program, mut client) = start(Kind::PostgreSql);
    let answer = client.run(&format!("{FROM_ALICE}; {TO_BOB}"));
    assert_eq!(answer.tags, ["UPDATE 1", "UPDATE 1"]);
    assert_eq!(databases.balances(), [90, 110]);
    client.refusal(&format!(
        "{FROM_ALICE}; {TO_BOB}; update bank_a.accounts set balance = -1"
    ));
    assert_eq!(
        (databases.balances(), client.status),
        ([90, 110], Status::Idle)
    );
    let answer = client.run(&format!("begin; {FROM_ALICE}; {TO_BOB}; commit; select 1"));
    assert_eq!(
        answer.tags,
        ["BEGIN", "UPDATE 1", "UPDATE 1", "COMMIT", "SELECT 1"]
    );
    assert_eq!(databases.balances(), [80, 120]);
}

#[test]
fn the_outcome_can_be_asked_for_later() {
    let (_folder, _databases, program, mut client) = start(Kind::PostgreSql);
    let mut other = program.client();
    let mut ask = |id: &str| other.value(&format!("select tx_outcome('{id}')"));
    assert_eq!(client.refusal("select tx_id()").0, "25P01");
    for (work, end, outcome) in [
        (&[FROM_ALICE, TO_BOB][..], "commit", "committed"),
        (&[FROM_ALICE], "commit", "committed"),
        (&["select id from bank_b.accounts"], "commit", "committed"),
        (&[], "commit", "committed"),
        (&[FROM_ALICE, TO_BOB], "rollback", "aborted"),
    ] {
        client.run("begin");
        let id = client.value("select tx_id()");
        assert_eq!(client.value("select tx_id()"), id);
        for sql in work {
            client.run(sql);
        }
        assert_eq!(ask(&id), "in progress");
        client.run(end);
        assert_eq!(ask(&id), outcome, "{work:?}");
    }
    client.run("begin");
    let id = client.value("select tx_id()");
    drop(client);
    until("the coordinator sees that the client is gone", || {
        ask(&id) == "aborted"
    });
    assert_eq!(other.refusal("select tx_outcome('x')").0, "22023");
}

#[test]
fn savepoints_and_settings_are_everywhere() {
    let (_folder, databases, _program, mut client) = start(Kind::PostgreSql);
    assert_eq!(client.value("show lock_timeout"), "1min");
    client.run("begin isolation level serializable");
    let level = "select current_setting('transaction_isolation') from bank_b.accounts limit 1";
    assert_eq!(client.value(level), "serializable");
    client.run("commit");
    client.run("set application_name = 'shop'");
    for schema in ["bank_a", "bank_b"] {
        let sql =
            format!("select current_setting('application_name') from {schema}.accounts limit 1");
        assert_eq!(client.value(&sql), "shop");
    }
    client.run("begin");
    client.run(FROM_ALICE);
    client.run("savepoint s");
    client.run(TO_BOB);
    client.refusal("select wrong from bank_b.accounts");
    assert_eq!(client.status, Status::Failed);
    client.run("rollback to s");
    assert_eq!(client.status, Status::InTransaction);
    client.run("commit");
    assert_eq!(databases.balances(), [90, 100]);
    assert_eq!(
        client.run("commit").warnings,
        ["there is no transaction in progress"]
    );
}

/// Cancels the client's statement, on a connection of its own.
pub fn cancel(program: &Program, client: &Client) {
    let (process, secret) = client.key;
    let mut out = bytes::BytesMut::new();
    Opening::Cancel { process, secret }.write(&mut out);
    let mut stream = TcpStream::connect(&program.at).expect("the coordinator is there");
    std::io::Write::write_all(&mut stream, &out).expect("the coordinator is there");
}

#[test]
fn a_waiting_statement_can_be_cancelled() {
    let (folder, databases) = (folder(), Databases::new(Kind::PostgreSql));
    // The coordinator is full, and still takes the connection that cancels.
    let program = Program::start_with(&folder, &databases.places, &["--max-clients=1"]);
    let mut client = program.client();
    let mut holder = databases.client(0);
    holder.run("begin");
    holder.run(FROM_ALICE);
    client.begin(FROM_ALICE).expect("the coordinator is there");
    // Other tests wait for locks on the same server.
    let waits = "select count(*) from pg_stat_activity where wait_event_type = 'Lock' \
                 and datname = current_database()";
    until("the statement waits", || {
        databases.client(0).value(waits) != "0"
    });
    cancel(&program, &client);
    let why = client.answer().expect_err("it was cancelled");
    assert_eq!(why.sqlstate(), "57014");
}

#[test]
fn prepared_transactions_of_all_databases_are_one_list() {
    let (_folder, databases, _program, mut client) = start(Kind::Banks);
    for (number, schema) in ["bank_a", "bank_b"].iter().enumerate() {
        let mut own = databases.client(number);
        own.run("begin");
        own.run(&format!(
            "insert into {schema}.accounts values ('carol', 7)"
        ));
        own.run(&format!("prepare transaction 'by hand {number}'"));
    }
    let answer = client.run("select gid from pg_prepared_xacts");
    assert_eq!(answer.rows, [["by hand 0"], ["by hand 1"]]);
    assert_eq!(answer.tags, ["SELECT 2"]);
    assert_eq!(client.value("select count(*) from pg_prepared_xacts"), "2");
}

#[test]
fn copies_pass_through() {
    let (_folder, databases, _program, mut client) = start(Kind::PostgreSql);
    let answer = client.copy("copy bank_b.accounts from stdin", "carol\t5\ndora\t6\n");
    assert_eq!(answer.expect("the rows are taken").tags, ["COPY 2"]);
    assert_eq!(
        client.value("select sum(balance) from bank_b.accounts"),
        "111"
    );
    assert_eq!(databases.balances(), [100, 100]);
}

#[test]
fn a_missing_database_is_missed_only_where_it_is_needed() {
    let (folder, databases) = (folder(), Databases::new(Kind::Banks));
    let mut places = databases.places.clone();
    // A socket that has a port and does not listen: no other test can get this port.
    let closed = tokio::net::TcpSocket::new_v4().expect("there is a descriptor");
    let any = std::net::SocketAddr::from(([127, 0, 0, 1], 0));
    closed.bind(any).expect("there is a free port");
    places[1].0 = closed.local_addr().expect("it has one").to_string();
    let program = Program::start(&folder, &places);
    let mut client = program.client();
    assert_eq!(client.run(FROM_ALICE).tags, ["UPDATE 1"]);
    let (code, message) = client.refusal(TO_BOB);
    assert_eq!(code, "08001");
    assert!(
        message.contains("the database of bank_b at 127.0.0.1:"),
        "{message}"
    );
}
