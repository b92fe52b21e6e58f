//! `tx-server` over two databases: PostgreSQL where it is installed, and `bank-server`.

mod client;
mod databases;
mod extended;
mod guarantees;
mod kills;
#[cfg(target_os = "linux")]
mod limits;
#[cfg(target_os = "linux")]
#[path = "../../memory.rs"]
mod memory;
mod postgresql;
mod program;
mod proxy;
mod routes;
mod statements;
mod transfers;
#[path = "../../workbook.rs"]
mod workbook;
