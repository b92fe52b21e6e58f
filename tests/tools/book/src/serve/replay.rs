//! The replay page. `lab_debugger` tells the run that the runner has left in `.lab/traces`, and `replay.js` draws it.
//!
//! For "what if", the page asks the runner with the options that a learner could type. The runner leaves a new run, and the page is
//! notified of it as of any other.

use super::answer::{JSON, SCRIPT, STYLE, framed};
use super::http::{Request, Response};
use super::watch::{self, Stamp};
use super::{Site, runner};
use lab_debugger::{Run, Story, Told, Trace, Wish, states};
use serde_json::{Value, json};
use std::fs;
use std::io::ErrorKind;
use std::path::{Component, Path};
use std::process::Stdio;
use std::sync::{Arc, Mutex, PoisonError};

const FILES: [(&str, &str, &str); 6] = [
    ("/.lab/replay.css", STYLE, include_str!("replay.css")),
    ("/.lab/replay.js", SCRIPT, include_str!("replay.js")),
    (
        "/.lab/replay/diagram.js",
        SCRIPT,
        include_str!("replay/diagram.js"),
    ),
    (
        "/.lab/replay/panels.js",
        SCRIPT,
        include_str!("replay/panels.js"),
    ),
    (
        "/.lab/replay/steps.js",
        SCRIPT,
        include_str!("replay/steps.js"),
    ),
    (
        "/.lab/replay/verdict.js",
        SCRIPT,
        include_str!("replay/verdict.js"),
    ),
];
const PAGE: &str = "<link rel=\"stylesheet\" href=\"/.lab/replay.css\"><lab-replay><noscript><p>This page needs JavaScript. \
    Without it, <code>cargo lab replay</code> tells the run as text.</p></noscript></lab-replay>\
    <script src=\"/.lab/replay.js\" type=\"module\"></script>";

/// The run, and the earlier one that it is compared with.
type Runs = (Run, Option<Run>);

/// The runs as they were read last, because a large one takes a second to read.
#[derive(Default)]
pub struct Shown(Mutex<Option<(Stamp, Arc<Runs>)>>);

impl Shown {
    /// The lab of the run that a page has asked for.
    pub fn lab(&self) -> Option<String> {
        let known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        known.as_ref().map(|(_, runs)| runs.0.trace().lab.clone())
    }

    fn runs(&self, file: &Path) -> Result<Arc<Runs>, String> {
        let (mut known, stamp) = (
            self.0.lock().unwrap_or_else(PoisonError::into_inner),
            watch::file(file),
        );
        if let Some((_, runs)) = known.as_ref().filter(|it| it.0 == stamp) {
            return Ok(runs.clone());
        }
        let run = read(file)?.ok_or("No failure is recorded yet. When a test has failed, press p in the window of `cargo lab`.")?;
        let runs = Arc::new((run, read(&file.with_file_name("beside.json"))?));
        *known = Some((stamp, runs.clone()));
        Ok(runs)
    }
}

fn read(file: &Path) -> Result<Option<Run>, String> {
    match fs::read_to_string(file) {
        Ok(text) => Ok(Some(Run::new(
            Trace::from_json(&text).map_err(|it| it.to_string())?,
        ))),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(format!("cannot read {}: {error}", file.display())),
    }
}

/// The answer, if the path is one of the replay page's.
pub fn answer(request: &Request, site: &Site) -> Option<Response> {
    match (request.method.as_str(), request.path.as_str()) {
        ("GET" | "HEAD", "/replay.html") => Some(framed(site, "Replay", PAGE)),
        ("GET" | "HEAD", path) => FILES
            .iter()
            .find(|it| it.0 == path)
            .map(|it| Response::new(200, it.1, it.2)),
        ("POST", "/.lab/replay") if request.is_own_post() => {
            let answer = ask(&request.body, site).unwrap_or_else(|error| json!({ "error": error }));
            Some(Response::new(200, JSON, answer.to_string()))
        }
        ("POST", "/.lab/replay") => Some(Response::text(
            403,
            "a run is replayed from a page of this book, not from another site",
        )),
        _ => None,
    }
}

fn ask(body: &[u8], site: &Site) -> Result<Value, String> {
    let question: Value = serde_json::from_slice(body).map_err(|it| it.to_string())?;
    let (run, beside) = &*site.shown.runs(&site.trace)?;
    let trace = run.trace();
    match question["for"].as_str() {
        Some("story") => {
            let wish: Wish = serde_json::from_value(question).map_err(|it| it.to_string())?;
            Ok(json!(Story::of(run, beside.as_ref(), &wish)))
        }
        Some("step") => step(
            run,
            question["number"].as_u64().unwrap_or(0) as usize,
            &site.root,
        ),
        Some("run") => {
            let is_changed = trace
                .replay
                .as_ref()
                .is_some_and(|it| it.from.or(it.without).is_some());
            let failed = beside
                .as_ref()
                .filter(|_| is_changed || trace.violation.is_none());
            lab(
                site,
                &replay_words(failed.unwrap_or(run).trace(), &question),
            )
        }
        Some("stage") => {
            let stage = trace.replay.as_ref().and_then(|it| it.stage);
            lab(
                site,
                &[
                    "test".into(),
                    trace.lab.clone(),
                    stage.map_or("--mine".into(), |it| it.to_string()),
                ],
            )
        }
        Some("newest") => lab(site, &["replay".into()]),
        _ => Err("the page asks for a story, a step, a run, a stage or the newest failure".into()),
    }
}

/// One step with whole values, the nodes after it, and the text of each file that it names.
fn step(run: &Run, number: usize, root: &Path) -> Result<Value, String> {
    let told = Told::whole(run, number).ok_or_else(|| format!("this run has no step {number}"))?;
    let mut sources = json!({});
    for (file, _) in told
        .lines
        .iter()
        .chain([&told.head])
        .filter_map(|it| it.at.rsplit_once(':'))
    {
        let is_inside = Path::new(file)
            .components()
            .all(|it| matches!(it, Component::Normal(_)));
        if is_inside && file.ends_with(".rs") && sources[file].is_null() {
            sources[file] = fs::read_to_string(root.join(file))
                .unwrap_or_else(|it| format!("cannot read {file}: {it}"))
                .into();
        }
    }
    Ok(json!({ "step": told, "nodes": states(run, number), "sources": sources }))
}

fn replay_words(failed: &Trace, question: &Value) -> Vec<String> {
    let mut words = vec![
        "replay".to_string(),
        failed.lab.clone(),
        failed.test.clone(),
    ];
    if let Some(seed) = failed.seed {
        let kept = if failed.kept.is_empty() {
            "none".into()
        } else {
            failed.kept.join(",")
        };
        words.extend([format!("--seed={seed}"), format!("--keep={kept}")]);
    }
    for option in ["without", "from", "choose", "save"] {
        words.extend(
            question[option]
                .as_str()
                .filter(|it| !it.is_empty())
                .map(|it| format!("--{option}={it}")),
        );
    }
    words
}

/// Runs `cargo lab`, and returns its exit code, what it has said, and whether it has left a run.
fn lab(site: &Site, words: &[String]) -> Result<Value, String> {
    let before = watch::file(&site.trace);
    let ran = runner::command(site)
        .args(words)
        .stdin(Stdio::null())
        .output();
    let done = ran.map_err(|error| format!("the runner did not start: {error}"))?;
    let said = if done.stdout.is_empty() {
        &done.stderr
    } else {
        &done.stdout
    };
    let has_run = watch::file(&site.trace) != before;
    Ok(
        json!({ "code": done.status.code(), "said": String::from_utf8_lossy(said).trim(), "has_run": has_run }),
    )
}
