//! The explorer obeys `must_answer` at the ends that it checks, and refuses an answer that retires a node.

use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use sim::explore::{Budget, Scope};
use sim::internal::explore::explore;
use sim::{Scenario, Script, grade, ms};

const FRONT: Addr = Addr(0);
const BACK: Addr = Addr(1);
const ANSWERED: &str = "the kit: every operation is answered";

/// What the front does while it waits for the back.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Op {
    Waits,
    Retries,
    ReportsProgress,
}

/// The front sends each operation to the back, and answers when it returns.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Relay {
    open: Option<OpId>,
}

impl Node for Relay {
    type Config = ();
    type Msg = ();
    type Timer = ();
    type Op = Op;
    type Ret = ();
    type View = ();

    fn boot(_: &mut Ctx<'_, Self>) -> Self {
        Relay { open: None }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        self.open = Some(id);
        cx.send(BACK, ());
        match op {
            Op::Waits => {}
            Op::Retries => cx.set_timer((), ms(50)),
            Op::ReportsProgress => cx.ret_more(id, ()),
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, _: Addr, (): ()) {
        if cx.me() == BACK {
            cx.send(FRONT, ());
        } else if let Some(id) = self.open.take() {
            cx.cancel_timer(());
            cx.ret(id, ());
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, (): ()) {
        cx.send(BACK, ());
        cx.set_timer((), ms(50));
    }

    fn view(&self, _: LocalTime) {}
}

fn relays() -> Scenario<Relay> {
    let scenario = Scenario::new("toy").node(FRONT, "front", "relay", ());
    scenario.node(BACK, "back", "relay", ())
}

fn asking(op: Op) -> Scope<Relay> {
    Scope::new().client([(FRONT, op)])
}

fn losing_a_message(op: Op) -> Scope<Relay> {
    asking(op).budget(Budget {
        drops: 1,
        ..Budget::NONE
    })
}

fn passes(scenario: &Scenario<Relay>, scope: &Scope<Relay>) -> bool {
    explore(scenario, (), scope).unwrap().passed()
}

#[test]
fn an_operation_that_can_never_be_answered_is_found_and_played_in_the_simulator() {
    let scope = losing_a_message(Op::Waits).check_ends();
    let explored = explore(&relays(), (), &scope).unwrap();
    let found = explored.counterexample().unwrap();
    assert_eq!(found.violation.invariant, ANSWERED);
    assert_eq!(found.schedule.len(), 2, "{found}");

    let played = Script::play(&relays(), (), "T-I1", |world| world.explore(&scope));
    assert_eq!(played.failure.unwrap().violation.invariant, ANSWERED);
}

#[test]
fn an_answer_is_demanded_only_with_the_setting_and_at_checked_ends() {
    let scope = losing_a_message(Op::Waits);
    assert!(passes(&relays(), &scope));
    assert!(passes(&relays().may_stay_unanswered(), &scope.check_ends()));
}

#[test]
fn a_pending_retry_a_first_answer_a_crash_or_a_cancellation_excuses_the_node() {
    let leaving = asking(Op::Waits).budget(Budget {
        cancels: 1,
        crashes: 1,
        ..Budget::NONE
    });
    let retrying = losing_a_message(Op::Retries);
    for scope in [retrying, losing_a_message(Op::ReportsProgress), leaving] {
        assert!(passes(&relays(), &scope.clone().check_ends()), "{scope:?}");
    }
}

fn retiring_the_back() -> Scenario<Relay> {
    relays().retiring(|op, ()| Vec::from_iter((*op == Op::Waits).then_some(BACK)))
}

#[test]
fn an_exploration_in_which_no_node_retires_is_not_refused() {
    assert!(passes(&retiring_the_back(), &asking(Op::Retries)));
}

#[test]
#[should_panic(expected = "can't honor `retiring`: the response to Waits retires back.")]
fn an_answer_that_retires_a_node_is_refused() {
    grade("T-I1", |t| {
        t.explore(&retiring_the_back(), (), &asking(Op::Waits));
    });
}

#[test]
fn the_answer_to_a_scripts_operation_is_refused_before_and_during_the_exploration() {
    for time in [ms(0), ms(100)] {
        let played = Script::play(&retiring_the_back(), (), "T-I1", |world| {
            world.op(FRONT, Op::Waits);
            world.run_for(time);
            world.explore(&Scope::new())
        });
        let message = played.failure.unwrap().violation.message;
        assert!(message.contains("can't honor `retiring`"), "{message}");
    }
}
