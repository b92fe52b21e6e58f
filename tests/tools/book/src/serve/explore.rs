//! Serves the page of `cargo lab explore`, on which a learner steps through a run of their own
//! nodes by hand. Each query from the page runs `cargo lab explore LAB --format json` once.
//!
//! Architecture invariant: nothing here knows what can happen in a lab. We pass the page's query
//! and the command's response along without interpreting them.

use std::io::Write;
use std::process::Stdio;

use super::Site;
use super::frame::render_in_book;
use super::http::{Request, Response, SCRIPT, STYLE};
use super::runner::{self, is_lab_name};

/// The page's JavaScript modules, with their paths under `/.lab/`. They share code with the
/// interactive diagrams, which they import from the book's `assets/live`.
const SCRIPTS: [(&str, &str); 4] = [
    ("explore.js", include_str!("explore.js")),
    ("explore/picture.js", include_str!("explore/picture.js")),
    ("explore/report.js", include_str!("explore/report.js")),
    ("explore/snapshot.js", include_str!("explore/snapshot.js")),
];
const STYLESHEET: &str = include_str!("explore.css");

/// Handles `request` if it's for the explorer's page, one of its assets, or a query.
pub fn respond(request: &Request, site: &Site) -> Option<Response> {
    match (request.method.as_str(), request.path.as_str()) {
        ("GET" | "HEAD", "/.lab/explore.css") => Some(Response::new(200, STYLE, STYLESHEET)),
        ("GET" | "HEAD", path) => {
            if let Some(script) = find_script(path) {
                return Some(Response::new(200, SCRIPT, script));
            }
            let lab = path.strip_circumfix("/explore-", ".html")?;
            is_lab_name(lab).then(|| render_page(lab, site))
        }
        ("POST", path) => {
            let lab = path
                .strip_prefix("/.lab/explore/")
                .filter(|lab| is_lab_name(lab))?;
            if !request.is_same_origin_post() {
                return Some(Response::text(
                    403,
                    "you can only explore from a page of this book, not from another site",
                ));
            }
            Some(forward(lab, &request.body, site))
        }
        _ => None,
    }
}

fn find_script(path: &str) -> Option<&'static str> {
    let requested = path.strip_prefix("/.lab/")?;
    let (_, script) = SCRIPTS.iter().find(|(name, _)| *name == requested)?;
    Some(script)
}

/// Returns the names of the labs that have scenes (starting points to explore from), sorted.
pub fn explorable_labs(site: &Site) -> Vec<String> {
    let mut labs: Vec<String> = std::fs::read_dir(site.root.join("tests/graded"))
        .into_iter()
        .flatten()
        .flatten()
        .filter(|dir| dir.path().join("explore.rs").is_file())
        .filter_map(|dir| dir.file_name().into_string().ok())
        .collect();
    labs.sort();
    labs
}

fn render_page(lab: &str, site: &Site) -> Response {
    if !explorable_labs(site).iter().any(|known| known == lab) {
        return Response::text(404, "this lab has no scenes to explore");
    }

    let content = format!(
        "<link rel=\"stylesheet\" href=\"/.lab/explore.css\"><p>These nodes run your code in \
         <code>labs/{lab}</code>. Click a node, a message, a timer or a link to choose what \
         happens next. The invariants are checked after every step. <a \
         href=\"/simulator.html#the-explorer\">The reference</a> explains this page.</p>\
         <lab-explore lab=\"{lab}\"><noscript><p>This page needs JavaScript. Without it, \
         <code>cargo lab replay {lab}</code> prints a run as text.</p></noscript></lab-explore>\
         <script src=\"/.lab/explore.js\" type=\"module\"></script>"
    );
    render_in_book(site, &format!("Explore by hand: {lab}"), &content)
}

/// Passes `query` to `cargo lab explore`. This can take a minute if the learner's code has to be
/// built first.
fn forward(lab: &str, query: &[u8], site: &Site) -> Response {
    let spawned = runner::command(site)
        .args(["explore", lab, "--format", "json"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn();
    let mut child = match spawned {
        Ok(child) => child,
        Err(error) => return runner::error_response(&format!("`cargo lab` didn't start: {error}")),
    };

    if let Some(mut stdin) = child.stdin.take() {
        // If the command exits without reading the query, its output says why.
        let _ = stdin.write_all(query);
    }
    match child.wait_with_output() {
        Ok(output) => runner::json_response(&output),
        Err(error) => runner::error_response(&format!("`cargo lab` didn't finish: {error}")),
    }
}
