//! Builds and runs the book's server in the background, so that the learner never waits for it.
//!
//! A thread downloads the labs' crates, compiles `lab-book`, and starts it. Until the book is
//! rendered, a [`WaitingPage`] holds its port. The address is then written to a file in `.lab`, so
//! that commands such as `replay --open` can use the same server.

use crate::args::BookOptions;
use lab_base::error::Error;
use lab_base::waiting_page::{PORT, WaitingPage};
use lab_base::{browser, build_folder, machine, style};
use lab_core::build::cargo;
use lab_core::exec::{launcher, process};
use lab_core::workbook::Workbook;
use lab_core::workbook::durable::{self, Claim};
use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread;

/// The environment variable that tells the book's server which hunt we're in. The commands that its
/// replay page runs inherit it.
pub const HUNT_VARIABLE: &str = "LAB_HUNT";

/// The progress that a [`Server`] reports.
#[derive(Clone, Debug)]
pub enum State {
    /// Cargo has found crates to compile, so the book will take a while.
    Compiling,
    /// The book is served at this address, which ends in `/`.
    Serving(String),
    /// The build or the server failed for this reason.
    Failed(String),
}

/// A handle to the server, which runs until [`Server::stop`] is called or this process exits.
pub struct Server {
    shared: Arc<Shared>,
    dir: OutputDir,
    /// The address of the waiting page, and later of the book.
    pub address: Option<String>,
}

/// The state that the background thread shares with [`Server::stop`].
struct Shared {
    /// The current child process: first cargo, then `lab-book`.
    child: Mutex<Option<Child>>,
    is_stopped: AtomicBool,
    /// Holds the port until the book is rendered.
    page: Mutex<Option<WaitingPage>>,
}

impl Shared {
    fn set_progress(&self, text: &str) {
        if let Ok(Some(page)) = self.page.lock().as_deref() {
            page.set_progress(text);
        }
    }

    fn free_port(&self) {
        drop(self.page.lock().map(|mut page| page.take()));
    }
}

impl Server {
    /// Starts to build and serve the book. A background thread calls `on_state` with each new
    /// state.
    pub fn start(
        workbook: &Workbook,
        port: Option<u16>,
        on_state: impl Fn(State) + Send + 'static,
    ) -> Server {
        let page = WaitingPage::start(&workbook.root, port);
        let port = page.as_ref().map(WaitingPage::port).or(port);
        let server = Server {
            address: page.as_ref().map(WaitingPage::address),
            shared: Arc::new(Shared {
                child: Mutex::default(),
                is_stopped: AtomicBool::new(false),
                page: Mutex::new(page),
            }),
            dir: OutputDir::claim(workbook),
        };

        let shared = Arc::clone(&server.shared);
        let paths = Paths::new(workbook, &server.dir);
        // This thread counts as the server's parent, and the server dies with its parent, so the
        // thread has to keep running.
        thread::spawn(move || {
            let reason = match prepare(&paths, &shared, &on_state) {
                Ok(program) => serve(&paths, &program, port, &shared, &on_state),
                Err(reason) => reason,
            };
            shared.set_progress(&format!("The book was {reason}"));
            on_state(State::Failed(reason));
        });
        server
    }

    pub fn stop(&self) {
        self.shared.is_stopped.store(true, Ordering::Relaxed);
        if let Ok(mut child) = self.shared.child.lock()
            && let Some(mut child) = child.take()
        {
            process::kill_group(&child);
            let _ = child.kill();
            let _ = child.wait();
        }
        self.shared.free_port();

        // A stale file is harmless, because other commands check its lock and its address first.
        let _ = fs::remove_file(self.dir.path.with_extension("address"));
        if self.dir.is_temporary {
            let _ = fs::remove_dir_all(&self.dir.path);
        }
    }
}

/// The directory that the book is rendered into. Each running `cargo lab` needs its own, because
/// rendering starts by emptying it.
struct OutputDir {
    /// The server's log and address are next to this, as in `book.log` and `book.address`.
    path: PathBuf,
    /// Whether to delete it when the server stops. We do that in a hunt, and if it's named after
    /// this process because we couldn't lock it.
    is_temporary: bool,
    _lock: Option<File>,
}

impl OutputDir {
    /// Claims the first of `.lab/book`, `.lab/book-2` and so on that no other process is using.
    fn claim(workbook: &Workbook) -> OutputDir {
        let parent = &workbook.own_folder();
        let _ = fs::create_dir_all(parent);
        let dir = |name: String, lock: Option<File>| OutputDir {
            path: parent.join(name),
            is_temporary: lock.is_none() || workbook.hunt.is_some(),
            _lock: lock,
        };

        for number in 1.. {
            let name = match number {
                1 => "book".to_string(),
                _ => format!("book-{number}"),
            };
            match durable::claim(&lock_path(&parent.join(&name))) {
                Claim::Mine(lock) => return dir(name, Some(lock)),
                Claim::Taken => {}
                Claim::Unknown => break,
            }
        }
        dir(format!("book-of-{}", std::process::id()), None)
    }
}

/// Returns the lock file for an [`OutputDir`], given its path or that of a sibling.
fn lock_path(book: &Path) -> PathBuf {
    let name = book.file_stem().unwrap_or_default().display();
    book.with_file_name(format!(".{name}.lock"))
}

/// The paths that the background thread needs.
struct Paths {
    root: PathBuf,
    log: PathBuf,
    results: PathBuf,
    trace: PathBuf,
    out: PathBuf,
    /// Where other commands find the address.
    address: PathBuf,
    /// In a hunt, its name and the directory of its code, for the replay page.
    hunt: Option<(String, PathBuf)>,
}

impl Paths {
    fn new(workbook: &Workbook, dir: &OutputDir) -> Paths {
        let hunt = workbook.hunt.as_ref();
        Paths {
            root: workbook.root.clone(),
            log: dir.path.with_extension("log"),
            // The chapters show the results of the learner's labs, even during a hunt.
            results: workbook.root.join(".lab/results.json"),
            trace: workbook.own_folder().join("traces/last.json"),
            out: dir.path.clone(),
            address: dir.path.with_extension("address"),
            hunt: hunt.map(|hunt| (hunt.name.clone(), workbook.lab_folder(&hunt.name))),
        }
    }
}

/// Downloads the labs' crates, so that their tests work offline, and builds `lab-book`.
fn prepare(paths: &Paths, shared: &Shared, on_state: &impl Fn(State)) -> Result<PathBuf, String> {
    let has_crates = download_for_labs(paths, shared)?;
    let program = build(paths, shared, on_state)?;
    if !has_crates {
        // The network may be back. If it isn't, a test that needs a crate says what to do.
        download_for_labs(paths, shared)?;
    }
    Ok(program)
}

/// Returns whether the labs have all their crates now.
fn download_for_labs(paths: &Paths, shared: &Shared) -> Result<bool, String> {
    let mut command =
        launcher::background(&cargo::download_for_labs()).map_err(|error| error.to_string())?;
    command
        .current_dir(&paths.root)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null());
    process::own_group(&mut command);

    let child = command.spawn().map_err(|error| error.to_string())?;
    let has_crates = wait_for(&shared.child, child);
    if shared.is_stopped.load(Ordering::Relaxed) {
        return Err("stopped".into());
    }
    Ok(has_crates)
}

/// Builds `lab-book`, and returns its path.
fn build(paths: &Paths, shared: &Shared, on_state: &impl Fn(State)) -> Result<PathBuf, String> {
    let mut cargo = cargo::build_book(&paths.root);
    lab_base::cargo::with_progress(&mut cargo);
    let mut command = launcher::background(&cargo).map_err(|error| error.to_string())?;
    command
        .arg("--message-format=json-render-diagnostics")
        .current_dir(&paths.root)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    process::own_group(&mut command);
    let mut child = command.spawn().map_err(|error| error.to_string())?;
    let stdout = child.stdout.take();
    let stderr = child.stderr.take();

    let mut is_first_step = true;
    let on_progress = |step: &str| {
        shared.set_progress(&format!("Building the book: {step}"));
        if std::mem::take(&mut is_first_step) {
            on_state(State::Compiling);
        }
    };
    let (succeeded, programs, log) = thread::scope(|scope| {
        let programs = scope.spawn(move || stdout.map(|pipe| cargo::executables(pipe, "bin")));
        let succeeded = scope.spawn(|| wait_for(&shared.child, child));
        let log = stderr.map(|pipe| lab_base::cargo::follow(pipe, on_progress));
        (
            succeeded.join().unwrap_or(false),
            programs.join().ok().flatten(),
            log,
        )
    });

    let log = log.unwrap_or_default();
    fs::write(&paths.log, &log)
        .map_err(|error| Error::file("write", &paths.log)(error).to_string())?;

    // Get the path from cargo, because the learner's settings can change it.
    if succeeded && let Some(program) = programs.unwrap_or_default().remove("lab-book") {
        return Ok(program);
    }
    let reason = match machine::fault(&log, &build_folder::for_book(&paths.root)) {
        Some(fault) => format!("not built: {}. To get it, {}", fault.cause, fault.advice),
        None => format!("not built: {}", log_summary(paths)),
    };
    Err(reason)
}

/// Waits for `child`, and returns whether it succeeded. In the meantime it's kept in `slot`, where
/// [`Server::stop`] can take it and kill it.
fn wait_for(slot: &Mutex<Option<Child>>, child: Child) -> bool {
    if let Ok(mut current) = slot.lock() {
        *current = Some(child);
    }

    loop {
        let Ok(mut current) = slot.lock() else {
            return false;
        };
        let Some(child) = current.as_mut() else {
            return false;
        };
        if let Ok(Some(status)) = child.try_wait() {
            *current = None;
            return status.success();
        }
        drop(current);
        thread::sleep(std::time::Duration::from_millis(50));
    }
}

fn spawn_server(paths: &Paths, program: &Path, port: Option<u16>) -> Result<Child, Error> {
    let mut command = launcher::background(&Command::new(program))?;
    let log = File::create(&paths.log).map_err(Error::file("write", &paths.log))?;
    command
        .args(["serve", "--port", &port.unwrap_or(PORT).to_string()])
        .arg("--book")
        .arg(paths.root.join("book"))
        .arg("--out")
        .arg(&paths.out)
        .arg("--results")
        .arg(&paths.results)
        .arg("--trace")
        .arg(&paths.trace)
        .current_dir(&paths.root)
        // The server exits when this pipe closes. Only Linux can signal a parent's death.
        .stdin(Stdio::piped())
        .env("LAB_ENDS_WITH_INPUT", "1")
        // The program prints "rendered" when the waiting page must free the port.
        .env("LAB_HOLDS_PORT", "1")
        .stdout(Stdio::piped())
        .stderr(log);
    if let Some((name, code)) = &paths.hunt {
        command.env(HUNT_VARIABLE, name).env("LAB_CODE", code);
    }
    if let Ok(current_exe) = std::env::current_exe() {
        // The hint button runs this program directly, because cargo might rebuild it.
        command.env("LAB_RUNNER", current_exe);
    }

    process::own_group(&mut command);
    command.spawn().map_err(Error::file("start", program))
}

/// Runs the server until it exits, and returns a message that says why it stopped or didn't start.
fn serve(
    paths: &Paths,
    program: &Path,
    port: Option<u16>,
    shared: &Shared,
    on_state: &impl Fn(State),
) -> String {
    shared.set_progress("Rendering the pages");
    let mut child = match spawn_server(paths, program, port) {
        Ok(child) => child,
        Err(error) => return error.to_string(),
    };
    let stdout = child.stdout.take();
    if let Ok(mut current) = shared.child.lock() {
        *current = Some(child);
    }

    let lines = stdout
        .into_iter()
        .flat_map(|pipe| BufReader::new(pipe).lines())
        .map_while(Result::ok);
    for line in lines {
        if line == "rendered" {
            shared.free_port();
        } else if let Some(start) = line.find("http://") {
            let address = format!("{}/", line[start..].trim().trim_end_matches('/'));
            // If this fails, `replay --open` starts a server of its own.
            let _ = durable::replace(&paths.address, address.as_bytes());
            on_state(State::Serving(address));
        }
    }
    format!("stopped: {}", log_summary(paths))
}

/// Returns the first error in the log, or else its last line.
fn log_summary(Paths { root, log, .. }: &Paths) -> String {
    let text = match fs::read(log) {
        Ok(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
        Err(error) => return Error::file("read", log)(error).to_string(),
    };
    let is_error = |line: &&str| line.starts_with("error");
    let line = text.lines().find(is_error).or(text.lines().last());
    match line {
        Some(line) => {
            let file = lab_base::portable::slashed(log.strip_prefix(root).unwrap_or(log));
            format!("{line} (full log in {file})")
        }
        None => "the log is empty".into(),
    }
}

/// Opens the replay page, for `replay --open`.
pub fn open_replay(workbook: &Workbook, options: BookOptions) -> Result<(), Error> {
    open_page(workbook, options, "player", "replay.html")
}

/// Opens `page` of the book, and prints its address after `label`. If no server is running, this
/// starts one and blocks until Ctrl-C.
pub fn open_page(
    workbook: &Workbook,
    options: BookOptions,
    label: &str,
    page: &str,
) -> Result<(), Error> {
    if let Some(address) = find_running_server(workbook) {
        open_and_print(label, &format!("{address}{page}"), options);
        return Ok(());
    }

    let (sender, states) = std::sync::mpsc::channel();
    style::put("  book      building (takes about a minute the first time)\n");
    let server = Server::start(workbook, options.port, move |state| {
        // The receiver is gone once the command has ended.
        let _ = sender.send(state);
    });

    for state in states {
        match state {
            State::Compiling => {}
            State::Serving(address) => {
                open_and_print(label, &format!("{address}{page}"), options);
                style::put("  serving until you press Ctrl-C\n");
            }
            State::Failed(reason) => {
                server.stop();
                return Err(Error::Environment(format!("the book: {reason}")));
            }
        }
    }
    Ok(())
}

fn open_and_print(label: &str, address: &str, options: BookOptions) {
    let opened = options.may_open && browser::open(address);
    let status = if opened {
        "   (opened)"
    } else {
        "   (open it in a browser)"
    };
    style::put(&format!("  {label:<9} {address}{status}\n"));
}

/// Returns the address at which another `cargo lab` is serving this workbook's book.
fn find_running_server(workbook: &Workbook) -> Option<String> {
    fs::read_dir(workbook.own_folder())
        .ok()?
        .flatten()
        .map(|entry| entry.path())
        .filter(|path| {
            path.extension()
                .is_some_and(|extension| extension == "address")
        })
        // If the lock is free, the process was killed, and another workbook may have its port.
        .filter(|path| !matches!(durable::claim(&lock_path(path)), Claim::Mine(_)))
        .filter_map(|path| fs::read_to_string(path).ok())
        .find(|address| is_listening(address))
}

fn is_listening(address: &str) -> bool {
    let host_and_port = address.trim_start_matches("http://").trim_end_matches('/');
    std::net::TcpStream::connect(host_and_port).is_ok()
}
