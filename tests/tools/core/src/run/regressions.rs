//! Remembers a learner's failures between runs.
//!
//! - `.lab/regressions/<lab>.json` has the seeds that failed, which the simulator tries first next
//!   time. It also has the paths that the learner saved in `cargo lab explore`.
//! - `.lab/last_failure.json` has the failure that `cargo lab replay` shows by default.

use crate::protocol::{Regression, Regressions};
use crate::workbook::verdict::{StageResult, TestResult, Verdict};
use crate::workbook::{Workbook, durable};
use lab_base::error::Error;
use lab_base::notes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sim_trace::renamed::current_name;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// The contents of `last_failure.json`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Failure {
    pub lab: String,
    pub stage: u32,
    pub test: String,
    pub seed: Option<u64>,
    /// The keys of the faults and operations that the failure needs, for `--keep`.
    pub keep: Vec<String>,
    /// The test's result, so that we can show it without another run. Files from earlier releases
    /// don't have it.
    #[serde(default)]
    pub result: Option<TestResult>,
    /// The `Package::code_hash` of the code that failed.
    #[serde(default)]
    pub code: Option<u64>,
}

impl Failure {
    pub fn new(lab: &str, stage: u32, test: &TestResult, code: Option<u64>) -> Failure {
        Failure {
            lab: lab.to_string(),
            stage,
            test: test.name.clone(),
            seed: test.seed,
            keep: test.kept.clone(),
            result: Some(test.clone()),
            code,
        }
    }
}

/// This is small because every stored seed runs again on every save.
const MAX_SEEDS_PER_TEST: usize = 3;

fn regressions_path(workbook: &Workbook, lab: &str) -> PathBuf {
    // The simulator only knows a hunt by the name of its original lab.
    let lab = workbook.hunt.as_ref().map_or(lab, |hunt| &hunt.lab);
    workbook
        .own_folder()
        .join("regressions")
        .join(format!("{lab}.json"))
}

fn last_failure_path(workbook: &Workbook) -> PathBuf {
    workbook.own_folder().join("last_failure.json")
}

/// Parses a JSON file, or returns `None` if it's missing. An error is a warning for the user.
fn read<T: DeserializeOwned>(workbook: &Workbook, path: &Path) -> Result<Option<T>, String> {
    let shown = workbook.display_path(path);
    match fs::read(path) {
        Ok(bytes) => serde_json::from_slice(&bytes)
            .map_err(|error| format!("skipping {shown}, which is damaged ({error}): delete it")),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(format!("skipping {shown}, which can't be read ({error})")),
    }
}

/// Like [`read`], but prints the warning and treats an unusable file as missing.
fn read_or_warn<T: DeserializeOwned>(workbook: &Workbook, path: &Path) -> Option<T> {
    read(workbook, path)
        .inspect_err(|reason| notes::say(reason))
        .ok()?
}

/// Returns the stored failures, or the reason why this version of the simulator can't use them.
fn load(workbook: &Workbook, lab: &str, sim_version: u32) -> Result<Regressions, String> {
    let path = regressions_path(workbook, lab);
    let shown = workbook.display_path(&path);
    match read::<Regressions>(workbook, &path)? {
        None => Ok(Regressions {
            version: sim_version,
            entries: Vec::new(),
        }),
        Some(mut stored) if stored.version == sim_version => {
            for entry in &mut stored.entries {
                entry.test = current_name(lab, &entry.test);
            }
            Ok(stored)
        }
        Some(stored) => Err(format!(
            "skipping {shown}, which was recorded by version {} of the simulator. Its seeds \
             produce different runs in version {sim_version}, so delete the file",
            stored.version
        )),
    }
}

/// Returns true if a check failed or the code panicked, which makes the seed worth trying again.
pub fn found_a_bug(test: &TestResult) -> bool {
    matches!(test.verdict, Verdict::Failed | Verdict::Panicked)
}

/// Explaining a longer run would delay the result, so we only do that in a replay.
pub const MAX_EVENTS: usize = 15_000;

/// Returns the tests that ran and failed, including those for a star.
///
/// On the whole route, only the first unfinished task counts, because the tests of later tasks are
/// expected to fail. If none of its tests found a broken rule, a later task that's written and did
/// find one takes its place.
pub fn failures(result: &StageResult) -> Vec<&TestResult> {
    let open_task = open_task(result);
    let explained_task = result
        .all()
        .filter(|test| test.broken_rule.is_some())
        .filter(|test| Some(test.task_index) == open_task || !test.may_be_unwritten)
        .map(|test| test.task_index)
        .min();

    let task = explained_task.or(open_task);
    result
        .all()
        .filter(|test| Some(test.task_index) == task && !test.did_not_run())
        .filter(|test| !matches!(test.verdict, Verdict::Passed | Verdict::Todo))
        .collect()
}

/// Picks the best of the [`failures`] to replay, and returns it with its stage. We prefer a failed
/// check or a panic, then a test that has a trace, then an earlier stage, then a known broken rule,
/// and then a simpler run.
pub fn best_failure(results: &[StageResult]) -> Option<(u32, &TestResult)> {
    results
        .iter()
        .flat_map(|stage| failures(stage).into_iter().map(|test| (stage.stage, test)))
        .min_by_key(|(stage, test)| {
            (
                !found_a_bug(test),
                test.replay.is_none(),
                *stage,
                test.broken_rule.is_none(),
                complexity(test),
            )
        })
}

/// Returns the first failure of a test that calls the code directly. It says which input gave which
/// wrong result, whereas a simulated run only shows what followed from that.
pub fn direct_failure(result: &StageResult) -> Option<&TestResult> {
    let mut failures = failures(result);
    if failures.iter().any(|test| test.broken_rule.is_some()) {
        failures.retain(|test| test.broken_rule.is_some());
    }
    failures
        .into_iter()
        .find(|test| found_a_bug(test) && test.replay.is_none() && test.costs.is_empty())
}

/// Returns the lowest [`TestResult::task_index`] among the tests that didn't pass, other than
/// skipped ones.
pub fn open_task(result: &StageResult) -> Option<usize> {
    result
        .all()
        .filter(|test| test.verdict != Verdict::Passed && !test.was_skipped())
        .map(|test| test.task_index)
        .min()
}

/// A sort key that puts simpler failures first, by comparing these fields in order. A scripted test
/// lists no faults or events, so it comes before a random run.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Complexity {
    /// A test with a budget comes last, because a broken invariant often makes it fail too.
    has_costs: bool,
    is_too_long_to_explain: bool,
    faults: usize,
    events: Option<usize>,
}

fn complexity(test: &TestResult) -> Complexity {
    let faults = fault_count(test);
    Complexity {
        has_costs: !test.costs.is_empty(),
        is_too_long_to_explain: test.events.is_some_and(|events| events > MAX_EVENTS),
        faults,
        // Let runs without faults tie, so that the first test wins. A later test's title would
        // suggest that faults are to blame.
        events: test
            .events
            .map(|events| if faults == 0 { 0 } else { events }),
    }
}

/// Counts the faults that a failure needs. A key such as `drop:1>2#3` starts with its kind, and
/// three kinds only say what the clients request, and when.
pub fn fault_count(test: &TestResult) -> usize {
    test.kept
        .iter()
        .filter_map(|key| key.split(':').next())
        .filter(|kind| !["skip", "scene", "probe"].contains(kind))
        .count()
}

/// Saves the best failure to replay, and the seed of each test that found a bug. `code` is the hash
/// of the code that was tested.
pub fn record(
    workbook: &Workbook,
    lab: &str,
    results: &[StageResult],
    code: Option<u64>,
) -> Result<(), Error> {
    // The failures of tasks that the learner hasn't reached yet aren't worth keeping.
    let Some((stage, chosen)) = best_failure(results) else {
        return Ok(());
    };

    let _lock = durable::lock(&workbook.own_folder())?;
    let failure = Failure::new(lab, stage, chosen, code);
    write(&last_failure_path(workbook), &failure)?;
    save_seeds(workbook, lab, results)
}

/// Saves the seed of each test that found a bug. The caller must hold the lock.
fn save_seeds(workbook: &Workbook, lab: &str, results: &[StageResult]) -> Result<(), Error> {
    let seeded: Vec<&TestResult> = results
        .iter()
        .flat_map(StageResult::all)
        .filter(|test| found_a_bug(test) && test.seed.is_some())
        .collect();
    let Some(sim_version) = seeded.iter().find_map(|test| test.sim_version) else {
        return Ok(());
    };
    let mut stored = match load(workbook, lab, sim_version) {
        Ok(stored) => stored,
        Err(warning) => {
            notes::say(&warning);
            return Ok(());
        }
    };

    let before = stored.clone();
    for test in seeded {
        add_seed(&mut stored.entries, test);
    }
    if stored != before {
        write(&regressions_path(workbook, lab), &stored)?;
    }
    Ok(())
}

/// Puts the test's seed first, and drops its oldest seeds beyond [`MAX_SEEDS_PER_TEST`].
fn add_seed(stored: &mut Vec<Regression>, test: &TestResult) {
    let Some(seed) = test.seed else {
        return;
    };
    stored.retain(|entry| entry.test != test.name || entry.seed != seed);
    let new = Regression {
        test: test.name.clone(),
        seed,
        keep: Some(keep_option(&test.kept)),
        invariant: test.invariant.clone(),
        ..Regression::default()
    };
    stored.insert(0, new);

    let mut count = 0;
    stored.retain(|entry| {
        count += usize::from(entry.test == test.name);
        entry.test != test.name || count <= MAX_SEEDS_PER_TEST
    });
}

/// Saves a path through an interactive run, unless it's already saved. The inner result is the
/// path's name (`path-3`), or the reason why the file can't be used.
pub fn save_path(
    workbook: &Workbook,
    lab: &str,
    sim_version: u32,
    scene: &str,
    steps: Vec<String>,
    invariant: &str,
) -> Result<Result<String, String>, Error> {
    let _lock = durable::lock(&workbook.own_folder())?;
    let mut stored = match load(workbook, lab, sim_version) {
        Ok(stored) => stored,
        Err(reason) => return Ok(Err(reason)),
    };

    let is_same_path = |entry: &&Regression| {
        entry.scene.as_deref() == Some(scene) && entry.steps.as_ref() == Some(&steps)
    };
    if let Some(known) = stored.entries.iter().find(is_same_path) {
        return Ok(Ok(known.test.clone()));
    }

    let number = |entry: &Regression| entry.test.strip_prefix("path-")?.parse::<u32>().ok();
    let last = stored.entries.iter().filter_map(number).max().unwrap_or(0);
    let name = format!("path-{}", last + 1);
    stored.entries.push(Regression {
        test: name.clone(),
        invariant: invariant.to_string(),
        scene: Some(scene.to_string()),
        steps: Some(steps),
        ..Regression::default()
    });
    write(&regressions_path(workbook, lab), &stored)?;
    Ok(Ok(name))
}

/// Returns the names of the saved paths.
pub fn saved_paths(workbook: &Workbook, lab: &str) -> Vec<String> {
    let stored: Regressions =
        read_or_warn(workbook, &regressions_path(workbook, lab)).unwrap_or_default();
    stored
        .entries
        .into_iter()
        .filter(|entry| entry.steps.is_some())
        .map(|entry| entry.test)
        .collect()
}

/// Formats fault keys as a value for `--keep`.
pub fn keep_option(kept: &[String]) -> String {
    if kept.is_empty() {
        "none".to_string()
    } else {
        kept.join(",")
    }
}

pub fn last_failure(workbook: &Workbook) -> Option<Failure> {
    read_or_warn(workbook, &last_failure_path(workbook))
}

fn write(path: &Path, value: &impl Serialize) -> Result<(), Error> {
    if let Some(dir) = path.parent() {
        fs::create_dir_all(dir).map_err(Error::file("create", dir))?;
    }
    let mut text = serde_json::to_string_pretty(value)
        .map_err(|error| Error::Environment(format!("cannot write {}: {error}", path.display())))?;
    text.push('\n');
    durable::replace(path, text.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::workbook::points::Points;

    #[test]
    fn a_short_run_with_a_fault_is_simpler_than_a_very_long_one_without() {
        let run = |events, kept| TestResult {
            events: Some(events),
            kept,
            ..TestResult::blank("", "", Points::default(), Verdict::Failed, String::new())
        };
        let short = complexity(&run(200, vec!["drop:a".into()]));
        assert!(short < complexity(&run(MAX_EVENTS + 1, Vec::new())));
        assert!(short > complexity(&run(MAX_EVENTS, Vec::new())));
        let without_faults = |events| complexity(&run(events, Vec::new()));
        assert_eq!(without_faults(900), without_faults(200));
    }

    #[test]
    fn a_skipped_test_of_an_earlier_task_does_not_hide_a_timeout() {
        let blank = |verdict| TestResult::blank("", "", Points::default(), verdict, String::new());
        let timeout = TestResult {
            task_index: 1,
            ..blank(Verdict::Timeout)
        };
        let skipped = TestResult {
            untried: true,
            ..blank(Verdict::Unknown)
        };
        let results = [StageResult {
            stage: 1,
            title: String::new(),
            points: Points::default(),
            max: Points::default(),
            hints_used: 0,
            tests: vec![timeout, skipped],
            stars: Vec::new(),
        }];
        let (_, failure) = best_failure(&results).unwrap();
        assert_eq!(failure.verdict, Verdict::Timeout);
    }

    #[test]
    fn best_failure_prefers_a_replayable_run_with_few_faults() {
        let test = |name: &str, verdict| {
            TestResult::blank(name, "T-I1", Points::default(), verdict, String::new())
        };
        let replayed = TestResult {
            replay: Some("cargo lab replay toy seeded --seed 7".into()),
            ..test("seeded", Verdict::Failed)
        };
        let mut tests = vec![
            test("green", Verdict::Passed),
            test("open", Verdict::Todo),
            test("typo", Verdict::NotBuilt),
        ];
        let best = |tests: &[TestResult]| {
            let stage = StageResult {
                stars: Vec::new(),
                stage: 2,
                title: String::new(),
                points: Points::default(),
                max: Points::default(),
                hints_used: 0,
                tests: tests.to_vec(),
            };
            best_failure(&[stage]).map(|(stage, test)| (stage, test.name.clone()))
        };
        assert_eq!(best(&tests), None);
        for (name, verdict) in [("endless", Verdict::Timeout), ("wrong", Verdict::Failed)] {
            tests.push(test(name, verdict));
            assert_eq!(best(&tests), Some((2, name.to_string())));
        }
        for (name, kept) in [
            ("seeded", "drop:a drop:b"),
            ("simple", "drop:a skip:b scene:c"),
        ] {
            tests.push(TestResult {
                name: name.into(),
                kept: kept.split(' ').map(String::from).collect(),
                ..replayed.clone()
            });
            assert_eq!(best(&tests), Some((2, name.to_string())));
        }
    }
}
