//! A shopper at each front, and the manager of all items.

use super::support::price_tag::{DATABASE, FRONTS, Promises, Shop, shop};
use challenges::given::price_tag::{Op, Ret, Tag};
use cluster::{Card, Challenge, Order, Promise, Words};
use node::Addr;
use sim::{Checker, Draw, Scenario, ms};
use std::time::Duration;

#[derive(Default)]
pub struct PriceTag {
    items: Words,
}

impl Challenge for PriceTag {
    type Node = Shop;

    const TRY: &str =
        "Read a price at front 3, cut its links, and change the price. What does front 3 show now?";
    const PROMISES: &[Promise] = &[
        Promise::Always(
            "NoOldPrice",
            "after a confirmed change, no front shows an older price",
        ),
        Promise::Always("RealPrice", "a front shows only prices that were set"),
        Promise::Always("Stored", "the database has each confirmed change"),
    ];
    const PROGRESS: Duration = ms(3_000);
    const GIVEN: &[Addr] = &[DATABASE];

    fn nodes() -> Scenario<Shop> {
        shop()
    }

    fn always() -> impl Checker<Shop> {
        Promises::default()
    }

    fn cards() -> Vec<Card> {
        let shopper = |front: Addr| {
            Card::new(
                format!("shopper at front {}", front.0),
                &[front],
                &[("Item", "tea")],
                &["Read"],
            )
        };
        let manager = Card::new(
            "manager",
            &FRONTS,
            &[("Item", "tea"), ("Cents", "250")],
            &["Change"],
        );
        [
            &FRONTS.map(shopper)[..],
            &[Card {
                timeout: ms(1_500),
                ..manager
            }],
        ]
        .concat()
    }

    fn operation(&mut self, order: &Order, number: u64) -> Result<Op, String> {
        let item = self.items.number(order.field(0, "the name of an item")?);
        if order.button == "Read" {
            return Ok(Op::Read { item });
        }
        let tag = Tag {
            version: number,
            cents: order.field(1, "a whole number of cents")?,
        };
        Ok(Op::Change { item, tag })
    }

    fn load(&self, client: usize, turn: u64, draw: Draw) -> Option<(&'static str, Vec<String>)> {
        let item = ["tea", "coffee"][draw.below(2) as usize].to_string();
        if client < FRONTS.len() {
            return Some(("Read", vec![item]));
        }
        draw.again(1)
            .chance(0.25)
            .then(|| ("Change", vec![item, (101 + turn % 800).to_string()]))
    }

    fn show(&self, op: &Op, ret: &Ret, lines: &mut Vec<String>) {
        lines.push(match (op, ret) {
            (Op::Read { item }, Ret::Price(tag)) | (Op::Change { item, tag }, Ret::Done) => {
                format!(
                    "{} costs {} cents, version {}",
                    self.items.text(*item),
                    tag.cents,
                    tag.version
                )
            }
            _ => format!("{ret:?}"),
        });
    }
}
