//! A flash sale, in which a crowd of new buyers orders random seats of one show.
//!
//! The buyers stand in line, and only a few order at a time. If they all ordered on arrival, a shop
//! on a slow machine would answer nearly every try with `Busy`, and sell almost nothing.

use super::adapters::Machine;
use super::buyers::{Buyers, DEPOSIT, TRIES};
use services::Host;
use services::shop::{Request, Show, Ticket};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

const CROWD: usize = 200;
/// The time between two arrivals. It makes a sale last long enough for a person to kill a process.
const GAP: Duration = Duration::from_millis(50);
/// Twice as many as our shop's two processes admit, so that the shop always has work waiting.
const MAX_ORDERS_AT_ONCE: usize = 8;
const MAX_TIME_IN_LINE: Duration = Duration::from_secs(30);

/// Returns when the last buyer has finished. By then, [`Buyers::tally`] counts each of them once.
pub async fn run(buyers: &Buyers, show: &Show) {
    let turns = Arc::new(Semaphore::new(MAX_ORDERS_AT_ONCE));
    let mut crowd = JoinSet::new();
    for _ in 0..CROWD {
        let buyer = format!("fan-{}", buyers.services.unique_id());
        let ticket = Ticket {
            order: buyer.clone(),
            buyer,
            show: show.name.clone(),
            seat: (Machine.random() % u64::from(show.seats)) as u32,
        };
        crowd.spawn(visit(buyers.clone(), ticket, Arc::clone(&turns)));
        sleep(GAP).await;
    }
    crowd.join_all().await;
}

async fn visit(buyers: Buyers, ticket: Ticket, turns: Arc<Semaphore>) {
    let turn = timeout(MAX_TIME_IN_LINE, turns.acquire()).await;
    if turn.is_err() || buyers.enroll(&ticket.buyer, DEPOSIT).await.is_err() {
        buyers.memory().left += 1;
        return;
    }

    // A buyer who kept retrying would finish the interrupted order, and hide a broken sweeper.
    let _is_in_the_tally = buyers.order(&Request::Buy(ticket), TRIES).await;
}
