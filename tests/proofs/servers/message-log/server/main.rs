//! The broker behind Kafka's protocol, over connections in memory.

mod batches;
mod bounds;
mod client;
mod cluster;
mod consumers;
mod controller;
mod frames;
mod groups;
mod lost;
#[cfg(target_os = "linux")]
#[path = "../../memory.rs"]
mod memory;
mod metadata;
mod neighbors;
mod producers;
mod program;
mod records;
mod refusals;
mod registrations;
mod replicas;
mod requests;
mod restarts;
mod retention;
mod storage;
mod topics;
mod upgrade;
#[path = "../../workbook.rs"]
mod workbook;
