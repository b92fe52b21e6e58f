//! A page that controls processes on this machine: its port, its guard, its processes, and the scripts and styles that all such pages share.

mod guard;
#[cfg(unix)]
pub mod supervised;

pub use guard::local_only;

use axum::http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::routing::get;
use axum::{Router, middleware};
use lab_base::browser;
use std::io;
use std::net::TcpListener;

/// The path and the content of a page's file.
pub type File = (&'static str, &'static str);

const SHARED: [File; 5] = [
    ("/panel/cards.js", include_str!("page/cards.js")),
    ("/panel/dom.js", include_str!("page/dom.js")),
    ("/panel/server.js", include_str!("page/server.js")),
    ("/panel/style.css", include_str!("page/style.css")),
    ("/panel/watch.js", include_str!("page/watch.js")),
];
/// The page runs only its own scripts, and no other page can put it into a frame.
const POLICY: &str = "default-src 'self'; img-src data:; frame-ancestors 'none'";

/// Adds the page's own files and the shared ones to its routes, and guards all of them.
pub fn with_files(mut routes: Router, files: &[File]) -> Router {
    for &(path, content) in files.iter().chain(&SHARED) {
        let kind = match path.rsplit('.').next() {
            Some("js") => "javascript",
            Some("css") => "css",
            _ => "html",
        };
        let headers = [
            (CONTENT_TYPE, format!("text/{kind}; charset=utf-8")),
            (CONTENT_SECURITY_POLICY, POLICY.into()),
            (CACHE_CONTROL, "no-store".into()),
        ];
        routes = routes.route(path, get((headers, content)));
    }
    routes.layer(middleware::from_fn(local_only))
}

/// Takes the first free port of twenty, on loopback. The port 0 is any free port.
pub fn listen(first: u16) -> io::Result<TcpListener> {
    let last = first.saturating_add(19);
    let listener = (first..=last)
        .find_map(|port| TcpListener::bind(("127.0.0.1", port)).ok())
        .ok_or_else(|| {
            io::Error::other(format!(
                "no port from {first} to {last} is available for the page: choose another with --port"
            ))
        })?;
    listener.set_nonblocking(true)?;
    Ok(listener)
}

/// Prints the page's address, and opens it in the browser if `open` is set.
pub fn announce(name: &str, listener: &TcpListener, open: bool) -> io::Result<()> {
    let address = format!("http://{}/", listener.local_addr()?);
    let beside = match open && browser::open(&address) {
        true => "opened",
        false => "open it in a browser",
    };
    println!("  {name:<9} {address}   ({beside})\nCtrl-C stops all processes.");
    Ok(())
}
