//! Consul's HTTP API on top of the lab's registry, without the sockets.
//!
//! [`ConsulNode`] wraps the [`Catalog`](hash_ring::Catalog) through `cx.scope`, and adds what only
//! Consul has: the names and outputs of checks, and a key-value store whose keys are released when
//! their session ends. As in Consul, the catalog and the store share one sequence of change
//! indexes.
//!
//! It's simpler than Consul in a few ways:
//!
//! - One server is both the agent and the registry, so a request to the agent takes effect
//!   immediately. After a restart, instances and checks have to register again.
//! - Checks have a TTL. The server never calls an instance itself.
//! - Writing the same value again, or a new output for a check that's still passing, doesn't
//!   advance an index or wake a query. In Consul, it advances the index.
//!
//! | file in `consul/` | contents |
//! |---|---|
//! | `decode.rs`, `query.rs`, `fields.rs`, `duration.rs` | parsing HTTP into a [`Request`] |
//! | `request.rs`, `answer.rs`, `refused.rs` | the types of requests, responses and errors |
//! | `filter.rs` | the `filter` parameter |
//! | `encode.rs` | turning a [`Reply`] into a status, JSON and an index |
//! | `kv.rs` | [`Kv`], the key-value store |
//! | `journal.rs` | saving keys and sessions, and recovering them |
//! | `node.rs` | [`ConsulNode`] |
//! | `services.rs`, `checks.rs`, `sessions.rs`, `keys.rs` | the node's request handlers |
//! | `offers.rs` | the list of services |
//! | `waits.rs` | the clients' blocking queries |
//! | `watches.rs` | our blocking queries in the catalog, one per watched service |
//!
//! Architecture invariant: nothing here uses a socket. Time and randomness come from `cx`.

mod answer;
mod checks;
mod decode;
mod duration;
mod encode;
mod fields;
mod filter;
mod journal;
mod keys;
mod kv;
mod node;
mod offers;
mod query;
mod refused;
mod request;
mod services;
mod sessions;
mod waits;
mod watches;

pub use answer::{Answer, CheckState, Checked, Instance, Reply, SessionState};
pub use decode::{MAX_BODY, MAX_NAME, MAX_VALUE, decode, decode_without_waiting, longest_body};
pub use duration::parse as parse_duration;
pub use encode::{DATACENTER, Encoded, Identity, encode};
pub use fields::Fields;
pub use filter::Filter;
pub use journal::JOURNAL_FILE;
pub use kv::{Kv, KvEntry, KvLimits, KvRange, Put};
pub use node::{ConsulConfig, ConsulNode, ConsulView, Timer};
pub use refused::Refused;
pub use request::{
    Behavior, Blocking, CheckKind, CheckSpec, KvRead, KvWhen, OfAgent, Registration, Request,
    SessionChecks, SessionSpec, Status,
};
