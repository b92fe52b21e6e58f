//! The cache server: its answers, compared with a real memcached's, its connections and its threads.

// These measure real time; the cores may not.
#![allow(clippy::disallowed_types, clippy::disallowed_methods)]

mod client;
mod codec;
mod connections;
mod threads;
mod transcript;
