//! The steps to look at, on a small server with one mistake at a time.

use lab_debugger::{Row, Run, Selection, Story, TraceFile};
use node::{Addr, Ctx, LocalTime, Node, OpId, append_record, load, save};
use serde::{Deserialize, Serialize};
use sim::internal::trace::Violation;
use sim::{Kept, Scenario, Script, ms};

const PRIMARY: Addr = Addr(1);
const BACKUP: Addr = Addr(2);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Mistake {
    NeverSaves,
    NeverSyncs,
    LeavesTornRecords,
    TakesAnyUpdate,
    DropsEarlyUpdates,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Msg {
    Update { version: u64, value: u64 },
    Ack { version: u64 },
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Op {
    Write(u64),
    Read,
}

/// A register with one backup. A write is answered when the backup has it, and is sent again once.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Register {
    value: u64,
    version: u64,
    waiting: Vec<(u64, OpId)>,
}

impl Register {
    fn replicate(&self, cx: &mut Ctx<'_, Self>) {
        let (version, value) = (self.version, self.value);
        cx.send(BACKUP, Msg::Update { version, value });
    }
}

impl Node for Register {
    type Config = Mistake;
    type Msg = Msg;
    type Timer = OpId;
    type Op = Op;
    type Ret = u64;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        Register {
            value: load(&cx.disk(), "value").unwrap_or_default(),
            version: 0,
            waiting: Vec::new(),
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        let Op::Write(value) = op else {
            return cx.ret(id, self.value);
        };
        self.value = value;
        self.version += 1;
        self.waiting.push((self.version, id));
        match *cx.cfg() {
            Mistake::NeverSyncs => save(&mut cx.disk(), "value", &value),
            Mistake::LeavesTornRecords => append_record(&mut cx.disk(), "log", &value),
            _ => {}
        }
        self.replicate(cx);
        cx.set_timer(id, ms(40));
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        match msg {
            Msg::Update { version, value } => {
                if version == self.version + 1 || *cx.cfg() == Mistake::TakesAnyUpdate {
                    (self.version, self.value) = (version, value);
                    cx.send(from, Msg::Ack { version });
                }
            }
            Msg::Ack { version } => {
                for (_, id) in self.waiting.extract_if(.., |it| it.0 == version) {
                    cx.ret(id, 0);
                }
            }
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, _: OpId) {
        if !self.waiting.is_empty() {
            self.replicate(cx);
        }
    }

    fn view(&self, _: LocalTime) {}
}

fn scenario(mistake: Mistake) -> Scenario<Register> {
    let nodes = Scenario::new("toy")
        .node(PRIMARY, "primary", "", mistake)
        .node(BACKUP, "backup", "", mistake);
    let mut scenario = nodes;
    scenario.internal.detailed = true;
    scenario
}

/// The run, with a verdict about the calls that `schedule` returns.
fn failed(
    scenario: &Scenario<Register>,
    schedule: impl FnOnce(&mut Script<Register>) -> Vec<OpId>,
) -> TraceFile {
    let mut played = Script::play(scenario, (), "", schedule);
    played.trace.violation = Some(Violation {
        t: played.trace.events.last().unwrap().t,
        invariant: "Promise".into(),
        message: "it is broken".into(),
        nodes: Vec::new(),
        calls: played.value.unwrap().iter().map(|id| id.number()).collect(),
        is_about_load: false,
        is_about_news: false,
    });
    TraceFile::from_json(&played.trace.to_json()).unwrap()
}

fn play(mistake: Mistake, schedule: impl FnOnce(&mut Script<Register>) -> Vec<OpId>) -> TraceFile {
    failed(&scenario(mistake).showing_fields(), schedule)
}

fn story(file: TraceFile) -> Story {
    Story::of(&Run::new(file), None, &Selection::default())
}

/// Each list of words is in one of the sentences, and the replay folds none of their steps.
#[track_caller]
fn assert_points_to(story: &Story, sentences: &[&[&str]]) {
    let text = story.opening.look_at_text();
    for words in sentences {
        let has_all = |step: &str| words.iter().all(|it| step.contains(it));
        assert!(text.split("\n  #").any(has_all), "{words:?}\n{text}");
    }
    assert!(story.opening.look_at.len() <= 4, "{text}");
    for pointer in &story.opening.look_at {
        let is_it = |row: &Row| matches!(row, Row::Step(it) if it.number == pointer.number);
        assert!(story.rows.iter().any(is_it), "{}", story.text());
    }
}

fn write_and_restart(w: &mut Script<Register>, torn: usize) -> Vec<OpId> {
    let write = w.op(PRIMARY, Op::Write(700));
    w.run_for(ms(10));
    w.crash_keeping(PRIMARY, |_| Kept { whole: 0, torn });
    w.restart(PRIMARY);
    vec![write, w.op(PRIMARY, Op::Read)]
}

/// Two writes, whose updates reach the backup in the other order. Returns the second.
fn overtake(w: &mut Script<Register>, values: [u64; 2]) -> OpId {
    w.delay(PRIMARY, BACKUP, ms(20));
    w.op(PRIMARY, Op::Write(values[0]));
    w.delay(PRIMARY, BACKUP, ms(1));
    let second = w.op(PRIMARY, Op::Write(values[1]));
    w.run_for(ms(30));
    second
}

#[test]
fn a_restart_shows_the_lost_field_and_the_step_that_has_not_made_it_durable() {
    for (mistake, words) in [
        (Mistake::NeverSaves, "writes nothing to its disk"),
        (Mistake::NeverSyncs, "writes \"value\" without a sync"),
    ] {
        let story = story(play(mistake, |w| write_and_restart(w, 0)));
        let write = ["3  primary", "value 0 → 700", words, "opening.rs:"];
        assert_points_to(
            &story,
            &[&write, &["primary restarts", "value 700 → 0", "boot"]],
        );
    }
}

#[test]
fn a_restart_says_that_a_torn_record_stays() {
    let story = story(play(Mistake::LeavesTornRecords, |w| {
        write_and_restart(w, 3)
    }));
    assert_points_to(
        &story,
        &[&["restarts", "leaves a torn record at the end of \"log\""]],
    );
}

#[test]
fn a_verdict_at_a_restart_shows_the_last_write() {
    let story = story(play(Mistake::LeavesTornRecords, |w| {
        w.op(PRIMARY, Op::Write(700));
        w.run_for(ms(10));
        w.crash_keeping(PRIMARY, |_| Kept { whole: 1, torn: 0 });
        w.restart(PRIMARY);
        Vec::new()
    }));
    assert_points_to(&story, &[&["Write(700)", "It writes \"log\""]]);
}

#[test]
fn a_verdict_on_the_final_state_shows_the_blamed_node_and_no_idle_timer() {
    let mut file = play(Mistake::TakesAnyUpdate, |w| {
        overtake(w, [700, 800]);
        w.run_for(ms(100));
        Vec::new()
    });
    let violation = file.trace.violation.as_mut().unwrap();
    (violation.t, violation.nodes) = (violation.t + 1, vec![BACKUP.0]);
    let story = story(file);
    assert_points_to(&story, &[&["backup gets Update{version: 1"]]);
    let text = story.opening.look_at_text();
    assert!(!text.contains("timer"), "{text}");
}

#[test]
fn a_record_whose_bytes_all_stay_is_not_torn() {
    let file = play(Mistake::LeavesTornRecords, |w| write_and_restart(w, 1_000));
    let text = story(file).text();
    assert!(text.contains("happens to keep the last write"), "{text}");
    assert!(!text.contains("torn"), "{text}");
}

#[test]
fn timers_with_one_label_are_told_apart_and_a_forced_one_says_so() {
    let mut scenario = scenario(Mistake::NeverSaves).showing_fields();
    scenario.show.timer = |_| "retry".into();
    let story = story(failed(&scenario, |w| {
        let first = w.op(PRIMARY, Op::Write(700));
        w.op(PRIMARY, Op::Write(800));
        w.fire(PRIMARY, &first);
        Vec::new()
    }));
    assert_points_to(&story, &[&["`retry` is forced to fire early"]]);
    assert_eq!(story.end[0].timers, ["retry, set to 40.000 ms in #4"]);
}

#[test]
fn a_stale_message_shows_what_its_receiver_knew_and_how_far_a_long_number_falls() {
    let story = story(play(Mistake::TakesAnyUpdate, |w| {
        let write = overtake(w, [1_767_224_877, 1_767_225_600]);
        vec![write, w.op(BACKUP, Op::Read)]
    }));
    let stale = ["backup gets Update{1, ", "had version = 2", "(down by 723)"];
    assert_points_to(&story, &[&stale]);
}

#[test]
fn an_unanswered_operation_shows_the_ignored_message() {
    let story = story(play(Mistake::DropsEarlyUpdates, |w| {
        vec![overtake(w, [700, 800])]
    }));
    let ignored = [
        "backup gets Update{version: 2",
        "it does nothing",
        "on_message",
    ];
    assert_points_to(&story, &[&ignored]);
}

#[test]
fn a_message_that_never_arrives_is_shown() {
    let mut file = play(Mistake::TakesAnyUpdate, |w| {
        w.crash(BACKUP);
        let write = w.op(PRIMARY, Op::Write(700));
        w.run_for(ms(100));
        vec![write]
    });
    file.trace.violation.as_mut().unwrap().t += 1;
    let lost = ["Write(700)", "is lost, and no resend arrives"];
    assert_points_to(&story(file), &[&lost]);
}

#[test]
fn the_wrong_answer_is_shown_with_the_fields_that_it_comes_from() {
    let story = story(play(Mistake::TakesAnyUpdate, |w| {
        write_and_restart(w, 0);
        vec![overtake(w, [800, 900]), w.op(BACKUP, Op::Read)]
    }));
    let answer = ["backup is asked Read", "had value = 800", "answers 800"];
    assert_points_to(&story, &[&answer]);
}

#[test]
fn a_slow_operation_is_followed_to_the_timer_that_it_has_waited_for() {
    let mut file = play(Mistake::DropsEarlyUpdates, |w| {
        overtake(w, [700, 800]);
        w.run_for(ms(30));
        Vec::new()
    });
    file.trace.violation.as_mut().unwrap().is_about_load = true;
    file.trace.facts.is_about_latency = true;
    let ignored = ["backup gets Update{version: 2", "does nothing"];
    assert_points_to(
        &story(file),
        &[&ignored, &["timer `call#0`", "40 ms after #4"]],
    );
}

#[test]
fn a_call_at_a_paused_node_is_shown() {
    let story = story(play(Mistake::NeverSaves, |w| {
        w.pause(PRIMARY);
        vec![w.op(PRIMARY, Op::Read)]
    }));
    let text = story.text();
    assert!(text.contains("Read (call#0) arrives, and waits"), "{text}");
}

#[test]
fn a_node_without_fields_gets_advice_and_is_not_said_to_change_nothing() {
    let file = failed(&scenario(Mistake::NeverSaves), |w| write_and_restart(w, 0));
    let text = story(file).text();
    assert!(text.contains("#[derive(Debug)]"), "{text}");
    assert!(!text.contains("does nothing"), "{text}");
}

#[test]
fn the_replay_of_a_long_run_opens_with_the_verdict_and_is_short() {
    let file = play(Mistake::NeverSaves, |w| {
        for value in 0..100 {
            w.op(PRIMARY, Op::Write(u64::MAX - value));
            w.run_for(ms(10));
        }
        write_and_restart(w, 0)
    });
    let text = story(file).text();
    let lines = Vec::from_iter(text.lines());
    assert!(
        lines[1].starts_with("  BROKEN") && lines[2] == "  Look at",
        "{text}"
    );
    assert!(lines.len() <= 100, "{text}");
    assert!(lines.iter().all(|it| it.chars().count() <= 120), "{text}");
}
