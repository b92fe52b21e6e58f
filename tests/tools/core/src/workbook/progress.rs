//! Stores the learner's current stage, passed tests and used hints in `.lab/progress.json`.
//!
//! We keep two copies, and replace each one atomically. If the main file is damaged, we move it
//! aside and restore it from the backup, or failing that, from the latest test results.

mod stage;

pub use stage::StageProgress;

use crate::workbook::Workbook;
use crate::workbook::durable;
use crate::workbook::manifest::{Lab, Stage};
use crate::workbook::points::Points;
use crate::workbook::results;
use crate::workbook::verdict::{StageResult, percent_after_hints};
use lab_base::error::Error;
use lab_source::route::Route;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    version: u32,
    pub current: Option<StageId>,
    /// False in a file that was last written by 0.7 or earlier. We don't raise `version` for this,
    /// because those releases have to read the file after `update --undo`.
    #[serde(default)]
    has_best_runs: bool,
    #[serde(default)]
    pub labs: ProgressByLab,
    /// Progress in stages where the short course filled in (*lent*) some of our code. It's separate
    /// so that it doesn't count for points. While a stage has lent tasks, its two records trade
    /// places in memory (see [`Progress::swap`]).
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    short: ProgressByLab,
    /// Progress on the whole route, which trades places with `labs` while that route is on.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    whole: ProgressByLab,
}

/// Records by lab name, and then by stage number.
type ProgressByLab = BTreeMap<String, BTreeMap<u32, StageProgress>>;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StageId {
    pub lab: String,
    pub stage: u32,
}

/// The stored progress, and a warning if it had to be repaired.
pub struct Loaded {
    pub progress: Progress,
    pub warning: Option<String>,
}

const VERSION: u32 = 1;

impl Progress {
    pub fn file(workbook: &Workbook) -> PathBuf {
        main_path(&workbook.own_folder())
    }

    /// Returns the progress of a learner who hasn't started yet.
    pub fn fresh() -> Progress {
        Progress {
            version: VERSION,
            has_best_runs: true,
            ..Progress::default()
        }
    }

    pub fn load(workbook: &Workbook) -> Result<Loaded, Error> {
        let dir = workbook.own_folder();
        // The file is replaced atomically, so we only need a lock and write access to repair it.
        let mut progress = match (read(&main_path(&dir)), backup_path(&dir).exists()) {
            (ReadOutcome::Valid(progress), _) => progress,
            (ReadOutcome::Missing, false) => Progress::fresh(),
            _ => return Progress::update(workbook, |_| ()),
        };
        progress.swap(workbook);
        Ok(Loaded {
            progress,
            warning: None,
        })
    }

    /// Loads the progress, applies `change` and saves the result, all under a lock.
    pub fn update(
        workbook: &Workbook,
        change: impl FnOnce(&mut Progress),
    ) -> Result<Loaded, Error> {
        let dir = workbook.own_folder();
        let _lock = durable::lock(&dir)?;
        let mut loaded = load_locked(workbook)?;
        loaded.progress.swap(workbook);

        let before = loaded.progress.clone();
        change(&mut loaded.progress);
        if loaded.progress != before || loaded.warning.is_some() {
            let mut stored = loaded.progress.clone();
            stored.swap(workbook);
            save_locked(&dir, &stored)?;
        }
        Ok(loaded)
    }

    /// Swaps the record in `labs` with the one in `short` or `whole`, for each stage that has lent
    /// tasks or whose lab is on the whole route. We do this after reading and before writing, so
    /// that all other code finds the relevant record in `labs`.
    fn swap(&mut self, workbook: &Workbook) {
        for lab in &workbook.labs {
            for stage in &lab.stages {
                let other = match lab.route {
                    Route::Whole => &mut self.whole,
                    Route::Guided if stage.has_lent_tasks => &mut self.short,
                    Route::Guided => continue,
                };
                let take =
                    |from: &mut ProgressByLab| from.get_mut(&lab.name)?.remove(&stage.number());
                let records = [take(other), take(&mut self.labs)];
                for (to, record) in [&mut self.labs, other].into_iter().zip(records) {
                    let stages = to.entry(lab.name.clone()).or_default();
                    stages.extend(record.map(|record| (stage.number(), record)));
                    to.retain(|_, stages| !stages.is_empty());
                }
            }
        }
    }

    pub fn stage(&self, lab: &str, stage: u32) -> StageProgress {
        self.labs
            .get(lab)
            .and_then(|stages| stages.get(&stage))
            .cloned()
            .unwrap_or_default()
    }

    /// Returns the stage's record, creating it if necessary.
    fn stage_mut(&mut self, lab: &str, stage: u32) -> &mut StageProgress {
        let stages = self.labs.entry(lab.to_string()).or_default();
        stages.entry(stage).or_default()
    }

    /// Returns true if the stage has a record, for example from a test run or a hint.
    pub fn has_record(&self, lab: &str, stage: u32) -> bool {
        self.labs
            .get(lab)
            .is_some_and(|stages| stages.contains_key(&stage))
    }

    /// Adds a run of one of the stages of `lab`, in a workbook of the given `version`.
    pub fn record(&mut self, lab: &Lab, version: &str, result: &StageResult) {
        if let Some(stage) = lab.stage(result.stage) {
            self.stage_mut(&lab.name, result.stage)
                .record(stage, version, result);
        }
    }

    /// Carries a stage's `points` and state over an update. They count until the stage is tested
    /// again.
    pub fn keep(&mut self, lab: &str, stage: &Stage, points: Points, is_done: bool) {
        self.stage_mut(lab, stage.number()).keep(points, is_done);
    }

    /// Records that the stage's code was reset. Its points stay.
    pub fn start_over(&mut self, lab: &str, stage: u32) {
        if self.has_record(lab, stage) {
            let record = self.stage_mut(lab, stage);
            record.discarded.extend(record.passed_since_reset());
            record.taken = false;
        }
    }

    /// Records that the stage has our solution.
    pub fn mark_taken(&mut self, lab: &str, stage: u32) {
        self.stage_mut(lab, stage).taken = true;
    }

    pub fn take_hint(&mut self, lab: &str, stage: u32, level: u8) {
        let stage = self.stage_mut(lab, stage);
        stage.hints_used = stage.hints_used.max(level);
    }

    /// Returns true if the stage is done, and its graded tests all passed in their last run.
    pub fn is_passing(&self, lab: &str, stage: &Stage) -> bool {
        self.is_done(lab, stage) && self.regressed_tests(lab, stage).is_empty()
    }

    /// Returns true if the stage is done, but one of its graded tests didn't pass in its last run.
    pub fn has_regressed(&self, lab: &str, stage: &Stage) -> bool {
        self.is_done(lab, stage) && !self.is_passing(lab, stage)
    }

    /// Returns the graded tests that have passed before, but didn't in their last run.
    pub fn regressed_tests(&self, lab: &str, stage: &Stage) -> Vec<String> {
        let mut red = self.stage(lab, stage.number()).red;
        red.retain(|name| stage.tests().iter().any(|test| test.name == *name));
        red.into_iter().collect()
    }

    /// Returns true if one run passed all of the stage's graded tests.
    pub fn is_done(&self, lab: &str, stage: &Stage) -> bool {
        self.stage(lab, stage.number()).is_done(stage)
    }

    /// Returns true if the stage is done, but has since gained a test that has never run.
    pub fn is_unchecked(&self, lab: &str, stage: &Stage) -> bool {
        let record = self.stage(lab, stage.number());
        self.is_done(lab, stage)
            && stage
                .tests()
                .iter()
                .any(|test| !record.tests.contains_key(&test.name))
    }

    /// Returns the points that the learner's own tests can still earn. `bug_tests` are the names
    /// under which the stage's bugs appear in the results.
    pub fn remaining_own_points(&self, lab: &str, stage: &Stage, bug_tests: &[String]) -> Points {
        let record = self.stage(lab, stage.number());
        let available: Points = stage.bug_points(bug_tests.len()).into_iter().sum();
        (available - record.own_points(stage, bug_tests))
            .percent(percent_after_hints(record.hints_used))
    }

    /// Returns the points earned in the stage, after deducting for hints.
    pub fn points(&self, lab: &str, stage: &Stage, bug_tests: &[String]) -> Points {
        let record = self.stage(lab, stage.number());
        record
            .points(stage, bug_tests)
            .percent(percent_after_hints(record.hints_used))
    }

    /// Converts what an earlier release stored to today's shape.
    fn migrated(mut self) -> Progress {
        for (lab, stages) in [&mut self.labs, &mut self.short, &mut self.whole]
            .into_iter()
            .flatten()
        {
            for record in stages.values_mut() {
                record.rename_tests(lab);
            }
        }
        if !self.has_best_runs {
            self.has_best_runs = true;
            let labs = self.labs.values_mut().chain(self.short.values_mut());
            for record in labs.flat_map(BTreeMap::values_mut) {
                record.derive_best_run();
            }
        }
        self
    }
}

fn main_path(dir: &Path) -> PathBuf {
    dir.join("progress.json")
}

fn backup_path(dir: &Path) -> PathBuf {
    dir.join("progress.copy.json")
}

fn save_locked(dir: &Path, progress: &Progress) -> Result<(), Error> {
    let mut text = serde_json::to_string_pretty(progress)
        .map_err(|error| Error::Environment(format!("cannot write progress: {error}")))?;
    text.push('\n');
    // The backup goes first. If we're interrupted, repeating the command then writes both again.
    durable::replace(&backup_path(dir), text.as_bytes())?;
    durable::replace(&main_path(dir), text.as_bytes())
}

/// Reads the progress, and recovers it if necessary. The caller must hold the lock.
fn load_locked(workbook: &Workbook) -> Result<Loaded, Error> {
    let dir = &workbook.own_folder();
    let path = main_path(dir);
    let backup = backup_path(dir);
    let problem = match read(&path) {
        ReadOutcome::Valid(progress) => {
            return Ok(Loaded {
                progress,
                warning: None,
            });
        }
        ReadOutcome::Missing if !backup.exists() => {
            return Ok(Loaded {
                progress: Progress::fresh(),
                warning: None,
            });
        }
        ReadOutcome::Missing => "progress.json was missing, so it was rebuilt".to_string(),
        ReadOutcome::Newer => return Err(newer_version_error(&path)),
        ReadOutcome::Unreadable(error) => return Err(Error::file("read", &path)(error)),
        ReadOutcome::Damaged(reason) => {
            let moved_to = set_aside(&path)?;
            format!(
                "progress.json was damaged ({reason}), so it was moved to {} and rebuilt",
                moved_to.display()
            )
        }
    };

    let (progress, source) = recover(workbook)?;
    Ok(Loaded {
        progress,
        warning: Some(format!("{problem} {source}")),
    })
}

/// Rebuilds the progress without the main file. Also returns a phrase that says where it came from.
fn recover(workbook: &Workbook) -> Result<(Progress, &'static str), Error> {
    let backup = backup_path(&workbook.own_folder());
    match read(&backup) {
        ReadOutcome::Valid(progress) => return Ok((progress, "from its backup")),
        ReadOutcome::Newer => return Err(newer_version_error(&backup)),
        ReadOutcome::Unreadable(error) => return Err(Error::file("read", &backup)(error)),
        ReadOutcome::Damaged(_) => {
            set_aside(&backup)?;
        }
        ReadOutcome::Missing => {}
    }

    Ok(match results::rebuild_progress(workbook) {
        Some(mut progress) => {
            // The results are from the routes that are on now.
            progress.swap(workbook);
            (
                progress,
                "from the latest test results; run `cargo lab grade` to fill in the rest",
            )
        }
        None => (
            Progress::fresh(),
            "from scratch; run `cargo lab grade` to restore your points",
        ),
    })
}

fn newer_version_error(path: &Path) -> Error {
    Error::Environment(format!(
        "{} was written by a newer workbook: update this one (`git pull`), or move the file \
         somewhere else",
        path.display()
    ))
}

enum ReadOutcome {
    Valid(Progress),
    Missing,
    Newer,
    Damaged(String),
    /// Reading failed, so we don't know whether the contents are valid.
    Unreadable(io::Error),
}

fn read(path: &Path) -> ReadOutcome {
    let bytes = match fs::read(path) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return ReadOutcome::Missing,
        Err(error) => return ReadOutcome::Unreadable(error),
    };
    match serde_json::from_slice::<Progress>(&bytes) {
        Ok(progress) if progress.version > VERSION => ReadOutcome::Newer,
        Ok(progress) => ReadOutcome::Valid(progress.migrated()),
        Err(error) => ReadOutcome::Damaged(error.to_string()),
    }
}

/// Renames a damaged file to an unused name, and returns its new path.
fn set_aside(path: &Path) -> Result<PathBuf, Error> {
    let now = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .map_or(0, |elapsed| elapsed.as_secs());
    let mut moved_to = path.with_extension(format!("damaged-{now}.json"));
    let mut count = 1;
    while moved_to.exists() {
        count += 1;
        moved_to = path.with_extension(format!("damaged-{now}-{count}.json"));
    }

    lab_base::portable::rename(path, &moved_to).map_err(Error::file("set aside", path))?;
    Ok(moved_to)
}
