//! Three users who want the same names.

use super::support::first_come::{Names, REGISTRARS, registrars};
use challenges::first_come::Registrar;
use challenges::given::first_come::{Op, Ret};
use cluster::{Card, Challenge, Order, Promise, Words};
use sim::judge::Linearizable;
use sim::{Checker, Draw, Scenario};

const USERS: [&str; 3] = ["Ann", "Bob", "Cem"];

#[derive(Default)]
pub struct FirstCome {
    names: Words,
    /// The load follows this count, so that its users compete for the same names.
    orders: u64,
}

impl Challenge for FirstCome {
    type Node = Registrar;

    const TRY: &str = "Cut all links, and let Ann and Bob claim the same name. Then restore one link. Who gets the name?";
    const PROMISES: &[Promise] = &[
        Promise::LINEARIZABLE,
        Promise::NotChecked("NoWaiting", "one real sync can take 50 ms"),
        Promise::NotChecked("Silent", "it holds only for runs without faults"),
    ];

    fn nodes() -> Scenario<Registrar> {
        registrars()
    }

    fn always() -> impl Checker<Registrar> {
        Linearizable(Names)
    }

    fn cards() -> Vec<Card> {
        USERS
            .map(|user| {
                Card::new(
                    user,
                    &REGISTRARS,
                    &[("Name", "ferris")],
                    &["Claim", "Look up"],
                )
            })
            .into()
    }

    fn operation(&mut self, order: &Order, number: u64) -> Result<Op, String> {
        self.orders = number;
        let (name, user) = (
            self.names.number(order.field(0, "a name")?),
            order.client as u32,
        );
        Ok(if order.button == "Claim" {
            Op::Claim { name, user }
        } else {
            Op::Lookup { name }
        })
    }

    fn load(&self, _: usize, _: u64, draw: Draw) -> Option<(&'static str, Vec<String>)> {
        let back = if draw.again(1).chance(0.25) {
            draw.again(2).below(8)
        } else {
            0
        };
        let name = format!("crab{}", (self.orders / 3).saturating_sub(back));
        Some((
            if draw.chance(0.7) { "Claim" } else { "Look up" },
            vec![name],
        ))
    }

    fn show(&self, op: &Op, ret: &Ret, lines: &mut Vec<String>) {
        let (Op::Claim { name, .. } | Op::Lookup { name }) = op;
        let name = self.names.text(*name);
        lines.push(match ret {
            Ret::Owner(user) => format!(
                "{name} belongs to {} (#{user})",
                USERS.get(*user as usize).unwrap_or(&"?")
            ),
            _ => format!("{name} is free"),
        });
    }
}
