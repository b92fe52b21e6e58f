//! `lock-server` puts the lock lab's [`LockServer`](dist_lock::LockServer) behind Redis's protocol.
//!
//! | file | contents |
//! |---|---|
//! | `wire.rs` | decoding commands and encoding replies |
//! | `resp.rs` | the node that runs the commands, without any sockets |
//! | `script.rs` | Lua scripts |
//! | `net.rs` | client connections |
//! | `main.rs` | the command line |
//!
//! `main.rs` declares the same modules, and three packages compile it. This one and the solution's
//! use the reference solution, while the lab's uses the learner's code. These modules can therefore
//! only use the public interface of `dist_lock`.

#[cfg(feature = "server")]
pub mod net;
#[cfg(feature = "server")]
pub mod resp;
#[cfg(feature = "server")]
mod script;
pub mod wire;
