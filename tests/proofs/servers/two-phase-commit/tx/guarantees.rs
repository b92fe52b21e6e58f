//! Nothing is applied by half, and nothing is accepted and ignored. The check `statements` of `tests/exercises/real` has more
//! cases, in PostgreSQL's own SQL.

use crate::client::Client;
use crate::databases::{Databases, Kind};
use crate::statements::{FROM_ALICE, TO_BOB, start};
use tx_server::wire::Status;

#[test]
fn a_refused_statement_fails_the_transaction_that_its_query_has_begun() {
    let (_folder, databases, _program, mut client) = start(Kind::Banks);
    client.refusal(&format!(
        "begin; {FROM_ALICE}; insert into journal values (1)"
    ));
    assert_eq!(client.status, Status::Failed);
    assert_eq!(client.refusal(TO_BOB).0, "25P02");
    client.run("rollback");
    assert_eq!(databases.balances(), [100, 100]);
}

#[test]
fn a_syntax_error_behind_a_commit_prevents_it() {
    let (_folder, databases, _program, mut client) = start(Kind::PostgreSql);
    for wrong in [
        "selec 1",
        "select from from",
        "update bank_b.accounts set",
        "commit now",
    ] {
        let rest = format!("{TO_BOB}; commit; {wrong}");
        assert_eq!(
            client.refusal(&format!("begin; {FROM_ALICE}; {rest}")).0,
            "42601"
        );
        client.run(&format!("begin; {FROM_ALICE}; {TO_BOB}"));
        assert_eq!(client.refusal(&rest).0, "42601", "{wrong}");
        client.run("rollback");
        assert_eq!(databases.balances(), [100, 100], "{wrong}");
    }
}

#[test]
fn an_error_releases_the_locks_in_every_database() {
    let (_folder, databases, _program, mut client) = start(Kind::Banks);
    client.run(&format!("begin; {FROM_ALICE}"));
    client.refusal("update bank_b.accounts set balance = -1");
    databases.client(0).run(FROM_ALICE);
    assert_eq!(databases.balances(), [90, 100]);
}

#[test]
fn the_client_is_notified_when_a_setting_returns_to_its_old_value() {
    for kind in [Kind::PostgreSql, Kind::Banks] {
        let (_folder, _databases, _program, mut client) = start(kind);
        for (scope, end) in [("local", "commit"), ("session", "rollback")] {
            let set = client.run(&format!("begin; set {scope} application_name = 'shop'"));
            assert_eq!(set.settings, ["application_name=shop"]);
            assert_eq!(client.run(end).settings, ["application_name="], "{kind:?}");
        }
    }
}

#[test]
fn a_chain_keeps_the_modes() {
    let (_folder, _databases, _program, mut client) = start(Kind::Banks);
    client.run("begin; set transaction read only; commit and chain");
    assert_eq!(client.refusal(TO_BOB).0, "25006");
    client.run("rollback");
    assert_eq!(client.refusal("commit and chain").0, "25P01");
}

#[test]
fn a_bank_changes_only_the_modes_that_a_statement_names() {
    let databases = Databases::new(Kind::Banks);
    let mut client = databases.client(0);
    client.run("begin read only; set transaction isolation level read committed");
    assert_eq!(client.value("show transaction_read_only"), "on");
    assert_eq!(client.refusal(FROM_ALICE).0, "25006");
}

#[test]
fn a_bank_takes_the_options_of_a_client_or_refuses_them() {
    let databases = Databases::new(Kind::Banks);
    let connect = |options| Client::with_options(&databases.places[0].0, "bank", options);
    let mut client =
        connect("-c lock_timeout=200ms --application-name=my\\ shop").expect("it has both");
    client.run("set lock_timeout = 5; reset all");
    assert_eq!(client.value("show lock_timeout"), "200ms");
    assert_eq!(client.value("show application_name"), "my shop");
    for options in ["-c default_transaction_read_only=on", "-e"] {
        let why = connect(options).err().expect(options);
        assert_eq!(why.sqlstate(), "0A000");
    }
}

#[test]
fn a_session_ends_if_its_setting_outlives_an_aborted_commit() {
    let (_folder, databases, _program, mut client) = start(Kind::PostgreSql);
    client.run("create table bank_b.once (n int unique deferrable initially deferred)");
    client.run(&format!(
        "begin; set app.who = 'ann'; {FROM_ALICE}; insert into bank_b.once values (1), (1)"
    ));
    let why = client.ask("commit").expect_err("the rows are equal");
    assert_eq!((why.severity(), why.sqlstate()), ("FATAL", "23505"));
    assert_eq!(databases.balances(), [100, 100]);
}
