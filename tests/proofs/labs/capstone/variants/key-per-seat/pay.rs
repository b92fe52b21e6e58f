//! Stage 1: one attempt to pay. If it has no clear success, the void decides.

use crate::Shop;
use services::shop::{Answer, Order, accounts};
use services::{Posted, Receipt, Result};
use std::time::Duration;

impl Shop {
    /// Retries until the request's deadline.
    pub(crate) async fn retry<T, F>(&self, call: impl Fn() -> F) -> Result<T>
    where
        F: Future<Output = Result<T>>,
    {
        loop {
            if let Ok(value) = call().await {
                return Ok(value);
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    pub(crate) async fn cancel(&self, order: &str) -> Result<Answer> {
        let receipt = self.retry(|| self.services.ledger.void(order)).await?;
        Ok(if receipt == Receipt::Void { Answer::Failed } else { Answer::Done })
    }

    pub(crate) async fn pay(&self, order: &Order) -> Result<Answer> {
        let transfer = accounts::payment(&order.buyer, order.amount);
        loop {
            match self.services.ledger.post(&order.id, &transfer).await {
                Ok(Posted::Now) => return Ok(Answer::Done),
                // Payments at the same time are no reason to fail.
                Err(services::Error::NotDone) => {
                    tokio::time::sleep(self.services.jitter(Duration::from_millis(50))).await;
                }
                _ => return self.cancel(&order.id).await,
            }
        }
    }
}
