//! Breaks each of the simulator's rules on purpose, to show that its check fires.

use super::Stage;
use crate::check::Event;
use crate::disk::Kept;
use crate::erased::Erased;
use crate::machine::Progress;
use crate::panics::{self, OUR_BUG};
use crate::world::World;
use crate::world::cause::Cause;
use crate::world::host::Waiting;
use crate::world::network::UncheckedRet;
use crate::world::queue::Scheduled;
use crate::{Scenario, Script, Test, grade, ms};
use node::driver::{Effect, Input};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Command;

/// A node that never responds. Each operation sends a message and sets the timer to that many
/// milliseconds, or cancels it for 0. The view counts the timer's firings.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Alarm(u32);

impl Node for Alarm {
    type Config = ();
    type Msg = ();
    type Timer = ();
    type Op = u64;
    type Ret = ();
    type View = u32;

    fn boot(_: &mut Ctx<'_, Self>) -> Self {
        Alarm(0)
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, _: OpId, after: u64) {
        cx.send(cx.me(), ());
        match after {
            0 => cx.cancel_timer(()),
            _ => cx.set_timer((), ms(after)),
        }
    }

    fn on_message(&mut self, _: &mut Ctx<'_, Self>, _: Addr, (): ()) {}
    fn on_timer(&mut self, _: &mut Ctx<'_, Self>, (): ()) {
        self.0 += 1;
    }

    fn view(&self, _: LocalTime) -> u32 {
        self.0
    }
}

type TestWorld = World<Alarm, Erased<Alarm>>;
/// A phrase from a rule's message, and a function that breaks that rule.
type Breach = (&'static str, fn(&mut TestWorld));

fn scenario() -> Scenario<Alarm> {
    Scenario::new("alarm")
        .node(Addr(1), "one", "node", ())
        .node(Addr(2), "two", "node", ())
}

/// Returns a world at 0.5 ms, in which the first node has an open call, a message that arrives at 1
/// ms, and a timer that's due at 5 ms.
fn busy_world() -> TestWorld {
    let mut world = World::scripted(&scenario(), Erased::new(()));
    world.boot_all();
    world.ask(0, 5, None, 0);
    world.skip_to(500);
    world
}

fn crash(world: &mut TestWorld) {
    world.crash_keeping(0, |_, _| Kept::SYNCED);
}

fn step(world: &mut TestWorld) {
    let _ = world.step(0, &Cause::Timer(&()), Input::Timer(()));
}

#[track_caller]
fn assert_fires(rule: &str, code: impl FnOnce()) {
    let message = panics::catch_expected(code).expect_err(rule).message;
    assert!(
        message.starts_with(OUR_BUG) && message.contains(rule),
        "{rule}: {message}"
    );
}

#[test]
fn the_stages_of_a_handler_keep_their_order() {
    let without_step: [fn(&mut TestWorld); 3] = [
        |world| _ = world.settle(0, &Cause::Boot, Ok(())),
        |world| world.after(0, Event::Timer(&())),
        |world| world.finish(0, Progress::Done),
    ];
    for breach in without_step {
        assert_fires("`step`, `settle`", || breach(&mut busy_world()));
    }

    let after_step: [fn(&mut TestWorld); 7] = [
        step,
        |world| world.after(1, Event::Timer(&())),
        |world| world.finish(0, Progress::Done),
        |world| world.cut_link(0, 1),
        |world| _ = world.advance(1_000),
        |world| _ = world.fork(),
        |world| world.end(),
    ];
    for breach in after_step {
        let mut world = busy_world();
        step(&mut world);
        assert_fires("`step`, `settle`", || breach(&mut world));
    }
}

#[test]
fn each_cheap_check_fires() {
    let breaches: [Breach; 12] = [
        ("time never goes back", |world| world.skip_to(499)),
        ("time never goes back", |world| {
            world.core.net.queue.push(499, Scheduled::Quiet);
            world.advance(1_000);
        }),
        ("down or paused", |world| {
            crash(world);
            world.on_timer(0, ());
        }),
        ("down or paused", |world| {
            world.pause(0);
            world.on_timer(0, ());
        }),
        ("only a node that's down boots", |world| world.boot(0)),
        ("only a node that's up is paused", |world| {
            crash(world);
            world.pause(0);
        }),
        ("only a node that's up has effects", |world| {
            crash(world);
            world.resume(0);
        }),
        ("down after its crash", |world| world.show_crash(0, "")),
        ("left over", |world| {
            world.core.out.effects.push(Effect::Note(String::new()));
            world.on_timer(0, ());
        }),
        ("every response", |world| {
            world.core.stage = Stage::Shown(0);
            world
                .core
                .net
                .unchecked_rets
                .push(UncheckedRet { call: 0, ret: 0 });
            world.finish(0, Progress::Done);
        }),
        ("arrives only once", |world| {
            world.core.net.packets.take(0);
            world.core.checks_everything = false;
            world.advance(1_000);
        }),
        ("a script, at 0.500 ms", |world| world.boot(0)),
    ];
    for (rule, breach) in breaches {
        assert_fires(rule, || breach(&mut busy_world()));
    }
}

#[test]
fn each_costly_check_fires_but_only_if_it_is_wanted() {
    let breaches: [Breach; 7] = [
        ("one time of arrival", |world| {
            world.core.net.queue.cancel(Scheduled::Deliver(0));
        }),
        ("a crash leaves no", |world| {
            crash(world);
            world.core.hosts[0].timers[0].active = true;
        }),
        ("only waits for a paused node", |world| {
            world.core.hosts[0].wait(Waiting::Timer(()));
        }),
        ("overdue", |world| {
            world.pause(0);
            world.core.hosts[0].waiting.push_back(Waiting::Timer(()));
        }),
        ("asks for each timer", |world| {
            let timer = Scheduled::Timer { host: 0, entry: 0 };
            world.core.net.queue.cancel(timer);
        }),
        ("asks for each timer", |world| {
            world.core.hosts[0].timers[0].due = LocalTime::default();
        }),
        ("no client waits", |world| {
            crash(world);
            world.core.net.calls[0].gone = false;
        }),
    ];
    for (rule, breach) in breaches {
        let mut world = busy_world();
        world.check_everything();
        breach(&mut world);

        world.core.checks_everything = false;
        world.advance(500);
        world.core.checks_everything = true;
        assert_fires(rule, || _ = world.advance(500));
    }
}

#[test]
#[ignore = "run in a process of its own by `the_variable_turns_on_the_costly_checks`"]
fn everything_is_checked() {
    assert!(busy_world().core.checks_everything);
}

#[test]
fn the_variable_turns_on_the_costly_checks() {
    let passes_with = |value| {
        let output = Command::new(std::env::current_exe().unwrap())
            .args(["everything_is_checked", "--ignored"])
            .env("LAB_SELF_CHECK", value)
            .output();
        output.unwrap().status.success()
    };
    assert!(passes_with("1") && !passes_with(""));
}

#[test]
fn a_test_blames_the_simulator_and_not_the_node() {
    fn scripted(test: &mut Test) {
        test.script(&scenario(), (), |run: &mut Script<Alarm>| run.world.boot(0));
    }
    let bodies: [fn(&mut Test); 3] = [
        scripted,
        |_| busy_world().boot(0),
        |test| _ = test.must_panic(|| busy_world().boot(0)),
    ];
    for body in bodies {
        let report = catch_unwind(AssertUnwindSafe(|| grade("Mine", body))).unwrap_err();
        let report = report.downcast::<String>().unwrap();
        assert!(
            report.starts_with(&format!("self-check: {OUR_BUG}")),
            "{report}"
        );
        assert!(!report.contains("panic"), "{report}");
    }
}

#[test]
fn a_canceled_timer_works_again_after_a_reader_has_skipped_its_time() {
    let mut world = busy_world();
    world.ask(0, 0, None, 1);
    world.postpone_all(10_000);
    world.check_everything();

    world.ask(0, 5, None, 2);
    world.run_until(20_000);
    assert_eq!(world.host(0).view(world.now()), Some(1));
}
