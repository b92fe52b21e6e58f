//! Serves the interactive diagrams under `cargo lab`, without WebAssembly. A page's queries are
//! forwarded to an *engine*, which is a `cargo lab live` process for that lab.
//!
//! | request | response |
//! |---|---|
//! | `GET /assets/live/engines.json` | the engines that can run here, and their URLs |
//! | `POST /.lab/live/LAB` | the result of a query on the reference solution |
//! | `POST /.lab/yours/LAB` | the result of a query on the learner's code |
//! | `GET /.lab/yours/LAB` | the version of the learner's code |
//!
//! Architecture invariant: nothing here knows the protocol (`tests/live/src/protocol.rs`), except
//! for the format of an error.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::path::Path;
use std::process::{Child, ChildStdin, ChildStdout, Stdio};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::{self, JoinHandle};

use serde_json::{Value, json};

use super::Site;
use super::http::{JSON, Request, Response};
use super::runner::{self, is_lab_name};

const REFERENCE_PREFIX: &str = "/.lab/live/";
const YOURS_PREFIX: &str = "/.lab/yours/";
/// The engine for the toy systems, which doesn't need a reference solution.
const TOYS: &str = "toys";

/// The running engines, keyed by their arguments to `cargo lab live`. Each has its own lock,
/// because its first query waits for the compiler, and that shouldn't hold up the others.
#[derive(Default)]
pub struct Engines {
    slots: Mutex<BTreeMap<String, Slot>>,
}

/// Holds an engine between queries. It's empty if the engine has to be started.
type Slot = Arc<Mutex<Option<Engine>>>;

impl Engines {
    /// Returns the slot for `args`, adding an empty one if necessary.
    fn slot(&self, args: &str) -> Slot {
        let mut slots = self.slots.lock().unwrap_or_else(PoisonError::into_inner);
        Arc::clone(slots.entry(args.to_owned()).or_default())
    }
}

/// A `cargo lab live` process. It exits when its stdin is closed, so it doesn't outlive the server.
struct Engine {
    child: Child,
    stdin: ChildStdin,
    stdout: BufReader<ChildStdout>,
    /// The thread that collects the process's stderr.
    stderr: JoinHandle<String>,
}

/// Handles `request` if it's for one of the routes above.
pub fn respond(request: &Request, site: &Site) -> Option<Response> {
    let body = match (request.method.as_str(), request.path.as_str()) {
        ("GET" | "HEAD", "/assets/live/engines.json") => list_engines(&site.root).to_string(),
        ("GET" | "HEAD", path) => {
            source_version(&site.root, lab_after(YOURS_PREFIX, path)?).to_string()
        }
        ("POST", path) => {
            let lab = lab_after(REFERENCE_PREFIX, path).or(lab_after(YOURS_PREFIX, path))?;
            if !request.is_same_origin_post() {
                return Some(Response::text(
                    403,
                    "you can only play an interactive diagram from a page of this book, not from \
                     another site",
                ));
            }
            match serde_json::from_slice(&request.body) {
                Ok(query) => engine_args(&site.root, lab, path.starts_with(YOURS_PREFIX))
                    .and_then(|args| forward(site, &args, &query))
                    .unwrap_or_else(|err| error_json("unavailable", &err)),
                Err(err) => error_json("question", &format!("The request is malformed: {err}.")),
            }
        }
        _ => return None,
    };
    Some(Response::new(200, JSON, body))
}

fn lab_after<'p>(prefix: &str, path: &'p str) -> Option<&'p str> {
    path.strip_prefix(prefix).filter(|lab| is_lab_name(lab))
}

/// Returns a string that changes whenever the learner saves one of the lab's source files.
fn source_version(root: &Path, lab: &str) -> Value {
    let mut hasher = DefaultHasher::new();
    lab_base::stamp::below(vec![root.join("labs").join(lab).join("src")]).hash(&mut hasher);
    hasher.finish().to_string().into()
}

fn error_json(kind: &str, message: &str) -> String {
    json!({ "error": { "kind": kind, "message": message, "at": null } }).to_string()
}

fn has_scenes(root: &Path, lab: &str) -> bool {
    root.join("tests/graded")
        .join(lab)
        .join("live.rs")
        .is_file()
}

/// Returns false if a handout has put the skeleton, which has no manifest, in the reference's
/// place.
fn has_reference(root: &Path, lab: &str) -> bool {
    root.join("solutions")
        .join(lab)
        .join("Cargo.toml")
        .is_file()
}

/// Returns the arguments to `cargo lab live` for an engine, or the reason that it can't run here.
fn engine_args(root: &Path, lab: &str, is_yours: bool) -> Result<String, String> {
    if lab == TOYS && !is_yours && root.join("tests/exercises").join(TOYS).is_dir() {
        return Ok(lab.to_owned());
    }
    if !has_scenes(root, lab) {
        return Err(format!(
            "This workbook has no interactive diagrams for {lab}."
        ));
    }

    if is_yours {
        Ok(format!("{lab} yours"))
    } else if has_reference(root, lab) {
        Ok(lab.to_owned())
    } else {
        Err(format!(
            "This workbook has no reference solution for {lab} to run."
        ))
    }
}

fn list_engines(root: &Path) -> Value {
    let dirs = std::fs::read_dir(root.join("tests/graded"))
        .into_iter()
        .flatten()
        .flatten();
    let labs = dirs.filter_map(|dir| dir.file_name().into_string().ok());

    let mut list = json!({});
    for lab in labs.chain([TOYS.to_owned()]) {
        for (key, prefix) in [("server", REFERENCE_PREFIX), ("yours", YOURS_PREFIX)] {
            if engine_args(root, &lab, prefix == YOURS_PREFIX).is_ok() {
                list[&lab][key] = format!("{prefix}{lab}").into();
            }
        }
    }
    list
}

/// Sends `query` to the engine for `args`, starting it if necessary. If the engine has exited, its
/// slot stays empty, so the next query starts a new one.
fn forward(site: &Site, args: &str, query: &Value) -> Result<String, String> {
    let slot = site.engines.slot(args);
    let mut slot = slot.lock().unwrap_or_else(PoisonError::into_inner);
    let mut engine = match slot.take() {
        Some(engine) => engine,
        None => Engine::start(site, args)
            .map_err(|err| format!("`cargo lab live {args}` didn't start: {err}."))?,
    };
    match engine.call(query) {
        Some(response) => {
            *slot = Some(engine);
            Ok(response)
        }
        None => Err(format!(
            "`cargo lab live {args}` exited: {}",
            engine.into_error()
        )),
    }
}

impl Engine {
    fn start(site: &Site, args: &str) -> io::Result<Engine> {
        // A script that has already built `lab-site` passes its path in this variable.
        let mut child = runner::command_from_env("LAB_SITE", site)
            .arg("live")
            .args(args.split(' '))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()?;
        let pipes = (child.stdin.take(), child.stdout.take(), child.stderr.take());
        let (Some(stdin), Some(stdout), Some(mut stderr)) = pipes else {
            return Err(io::ErrorKind::BrokenPipe.into());
        };

        let stderr = thread::spawn(move || {
            let mut text = Vec::new();
            let _ = stderr.read_to_end(&mut text);
            String::from_utf8_lossy_owned(text)
        });
        Ok(Engine {
            child,
            stdin,
            stdout: BufReader::new(stdout),
            stderr,
        })
    }

    /// Writes one line of JSON, and reads one back. Returns `None` if the process has exited.
    fn call(&mut self, query: &Value) -> Option<String> {
        self.stdin.write_all(format!("{query}\n").as_bytes()).ok()?;
        let mut response = String::new();
        self.stdout.read_line(&mut response).ok()?;
        response.ends_with('\n').then_some(response)
    }

    /// Waits for the process to exit. Returns the first error that it or the compiler printed, or
    /// else the last line of its stderr.
    fn into_error(mut self) -> String {
        drop(self.stdin);
        let _ = self.child.wait();

        let stderr = self.stderr.join().unwrap_or_default();
        stderr
            .lines()
            .find(|line| line.starts_with("error"))
            .or(stderr.lines().last())
            .unwrap_or("it printed nothing")
            .to_owned()
    }
}
