//! Stories: their faults happen as ordered, end in time, and replay only from a story's keys.

use crate::highest::{Design, Highest, NODES, Op, Ret};
use crate::judge::{JUDGE, scenario};
use sim::judge::{Plot, Story};
use sim::{Faults, KeptRun, grade, ms};
use std::panic::catch_unwind;

const WRITER: u32 = 0;
const READER: u32 = 1;

fn tell(design: Design, plot: Plot<Highest>) {
    grade("Linearizable", |t| {
        let scenarios = [scenario(design, Faults::none())];
        t.stories(&scenarios, JUDGE, &[plot], 2_000);
    });
}

fn power_cut_after_a_write(story: &mut Story<Highest>) {
    story.ask(WRITER, NODES[0], &|_| Op::Raise(7));
    story.wait(ms(20)..ms(30));
    story.step_wall(NODES[0], 5);
    story.crash(&NODES);
    story.start(&NODES);
    story.ask(READER, NODES[1], &|_| Op::Read);
}

fn loses_a_write() {
    tell(Design::NeverSyncs, power_cut_after_a_write);
}

#[test]
fn a_failure_shrinks_and_replays_from_its_keys() {
    tell(Design::Right, power_cut_after_a_write);
    let panic = catch_unwind(loses_a_write).unwrap_err();
    let report = panic.downcast_ref::<String>().unwrap();
    let (_, options) = report.split_once("--seed ").unwrap();
    let (seed, keys) = options.split_once(" --keep ").unwrap();
    assert_eq!(keys, "\"aim:1000@2,scene:1000#1\"");
    let fails = |keys| {
        let run = KeptRun::of(loses_a_write, 1, seed.parse().unwrap()).with(keys);
        let panic = catch_unwind(|| run.check()).err();
        panic.is_some_and(|it| it.downcast_ref::<String>().unwrap().contains("Value(0)"))
    };
    assert!(fails("aim:1000@2,scene:1000#1"));
    assert!(!fails("scene:1000#1"), "the crash is left out");
    assert!(!fails("aim:1000@2,scene:1000#2"), "another part");
    assert!(!fails("aim:1000@2,scene:0#0"), "a search has these keys");
}

#[test]
fn a_held_message_waits_until_it_is_released_or_repeated() {
    let plots: [Plot<Highest>; 2] = [
        |story| hold_until(story, Story::release),
        |story| hold_until(story, |story| story.repeat(NODES[1], ms(0), 1)),
    ];
    for plot in plots {
        tell(Design::Right, plot);
    }
}

fn hold_until(story: &mut Story<Highest>, deliver: Plot<Highest>) {
    story.hold(&NODES[..1], &NODES);
    story.ask(WRITER, NODES[0], &|_| Op::Raise(7));
    story.stop_holding();
    story.wait_until(ms(100));
    assert_eq!(story.calls()[0].answer(), None);
    deliver(story);
    story.wait_until(ms(110));
    assert_eq!(story.calls()[0].answer(), Some(&Ret::Done));
}

#[test]
fn faults_end_in_time_whatever_the_plot_orders() {
    tell(Design::NeedsAll, |story| {
        for time in [ms(0), ms(1_600)] {
            story.wait_until(time);
            story.hold(&NODES, &NODES);
            story.separate(&NODES[..1], &NODES);
            story.crash(&NODES[1..2]);
            story.pause(NODES[2]);
        }
        story.ask(WRITER, NODES[0], &|_| Op::Raise(7));
        story.wait_until(ms(1_620));
        assert_eq!(story.calls()[0].answer(), Some(&Ret::Done));
    });
}
