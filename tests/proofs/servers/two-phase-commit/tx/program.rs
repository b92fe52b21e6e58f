//! The program `tx-server`: its start, its options, its end.

use crate::client::Client;
use crate::databases::{Databases, Kind, folder};
use crate::postgresql::PostgreSql;
use crate::statements::{FROM_ALICE, TO_BOB};
use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::process::{Child, ChildStdout, Command, Output, Stdio};
use tempfile::TempDir;
use tokio_postgres::NoTls;
use tokio_postgres::error::SqlState;

/// A running coordinator or bank.
pub struct Program {
    pub child: Child,
    pub at: String,
    /// The program may still print.
    _stdout: BufReader<ChildStdout>,
}

fn program() -> Command {
    Command::new(env!("CARGO_BIN_EXE_tx-server-reference"))
}

impl Program {
    /// For participants at these places, with its log in `folder`.
    pub fn start(folder: &TempDir, places: &[(String, String); 2]) -> Program {
        Program::start_with(folder, places, &[])
    }

    /// As [`Program::start`], with more options.
    pub fn start_with(
        folder: &TempDir,
        places: &[(String, String); 2],
        options: &[&str],
    ) -> Program {
        let participant = |number: usize, schema: &str| {
            let (at, database) = &places[number];
            format!("--participant={schema}=postgres://postgres@{at}/{database}")
        };
        Program::spawn(
            program()
                .args(["--listen=127.0.0.1:0", "--data"])
                .arg(folder.path().join("data"))
                .args([participant(0, "bank_a"), participant(1, "bank_b")])
                .args(options),
        )
    }

    /// A bank with its data in `folder`, at this address.
    pub fn bank(folder: &TempDir, schema: &str, at: &str) -> Program {
        let mut command = Command::new(env!("CARGO_BIN_EXE_bank-server-reference"));
        command.args(["--listen", at, "--schema", schema, "--data"]);
        Program::spawn(command.arg(folder.path()))
    }

    fn spawn(command: &mut Command) -> Program {
        let mut child = command
            .stdout(Stdio::piped())
            .spawn()
            .expect("the program is there");
        let mut line = String::new();
        let stdout = child.stdout.take().expect("is piped");
        let mut stdout = BufReader::new(stdout);
        stdout
            .read_line(&mut line)
            .expect("it says where it listens");
        let at = line
            .split_whitespace()
            .nth(3)
            .expect("it names the address");
        let at = at.trim_end_matches(',').to_string();
        Program {
            child,
            at,
            _stdout: stdout,
        }
    }

    pub fn client(&self) -> Client {
        Client::connect(&self.at, "bank")
    }

    /// `kill -9`
    pub fn kill(&mut self) {
        self.child.kill().expect("it runs");
        self.child.wait().expect("it ends");
    }

    /// Asks it to stop; its exit code.
    fn stop(&mut self) -> Option<i32> {
        let pid = self.child.id().to_string();
        let asked = Command::new("kill").args(["-TERM", &pid]).status();
        assert!(asked.expect("there is `kill`").success());
        self.child.wait().expect("it ends").code()
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        let _ended = self.child.kill();
        let _ended = self.child.wait();
    }
}

fn ends(words: &[&str]) -> (Option<i32>, String) {
    let Output { status, stderr, .. } = program().args(words).output().expect("runs");
    (status.code(), String::from_utf8_lossy(&stderr).into_owned())
}

#[test]
fn a_wrong_command_line_ends_it_with_what_is_wrong() {
    const PASSWORD_IN_URL: &str = "--participant has a password, which any user of this machine \
        can read on a command line: put it in the environment variable PGPASSWORD";
    let bank = "--participant=bank_a=postgres://127.0.0.1/bank";
    for (words, why) in [
        (
            &[][..],
            "--participant is missing: pass at least one, or use --demo",
        ),
        (
            &[bank],
            "--data is missing: a coordinator without a log forgets its decisions",
        ),
        (&[bank, bank], "--participant names the schema bank_a twice"),
        (
            &["--demo", bank],
            "--demo has its own participants: leave --participant out",
        ),
        (
            &["--participant=bank_a"],
            "--participant needs SCHEMA=postgres://USER@HOST:PORT/DATABASE",
        ),
        (
            &["--participant=Bank=postgres://h/d"],
            "--participant needs a schema of lowercase letters, digits and _, not \"Bank\"",
        ),
        (
            &["--participant=a=postgres://h/d?sslmode=require"],
            "--participant only accepts the options sslmode=disable and sslmode=prefer: it connects without TLS",
        ),
        // No message shows a part of a password.
        (
            &["--participant=postgres://me:se=cret@h/d"],
            "--participant needs SCHEMA=postgres://USER@HOST:PORT/DATABASE",
        ),
        (
            &["--participant=a=postgres://me:se/cret@h/d"],
            PASSWORD_IN_URL,
        ),
        (
            &["--participant=a=postgres://me:secret@h/d"],
            PASSWORD_IN_URL,
        ),
        (
            &["--participant=a=postgres://m%e@h/d"],
            "--participant has an invalid %-sequence: write %25 for % itself",
        ),
    ] {
        let (code, said) = ends(words);
        assert_eq!(code, Some(2), "{words:?}");
        assert!(said.starts_with(&format!("tx-server: {why}\n\n")), "{said}");
    }
}

#[test]
fn the_demo_needs_nothing_keeps_its_commits_and_ends_in_order() {
    let folder = folder();
    crate::workbook::create(folder.path());
    for balance in ["110", "120"] {
        let options = ["--demo", "--listen=127.0.0.1:0"];
        let mut demo = Program::spawn(program().args(options).current_dir(&folder));
        let mut client = demo.client();
        client.run("begin");
        client.run("update bank_a.accounts set balance = balance - 10 where id = 'alice'");
        client.run("update bank_b.accounts set balance = balance + 10 where id = 'bob'");
        assert_eq!(client.run("commit").tags, ["COMMIT"]);
        assert_eq!(
            client.value("select balance from bank_b.accounts where id = 'bob'"),
            balance
        );
        assert_eq!(demo.stop(), Some(0));
    }
}

#[test]
fn two_banks_in_one_directory_each_keep_their_commits_by_default() {
    let folder = folder();
    crate::workbook::create(folder.path());
    let start = |at: &str| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_bank-server-reference"));
        Program::spawn(command.args(["--listen", at]).current_dir(&folder))
    };
    let free = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").expect("there is a free port"));
    let addresses = free.map(|listener| listener.local_addr().expect("it listens").to_string());

    let banks = addresses.each_ref().map(|at| start(at));
    for bank in &banks {
        let insert = format!("insert into accounts values ('{}', 1)", bank.at);
        bank.client().run(&insert);
    }
    drop(banks);
    for at in &addresses {
        let accounts = start(at).client().run("select id from accounts");
        assert_eq!(accounts.rows, [[at.as_str()]]);
    }
}

#[tokio::test]
async fn passwords_come_from_the_environment_and_clients_need_the_first() {
    let server = PostgreSql::start(&PostgreSql::find().expect("this test needs PostgreSQL"));
    server.add_user("ann", "ann/secret");
    server.add_user("bo", "bo secret");
    let folder = folder();
    let mut command = program();
    command
        .args(["--listen=127.0.0.1:0", "--data"])
        .arg(folder.path());
    for (schema, user) in [("bank_a", "ann"), ("bank_b", "bo")] {
        let url = format!("postgres://{user}@{}/postgres", server.at);
        command.arg(format!("--participant={schema}={url}"));
    }
    command.envs([
        ("PGPASSWORD", "ann/secret"),
        ("PGPASSWORD_BANK_B", "bo secret"),
    ]);
    let coordinator = Program::spawn(&mut command);

    let url = format!("postgres://anyone@{}/bank", coordinator.at);
    let mut config: tokio_postgres::Config = url.parse().expect("it is a URL");
    assert!(config.connect(NoTls).await.is_err(), "without a password");
    let wrong = config.password("guess").connect(NoTls).await.err();
    let code = wrong.as_ref().and_then(|err| err.code());
    assert_eq!(code, Some(&SqlState::INVALID_PASSWORD), "{wrong:?}");

    let connected = config.password("ann/secret").connect(NoTls).await;
    let (client, connection) = connected.expect("it lets the client in");
    tokio::spawn(connection);
    // Only the second database can say this.
    let missing = client.batch_execute("select * from bank_b.missing").await;
    let err = missing.expect_err("there is no such table");
    assert_eq!(err.code(), Some(&SqlState::UNDEFINED_TABLE), "{err:?}");
}

#[test]
fn a_folder_has_one_coordinator() {
    let (folder, databases) = (folder(), Databases::new(Kind::Banks));
    let first = Program::start(&folder, &databases.places);
    // It says where it listens before it opens the folder, and serves clients after that.
    drop(first.client());
    let data = folder.path().join("data");
    let (code, said) = ends(&[
        "--listen=127.0.0.1:0",
        &format!("--data={}", data.display()),
        "--participant=bank_a=postgres://127.0.0.1:1/bank",
    ]);
    assert_eq!(code, Some(1));
    assert!(said.contains("another process is using"), "{said}");
}

#[test]
fn it_does_not_start_without_a_part_of_its_folder() {
    let (folder, databases) = (folder(), Databases::new(Kind::Banks));
    let program = Program::start(&folder, &databases.places);
    program.client().run(&format!("{FROM_ALICE}; {TO_BOB}"));
    drop(program);
    let (data, away) = (folder.path().join("data"), folder.path().join("away"));
    std::fs::write(data.join("log/notes"), "somebody else's").expect("can be written");
    for part in ["log", "log/decisions", "log/epoch", "identity"] {
        std::fs::rename(data.join(part), &away).expect("it is there");
        let mut started = Program::start(&folder, &databases.places);
        assert!(Client::try_connect(&started.at, "bank").is_err(), "{part}");
        assert_eq!(started.child.wait().expect("it ends").code(), Some(1));
        std::fs::rename(&away, data.join(part)).expect("it is there");
    }
    drop(Program::start(&folder, &databases.places).client());
}

#[test]
fn other_files_in_the_directories_are_left_alone() {
    let folder = folder();
    let backups = ["plan.new~", "participant/plan.new~", "data/log/plan.new~"];
    let backups = backups.map(|name| folder.path().join(name));
    for backup in &backups {
        std::fs::create_dir_all(backup.parent().expect("it has one")).expect("can be made");
        std::fs::write(backup, "an editor's backup").expect("can be written");
    }
    let bank = Program::bank(&folder, "bank_a", "127.0.0.1:0");
    let places = [0, 1].map(|_| (bank.at.clone(), "bank".to_string()));
    let coordinator = Program::start(&folder, &places);
    coordinator.client().run("begin; select tx_id()");
    assert_eq!(backups.map(|backup| backup.exists()), [true; 3]);
}

/// A directory without read permission can get a new entry, but it can't be opened for a sync.
#[cfg(target_os = "linux")]
#[test]
fn it_syncs_the_parent_of_a_new_data_directory() {
    use std::os::unix::fs::{MetadataExt, PermissionsExt};
    use std::os::unix::process::CommandExt;
    const NOBODY: u32 = 65534;

    let folder = folder();
    let (parent, copy) = (folder.path(), folder.path().join("tx-server"));
    // Another user may not be able to reach the build directory.
    let copied = Command::new("cp")
        .arg(program().get_program())
        .arg(&copy)
        .status();
    assert!(copied.expect("there is `cp`").success());
    let mut command = Command::new(copy);
    if parent.metadata().expect("it is there").uid() == 0 {
        command.uid(NOBODY);
    }
    let set_mode = |mode| std::fs::set_permissions(parent, PermissionsExt::from_mode(mode));
    set_mode(0o333).expect("it is ours");
    let bank = "--participant=bank_a=postgres://127.0.0.1:1/bank";
    command.args(["--listen=127.0.0.1:0", bank, "--data"]);
    let mut started = Program::spawn(command.arg(parent.join("data")).stderr(Stdio::piped()));
    let refusal = Client::try_connect(&started.at, "bank").err();
    set_mode(0o700).expect("it is ours");
    assert_eq!(refusal.expect("it doesn't serve").sqlstate(), "08006");
    let said = std::io::read_to_string(started.child.stderr.take().expect("is piped"));
    let said = said.expect("it is text");
    assert!(
        said.contains(&format!("cannot open {}:", parent.display())),
        "{said}"
    );
}

/// Commit 1e6562e wrote no file `has-decisions`, and no `decisions` before its first commit.
#[test]
fn a_folder_without_the_mark_of_its_decisions_opens() {
    let (folder, databases) = (folder(), Databases::new(Kind::Banks));
    let data = folder.path().join("data");
    // An identifier is given only when the number of this start is on the disk.
    let first = Program::start(&folder, &databases.places);
    first.client().run("begin; select tx_id()");
    drop(first);
    for part in ["has-decisions", "log/decisions"] {
        std::fs::remove_file(data.join(part)).expect("it is there");
    }
    let program = Program::start(&folder, &databases.places);
    let transfer = format!("begin; {FROM_ALICE}; {TO_BOB}; select tx_id(); commit");
    let id = program.client().value(&transfer);
    drop(program);
    std::fs::remove_file(data.join("has-decisions")).expect("it is there");
    let program = Program::start(&folder, &databases.places);
    assert_eq!(
        program
            .client()
            .value(&format!("select tx_outcome('{id}')")),
        "committed"
    );
}
