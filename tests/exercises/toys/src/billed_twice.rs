//! A consumer bills an order, and only then commits its offset.

use crate::toy::*;

const LOG: Addr = Addr(1);
const CONSUMER: Addr = Addr(2);
const BILLING: Addr = Addr(3);
/// The only record in the log.
const ORDER: u64 = 4711;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    Poll,
    Order(u64),
    Bill(u64),
    Billed,
    Commit,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Role {
    /// The broker and the group's coordinator in one.
    Log {
        committed: u64,
    },
    Consumer {
        status: &'static str,
    },
    Billing {
        checks_ids: bool,
        bills: Vec<u64>,
    },
}

impl Toy for Role {
    type Msg = Msg;

    fn setups() -> Vec<Setup> {
        let setup = |(checks_ids, text)| Setup {
            toy: "billed-twice",
            title: "Bill first, then commit",
            knobs: vec![Knob::named("Billing", u64::from(checks_ids), text)],
            nodes: vec![
                ("log", "log", Role::Log { committed: 0 }.into()),
                ("consumer", "consumer", Role::Consumer { status: "polling" }.into()),
                ("billing", "billing", Role::Billing { checks_ids, bills: Vec::new() }.into()),
            ],
            invariant: Some(("AtMostOnce", "No order is billed twice.")),
            is_safe: checks_ids,
            moves: &["crash", "restart"],
            spared: &[LOG, BILLING],
            ..Setup::default()
        };
        [(false, "ignores IDs"), (true, "checks IDs")].map(setup).into()
    }

    fn boot(&mut self, cx: &mut Cx<Self>) {
        if cx.node.me() == CONSUMER {
            cx.send(&[LOG], Msg::Poll);
        }
    }

    fn on_message(&mut self, cx: &mut Cx<Self>, from: Addr, msg: Msg) {
        match (self, msg) {
            (Role::Log { committed: 0 }, Msg::Poll) => cx.send(&[from], Msg::Order(ORDER)),
            (Role::Consumer { status }, Msg::Order(id)) => {
                *status = "sending the bill";
                cx.send(&[BILLING], Msg::Bill(id));
            }
            (Role::Billing { checks_ids, bills }, Msg::Bill(id)) => {
                if !(*checks_ids && bills.contains(&id)) {
                    bills.push(id);
                }
                cx.send(&[from], Msg::Billed);
            }
            (Role::Consumer { status }, Msg::Billed) => {
                *status = "done";
                cx.send(&[LOG], Msg::Commit);
            }
            (Role::Log { committed }, Msg::Commit) => *committed = 1,
            _ => {}
        }
    }

    fn label(msg: &Msg) -> (Class, String) {
        match msg {
            Msg::Poll => (Class::Request, "poll".into()),
            Msg::Order(id) => (Class::Reply, format!("order {id}")),
            Msg::Bill(id) => (Class::Request, format!("bill {id}")),
            Msg::Billed => (Class::Reply, "billed".into()),
            Msg::Commit => (Class::Request, "commit 1".into()),
        }
    }

    fn card(&self) -> Card {
        match self {
            Role::Log { committed } => Card::default().with("committed", *committed),
            Role::Consumer { status } => Card::default().with("status", *status),
            Role::Billing { bills, .. } => Card::default().with("bills", bills.len()),
        }
    }

    fn check(nodes: &[&Self], _: &[Call]) -> Result<(), String> {
        match nodes.last() {
            Some(Role::Billing { bills, .. }) if bills.len() > 1 => {
                Err(format!("order {ORDER} was billed twice"))
            }
            _ => Ok(()),
        }
    }
}
