//! Stage 2: no seat has two buyers, and each sale has one charge.
//!
//! An order pays only after it has seen its hold in the store, and a hold ends only after the ledger has decided the
//! order. So an order that is charged always has its seat.

use crate::Shop;
use serde::{Deserialize, Serialize};
use services::shop::{Answer, Order, Seat, Show, Ticket, from_json, to_json};
use services::{Result, Timestamp};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::sleep;

/// The longest wait after another swap was first.
const CONFLICT_PAUSE: Duration = Duration::from_millis(10);

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) enum State {
    /// Reserved by a request that arrived at this time.
    Held(Timestamp),
    /// Paid, but perhaps not yet in the log.
    Sold,
    /// Paid, and in the log.
    Published,
}

/// An order's claim to a seat.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Claim {
    pub(crate) ticket: Ticket,
    pub(crate) state: State,
}

impl Claim {
    pub(crate) fn is_sold(&self) -> bool {
        matches!(self.state, State::Sold | State::Published)
    }
}

/// The record of one show: the seats that are not free, by their numbers.
pub(crate) type Plan = BTreeMap<u32, Claim>;

fn plan_key(show: &str) -> String {
    format!("plan/{show}")
}

/// Holds the seat if it is free. Returns the state of this order's claim, or `None` if another order has the seat.
fn hold(plan: &mut Plan, ticket: &Ticket, since: Timestamp) -> Option<State> {
    let claim = plan.entry(ticket.seat).or_insert_with(|| Claim {
        ticket: ticket.clone(),
        state: State::Held(since),
    });
    (claim.ticket.order == ticket.order).then_some(claim.state)
}

/// Sells or frees the seat, as the ledger has decided. Does nothing unless this order still holds the seat.
pub(crate) fn end_hold(plan: &mut Plan, ticket: &Ticket, outcome: &Answer) {
    let Some(claim) = plan.get_mut(&ticket.seat) else {
        return;
    };
    if claim.ticket.order != ticket.order || claim.is_sold() {
        return;
    }
    if *outcome == Answer::Done {
        claim.state = State::Sold;
    } else {
        plan.remove(&ticket.seat);
    }
}

impl Shop {
    pub(crate) async fn read_plan(&self, show: &str) -> Result<Plan> {
        let key = plan_key(show);
        let text = self.retry(|| self.services.store.get(&key)).await?;
        Ok(text.as_deref().map(from_json).unwrap_or_default())
    }

    /// Applies `change` to the show's record atomically. It must do nothing to a record that already has the change,
    /// because a swap whose answer was lost looks like a conflict.
    pub(crate) async fn change_plan<T>(
        &self,
        show: &str,
        change: impl Fn(&mut Plan) -> T,
    ) -> Result<T> {
        let store = &self.services.store;
        let key = plan_key(show);
        loop {
            let text = self.retry(|| store.get(&key)).await?;
            let before: Plan = text.as_deref().map(from_json).unwrap_or_default();
            let mut after = before.clone();
            let result = change(&mut after);
            if after == before {
                return Ok(result);
            }
            let new = to_json(&after);
            let swap = || store.swap(&key, text.as_deref(), &new);
            if self.retry(swap).await? {
                return Ok(result);
            }
            sleep(self.services.jitter(CONFLICT_PAUSE)).await;
        }
    }

    /// The state of each seat of `show`, in the order of their numbers.
    pub(crate) async fn seats(&self, show: &Show) -> Result<Vec<Seat>> {
        let plan = self.read_plan(&show.name).await?;
        let seat = |number| match plan.get(&number) {
            None => Seat::Free,
            Some(claim) if claim.is_sold() => Seat::Sold(claim.ticket.order.clone()),
            Some(_) => Seat::Held,
        };
        Ok((0..show.seats).map(seat).collect())
    }

    /// Sells the ticket's seat to its order, and charges the show's price. Both `Done` and `Failed` are final.
    pub(crate) async fn buy(&self, ticket: &Ticket) -> Result<Answer> {
        let arrived = self.services.now();
        let order = Order {
            id: ticket.order.clone(),
            buyer: ticket.buyer.clone(),
            amount: self.show(&ticket.show).price,
        };
        let take = |plan: &mut Plan| hold(plan, ticket, arrived);
        let outcome = match self.change_plan(&ticket.show, take).await? {
            Some(State::Sold | State::Published) => return Ok(Answer::Done),
            Some(State::Held(_)) => self.pay(&order).await?,
            None => self.cancel(&order.id).await?,
        };
        // Even if the seat was taken, a repetition of this request may have got it since.
        let finish = |plan: &mut Plan| end_hold(plan, ticket, &outcome);
        self.change_plan(&ticket.show, finish).await?;
        Ok(outcome)
    }
}
