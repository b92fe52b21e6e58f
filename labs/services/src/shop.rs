//! The shop as its surroundings see it: how a process is started, what buyers ask, and the formats that others read.
//!
//! The simulator, `cargo lab shop` and `cargo lab real capstone` all run a shop in the same way:
//!
//! 1. They open the [`accounts`].
//! 2. For each process they call a [`Start`] function, within a tokio runtime, and spawn [`Shop::work`].
//! 3. They spawn [`Shop::answer`] for each request. A buyer can send any request to any process.
//! 4. Before a planned stop, they call [`Shop::leave`]. A process can also crash or pause at any moment.

pub mod accounts;
mod config;
mod formats;
mod request;

pub use config::{
    ANSWER_WITHIN, Config, Features, HOLD, LEASE, LIST_AGE, REGISTRY_TTL, SERVICE, SETTLE, Show,
};
pub use formats::{REPORT_KEY, REPORT_LOCK, Report, from_json, to_json, try_from_json};
pub use request::{Answer, MAX_ID_BYTES, Order, Request, Seat, Ticket, is_id};

use crate::{Services, async_trait};
use std::sync::Arc;

/// One process of the shop.
#[async_trait]
pub trait Shop: Send + Sync {
    /// Answers one request within [`ANSWER_WITHIN`]. Many calls run at the same time.
    async fn answer(&self, request: Request) -> Answer;

    /// The background work that [`Config::features`] turns on. It runs until the process ends, or returns if there is none.
    async fn work(&self);

    /// Takes the process out of the registry, because it will stop soon. The process still answers requests.
    async fn leave(&self);
}

/// Creates a process of the shop. The capstone's crate has this function: `dist_shop::start`.
pub type Start = fn(Services, Config) -> Arc<dyn Shop>;
