//! A tiny HTTP server that stands in for the book until it's built. Its page shows the build's
//! progress and the Markdown of the current chapter.
//!
//! `lab` serves it while it builds `lab-learn`, which then serves it while it builds the book. The
//! page polls for progress every second, and reloads if the learner has moved to another stage.
//! Once the book's real server responds, the page opens the chapter there.

use crate::html::escape;
use crate::position::{self, Position};
use std::fs;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::Duration;

/// The first port that the book tries.
pub const PORT: u16 = 4173;

/// The environment variable in which `lab` tells `lab-learn` which URL it has already opened in a
/// browser.
pub const OPENED: &str = "LAB_BOOK_OPENED";

/// How many more ports we try if the first one is in use.
const MAX_EXTRA_PORTS: u16 = 50;

const MAX_REQUEST_BYTES: u64 = 64 << 10;

/// A handle to the running server. Dropping it stops the server and frees the port.
pub struct WaitingPage {
    port: u16,
    shared: Arc<Shared>,
    thread: Option<JoinHandle<()>>,
}

struct Shared {
    root: PathBuf,
    progress: Mutex<String>,
    is_stopped: AtomicBool,
}

impl WaitingPage {
    /// Listens on the first free port, starting at `first_port` or [`PORT`]. Returns `None` if
    /// there isn't one, and leaves it to the book's server to report that.
    pub fn start(root: &Path, first_port: Option<u16>) -> Option<WaitingPage> {
        let first_port = first_port.unwrap_or(PORT);
        let mut ports = first_port..=first_port.saturating_add(MAX_EXTRA_PORTS);
        let listener =
            ports.find_map(|port| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).ok())?;
        let port = listener.local_addr().ok()?.port();

        let shared = Arc::new(Shared {
            root: root.to_path_buf(),
            progress: Mutex::new("Starting the build".into()),
            is_stopped: AtomicBool::new(false),
        });
        let server = Arc::clone(&shared);
        let thread = thread::spawn(move || {
            let streams = listener
                .incoming()
                .take_while(|_| !server.is_stopped.load(Ordering::SeqCst));
            for stream in streams.flatten() {
                let server = Arc::clone(&server);
                // Browsers open idle connections, which would block a single thread.
                let _ = thread::Builder::new().spawn(move || server.respond(&stream));
            }
        });

        Some(WaitingPage {
            port,
            shared,
            thread: Some(thread),
        })
    }

    pub fn port(&self) -> u16 {
        self.port
    }

    pub fn address(&self) -> String {
        format!("http://127.0.0.1:{}/", self.port)
    }

    /// Sets the status line above the chapter.
    pub fn set_progress(&self, text: &str) {
        *self
            .shared
            .progress
            .lock()
            .unwrap_or_else(PoisonError::into_inner) = text.to_string();
    }
}

impl Drop for WaitingPage {
    fn drop(&mut self) {
        self.shared.is_stopped.store(true, Ordering::SeqCst);
        // The thread is blocked in `accept`, so it takes a connection to wake it up.
        if TcpStream::connect((Ipv4Addr::LOCALHOST, self.port)).is_ok()
            && let Some(thread) = self.thread.take()
        {
            let _ = thread.join();
        }
    }
}

impl Shared {
    fn respond(&self, mut stream: &TcpStream) -> io::Result<()> {
        stream.set_read_timeout(Some(Duration::from_secs(10)))?;
        let head: Vec<String> = BufReader::new(stream.take(MAX_REQUEST_BYTES))
            .lines()
            .map_while(Result::ok)
            .take_while(|line| !line.is_empty())
            .collect();
        let Some(request) = head.first() else {
            return Ok(());
        };

        let progress = self
            .progress
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone();
        let (status, subtype, body) = if !head.iter().any(|line| is_local_host(line)) {
            (
                "403 Forbidden",
                "plain",
                "open this page at 127.0.0.1 or localhost".into(),
            )
        } else if request.starts_with("GET /.lab/building ") {
            let chapter = path_in_book(Position::current(&self.root).as_ref());
            ("200 OK", "plain", format!("{chapter}\n{progress}"))
        } else {
            ("200 OK", "html", render_page(&self.root, &progress))
        };

        let length = body.len();
        let headers = format!(
            "Content-Type: text/{subtype}; charset=utf-8\r\nContent-Length: {length}\r\n\
             Cache-Control: no-store\r\nConnection: close"
        );
        stream.write_all(format!("HTTP/1.1 {status}\r\n{headers}\r\n\r\n{body}").as_bytes())
    }
}

/// Returns true if `line` is a `Host` header for this machine. We check that because another site
/// could point its own name at 127.0.0.1.
fn is_local_host(line: &str) -> bool {
    let line = line.to_ascii_lowercase();
    let host = line
        .strip_prefix("host:")
        .and_then(|host| host.trim().split(':').next());
    matches!(host, Some("127.0.0.1" | "localhost"))
}

fn path_in_book(position: Option<&Position>) -> String {
    position.map_or("/index.html".into(), |position| {
        format!("/{}.html", position.page)
    })
}

fn render_page(root: &Path, progress: &str) -> String {
    let position = Position::current(root);
    let chapter = position
        .as_ref()
        .map_or("README.md".into(), Position::chapter);
    let in_book = path_in_book(position.as_ref());

    // On the short course, the learner has to meet the bug before the chapter explains it.
    let (advice, text) = if position::is_on_short_course(root) {
        (
            "watch the terminal. Once it shows your step, press i there to read your task".into(),
            String::new(),
        )
    } else {
        let text = fs::read_to_string(root.join(&chapter)).unwrap_or_default();
        (format!("here's the text of {chapter}"), text)
    };

    format!(
        include_str!("waiting_page.html"),
        progress = escape(progress),
        advice = escape(&advice),
        in_book = escape(&in_book),
        text = escape(&text)
    )
}
