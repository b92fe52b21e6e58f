//! A shop's requests over HTTP: `PUT /shop/KEY`, with a [`Request`] as JSON. The response is a [`Reply`].
//!
//! `balance` hashes the path, so the key chooses the process. `PUT` is idempotent, so `balance` repeats a request at the other
//! process when the first one does not answer. So an earlier try may have had an effect, even if the answer is `Busy`.

use hash_ring_server::client::Client as Http;
use serde::{Deserialize, Serialize};
use services::shop::{Answer, Request, is_id, to_json};
use std::fmt;
use std::time::Duration;

/// The route of the shop's process.
pub const ROUTE: &str = "/shop/{key}";

/// The time that `balance` gives one process, in seconds. It is above `ANSWER_WITHIN`.
pub const TRY_SECONDS: u64 = 4;

/// The time for a try at each of the two processes.
const TIMEOUT: Duration = Duration::from_secs(2 * TRY_SECONDS + 1);

/// The response of a process.
#[derive(Serialize, Deserialize)]
pub struct Reply {
    /// The process's name.
    pub shop: String,
    /// The error is the message of a panic.
    pub answer: Result<Answer, String>,
}

/// Why a buyer has no answer. The request may have had an effect.
#[derive(Debug)]
pub enum NoAnswer {
    /// The shop's code has panicked, for example at a `todo!()`.
    Panicked(String),
    /// No process has answered.
    Lost(String),
}

impl fmt::Display for NoAnswer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (NoAnswer::Panicked(why) | NoAnswer::Lost(why)) = self;
        f.write_str(why)
    }
}

/// A buyer's way to the shop. Each request has a connection of its own.
#[derive(Clone)]
pub struct Client(String);

impl Client {
    /// For `balance`, or one process, at `HOST:PORT`.
    pub fn new(address: &str) -> Client {
        Client(address.into())
    }

    /// Sends the request once. Returns the answer, and the name of the process that gave it.
    pub async fn ask(&self, request: &Request) -> Result<(Answer, String), NoAnswer> {
        let key = match request {
            Request::Seats { show } | Request::List { show } => Some(show.as_str()),
            _ => request.order(),
        };
        let path = format!("/shop/{}", key.filter(|key| is_id(key)).unwrap_or("-"));
        let mut http = Http::new(&self.0);
        let told = tokio::time::timeout(TIMEOUT, http.ask("PUT", &path, to_json(request))).await;
        let told = told.map_err(|_| NoAnswer::Lost(format!("no answer within {TIMEOUT:?}")))?;
        let told = told.map_err(|why| NoAnswer::Lost(why.to_string()))?;
        match serde_json::from_slice::<Reply>(&told.body) {
            Ok(Reply { shop, answer }) => Ok((answer.map_err(NoAnswer::Panicked)?, shop)),
            Err(_) => Err(NoAnswer::Lost(told.text().trim().into())),
        }
    }
}
