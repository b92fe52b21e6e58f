//! `.lab/regressions/<lab>.json` and `.lab/last_failure.json`: failures that were seen once are tried first next time.
//! The simulator reads the first.

use crate::run::protocol::{Regression, Regressions};
use crate::workbook::Workbook;
use crate::workbook::durable;
use crate::workbook::verdict::{StageResult, TestResult, Verdict};
use lab::error::Error;
use lab::notes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// What `cargo lab replay` shows.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Failure {
    pub lab: String,
    pub stage: u32,
    pub test: String,
    pub seed: Option<u64>,
    pub keep: Vec<String>,
    /// What the test said, to show it without another run. Earlier releases kept none.
    #[serde(default)]
    pub result: Option<TestResult>,
    /// The code that failed, as `freshness::content_hash` has it.
    #[serde(default)]
    pub code: Option<u64>,
}

/// The most seeds that are kept for one test, because each of them runs again on every save.
const MAX_SEEDS_PER_TEST: usize = 3;

fn regressions_path(workbook: &Workbook, lab: &str) -> PathBuf {
    // The simulator knows a hunt by its lab.
    let lab = workbook.hunt.as_ref().map_or(lab, |hunt| &hunt.lab);
    workbook
        .own_folder()
        .join("regressions")
        .join(format!("{lab}.json"))
}

fn last_failure_path(workbook: &Workbook) -> PathBuf {
    workbook.own_folder().join("last_failure.json")
}

/// The content of a file, or why it cannot be used. `None` if the file is missing.
fn read<T: DeserializeOwned>(workbook: &Workbook, path: &Path) -> Result<Option<T>, String> {
    let shown = workbook.shown(path);
    match fs::read(path) {
        Ok(bytes) => serde_json::from_slice(&bytes)
            .map_err(|error| format!("skipping {shown}, which is damaged ({error}): delete it")),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(format!("skipping {shown}, which can't be read ({error})")),
    }
}

/// As [`read`]. A file that cannot be used counts as missing, after a note that says why.
fn read_or_warn<T: DeserializeOwned>(workbook: &Workbook, path: &Path) -> Option<T> {
    read(workbook, path)
        .inspect_err(|reason| notes::say(reason))
        .ok()?
}

/// The stored seeds, or the reason why this simulator cannot use them.
fn load(workbook: &Workbook, lab: &str, sim_version: u32) -> Result<Regressions, String> {
    let path = regressions_path(workbook, lab);
    let shown = workbook.shown(&path);
    match read::<Regressions>(workbook, &path)? {
        None => Ok(Regressions {
            version: sim_version,
            entries: Vec::new(),
        }),
        Some(stored) if stored.version == sim_version => Ok(stored),
        Some(stored) => Err(format!(
            "skipping {shown}, which was recorded by version {} of the simulator. Its seeds \
             produce different runs in version {sim_version}, so delete the file",
            stored.version
        )),
    }
}

/// A failure of the code itself: its seed is worth another try.
fn found_a_bug(test: &TestResult) -> bool {
    matches!(test.verdict, Verdict::Failed | Verdict::Panicked)
}

/// A run with more events would keep the verdict waiting. Only its replay has the steps to look at.
pub const MAX_EVENTS: usize = 15_000;

/// The failed test to replay, and its stage. A test that has a trace is preferred, then an early stage, then a simple run.
pub fn most_telling(results: &[StageResult]) -> Option<(u32, &TestResult)> {
    let tests = results
        .iter()
        .flat_map(|stage| stage.all().map(move |test| (stage.stage, test)));
    let has_failed = |test: &TestResult| {
        !matches!(
            test.verdict,
            Verdict::Passed | Verdict::Todo | Verdict::NotBuilt
        )
    };
    tests
        .filter(|(_, test)| has_failed(test))
        .min_by_key(|(stage, test)| {
            (
                !found_a_bug(test),
                test.replay.is_none(),
                *stage,
                complexity(test),
            )
        })
}

/// A budget comes last, because a broken promise often causes it. Before it comes a run that is too long for steps to look at.
/// A script has neither listed faults nor a count of its events.
fn complexity(test: &TestResult) -> (bool, bool, usize, Option<usize>) {
    let is_long = test.events.is_some_and(|events| events > MAX_EVENTS);
    // Of the runs without a fault, the first test's is best: a later test's title would blame faults.
    let events = test
        .events
        .map(|events| if faults(test) == 0 { 0 } else { events });
    (!test.costs.is_empty(), is_long, faults(test), events)
}

/// The number of the faults that a failure needs. Its other keys say which operations the run has.
pub fn faults(test: &TestResult) -> usize {
    test.kept
        .iter()
        .filter_map(|key| key.split(':').next())
        .filter(|kind| !["skip", "scene", "probe"].contains(kind))
        .count()
}

/// Keeps what failed with a seed, and the last failure of all.
pub fn record(
    workbook: &Workbook,
    lab: &str,
    results: &[StageResult],
    code: Option<u64>,
) -> Result<(), Error> {
    let Some((stage, chosen)) = most_telling(results) else {
        return Ok(());
    };

    let _lock = durable::lock(&workbook.own_folder())?;
    let failure = Failure {
        lab: lab.to_string(),
        stage,
        test: chosen.name.clone(),
        seed: chosen.seed,
        keep: chosen.kept.clone(),
        result: Some(chosen.clone()),
        code,
    };
    write(&last_failure_path(workbook), &failure)?;

    let seeded: Vec<&TestResult> = results
        .iter()
        .flat_map(StageResult::all)
        .filter(|test| found_a_bug(test) && test.seed.is_some())
        .collect();
    let Some(sim_version) = seeded.iter().find_map(|test| test.kit) else {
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

/// Adds a seed at the front, and removes an older entry with the same seed.
fn add_seed(stored: &mut Vec<Regression>, test: &TestResult) {
    let Some(seed) = test.seed else {
        return;
    };
    stored.retain(|entry| entry.test != test.name || entry.seed != seed);
    let new = Regression {
        test: test.name.clone(),
        seed,
        keep: Some(keep_of(&test.kept)),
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

/// Saves a path of an interactive run. Returns its name, or why it was not saved.
pub fn keep_path(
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

/// The names of the paths that were kept.
pub fn paths(workbook: &Workbook, lab: &str) -> Vec<String> {
    let stored: Regressions =
        read_or_warn(workbook, &regressions_path(workbook, lab)).unwrap_or_default();
    stored
        .entries
        .into_iter()
        .filter(|entry| entry.steps.is_some())
        .map(|entry| entry.test)
        .collect()
}

/// The value of `--keep` for these faults, also if there are none.
pub fn keep_of(kept: &[String]) -> String {
    if kept.is_empty() {
        "none".to_string()
    } else {
        kept.join(",")
    }
}

pub fn last(workbook: &Workbook) -> Option<Failure> {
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
    fn whatever_is_red_can_be_played_again_and_a_run_with_a_seed_comes_first() {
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
        let last = |tests: &[TestResult]| {
            let stage = StageResult {
                stars: Vec::new(),
                stage: 2,
                title: String::new(),
                points: Points::default(),
                max: Points::default(),
                hints_used: 0,
                tests: tests.to_vec(),
            };
            most_telling(&[stage]).map(|(stage, test)| (stage, test.name.clone()))
        };
        assert_eq!(last(&tests), None);
        for (name, verdict) in [("endless", Verdict::Timeout), ("wrong", Verdict::Failed)] {
            tests.push(test(name, verdict));
            assert_eq!(last(&tests), Some((2, name.to_string())));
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
            assert_eq!(last(&tests), Some((2, name.to_string())));
        }
    }
}
