//! Three clients of a store with five servers.

use super::support::own_consensus::{AtMostOnce, SERVERS, Texts, cluster};
use challenges::given::own_consensus::{Id, Op, Ret};
use challenges::own_consensus::Server;
use cluster::{Card, Challenge, Order, Promise};
use sim::judge::Linearizable;
use sim::{Checker, Draw, Scenario, ms};
use std::time::Duration;

#[derive(Default)]
pub struct OwnConsensus {
    /// The load moves on to new keys with this count, so that the values stay short.
    orders: u64,
}

impl Challenge for OwnConsensus {
    type Node = Server;

    const TRY: &str =
        "Append a few letters. Kill two servers and keep appending. Then kill a third.";
    const PROMISES: &[Promise] = &[
        Promise::LINEARIZABLE,
        Promise::Always(
            "AtMostOnce",
            "an append adds one letter, however often it's retried",
        ),
    ];
    const PROGRESS: Duration = ms(2_500);

    fn nodes() -> Scenario<Server> {
        cluster(SERVERS.len())
    }

    fn always() -> impl Checker<Server> {
        (AtMostOnce, Linearizable(Texts))
    }

    fn cards() -> Vec<Card> {
        (0..3)
            .map(|it| {
                Card::new(
                    format!("client {it}"),
                    &SERVERS,
                    &[("Key", "0"), ("Letter", "a")],
                    &["Append", "Get"],
                )
            })
            .collect()
    }

    fn operation(&mut self, order: &Order, number: u64) -> Result<Op, String> {
        self.orders = number;
        let (id, key) = (
            Id(order.client as u32, number),
            order.field(0, "a key from 0 to 255")?,
        );
        if order.button == "Get" {
            return Ok(Op::Get { id, key });
        }
        Ok(Op::Append {
            id,
            key,
            letter: order.field(1, "one letter")?,
        })
    }

    fn load(&self, _: usize, _: u64, draw: Draw) -> Option<(&'static str, Vec<String>)> {
        let (key, letter) = (
            (self.orders / 40 + draw.again(1).below(3)) % 256,
            char::from(b'a' + (self.orders % 26) as u8),
        );
        Some((
            if draw.chance(0.6) { "Append" } else { "Get" },
            vec![key.to_string(), letter.to_string()],
        ))
    }

    fn show(&self, op: &Op, ret: &Ret, lines: &mut Vec<String>) {
        if let (Op::Get { key, .. } | Op::Append { key, .. }, Ret::Value(value)) = (op, ret) {
            lines.push(format!("key {key} is {value:?}"));
        }
    }
}
