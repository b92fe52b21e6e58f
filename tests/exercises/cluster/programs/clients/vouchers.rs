//! A queue of customers at each office.

use super::support::vouchers::{OFFICES, Promises, offices};
use challenges::given::vouchers::{Op, Ret};
use challenges::vouchers::Office;
use cluster::{Card, Challenge, Order, Promise, Words};
use sim::{Checker, Draw, Scenario};

/// They run out in the middle of a check of 30 s.
const VOUCHERS: u32 = 600;

#[derive(Default)]
pub struct Vouchers {
    customers: Words,
}

impl Challenge for Vouchers {
    type Node = Office;

    const TRY: &str = "There are 600 vouchers. Cut office 1 off, and switch the load on. How long can it serve its queue?";
    const PROMISES: &[Promise] = &[
        Promise::Always("NoVoucherTwice", "no two customers get the same voucher"),
        Promise::Always(
            "SameAnswer",
            "a customer who asks again gets the same answer",
        ),
        Promise::After(
            "NoneLeftIsTrue",
            "an office refuses only when all vouchers are gone",
            |ret| ret == "NoneLeft",
        ),
    ];

    fn nodes() -> Scenario<Office> {
        offices(VOUCHERS)
    }

    fn always() -> impl Checker<Office> {
        Promises(VOUCHERS)
    }

    fn cards() -> Vec<Card> {
        OFFICES
            .map(|it| {
                Card::new(
                    format!("queue at office {}", it.0),
                    &[it],
                    &[("Customer", "Ada")],
                    &["Take"],
                )
            })
            .into()
    }

    fn operation(&mut self, order: &Order, _: u64) -> Result<Op, String> {
        // A customer asks only one office, so the same name at another office is another customer.
        let name: String = order.field(0, "a name")?;
        let customer = self
            .customers
            .number(format!("{name} of office {}", order.node.0))
            .into();
        Ok(Op::Take { customer })
    }

    fn load(&self, client: usize, turn: u64, draw: Draw) -> Option<(&'static str, Vec<String>)> {
        let guest = turn.saturating_sub(if draw.chance(0.25) {
            draw.again(1).below(40)
        } else {
            0
        });
        (client == 0 || draw.again(2).chance(0.3)).then(|| ("Take", vec![format!("guest {guest}")]))
    }

    fn show(&self, op: &Op, ret: &Ret, lines: &mut Vec<String>) {
        let Op::Take { customer } = op;
        lines.push(format!(
            "{}: {ret:?}",
            self.customers.text(*customer as u32)
        ));
    }
}
