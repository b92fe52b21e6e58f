//! The buyers. They remember each request and its answer, which is what the audit judges.

use super::adapters::{self, Addresses, Postgres};
use super::wire::{Client, NoAnswer};
use crate::locked::locked;
use services::promises::Exchange;
use services::shop::{Answer, Request, Show, accounts};
use services::{Account, Services};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};
use tokio::time::sleep;

/// The money with which a buyer's wallet is opened.
pub const DEPOSIT: u32 = 10_000;
/// How often a buyer asks while the answer is not final, and the pause before each repetition.
pub const TRIES: u32 = 5;
const PAUSE: Duration = Duration::from_millis(300);
/// The time limit of the buyers' and the audit's own calls of the services.
const TIMEOUT: Duration = Duration::from_secs(5);

/// An answer with the name of the process that gave it.
pub type Heard = Result<(Answer, String), NoAnswer>;

/// Why a reply is not the expected one, as a sentence for the page.
pub fn unexpected(reply: Heard) -> String {
    match reply {
        Ok((Answer::Unknown, shop)) => format!("{shop} answered “unknown”."),
        Ok((Answer::Busy, shop)) => format!("{shop} answered “busy”."),
        Ok((Answer::Invalid(why), _)) | Err(NoAnswer::Panicked(why)) => why,
        Ok((other, shop)) => format!("{shop} sent an unexpected response: {other:?}."),
        Err(NoAnswer::Lost(why)) => format!("No shop answered ({why})."),
    }
}

/// All buyers of one run. A clone shares their memory.
#[derive(Clone)]
pub struct Buyers {
    client: Client,
    started: Instant,
    memory: Arc<Mutex<Memory>>,
    pub shows: Arc<[Show]>,
    pub services: Services,
    pub ledger: Arc<Postgres>,
    /// The values that the audit has seen under the report's key. It holds the lock while it reads, so they are in order.
    pub reports: Arc<tokio::sync::Mutex<Vec<String>>>,
}

/// What the buyers have done.
#[derive(Clone, Default)]
pub struct Memory {
    pub exchanges: Vec<Exchange>,
    /// The money of each buyer whose accounts are open.
    pub deposits: BTreeMap<String, u32>,
    /// The message of the first panic that a request has caused.
    pub panic: Option<String>,
    /// The number of buyers who left a flash sale without ordering.
    pub left: usize,
}

/// The orders by their outcome, the buyers who never ordered, and how often the answer was `Busy`.
#[derive(Clone, Copy, Default, serde::Serialize)]
pub struct Tally {
    pub done: usize,
    pub failed: usize,
    pub open: usize,
    pub left: usize,
    pub busy: usize,
}

impl Buyers {
    /// Opens the shop's own accounts.
    pub async fn new(
        client: Client,
        addresses: &Addresses,
        shows: &[Show],
    ) -> Result<Buyers, String> {
        let buyers = Buyers {
            client,
            started: Instant::now(),
            memory: Arc::default(),
            shows: shows.into(),
            services: adapters::connect(addresses, TIMEOUT),
            ledger: Arc::new(adapters::ledger(addresses, TIMEOUT)),
            reports: Arc::default(),
        };
        buyers.open(&accounts::revenue(), 0).await?;
        let pool = accounts::point_pool();
        buyers.open(&pool, accounts::POINTS_IN_POOL).await?;
        Ok(buyers)
    }

    /// The time on the buyers' clock.
    pub fn now(&self) -> Duration {
        self.started.elapsed()
    }

    pub fn memory(&self) -> MutexGuard<'_, Memory> {
        locked(&self.memory)
    }

    /// Sends a request once.
    pub async fn ask(&self, request: &Request) -> Heard {
        let index = {
            let exchanges = &mut self.memory().exchanges;
            exchanges.push(Exchange {
                request: request.clone(),
                asked: self.now(),
                answer: None,
            });
            exchanges.len() - 1
        };
        let heard = self.client.ask(request).await;
        let mut memory = self.memory();
        match &heard {
            Ok((answer, _)) => memory.exchanges[index].answer = Some((self.now(), answer.clone())),
            Err(NoAnswer::Panicked(why)) => drop(memory.panic.get_or_insert(why.clone())),
            Err(NoAnswer::Lost(_)) => {}
        }
        heard
    }

    /// Sends an order until its answer is final, at most `tries` times. Returns the last answer.
    pub async fn order(&self, request: &Request, tries: u32) -> Heard {
        for _ in 1..tries {
            match self.ask(request).await {
                Ok((Answer::Unknown | Answer::Busy, _)) | Err(NoAnswer::Lost(_)) => {}
                heard => return heard,
            }
            sleep(PAUSE + self.services.jitter(PAUSE)).await;
        }
        self.ask(request).await
    }

    /// Opens a buyer's wallet with `deposit`, and the account for the points, unless the buyer has them.
    pub async fn enroll(&self, buyer: &str, deposit: u32) -> Result<(), String> {
        if !self.memory().deposits.contains_key(buyer) {
            self.open(&accounts::wallet(buyer), deposit).await?;
            self.open(&accounts::points(buyer), 0).await?;
            self.memory().deposits.insert(buyer.into(), deposit);
        }
        Ok(())
    }

    /// Opens an account, with retries. A retry is harmless, because it does not change an account that exists.
    async fn open(&self, account: &Account, balance: u32) -> Result<(), String> {
        for _ in 0..TRIES {
            if self.services.ledger.open(account, balance).await.is_ok() {
                return Ok(());
            }
            sleep(PAUSE).await;
        }
        let name = &account.name;
        Err(format!(
            "the ledger or one of its banks does not answer, so the account {name} cannot be opened"
        ))
    }

    pub fn tally(&self) -> Tally {
        let memory = self.memory();
        let mut tally = Tally {
            left: memory.left,
            ..Tally::default()
        };
        let mut outcomes = BTreeMap::new();
        for exchange in &memory.exchanges {
            let Some(order) = exchange.request.order() else {
                continue;
            };
            let outcome = outcomes.entry(order).or_insert(None);
            match &exchange.answer {
                Some((_, last @ (Answer::Done | Answer::Failed))) => *outcome = Some(last),
                Some((_, Answer::Busy)) => tally.busy += 1,
                _ => {}
            }
        }
        for outcome in outcomes.into_values() {
            match outcome {
                Some(Answer::Done) => tally.done += 1,
                Some(_) => tally.failed += 1,
                None => tally.open += 1,
            }
        }
        tally
    }
}
