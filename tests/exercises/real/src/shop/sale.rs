//! A flash sale, in which a crowd of new buyers orders random seats of one show.
//!
//! The crowd adapts to the speed of the machine. Only a few buyers order at a time, and they keep
//! retrying as long as the shop is finishing somebody's orders. If they all ordered on arrival and
//! gave up after a few tries, a slow shop would answer nearly all of them with `Busy`. A shop that
//! doesn't shed load would do worse, because its orders would spoil each other's swaps.

use super::adapters::Machine;
use super::buyers::{Buyers, DEPOSIT, TRIES};
use super::wire::NoAnswer;
use crate::locked::locked;
use serde::Serialize;
use services::Host;
use services::shop::{Answer, Request, Show, Ticket};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::sleep;

const CROWD: usize = 200;
/// The time between two arrivals. It makes a sale last long enough for a person to kill a process.
const GAP: Duration = Duration::from_millis(50);
/// Twice as many as our shop's two processes admit, so that the shop always has work waiting.
const MAX_ORDERS_AT_ONCE: usize = 8;
/// The buyers give up when none of them has had a final answer for this long.
const PATIENCE: Duration = Duration::from_secs(20);

/// What has become of a buyer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Fate {
    /// The buyer is arriving, standing in line, or ordering.
    Waiting,
    Confirmed,
    Failed,
    /// The buyer ordered, and gave up without a final answer.
    Open,
    /// The buyer never ordered, because we couldn't open a wallet.
    NoWallet,
    /// The buyer gave up while still in line.
    Left,
}

pub struct Sale {
    /// One for each buyer.
    fates: Mutex<Vec<Fate>>,
    turns: Semaphore,
    /// The time of the last final answer, or else of the sale's start.
    last_progress: Mutex<Instant>,
}

impl Sale {
    pub fn new() -> Sale {
        Sale {
            fates: Mutex::new(vec![Fate::Waiting; CROWD]),
            turns: Semaphore::new(MAX_ORDERS_AT_ONCE),
            last_progress: Mutex::new(Instant::now()),
        }
    }

    pub fn is_on(&self) -> bool {
        locked(&self.fates).contains(&Fate::Waiting)
    }

    /// Counts the buyers by their fate. The counts always add up to the whole crowd.
    pub fn counts(&self) -> BTreeMap<Fate, usize> {
        let mut counts = BTreeMap::new();
        for fate in locked(&self.fates).iter() {
            *counts.entry(*fate).or_insert(0) += 1;
        }
        counts
    }

    /// Lets the crowd in, and returns when no buyer is waiting anymore.
    pub async fn run(self: Arc<Self>, buyers: &Buyers, show: &Show) {
        let mut crowd = JoinSet::new();
        for index in 0..CROWD {
            let buyer = format!("fan-{}", buyers.services.unique_id());
            let ticket = Ticket {
                order: buyer.clone(),
                buyer,
                show: show.name.clone(),
                seat: (Machine.random() % u64::from(show.seats)) as u32,
            };

            let sale = Arc::clone(&self);
            let buyers = buyers.clone();
            crowd.spawn(async move {
                let fate = sale.visit(&buyers, ticket).await;
                locked(&sale.fates)[index] = fate;
            });
            sleep(GAP).await;
        }
        crowd.join_all().await;
    }

    async fn visit(&self, buyers: &Buyers, ticket: Ticket) -> Fate {
        let _turn = self.turns.acquire().await.expect("nobody closes it");
        if self.is_stuck() {
            return Fate::Left;
        }

        while buyers.enroll(&ticket.buyer, DEPOSIT).await.is_err() {
            if self.is_stuck() {
                return Fate::NoWallet;
            }
        }

        let request = Request::Buy(ticket);
        let fate = loop {
            match buyers.order(&request, TRIES).await {
                Ok((Answer::Done, _)) => break Fate::Confirmed,
                Ok((Answer::Failed, _)) => break Fate::Failed,
                Ok((Answer::Unknown | Answer::Busy, _)) | Err(NoAnswer::Lost(_))
                    if !self.is_stuck() => {}
                _ => return Fate::Open,
            }
        };
        *locked(&self.last_progress) = Instant::now();
        fate
    }

    fn is_stuck(&self) -> bool {
        locked(&self.last_progress).elapsed() > PATIENCE
    }
}
