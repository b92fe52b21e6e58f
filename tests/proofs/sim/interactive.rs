//! An interactive run: each choice leads where the simulator says, and the way back is the shorter path.

use crate::{commit, election, lease, odd, stage};
use commit::Process;
use election::{Bug, Raft};
use lease::Lease;
use sim::explore::{Budget, Scope};
use sim::internal::Takeover;
use sim::internal::explore::{Choice, explore, replay};
use sim::internal::interactive::{AnyScene, Deed, Frame, InteractiveRun, Scene, Topic, retrace};
use sim::internal::trace::Kind;
use sim::ms;
use stage::{OneHolder, OneLeader, OneOutcome, committers, lenders, voters};

fn election(bug: Bug) -> Scene<Raft> {
    Scene::new("election", voters(bug), OneLeader::default()).watching(["Election safety"])
}

fn lending(from_reply: bool) -> Scene<Lease> {
    Scene::new("lending", lenders(from_reply), OneHolder).timed(ms(10))
}

/// The deed that `word` names on the card of that topic, node and text.
fn deed(frame: &Frame, topic: Topic, node: u32, word: &str) -> Deed {
    let mut cards = frame
        .offers
        .iter()
        .filter(|o| o.topic == topic && o.node == node);
    let found = cards.find_map(|o| o.deeds.iter().find(|d| d.word == word));
    found
        .unwrap_or_else(|| panic!("no {word} for {topic:?} of {node} in {:#?}", frame.offers))
        .clone()
}

fn choose(run: &mut InteractiveRun<'_, Raft>, topic: Topic, node: u32, word: &str) -> Frame {
    for step in deed(&run.look(1), topic, node, word).steps {
        run.take(&step).expect("an offer's step is a choice");
    }
    run.look(1)
}

#[test]
fn a_leader_is_elected_by_hand_and_each_step_has_words() {
    let scene = election(Bug::None);
    let mut run = InteractiveRun::new(&scene);
    choose(&mut run, Topic::Timer, 1, "Fire");
    choose(&mut run, Topic::Message, 2, "Deliver");
    let frame = choose(&mut run, Topic::Message, 1, "Deliver");
    let view = frame.nodes[0].view.as_ref().expect("it is up");
    assert_eq!(view["role"], "Leader");
    let before = frame.nodes[0].before.as_ref().expect("it was up");
    assert_eq!(before["role"], "Candidate", "what changed is told");
    assert_eq!(frame.said.len(), 3);
    assert!(
        frame.said[1].starts_with("voter 2 receives “RequestVote"),
        "{}",
        frame.said[1]
    );
    assert_eq!((frame.broken, frame.parted), (None, None));
    assert!(frame.trace.violation.is_none() && frame.figure.contains("receives"));
}

#[test]
fn a_fault_is_only_reported_if_the_handler_reaches_it() {
    let scene = election(Bug::None);
    let start = InteractiveRun::on(&scene, Vec::new()).look(0);
    let timer = deed(&start, Topic::Timer, 1, "Fire");
    let fire = timer.steps.last().expect("a step");

    for (fault, clause, state) in [
        ("cut 1", "it crashes after 1 effect", "down"),
        ("cut 99", "the crash misses", "up"),
        ("stall 1", "it is paused after 1 effect", "paused"),
        ("stall 99", "the pause misses", "up"),
        ("badsync 0", "its sync fails", "down"),
        ("badsync 9", "the disk fault misses", "up"),
    ] {
        let step = format!("{fire} | {fault}").parse().expect("a choice");
        let frame = InteractiveRun::on(&scene, vec![step]).look(1);
        assert!(frame.said[0].contains(clause), "{:?}", frame.said);
        assert_eq!(frame.nodes[0].state, state, "{fault}");
    }
}

#[test]
fn a_scene_that_stops_checking_at_a_crash_says_so_even_after_the_restart() {
    let unchecked = |scene: &Scene<Raft>, steps: &[&str]| {
        let path = steps.iter().map(|step| step.parse().expect("a choice"));
        let run = InteractiveRun::on(scene, path.collect());
        run.look(1).unchecked
    };
    let scene = election(Bug::None).until_a_crash();

    assert!(unchecked(&scene, &[]).is_empty());
    assert_eq!(
        unchecked(&scene, &["crash 1", "restart 1"]),
        ["Election safety"]
    );
    assert!(unchecked(&election(Bug::None), &["crash 1"]).is_empty());
}

#[test]
fn a_handler_that_stops_its_node_is_not_reported_as_interrupted() {
    let scenario = odd::scenario(odd::Odd::Panics).stops_on("the sum is");
    let scene = Scene::new("stopping", scenario, ()).asking([(node::Addr(0), 1)]);
    let start = InteractiveRun::on(&scene, Vec::new()).look(0);
    let request = deed(&start, Topic::Ask, 0, "Ask");
    let ask = request.steps.last().expect("a step");

    for (fault, clause) in [
        ("cut 1", "the crash misses"),
        ("stall 1", "the pause misses"),
    ] {
        let step = format!("{ask} | {fault}").parse().expect("a choice");
        let frame = InteractiveRun::on(&scene, vec![step]).look(1);
        assert!(frame.said[0].contains(clause), "{:?}", frame.said);
        assert_eq!(frame.nodes[0].state, "down", "{fault}");
    }
}

#[test]
fn the_same_path_leads_to_the_same_state_and_back_is_the_shorter_path() {
    let scene = election(Bug::None);
    let mut run = InteractiveRun::new(&scene);
    let mut hashes = vec![run.look(1).hash];
    for (topic, node, word) in [
        (Topic::Timer, 1, "Fire"),
        (Topic::Message, 2, "Drop"),
        (Topic::Message, 3, "Deliver, keep a copy"),
        (Topic::Node, 3, "Crash"),
        (Topic::Node, 3, "Restart"),
        (Topic::Node, 2, "Pause"),
        (Topic::Node, 1, "Cut off"),
    ] {
        hashes.push(choose(&mut run, topic, node, word).hash);
    }
    let text: Vec<String> = run.path().iter().map(Choice::to_string).collect();
    let parsed = text
        .iter()
        .map(|step| step.parse().expect("it is a choice"));
    assert_eq!(
        InteractiveRun::on(&scene, parsed.collect()).look(1).hash,
        hashes[7]
    );
    while let Some(hash) = hashes.pop() {
        assert_eq!(run.look(1).hash, hash);
        assert_eq!(run.back(), !hashes.is_empty());
    }
}

#[test]
fn a_violation_has_its_name_and_nothing_comes_after_it() {
    let scene = election(Bug::NoSync);
    let mut run = InteractiveRun::new(&scene);
    for node in [1, 3] {
        choose(&mut run, Topic::Timer, node, "Fire");
    }
    let votes = |run: &mut InteractiveRun<'_, Raft>, candidate: u32| {
        let asks = run.look(1).offers.into_iter();
        let mut asks = asks.filter(|o| (o.from, o.node) == (Some(candidate), 2));
        let step = asks.next().expect("it asks node 2").deeds[0].steps[0].clone();
        run.take(&step).expect("a choice");
        choose(run, Topic::Message, candidate, "Deliver")
    };
    // To begin with, nobody hears the other candidate.
    for (from, to) in [(1, 3), (3, 1)] {
        let lost = format!("lose {from}>{to} RequestVote {{ term: 1 }}");
        run.take(&lost).expect("a choice");
    }
    assert_eq!(votes(&mut run, 1).broken, None);
    choose(&mut run, Topic::Node, 2, "Crash");
    choose(&mut run, Topic::Node, 2, "Restart");
    let frame = votes(&mut run, 3);
    let broken = frame.broken.expect("voter 2 voted twice");
    assert_eq!(broken.invariant, "Election safety");
    assert!(frame.offers.is_empty() && frame.trace.violation.is_some());
    assert_eq!(frame.path.len(), run.path().len());
    // The unsynced vote might as well have been kept.
    let kept = frame
        .path
        .iter()
        .map(|s| s.replace("crash 2", "crash 2 | keep vote=1"));
    let kept = kept.map(|s| s.parse().expect("a choice")).collect();
    let frame = InteractiveRun::on(&scene, kept).look(1);
    assert_eq!(frame.broken, None);
    let parted = frame.parted.expect("there is no second vote to deliver");
    assert_eq!(parted.after, frame.path.len());
    assert!(
        parted.why.contains("no such message is waiting"),
        "{}",
        parted.why
    );
}

#[test]
fn what_cannot_be_taken_is_said_and_the_rest_stands() {
    let scene = election(Bug::None);
    for (step, why) in [
        ("fire 9 Election", "no node"),
        ("ask 0@1 Anything", "do not ask"),
        ("deliver 1>2 Vote", "no such message is waiting"),
        ("restart 1", "is up"),
        ("cancel 3", "hasn't sent a request"),
    ] {
        let path = ["fire 1 Election", step, "crash 1"].map(|s| s.parse().expect("a choice"));
        let frame = InteractiveRun::on(&scene, path.to_vec()).look(1);
        let parted = frame.parted.unwrap_or_else(|| panic!("{step} was taken"));
        assert_eq!((parted.after, parted.step.as_str()), (1, step));
        assert!(parted.why.contains(why), "{}", parted.why);
        assert_eq!((frame.path.len(), frame.said.len()), (1, 1));
        assert!(frame.broken.is_none() && !frame.offers.is_empty());
        assert!(frame.trace.violation.is_none());
    }
}

#[test]
fn time_passes_when_it_is_chosen_and_a_timer_waits_until_it_is_due() {
    let scene = lending(false);
    let run = InteractiveRun::new(&scene);
    let frame = run.look(1);
    let due = frame.offers.iter().find(|o| o.topic == Topic::Timer);
    let due = due.and_then(|o| o.due).expect("a timer with its time");
    let client = frame
        .offers
        .iter()
        .find(|o| o.topic == Topic::Timer)
        .map(|o| o.node);
    let fire = deed(
        &frame,
        Topic::Timer,
        client.unwrap_or_default(),
        "Wait, then fire",
    );
    assert_eq!(fire.steps.len(), 2);
    let path = fire.steps.iter().map(|s| s.parse().expect("a choice"));
    let after = InteractiveRun::on(&scene, path.collect()).look(2);
    assert_eq!(i64::try_from(after.now), Ok(due));
    assert!(after.offers.iter().any(|o| o.topic == Topic::Message));
    let path = vec!["wait 3ms".parse().expect("a choice")];
    assert_eq!(InteractiveRun::on(&scene, path).look(1).now, 3_000);
}

#[test]
fn a_takeover_after_a_crash_can_run_the_timers_that_the_path_left_overdue() {
    let play = |takeover| {
        let mut scenario = lenders(false);
        scenario.internal.detailed = true;
        scenario.internal.takeover = takeover;
        let scene = Scene::new("lending", scenario, OneHolder).timed(ms(10));
        let path = ["wait 5000ms", "crash 0"].map(|step| step.parse().expect("a choice"));
        InteractiveRun::on(&scene, path.into()).look(0).trace
    };

    // The first choice is to run on for 10 ms.
    let trace = play(Some(Takeover {
        after: play(None).events.len(),
        choices: vec![1],
    }));
    assert_eq!(trace.violation, None);
    assert_eq!(trace.chosen.len(), 1);
    let fired = trace.events.iter().find(|event| event.k == Kind::Timer);
    assert!(fired.expect("a timer fires").t >= 5_000_000);
}

#[test]
fn a_schedule_of_the_explorer_is_a_path() {
    let scope = Scope::new().budget(Budget {
        fires: 2,
        crashes: 1,
        ..Budget::default()
    });
    let seen = explore(&voters(Bug::NoSync), OneLeader::default(), &scope).expect("no prefix");
    let found = seen.counterexample().expect("two leaders").clone();
    let scene = election(Bug::NoSync);
    let frame = InteractiveRun::on(&scene, found.schedule).look(1);
    assert_eq!(
        frame.broken.map(|b| b.invariant),
        Some("Election safety".into())
    );
}

#[test]
fn a_recorded_run_is_taken_up_until_it_breaks_the_same() {
    let scope = Scope::new().budget(Budget {
        fires: 2,
        crashes: 1,
        ..Budget::default()
    });
    let scenario = voters(Bug::NoSync);
    let seen = explore(&scenario, OneLeader::default(), &scope).expect("no prefix");
    let found = seen.counterexample().expect("two leaders");
    let trace = replay(&scenario, OneLeader::default(), &scope, &found.schedule).trace;
    let scenes = [election(Bug::NoSync)];
    let (at, path, left_out) = retrace(&scenes, &trace).expect("the nodes are the scene's");
    assert_eq!((at, left_out), (0, Vec::<String>::new()));
    let frame = InteractiveRun::on(&scenes[0], path.clone()).look(1);
    assert_eq!(
        frame.broken.map(|b| b.invariant),
        Some("Election safety".into())
    );
    // Among scenes of other node types, the run finds its own.
    let mixed: [Box<dyn AnyScene>; 2] = [Box::new(lending(false)), Box::new(election(Bug::NoSync))];
    assert_eq!(retrace(&mixed, &trace), Some((1, path.clone(), Vec::new())));
    assert_eq!(mixed[1].look(path.clone(), 1).hash, frame.hash);
    // A scene that misses this violation says so, whether it lists the invariant or not.
    let blind = || Scene::new("blind", voters(Bug::NoSync), ());
    for scene in [blind(), blind().watching(["Election safety"])] {
        let (_, _, left_out) = retrace(&[scene], &trace).expect("the nodes are the scene's");
        assert!(left_out[0].contains("Election safety"), "{left_out:?}");
    }
    // The second leader needs a crash, so a scene that stops checking there doesn't see it.
    let lenient = election(Bug::NoSync).until_a_crash();
    let frame = InteractiveRun::on(&lenient, path.clone()).look(1);
    assert_eq!(frame.broken, None);
    // Other code: the same run, and all is well.
    let right = election(Bug::None);
    assert_eq!(InteractiveRun::on(&right, path).look(1).broken, None);
}

#[test]
fn a_task_that_is_still_to_do_and_a_panic_are_told_apart() {
    let scene: Scene<Process> = Scene::new("commit", committers(true), OneOutcome::default());
    assert_eq!(InteractiveRun::new(&scene).look(1).broken, None);
    let todo = Scene::new("unfinished", unfinished::scenario(false), ());
    let broken = InteractiveRun::new(&todo)
        .look(1)
        .broken
        .expect("it does not even boot");
    assert_eq!(broken.todo.as_deref(), Some("task 1.1"));
    let panics = Scene::new("unfinished", unfinished::scenario(true), ());
    let broken = InteractiveRun::new(&panics)
        .look(1)
        .broken
        .expect("it panics");
    assert_eq!(
        (broken.todo, broken.message.as_str()),
        (None, "no such luck")
    );
    assert!(broken.place.is_some_and(|p| p.contains("interactive.rs")));
}

/// A node whose boot is not written yet, or wrong.
mod unfinished {
    use node::{Addr, Ctx, LocalTime, Node, OpId};
    use sim::Scenario;

    #[derive(Clone, PartialEq, Eq, Hash)]
    pub struct Unfinished;

    pub fn scenario(panics: bool) -> Scenario<Unfinished> {
        Scenario::new("toy").node(Addr(1), "one", "one", panics)
    }

    impl Node for Unfinished {
        type Config = bool;
        type Msg = ();
        type Timer = ();
        type Op = ();
        type Ret = ();
        type View = ();
        fn boot(cx: &mut Ctx<'_, Self>) -> Self {
            match cx.cfg() {
                true => panic!("no such luck"),
                false => todo!("task 1.1"),
            }
        }
        fn on_message(&mut self, _: &mut Ctx<'_, Self>, _: Addr, (): ()) {}
        fn on_timer(&mut self, _: &mut Ctx<'_, Self>, (): ()) {}
        fn on_op(&mut self, _: &mut Ctx<'_, Self>, _: OpId, (): ()) {}
        fn view(&self, _: LocalTime) {}
    }
}
