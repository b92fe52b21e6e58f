//! The etcd server's own tests.

mod backup;
mod checkers;
mod elections;
mod lease_reads;
mod leases;
mod overload;
mod stages;
mod store;
mod swarm;
