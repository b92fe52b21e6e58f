//! What the report of an unanswered operation says.

use crate::judge::{JUDGE, failure_of};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use sim::internal::{RunSpec, run};
use sim::{Ask, Faults, Retries, Scenario, Turn, ms};
use std::time::Duration;

/// Polls the other node at the configured interval, and never answers.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Poller;

impl Node for Poller {
    type Config = Duration;
    type Msg = String;
    type Timer = ();
    type Op = ();
    type Ret = ();
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        cx.set_timer((), ms(1));
        Poller
    }
    fn on_op(&mut self, _: &mut Ctx<'_, Self>, _: OpId, (): ()) {}
    fn on_message(&mut self, _: &mut Ctx<'_, Self>, _: Addr, _: String) {}
    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, (): ()) {
        cx.send(Addr(3 - cx.me().0), "Write(7, Unlock)".into());
        cx.set_timer((), *cx.cfg());
    }
    fn view(&self, _: LocalTime) {}
}

fn polling(interval: Duration) -> Scenario<Poller> {
    let ask = |_: &Turn<'_, Poller>| {
        Some(Ask {
            node: Addr(1),
            op: (),
            after: ms(1),
        })
    };
    Scenario::new("toy")
        .node(Addr(1), "teller", "", interval)
        .node(Addr(2), "store", "", ms(500))
        .client("Ann", ask)
        .retrying(Retries::new(|()| false))
        .lasting(ms(500), ms(1_500))
}

#[test]
fn only_a_run_with_faults_speaks_of_their_end() {
    for (drop, end) in [
        (0.0, "at its deadline, 1500.000 ms"),
        (1.0, "when all faults had ended"),
    ] {
        let scenario = polling(ms(100)).with_faults(Faults {
            drop,
            ..Faults::none()
        });
        let failure = run(&scenario, JUDGE.1, &RunSpec::default()).failure;
        let said = failure.unwrap().violation.message;
        assert!(said.ends_with(end), "{said}");
    }
}

#[test]
fn a_busy_node_is_reported_with_what_it_repeats() {
    let report = |interval| failure_of(|t| drop(t.judge(&[polling(interval)], JUDGE.1, 1)));
    let (busy, idle) = (report(ms(10)), report(ms(100)));
    let lines = "teller is busy:\n  it sends 100 × Write Unlock\n  others send it 2 × Write Unlock";
    assert!(busy.contains(lines), "{busy}");
    assert!(!idle.contains("is busy"), "{idle}");
}
