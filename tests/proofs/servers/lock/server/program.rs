//! The program: its options, its exit codes, its end.

use crate::client::{Client, folder, local, ok, text};
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Output, Stdio};
use tempfile::TempDir;
use tokio::net::TcpStream;

fn program() -> Command {
    Command::new(env!("CARGO_BIN_EXE_lock-server-reference"))
}

/// Starts it on a free port; its process, and where it listens.
pub fn start(folder: &TempDir) -> (Child, String) {
    let mut child = program()
        .args(["--listen=127.0.0.1:0", "--data"])
        .arg(folder.path())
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
