//! Stage 2: each seat has a key, and moves through its states by swaps.

use crate::Shop;
use serde::{Deserialize, Serialize};
use services::Result;
use services::shop::{Answer, Order, Seat, Show, Ticket, from_json, to_json};
use tokio::task::JoinSet;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) enum State {
    Freed,
    Held(Ticket),
    Sold(Ticket),
    Published(Ticket),
}

fn key(show: &str, seat: u32) -> String {
    format!("{show}:{seat}")
}

impl Shop {
    /// Reads all seats at the same time.
    pub(crate) async fn states(&self, show: &Show) -> Result<Vec<State>> {
        let mut reads = JoinSet::new();
        for seat in 0..show.seats {
            let (store, key) = (self.services.store.clone(), key(&show.name, seat));
            reads.spawn(async move { (seat, store.get(&key).await) });
        }
        let mut states = vec![State::Freed; show.seats as usize];
        for (seat, text) in reads.join_all().await {
            if let Some(text) = text? {
                states[seat as usize] = from_json(&text);
            }
        }
        Ok(states)
    }

    pub(crate) async fn seats(&self, show: &Show) -> Result<Vec<Seat>> {
        let states = self.retry(|| self.states(show)).await?;
        let seat = |state| match state {
            State::Freed => Seat::Free,
            State::Held(_) => Seat::Held,
            State::Sold(ticket) | State::Published(ticket) => Seat::Sold(ticket.order),
        };
        Ok(states.into_iter().map(seat).collect())
    }

    /// If the seat is no longer in the state `from`, another call has moved it.
    pub(crate) async fn step(&self, ticket: &Ticket, from: State, to: State) -> Result<()> {
        let (key, from, to) = (key(&ticket.show, ticket.seat), to_json(&from), to_json(&to));
        self.retry(|| self.services.store.swap(&key, Some(&from), &to)).await.map(drop)
    }

    pub(crate) async fn buy(&self, ticket: &Ticket) -> Result<Answer> {
        let (store, key) = (&self.services.store, key(&ticket.show, ticket.seat));
        loop {
            let text = self.retry(|| store.get(&key)).await?;
            match text.as_deref().map_or(State::Freed, from_json) {
                State::Freed => {
                    // The next read shows what has become of it.
                    let _ = store
                        .swap(&key, text.as_deref(), &to_json(&State::Held(ticket.clone())))
                        .await;
                }
                State::Held(holder) if holder == *ticket => return self.complete(ticket).await,
                State::Sold(owner) | State::Published(owner) if owner == *ticket => {
                    return Ok(Answer::Done);
                }
                _ if self.cancel(&ticket.order).await? == Answer::Failed => {
                    return Ok(Answer::Failed);
                }
                // A repetition has got the seat since the read.
                _ => {}
            }
        }
    }

    /// Pays for a seat that the ticket holds, and ends the hold.
    pub(crate) async fn complete(&self, ticket: &Ticket) -> Result<Answer> {
        let amount = self.show(&ticket.show).price;
        let order = Order { id: ticket.order.clone(), buyer: ticket.buyer.clone(), amount };
        let answer = self.pay(&order).await?;
        let next = if answer == Answer::Done { State::Sold(ticket.clone()) } else { State::Freed };
        self.step(ticket, State::Held(ticket.clone()), next).await?;
        Ok(answer)
    }
}
