//! The servers' own tests: the protocol's bytes, then the servers as they are used.

mod bank;
mod client;
mod library;
mod locks;
mod program;
#[path = "../../transcript.rs"]
#[allow(dead_code)] // the recorder uses the rest
mod steps;
mod transcript;
mod wire;
