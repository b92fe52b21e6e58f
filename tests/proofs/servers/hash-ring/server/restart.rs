//! What the program still knows after `kill -9`.

use crate::sessions::create;
use crate::support::{ask, done, json, register};
use hash_ring_server::client::Client;
use hash_ring_server::consul::MAX_VALUE;
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use tokio::task::JoinSet;

const DATA: &str = ".lab/servers/ring-server-reference-0";

/// A running server, which is killed when it's dropped.
struct Server(Child);

impl Drop for Server {
    fn drop(&mut self) {
        self.0.kill().expect("it runs");
        self.0.wait().expect("it ends");
    }
}

/// Starts a server without storage options in the working directory `dir`.
fn start(dir: &Path) -> (Server, Client) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_ring-server-reference"));
    command.arg("--listen=127.0.0.1:0").current_dir(dir);
    let mut server = Server(command.stdout(Stdio::piped()).spawn().expect("it starts"));

    let mut lines = BufReader::new(server.0.stdout.take().expect("is piped")).lines();
    let line = lines.next().expect("a line").expect("text");
    let address = line.split([' ', ',']).nth(3).expect("an address");
    (server, Client::new(address))
}

fn empty_workbook(name: &str) -> PathBuf {
    let dir = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    if dir.exists() {
        fs::remove_dir_all(&dir).expect("it's ours");
    }
    crate::workbook::create(&dir);
    dir
}

async fn put(client: &mut Client, target: &str) -> String {
    let target = format!("/v1/{target}");
    done(client, "PUT", &target, "").await.text()
}

#[tokio::test]
async fn keys_sessions_locks_and_the_index_survive_a_kill() {
    let dir = empty_workbook("ring-survives");
    let (server, mut client) = start(&dir);
    register(&mut client, "web-1").await;
    let with_check = r#"{"LockDelay":"0s","ServiceChecks":[{"ID":"service:web-1"}]}"#;
    let a = create(&mut client, with_check).await;
    let ended = create(&mut client, r#"{"LockDelay":"1h","Behavior":"delete"}"#).await;
    put(&mut client, &format!("kv/lock?acquire={a}")).await;
    put(&mut client, &format!("kv/delayed?acquire={ended}")).await;
    put(&mut client, &format!("session/destroy/{ended}")).await;
    done(&mut client, "PUT", "/v1/kv/kept?flags=7", "value").await;
    put(&mut client, "kv/gone/1").await;
    done(&mut client, "DELETE", "/v1/kv/gone?recurse", "").await;
    let keys = done(&mut client, "GET", "/v1/kv/?recurse", "").await;
    let sessions = done(&mut client, "GET", "/v1/session/list", "").await;
    drop(server);

    // The second restart reads what the first one compacted.
    for subdirectory in ["tests", "tests/graded"] {
        let (_server, mut client) = start(&dir.join(subdirectory));
        let read = ask(&mut client, "GET", "/v1/kv/?recurse", "").await;
        assert_eq!(read.text(), keys.text());
        assert!(read.index >= keys.index);
        let read = done(&mut client, "GET", "/v1/session/list", "").await;
        assert_eq!(read.text(), sessions.text());
    }

    let (_server, mut client) = start(&dir);
    let again = r#"{"Name":"web","ID":"web-1","Check":{"TTL":"1h"}}"#;
    done(&mut client, "PUT", "/v1/agent/service/register", again).await;
    let b = create(&mut client, "").await;
    for key in ["lock", "delayed"] {
        let target = format!("kv/{key}?acquire={b}");
        assert_eq!(put(&mut client, &target).await, "false", "{key}");
    }
    put(&mut client, "agent/check/fail/service:web-1").await;
    let acquired = put(&mut client, &format!("kv/lock?acquire={b}")).await;
    assert_eq!(acquired, "true");
    let lock = done(&mut client, "GET", "/v1/kv/lock", "").await;
    assert!(json(&lock)[0]["ModifyIndex"].as_u64() > keys.index);
}

#[tokio::test]
async fn the_journal_is_compacted_and_may_end_in_a_torn_record() {
    let dir = empty_workbook("ring-journal");
    let journal = dir.join(DATA).join("journal");
    let (server, mut client) = start(&dir);
    for letter in 'a'..='t' {
        let value = letter.to_string().repeat(MAX_VALUE);
        done(&mut client, "PUT", "/v1/kv/large", &value).await;
    }
    drop(server);

    let mut bytes = fs::read(&journal).expect("a journal");
    assert!(bytes.len() < 10 * MAX_VALUE);
    bytes.extend([9, 0, 0]);
    fs::write(&journal, bytes).expect("room");
    for key in ["kv/first", "kv/second"] {
        let (_server, mut client) = start(&dir);
        let read = done(&mut client, "GET", "/v1/kv/large?raw", "").await;
        assert!(read.text() == "t".repeat(MAX_VALUE));
        put(&mut client, key).await;
    }
}

#[tokio::test]
async fn a_session_that_is_only_in_one_file_ends() {
    for file in ["journal", "sessions"] {
        let dir = empty_workbook("ring-two-files");
        let path = dir.join(DATA).join(file);
        let (server, mut client) = start(&dir);
        let kept = create(&mut client, "").await;
        let before = fs::read(&path).expect("a file");
        create(&mut client, "").await;
        drop(server);

        fs::write(&path, before).expect("room");
        let (_server, mut client) = start(&dir);
        let list = json(&done(&mut client, "GET", "/v1/session/list", "").await);
        assert_eq!(list[0]["ID"], kept, "{file}");
        assert!(list[1].is_null(), "{file}");
    }
}

#[tokio::test]
async fn a_blocking_query_gets_its_response_while_the_disk_is_busy() {
    let (_server, mut client) = start(&empty_workbook("ring-busy"));
    let mut clients = JoinSet::new();
    for number in 0..8 {
        let mut client = Client::new(client.address());
        clients.spawn(async move {
            for flags in 0..20 {
                put(&mut client, &format!("kv/{number}?flags={flags}")).await;
                done(&mut client, "GET", "/v1/kv/?keys&index=999&wait=1ms", "").await;
            }
        });
    }
    clients.join_all().await;
    done(&mut client, "GET", "/v1/kv/7", "").await;
}
