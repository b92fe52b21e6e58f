//! A small HTTP server for one reader on one machine.
//!
//! It serves the built book, and rebuilds it when a page changes. It uses server-sent events to
//! tell open pages about a rebuild, new test results or a new trace to replay.
//!
//! The server only listens on the loopback interface. It also rejects any request with a foreign
//! `Host`, so that another site can't read it by pointing a domain name at this machine. A `POST`
//! must come from one of our own pages.

mod answer;
mod engines;
mod explore;
mod frame;
mod live;
mod replay;
mod runner;
mod watch;

use lab_replay::http;
use lab_replay::page::ReplayPage;
use std::io;
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, RwLock};
use std::thread;
use std::time::Duration;

use crate::render;
use live::Live;

/// What to serve, and where.
pub struct Options {
    /// The directory that contains `book.toml`.
    pub book: PathBuf,
    /// Where the built book goes.
    pub out: PathBuf,
    /// The first port to try, or 0 for any free port.
    pub port: u16,
    /// The test results that `cargo lab` writes. Defaults to `.lab/results.json` in the workbook.
    pub results: Option<PathBuf>,
    /// The trace for the replay page. Defaults to `.lab/traces/last.json` in the workbook.
    pub trace: Option<PathBuf>,
}

/// The state that the server's threads share. The paths come from [`Options`].
struct Site {
    book: PathBuf,
    out: PathBuf,
    /// The workbook's directory, in which we run `cargo lab`.
    root: PathBuf,
    results: PathBuf,
    trace: PathBuf,
    live: Live,
    engines: engines::Engines,
    replay_page: ReplayPage,
    /// Held for writing while mdBook empties and refills `out`, and for reading while we serve a
    /// file from it.
    out_lock: RwLock<()>,
}

impl Site {
    fn new(options: Options) -> Site {
        let root = options.book.parent().map(PathBuf::from).unwrap_or_default();
        Site {
            results: options
                .results
                .unwrap_or_else(|| root.join(".lab/results.json")),
            trace: options
                .trace
                .unwrap_or_else(|| root.join(".lab/traces/last.json")),
            book: options.book,
            out: options.out,
            root,
            live: Live::default(),
            engines: engines::Engines::default(),
            replay_page: ReplayPage::default(),
            out_lock: RwLock::new(()),
        }
    }
}

/// Each connection has its own thread. A browser opens up to six per host.
const MAX_CONNECTIONS: usize = 128;
/// How many of the following ports to try if the first one is in use.
const MAX_EXTRA_PORTS: u16 = 50;

/// If this variable is set, the server exits when its stdin is closed.
const EXIT_ON_EOF_VAR: &str = "LAB_ENDS_WITH_INPUT";

/// `cargo lab` sets this variable if it's serving a waiting page on our port. It releases the port
/// when we print "rendered".
const HOLDS_PORT_VAR: &str = "LAB_HOLDS_PORT";

/// Builds the book and serves it until the process ends.
pub fn serve(options: Options) -> Result<(), String> {
    if std::env::var_os(EXIT_ON_EOF_VAR).is_some() {
        thread::spawn(|| {
            let _ = io::copy(&mut io::stdin(), &mut io::sink());
            std::process::exit(0);
        });
    }

    let first_port = options.port;
    let site = Arc::new(Site::new(options));
    let initial_stamp = watch::book_stamp(&site.book);
    if let Err(problem) = render::build(&site.book, &site.out) {
        // A book with a broken page, or one from an earlier build, is better than none.
        if !site.out.join("index.html").is_file() {
            return Err(problem);
        }
        eprintln!("lab-book: {problem}");
        site.live.publish("problem", &problem);
    }

    let listener = if std::env::var_os(HOLDS_PORT_VAR).is_some()
        && let Some(listener) = take_over_port(first_port)
    {
        listener
    } else {
        bind(first_port)?
    };
    let port = listener
        .local_addr()
        .map_err(|error| error.to_string())?
        .port();
    println!("book http://127.0.0.1:{port}/");

    let watched = Arc::clone(&site);
    thread::spawn(move || watch::watch(&watched, initial_stamp));
    accept_loop(&listener, &site);
    Ok(())
}

/// Asks `cargo lab` to release `port`, and waits up to two seconds for it.
fn take_over_port(port: u16) -> Option<TcpListener> {
    println!("rendered");
    (0..200).find_map(|_| {
        TcpListener::bind((Ipv4Addr::LOCALHOST, port))
            .inspect_err(|_| thread::sleep(Duration::from_millis(10)))
            .ok()
    })
}

/// Listens on the first free port from `first` onward. Port 0 lets the OS choose.
fn bind(first: u16) -> Result<TcpListener, String> {
    let last = if first == 0 {
        0
    } else {
        first.saturating_add(MAX_EXTRA_PORTS)
    };
    for port in first..=last {
        match TcpListener::bind((Ipv4Addr::LOCALHOST, port)) {
            Ok(listener) => return Ok(listener),
            Err(error) if error.kind() == io::ErrorKind::AddrInUse => {}
            Err(error) => return Err(describe_bind_error(port, &error)),
        }
    }
    Err(format!(
        "ports {first} to {last} are all in use: choose another with --port"
    ))
}

fn describe_bind_error(port: u16, error: &io::Error) -> String {
    match error.kind() {
        // This can happen in a container, and a different port wouldn't help.
        io::ErrorKind::AddrNotAvailable => format!(
            "this machine doesn't have the address 127.0.0.1 ({error}): run `ip link set lo up`"
        ),
        _ => format!("port {port}: {error}; choose another with --port"),
    }
}

fn accept_loop(listener: &TcpListener, site: &Arc<Site>) {
    let connections = Arc::new(AtomicUsize::new(0));
    for stream in listener.incoming().flatten() {
        if connections.fetch_add(1, Ordering::SeqCst) >= MAX_CONNECTIONS {
            connections.fetch_sub(1, Ordering::SeqCst);
            http::Response::text(503, "too many connections: close some of the book's tabs")
                .write(&stream);
            continue;
        }

        let site = Arc::clone(site);
        let counter = Arc::clone(&connections);
        let spawned = thread::Builder::new().spawn(move || {
            handle_connection(&stream, &site);
            counter.fetch_sub(1, Ordering::SeqCst);
        });
        if spawned.is_err() {
            connections.fetch_sub(1, Ordering::SeqCst);
        }
    }
}

/// Serves a single request. Local connections are cheap, so keep-alive would only tie up a thread.
fn handle_connection(stream: &TcpStream, site: &Site) {
    match http::Request::read(stream) {
        Ok(Some(request))
            if request.path.starts_with("/.lab/events") && request.has_local_host() =>
        {
            live::stream(stream, site, &request.path)
        }
        Ok(Some(request)) => answer::respond(&request, site).write(stream),
        Ok(None) => {}
        Err(rejection) => rejection.write(stream),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_port_is_advised_only_where_it_helps() {
        let describe = |kind: io::ErrorKind| describe_bind_error(80, &kind.into());
        assert!(describe(io::ErrorKind::PermissionDenied).contains("--port"));
        let missing = describe(io::ErrorKind::AddrNotAvailable);
        assert!(
            missing.contains("lo up") && !missing.contains("--port"),
            "{missing}"
        );
    }
}
