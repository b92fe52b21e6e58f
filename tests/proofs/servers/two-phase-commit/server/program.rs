//! The program `bank-server`: what a killed process keeps, its options, its exit codes.

use crate::client::Client;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Output, Stdio};
use tempfile::TempDir;
use tokio::net::TcpStream;

/// A server's process, killed with this value.
struct Bank {
    child: Child,
    address: String,
}

impl Bank {
    fn start(folder: &TempDir) -> Bank {
        let mut child = program()
            .args(["--listen=127.0.0.1:0", "--schema=bank_a", "--data"])
            .arg(folder.path())
            .stdout(Stdio::piped())
            .spawn()
            .expect("the server starts");
        let mut line = String::new();
        let stdout = child.stdout.take().expect("is piped");
        let read = BufReader::new(stdout).read_line(&mut line);
        read.expect("it says where it listens");
        let address = line
            .split_whitespace()
            .nth(3)
            .expect("it names the address");
        let address = address.trim_end_matches(',').to_string();
        Bank { child, address }
    }

    async fn connect(&self) -> Client<TcpStream> {
        let stream = TcpStream::connect(&self.address).await;
        Client::begin(stream.expect("it listens")).await
    }

    /// `kill -9`.
    fn kill(&mut self) {
        self.child.kill().expect("it runs");
        self.child.wait().expect("it ends");
    }
}

impl Drop for Bank {
    fn drop(&mut self) {
        // It may have ended already.
        let _killed = self.child.kill();
        let _ended = self.child.wait();
    }
}

fn program() -> Command {
    Command::new(env!("CARGO_BIN_EXE_bank-server-reference"))
}

fn ends(words: &[&str]) -> (Option<i32>, String) {
    let Output { status, stderr, .. } = program().args(words).output().expect("it runs");
    (status.code(), String::from_utf8_lossy(&stderr).into_owned())
}

const ALL: &str = "select * from bank_a.accounts order by id";
const PREPARED: &str = "select gid, owner, database from pg_prepared_xacts order by gid";

#[tokio::test]
async fn prepared_transactions_and_commits_survive_a_kill() {
    let folder = TempDir::new().expect("there is room for a folder");
    let mut bank = Bank::start(&folder);
    let mut client = bank.connect().await;
    client
        .ask("insert into accounts values ('alice', 100), ('bob', 50)")
        .await;
    for (name, id) in [("pay", "alice"), ("keep", "bob"), ("undo", "carol")] {
        client.ask("begin").await;
        client
            .ask(&format!("insert into accounts values ('{name}', 1)"))
            .await;
        client
            .ask(&format!(
                "update accounts set balance = 7 where id = '{id}'"
            ))
            .await;
        let prepared = client.ask(&format!("prepare transaction '{name}'")).await;
        assert_eq!(prepared, "PREPARE TRANSACTION | idle");
    }
    client
        .ask("begin; update accounts set balance = 0 where id = 'open'")
        .await;
    assert_eq!(client.ask("rollback").await, "ROLLBACK | idle");
    assert_eq!(
        client.ask("rollback prepared 'undo'").await,
        "ROLLBACK PREPARED | idle"
    );
    bank.kill();

    let mut bank = Bank::start(&folder);
    let mut client = bank.connect().await;
    let prepared = client.ask(PREPARED).await;
    assert!(
        prepared.ends_with("(keep, postgres, bank) | (pay, postgres, bank) | SELECT 2 | idle"),
        "{prepared}"
    );
    client.ask("set lock_timeout = '100ms'").await;
    let locked = client
        .ask("update accounts set balance = 0 where id = 'alice'")
        .await;
    assert_eq!(locked, "ERROR 55P03 | idle");
    assert_eq!(
        client.ask("commit prepared 'pay'").await,
        "COMMIT PREPARED | idle"
    );
    bank.kill();

    let bank = Bank::start(&folder);
    let mut client = bank.connect().await;
    let all = client.ask(ALL).await;
    assert!(
        all.ends_with("(alice, 7) | (bob, 50) | (pay, 1) | SELECT 3 | idle"),
        "{all}"
    );
    assert!(
        client
            .ask(PREPARED)
            .await
            .ends_with("(keep, postgres, bank) | SELECT 1 | idle")
    );
}

/// The first release with a `bank-server` wrote this directory, and was then killed. Its checkpoint
/// has two accounts and the prepared `pay`. Its log commits a change to Bob, and prepares `open`.
#[tokio::test]
async fn the_data_of_the_first_release_opens_whole() {
    let old = std::path::Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../../../tests/proofs/servers/two-phase-commit/fixtures/1e6562e");
    let folder = TempDir::new().unwrap();
    std::fs::create_dir(folder.path().join("participant")).unwrap();
    for file in ["epoch", "participant/checkpoint", "participant/log"] {
        std::fs::copy(old.join(file), folder.path().join(file)).unwrap();
    }

    let mut bank = Bank::start(&folder);
    let mut client = bank.connect().await;
    let all = client.ask(ALL).await;
    assert!(
        all.ends_with("(alice, 100) | (bob, 9) | SELECT 2 | idle"),
        "{all}"
    );
    for gid in ["pay", "open"] {
        let committed = client.ask(&format!("commit prepared '{gid}'")).await;
        assert_eq!(committed, "COMMIT PREPARED | idle");
    }
    bank.kill();

    let bank = Bank::start(&folder);
    let all = bank.connect().await.ask(ALL).await;
    assert!(
        all.ends_with("(alice, 7) | (bob, 9) | (dave, 4) | SELECT 3 | idle"),
        "{all}"
    );
}

#[test]
fn a_wrong_command_line_ends_it_with_the_usage() {
    let (code, said) = ends(&["--listne", "x"]);
    assert_eq!(code, Some(2));
    assert!(
        said.starts_with("bank-server: there is no option --listne\n\nA bank"),
        "{said}"
    );
    assert_eq!(ends(&["--data"]).0, Some(2));
    assert_eq!(ends(&["--help"]), (Some(0), String::new()));
}

#[test]
fn a_folder_has_one_server() {
    let folder = TempDir::new().expect("there is room for a folder");
    let bank = Bank::start(&folder);
    let (code, said) = ends(&["--listen", &bank.address]);
    assert_eq!(code, Some(1));
    assert!(said.contains(&bank.address), "{said}");
    let data = folder.path().to_string_lossy();
    let (code, said) = ends(&["--listen=127.0.0.1:0", "--data", &data]);
    assert_eq!(code, Some(1));
    assert!(said.contains("another process is using"), "{said}");
}
