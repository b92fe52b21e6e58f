//! Stage 1: an order is charged at most once, and never if the buyer was told that it failed.
//!
//! Each order has one key in the ledger. Whatever uses that key first, a payment or a void, decides the order for good.

use crate::Shop;
use services::shop::{Answer, Order, accounts};
use services::{Error, Posted, Receipt, Result};
use std::time::Duration;
use tokio::time::sleep;

const ATTEMPTS: u32 = 6;
/// The longest wait before the second attempt. It doubles with each further one.
const BACKOFF: Duration = Duration::from_millis(20);

fn payment_key(order: &str) -> String {
    format!("payment/{order}")
}

impl Shop {
    /// Runs `call` until it succeeds, a few times at most. The error is `NotDone` only if no attempt can have taken effect.
    pub(crate) async fn retry<T, F>(&self, call: impl Fn() -> F) -> Result<T>
    where
        F: Future<Output = Result<T>>,
    {
        let mut verdict = Error::NotDone;
        for attempt in 0..ATTEMPTS {
            if attempt > 0 {
                sleep(self.services.jitter(BACKOFF * (1 << (attempt - 1)))).await;
            }
            match call().await {
                Ok(value) => return Ok(value),
                Err(Error::Unknown) => verdict = Error::Unknown,
                Err(Error::NotDone) => {}
            }
        }
        Err(verdict)
    }

    /// Makes sure that the order is never charged from now on. Returns `Done` if it was charged before, else `Failed`.
    pub(crate) async fn cancel(&self, order: &str) -> Result<Answer> {
        let key = payment_key(order);
        let receipt = self.retry(|| self.services.ledger.void(&key)).await?;
        Ok(match receipt {
            Receipt::Paid(_) => Answer::Done,
            Receipt::Void => Answer::Failed,
        })
    }

    /// Charges the order at most once. Both `Done` and `Failed` are final.
    pub(crate) async fn pay(&self, order: &Order) -> Result<Answer> {
        let ledger = &self.services.ledger;
        let key = payment_key(&order.id);
        let transfer = accounts::payment(&order.buyer, order.amount);
        let posted = self.retry(|| ledger.post(&key, &transfer)).await?;
        match posted {
            Posted::Now => Ok(Answer::Done),
            // The key is used, so the void changes nothing and only tells us how.
            Posted::Before => self.cancel(&order.id).await,
            // The key is still open. Without a void, a repetition could be charged.
            Posted::Refused => self.cancel(&order.id).await,
        }
    }
}
