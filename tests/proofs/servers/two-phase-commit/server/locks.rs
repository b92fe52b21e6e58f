//! Transactions of several sessions of `bank-server`: who waits for whom, and what all of them see.

use crate::bank::{config, connect, paused, server, start, stream};
use bytes::BytesMut;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::task::{spawn_local, yield_now};
use tx_server::bank::{BankConfig, Server};
use tx_server::wire::{Opening, Request};

#[test]
fn a_setting_shows_the_value_that_is_in_effect() {
    paused(async {
        let server = server();
        let mut client = connect(&server).await;
        for (name, asked, in_effect) in [
            ("lock_timeout", "2s", "2s"),
            ("synchronous_commit", "off", "on"),
            ("client_min_messages", "error", "notice"),
        ] {
            assert_eq!(
                client.ask(&format!("set {name} = '{asked}'")).await,
                "SET | idle"
            );
            let shown = client.ask(&format!("show {name}")).await;
            assert!(shown.contains(&format!("({in_effect})")), "{shown}");
        }
    });
}

#[test]
fn a_statement_waits_for_a_locked_account() {
    paused(async {
        let server = server();
        let (mut first, mut second) = (connect(&server).await, connect(&server).await);
        first.ask("begin").await;
        first
            .ask("update accounts set balance = balance - 10 where id = 'alice'")
            .await;
        let update =
            "update accounts set balance = balance * 2 where id = 'alice' returning balance";
        second.send(&[Request::Query(update)]).await;
        yield_now().await;
        // It reads what is committed, and waits for nobody.
        let mut third = connect(&server).await;
        let read = "select balance from accounts where id = 'alice'";
        assert!(third.ask(read).await.contains("(100)"));
        first.ask("commit").await;
        assert!(second.answers().await.contains("(180) | UPDATE 1 | idle"));
    });
}

#[test]
fn of_two_transactions_that_wait_for_each_other_one_gives_up() {
    paused(async {
        let server = server();
        let (mut first, mut second) = (connect(&server).await, connect(&server).await);
        let lock =
            |id: &str| format!("update accounts set balance = balance + 1 where id = '{id}'");
        for (client, id) in [(&mut first, "alice"), (&mut second, "bob")] {
            client.ask("begin").await;
            client.ask(&lock(id)).await;
        }
        let (bob, alice) = (lock("bob"), lock("alice"));
        let both = tokio::join!(first.ask(&bob), second.ask(&alice));
        assert_eq!(
            both,
            (
                "UPDATE 1 | in transaction".into(),
                "ERROR 40P01 | failed".into()
            )
        );
        assert_eq!(second.ask("commit").await, "ROLLBACK | idle");
        assert_eq!(first.ask("commit").await, "COMMIT | idle");
        let sum = first.ask("select sum(balance) from accounts").await;
        assert!(sum.contains("(152)"), "{sum}");
    });
}

#[test]
fn a_wait_ends_by_a_timeout_a_cancellation_or_a_delete() {
    paused(async {
        let server = start(BankConfig {
            lock_patience: Duration::from_secs(3600),
            ..config()
        });
        let (mut first, mut second) = (connect(&server).await, connect(&server).await);
        first.ask("begin").await;
        first.ask("delete from accounts where id = 'alice'").await;
        let update = "update accounts set balance = 1 where id = 'alice'";
        second.ask("set lock_timeout = '100ms'").await;
        assert_eq!(second.ask(update).await, "ERROR 55P03 | idle");
        second
            .ask("set lock_timeout = 0; set statement_timeout = 100")
            .await;
        assert_eq!(second.ask(update).await, "ERROR 57014 | idle");
        second.ask("reset all").await;
        second.send(&[Request::Query(update)]).await;
        yield_now().await;
        let (process, secret) = second.key;
        for secret in [secret.wrapping_add(1), secret] {
            let mut bytes = BytesMut::new();
            Opening::Cancel { process, secret }.write(&mut bytes);
            let mut stream = stream(&server);
            stream.write_all(&bytes).await.expect("it reads");
            let mut answer = Vec::new();
            stream.read_to_end(&mut answer).await.expect("it closes");
            assert!(answer.is_empty());
        }
        assert_eq!(second.answers().await, "ERROR 57014 | idle");
        second.send(&[Request::Query(update)]).await;
        yield_now().await;
        first.ask("commit").await;
        assert_eq!(second.answers().await, "ERROR 40001 | idle");
    });
}

#[test]
fn the_locks_of_a_client_that_has_gone_away_are_free() {
    paused(async {
        let server = server();
        let (mut first, mut second) = (connect(&server).await, connect(&server).await);
        first.ask("begin").await;
        first.ask("update accounts set balance = 0").await;
        drop(first);
        let answer = second
            .ask("update accounts set balance = balance + 1")
            .await;
        assert_eq!(answer, "UPDATE 2 | idle");
        let sum = second.ask("select sum(balance) from accounts").await;
        assert!(sum.contains("(152)"), "{sum}");
    });
}

#[test]
fn without_waiting_a_locked_account_is_refused_at_once() {
    paused(async {
        let server = start(BankConfig {
            waits: false,
            ..config()
        });
        let (mut first, mut second) = (connect(&server).await, connect(&server).await);
        first.ask("begin").await;
        first
            .ask("update accounts set balance = 0 where id = 'bob'")
            .await;
        let answer = second
            .ask("update accounts set balance = 0 where id = 'bob'")
            .await;
        assert_eq!(answer, "ERROR 55P03 | idle");
        // A reader's lock is respected too.
        first
            .ask("select * from accounts where id = 'alice' for share")
            .await;
        let answer = second
            .ask("update accounts set balance = 0 where id = 'alice'")
            .await;
        assert_eq!(answer, "ERROR 55P03 | idle");
        assert_eq!(first.ask("commit").await, "COMMIT | idle");
    });
}

/// Transfers between three accounts, each again until it is committed.
async fn transfers(server: Server, seed: usize) {
    const IDS: [&str; 3] = ["alice", "bob", "carol"];
    let mut client = connect(&server).await;
    for number in 0..20 {
        let (from, to) = (IDS[(seed + number) % 3], IDS[(seed * number + 1) % 3]);
        loop {
            client.ask("begin").await;
            for (id, amount) in [(from, -1), (to, 1)] {
                let pay = "update accounts set balance = balance";
                client
                    .ask(&format!("{pay} + {amount} where id = '{id}'"))
                    .await;
                yield_now().await;
            }
            // The tag of a transaction that has failed is ROLLBACK.
            if client.ask("commit").await == "COMMIT | idle" {
                break;
            }
        }
    }
}

#[test]
fn every_read_sees_the_same_sum_while_money_moves() {
    paused(async {
        let server = server();
        let mut reader = connect(&server).await;
        reader
            .ask("insert into accounts values ('carol', 50)")
            .await;
        let clients = (1..6).map(|seed| spawn_local(transfers(server.clone(), seed)));
        let mut clients: Vec<_> = clients.collect();
        let mut reads = 0;
        while !clients.is_empty() {
            let sum = reader.ask("select sum(balance) from accounts").await;
            assert_eq!(sum, "[sum:1700] | (200) | SELECT 1 | idle");
            reads += 1;
            clients.retain(|client| !client.is_finished());
            // The clock stands still while there is something to do, and some of them wait for it.
            tokio::time::advance(Duration::from_millis(50)).await;
        }
        assert!(reads > 10, "{reads} reads while money moved");
        let left = reader.ask("select gid from pg_prepared_xacts").await;
        assert_eq!(left, "[gid:25] | SELECT 0 | idle");
    });
}
