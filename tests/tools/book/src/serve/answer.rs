//! Routes requests to their handlers, and serves the book's static files. Event streams are handled
//! by [`super::live`] instead.
//!
//! The explorer, the interactive diagrams and the replay page get the first look at a request.
//! Their `respond` functions return `None` if the path isn't theirs.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use serde_json::{Value, json};

use super::Site;
use super::http::{HTML, JSON, Request, Response, SCRIPT, STYLE};
use super::runner::{self, is_lab_name};
use super::{engines, explore, replay};

const LIVE_SCRIPT: &str = include_str!("live.js");

pub fn respond(request: &Request, site: &Site) -> Response {
    // Take the ID before reading any file, so that the page can't miss a later change.
    let last_event_id = site.live.last_id();
    let mut response = route(request, site);
    response.head_only = request.method == "HEAD";

    // The error page doesn't load the book's scripts, which ours depends on.
    if response.content_type == HTML && response.status == 200 {
        response.body =
            with_live_script(&String::from_utf8_lossy(&response.body), last_event_id).into_bytes();
    }
    response
}

fn route(request: &Request, site: &Site) -> Response {
    if !request.has_local_host() {
        let message = format!(
            "this server only serves its own machine, but it was reached as {:?}: open it as \
             127.0.0.1 or localhost",
            request.host
        );
        return Response::text(421, &message);
    }

    if let Some(response) = explore::respond(request, site)
        .or_else(|| engines::respond(request, site))
        .or_else(|| replay::respond(request, site))
    {
        return response;
    }

    match (request.method.as_str(), request.path.as_str()) {
        ("POST", "/.lab/hint") if request.is_same_origin_post() => fetch_hint(&request.body, site),
        ("POST", "/.lab/hint") => Response::text(
            403,
            "you can only ask for a hint from a page of this book, not from another site",
        ),
        ("GET" | "HEAD", path) => get(path, site),
        _ => Response::text(405, "pages only support GET"),
    }
}

fn get(path: &str, site: &Site) -> Response {
    if path == "/.lab/live.js" {
        // The first `[]` in the script is the placeholder for this list.
        let labs = json!(explore::explorable_labs(site)).to_string();
        return Response::new(200, SCRIPT, LIVE_SCRIPT.replacen("[]", &labs, 1));
    }

    let _guard = site.out_lock.read();
    match locate(&site.out, path) {
        Some(file) => serve_file(200, &file),
        None => serve_file(404, &site.out.join("404.html")),
    }
}

/// Maps a URL path to a file in `out`. Returns `None` if the file is missing or hidden, or if the
/// path or a symlink leads outside of `out`.
fn locate(out: &Path, path: &str) -> Option<PathBuf> {
    let is_plain = |part: &str| !part.starts_with('.') && !part.contains(['\\', ':']);
    let parts: Vec<&str> = path.split('/').filter(|part| !part.is_empty()).collect();
    if !parts.iter().all(|part| is_plain(part)) {
        return None;
    }

    let mut file = parts
        .iter()
        .fold(out.to_path_buf(), |file, part| file.join(part));
    if file.is_dir() {
        file.push("index.html");
    }

    let file = file.canonicalize().ok()?;
    let out = out.canonicalize().ok()?;
    (file.is_file() && file.starts_with(out)).then_some(file)
}

fn serve_file(status: u16, file: &Path) -> Response {
    let Ok(bytes) = fs::read(file) else {
        return Response::text(404, "there is no such page");
    };
    Response::new(status, content_type(file), bytes)
}

fn content_type(file: &Path) -> &'static str {
    let extension = file.extension().and_then(|ext| ext.to_str());
    match extension.unwrap_or_default() {
        "html" => HTML,
        "css" => STYLE,
        "js" => SCRIPT,
        "json" => JSON,
        "svg" => "image/svg+xml",
        "png" => "image/png",
        "woff2" => "font/woff2",
        "txt" | "md" => "text/plain; charset=utf-8",
        _ => "application/octet-stream",
    }
}

/// Adds the script that subscribes to the events after `last_event_id`. It's added here instead of
/// in the build, so that a page opened from disk doesn't try to reach a server.
fn with_live_script(html: &str, last_event_id: u64) -> String {
    let script =
        format!("<script src=\"/.lab/live.js\" data-known=\"{last_event_id}\"></script></body>");
    html.replacen("</body>", &script, 1)
}

/// Gets a hint from `cargo lab hint`, which also records that the learner used it.
fn fetch_hint(body: &[u8], site: &Site) -> Response {
    let request: Value = serde_json::from_slice(body).unwrap_or_default();
    let lab = request["lab"].as_str().filter(|lab| is_lab_name(lab));
    let (Some(lab), Some(stage)) = (lab, request["stage"].as_u64()) else {
        return Response::text(400, "a hint needs a lab name and a stage number");
    };

    let output = runner::command(site)
        .args(["hint", lab, &stage.to_string(), "--format", "json"])
        .stdin(Stdio::null())
        .output();
    match output {
        Ok(output) => runner::json_response(&output),
        Err(error) => runner::error_response(&format!("`cargo lab` didn't start: {error}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_stays_inside_the_built_book() {
        let dir = tempfile::tempdir().expect("a temporary folder can be made");
        let out = dir.path();
        fs::create_dir_all(out.join("site/lock")).expect("a folder");
        fs::write(out.join("secret.html"), "secret").expect("a file");
        fs::write(out.join("site/lock/index.html"), "lock").expect("a file");
        let site = out.join("site");

        assert!(locate(&site, "/lock/").is_some());
        assert!(locate(&site, "/lock/index.html").is_some());
        for path in [
            "/../secret.html",
            "/lock/../../secret.html",
            "/..\\secret.html",
            "/C:/secret",
            "//../secret.html",
        ] {
            assert!(locate(&site, path).is_none(), "{path}");
        }
        #[cfg(unix)]
        {
            let _ = std::os::unix::fs::symlink(out.join("secret.html"), site.join("link.html"));
            assert!(locate(&site, "/link.html").is_none(), "a link leads out");
        }
    }

    #[test]
    fn lab_names_exclude_options_and_paths() {
        assert!(is_lab_name("two-phase-commit"));
        for bad in ["", "-h", "--seed", "a b", "a;b", "../x"] {
            assert!(!is_lab_name(bad), "{bad}");
        }
    }
}
