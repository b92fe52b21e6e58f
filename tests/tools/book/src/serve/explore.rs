//! The page of `cargo lab explore`: it shows a lab's node by hand and asks the runner for each click.
//!
//! Architecture invariant: nothing here knows what can happen in a lab. A question goes to the runner as it came, and
//! its answer to the page.

use std::io::Write;
use std::process::Stdio;

use serde_json::{Value, json};

use super::Site;
use super::answer::{JSON, framed, is_lab_name};
use super::http::{Request, Response};

/// The page's modules, by their paths below `/.lab/`. They import the live picture's from the book's `assets/live`.
const SCRIPTS: [(&str, &str); 4] = [
    ("explore.js", include_str!("explore.js")),
    ("explore/picture.js", include_str!("explore/picture.js")),
    ("explore/report.js", include_str!("explore/report.js")),
    ("explore/snapshot.js", include_str!("explore/snapshot.js")),
];
const STYLESHEET: &str = include_str!("explore.css");

/// The answer, if the path is one of the explorer's.
pub fn respond(request: &Request, site: &Site) -> Option<Response> {
    let text = |content_type, text| Some(Response::new(200, content_type, text));
    match (request.method.as_str(), request.path.as_str()) {
        ("GET" | "HEAD", "/.lab/explore.css") => text("text/css; charset=utf-8", STYLESHEET),
        ("GET" | "HEAD", path) => {
            let is_requested =
                |(name, _): &&(&str, &str)| path.strip_prefix("/.lab/") == Some(name);
            if let Some((_, script)) = SCRIPTS.iter().find(is_requested) {
                return text("text/javascript; charset=utf-8", script);
            }
            let lab = path.strip_prefix("/explore-")?.strip_suffix(".html")?;
            is_lab_name(lab).then(|| page(lab, site))
        }
        ("POST", path) => {
            let lab = path
                .strip_prefix("/.lab/explore/")
                .filter(|lab| is_lab_name(lab))?;
            Some(match request.is_own_post() {
                true => forward(lab, &request.body, site),
                false => Response::text(
                    403,
                    "you can only explore from a page of this book, not from another site",
                ),
            })
        }
        _ => None,
    }
}

/// The labs that have scenes.
pub fn explorable_labs(site: &Site) -> Vec<String> {
    let dirs = std::fs::read_dir(site.root.join("tests/graded"));
    let mut labs: Vec<String> = dirs
        .into_iter()
        .flatten()
        .flatten()
        .filter(|dir| dir.path().join("explore.rs").is_file())
        .filter_map(|dir| dir.file_name().into_string().ok())
        .collect();
    labs.sort();
    labs
}

fn page(lab: &str, site: &Site) -> Response {
    if !explorable_labs(site).iter().any(|known| known == lab) {
        return Response::text(404, "this lab has no scenes to explore");
    }
    let content = format!(
        "<link rel=\"stylesheet\" href=\"/.lab/explore.css\"><p>These nodes run your code in <code>labs/{lab}</code>. \
         Click a node, a message, a timer or a link to choose what happens next. The invariants are checked after \
         every step. <a href=\"/exploring.html\">Exploring by hand</a> explains this page.</p>\
         <lab-explore lab=\"{lab}\"><noscript><p>This page needs JavaScript. Without it, <code>cargo lab replay \
         {lab}</code> prints a run as text.</p></noscript></lab-explore>\
         <script src=\"/.lab/explore.js\" type=\"module\"></script>"
    );
    framed(site, &format!("Explore by hand: {lab}"), &content)
}

/// Asks the runner. It may have to build the learner's code first, so this may take a minute.
fn forward(lab: &str, query: &[u8], site: &Site) -> Response {
    let problem = |message: &str| Response::new(502, JSON, json!({ "error": message }).to_string());
    let started = super::runner::command(site)
        .args(["explore", lab, "--format", "json"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn();
    let mut runner = match started {
        Ok(runner) => runner,
        Err(error) => return problem(&format!("`cargo lab` didn't start: {error}")),
    };
    if let Some(mut input) = runner.stdin.take() {
        // A runner that does not read says why when it ends.
        let _ = input.write_all(query);
    }
    match runner.wait_with_output() {
        Err(error) => problem(&format!("`cargo lab` didn't finish: {error}")),
        Ok(done) => match serde_json::from_slice::<Value>(&done.stdout) {
            Ok(answer) => Response::new(200, JSON, answer.to_string()),
            Err(_) => problem(String::from_utf8_lossy(&done.stderr).trim()),
        },
    }
}
