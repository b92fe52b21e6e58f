//! The protobuf messages and service traits. They're generated from `proto/*.proto` and committed,
//! so building doesn't need `protoc`. To regenerate them, run
//! `cargo run -p real -- raft proto --write`.
#![allow(missing_docs, rustdoc::all, clippy::all, clippy::too_many_lines)]

#[macro_use]
pub mod rpc;

/// Keys and events.
pub mod mvccpb {
    include!("pb/mvccpb.in");
}

/// The services of etcd's v3 API.
pub mod etcdserverpb {
    include!("pb/etcdserverpb.in");
}

/// The service that acquires locks on a client's behalf.
pub mod v3lockpb {
    include!("pb/v3lockpb.in");
}

/// The service that runs elections on a client's behalf.
pub mod v3electionpb {
    include!("pb/v3electionpb.in");
}
