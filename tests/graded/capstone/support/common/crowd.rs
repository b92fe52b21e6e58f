//! Random runs: a crowd of buyers, while processes, services and the network fail.

use super::judge::{describe, since_start};
use super::{ANSWERED, Theater, buy, list, pay};
use node::Addr;
use services::shop::{ANSWER_WITHIN, Answer, Request, SETTLE};
use sim::{Ask, Retries, Scenario, Test, Turn, Violation, ms};
use std::time::Duration;
use world::{BALANCER, History, Machine, Op, Ret, Trouble, World, shop};

/// Each of these clients sends up to `TURNS` requests. Each order has a buyer of its own, so a
/// balance shows one order.
const CLIENTS: [&str; 4] = ["ann", "bob", "cy", "pat"];
const TURNS: u64 = 16;
/// The services need a moment to recover after the last fault.
const RECOVERY: Duration = Duration::from_secs(1);

/// What the crowd asks for.
#[derive(Clone, Copy, PartialEq)]
pub enum Wish {
    Pay,
    Buy,
    List,
}

impl Theater {
    /// Performs `runs` random runs, in which faults happen for the duration `faulty`. Without the
    /// sweeper, buyers retry each request until they know the outcome. With it, they give up and
    /// leave.
    #[track_caller]
    pub fn swarm(&self, t: &mut Test, wishes: &'static [Wish], faulty: Duration, runs: u64) {
        use Trouble::*;
        let buyers =
            CLIENTS.iter().flat_map(|name| (0..TURNS).map(move |nth| format!("{name}{nth}")));
        let buyers: Vec<String> = buyers.collect();
        let world = self.world(buyers.iter().map(String::as_str));
        let calm = if self.features.sweep { RECOVERY + SETTLE } else { RECOVERY + ANSWER_WITHIN };
        let scenario = self.crowd(&world, wishes, faulty);
        let scenario = match wishes {
            [Wish::Pay] => scenario,
            _ => self.with_inspectors(scenario, faulty + calm),
        };
        let scenario = scenario.lasting(faulty, calm + ms(600)).asking_after_faults(calm + ms(100));
        let mixes: [&[Trouble]; 4] =
            [&[Shops], &[Network, Shops], &[Services, Shops], &[Network, Services, Shops]];
        let scenarios = mixes.map(|mix| scenario.clone().with_faults(world.faults(mix)));
        let theater = self.clone();
        let judge = move |history: &History| {
            if history.is_over {
                theater.verdict(history, false)?;
                all_are_answered(history, theater.features.sweep.then_some(faulty + calm))?;
            }
            theater.verdict(history, history.is_over)
        };
        world.swarm(t, &scenarios, judge, runs);
    }

    /// Where buyers send their requests.
    fn doors(&self) -> Vec<Addr> {
        if self.features.register { vec![BALANCER] } else { vec![shop(1), shop(2)] }
    }

    fn crowd(&self, world: &World, wishes: &'static [Wish], faulty: Duration) -> Scenario<Machine> {
        let mut scenario = world.scenario();
        for name in CLIENTS {
            let (theater, doors) = (self.clone(), self.doors());
            scenario = scenario.client(name, move |turn| {
                let longest = 2 * faulty.as_millis() as u64 / TURNS;
                let after = ms(turn.draw.again(0).below(longest));
                let in_time = turn.nth < TURNS && since_start(turn.now) + after < faulty;
                let op = theater.next_request(turn, name, wishes);
                in_time.then(|| Ask { node: *turn.one_of(1, &doors), op, after })
            });
        }
        let most = if self.features.sweep { 1 } else { u32::MAX };
        scenario.retrying(Retries { most, ..self.retries() })
    }

    fn retries(&self) -> Retries<Machine> {
        let retries = Retries::new(|ret| !matches!(ret, Ret::Answer(answer) if is_final(answer)));
        Retries { timeout: ms(1_000), pause: ms(50), ..retries.among(&self.doors()) }
    }

    /// Picks a buyer's next request. One in five repeats the latest request from any buyer, which
    /// may still be running.
    fn next_request(&self, turn: &Turn<'_, Machine>, name: &str, wishes: &[Wish]) -> Op {
        if let Some(latest) = turn.calls().last().filter(|_| turn.draw.again(2).below(5) == 0) {
            return latest.op.clone();
        }
        let (order, show) = (format!("{name}{}-1", turn.nth), turn.one_of(3, &self.shows));
        // The popular seats shift over time, so that buyers compete but still find free seats.
        let seat = (turn.nth / 2 + turn.draw.again(4).below(3)) as u32 % show.seats;
        Op::Ask(match turn.one_of(5, wishes) {
            Wish::Pay => pay(&order, 25),
            Wish::Buy => buy(&order, &show.name, seat),
            Wish::List => list(&show.name),
        })
    }

    /// Adds a client for each show, who asks for its seats at the time `at`.
    fn with_inspectors(&self, mut scenario: Scenario<Machine>, at: Duration) -> Scenario<Machine> {
        for show in &self.shows {
            let (node, show) = (self.doors()[0], show.name.clone());
            scenario = scenario.client(format!("inspector of {show}"), move |turn| {
                let op = Op::Ask(Request::Seats { show: show.clone() });
                let after = at.saturating_sub(since_start(turn.now));
                (turn.nth == 0).then_some(Ask { node, op, after })
            });
        }
        scenario.retrying(self.retries())
    }
}

fn is_final(answer: &Answer) -> bool {
    matches!(answer, Answer::Done | Answer::Failed | Answer::Seats(_))
}

/// Checks that each request got a final response in one of its attempts. If buyers may give up,
/// pass `from` to only check the requests from that time on.
fn all_are_answered(history: &History, from: Option<Duration>) -> Result<(), Violation> {
    let requests = &history.requests;
    for (index, asked) in requests.iter().enumerate() {
        let excused = from.is_some_and(|from| since_start(asked.at) < from);
        let mut tries = requests[index..].iter().filter(|other| other.request == asked.request);
        let answered =
            tries.any(|it| it.answer.as_ref().is_some_and(|(_, answer)| is_final(answer)));
        if !excused && !answered {
            let request = describe(&asked.request);
            let text = format!(
                "{request} never got a final answer, even though it was repeated while no fault was active"
            );
            return Err(Violation::new(ANSWERED, text).about([asked.id]));
        }
    }
    Ok(())
}
