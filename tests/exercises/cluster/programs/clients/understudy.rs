//! Three clients who keep the scores of players.

use super::support::understudy::{Counters, SERVERS, SERVICE, Store, store};
use challenges::given::understudy::{Op, RequestId, Ret};
use cluster::{Card, Challenge, Order, Promise, Words};
use node::Addr;
use sim::judge::Linearizable;
use sim::{Checker, Draw, Scenario};

#[derive(Default)]
pub struct Understudy {
    players: Words,
}

impl Challenge for Understudy {
    type Node = Store;

    const TRY: &str = "Add some points. Then kill and start each server, one after another. Are the points still there? If you kill all three at once, they are gone forever.";
    const PROMISES: &[Promise] = &[
        Promise::LINEARIZABLE,
        Promise::NotChecked(
            "ThreeCopies",
            "this check needs to see inside the view service",
        ),
        Promise::NotChecked("InMemory", "only the simulator can count syncs"),
    ];
    const GIVEN: &[Addr] = &[SERVICE];
    const NEVER_KILLED: &[Addr] = &[SERVICE];
    const IN_MEMORY: bool = true;

    fn nodes() -> Scenario<Store> {
        store()
    }

    fn always() -> impl Checker<Store> {
        Linearizable(Counters)
    }

    fn cards() -> Vec<Card> {
        let fields = &[("Player", "red"), ("Points", "5")];
        let card = |it| Card::new(format!("client {it}"), &SERVERS, fields, &["Add", "Get"]);
        (0..3).map(card).collect()
    }

    fn operation(&mut self, order: &Order, number: u64) -> Result<Op, String> {
        let client = order.client as u32;
        let request = RequestId { client, number };
        let key = self.players.number(order.field(0, "the name of a player")?);
        if order.button == "Get" {
            return Ok(Op::Get { request, key });
        }
        let amount = order.field::<u32>(1, "a whole number of points")?.into();
        Ok(Op::Add {
            request,
            key,
            amount,
        })
    }

    fn load(&self, _: usize, turn: u64, draw: Draw) -> Option<(&'static str, Vec<String>)> {
        let player = ["red", "green", "blue"][draw.again(1).below(3) as usize];
        let button = if draw.chance(0.6) { "Add" } else { "Get" };
        Some((button, vec![player.into(), (1 + turn % 9).to_string()]))
    }

    fn show(&self, op: &Op, ret: &Ret, lines: &mut Vec<String>) {
        if let (Op::Get { key, .. } | Op::Add { key, .. }, Ret::Value(value)) = (op, ret) {
            lines.push(format!("{} has {value} points", self.players.text(*key)));
        }
    }
}
