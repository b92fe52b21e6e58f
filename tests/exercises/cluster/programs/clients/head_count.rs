//! One sensor at each door.

use super::support::head_count::{Convergence, DOORS, Promises, doors};
use challenges::given::head_count::{Op, Ret};
use challenges::head_count::Door;
use cluster::{Card, Challenge, Order, Promise};
use node::Addr;
use sim::{Checker, Draw, Scenario, ms};
use std::time::Duration;

#[derive(Default)]
pub struct HeadCount;

impl Challenge for HeadCount {
    type Node = Door;

    const TRY: &str = "Cut both links of door 3, and let people through all the doors. Then end the faults, and watch the counts agree.";
    const PROMISES: &[Promise] = &[
        Promise::Always("FittingAnswer", "each answer fits its operation"),
        Promise::Always(
            "CountedOnce",
            "a door counts its own entries and exits, each only once",
        ),
        Promise::AtRest("SameCount", "in the end, each door has the true count"),
        Promise::NotChecked(
            "WorksOffline",
            "a slow disk would look like waiting for the network",
        ),
    ];
    const PROGRESS: Duration = ms(1_000);

    fn nodes() -> Scenario<Door> {
        doors()
    }

    fn always() -> impl Checker<Door> {
        Promises
    }

    fn at_rest(polled: Duration) -> impl Checker<Door> {
        Convergence {
            calm: polled.saturating_sub(ms(2_000)),
            within: ms(2_000),
        }
    }

    fn cards() -> Vec<Card> {
        let card = |door: Addr| Card {
            polls: Some("Read"),
            ..Card::new(
                format!("sensor {}", door.0),
                &[door],
                &[],
                &["Enter", "Leave"],
            )
        };
        DOORS.map(card).into()
    }

    fn operation(&mut self, order: &Order, seq: u64) -> Result<Op, String> {
        Ok(match order.button.as_str() {
            "Enter" => Op::Pass { seq, change: 1 },
            "Leave" => Op::Pass { seq, change: -1 },
            _ => Op::Read,
        })
    }

    fn load(&self, _: usize, _: u64, draw: Draw) -> Option<(&'static str, Vec<String>)> {
        let button = ["Enter", "Enter", "Leave", "Read"][draw.below(4) as usize];
        Some((button, Vec::new()))
    }

    fn show(&self, _: &Op, ret: &Ret, lines: &mut Vec<String>) {
        if let Ret::Inside(count) = ret {
            *lines = vec![format!("{count} inside")];
        }
    }
}
