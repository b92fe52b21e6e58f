//! Two clients with counters, and the operator.

use super::support::moving_day::{Counters, FIRST_MEMBERS, SERVERS, servers};
use challenges::given::moving_day::{Op, RequestId, Resize, Ret};
use challenges::moving_day::Server;
use cluster::{Card, Challenge, Order, Promise, Words};
use sim::judge::Linearizable;
use sim::{Checker, Draw, Scenario};

const OPERATOR: usize = 2;
const GROW: &str = "Add a server";
const SHRINK: &str = "Remove a server";

/// The servers join in their order, and all but the first leave in their order.
#[derive(Default)]
pub struct MovingDay {
    counters: Words,
    joined: usize,
    left: usize,
}

impl MovingDay {
    fn members(&self) -> Vec<node::Addr> {
        [
            &SERVERS[..1],
            &SERVERS[1 + self.left..FIRST_MEMBERS.len() + self.joined],
        ]
        .concat()
    }

    fn refusal(&self, button: &str) -> Option<&'static str> {
        match button {
            GROW if FIRST_MEMBERS.len() + self.joined == SERVERS.len() => {
                Some("No spare server is left.")
            }
            SHRINK if self.left == self.joined => Some("The store needs at least two members."),
            _ => None,
        }
    }

    fn resize(&mut self, button: &str) -> Result<Op, String> {
        self.refusal(button).map_or(Ok(()), Err)?;
        let from = self.members();
        match button {
            GROW => self.joined += 1,
            _ => self.left += 1,
        }
        Ok(Op::Resize(Resize {
            number: (self.joined + self.left) as u32,
            from,
            to: self.members(),
        }))
    }
}

impl Challenge for MovingDay {
    type Node = Server;

    const TRY: &str = "Add to a counter. Pause server 3, add it to the store, and see which counters still answer.";
    const PROMISES: &[Promise] = &[
        Promise::LINEARIZABLE,
        Promise::NotChecked("Spread", "this check needs the judge's own scenario"),
    ];

    fn nodes() -> Scenario<Server> {
        servers()
    }

    fn always() -> impl Checker<Server> {
        Linearizable(Counters)
    }

    fn cards() -> Vec<Card> {
        let client = |name| {
            Card::new(
                name,
                &SERVERS,
                &[("Counter", "boxes"), ("Amount", "1")],
                &["Add", "Get"],
            )
        };
        vec![
            client("client 0"),
            client("client 1"),
            Card::new("operator", &SERVERS[..1], &[], &[GROW, SHRINK]),
        ]
    }

    fn operation(&mut self, order: &Order, number: u64) -> Result<Op, String> {
        if order.client == OPERATOR {
            return self.resize(&order.button);
        }
        let request = RequestId {
            client: order.client as u32,
            number,
        };
        let key = self
            .counters
            .number(order.field(0, "the name of a counter")?);
        if order.button == "Get" {
            return Ok(Op::Get { request, key });
        }
        let amount = order.field::<u16>(1, "an amount from 0 to 65535")?.into();
        Ok(Op::Add {
            request,
            key,
            amount,
        })
    }

    fn load(&self, client: usize, turn: u64, draw: Draw) -> Option<(&'static str, Vec<String>)> {
        if client == OPERATOR {
            let button = [GROW, SHRINK][draw.below(2) as usize];
            return (turn % 30 == 29 && self.refusal(button).is_none())
                .then_some((button, Vec::new()));
        }
        let fields = vec![
            format!("shelf {}", draw.again(1).below(12)),
            (1 + turn % 9).to_string(),
        ];
        Some((if draw.chance(0.75) { "Add" } else { "Get" }, fields))
    }

    fn show(&self, op: &Op, ret: &Ret, lines: &mut Vec<String>) {
        lines.push(match (op, ret) {
            (Op::Get { key, .. } | Op::Add { key, .. }, Ret::Value(value)) => {
                format!("{} is {value}", self.counters.text(*key))
            }
            (Op::Resize(Resize { to, .. }), Ret::Done) => format!(
                "the members are {:?}",
                Vec::from_iter(to.iter().map(|it| it.0))
            ),
            _ => format!("{ret:?}"),
        });
    }
}
