//! The engine, asked as a page asks it, about a small lab: a sender counts up, and a receiver stores the largest number.

use live::{AnyScene, Engine, Fault, Figure, Lab, Scene};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde_json::{Value, json};
use sim::{Checker, Event, Scenario, Step, Violation, ms};
use std::cell::Cell;

const SENDER: Addr = Addr(1);
const RECEIVER: Addr = Addr(2);
const GROWS: &str = "T-I1 Grows";

thread_local! {
    /// With bug 1 the receiver stores an older number, and with bug 2 it panics at one.
    static BUG: Cell<u32> = const { Cell::new(0) };
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct Counter(u64);

impl Node for Counter {
    type Config = ();
    type Msg = u64;
    type Timer = ();
    type Op = ();
    type Ret = u64;
    type View = u64;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        if cx.me() == SENDER {
            cx.set_timer((), ms(100));
        }
        Counter(0)
    }
    fn on_message(&mut self, _: &mut Ctx<'_, Self>, _: Addr, number: u64) {
        assert!(BUG.get() != 2 || number > self.0, "an old number");
        self.0 = if BUG.get() == 1 {
            number
        } else {
            number.max(self.0)
        };
    }
    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, (): ()) {
        self.0 += 1;
        cx.send(RECEIVER, self.0);
        cx.set_timer((), ms(100));
    }
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, (): ()) {
        cx.ret(id, self.0);
    }
    fn view(&self, _: LocalTime) -> u64 {
        self.0
    }
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct Grows(u64);

impl Checker<Counter> for Grows {
    fn after(&mut self, step: &Step<'_, Counter>) -> Result<(), Violation> {
        let stored = step.view(RECEIVER).copied().unwrap_or(0);
        match (std::mem::replace(&mut self.0, stored) > stored, step.event) {
            (true, Event::Message { .. }) => Err(Violation::new(GROWS, "the number went back")),
            _ => Ok(()),
        }
    }
}

/// Each message takes exactly `DELAY` milliseconds.
fn scenes<const DELAY: u64>() -> Vec<AnyScene> {
    let nodes =
        Scenario::new("toy")
            .node(SENDER, "sender", "", ())
            .node(RECEIVER, "receiver", "", ());
    let scene = Scene::new(
        "count",
        ms(100),
        nodes.with_delay(ms(DELAY)..ms(DELAY)),
        Grows(0),
    );
    let scene = scene
        .watching(&[(GROWS, "The number grows.")])
        .allowing([Fault::Hold, Fault::Copy]);
    vec![
        scene
            .asking(&[RECEIVER], "read", "Read", |_, _| ())
            .erased(),
    ]
}

fn engine_of(scenes: fn() -> Vec<AnyScene>) -> Engine {
    let about =
        r#"{"lab":"toy","bugs":[{"id":"T1","title":""},{"id":"T2","title":""}],"puzzles":[]}"#;
    Engine::new(Lab {
        about,
        scenes,
        figures: || vec![Figure::new("echo", |number: u8| json!([number, BUG.get()]))],
        plant: |bug| BUG.set(bug),
    })
}

fn engine() -> Engine {
    engine_of(scenes::<20>)
}

fn ask(engine: &mut Engine, question: Value) -> Value {
    serde_json::from_str(&engine.answer_text(&question.to_string())).unwrap()
}

fn question(kind: &str, bug: Option<&str>, moves: &[&str], millis: u64) -> Value {
    let run = json!({ "scene": "count", "seed": 1, "bug": bug, "moves": moves });
    json!({ "ask": kind, "run": run, "at": millis * 1000 })
}

fn frame(moves: &[&str], millis: u64) -> Value {
    ask(&mut engine(), question("frame", None, moves, millis))["frame"].take()
}

#[test]
fn a_figure_gets_its_settings_and_only_its_own_bug() {
    let mut engine = engine();
    let mut figure = |name: &str, bug: Option<&str>, settings: u32| {
        let question = json!({ "ask": "figure", "name": name, "bug": bug, "settings": settings });
        ask(&mut engine, question)
    };
    assert_eq!(figure("echo", Some("T2"), 7)["figure"], json!([7, 2]));
    assert_eq!(figure("echo", None, 8)["figure"], json!([8, 0]));
    assert_eq!(figure("echo", None, 256)["error"]["kind"], "question");
    assert_eq!(
        figure("ring", None, 7)["error"]["message"],
        "There is no figure `ring`. Choose from: echo."
    );
}

/// The first number arrives at 260 ms, after the second.
const OVERTAKEN: [&str; 2] = ["110 hold 1 2", "250 release 1 2"];

#[test]
fn an_answer_does_not_depend_on_earlier_questions() {
    let moves = [
        "105 copy 1 2",
        "110 hold 1 2",
        "250 release 1 2",
        "300 pause 2",
        "450 resume 2",
        "450 ask 2 read",
        "505 cut 1 2",
        "700 crash 2",
    ];
    let mut used = engine();
    for step in 0..400 {
        let bug = [None, Some("T1")][step % 3 / 2];
        let kind = ["frame", "step", "back", "trace", "frame"][step % 5];
        let asked = question(kind, bug, &moves[..step * 7 % 9], step as u64 * 35 % 900);
        assert_eq!(
            ask(&mut used, asked.clone()),
            ask(&mut engine(), asked.clone()),
            "{asked}"
        );
    }
}

#[test]
fn steps_go_from_event_to_event_and_stop_at_moves() {
    let mut engine = engine();
    let mut now = |kind, millis| {
        ask(&mut engine, question(kind, None, &OVERTAKEN, millis))["frame"]["now"].take()
    };
    for pair in [0, 100, 110, 200, 220, 250, 260, 300].windows(2) {
        assert_eq!(now("step", pair[0]), pair[1] * 1000);
        assert_eq!(now("back", pair[1]), pair[0] * 1000);
    }
}

#[test]
fn the_same_moves_break_an_invariant_with_the_bug_only() {
    let broken = ask(
        &mut engine(),
        question("frame", Some("T1"), &OVERTAKEN, 900),
    )["frame"]
        .take();
    assert_eq!(
        (&broken["now"], &broken["invariants"][0]["broken"]),
        (&json!(260_000), &json!(true))
    );
    assert_eq!(
        broken["broken"]["event"],
        "Receiver receives “1” from sender."
    );
    assert_eq!(broken["nodes"][0]["offers"], json!([]));
    assert_eq!(frame(&OVERTAKEN, 900)["broken"], Value::Null);
}

#[test]
fn a_held_message_stands_still_and_then_travels_the_rest_of_its_way() {
    let way = |millis| {
        ["state", "sent", "arrives", "stopped"]
            .map(|field| frame(&OVERTAKEN, millis)["messages"][0][field].take())
    };
    assert_eq!(json!(way(190)), json!(["held", 100_000, 120_000, 110_000]));
    assert_eq!(json!(way(255)), json!(["flying", 240_000, 260_000, null]));
}

#[test]
fn a_dropped_message_does_not_make_the_next_one_early() {
    let frame = frame(&["105 copy 1 2", "106 drop 1 2", "110 copy 1 2"], 124);
    assert_eq!(frame["nodes"][1]["view"], 0);
    let states: Vec<&Value> = frame["messages"]
        .as_array()
        .unwrap()
        .iter()
        .map(|it| &it["state"])
        .collect();
    assert_eq!(states, ["lost", "flying", "flying"]);
}

#[test]
fn a_cut_loses_the_messages_on_its_link_until_it_is_healed() {
    let moves = ["110 cut 2 1", "350 heal 1 2"];
    assert_eq!(
        (
            &frame(&moves, 340)["cuts"],
            &frame(&moves, 340)["nodes"][1]["view"]
        ),
        (&json!([[1, 2]]), &json!(0))
    );
    assert_eq!(frame(&moves, 420)["nodes"][1]["view"], 4);
}

#[test]
fn a_crashed_node_stays_down_and_shows_its_last_view() {
    let frame = frame(&["250 crash 2", "260 ask 2 read"], 20_000);
    assert_eq!(
        (&frame["nodes"][1]["state"], &frame["nodes"][1]["view"]),
        (&json!("down"), &json!(2))
    );
    assert_eq!(frame["skipped"], json!(["260 ask 2 read"]));
}

#[test]
fn an_action_replaces_the_later_moves_if_it_is_possible() {
    let act = |action| {
        let mut asked = question("act", None, &OVERTAKEN, 150);
        asked["action"] = json!(action);
        ask(&mut engine(), asked)
    };
    assert_eq!(
        act("crash 1")["frame"]["run"]["moves"],
        json!(["110 hold 1 2", "150 crash 1"])
    );
    for action in [
        "restart 1",
        "crash 9",
        "wipe 1",
        "ask 1 read",
        "fire 1",
        "dance",
    ] {
        assert_eq!(act(action)["error"]["kind"], "question", "{action}");
    }
}

#[test]
fn a_link_opens_its_frame_or_says_why_it_cannot() {
    let shared = frame(
        &["110 hold 1 2", "250.5 release 1 2", "300 ask 2 read"],
        500,
    );
    let link = shared["link"].as_str().unwrap();
    let open =
        |mut engine: Engine, link: &str| ask(&mut engine, json!({ "ask": "open", "link": link }));
    assert_eq!(open(engine(), link)["frame"], shared);
    let refused = |engine, link: &str, why: &str| {
        let error = open(engine, link)["error"].take();
        assert!(
            error["kind"] == "link" && error["message"].as_str().unwrap().contains(why),
            "{link}: {error}"
        );
    };
    refused(engine(), &link.replace("count", "gone"), "no scene `gone`");
    refused(engine(), &link.replacen('1', "2", 1), "version 2");
    refused(engine(), &link.replace("toy", "raft"), "the raft lab");
    for length in 0..link.len() {
        refused(engine(), &link[..length], "This link");
    }
}

#[test]
fn a_link_keeps_the_moves_after_its_time() {
    let moves = ["110 drop 1 2", "300 crash 2"];
    let shared = frame(&moves, 200);

    let question = json!({ "ask": "open", "link": shared["link"] });
    let opened = ask(&mut engine(), question)["frame"].take();
    assert_eq!(opened["run"]["moves"], json!(moves));
    assert_eq!(opened, shared);
}

#[test]
fn a_link_of_a_changed_lab_plays_the_moves_that_are_still_possible() {
    let shared = frame(&["110 drop 1 2", "300 crash 2"], 500);
    assert_eq!(shared["changed"], false);
    assert_eq!(shared["skipped"], json!([]));
    // Now the message has arrived before the reader can drop it.
    let question = json!({ "ask": "open", "link": shared["link"] });
    let opened = ask(&mut engine_of(scenes::<5>), question)["frame"].take();
    assert_eq!(opened["changed"], true);
    assert_eq!(opened["skipped"], json!(["110 drop 1 2"]));
    assert_eq!(opened["now"], shared["now"]);
    assert_eq!(opened["nodes"][1]["state"], "down");
}

#[test]
fn a_panic_is_reported_with_its_time_and_the_run_before_it_stays() {
    let mut engine = engine();
    let error = ask(&mut engine, question("frame", Some("T2"), &OVERTAKEN, 900))["error"].take();
    assert_eq!(
        error,
        json!({ "kind": "panic", "message": "The code panicked: an old number", "at": 260_000 })
    );
    assert_eq!(
        ask(&mut engine, question("back", Some("T2"), &OVERTAKEN, 260))["frame"]["now"],
        250_000
    );
}

#[test]
fn the_diagram_of_a_long_run_begins_with_the_views_and_faults_of_its_time() {
    let moves = [
        "110 hold 1 2",
        "250 pause 2",
        "19950 release 1 2",
        "19990 crash 2",
    ];
    let diagram = ask(&mut engine(), question("trace", None, &moves, 20_000))["diagram"].take();
    let events = diagram["trace"]["events"].as_array().unwrap();
    assert!(events.len() < 160 && events.is_sorted_by_key(|event| event["t"].as_u64()));
    assert_eq!(
        (&events[1]["n"], &events[1]["s"]),
        (&json!(2), &json!({ "view": 2 }))
    );
    assert_eq!(events[2]["k"], "pause");
}
