//! Ten servers, and a client at three of them.

use super::support::roll_call::servers;
use challenges::given::roll_call::{DEADLINE, Op, Ret};
use challenges::roll_call::Server;
use cluster::{Card, Challenge, Order, Promise};
use node::Addr;
use sim::{Checker, Draw, Scenario, SimTime, Step, Violation, ms};
use std::time::Duration;

const ASK: &str = "Who is alive?";

#[derive(Default)]
pub struct RollCall;

impl Challenge for RollCall {
    type Node = Server;

    const TRY: &str = "Kill server 7, and watch the news arrive. Then start it again. Does a cut link between servers 1 and 2 fool them?";
    const PROMISES: &[Promise] = &[
        Promise::AtRest(
            "TakenBack",
            "once all servers are running again, none is reported dead",
        ),
        Promise::NotChecked(
            "Noticed",
            "the history doesn't record crash times, so watch the clients",
        ),
        Promise::NotChecked(
            "NoFalseAlarm",
            "a real machine can pause a server for any length of time",
        ),
    ];
    const PROGRESS: Duration = ms(1_000);
    const REST: Duration = DEADLINE;

    fn nodes() -> Scenario<Server> {
        servers(10)
    }

    fn always() -> impl Checker<Server> {}

    fn at_rest(polled: Duration) -> impl Checker<Server> {
        AllAlive {
            since: SimTime::default() + polled,
        }
    }

    fn cards() -> Vec<Card> {
        let card = |server| Card {
            polls: Some(ASK),
            timeout: Self::PROGRESS,
            ..Card::new(
                format!("client at server {server}"),
                &[Addr(server)],
                &[],
                &[ASK],
            )
        };
        (1..=3).map(card).collect()
    }

    fn operation(&mut self, _: &Order, _: u64) -> Result<Op, String> {
        Ok(Op::WhoIsAlive)
    }

    fn load(&self, _: usize, _: u64, _: Draw) -> Option<(&'static str, Vec<String>)> {
        Some((ASK, Vec::new()))
    }

    fn show(&self, _: &Op, Ret::AllBut(dead): &Ret, lines: &mut Vec<String>) {
        *lines = Vec::from_iter(dead.iter().map(|it| format!("server {} is dead", it.0)));
        if dead.is_empty() {
            lines.push("all are alive".into());
        }
    }
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct AllAlive {
    since: SimTime,
}

impl Checker<Server> for AllAlive {
    fn after(&mut self, _: &Step<'_, Server>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Server>) -> Result<(), Violation> {
        for call in step.calls().iter().filter(|it| it.asked >= self.since) {
            if let Some(server) = call.answer().and_then(|Ret::AllBut(dead)| dead.first()) {
                let text = format!("{} still reports {server} as dead", call.node);
                return Err(Violation::new("TakenBack", text).about([call.id]));
            }
        }
        Ok(())
    }
}
