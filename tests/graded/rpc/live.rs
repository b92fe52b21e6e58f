//! The scenes of the warm-up's interactive diagrams and puzzles.

pub mod figures;
mod support {
    mod common;
    pub use common::*;
}

use dist_rpc::{Config, Msg, Op, Ret, Timer};
use live::{AnyScene, Fault, Scene};
use node::Addr;
use sim::internal::trace::Class;
use sim::{Ask, Label, Scenario, Show, Turn, ms};
use support::*;

const WORDING: &str = include_str!("invariants.md");
/// The amount that every call adds. The checker recognizes executions by their amounts, but equal
/// amounts don't confuse it.
const AMOUNT: u64 = 100;

const INVARIANTS: [&str; 4] = [AT_MOST_ONCE, REPLY_FIDELITY, COMPLETION, DURABILITY];

/// Returns labels for the reference solution's messages and timers. The graded tests can't use
/// them, because learners define their own.
fn labels() -> Show<Observed> {
    Show {
        msg: |(Wire::ToServer(msg) | Wire::ToClient(msg))| match msg {
            Msg::Request { id, amount, .. } => {
                Label { text: format!("add {amount} · call {id:?}"), class: Class::Request }
            }
            Msg::Reply { id, total } => {
                Label { text: format!("total {total} · call {id:?}"), class: Class::Reply }
            }
        },
        timer: |timer| match timer {
            Timer::Retry(id) => format!("retry call {id:?}"),
            Timer::Deadline(id) => format!("deadline of call {id:?}"),
        },
        ret: |ret| match ret {
            Ret::Total(total) => format!("total {total}"),
            other => sim::internal::trace::in_words(other),
        },
        ..show()
    }
}

/// Adds a caller that keeps making calls, one at a time.
fn calling(scenario: Scenario<Observed>, node: Addr) -> Scenario<Observed> {
    scenario.client("caller", move |turn: &Turn<'_, Observed>| {
        let after = match turn.nth {
            0 => ms(60 * u64::from(node.0) - 50),
            _ => ms(60 + turn.draw.below(100)),
        };
        Some(Ask { node, op: Op::Add(AMOUNT), after })
    })
}

fn scene(name: &str, title: &str, scenario: Scenario<Observed>, clients: &[Addr]) -> AnyScene {
    let scenario = scenario.titled(title).shown(labels()).with_delay(ms(28)..ms(36));
    Scene::new(name, ms(35), scenario, ExactlyOnce::default())
        .watching_from(WORDING, &INVARIANTS)
        .asking(clients, "add", &format!("Add {AMOUNT}"), |_, _| Op::Add(AMOUNT))
        .allowing([Fault::Hold, Fault::Copy, Fault::Stall(SERVER)])
        .firing(|timer| matches!(timer, Timer::Retry(_)))
        .erased()
}

/// Returns all the scenes, starting with the diagram on the lab's first page.
pub fn scenes() -> Vec<AnyScene> {
    let cfg = || Config { deadline: ms(1_000), ..config() };
    let impatient = Config { max_attempts: 3, ..config() };
    let busy = [A, B].into_iter().fold(two_clients(cfg()), calling);
    vec![
        scene("calling", "Two clients add to a counter", busy, &[A, B]),
        scene("two", "Two clients and a server", two_clients(config()), &[A, B]),
        scene("one", "A client and a server", one_client(config()), &[A]),
        scene("giving-up", "A client that makes three attempts", one_client(impatient), &[A]),
    ]
}
