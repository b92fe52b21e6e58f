//! A client's operation, from the order to the answer. The page and the load use the same clients, so both keep the chapters' rules.

use crate::challenge::{Order, is_try_again};
use crate::cluster::Cluster;
use crate::collector::Report;
use crate::host::LOOPBACK;
use crate::process::Action;
use node::Addr;
use serde_json::Value;
use sim::ms;
use std::cell::{Cell, RefCell};
use std::io;
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::Mutex;
use tokio::time::{sleep, timeout};

/// The checkers keep the whole history, and some read all of it at each answer.
pub const MOST_ORDERS: u64 = 20_000;
/// In characters.
const LONGEST_TEXT: usize = 80;
/// A card keeps its last lines.
const LINES: usize = 40;
/// After so many tries, a client waits a whole timeout between two, so that a long fault does not fill the history.
const QUICK_TRIES: usize = 100;

/// The state of one client.
#[derive(Default)]
pub struct Seat {
    /// Held during an operation.
    pub turn: Mutex<()>,
    /// The number of orders that are waiting for `turn`, not counting the page's hidden polls.
    pub queued: Cell<usize>,
    pub answered_by: Cell<Option<Addr>>,
    pub lines: RefCell<Vec<String>>,
    /// Says that the client retries, or why its last order was refused.
    pub status: RefCell<String>,
}

impl Cluster {
    /// Refuses an order that no card could have sent, or for which the history has no room.
    pub fn admit(&self, order: &Order) -> Result<(), String> {
        let fits = self.about.cards.get(order.client).is_some_and(|card| {
            let has_button = card
                .buttons
                .iter()
                .chain(&card.polls)
                .any(|it| *it == order.button);
            has_button
                && card.nodes.contains(&order.node)
                && card.fields.len() == order.fields.len()
        });
        if !fits {
            return Err("This request is for another challenge. Reload the page.".into());
        }
        if order
            .fields
            .iter()
            .any(|it| it.chars().count() > LONGEST_TEXT)
        {
            return Err(format!(
                "A field can have at most {LONGEST_TEXT} characters."
            ));
        }
        if self.orders.get() >= MOST_ORDERS {
            return Err(format!(
                "The history is full, with {MOST_ORDERS} operations. Start the command again."
            ));
        }
        Ok(())
    }

    /// Waits for the client's turn, and retries until there is an answer. Returns how long that took, or `None` if the card now
    /// says what was wrong.
    pub async fn perform(&self, order: Order) -> Option<Duration> {
        let (card, seat) = (&self.about.cards[order.client], &self.seats[order.client]);
        let visible = usize::from(card.polls != Some(order.button.as_str()));
        seat.queued.update(|queued| queued + visible);
        let _turn = seat.turn.lock().await;
        seat.queued.update(|queued| queued - visible);

        let is_poll = card.reading_button() == Some(&order.button);
        let disturb = || {
            self.last_order
                .update(|last| if is_poll { last } else { self.now() })
        };
        self.orders.update(|it| it + 1);
        let op = self
            .clients
            .borrow_mut()
            .operation(&order, self.orders.get());
        let op = op.map_err(|why| seat.status.replace(why)).ok()?;
        disturb();
        let (began, refusal) = (Instant::now(), seat.status.borrow().clone());
        let ret = self.retry(&order, &op).await;
        let (took, mut lines) = (began.elapsed(), seat.lines.borrow_mut());
        disturb();
        seat.status
            .replace(if is_poll { refusal } else { String::new() });
        for node in self.clients.borrow().answered(&op, &ret, &mut lines) {
            self.act(node, Action::Retire)
                .map_err(|why| seat.status.replace(why.to_string()))
                .ok()?;
        }
        let excess = lines.len().saturating_sub(LINES);
        lines.drain(..excess);
        Some(took)
    }

    async fn retry(&self, order: &Order, op: &Value) -> Value {
        let (client, card) = (order.client, &self.about.cards[order.client]);
        let nodes = card
            .nodes
            .iter()
            .cycle()
            .skip_while(|it| **it != order.node);
        let (mut is_retry, began) = (false, Instant::now());
        for (tries, &node) in (1..).zip(nodes) {
            let ports = self.process(node).ports;
            if let Some(ports) = ports {
                self.report(Report::Asked {
                    client,
                    node,
                    op: op.clone(),
                    is_retry,
                });
                is_retry = true;
                // On a very slow machine, no answer would ever come within the chapter's timeout.
                let patience = (began.elapsed() / 5).clamp(card.timeout, 4 * card.timeout);
                // For a client, a broken connection and a timeout mean the same: the outcome is unknown.
                let ret = timeout(patience, ask(ports.clients, op))
                    .await
                    .ok()
                    .and_then(Result::ok);
                self.report(Report::Ended {
                    client,
                    ret: ret.clone(),
                });
                if let Some(ret) = ret.filter(|it| !is_try_again(it)) {
                    self.seats[client].answered_by.set(Some(node));
                    return ret;
                }
            }
            self.seats[client]
                .status
                .replace(format!("{}: no answer yet, retrying …", order.button));
            sleep(if tries < QUICK_TRIES {
                ms(10)
            } else {
                card.timeout
            })
            .await;
        }
        unreachable!("a card has nodes")
    }
}

async fn ask(port: u16, op: &Value) -> io::Result<Value> {
    let (mut stream, mut answer) = (TcpStream::connect((LOOPBACK, port)).await?, Vec::new());
    stream.write_all(format!("{op}\n").as_bytes()).await?;
    stream.read_to_end(&mut answer).await?;
    Ok(serde_json::from_slice(&answer)?)
}
