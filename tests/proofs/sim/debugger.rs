//! What a detailed trace records, and the story that the debugger tells of it.

use crate::highest::{Design, Highest};
use crate::judge::{JUDGE, scenario};
use lab_debugger::{Description, Row, Run, Selection, Story, TraceFile, states};
use node::{Addr, Ctx, LocalTime, Node, OpId, append_record, load, save};
use sim::internal::trace::Trace;
use sim::internal::{RunSpec, WithoutDebug as _, parse_keys, print_keys, run, shrink};
use sim::{After, Faults, Kept, Scenario, Script, Strike, ms};
use std::collections::BTreeMap;
use std::sync::Arc;

const TILL: Addr = Addr(1);
const BANK: Addr = Addr(2);
const SOURCE: &str = include_str!("debugger.rs");

/// A till that saves a sale, syncs the wrong file, and answers when the bank has echoed the sale.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Till {
    sales: BTreeMap<(Addr, u32), String>,
    waiting: Vec<OpId>,
}

impl Node for Till {
    type Config = ();
    type Msg = u32;
    type Timer = u32;
    type Op = u32;
    type Ret = ();
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let sales = load(&cx.disk(), "sales").unwrap_or_default();
        Till {
            sales,
            waiting: Vec::new(),
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, sale: u32) {
        self.sales.insert((cx.me(), sale), "n2 {".into());
        self.waiting.push(id);
        save(&mut cx.disk(), "sales", &self.sales);
        cx.disk().sync("sale");
        append_record(&mut cx.disk(), "journal", &(sale, true));
        cx.send(BANK, sale);
        cx.set_timer(sale, ms(50));
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, sale: u32) {
        match self.waiting.pop() {
            Some(id) => cx.ret(id, ()),
            None if from == TILL => cx.send(from, sale),
            None => {}
        }
    }

    fn on_timer(&mut self, _: &mut Ctx<'_, Self>, _: u32) {}

    fn view(&self, _: LocalTime) {}
}

fn read(trace: &Trace) -> Run {
    Run::new(TraceFile::from_json(&trace.to_json()).unwrap())
}

fn play(schedule: impl FnOnce(&mut Script<Till>)) -> Run {
    let nodes = Scenario::<Till>::new("toy")
        .node(TILL, "till", "", ())
        .node(BANK, "bank", "", ());
    let mut scenario = nodes.showing_fields();
    scenario.internal.detailed = true;
    let played = Script::play(&scenario, (), "", schedule);
    assert_eq!(played.failure, None);
    read(&played.trace)
}

fn text(run: &Run, only: &str) -> String {
    let selection = Selection {
        whole: true,
        only: only.into(),
        ..Selection::default()
    };
    Story::of(run, None, &selection).text()
}

fn steps(story: &Story) -> impl Iterator<Item = &Description> {
    story.rows.iter().filter_map(|row| match row {
        Row::Step(step) => Some(step),
        Row::Fold { .. } => None,
    })
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part}\n{text}");
    }
}

#[test]
fn each_effect_names_its_line_and_each_step_its_changes() {
    let run = play(|w| {
        w.op(TILL, 701);
        w.run_for(ms(60));
    });
    let story = Story::of(
        &run,
        None,
        &Selection {
            whole: true,
            ..Selection::default()
        },
    );
    let lines = steps(&story).flat_map(|step| step.lines.iter().chain([&step.head]));
    let code_of = |at: &str| {
        let number: usize = at
            .strip_prefix("tests/proofs/sim/debugger.rs:")
            .unwrap()
            .parse()
            .unwrap();
        SOURCE.lines().nth(number - 1).unwrap()
    };
    let told: Vec<_> = lines
        .filter(|it| !it.at.is_empty())
        .map(|it| (it.text.as_str(), code_of(&it.at)))
        .collect();
    for (words, code) in [
        (r#"saves "sales" with {(till, 701): "n2 {"}"#, "save("),
        (r#"syncs "sale", but there is no such file"#, ".sync("),
        (r#"appends (701, true) to "journal""#, "append_record("),
        ("sends 701 to bank (#4)", "cx.send(BANK"),
        ("sets the timer 701 to 50.000 ms", "set_timer("),
        ("till: the timer 701 fires", "set_timer("),
        ("answers () to the caller", "cx.ret("),
    ] {
        assert!(
            told.iter()
                .any(|it| it.0.starts_with(words) && it.1.contains(code)),
            "{words}: {told:#?}"
        );
    }
    let till = &states(&run, 3).unwrap()[0];
    let fields: Vec<_> = till
        .fields
        .iter()
        .map(|it| (&*it.name, &*it.value, it.changes.len()))
        .collect();
    assert_eq!(
        fields,
        [
            ("sales", r#"{(till, 701): "n2 {"}"#, 1),
            ("waiting", "[call#0]", 1)
        ]
    );
    assert_eq!(till.timers, ["701, set to 50.000 ms in #3"]);
    assert!(states(&run, 0).is_none() && states(&run, run.length() + 1).is_none());
}

#[test]
fn a_crash_says_what_it_has_lost_torn_and_prevented() {
    let run = play(|w| {
        w.op(TILL, 701);
        w.crash_keeping(TILL, |file| Kept {
            whole: 0,
            torn: 3 * usize::from(file == "journal"),
        });
        w.restart(TILL);
        w.crash_at_effect(TILL, 3);
        w.op(TILL, 702);
    });
    assert_has(
        &text(&run, ""),
        &[
            r#"the crash loses the last write to "sales", which was not synced"#,
            r#"the crash tears the last write to "journal", which was not synced: only 3 of"#,
            "till restarts; these fields differ from before the crash",
            r#"sales: {(till, 701): "n2 {"} → {}"#,
            "the crash comes before the message 702 to bank",
        ],
    );
}

#[test]
fn an_answer_to_a_client_who_has_left_is_shown_and_a_partition_is_one_step() {
    let run = play(|w| {
        let id = w.op(TILL, 701);
        w.cancel(id);
        w.run_for(ms(5));
        w.isolate(BANK);
        w.op(TILL, 702);
    });
    let text = text(&run, "");
    assert_has(
        &text,
        &[
            "the caller stops waiting for till to answer 701 (call#0)",
            "(call#0), but the client has left",
            "sends 702 to bank (lost: the link is cut)",
        ],
    );
    assert_eq!(text.matches("all links are cut").count(), 1, "{text}");
}

#[test]
fn a_filter_keeps_the_steps_that_name_a_value_and_clocks_order_the_steps() {
    let run = play(|w| {
        w.delay(TILL, BANK, ms(20));
        [701, 7010]
            .into_iter()
            .for_each(|sale| _ = w.op(TILL, sale));
        w.run_for(ms(20));
    });
    let story = Story::of(
        &run,
        None,
        &Selection {
            only: "701".into(),
            ..Selection::default()
        },
    );
    let kept: Vec<_> = steps(&story)
        .map(|step| (step.number, step.clock.clone()))
        .collect();
    // The bank's receipt follows the first sale, and is concurrent with the second.
    assert_eq!(kept, [(3, vec![3, 0]), (5, vec![3, 5])]);
}

#[test]
fn a_node_without_debug_has_no_fields() {
    #[derive(Clone, PartialEq, Eq, Hash)]
    struct Shy;
    impl Node for Shy {
        type Config = ();
        type Msg = ();
        type Timer = ();
        type Op = ();
        type Ret = ();
        type View = ();
        fn boot(_: &mut Ctx<'_, Self>) -> Self {
            Shy
        }
        fn on_op(&mut self, _: &mut Ctx<'_, Self>, _: OpId, (): ()) {}
        fn on_message(&mut self, _: &mut Ctx<'_, Self>, _: Addr, (): ()) {}
        fn on_timer(&mut self, _: &mut Ctx<'_, Self>, (): ()) {}
        fn view(&self, _: LocalTime) {}
    }
    assert!(
        Scenario::<Shy>::new("toy")
            .showing_fields()
            .internal
            .fields
            .is_none()
    );
    assert!(
        Scenario::<Till>::new("toy")
            .showing_fields()
            .internal
            .fields
            .is_some()
    );
}

#[test]
fn the_story_of_a_judged_failure_is_short_shows_the_lost_write_and_ends_at_the_wrong_answer() {
    let faults = Faults {
        postponed_syncs: 1.0,
        ..Faults::network()
    };
    let faults = faults.after(After::Answer, Strike::PowerCut, 0.1);
    let mut plain = scenario(Design::AcksBeforeSync, faults);
    plain.internal.focused = true;
    let mut detailed: Scenario<Highest> = plain.clone().showing_fields();
    detailed.internal.detailed = true;
    let spec = |seed, kept: Vec<_>| RunSpec {
        hash: true,
        ..RunSpec::new(seed).keeping(kept).traced(true)
    };
    let outcomes = (0..300).map(|seed| {
        (
            seed,
            run(
                &plain,
                JUDGE,
                &RunSpec {
                    seed,
                    ..RunSpec::default()
                },
            ),
        )
    });
    let failing: Vec<_> = outcomes
        .filter(|(_, it)| it.failure.is_some())
        .take(5)
        .collect();
    assert_eq!(failing.len(), 5);
    for (seed, outcome) in failing {
        let shrunk = shrink(&Arc::new(plain.clone()), &JUDGE, seed, &outcome).unwrap();
        let kept = parse_keys(&print_keys(&shrunk.kept)).unwrap();
        let replay = run(&detailed, JUDGE, &spec(seed, kept.clone()));
        assert!(replay.calls.len() < outcome.calls.len());
        assert_eq!(
            replay.hash,
            run(&plain, JUDGE, &spec(seed, kept.clone())).hash,
            "details change no run"
        );
        let failed = read(&replay.trace.unwrap());
        assert_tells_the_lost_write(&failed, shrunk.failure.at.as_micros());

        // Without the power cuts the run passes, and the story says where it leaves the failed one.
        let others = kept
            .into_iter()
            .filter(|key| key.kind != sim::FaultKind::AfterAnswer);
        let without = run(&detailed, JUDGE, &spec(seed, others.collect()));
        let story = Story::of(
            &read(&without.trace.unwrap()),
            Some(&failed),
            &Selection::default(),
        );
        let other = story.parting.unwrap().other.unwrap();
        assert!(
            story.verdict.is_none() && other.head.text.contains("crashes"),
            "{}",
            other.head.text
        );
    }
}

fn assert_tells_the_lost_write(failed: &Run, end: u64) {
    let story = Story::of(failed, None, &Selection::default());
    let (text, last) = (story.text(), steps(&story).last().unwrap());
    assert_eq!(last.t, end, "{text}");
    assert!(
        last.lines
            .iter()
            .any(|it| it.text.starts_with("answers Value(")),
        "{text}"
    );
    assert!(
        steps(&story).count() <= 60 && !text.contains("receives a message"),
        "{text}"
    );
    assert_has(
        &text,
        &[
            "the power fails",
            r#"the crash loses the last write to "value""#,
        ],
    );
}
