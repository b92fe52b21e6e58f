//! The people who buy seats on the page, and their orders.
//!
//! Each name has one wallet. An order keeps its ID until the shop rejects it, so pressing the
//! button again after an unknown outcome repeats the order. A new order would be rejected if the
//! first one got the seat, and the buyer would believe that she hadn't paid.

use super::buyers::{Buyers, DEPOSIT, TRIES, unexpected};
use crate::locked::locked;
use serde::{Deserialize, Serialize};
use services::shop::{Answer, Request, Seat, Ticket};
use std::collections::BTreeMap;
use std::sync::Mutex;

/// The page's form.
#[derive(Deserialize)]
pub struct Wish {
    /// The name that was typed. The shop only gets an ID, because a name can be any text.
    pub name: String,
    pub show: String,
    pub seat: u32,
}

#[derive(Clone, Serialize)]
pub struct Order {
    name: String,
    ticket: Ticket,
    outcome: Outcome,
}

/// What we know about an order.
#[derive(Clone, Serialize)]
#[serde(tag = "kind", rename_all = "lowercase")]
enum Outcome {
    /// The shop has never seen the order, because we couldn't open the guest's wallet.
    Unsent,
    Sending,
    /// None of the tries got a final answer.
    Open {
        reason: String,
    },
    /// The order was open, until a list of seats showed that it has its seat.
    Listed,
    Sold {
        shop: String,
    },
    Rejected {
        shop: String,
        reason: String,
    },
}

impl Order {
    /// Returns true if `wish` asks for this order again.
    fn is_repeated_by(&self, wish: &Wish) -> bool {
        self.name == wish.name
            && self.ticket.show == wish.show
            && self.ticket.seat == wish.seat
            && !matches!(self.outcome, Outcome::Rejected { .. })
    }
}

#[derive(Default)]
pub struct Guests {
    /// The order whose button was pressed most recently comes last.
    orders: Mutex<Vec<Order>>,
}

impl Guests {
    pub fn orders(&self) -> Vec<Order> {
        locked(&self.orders).clone()
    }

    /// Returns the name on the order with this ID, if it was placed on the page.
    pub fn name_on(&self, id: &str) -> Option<String> {
        let orders = locked(&self.orders);
        let order = orders.iter().find(|order| order.ticket.order == id)?;
        Some(order.name.clone())
    }

    /// Returns the balances by name, given what each buyer ID has spent.
    pub fn wallets(&self, spent: &BTreeMap<String, i64>) -> BTreeMap<String, i64> {
        let wallet = |order: &Order| {
            let balance = i64::from(DEPOSIT) - *spent.get(&order.ticket.buyer)?;
            Some((order.name.clone(), balance))
        };
        locked(&self.orders).iter().filter_map(wallet).collect()
    }

    /// Closes each open order that has its seat in this list.
    pub fn note_list(&self, seats: &[Seat]) {
        for order in locked(&self.orders).iter_mut() {
            let seat = seats.get(order.ticket.seat as usize);
            let has_seat = matches!(seat, Some(Seat::Sold(id)) if *id == order.ticket.order);
            if has_seat && matches!(order.outcome, Outcome::Open { .. }) {
                order.outcome = Outcome::Listed;
            }
        }
    }

    /// Records a press of the button, and returns the ticket that the caller has to pass to
    /// [`Guests::send`]. Returns `None` if the order is on its way, or already has its seat.
    pub fn place(&self, wish: Wish) -> Option<Ticket> {
        let mut orders = locked(&self.orders);
        let earlier = orders.iter().position(|order| order.is_repeated_by(&wish));
        let mut order = match earlier {
            Some(index) => orders.remove(index),
            None => new_order(&orders, wish),
        };

        let needs_sending = matches!(order.outcome, Outcome::Unsent | Outcome::Open { .. });
        if needs_sending {
            order.outcome = Outcome::Sending;
        }
        let ticket = needs_sending.then(|| order.ticket.clone());
        orders.push(order);
        ticket
    }

    /// Sends an order, with retries, and records its outcome.
    pub async fn send(&self, buyers: &Buyers, ticket: Ticket) {
        let outcome = self.ask_shop(buyers, &ticket).await;
        let mut orders = locked(&self.orders);
        let order = orders.iter_mut().find(|order| order.ticket == ticket);
        order.expect("`place` recorded the order").outcome = outcome;
    }

    async fn ask_shop(&self, buyers: &Buyers, ticket: &Ticket) -> Outcome {
        if buyers.enroll(&ticket.buyer, DEPOSIT).await.is_err() {
            return Outcome::Unsent;
        }

        let request = Request::Buy(ticket.clone());
        match buyers.order(&request, TRIES).await {
            Ok((Answer::Done, shop)) => Outcome::Sold { shop },
            Ok((Answer::Failed, shop)) => {
                let reason = self.explain_rejection(buyers, ticket).await;
                Outcome::Rejected { shop, reason }
            }
            other => Outcome::Open {
                reason: unexpected(other),
            },
        }
    }

    /// `Failed` doesn't come with a reason, so this describes the seat right after that answer.
    async fn explain_rejection(&self, buyers: &Buyers, ticket: &Ticket) -> String {
        let request = Request::Seats {
            show: ticket.show.clone(),
        };
        let seat = match buyers.ask(&request).await {
            Ok((Answer::Seats(seats), _)) => seats.get(ticket.seat as usize).cloned(),
            _ => None,
        };

        match seat {
            Some(Seat::Sold(id)) => {
                let owner = self.name_on(&id).unwrap_or_else(|| "someone else".into());
                format!("The seat is sold to {owner}.")
            }
            Some(Seat::Held) => "The seat was held for an unfinished order.".into(),
            Some(Seat::Free) => "The seat was free afterward. An order also fails if it holds its \
                                 seat for too long, or if the wallet doesn't have enough coins."
                .into(),
            None => "We asked who has the seat, but the shop didn't say.".into(),
        }
    }
}

fn new_order(earlier: &[Order], wish: Wish) -> Order {
    let number = earlier.len() + 1;
    let buyer = match earlier.iter().find(|order| order.name == wish.name) {
        Some(order) => order.ticket.buyer.clone(),
        None => format!("guest-{number}"),
    };
    Order {
        name: wish.name,
        ticket: Ticket {
            order: format!("page-{number}"),
            buyer,
            show: wish.show,
            seat: wish.seat,
        },
        outcome: Outcome::Unsent,
    }
}
