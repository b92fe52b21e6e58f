//! Stage 2: never sell a seat twice, and charge exactly once for each sale.
//!
//! It's up to you to design the records in the store. Stages 3 and 4 build on those records, so
//! read their contracts before you decide.

use crate::Shop;
use serde::{Deserialize, Serialize};
// lab: starter use services::shop::{Answer, Order, Seat, Show, Ticket, from_json, to_json};
// lab: yours
use services::shop::{Answer, Order, Seat, Show, Ticket, to_json, try_from_json};
use services::{Result, Timestamp};
use std::collections::BTreeMap;

// lab: yours begin
/// All that the store knows about one show. It is one value, so one swap can sell a seat and fill the outbox.
#[derive(Clone, PartialEq, Default, Serialize, Deserialize)]
pub(crate) struct ShowRecord {
    /// The seats that are not free, by their numbers.
    pub claims: BTreeMap<u32, Claim>,
    /// The sales that may not be in the log yet.
    pub outbox: Vec<Ticket>,
}

/// An order's claim to a seat. An order is charged only while it has the claim, and loses it only after it is cancelled.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Claim {
    pub ticket: Ticket,
    pub since: Timestamp,
    pub sold: bool,
}

fn show_key(show: &str) -> String {
    format!("show/{show}")
}
// lab: yours end

impl Shop {
    /// **Task 2.1** (show the seats): returns the state of every seat in `show`, ordered by seat
    /// number.
    ///
    /// The result must include every sale that any process confirmed before this call. The store
    /// starts out empty, which means that all the seats are free.
    pub(crate) async fn seats(&self, show: &Show) -> Result<Vec<Seat>> {
        let record = self.read(&show.name).await?;
        let seat = |number| match record.claims.get(&number) {
            None => Seat::Free,
            Some(claim) if claim.sold => Seat::Sold(claim.ticket.order.clone()),
            Some(_) => Seat::Held,
        };
        Ok((0..show.seats).map(seat).collect())
    }

    /// **Task 2.2** (sell a seat): sells the seat on the ticket to the ticket's order, and charges
    /// the show's price, `self.show(&ticket.show).price`. A seat is sold to at most one order, and
    /// only to an order that has been charged.
    ///
    /// The result makes a promise to the buyer:
    ///
    /// - `Done` means that the seat is sold to this order, and that the order is charged once.
    /// - `Failed` means that the order isn't charged and hasn't bought a seat, and that neither of
    ///   those will ever change.
    /// - If you return an error, the buyer gets the answer `Unknown`.
    ///
    /// As long as no call fails, a new order may only fail for one of two reasons:
    ///
    /// - Another order holds the seat or has bought it.
    /// - The buyer doesn't have enough money. In that case, the seat must be free by the time the
    ///   buyer gets the answer.
    ///
    /// In particular, an order must not fail because orders for other seats run at the same time.
    ///
    /// A process can crash at any point. If the buyer then repeats the request, at any process, and
    /// no more calls fail, the answer must be `Done` or `Failed`. After `Failed`, the order must
    /// not be holding the seat, unless an earlier write arrives late.
    pub(crate) async fn buy(&self, ticket: &Ticket) -> Result<Answer> {
        // The hold comes before the payment. Otherwise two buyers could both pay for one seat.
        let claim = self.hold(ticket).await?;
        let answer = if claim.ticket.order != ticket.order {
            // The seat may become free, and a repetition of this request must not buy it then.
            self.cancel(&ticket.order).await?
        } else if claim.sold {
            return Ok(Answer::Done);
        } else {
            let order = Order {
                id: ticket.order.clone(),
                buyer: ticket.buyer.clone(),
                amount: self.show(&ticket.show).price,
            };
            // After an error the hold stays, because the payment may still arrive.
            self.pay(&order).await?
        };
        // End the hold before we answer, or a buyer with `Done` could still see the seat as held.
        self.end_hold(ticket, answer == Answer::Done).await?;
        Ok(answer)
    }
    // lab: yours begin

    /// Claims the seat if it is free. Returns the seat's claim, which may belong to another order.
    async fn hold(&self, ticket: &Ticket) -> Result<Claim> {
        let claim = Claim {
            ticket: ticket.clone(),
            since: self.services.now(),
            sold: false,
        };
        let hold = |record: &mut ShowRecord| {
            let seat = record.claims.entry(ticket.seat);
            seat.or_insert_with(|| claim.clone()).clone()
        };
        self.update(&ticket.show, hold).await
    }

    /// Sells the seat or frees it, if the ticket's order still holds it. The payment's outcome must be final.
    pub(crate) async fn end_hold(&self, ticket: &Ticket, paid: bool) -> Result<()> {
        let end = |record: &mut ShowRecord| {
            let Some(claim) = record.claims.get_mut(&ticket.seat) else {
                return;
            };
            // While we paused, a sweeper may have ended our hold, and another order may have taken
            // the seat. We must not free that order's seat.
            if claim.ticket.order != ticket.order || claim.sold {
                return;
            }
            if paid {
                claim.sold = true;
                // In the same swap, or a crash could leave a sale that no process publishes.
                record.outbox.push(ticket.clone());
            } else {
                record.claims.remove(&ticket.seat);
            }
        };
        self.update(&ticket.show, end).await
    }

    pub(crate) async fn read(&self, show: &str) -> Result<ShowRecord> {
        let key = show_key(show);
        let text = self.retry(|| self.services.store.get(&key)).await?;
        self.decode(&key, text.as_deref())
    }

    /// The value that the store has under `key`, or the default if it has none. A malformed value fails only the work that
    /// needs it, and stays for the operator to repair: the default in its place would free seats that are sold.
    pub(crate) fn decode<T>(&self, key: &str, text: Option<&str>) -> Result<T>
    where
        T: Default + serde::de::DeserializeOwned,
    {
        text.map_or(Some(T::default()), try_from_json)
            .ok_or_else(|| {
                self.services
                    .warn(format_args!("the store has a malformed value under {key}"));
                services::Error::NotDone
            })
    }

    /// Applies `change` to the show's current record. A swap whose answer was lost may have succeeded, so `change` must
    /// leave a record alone that already contains its effect.
    pub(crate) async fn update<T>(
        &self,
        show: &str,
        change: impl Fn(&mut ShowRecord) -> T,
    ) -> Result<T> {
        let (store, key) = (&self.services.store, show_key(show));
        loop {
            let text = self.retry(|| store.get(&key)).await?;
            let old: ShowRecord = self.decode(&key, text.as_deref())?;
            let mut new = old.clone();
            let result = change(&mut new);
            if new == old {
                return Ok(result);
            }
            // A `put` would erase a hold that another process has written since our read.
            let (from, to) = (text.as_deref(), to_json(&new));
            if self.retry(|| store.swap(&key, from, &to)).await? {
                return Ok(result);
            }
        }
    }
    // lab: yours end
}
