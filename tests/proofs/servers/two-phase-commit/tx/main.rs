//! `tx-server` over two databases: PostgreSQL where it is installed, and `bank-server`.

mod client;
mod databases;
mod extended;
mod guarantees;
mod kills;
mod postgresql;
mod program;
mod proxy;
mod routes;
mod statements;
mod transfers;
