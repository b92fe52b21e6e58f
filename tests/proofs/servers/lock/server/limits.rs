//! Input that stays within the limits, but could take far more memory or work than its size.

use crate::client::{connect, encode, folder, int, local, ok, pass, paused, server, text};
use crate::disk::durable;
use lock_server::net::{NetConfig, Server};
use lock_server::wire::{Frame, MAX_BULK};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::task::{LocalSet, spawn_blocking, yield_now};

/// Scripts that need little of Lua's memory, but ask the server for hundreds of megabytes. `many`
/// holds the same string of 500 kB a thousand times.
#[cfg(target_os = "linux")]
const GREEDY: [(&str, &str); 7] = [
    (
        "redis.call('set', 'k', big) for i = 1, #many do many[i] = 'k' end return redis.call('mget', unpack(many))",
        "too long for one MGET",
    ),
    (
        "return redis.call('exists', unpack(many))",
        "a script's command has at most",
    ),
    (
        "for i = 1, #many do many[i] = {ok = big} end return many",
        "too long",
    ),
    (
        "for i = 1, #many do many[i] = {verbatim_string = {format = 'txt', string = big}} end return many",
        "too long",
    ),
    (
        "return cjson.decode('[' .. ('{\"a\":0},'):rep(500000) .. '0]')",
        "memory",
    ),
    (
        "return struct.unpack(('b'):rep(3e6), ('b'):rep(3e6))",
        "too many results",
    ),
    (
        "for i = 1, 500 do redis.call('set', big .. i, 1) redis.call('del', big .. i) end error('done')",
        "done",
    ),
];

#[cfg(target_os = "linux")]
#[test]
fn a_script_takes_little_memory_outside_of_lua() {
    let folder = folder();
    let (mut child, at) = crate::program::start(&folder);
    let mut found = Vec::new();
    local(async {
        let stream = tokio::net::TcpStream::connect(&at).await.expect("connects");
        let mut client = crate::client::Client::new(stream);
        let setup = "local big, many = ('x'):rep(500000), {} for i = 1, 1000 do many[i] = big end";
        for (script, _) in GREEDY {
            let eval = encode(&["EVAL", &format!("{setup} {script}"), "0"]);
            client.stream.write_all(&eval).await.expect("writes");
            let error = match client.reply().await {
                Some(Frame::Error(text)) => text.escape_ascii().to_string().replace('\\', ""),
                _ => String::new(),
            };
            found.push((error, crate::memory::peak(child.id())));
        }
    });
    child.kill().expect("it runs");
    child.wait().expect("it ends");
    for ((script, expected), (error, peak)) in GREEDY.into_iter().zip(found) {
        assert!(error.contains(expected), "{script}: {error}");
        assert!(peak < 128 << 20, "{script}: {peak} bytes");
    }
}

#[test]
fn the_longest_pattern_does_not_overflow_the_stack() {
    paused(async {
        let mut client = connect(&server());
        let get = format!("CONFIG GET {}d?tabase*", "*".repeat(MAX_BULK - 9));
        let found = Frame::Array(vec![text("databases"), text("1")]);
        assert_eq!(client.ask(&get).await, found);
    });
}

/// That's what redis-py does with a pipeline.
#[test]
fn a_client_can_send_a_whole_pipeline_before_it_reads() {
    paused(async {
        let mut client = connect(&server());
        let value = |n: usize| format!("{n:03000}");
        let pair = |n| [encode(&["SET", "k", &value(n)]), encode(&["GET", "k"])];
        let pipeline: Vec<_> = (0..2000).flat_map(pair).collect();
        let sent = client.stream.write_all(&pipeline.concat()).await;
        sent.expect("the server keeps reading");
        client.stream.shutdown().await.expect("half closed");
        for n in 0..2000 {
            assert_eq!(client.reply().await, Some(ok()));
            assert_eq!(client.reply().await, Some(text(&value(n))));
        }
        assert_eq!(client.reply().await, None);
    });
}

#[test]
fn a_pipeline_whose_replies_are_unread_counts_against_the_buffers() {
    paused(async {
        let config = NetConfig {
            max_buffered: 1 << 20,
            ..NetConfig::default()
        };
        let server = Server::start(config).expect("starts");
        let mut client = connect(&server);
        let pipeline = encode(&["ECHO", &"x".repeat(3000)]).repeat(2000);
        assert!(client.stream.write_all(&pipeline).await.is_err());
        assert_eq!(connect(&server).ask("DBSIZE").await, int(0));
    });
}

#[test]
fn a_client_that_reads_slowly_can_send_more_than_the_buffers_hold() {
    paused(async {
        let config = NetConfig {
            max_buffered: 1 << 20,
            ..NetConfig::default()
        };
        let server = Server::start(config).expect("starts");
        let (mut from, mut to) = tokio::io::split(connect(&server).stream);
        let value = "x".repeat(3000);
        let pipeline = encode(&["ECHO", &value]).repeat(2000);
        let wanted = format!("$3000\r\n{value}\r\n").repeat(100);
        let read = async {
            for _ in 0..20 {
                pass(Duration::from_secs(1)).await;
                let mut replies = vec![0; wanted.len()];
                from.read_exact(&mut replies).await.expect("it stays open");
                assert!(replies == wanted.as_bytes());
            }
        };
        let (sent, ()) = tokio::join!(to.write_all(&pipeline), read);
        sent.expect("the server takes all of it");
    });
}

#[test]
fn a_retry_that_changes_nothing_does_not_touch_the_disk() {
    let folder = folder();
    local(async {
        let server = durable(&folder);
        let mut client = connect(&server);
        assert_eq!(client.ask("LOCK.ACQUIRE l a PX 3600000").await, int(1));
        let before = server.fsyncs();
        assert_eq!(client.ask("LOCK.ACQUIRE l a PX 3600000").await, int(1));
        assert_eq!(client.ask("LOCK.ACQUIRE l b PX 3600000").await, Frame::Null);
        assert_eq!(client.ask("SET l b NX PX 3600000").await, Frame::Null);
        assert_eq!(client.ask("LOCK.RELEASE l 7").await, int(0));
        assert_eq!(server.fsyncs(), before);
    });
}

#[test]
fn commands_stop_running_when_too_many_replies_wait_for_the_disk() {
    let folder = folder();
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_all().start_paused(true);
    let runtime = runtime.max_blocking_threads(1).build().expect("starts");
    LocalSet::new().block_on(&runtime, async {
        let server = durable(&folder);
        let mut writer = connect(&server);
        let set = format!("SET big {} EX 1000", "x".repeat(MAX_BULK));
        assert_eq!(writer.ask(&set).await, ok());
        // The disk needs the only thread, so it's stuck until we let go.
        let (unblock, blocked) = std::sync::mpsc::channel();
        let blocker = spawn_blocking(move || blocked.recv());
        writer.send("SET k v").await;
        let mut readers = Vec::new();
        for _ in 0..100 {
            let mut reader = connect(&server);
            reader.send("TTL big").await;
            reader.send("GET big").await;
            readers.push(reader);
            yield_now().await;
        }
        tokio::time::advance(Duration::from_secs(500)).await;
        unblock.send(()).expect("it waits");
        blocker.await.expect("no panic").expect("it was told");
        pass(Duration::from_millis(1)).await;
        // The time to live shows whether a command ran while the disk was stuck.
        let mut early = 0;
        for mut reader in readers {
            let left = reader.reply().await.expect("everybody gets a reply");
            early += usize::from(left == int(1000));
        }
        assert!((60..=64).contains(&early), "{early} replies of 512 KiB");
    });
}

#[test]
fn pipelines_that_wake_up_together_wait_for_the_disk_too() {
    let folder = folder();
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_all().start_paused(true);
    let runtime = runtime.max_blocking_threads(1).build().expect("starts");
    LocalSet::new().block_on(&runtime, async {
        let server = durable(&folder);
        let mut holder = connect(&server);
        assert_eq!(holder.ask("LOCK.ACQUIRE l holder PX 900000").await, int(1));
        let set = format!("SET big {} EX 1000", "x".repeat(MAX_BULK));
        assert_eq!(holder.ask(&set).await, ok());
        let mut waiters = Vec::new();
        for n in 0..100 {
            let mut waiter = connect(&server);
            let acquire = format!("LOCK.ACQUIRE l {n} PX 1 WAIT 100000");
            for command in [&acquire, "TTL big", "GET big"] {
                waiter.send(command).await;
            }
            waiters.push(waiter);
        }
        pass(Duration::from_millis(1)).await;
        let (unblock, blocked) = std::sync::mpsc::channel();
        let blocker = spawn_blocking(move || blocked.recv());
        holder.send("SET k v").await;
        // All the waits end while the disk is stuck.
        for _ in 0..500 {
            tokio::time::advance(Duration::from_secs(1)).await;
        }
        unblock.send(()).expect("it waits");
        blocker.await.expect("no panic").expect("it was told");
        for mut waiter in waiters {
            assert_eq!(waiter.reply().await, Some(Frame::Null));
            assert_eq!(waiter.reply().await, Some(int(500)), "it ran afterward");
        }
    });
}
