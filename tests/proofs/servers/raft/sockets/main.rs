//! The server on real sockets: whole clusters in this process, and clients of the generated code.
//! No test waits for a time to pass; each waits for what it looks for.

mod bounds;
mod cluster;
mod copies;
#[cfg(target_os = "linux")]
mod fan_out;
mod folders;
mod formats;
mod locks;
mod lost;
mod members;
#[cfg(target_os = "linux")]
#[path = "../../memory.rs"]
mod memory;
mod observers;
mod restore;
mod stages;
mod stop;
mod strangers;
mod transcript;
mod watches;
