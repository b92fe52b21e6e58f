//! A distributed cache: a server that stores copies of database rows, and the clients that use it.
//! It's modeled on memcached.
//!
//! **Idea.** A cache holds copies that it's allowed to forget at any time, which is what makes it
//! fast. The hard part is forgetting them soon enough, because once someone writes a row to the
//! database, the old copy is wrong.
//!
//! **Trade-offs.** A cache doesn't promise that you'll always get the newest value, and it isn't
//! durable. An application that uses a cache has to be correct without it, too.
//!
//! **Where to look.**
//!
//! | file | stage | what it contains |
//! |---|---|---|
//! | `key.rs` | 1 | [`Key`]: the name of an item |
//! | `wire.rs`, `wire/text.rs` | 1 | [`wire::Decoder`]: turns a stream of bytes into requests |
//! | `clock.rs` | 2 | [`expiry`]: works out when an item expires |
//! | `store.rs` | 2 | [`Store`]: executes a cache server's commands |
//! | `item.rs` | | provided: the arguments and results of a store's methods |
//! | `store/items.rs` | 3 | [`Items`]: holds all the items, within a memory limit |
//! | `store/{index,memory,record}.rs` | | provided: how items are found, and where their bytes are kept |
//! | `eviction/queue.rs` | 3 | [`Queue`]: a doubly linked list of slots |
//! | `eviction/{lru,sieve,s3_fifo}.rs` | 3 | [`Lru`], [`Sieve`], [`S3Fifo`]: choose which item to evict |
//! | `eviction.rs`, `eviction/{fifo,second_chance,ghost,slot}.rs` | | provided: the [`Eviction`] trait, two simple policies, and building blocks for the others |
//! | `lease.rs` | 4 | [`Leases`]: decides who may fill in a missing value |
//! | `frontend.rs` | 4 | [`Frontend`]: reads rows through the cache and writes them to the database |
//! | `single_flight.rs` | 4 | [`read_through`]: the same read as async code; [`SingleFlight`]: lets many tasks share one load |
//! | `cluster/log.rs`, `cluster/follower.rs` | 5 | [`CommitLog`]: the database's log; [`Follower`]: a cache server that follows that log |
//! | `cluster/client.rs` | 5 | [`Client`]: uses several cache servers |
//! | `flight.rs` | | provided: [`Flights`], which decides which reader fetches and which readers wait |
//! | `message.rs`, `view.rs` | | provided: the messages that nodes exchange, and the state that they show to tests |
//! | `server_node.rs`, `database.rs`, `cast.rs` | | provided: a cache server and a database for simulations, and [`Cast`], a node that can play any of the roles |
//!
//! The server that speaks memcached's protocol is in `labs/servers/cache`. It's a wrapper around
//! [`Store`].
//!
//! Architecture invariant: none of these files uses a clock, a thread, or a socket. Only
//! `single_flight.rs` is async.

mod cast;
mod clock;
mod cluster;
mod database;
mod eviction;
mod flight;
mod frontend;
mod item;
mod key;
mod lease;
mod message;
mod server_node;
mod single_flight;
mod store;
mod view;
pub mod wire;

pub use cast::{Cast, CastConfig};
pub use clock::{Clock, Expiry, RELATIVE_MAX, Tick, expiry};
pub use cluster::{
    Client, ClientConfig, CommitLog, Follower, FollowerConfig, LogConfig, Page, Pool, Position,
};
pub use database::{Database, DatabaseConfig};
pub use eviction::{
    BySlot, Eviction, Fifo, Ghost, Link, Links, Lru, PolicyKind, Queue, S3Fifo, SecondChance,
    Sieve, Slot, SlotSet,
};
pub use flight::{FlightId, Flights};
pub use frontend::{Frontend, FrontendConfig, Progress, Write};
pub use item::{CasUnique, Counted, Delta, Item, Marks, Mode, Stats, Stored};
pub use key::{KEY_MAX, Key, KeyError};
pub use lease::{Entry, LeaseConfig, Leases, Look, Token};
pub use message::{CacheReply, CacheRequest, Msg, Op, RequestId, Ret, RowRequest, Timer, Version};
pub use server_node::CacheServer;
pub use single_flight::{FlightError, LeaseCache, SingleFlight, read_through};
pub use store::{Items, Notes, Store, StoreConfig};
pub use view::{ClientView, CopyView, DatabaseView, FollowerView, FrontendView, ServerView, View};

// Labs from the first release need this crate. Without this line, cargo would call it unused.
use itoa as _;
