//! `ring-server` on sockets. No test sleeps: each waits for the event that it checks.

mod chunks;
mod gateway;
mod limits;
mod properties;
mod proxy;
mod recorded;
mod refusing;
mod restart;
mod sessions;
mod support;
mod time;
mod transcript;
mod waiting;
#[path = "../../workbook.rs"]
mod workbook;
