//! A PostgreSQL for tests, if one is installed.

use crate::client::{Client, until};
use crate::databases::folder;
use std::fs;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex, Weak};
use tempfile::TempDir;

/// A PostgreSQL in a folder of its own.
pub struct PostgreSql {
    pub at: String,
    child: Mutex<Child>,
    programs: PathBuf,
    folder: TempDir,
}

impl PostgreSql {
    /// The folder with its programs; `None` if it is not installed.
    pub fn find() -> Option<PathBuf> {
        let path = std::env::var_os("PATH").unwrap_or_default();
        let mut folders: Vec<PathBuf> = std::env::split_paths(&path).collect();
        let versions = fs::read_dir("/usr/lib/postgresql");
        let versions = versions.into_iter().flatten().flatten();
        folders.extend(versions.map(|version| version.path().join("bin")));
        folders
            .into_iter()
            .find(|folder| folder.join("initdb").exists())
    }

    /// The one that other tests use now, or a new one.
    pub fn shared(programs: &Path) -> Arc<PostgreSql> {
        static RUNNING: Mutex<Weak<PostgreSql>> = Mutex::new(Weak::new());
        let mut running = RUNNING.lock().expect("no start has failed");
        if let Some(server) = running.upgrade() {
            return server;
        }
        let server = Arc::new(PostgreSql::start(programs));
        *running = Arc::downgrade(&server);
        server
    }

    /// A new one, which no other test uses.
    pub fn start(programs: &Path) -> PostgreSql {
        let folder = folder();
        let data = folder.path().join("data");
        let made = program(&programs.join("initdb"), folder.path())
            .args(["-A", "trust", "-U", "postgres", "-E", "UTF8"])
            .args(["--locale=C", "--no-sync", "-D"])
            .arg(&data)
            .status();
        assert!(made.is_ok_and(|s| s.success()), "initdb has failed");
        // Chosen as late as possible: until PostgreSQL listens, another program can take it.
        let port = {
            let free = TcpListener::bind("127.0.0.1:0").expect("there is a free port");
            free.local_addr().expect("it listens").port()
        };
        let at = format!("127.0.0.1:{port}");
        let server = PostgreSql {
            child: Mutex::new(spawn(programs, &folder, &at)),
            at,
            programs: programs.into(),
            folder,
        };
        server.wait_until_ready();
        server
    }

    fn wait_until_ready(&self) {
        let mut child = self.child.lock().expect("no start has failed");
        until("PostgreSQL answers", || {
            // Without this, another program that took the port first would be taken for it.
            let ended = child.try_wait().expect("it is a child");
            assert_eq!(
                ended, None,
                "PostgreSQL has ended: perhaps its port was taken"
            );
            Client::try_connect(&self.at, "postgres").is_ok()
        });
    }

    /// Creates a user who has to log in with this password.
    pub fn add_user(&self, user: &str, password: &str) {
        let file = self.folder.path().join("data/pg_hba.conf");
        let rules = "host all postgres all trust\nhost all all all scram-sha-256\n";
        fs::write(file, rules).expect("can be written");
        let create = format!("create user {user} password '{password}'");
        Client::connect(&self.at, "postgres").run(&create);
        // A reload would take effect at some later time.
        self.kill();
        self.start_again();
    }

    /// `kill -9` of all its processes. Its files stay.
    pub fn kill(&self) {
        let mut child = self.child.lock().expect("no start has failed");
        child.kill().expect("it runs");
        child.wait().expect("it ends");
        // It had a process for each client, and more. They work in its data folder, and no new one begins.
        let data = self.folder.path().join("data").canonicalize();
        let data = data.expect("its files are there");
        until("all processes of PostgreSQL have ended", || {
            let left = processes_in(&data);
            if !left.is_empty() {
                // One of them may have ended by itself.
                let mut kill = Command::new("kill");
                let _sent = kill.arg("-KILL").args(&left).stderr(Stdio::null()).status();
            }
            left.is_empty()
        });
    }

    /// Starts it again on its files, in its place, and waits until it has recovered.
    pub fn start_again(&self) {
        *self.child.lock().expect("no start has failed") =
            spawn(&self.programs, &self.folder, &self.at);
        self.wait_until_ready();
    }
}

/// Starts the server whose files are in this folder.
fn spawn(programs: &Path, folder: &TempDir, at: &str) -> Child {
    let (address, port) = at.split_once(':').expect("it is an address with a port");
    let settings = [
        format!("port={port}"),
        format!("listen_addresses={address}"),
        format!("unix_socket_directories={}", folder.path().display()),
        "max_prepared_transactions=64".into(),
        // What a killed process has written is still there.
        "fsync=off".into(),
    ];
    program(&programs.join("postgres"), folder.path())
        .arg("-D")
        .arg(folder.path().join("data"))
        .args(settings.iter().flat_map(|setting| ["-c", setting]))
        .stderr(Stdio::null())
        .spawn()
        .expect("postgres starts")
}

/// The numbers of the processes that work in this folder.
fn processes_in(folder: &Path) -> Vec<String> {
    let all = fs::read_dir("/proc").expect("this is Linux").flatten();
    let works_there = |process: &fs::DirEntry| {
        fs::read_link(process.path().join("cwd")).is_ok_and(|place| place == folder)
    };
    let number = |process: fs::DirEntry| process.file_name().into_string().ok();
    all.filter(works_there).filter_map(number).collect()
}

impl Drop for PostgreSql {
    fn drop(&mut self) {
        let Ok(child) = self.child.get_mut() else {
            return;
        };
        if !matches!(child.try_wait(), Ok(None)) {
            return;
        }
        // SIGINT: it ends its sessions and stops.
        let pid = child.id().to_string();
        let _sent = Command::new("kill").args(["-INT", &pid]).status();
        let _ended = child.wait();
    }
}

/// One of PostgreSQL's programs. They refuse to run as root, and run as the user `postgres` then, who gets the folder.
fn program(path: &Path, folder: &Path) -> Command {
    let is_root = Command::new("id")
        .arg("-u")
        .output()
        .is_ok_and(|id| id.stdout == b"0\n");
    let mut command = match is_root {
        true => {
            let given = Command::new("chown").arg("postgres").arg(folder).status();
            assert!(
                given.is_ok_and(|s| s.success()),
                "there is no user postgres"
            );
            let mut command = Command::new("setpriv");
            command.args(["--reuid=postgres", "--regid=postgres", "--init-groups"]);
            command.arg(path);
            command
        }
        false => Command::new(path),
    };
    command.current_dir(folder).stdout(Stdio::null());
    command
}
