//! What the environment asks of a graded test, and what the test reports: each case in a process
//! of its own, as the runner does it.

use crate::{jugs, odd, register};
use jugs::NeverFour;
use register::{Mistake, Sums};
use serde_json::Value;
use sim::explore::{Budget, Scope};
use sim::internal::trace::Trace;
use sim::{Checker, FaultKind, Faults, Scenario, Step, Violation, grade};
use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::{AtomicU32, Ordering};
use std::{env, fs};

/// Graded tests that the cases below run. Alone they are no tests of the kit.
mod inner {
    use super::*;

    fn swarm(mistake: Mistake) {
        grade("T-I1 Sums", |t| {
            let mut faults = Faults::network();
            faults.crash_in_handler = 0.02;
            // Only the server: a relay that crashes forgets whom it asked for.
            let faults = faults.only(FaultKind::CrashInHandler, &[register::SERVER]);
            let scene = register::scenario(mistake).with_faults(faults);
            t.swarm(&scene, Sums::default());
        });
    }

    #[test]
    #[ignore = "run by the cases below"]
    fn right() {
        swarm(Mistake::None);
    }
    #[test]
    #[ignore = "run by the cases below"]
    fn wrong() {
        swarm(Mistake::CountTwice);
    }
    #[test]
    #[ignore = "run by the cases below"]
    fn early() {
        swarm(Mistake::AnswerBeforeSync);
    }
    #[test]
    #[ignore = "run by the cases below"]
    fn last_of_five() {
        let mut all = [Mistake::None; 5].map(register::scenario);
        all[4] = register::scenario(Mistake::CountTwice).with_faults(Faults {
            duplicate: 1.0,
            ..Faults::none()
        });
        grade("T-I1", |t| drop(t.judge(&all, Sums::default(), 5)));
    }
    #[test]
    #[ignore = "run by the cases below"]
    fn costly() {
        grade("T-I1", |t| {
            t.check(true, "");
            t.cost("syncs", 3.5, 3.0, &[]);
        });
    }
    #[test]
    #[ignore = "run by the cases below"]
    fn to_do() {
        grade("T-I1", |t| t.swarm(&odd::scenario(odd::Odd::Todo), ()));
    }
    #[test]
    #[ignore = "run by the cases below"]
    fn swallowed() {
        grade("T-I1", |t| t.swarm(&odd::scenario(odd::Odd::Swallows), ()));
    }
    #[test]
    #[ignore = "run by the cases below"]
    fn local_guard() {
        grade("T-I1", |t| {
            t.swarm(&odd::scenario(odd::Odd::PanicsWithLocalGuard), ())
        });
    }
    #[test]
    #[ignore = "run by the cases below"]
    fn guard_in_swarm() {
        grade("T-I1", |t| {
            t.swarm(&odd::scenario(odd::Odd::PanicsWithGuardInField), ())
        });
    }
    #[test]
    #[ignore = "run by the cases below"]
    fn guard_in_script() {
        let scene = odd::scenario(odd::Odd::PanicsWithGuardInField);
        grade("T-I1", |t| {
            t.script(&scene, (), |w| w.op(node::Addr(0), 7));
        });
    }
    #[test]
    #[ignore = "run by the cases below"]
    fn guard_in_test() {
        grade("T-I1", |_| {
            let _guard = odd::Guard;
            let _ = std::panic::catch_unwind(|| panic!("the first panic"));
        });
    }
    #[test]
    #[ignore = "run by the cases below"]
    fn storm() {
        grade("T-I1", |t| t.swarm(&odd::scenario(odd::Odd::SendLoop), ()));
    }
    #[test]
    #[ignore = "run by the cases below"]
    fn endless() {
        grade("T-I1", |_| {
            panic!(
                "{}",
                "a word ".repeat(20_000_000 / 7 + 1).split_at(20_000_000).0
            )
        });
    }
    #[test]
    #[ignore = "run by the cases below"]
    fn noted() {
        grade("T-I1", |t| {
            t.script(&odd::scenario(odd::Odd::Notes), (), |w| {
                let id = w.op(node::Addr(0), 7);
                w.cancel(id);
                w.expect(w.view(node::Addr(1)) == Some(7), "7 was passed on");
            });
        });
    }
    #[test]
    #[ignore = "run by the cases below"]
    fn vector() {
        grade("T-I1", |t| t.check_eq(1, 2, "a vector"));
    }
    #[test]
    #[ignore = "run by the cases below"]
    fn idle() {
        grade("T-I1", |_| ());
    }
    #[test]
    #[ignore = "run by the cases below"]
    fn last_look() {
        let scene = register::scenario(Mistake::None);
        grade("T-I1", |t| {
            t.script(&scene, LastLook, |w| w.run_for(sim::ms(1)))
        });
    }
    #[test]
    #[ignore = "run by the cases below"]
    fn cut_short() {
        let scene = register::scenario(Mistake::None).with_faults(Faults::network());
        grade("T-I1", |t| t.swarm(&scene, EndsProcess));
    }
    #[test]
    #[ignore = "run by the cases below"]
    fn undecided() {
        let scene = register::scenario(Mistake::None);
        grade("T-I1", |t| t.swarm(&scene, Undecided));
    }
    #[test]
    #[ignore = "run by the cases below"]
    fn explored() {
        let scene = Scenario::new("toy").node(node::Addr(0), "jugs", "jugs", ());
        let budget = Budget {
            fires: 12,
            ..Budget::NONE
        };
        let scope = Scope::new().budget(budget).client([(node::Addr(0), ())]);
        grade("T-I1", |t| t.explore(&scene, NeverFour, &scope));
    }
}

/// Finds fault when all is over.
#[derive(Clone, PartialEq, Eq, Hash)]
struct LastLook;

impl Checker<register::Register> for LastLook {
    fn after(&mut self, _: &Step<'_, register::Register>) -> Result<(), Violation> {
        Ok(())
    }
    fn at_end(&mut self, _: &Step<'_, register::Register>) -> Result<(), Violation> {
        Err(Violation::new("T-I2", "it is never good enough"))
    }
}

/// Fails the first seed, which runs twice, and then ends the process as a time limit would.
#[derive(Clone, PartialEq, Eq, Hash)]
struct EndsProcess;

impl Checker<register::Register> for EndsProcess {
    fn after(&mut self, _: &Step<'_, register::Register>) -> Result<(), Violation> {
        Ok(())
    }
    fn at_end(&mut self, step: &Step<'_, register::Register>) -> Result<(), Violation> {
        static RUNS: AtomicU32 = AtomicU32::new(0);
        if RUNS.fetch_add(1, Ordering::Relaxed) == 2 {
            std::process::exit(1);
        }
        LastLook.at_end(step)
    }
}

/// Gives up when all is over.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Undecided;

impl Checker<register::Register> for Undecided {
    fn after(&mut self, _: &Step<'_, register::Register>) -> Result<(), Violation> {
        Ok(())
    }
    fn at_end(&mut self, _: &Step<'_, register::Register>) -> Result<(), Violation> {
        Err(Violation::unknown("T-I2", "the budget ran out"))
    }
}

/// The record of one inner test; `Null` if there is none.
fn report(test: &str, settings: &[(&str, &str)]) -> Value {
    run(test, settings).0
}

/// Runs one inner test as the runner does: its record, and what it printed.
fn run(test: &str, settings: &[(&str, &str)]) -> (Value, String) {
    let folder = PathBuf::from(env!("CARGO_TARGET_TMPDIR"));
    let case: String = settings
        .iter()
        .map(|(k, v)| format!("-{k}-{}", v.len()))
        .collect();
    let path = folder.join(format!("report-{test}{case}-{}", std::process::id()));
    fs::write(&path, "the nonce\n").expect("the report's file");
    let exe = env::current_exe().expect("this test's own program");
    let output = Command::new(exe)
        .args([
            "--exact",
            &format!("reports::inner::{test}"),
            "--ignored",
            "--nocapture",
        ])
        .arg("--test-threads=1")
        .env("LAB_REPORT", &path)
        .env("LAB_TEST", test)
        .envs(settings.iter().copied())
        .output()
        .expect("it starts");
    let text = fs::read_to_string(&path).unwrap_or_default();
    let record: Value = serde_json::from_str(&text).unwrap_or_default();
    assert_eq!(
        output.status.success(),
        record["outcome"] == "passed",
        "{record}"
    );
    if record != Value::Null {
        // The code under test could read an early record, so that mustn't give the nonce away.
        let nonce = if test == "cut_short" { "" } else { "the nonce" };
        assert_eq!(
            (&record["nonce"], &record["test"]),
            (&nonce.into(), &test.into())
        );
    }
    fs::remove_file(&path).expect("the report's file");
    let printed = [output.stdout, output.stderr].concat();
    (record, String::from_utf8_lossy(&printed).into_owned())
}

#[test]
fn a_panic_in_a_drop_does_not_hide_the_first_panic() {
    for (test, has_replay) in [
        ("guard_in_swarm", true),
        ("guard_in_script", true),
        ("guard_in_test", false),
    ] {
        let record = report(test, &[("LAB_NAME", "toy")]);
        let message = record["message"].as_str().expect("a message");
        assert!(message.contains("the first panic"), "{record}");
        assert_eq!(record["replay"].is_string(), has_replay, "{record}");
    }

    // A second panic during unwinding aborts the process, so there's no record.
    let (_, printed) = run("local_guard", &[]);
    let (_, panic) = printed.split_once(" panicked at ").expect("a panic");
    assert!(
        panic.starts_with("tests/proofs/sim/toys/odd.rs:"),
        "{printed}"
    );
    assert_eq!(panic.lines().nth(1), Some("the first panic"), "{printed}");
}

#[test]
fn a_trace_that_is_too_large_for_a_file_keeps_its_start() {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let path = dir.path().join("trace");
    let settings = [
        ("LAB_FAILURE", path.to_str().expect("a path in UTF-8")),
        ("LAB_FILE_BYTES", "100000"),
    ];
    assert_eq!(report("storm", &settings)["outcome"], "failed");

    let text = fs::read_to_string(&path).expect("the trace was written");
    assert!(text.len() <= 100_000, "{} bytes", text.len());
    let trace = Trace::from_json(&text).expect("it reads");
    assert!(trace.title.contains("only the first"), "{}", trace.title);
    assert!(trace.violation.is_some() && !trace.events.is_empty());
}

#[test]
fn what_a_node_noted_stands_under_its_failed_test_or_in_the_trace() {
    let line = "0.000 ms  Left notes: “passes 7 on”.";
    let (record, printed) = run("noted", &[]);
    assert_eq!(record["outcome"], "failed");
    assert!(printed.contains(line), "{printed}");
    assert!(!printed.contains("notes: “the client"), "{printed}");
    let path = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("noted");
    let asked = ("LAB_TRACE", path.to_str().expect("a path in UTF-8"));
    assert!(!run("noted", &[asked]).1.contains(line));
    let told = fs::read_to_string(path).expect("the trace was written");
    assert!(told.contains("passes 7 on"), "{told}");
    assert!(told.contains("goes away"), "{told}");
}

#[test]
fn a_right_solution_is_reported_as_passed_with_its_checks() {
    let record = report("right", &[("LAB_SEEDS", "30")]);
    assert_eq!(record["outcome"], "passed");
    assert!(record["checks"].as_u64() > Some(1_000), "{record}");
    assert_eq!(record["seed"], Value::Null);
}

#[test]
fn a_failure_is_placed_in_the_test_and_offers_a_replay_if_there_is_one() {
    for (test, replay) in [
        ("vector", false),
        ("idle", false),
        ("last_look", true),
        ("explored", true),
    ] {
        let record = report(test, &[("LAB_NAME", "toy")]);
        let place = record["location"].as_str().unwrap_or_default();
        assert!(place.contains("proofs/sim/reports.rs:"), "{record}");
        assert_eq!(record["replay"] != Value::Null, replay, "{record}");
    }
}

#[test]
fn a_failure_is_reported_even_if_the_process_ends_before_it_is_shrunk() {
    let record = report("cut_short", &[]);
    assert_eq!(record["outcome"], "failed");
    assert_eq!(record["invariant"], "T-I2");
    assert!(record["replay"].is_string(), "{record}");
    assert!(record["kept"][0].is_string(), "{record}");
}

#[test]
fn a_failure_is_shrunk_and_its_replay_line_fails_in_the_same_way() {
    let record = report("wrong", &[]);
    assert_eq!(
        (&record["outcome"], &record["invariant"]),
        (&"failed".into(), &"Sums".into())
    );
    let seed = record["seed"].to_string();
    let kept: Vec<&str> = record["kept"]
        .as_array()
        .expect("a list")
        .iter()
        .filter_map(Value::as_str)
        .collect();
    let faults = kept.iter().filter(|k| !k.starts_with("skip:"));
    assert_eq!(faults.count(), 1, "one copy is enough: {record}");
    let keep = kept.join(",");
    let line = format!("cargo lab replay toy wrong --seed {seed} --keep \"{keep}\"");
    assert_eq!(record["replay"], line.as_str());
    let trace =
        PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(format!("trace-{}", std::process::id()));
    let path = trace.to_str().expect("a path in UTF-8");
    let again = report(
        "wrong",
        &[
            ("LAB_SEED", &seed),
            ("LAB_KEEP", &keep),
            ("LAB_TRACE", path),
        ],
    );
    assert_eq!(again["message"], record["message"]);
    let text = fs::read_to_string(&trace).expect("the trace was written");
    fs::remove_file(&trace).expect("the trace was written");
    let trace = Trace::from_json(&text).expect("it reads");
    assert_eq!(trace.violation.expect("it failed").invariant, "Sums");
    assert_eq!(trace.kept, kept);
}

#[test]
fn another_key_has_other_seeds_and_counting_goes_on_after_a_failure() {
    let key = ("LAB_SEED_KEY", "00000000deadbeef01234567");
    let (one, two) = (report("wrong", &[]), report("wrong", &[key]));
    assert_eq!(
        (&one["outcome"], &two["outcome"]),
        (&"failed".into(), &"failed".into())
    );
    assert_ne!(one["seed"], two["seed"]);
    let counted = report("early", &[("LAB_COUNT", "1"), ("LAB_SEEDS", "60")]);
    assert_eq!(counted["runs"], 60);
    let hits = counted["hits"].as_u64().expect("a count");
    assert!((1..60).contains(&hits), "{counted}");
}

#[test]
fn every_scenario_runs_under_every_key_and_with_any_number_of_seeds() {
    let outcome = |name, value: &str| report("last_of_five", &[(name, value)])["outcome"].clone();
    for key in 0..40 {
        assert_eq!(
            outcome("LAB_SEED_KEY", &format!("{key:x}")),
            "failed",
            "key {key}"
        );
    }
    assert_eq!(outcome("LAB_SEEDS", "1"), "failed");
}

#[test]
fn only_the_public_seeds_decide_a_budget() {
    assert_eq!(
        report("costly", &[("LAB_SEED_KEY", "0")])["outcome"],
        "failed"
    );
    let secret = report("costly", &[("LAB_SEED_KEY", "1f")]);
    assert_eq!(secret["outcome"], "passed");
    assert_eq!(secret["costs"][0]["seen"], 3.5);
}

#[test]
fn a_task_to_do_and_a_swallowed_panic_have_their_verdicts() {
    let record = report("to_do", &[]);
    assert_eq!(
        (&record["outcome"], &record["message"]),
        (&"todo".into(), &"task 1.1".into())
    );
    let record = report("swallowed", &[]);
    assert_eq!(record["outcome"], "panicked");
    let said = record["message"].as_str().expect("a message");
    assert!(said.contains("this panic was caught"), "{said}");
}

#[test]
fn a_message_without_an_end_is_cut() {
    let record = report("endless", &[]);
    assert_eq!(record["outcome"], "panicked");
    let said = record["message"].as_str().expect("a message");
    assert!(said.len() < 20_000, "{} bytes", said.len());
    assert!(said.ends_with("(truncated from 20000000 bytes)"));
}

#[test]
fn a_checker_that_gives_up_neither_fails_nor_passes() {
    let record = report("undecided", &[]);
    assert_eq!(
        (&record["outcome"], &record["invariant"]),
        (&"unknown".into(), &"T-I2".into())
    );
    let counted = report("undecided", &[("LAB_COUNT", "1"), ("LAB_SEEDS", "20")]);
    assert_eq!(
        (&counted["runs"], &counted["hits"]),
        (&20.into(), &0.into())
    );
}

#[test]
fn a_setting_that_does_not_read_is_said() {
    let record = report("right", &[("LAB_KEEP", "drop:nonsense"), ("LAB_SEED", "1")]);
    assert_eq!(record, Value::Null);
}
