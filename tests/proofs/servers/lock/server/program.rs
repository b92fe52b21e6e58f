//! The program: its options, its exit codes, its end.

use crate::client::{Client, folder, int, local, ok, text};
use lock_server::wire::Frame;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Output, Stdio};
use tempfile::TempDir;
use tokio::net::TcpStream;

fn program() -> Command {
    Command::new(env!("CARGO_BIN_EXE_lock-server-reference"))
}

/// Starts it on a free port; its process, and where it listens.
pub fn start(folder: &TempDir) -> (Child, String) {
    spawn(program().arg("--data").arg(folder.path()))
}

fn spawn(command: &mut Command) -> (Child, String) {
    let mut child = command
        .arg("--listen=127.0.0.1:0")
        .stdout(Stdio::piped())
        .spawn()
        .expect("the server starts");
    let mut line = String::new();
    let stdout = child.stdout.take().expect("is piped");
    BufReader::new(stdout)
        .read_line(&mut line)
        .expect("says where it listens");
    let at = line.split_whitespace().nth(3).expect("names the address");
    (child, at.trim_end_matches(',').to_string())
}

fn ends(words: &[&str]) -> (Option<i32>, String) {
    let Output { status, stderr, .. } = program().args(words).output().expect("runs");
    (status.code(), String::from_utf8_lossy(&stderr).into_owned())
}

#[test]
fn a_wrong_command_line_ends_it_with_the_usage() {
    let (code, said) = ends(&["--listne", "x"]);
    assert_eq!(code, Some(2));
    assert!(said.starts_with("lock-server: there is no option --listne\n\nA lock server"));
    assert_eq!(ends(&["--data"]).0, Some(2));
    assert_eq!(ends(&["--help"]), (Some(0), String::new()));
}

#[test]
fn a_signal_ends_it_in_order_and_a_taken_port_names_itself() {
    let folder = folder();
    let (mut child, at) = start(&folder);
    let (code, said) = ends(&["--listen", &at]);
    assert_eq!(code, Some(1));
    assert!(said.contains(&at), "{said}");
    local(async {
        let mut client = Client::new(TcpStream::connect(&at).await.expect("connects"));
        assert_eq!(client.ask("SET k v").await, ok());
        assert_eq!(client.ask("GET k").await, text("v"));
    });
    let pid = child.id().to_string();
    let killed = Command::new("kill").args(["-TERM", &pid]).status();
    assert!(killed.expect("there is `kill`").success());
    assert!(child.wait().expect("it ends").success());
}

/// Starts the server in `folder`, sends it one command, and kills it.
fn ask_once(folder: &Path, options: &[&str], command: &str) -> Frame {
    let (mut child, at) = spawn(program().args(options).current_dir(folder));
    let mut reply = None;
    local(async {
        let mut client = Client::new(TcpStream::connect(&at).await.expect("connects"));
        reply = Some(client.ask(command).await);
    });
    child.kill().expect("it runs");
    child.wait().expect("it ends");
    reply.expect("it replied")
}

#[test]
fn a_lease_and_the_token_counter_survive_a_kill_by_default() {
    let folder = folder();
    crate::workbook::create(folder.path());
    let ask = |dir, command| ask_once(&folder.path().join(dir), &[], command);
    assert_eq!(ask("", "LOCK.ACQUIRE job alice PX 3600000"), int(1));
    assert_eq!(ask("tests", "GET job"), text("alice"));
    assert_ne!(ask("tests", "LOCK.ACQUIRE other bob PX 3600000"), int(1));

    let git = |args: &[&str]| {
        let output = Command::new("git").args(args).current_dir(&folder).output();
        let output = output.expect("there is `git`");
        assert!(output.status.success(), "{output:?}");
        String::from_utf8_lossy(&output.stdout).into_owned()
    };
    git(&["init"]);
    assert_eq!(git(&["status", "--porcelain"]), "?? tests/\n");
}

#[test]
fn in_memory_it_writes_no_files() {
    let folder = folder();
    assert_eq!(ask_once(folder.path(), &["--in-memory"], "SET k v"), ok());
    assert_eq!(folder.path().read_dir().expect("is there").count(), 0);
    assert_eq!(ends(&["--in-memory", "--data", "x"]).0, Some(2));
}
