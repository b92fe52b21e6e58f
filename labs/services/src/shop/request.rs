//! What buyers ask, and what the shop answers.

use serde::{Deserialize, Serialize};

/// The greatest length of an order's id, a buyer's name or a show's name.
pub const MAX_ID_BYTES: usize = 40;

/// Whether `text` can name an order, a buyer or a show: it has 1 to [`MAX_ID_BYTES`] characters, and each is an ASCII
/// letter, a digit, `-` or `_`. So a key can consist of a prefix and two such names.
pub fn is_id(text: &str) -> bool {
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    (1..=MAX_ID_BYTES).contains(&text.len()) && text.bytes().all(allowed)
}

/// An order for something that never sells out, such as a poster.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Order {
    /// The buyer chooses it. No other order or ticket has this id.
    pub id: String,
    /// The buyer's name.
    pub buyer: String,
    /// The amount to pay, at least 1.
    pub amount: u32,
}

/// An order for one seat. As JSON, it is also the value of a sale's record in the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Ticket {
    /// The order's id. The buyer chooses it, and no other order or ticket has this id.
    pub order: String,
    /// The buyer's name.
    pub buyer: String,
    /// The show's name.
    pub show: String,
    /// The seat's number, from 0.
    pub seat: u32,
}

/// A buyer's request. A buyer can repeat a request at any time and at any process: after any answer, or while the first
/// request still runs. A buyer can also go away and never repeat it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Request {
    /// Stage 1: pay for an order.
    Pay(Order),
    /// Stage 2: buy a seat, at the show's price.
    Buy(Ticket),
    /// Stage 2: the seats of a show as they are now.
    Seats {
        /// The show's name.
        show: String,
    },
    /// Stage 5: the seats of a show, from the cache. They can be [`super::LIST_AGE`] old.
    List {
        /// The show's name.
        show: String,
    },
}

impl Request {
    /// The id of the order, if the request is a `Pay` or a `Buy`.
    pub fn order(&self) -> Option<&str> {
        match self {
            Request::Pay(order) => Some(&order.id),
            Request::Buy(ticket) => Some(&ticket.order),
            Request::Seats { .. } | Request::List { .. } => None,
        }
    }
}

/// The state of a seat.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Seat {
    /// A buyer can have it.
    Free,
    /// An order has reserved it, and is not yet complete.
    Held,
    /// The order with this id has bought it. A sale is final.
    Sold(String),
}

/// The shop's answer.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Answer {
    /// The order is charged once. If it is a ticket, the seat is sold to it. This answer is final.
    Done,
    /// The order is not charged and has no seat, and neither will ever change, even if the buyer repeats the request.
    /// A buyer who wants to try again needs a new order.
    Failed,
    /// The shop does not know the outcome. The buyer can repeat the request to learn it.
    Unknown,
    /// The shop is overloaded, and has done nothing for this request.
    Busy,
    /// The answer to `Seats` and `List`: every seat of the show, in the order of their numbers.
    Seats(Vec<Seat>),
    /// The request is wrong, for this reason: [`super::Config::check`] has refused it, or its id belongs to another order.
    Invalid(String),
}
