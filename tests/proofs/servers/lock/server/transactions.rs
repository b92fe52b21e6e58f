//! `MULTI`, `EXEC`, `WATCH`: what a recording cannot show, since it needs a second client, time, or a disk. The rest stands in
//! `transcript/recorded.txt`.

use crate::client::{
    connect, encode, folder, int, is_error, local, ok, pass, paused, server, text,
};
use lock_server::net::{NetConfig, Server};
use lock_server::wire::Frame;
use std::time::Duration;
use tokio::io::AsyncWriteExt;

fn queued() -> Frame {
    Frame::simple("QUEUED")
}

#[test]
fn nobody_sees_half_of_a_transaction() {
    paused(async {
        let server = server();
        let (mut a, mut b) = (connect(&server), connect(&server));
        assert_eq!(a.ask("MULTI").await, ok());
        assert_eq!(a.ask("SET k 1").await, queued());
        // It has not run, so what it would do is not there, and this client changes it first.
        assert_eq!(b.ask("GET k").await, Frame::Null);
        assert_eq!(b.ask("SET k other").await, ok());
        assert_eq!(a.ask("GET k").await, queued());
        assert_eq!(a.ask("DEL k").await, queued());
        let done = Frame::Array(vec![ok(), text("1"), int(1)]);
        assert_eq!(a.ask("EXEC").await, done);
        assert_eq!(b.ask("GET k").await, Frame::Null);
    });
}

#[test]
fn a_transaction_sent_in_pieces_of_a_pipeline_runs_as_one() {
    paused(async {
        let server = server();
        let mut client = connect(&server);
        let mut pipeline = encode(&["MULTI"]);
        for number in 0..3000 {
            pipeline.extend(encode(&["SET", &format!("k{number}"), "v"]));
        }
        pipeline.extend(encode(&["EXEC"]));
        client.stream.write_all(&pipeline).await.expect("writes");
        assert_eq!(client.reply().await, Some(ok()));
        for _ in 0..3000 {
            assert_eq!(client.reply().await, Some(queued()));
        }
        let done = client.reply().await;
        assert_eq!(done, Some(Frame::Array(vec![ok(); 3000])));
    });
}

#[test]
fn what_another_client_changes_ends_a_watched_transaction() {
    paused(async {
        let server = server();
        let (mut a, mut b) = (connect(&server), connect(&server));
        for (change, runs) in [
            ("SET k 2", false),
            ("SET other 2", true),
            ("EXPIRE k 100", false),
            ("GET k", true),
            ("EVAL 'return redis.call(\"del\", \"k\")' 0", false),
            ("MULTI", true),
        ] {
            b.ask("DISCARD").await;
            b.ask("SET k 1").await;
            assert_eq!(a.ask("WATCH k").await, ok());
            b.ask(change).await;
            a.ask("MULTI").await;
            a.ask("PING").await;
            let ran = a.ask("EXEC").await != Frame::Null;
            assert_eq!(ran, runs, "{change}");
        }
    });
}

#[test]
fn a_value_that_expires_ends_a_watched_transaction() {
    paused(async {
        let server = server();
        let mut client = connect(&server);
        assert_eq!(client.ask("SET k v PX 500").await, ok());
        assert_eq!(client.ask("WATCH k").await, ok());
        pass(Duration::from_secs(1)).await;
        client.ask("MULTI").await;
        assert_eq!(client.ask("EXEC").await, Frame::Null);
    });
}

#[test]
fn more_watched_names_than_are_kept_end_a_transaction_and_never_miss_a_change() {
    paused(async {
        let server = server();
        let (mut a, mut b) = (connect(&server), connect(&server));
        assert_eq!(a.ask("WATCH k").await, ok());
        let long = "x".repeat(400_000);
        for number in 0..30 {
            let watch = encode(&["WATCH", &format!("{number}{long}")]);
            b.stream.write_all(&watch).await.expect("writes");
            assert_eq!(b.reply().await, Some(ok()));
        }
        // Forgotten, changed, and watched again by another client.
        assert_eq!(b.ask("SET k 1").await, ok());
        assert_eq!(b.ask("WATCH k").await, ok());
        a.ask("MULTI").await;
        assert_eq!(a.ask("EXEC").await, Frame::Null);
    });
}

#[test]
fn a_transaction_may_not_wait_and_has_a_limit() {
    paused(async {
        let server = server();
        let mut client = connect(&server);
        client.ask("MULTI").await;
        client.ask("LOCK.ACQUIRE l me PX 100 WAIT 100").await;
        let Frame::Array(replies) = client.ask("EXEC").await else {
            panic!("it runs");
        };
        assert!(is_error(&replies[0], "ERR LOCK.ACQUIRE with WAIT"));
        client.ask("MULTI").await;
        let pings = encode(&["PING"]).repeat(10_001);
        client.stream.write_all(&pings).await.expect("writes");
        for _ in 0..10_000 {
            assert_eq!(client.reply().await, Some(queued()));
        }
        let error = client.reply().await.expect("an answer comes");
        assert!(is_error(&error, "ERR a transaction has at most"));
        assert!(is_error(&client.ask("EXEC").await, "EXECABORT"));
    });
}

#[test]
fn a_transaction_is_on_disk_as_a_whole() {
    let folder = folder();
    let start = || {
        let config = NetConfig {
            data: Some(folder.path().into()),
            ..NetConfig::default()
        };
        Server::start(config).expect("a server with a folder starts")
    };
    local(async {
        let server = start();
        let mut client = connect(&server);
        for command in ["MULTI", "SET a 1", "SET b 2", "SET c 3"] {
            client.ask(command).await;
        }
        let before = server.fsyncs();
        assert_eq!(client.ask("EXEC").await, Frame::Array(vec![ok(); 3]));
        assert_eq!(server.fsyncs(), before + 1);
    });
    // Of a record that was torn nothing counts.
    let journal = folder.path().join("journal");
    let bytes = std::fs::read(&journal).expect("is there");
    std::fs::write(&journal, &bytes[..bytes.len() - 1]).expect("can be written");
    local(async {
        assert_eq!(connect(&start()).ask("DBSIZE").await, int(0));
    });
}
