//! End-to-end tests for `lab-book`. Most of them build or serve `tests/fixture`, a small book that
//! has every kind of figure.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use lab_book::render;
use tempfile::TempDir;

/// A temporary workbook whose `book` is a copy of the fixture, with the real book's theme.
struct Fixture {
    dir: TempDir,
}

impl Fixture {
    fn new() -> Self {
        let crate_dir = Path::new(env!("CARGO_MANIFEST_DIR"));
        let dir = TempDir::new().expect("a temporary folder can be made");
        let root = dir.path();
        copy_dir(&crate_dir.join("tests/fixture"), &root.join("book"));
        copy_dir(
            &crate_dir.join("../../../book/theme"),
            &root.join("book/theme"),
        );
        Self { dir }
    }

    fn root(&self) -> &Path {
        self.dir.path()
    }

    fn book(&self) -> PathBuf {
        self.root().join("book")
    }
}

fn copy_dir(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("a folder");
    for entry in fs::read_dir(from).expect("a folder").flatten() {
        let path = entry.path();
        let to = to.join(entry.file_name());
        if path.is_dir() {
            copy_dir(&path, &to);
        } else {
            fs::copy(&path, &to).expect("a file");
        }
    }
}

/// A `lab-book serve` process, which is killed on drop.
struct Server {
    child: Child,
    port: u16,
}

impl Server {
    /// Starts the server, and waits until it's listening. In place of `cargo lab`, it runs the
    /// script `runner` in the fixture's root, which a test has to write if it needs one.
    fn start(fixture: &Fixture, port: u16) -> Self {
        let mut child = Command::new(env!("CARGO_BIN_EXE_lab-book"))
            // Use relative paths, the way a person would type them.
            .args(["serve", "--port", &port.to_string(), "--book", "book"])
            .args(["--out", &format!("out-{port}")])
            .current_dir(fixture.root())
            .env("LAB_RUNNER", fixture.root().join("runner"))
            .env("LAB_SITE", fixture.root().join("runner"))
            .env("LAB_ENDS_WITH_INPUT", "1")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("it starts");

        let mut line = String::new();
        let stdout = child.stdout.as_mut().expect("it is piped");
        BufReader::new(stdout)
            .read_line(&mut line)
            .expect("it says where");
        let (_, port) = line
            .trim()
            .trim_end_matches('/')
            .rsplit_once(':')
            .expect("an address");
        let port = port.parse().expect("a port");
        Self { child, port }
    }

    /// Sends `head` and the blank line that ends it, and returns the open connection.
    fn send(&self, head: &str) -> TcpStream {
        let mut stream = TcpStream::connect(("127.0.0.1", self.port)).expect("it listens");
        stream
            .set_read_timeout(Some(Duration::from_secs(20)))
            .expect("a limit");
        stream
            .write_all(format!("{head}\r\n\r\n").as_bytes())
            .expect("it reads");
        stream
    }

    /// Sends a request, and returns the whole response, including its headers.
    fn request(&self, head: &str) -> String {
        let mut text = Vec::new();
        self.send(head).read_to_end(&mut text).expect("it answers");
        String::from_utf8_lossy(&text).into_owned()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[test]
fn a_labs_readme_is_also_its_index_page() {
    let fixture = Fixture::new();
    let out = fixture.root().join("out");
    // The fixture's `book.toml` leaves mdBook's `index` preprocessor on, as an instructor's might.
    render::build(&fixture.book(), &out).expect("it builds");

    let main = |page: &str| {
        let html = fs::read_to_string(out.join(page)).expect("the page is there");
        html.split_once("<main>").expect("a text").1.to_owned()
    };
    assert_eq!(main("lock/README.html"), main("lock/index.html"));
}

#[test]
fn a_built_page_has_each_traces_event_list_and_json() {
    let fixture = Fixture::new();
    let out = fixture.root().join("out");
    render::build(&fixture.book(), &out).expect("it builds");

    for page in ["lock/1-figures.html", "print.html"] {
        let html = fs::read_to_string(out.join(page)).expect("the page is there");
        assert_eq!(
            html.matches("<script type=\"application/json\">{\"v\":1")
                .count(),
            3,
            "{page}"
        );
        assert!(
            html.contains("Storage receives “write 1 · token 33” from client 1."),
            "{page}"
        );
    }
}

#[test]
fn a_missing_trace_error_names_the_page_and_the_trace() {
    let fixture = Fixture::new();
    fs::remove_file(fixture.book().join("src/assets/traces/lock/dense.json"))
        .expect("it was there");

    let error =
        render::build(&fixture.book(), &fixture.root().join("out")).expect_err("a trace is gone");
    assert!(
        error.contains("lock/1-figures.html: ") && error.contains("traces/lock/dense"),
        "{error}"
    );
}

#[cfg(unix)]
#[test]
fn editor_temporary_files_are_not_copied() {
    let fixture = Fixture::new();
    let src = fixture.book().join("src");
    // Emacs locks a file with a dangling symlink.
    std::os::unix::fs::symlink("me@here.4711:1", src.join(".#welcome.md")).expect("a link");
    fs::write(src.join("welcome.md~"), "old").expect("a file");
    fs::write(src.join("picture.svg"), "<svg/>").expect("a file");

    let out = fixture.root().join("out");
    render::build(&fixture.book(), &out).expect("it builds");
    assert!(out.join("welcome.html").is_file() && out.join("picture.svg").is_file());
    assert!(!out.join("welcome.md~").exists());
}

#[test]
fn a_missing_include_does_not_stop_the_server() {
    let fixture = Fixture::new();
    fs::write(
        fixture.book().join("src/welcome.md"),
        "{{#include gone.rs}}",
    )
    .expect("a file");

    let server = Server::start(&fixture, 0);
    let page = server.request("GET /lock/ HTTP/1.1\r\nHost: localhost");
    assert!(page.starts_with("HTTP/1.1 200"), "{page}");

    let stream = server.send("GET /.lab/events HTTP/1.1\r\nHost: localhost");
    let mut lines = BufReader::new(stream).lines().map_while(Result::ok);
    let expected = "data: welcome.html: mdBook found no file for {{#include gone.rs}}";
    assert!(lines.any(|line| line.starts_with(expected)));
}

/// Returns the Rust code blocks on a page of the real book, with their includes resolved.
fn listings(page: &str) -> Vec<String> {
    let book = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../book");
    let driver = mdbook_driver::MDBook::load(book).expect("it loads");
    let html = mdbook_html::HtmlHandlebars::new();
    let (pages, _) = driver
        .preprocess_book(&html)
        .expect("its includes are there");

    let is_wanted =
        |chapter: &&mdbook_driver::book::Chapter| chapter.path.as_deref() == Some(Path::new(page));
    let chapter = pages.chapters().find(is_wanted).expect("the page is there");
    let blocks = chapter.content.split("```rust\n").skip(1);
    let code = |block: &str| block.split("```").next().unwrap_or_default().to_owned();
    blocks.map(code).collect()
}

/// Returns the text above a source file's first `ANCHOR`, and the code from there on without the
/// anchor comments.
fn split_at_first_anchor(file: &str) -> (String, String) {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let text = fs::read_to_string(root.join(file)).expect("it is there");
    let (preamble, parts) = text.split_at(text.find("// ANCHOR: ").expect("a part"));
    let parts = parts.lines().filter(|line| !line.starts_with("// ANCHOR"));
    (preamble.to_owned(), join_lines(parts))
}

fn join_lines<'t>(lines: impl Iterator<Item = &'t str>) -> String {
    lines.filter(|line| !line.is_empty()).collect()
}

#[test]
fn the_book_shows_the_example_tests_that_we_compile() {
    let printed = |page: &str| join_lines(listings(page).iter().flat_map(|code| code.lines()));

    let (_, mine) = split_at_first_anchor("labs/lock/tests/mine.rs");
    assert_eq!(printed("how-to-work.md"), mine);

    // The reader adds the other examples to `mine.rs`, so it has to import everything that they're
    // compiled with.
    let (preamble, extra_tests) = split_at_first_anchor("tests/graded/lock/own_tests.rs");
    assert_eq!(printed("simulator.md"), extra_tests);
    for line in preamble.lines().filter(|line| !line.starts_with("//")) {
        let (start, names) = line.split_once('{').unwrap_or((line, ""));
        let names = names.trim_end_matches("};").split(", ");
        for name in [start].into_iter().chain(names) {
            assert!(mine.contains(name), "mine.rs has no {name:?}");
        }
    }
}

#[test]
fn the_server_rejects_foreign_and_malformed_requests() {
    let fixture = Fixture::new();
    let first = Server::start(&fixture, 0);
    let second = Server::start(&fixture, first.port);
    assert_ne!(first.port, second.port, "a taken port moves on");

    let page = second.request("GET /lock/ HTTP/1.1\r\nHost: localhost:1");
    assert!(
        page.starts_with("HTTP/1.1 200") && page.contains("/.lab/live.js"),
        "{page}"
    );

    let foreign = second.request("GET / HTTP/1.1\r\nHost: book.example");
    assert!(
        foreign.starts_with("HTTP/1.1 421") && foreign.contains("open it as 127.0.0.1"),
        "{foreign}"
    );

    for path in [
        "/../book.toml",
        "/%2e%2e/book/book.toml",
        "/lock/..%2f..%2fbook.toml",
        "/.git/config",
    ] {
        let response = second.request(&format!("GET {path} HTTP/1.1\r\nHost: localhost"));
        assert!(response.starts_with("HTTP/1.1 404"), "{path}: {response}");
    }

    let post = "POST /.lab/hint HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\nOrigin: \
        http://book.example";
    assert!(second.request(post).starts_with("HTTP/1.1 403"));
    assert!(second.request("nonsense").starts_with("HTTP/1.1 400"));
    let long = format!(
        "GET / HTTP/1.1\r\nHost: localhost\r\nX: {}",
        "x".repeat(20_000)
    );
    assert!(second.request(&long).starts_with("HTTP/1.1 431"));
}

#[test]
fn an_open_page_receives_new_results_and_reloads() {
    let fixture = Fixture::new();
    fs::create_dir_all(fixture.root().join(".lab")).expect("a folder");
    let results = fixture.root().join(".lab/results.json");
    fs::write(&results, "{\"labs\": [1]}").expect("a file");
    let server = Server::start(&fixture, 0);

    let stream = server.send("GET /.lab/events HTTP/1.1\r\nHost: 127.0.0.1");
    let mut lines = BufReader::new(stream)
        .lines()
        .map(|line| line.expect("within the limit"));
    assert!(
        lines.any(|line| line == "data: {\"labs\":[1]}"),
        "the current results come first"
    );

    fs::write(&results, "{\"labs\": [1, 2]}").expect("a file");
    assert!(
        lines.any(|line| line == "data: {\"labs\":[1,2]}"),
        "then what changes"
    );

    let page = fixture.book().join("src/welcome.md");
    fs::write(&page, "# Welcome\n\nAnother text.\n").expect("a file");
    assert!(
        lines.any(|line| line == "event: reload"),
        "then a changed page"
    );
}

#[test]
fn a_reconnecting_page_receives_the_events_it_missed() {
    let fixture = Fixture::new();
    let server = Server::start(&fixture, 0);
    let page = server.request("GET /lock/ HTTP/1.1\r\nHost: localhost");
    let (_, rest) = page.split_once("data-known=\"").expect("a number");
    let last_event_id = rest.split('"').next().expect("its end");

    let source = fixture.book().join("src/welcome.md");
    fs::write(&source, "# Welcome\n\nAnother text.\n").expect("a file");
    // The first connection waits for the event, so the second one is sure to start after it.
    for when in ["while it listens", "later"] {
        let head = format!("GET /.lab/events/{last_event_id} HTTP/1.1\r\nHost: localhost");
        let lines = BufReader::new(server.send(&head)).lines();
        let mut lines = lines.map_while(Result::ok).take(40);
        assert!(lines.any(|line| line == "event: reload"), "{when}");
    }
}

#[test]
fn the_server_exits_when_stdin_is_closed() {
    let fixture = Fixture::new();
    let mut server = Server::start(&fixture, 0);
    let stream = server.send("GET /.lab/events HTTP/1.1\r\nHost: localhost");
    let mut lines = BufReader::new(stream).lines().map_while(Result::ok);
    assert!(lines.any(|line| line == ": alive"));

    drop(server.child.stdin.take());
    // A server that's still running would keep sending heartbeats.
    assert_eq!(lines.filter(|line| line == ": alive").take(2).count(), 0);
}

#[cfg(unix)]
#[test]
fn a_hint_request_runs_cargo_lab_in_the_workbook() {
    use std::os::unix::fs::PermissionsExt;
    let fixture = Fixture::new();
    let runner = fixture.root().join("runner");
    fs::write(
        &runner,
        "#!/bin/sh\nprintf '{\"text\":\"%s\"}' \"$PWD: $*\"\n",
    )
    .expect("a file");
    fs::set_permissions(&runner, fs::Permissions::from_mode(0o755)).expect("a mode");
    let root = fs::canonicalize(fixture.root()).expect("it is there");

    let server = Server::start(&fixture, 0);
    let body = "{\"lab\":\"lock\",\"stage\":3}";
    let response = server.request(&format!(
        "POST /.lab/hint HTTP/1.1\r\nHost: localhost\r\nOrigin: \
         http://localhost\r\nContent-Length: {}\r\n\r\n{body}",
        body.len()
    ));
    let expected = format!("{}: hint lock 3 --format json", root.display());
    assert!(response.contains(&expected), "{response}");
}

#[cfg(unix)]
#[test]
fn diagram_queries_go_to_one_process_per_lab() {
    use std::os::unix::fs::PermissionsExt;
    let fixture = Fixture::new();
    let script = "#!/bin/sh\nn=0\nwhile read -r line; do n=$((n + 1)); echo \"$* $n $line\"; done";
    let scenes = ["tests/graded/lock/live.rs", "tests/graded/raft/live.rs"];
    for file in ["runner", "solutions/lock/Cargo.toml", scenes[0], scenes[1]] {
        let file = fixture.root().join(file);
        fs::create_dir_all(file.parent().expect("it has one")).expect("a folder");
        fs::write(&file, script).expect("a file");
        fs::set_permissions(&file, fs::Permissions::from_mode(0o755)).expect("a mode");
    }

    let server = Server::start(&fixture, 0);
    let list = server.request("GET /assets/live/engines.json HTTP/1.1\r\nHost: localhost");
    let expected = concat!(
        r#"{"lock":{"server":"/.lab/live/lock","yours":"/.lab/yours/lock"},"#,
        r#""raft":{"yours":"/.lab/yours/raft"}}"#
    );
    assert!(list.ends_with(expected), "{list}");

    fs::create_dir_all(fixture.root().join("tests/exercises/toys")).expect("a folder");
    let same_origin = "Host: localhost\r\nOrigin: http://localhost";
    for (lab, headers, expected) in [
        ("toys", same_origin, "live toys 1 {}"),
        ("lock", same_origin, "live lock 1 {}"),
        (
            "lock",
            "Host: localhost\r\nOrigin: http://book.example",
            " 403 ",
        ),
        (
            "lock",
            "Host: book.example\r\nOrigin: http://book.example",
            " 421 ",
        ),
        ("lock", same_origin, "live lock 2 {}"),
        ("raft", same_origin, "no reference solution for raft"),
    ] {
        let head = format!("POST /.lab/live/{lab} HTTP/1.1\r\n{headers}\r\nContent-Length: 3");
        let response = server.request(&format!("{head}\r\n\r\n{{\n}}"));
        assert!(response.contains(expected), "{response}");
    }
}

#[test]
fn the_preview_image_gets_the_address_of_the_site() {
    let fixture = Fixture::new();
    let config = fixture.book().join("book.toml");
    let out = fixture.root().join("out");
    let with_site = "[output.html]\nsite-url = \"https://book.example/spring/\"";
    let text = fs::read_to_string(&config).expect("a file");
    fs::write(&config, text.replace("[output.html]", with_site)).expect("a file");

    render::build(&fixture.book(), &out).expect("it builds");
    let page = fs::read_to_string(out.join("lock/1-figures.html")).expect("a page");
    assert!(page.contains("content=\"https://book.example/spring/assets/preview.png\""));
}
