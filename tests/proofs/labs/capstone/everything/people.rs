//! The people around the shop: buyers, the box office, an operator, and the inspectors at the end.

use super::FAULTS_END;
use crate::support::judge::since_start;
use crate::support::{HAMLET, NEWCOMER, TOSCA, Theater, buy, exact_seats, list, pay, ticket};
use lab_proofs::Mix;
use node::Addr;
use services::shop::{Answer, Request, SETTLE, Ticket, accounts, to_json};
use services::{Account, Bank, Transfer};
use sim::{Ask, Retries, Scenario, Turn, ms};
use std::time::Duration;
use world::{BALANCER, Call, Machine, Op, Ret, TESTER, shop};

/// Each sends up to `TURNS` requests. Pat can afford nothing until her wages arrive.
const CROWD: [&str; 4] = ["ann", "bob", "cy", "pat"];
const TURNS: u64 = 12;
/// A buyer who never gets an account for points.
pub const STRANGER: &str = "sam";
/// The order that comes after all faults, for a seat that the crowd leaves free.
pub const LAST_ORDER: &str = "zoe-1";
/// A buyer who sends the id of another buyer's finished order.
pub const CHEAT: &str = "mal";
/// No show has this seat.
pub const NO_SEAT: u32 = 99;

/// The buyers with both accounts. The crowd has one for each order, so a balance shows one order.
pub fn buyers() -> Vec<String> {
    let crowd = CROWD.iter().flat_map(|name| (0..TURNS).map(move |nth| format!("{name}{nth}")));
    crowd.chain(["dan", "zoe", CHEAT].map(String::from)).collect()
}

/// Adds all people. From the time `calm` on, no fault has an effect any more.
pub fn with_people(
    mut scene: Scenario<Machine>,
    theater: &Theater,
    mix: &mut Mix,
    calm: Duration,
) -> Scenario<Machine> {
    let doors: Vec<Addr> = (1..=theater.processes).map(shop).chain([BALANCER]).collect();
    let retries = Retries { pause: ms(50), ..Retries::new(asks_for_retry) };
    // With short pauses, the buyers compete for the same seats and for the shop's turns.
    let longest_pause = mix.one_of(&[20, 600]);
    for name in CROWD {
        let doors = doors.clone();
        scene = scene.client(name, move |turn| {
            during_the_faults(turn, longest_pause, *turn.one_of(1, &doors), wish(turn, name))
        });
    }
    let (timeout, most) = (mix.one_of(&[ms(30), ms(500), ms(1_500)]), mix.one_of(&[1, 3]));
    scene = scene.retrying(Retries { timeout, most, ..retries.clone().among(&doors) });

    let last_order = Op::Ask(buy(LAST_ORDER, HAMLET, 11));
    scene = scene.client("last buyer", once(calm, shop(1), last_order));
    for show in [HAMLET, TOSCA] {
        let inspector = once(calm + SETTLE, BALANCER, Op::Ask(exact_seats(show)));
        scene = scene.client(format!("inspector of {show}"), inspector);
    }
    scene = scene.retrying(Retries { timeout: ms(3_000), ..retries });

    if theater.processes == 3 && mix.either() {
        let time = mix.one_of(&[ms(700), ms(2_000), ms(3_500)]);
        scene = scene.client("operator", once(time, shop(3), Op::Leave));
    }
    scene.client("box office and bank", |turn| {
        during_the_faults(turn, 600, TESTER, Op::Call(outside_call(turn)))
    })
}

fn asks_for_retry(ret: &Ret) -> bool {
    matches!(ret, Ret::NoShop | Ret::Answer(Answer::Unknown | Answer::Busy))
}

fn during_the_faults(
    turn: &Turn<'_, Machine>,
    longest_pause: u64,
    node: Addr,
    op: Op,
) -> Option<Ask<Machine>> {
    // The services need a moment to start.
    let start = if turn.nth == 0 { ms(500) } else { Duration::ZERO };
    let after = start + ms(turn.draw.again(0).below(longest_pause));
    let is_in_time = turn.nth < TURNS && since_start(turn.now) + after < FAULTS_END;
    is_in_time.then_some(Ask { node, op, after })
}

fn once(at: Duration, node: Addr, op: Op) -> impl Fn(&Turn<'_, Machine>) -> Option<Ask<Machine>> {
    move |turn| (turn.nth == 0).then(|| Ask { node, op: op.clone(), after: at })
}

fn wish(turn: &Turn<'_, Machine>, name: &str) -> Op {
    let show = *turn.one_of(2, &[HAMLET, TOSCA]);
    // The seats in demand move on, so that buyers compete and still find free seats.
    let seat = (turn.nth / 2 + turn.draw.again(3).below(3)) as u32;
    let order = format!("{name}{}-1", turn.nth);
    let order_of = |buyer| format!("{buyer}-{name}{}", turn.nth);
    let mut earlier = turn.calls().iter().rev().filter_map(|call| match &call.op {
        Op::Ask(request) => Some((request, call.answer())),
        _ => None,
    });
    let request = match turn.draw.again(4).below(16) {
        0..2 => Some(pay(&order, 25)),
        2..4 => Some(list(show)),
        4 => Some(exact_seats(show)),
        5 => Some(buy(&order, show, NO_SEAT)),
        6 => Some(buy(&order_of(STRANGER), show, seat)),
        7 => Some(buy(&order_of(NEWCOMER), show, seat)),
        // A repetition, of a request that may still run or has ended long ago.
        8..11 => earlier.nth(*turn.one_of(5, &[0, 0, 3, 9])).map(|(request, _)| request.clone()),
        11 => earlier.find_map(|(request, answer)| {
            let id = request.order().filter(|_| answer == Some(&Ret::Answer(Answer::Done)))?;
            let buyer = CHEAT.to_string();
            Some(Request::Buy(Ticket { buyer, ..ticket(id, show, seat) }))
        }),
        _ => None,
    };
    Op::Ask(request.unwrap_or_else(|| buy(&order, show, seat)))
}

/// What reaches the services without the shop.
fn outside_call(turn: &Turn<'_, Machine>) -> Call {
    let nth = turn.draw.again(1).below(TURNS);
    let sale = |buyer| {
        // Few ids, so that some sales are published twice.
        let key = format!("{buyer}-{}", nth % 3);
        Call::Publish { value: to_json(&ticket(&key, "matinee", 0)), key }
    };
    match turn.draw.again(2).below(6) {
        0 => sale("dan"),
        1 => sale(STRANGER),
        2 => sale(NEWCOMER),
        3 => Call::Open { account: accounts::points(NEWCOMER), balance: 0 },
        _ => {
            let from = Account::new(Bank::Buyers, "employer");
            let to = accounts::wallet(&format!("pat{nth}"));
            Call::Post { key: format!("wages/{nth}"), transfer: Transfer { from, to, amount: 100 } }
        }
    }
}
