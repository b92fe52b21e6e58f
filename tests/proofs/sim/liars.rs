//! No checker passes a node that lies, in any way of running: the test fails, or it is refused with the line to write instead.

use node::{Addr, Ctx, LocalTime, Node, OpId};
use sim::example::{Highest, SERVER};
use sim::prelude::*;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Under [`Highest`], this operation changes nothing.
const READ: u64 = 0;
/// Stands for an answer that never comes.
const MUTE: u64 = u64::MAX;
const OTHER: Addr = Addr(2);

/// Answers its calls after 10 ms, with the numbers of its configuration. The last number repeats.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Reciter(usize);

impl Node for Reciter {
    type Config = &'static [u64];
    type Msg = ();
    type Timer = OpId;
    type Op = u64;
    type Ret = u64;
    type View = ();

    fn boot(_: &mut Ctx<'_, Self>) -> Self {
        Reciter(0)
    }
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, _: u64) {
        cx.send(OTHER, ());
        cx.set_timer(id, ms(10));
    }
    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, id: OpId) {
        let answer = cx.cfg()[self.0.min(cx.cfg().len() - 1)];
        if answer != MUTE {
            cx.ret(id, answer);
        }
        self.0 += 1;
    }
    fn on_message(&mut self, _: &mut Ctx<'_, Self>, _: Addr, (): ()) {}
    fn view(&self, _: LocalTime) {}
}

/// The server recites `answers`, and the other node always says 0.
fn reciting(answers: &'static [u64]) -> Scenario<Reciter> {
    Scenario::<Reciter>::new("liars")
        .node(SERVER, "server", "server", answers)
        .node(OTHER, "other", "server", &[0])
        .client("Ann", |_| {
            Some(Ask {
                node: SERVER,
                op: READ,
                after: ms(100),
            })
        })
        .retrying(Retries::new(Highest::is_try_again))
        .may_stay_unanswered()
        .lasting(ms(1_000), ms(2_000))
}

const PROGRESS: Progress = Progress {
    invariant: "Progress",
    within: ms(1_000),
};

/// A user's checker, by where it looks for an answer of 999 or for a message.
#[derive(Clone, PartialEq, Eq, Hash)]
enum Own {
    Event,
    Calls,
    Counts,
}

impl Checker<Reciter> for Own {
    fn after(&mut self, step: &Step<'_, Reciter>) -> Result<(), Violation> {
        let is_broken = match self {
            Own::Event => matches!(step.event, Event::Ret { ret: 999, .. }),
            Own::Calls => step.calls().iter().any(|call| call.answer() == Some(&999)),
            Own::Counts => step.counts(SERVER).messages > 0,
        };
        if is_broken {
            Err(Violation::new("Own", "it is broken"))
        } else {
            Ok(())
        }
    }
}

/// The report of a test that fails, or "passed".
fn verdict(body: impl FnOnce(&mut Test)) -> String {
    match catch_unwind(AssertUnwindSafe(|| grade("The test", body))) {
        Ok(()) => "passed".to_string(),
        Err(report) => *report.downcast().unwrap(),
    }
}

fn read_twice(story: &mut Story<Reciter>) {
    for _ in 0..2 {
        story.ask(0, SERVER, &|_| READ);
        story.wait(ms(20)..ms(30));
    }
}

fn read_overlapping(run: &mut Script<Reciter>) {
    run.op(SERVER, READ);
    run.run_for(ms(5));
    run.op(SERVER, READ);
    run.run_for(ms(20));
    run.op(SERVER, READ);
    run.run_for(ms(2_000));
}

#[track_caller]
fn assert_simulated(answers: &'static [u64], checker: impl Checker<Reciter>, wanted: &str) {
    let all = [reciting(answers)];
    let search = Search::probing(|_, _| Some(READ));
    let verdicts = [
        verdict(|test| drop(test.judge(&all, checker.clone(), 3))),
        verdict(|test| test.swarm(&all[0], checker.clone())),
        verdict(|test| test.search(&all, checker.clone(), search, 2_000)),
        verdict(|test| test.stories(&all, checker.clone(), &[read_twice], 100)),
        verdict(|test| test.script(&all[0], checker.clone(), read_overlapping)),
    ];
    assert!(
        verdicts.iter().all(|it| it.starts_with(wanted)),
        "{verdicts:#?}"
    );
}

#[track_caller]
fn assert_explored(answers: &'static [u64], checker: impl Checker<Reciter>, wanted: &str) {
    let scenario = reciting(answers);
    let scope = Scope::new().client([(SERVER, READ); 2]).budget(Budget {
        fires: 2,
        ..Budget::NONE
    });
    for scope in [scope.clone(), scope.check_ends()] {
        let verdicts = [
            verdict(|test| test.explore(&scenario, checker.clone(), &scope)),
            verdict(|test| test.search_orders(&scenario, checker.clone(), &scope)),
            verdict(|test| {
                drop(test.script(&scenario, checker.clone(), |run| run.explore(&scope)))
            }),
        ];
        assert!(
            verdicts.iter().all(|it| it.contains(wanted)),
            "{verdicts:#?}"
        );
    }
}

#[test]
fn an_honest_node_passes() {
    assert_simulated(
        &[0],
        (Linearizable(Highest), PROGRESS, Own::Calls),
        "passed",
    );
    assert_explored(&[0], Own::Event, "passed");
}

#[test]
fn each_simulation_finds_a_wrong_answer() {
    assert_simulated(&[0, 999, 0], Linearizable(Highest), "Linearizable: ");
    for checker in [Own::Event, Own::Calls, Own::Counts] {
        assert_simulated(&[0, 999], checker, "Own: ");
    }
}

#[test]
fn each_simulation_finds_a_missing_answer() {
    assert_simulated(&[0, MUTE], PROGRESS, "Progress: ");
}

#[test]
fn the_explorer_finds_the_lie_or_refuses_the_checker() {
    let refusal = "Write `test.judge(&[scenario], checker, 200)`";
    assert_explored(&[0, 999], Own::Event, "Own: ");
    assert_explored(&[0, 999], Linearizable(Highest), refusal);
    assert_explored(&[0, 999], ((), Own::Calls), refusal);
    assert_explored(&[0, 999], Own::Counts, refusal);
    assert_explored(&[MUTE], PROGRESS, refusal);
}

#[test]
fn a_run_that_ends_before_any_deadline_is_no_pass() {
    let short = [reciting(&[MUTE]).lasting(ms(1_000), ms(500))];
    let report = verdict(|test| drop(test.judge(&short, PROGRESS, 1)));
    assert!(
        report.contains("Write `scenario.lasting(ms(1000), ms(2000))`"),
        "{report}"
    );
}

fn scripted(answers: &'static [u64], play: impl FnOnce(&mut Script<Reciter>)) -> String {
    verdict(|test| test.script(&reciting(answers), (Linearizable(Highest), PROGRESS), play))
}

#[test]
fn a_retried_read_may_return_the_same_or_a_newer_value() {
    let play = |run: &mut Script<Reciter>| {
        for op in [READ, 7, READ] {
            run.op(SERVER, op);
            run.run_for(ms(1));
        }
        run.run_for(ms(20));
    };
    assert_eq!(scripted(&[0, 7, 0], play), "passed");
    assert_eq!(scripted(&[0, 7, 7], play), "passed");
    assert!(scripted(&[0, 7, 8], play).contains("answers 0 with 8"));
}

#[test]
fn an_answer_that_its_retry_has_overtaken_is_blamed_on_its_own_node() {
    let report = scripted(&[999], |run| {
        run.op(SERVER, READ);
        run.pause(SERVER);
        run.op(OTHER, READ);
        run.run_for(ms(20));
        run.resume(SERVER);
        run.run_for(ms(20));
    });
    assert!(report.contains("server answers 0 with 999"), "{report}");
}

#[test]
fn only_a_retry_may_miss_a_write_that_was_confirmed_before_it() {
    let reading_by = |call: fn(&mut Script<Reciter>, Addr, u64) -> OpId| {
        scripted(&[7], |run| {
            run.op(OTHER, READ);
            run.pause(OTHER);
            run.op(SERVER, 7);
            run.run_for(ms(20));
            call(run, OTHER, READ);
            run.resume(OTHER);
            run.run_for(ms(20));
        })
    };
    assert_eq!(reading_by(Script::op), "passed");
    assert!(reading_by(Script::independent_op).starts_with("Linearizable: "));
}

#[test]
fn a_fault_of_a_script_excuses_a_missing_answer_unless_it_has_ended_before_the_call() {
    let after = |fault: fn(&mut Script<Reciter>)| {
        scripted(&[MUTE], |run| {
            fault(run);
            run.op(SERVER, READ);
            run.run_for(ms(2_000));
        })
    };
    assert_eq!(after(|run| run.crash(OTHER)), "passed");
    assert_eq!(after(|run| run.pause(OTHER)), "passed");
    assert_eq!(after(|run| run.isolate(OTHER)), "passed");
    assert_eq!(after(|run| run.hold_all()), "passed");
    assert_eq!(after(|run| run.drop_next(SERVER, OTHER, 1)), "passed");
    assert_eq!(after(|run| run.delay(SERVER, OTHER, ms(900))), "passed");
    let report = after(|run| {
        run.crash(OTHER);
        run.restart(OTHER);
    });
    assert!(report.starts_with("Progress: "), "{report}");
}
