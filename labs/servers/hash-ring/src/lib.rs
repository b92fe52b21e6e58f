//! The hash-ring lab's two programs. `ring-server` puts the lab's [`Catalog`](hash_ring::Catalog)
//! behind Consul's HTTP API, and `balance` is a reverse proxy that carries out the decisions of the
//! lab's [`Balancer`](hash_ring::Balancer).
//!
//! | file | contents |
//! |---|---|
//! | `consul.rs` | the node that handles Consul's requests, without any sockets |
//! | `net.rs` | the registry's HTTP server |
//! | `client.rs` | an HTTP client for a registry |
//! | `proxy.rs` | the reverse proxy |
//! | `patient.rs` | a write timeout for connections |
//! | `watch.rs` | `balance --watch` |
//! | `main.rs`, `balance.rs` | the command lines of `ring-server` and `balance` |
//!
//! The programs declare these same modules, and two packages compile them: the solution's with the
//! reference solution, and the lab's with the learner's code. The modules can therefore only use
//! the public interface of `hash_ring`.

pub mod client;
pub mod consul;
pub mod net;
mod patient;
pub mod proxy;
pub mod watch;
