//! The server side of the replay page: its static files, and the JSON API that it calls.
//!
//! The page posts an object to `/.lab/replay`, whose `for` field says what it wants:
//!
//! | `for` | other fields | effect |
//! |---|---|---|
//! | `version` | | identifies the run and the learner's edits since, or is `null` without a run |
//! | `story` | a [`Selection`] | returns the run's [`Story`] and its version |
//! | `step` | `number` | returns that step, the nodes' state after it, and its source files |
//! | `run` | a [`Change`] | runs [`Task::Again`] |
//! | `stage` | | runs [`Task::All`] |
//! | `newest` | | runs [`Task::Newest`] |
//!
//! If that fails, the response is `{"error": "…"}`, still with status 200.

mod version;

use crate::http::{JSON, Request, Response, SCRIPT, STYLE};
use lab_base::stamp::{self, Stamp};
use lab_debugger::{Description, Run, Selection, Story, Trace, TraceFile, states};
use serde::Deserialize;
use serde_json::{Value, json};
use std::fs;
use std::io::ErrorKind;
use std::path::{Component, Path};
use std::sync::{Arc, Mutex, PoisonError};
use version::Version;

/// The static files, as `(URL path, content type, contents)`.
const FILES: [(&str, &str, &str); 8] = [
    ("/.lab/replay.css", STYLE, include_str!("page/replay.css")),
    ("/.lab/replay.js", SCRIPT, include_str!("page/replay.js")),
    (
        "/.lab/replay/diagram.js",
        SCRIPT,
        include_str!("page/replay/diagram.js"),
    ),
    (
        "/.lab/replay/panels.js",
        SCRIPT,
        include_str!("page/replay/panels.js"),
    ),
    (
        "/.lab/replay/status.js",
        SCRIPT,
        include_str!("page/replay/status.js"),
    ),
    (
        "/.lab/replay/steps.js",
        SCRIPT,
        include_str!("page/replay/steps.js"),
    ),
    (
        "/.lab/replay/tasks.js",
        SCRIPT,
        include_str!("page/replay/tasks.js"),
    ),
    (
        "/.lab/replay/verdict.js",
        SCRIPT,
        include_str!("page/replay/verdict.js"),
    ),
];

/// The page's HTML, for a server to embed in its own layout.
pub const BODY: &str = "<link rel=\"stylesheet\" href=\"/.lab/replay.css\">\
    <lab-replay><noscript><p>This page needs JavaScript. \
    Without it, <code>cargo lab replay</code> prints the run as text.</p></noscript></lab-replay>\
    <script src=\"/.lab/replay.js\" type=\"module\"></script>";

/// What the page needs from the server that hosts it: a trace, and a way to run tests.
pub trait Tests {
    /// Returns the directory that the source paths in a trace are relative to.
    fn root(&self) -> &Path;
    /// Returns the path of the trace to show. If there's a `beside.json` in the same directory, the
    /// page compares the two runs.
    fn trace(&self) -> &Path;
    /// Carries out `task`. To show a new run, it replaces the file at [`Tests::trace`].
    fn run(&self, task: Task<'_>) -> Result<TaskResult, String>;
}

/// A request from the page to run tests.
pub enum Task<'t> {
    /// Repeat this failed run on the current code, and show the result.
    Again(&'t TraceFile, Change),
    /// Run the whole stage or test suite that this run belongs to.
    All(&'t Trace),
    /// Show the most recent failure.
    Newest,
}

/// How the reader wants a rerun to differ from the failed run.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Change {
    /// The number of a fault to leave out.
    pub without: Option<usize>,
    /// The number of the step after which the reader takes over.
    pub from: Option<usize>,
    /// What the reader chose at each point since then, as numbers that count from 1.
    pub choices: Vec<usize>,
    /// Save the run as a test with this name. `cargo replay` doesn't support this.
    pub save: Option<String>,
}

/// The result of a [`Task`].
pub struct TaskResult {
    /// The exit code: 0 if the tests passed, and 1 if one failed.
    pub code: Option<i32>,
    /// Output to show to the reader.
    pub output: String,
}

struct Runs {
    /// Identifies the version of the trace file that `current` was read from.
    stamp: Stamp,
    current: Run,
    /// The run that `current` is compared with.
    earlier: Option<Run>,
}

impl Runs {
    fn version(&self, root: &Path) -> Version {
        Version::new(&self.current, &self.stamp, root)
    }

    /// Returns the failure that a rerun starts from. That's the earlier run if the current one
    /// passed, or is itself the result of a [`Change`].
    fn original_failure(&self) -> &Run {
        let trace = self.current.trace();
        let is_changed = trace
            .replay
            .as_ref()
            .is_some_and(|replay| replay.from.is_some() || replay.without.is_some());
        match &self.earlier {
            Some(earlier) if is_changed || trace.violation.is_none() => earlier,
            _ => &self.current,
        }
    }
}

/// Handles the page's requests. It caches the parsed runs until the trace file changes, because a
/// large trace takes a second to read.
#[derive(Default)]
pub struct ReplayPage {
    cache: Mutex<Option<Arc<Runs>>>,
}

impl ReplayPage {
    /// Returns the lab of the run that was loaded last, if any.
    pub fn lab(&self) -> Option<String> {
        let cache = self.cache.lock().unwrap_or_else(PoisonError::into_inner);
        let runs = cache.as_ref()?;
        Some(runs.current.trace().lab.clone())
    }

    /// Handles `request`, or returns `None` if it isn't for the replay page.
    pub fn handle(&self, request: &Request, tests: &dyn Tests) -> Option<Response> {
        match (request.method.as_str(), request.path.as_str()) {
            ("GET" | "HEAD", path) => {
                let (_, content_type, contents) = FILES.iter().find(|(url, ..)| *url == path)?;
                Some(Response::new(200, content_type, *contents))
            }
            ("POST", "/.lab/replay") if request.is_same_origin_post() => {
                let body = self
                    .handle_query(&request.body, tests)
                    .unwrap_or_else(|err| json!({ "error": err }));
                Some(Response::new(200, JSON, body.to_string()))
            }
            ("POST", "/.lab/replay") => Some(Response::text(
                403,
                "you can only replay a run from its own page, not from another site",
            )),
            _ => None,
        }
    }

    fn handle_query(&self, body: &[u8], tests: &dyn Tests) -> Result<Value, String> {
        let query: Value = serde_json::from_slice(body).map_err(|err| err.to_string())?;
        let runs = self.load_runs(tests.trace())?;
        if query["for"] == "version" {
            return Ok(json!(runs.map(|runs| runs.version(tests.root()))));
        }
        let runs = runs.ok_or("no failure has been recorded yet")?;
        let run = &runs.current;

        match query["for"].as_str() {
            Some("story") => {
                let selection: Selection =
                    serde_json::from_value(query).map_err(|err| err.to_string())?;
                let mut story = json!(Story::of(run, runs.earlier.as_ref(), &selection));
                story["version"] = json!(runs.version(tests.root()));
                Ok(story)
            }
            Some("step") => {
                let number = query["number"].as_u64().unwrap_or(0) as usize;
                let mut details = step_details(run, number, tests.root())?;
                details["version"] = json!(runs.version(tests.root()));
                Ok(details)
            }
            Some("run") => {
                let change = serde_json::from_value(query).map_err(|err| err.to_string())?;
                let task = Task::Again(runs.original_failure().file(), change);
                self.run_task(tests, &runs, task)
            }
            Some("stage") => self.run_task(tests, &runs, Task::All(run.trace())),
            Some("newest") => self.run_task(tests, &runs, Task::Newest),
            _ => Err(
                "the page must ask for a version, a story, a step, a run, a stage or the \
                 newest failure"
                    .into(),
            ),
        }
    }

    /// Carries out `task`. In the result, `has_run` tells the page that there's a new trace to
    /// load, and `is_same` that its run doesn't differ from the one `before`.
    fn run_task(&self, tests: &dyn Tests, before: &Runs, task: Task<'_>) -> Result<Value, String> {
        let result = tests
            .run(task)
            .unwrap_or_else(|output| TaskResult { code: None, output });
        let after = self.load_runs(tests.trace())?;
        let new = after.as_ref().filter(|after| after.stamp != before.stamp);
        Ok(json!({
            "code": result.code,
            "said": result.output.trim(),
            "has_run": new.is_some(),
            "is_same": new.is_some_and(|new| new.current.is_same_as(&before.current)),
            "version": after.as_ref().map(|after| after.version(tests.root())),
        }))
    }

    /// Returns `None` if there's no trace at `path`.
    fn load_runs(&self, path: &Path) -> Result<Option<Arc<Runs>>, String> {
        let mut cache = self.cache.lock().unwrap_or_else(PoisonError::into_inner);
        let stamp = stamp::file(path);
        if let Some(runs) = &*cache
            && runs.stamp == stamp
        {
            return Ok(Some(runs.clone()));
        }

        let Some(current) = read_run(path)? else {
            return Ok(None);
        };
        let earlier = read_run(&path.with_file_name("beside.json"))?;
        *cache = Some(Arc::new(Runs {
            stamp,
            current,
            earlier,
        }));
        Ok(cache.clone())
    }
}

/// Reads a trace file, or returns `None` if it doesn't exist.
pub(crate) fn read_run(path: &Path) -> Result<Option<Run>, String> {
    let json = match fs::read_to_string(path) {
        Ok(json) => json,
        Err(err) if err.kind() == ErrorKind::NotFound => return Ok(None),
        Err(err) => return Err(format!("cannot read {}: {err}", path.display())),
    };
    let file = TraceFile::from_json(&json).map_err(|err| err.to_string())?;
    Ok(Some(Run::new(file)))
}

/// Returns a step with full values, the nodes' state after it, each source file it refers to, and
/// the line to open. The learner's files are as they were when the run was made.
fn step_details(run: &Run, number: usize, root: &Path) -> Result<Value, String> {
    let step =
        Description::whole(run, number).ok_or_else(|| format!("this run has no step {number}"))?;

    let mut sources = json!({});
    for line in step.lines.iter().chain([&step.head]) {
        if let Some((path, _)) = line.at.rsplit_once(':')
            && is_servable_source(path)
            && sources[path].is_null()
        {
            let recorded = run.file().sources.get(path).cloned();
            sources[path] = recorded
                .map_or_else(|| fs::read_to_string(root.join(path)), Ok)
                .unwrap_or_else(|err| format!("cannot read {path}: {err}"))
                .into();
        }
    }
    Ok(json!({
        "step": step,
        "nodes": states(run, number),
        "sources": sources,
        "location": run.own_location(number),
    }))
}

/// Returns true if `path` names a Rust file, and is neither absolute nor has a `..` in it.
fn is_servable_source(path: &str) -> bool {
    path.ends_with(".rs")
        && Path::new(path)
            .components()
            .all(|component| matches!(component, Component::Normal(_)))
}
