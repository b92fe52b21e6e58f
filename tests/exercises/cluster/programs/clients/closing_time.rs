//! Two customers and an auditor.

use super::support::closing_time::{Accounts, Balanced, Bank, ORACLE, STORES, TELLERS, bank};
use challenges::given::closing_time::{Account, Id, Op, Ret, Transfer};
use cluster::{Card, Challenge, Order, Promise};
use node::Addr;
use sim::judge::Linearizable;
use sim::{Checker, Draw, Scenario, ms};
use std::num::NonZeroU32;
use std::time::Duration;

const ACCOUNTS: Account = 4;
const AUDITOR: usize = 2;

#[derive(Default)]
pub struct ClosingTime;

impl Challenge for ClosingTime {
    type Node = Bank;

    const TRY: &str = "Turn on the load, and kill or pause two tellers in the middle of their transfers. Do the audits still add up to 400?";
    const PROMISES: &[Promise] = &[
        Promise::After("Balanced", "each audit finds all the money", |ret| {
            ret.get("Balances").is_some()
        }),
        Promise::LINEARIZABLE,
        Promise::NotChecked("AppliedOnce", "this check needs to see inside the stores"),
        Promise::NotChecked(
            "GentleAudit",
            "this check needs to see the tellers' requests",
        ),
        Promise::NotChecked("InMemory", "only the simulator can count syncs"),
    ];
    const PROGRESS: Duration = ms(5_000);
    const GIVEN: &[Addr] = &[STORES[0], STORES[1], ORACLE];

    fn nodes() -> Scenario<Bank> {
        bank(ACCOUNTS)
    }

    fn always() -> impl Checker<Bank> {
        (Balanced::new(ACCOUNTS), Linearizable(Accounts(ACCOUNTS)))
    }

    fn cards() -> Vec<Card> {
        let fields = &[("From", "0"), ("To", "1"), ("Amount", "30")];
        vec![
            Card::new("customer 1", &TELLERS, fields, &["Pay"]),
            Card::new("customer 2", &TELLERS, fields, &["Pay"]),
            Card::new("auditor", &TELLERS, &[], &["Audit"]),
        ]
    }

    fn operation(&mut self, order: &Order, number: u64) -> Result<Op, String> {
        let id = number as Id;
        if order.client == AUDITOR {
            return Ok(Op::Audit(id));
        }
        let wanted = format!("two different accounts from 0 to {}", ACCOUNTS - 1);
        let (from, to): (Account, Account) = (order.field(0, &wanted)?, order.field(1, &wanted)?);
        if from == to || from.max(to) >= ACCOUNTS {
            return Err(format!("Type {wanted}."));
        }
        let amount: NonZeroU32 = order.field(2, "a whole amount of at least 1")?;
        Ok(Op::Pay(Transfer {
            id,
            from,
            to,
            amount: amount.get().into(),
        }))
    }

    fn load(&self, client: usize, turn: u64, draw: Draw) -> Option<(&'static str, Vec<String>)> {
        if client == AUDITOR {
            return Some(("Audit", Vec::new()));
        }
        let count = u64::from(ACCOUNTS);
        let from = draw.below(count);
        let to = (from + 1 + draw.again(1).below(count - 1)) % count;
        Some((
            "Pay",
            [from, to, 1 + turn % 40].map(|it| it.to_string()).into(),
        ))
    }

    fn show(&self, op: &Op, ret: &Ret, lines: &mut Vec<String>) {
        lines.push(match (op, ret) {
            (Op::Pay(it), Ret::Paid) => format!("paid {} from {} to {}", it.amount, it.from, it.to),
            (_, Ret::Balances(all)) => format!("{all:?}, total {}", all.iter().sum::<i64>()),
            _ => format!("{ret:?}"),
        });
    }
}
