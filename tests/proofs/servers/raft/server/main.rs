//! The etcd server's own tests.

mod backup;
mod checkers;
mod elections;
mod leases;
mod overload;
mod stages;
mod store;
mod swarm;
