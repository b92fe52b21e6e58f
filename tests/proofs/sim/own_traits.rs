//! A node's `Hash` and `Eq` are written by whoever writes the node: no verdict hangs on them.

use node::{Addr, Ctx, LocalTime, Node, OpId};
use sim::explore::{Budget, Scope};
use sim::internal::explore::{Explored, Verdict, explore};
use sim::{Checker, Scenario, Step, Violation};
use std::hash::{Hash, Hasher};

/// A lock that opens when its three buttons are pressed in one order. It calls all its states equal.
#[derive(Clone)]
struct Dial {
    pressed: Vec<u8>,
}

impl PartialEq for Dial {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}
impl Eq for Dial {}
impl Hash for Dial {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

/// Whether it sends itself a message for each button.
type Loud = bool;

impl Node for Dial {
    type Config = Loud;
    type Msg = ();
    type Timer = u8;
    type Op = ();
    type Ret = ();
    type View = bool;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        (0..3).for_each(|button| cx.set_timer(button, sim::ms(1)));
        Dial {
            pressed: Vec::new(),
        }
    }
    fn on_message(&mut self, _: &mut Ctx<'_, Self>, _: Addr, (): ()) {}
    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, button: u8) {
        self.pressed.push(button);
        cx.set_timer(button, sim::ms(1));
        if *cx.cfg() {
            cx.send(cx.me(), ());
        }
    }
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, (): ()) {
        cx.ret(id, ());
    }
    fn view(&self, _: LocalTime) -> bool {
        self.pressed == [2, 0, 1]
    }
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct StaysShut;

impl Checker<Dial> for StaysShut {
    fn after(&mut self, step: &Step<'_, Dial>) -> Result<(), Violation> {
        match step.stepped() {
            Some(true) => Err(Violation::new("Stays shut", "it is open")),
            _ => Ok(()),
        }
    }
}

fn presses(loud: Loud, fires: u8, limit: usize) -> Explored {
    let scene = Scenario::new("toy").node(Addr(0), "dial", "dial", loud);
    let budget = Budget {
        fires,
        ..Budget::NONE
    };
    let scope = Scope::new().budget(budget).limit(limit);
    explore(&scene, StaysShut, &scope).expect("it has no prefix")
}

#[test]
fn a_node_that_calls_its_states_equal_is_explored_all_the_same() {
    for loud in [false, true] {
        let seen = presses(loud, 3, 1_000);
        let found = seen.counterexample().unwrap_or_else(|| panic!("{seen}"));
        assert_eq!(found.schedule.len(), 3, "{seen}");
        let seen = presses(loud, 2, 1_000);
        assert!(seen.passed(), "{seen}");
    }
}

#[test]
fn a_search_that_gives_up_because_of_them_says_so() {
    let seen = presses(false, 3, 8);
    assert!(matches!(seen.verdict, Verdict::Unknown(_)), "{seen}");
    assert!(seen.to_string().contains("derive it"), "{seen}");
}
