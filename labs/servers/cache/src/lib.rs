//! A server that puts the cache lab's [`Store`](cache::Store) behind memcached's text protocol.
//!
//! We provide everything here. Decoding requests is one of the lab's tasks, so that code is in
//! `cache::wire`.
//!
//! | file | contents |
//! |---|---|
//! | `serve.rs`, `serve/meta.rs` | [`serve()`] executes a request and writes its response |
//! | `shared.rs` | [`SharedStore`] lets several threads use the cache |
//! | `net.rs` | [`net::run`] accepts and serves connections |
//! | `main.rs` | the command line |
//!
//! `main.rs` declares the same modules, and is compiled three times: in this package and the
//! solution's against the reference solution, and in the lab's package against the learner's code.
//! That's why the server may only use the public interface of `cache`.

pub mod net;
mod serve;
mod shared;

pub use serve::{Shelf, Then, serve};
pub use shared::SharedStore;

// `cargo jobs threads` tests the shared store with shuttle, whose locks let it try many thread
// interleavings.
#[cfg(feature = "shuttle")]
use shuttle::sync;
#[cfg(not(feature = "shuttle"))]
use std::sync;
