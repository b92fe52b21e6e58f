//! Stores the runs that once failed, so that a test can try them first.
//!
//! Ours are in `tests/graded/<lab>/regressions.json`, and a learner's are in
//! `.lab/regressions/<lab>.json`.

use crate::key::{FaultKey, KIT_VERSION, parse_keys};
use sim_trace::renamed::current_name;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

pub(crate) use sim_trace::protocol::{Regression, Regressions};

/// A file keeps only this many of its newest entries, because each one adds a run every time its
/// test executes.
const MAX_ENTRIES: usize = 100;

/// Returns the faults to keep, or `None` to keep all of the seed's faults.
///
/// # Panics
///
/// Panics if the keys don't parse. [`read`] rejects such a file.
pub(crate) fn kept_faults(regression: &Regression) -> Option<Vec<FaultKey>> {
    let keys = regression.keep.as_deref().map(parse_keys)?;
    Some(keys.unwrap_or_else(|err| panic!("{err}")))
}

/// Reads a file, treating a missing or unreadable one as empty. Fails if it's malformed, or if
/// another version of the simulator wrote it, because its seeds would now give different runs.
pub fn read(path: &Path) -> Result<Regressions, String> {
    let Ok(text) = fs::read_to_string(path) else {
        return Ok(Regressions {
            version: KIT_VERSION,
            entries: Vec::new(),
        });
    };

    let shown = path.display();
    let regressions: Regressions = serde_json::from_str(&text)
        .map_err(|err| format!("{shown} can't be read ({err}): fix it or delete it"))?;
    if regressions.version != KIT_VERSION {
        return Err(format!(
            "{shown} was recorded by version {} of the simulator, but this is version \
             {KIT_VERSION}: its seeds now produce different runs, so delete the file",
            regressions.version
        ));
    }

    let keeps = regressions
        .entries
        .iter()
        .filter_map(|entry| entry.keep.as_deref());
    if let Some(err) = keeps.map(parse_keys).find_map(Result::err) {
        return Err(format!("{shown}: {err}; fix the entry or delete it"));
    }
    Ok(regressions)
}

/// Adds an entry unless the file already has it. The file is replaced atomically.
pub(crate) fn record(path: &Path, entry: Regression) -> Result<(), String> {
    let mut regressions = read(path)?;
    if regressions.entries.contains(&entry) {
        return Ok(());
    }

    regressions.entries.push(entry);
    let surplus = regressions.entries.len().saturating_sub(MAX_ENTRIES);
    regressions.entries.drain(..surplus);

    let text = serde_json::to_string_pretty(&regressions).map_err(|err| err.to_string())?;
    let temp_path = path.with_extension(format!("part-{}", std::process::id()));
    path.parent()
        .map_or(Ok(()), fs::create_dir_all)
        .and_then(|()| crate::files::replace(path, &temp_path, &(text + "\n")))
        .map_err(|err| format!("{} could not be written: {err}", path.display()))
}

/// Records a learner's failing run, so that the test starts with it next time. Does nothing
/// under `cargo lab`, if the code under test isn't a learner's lab, or if there's no `.lab`
/// directory.
pub(crate) fn remember(lab: &str, entry: Regression) {
    // `cargo lab` records the failures that are reported to it, under its own lock.
    let is_reported = std::env::var_os("LAB_REPORT").is_some();
    let location = TestLocation::current();
    let state_dir = location.root.join(".lab");
    if is_reported || !location.is_learners_code || !state_dir.is_dir() {
        return;
    }

    static WRITE_LOCK: Mutex<()> = Mutex::new(());
    let _guard = WRITE_LOCK.lock();
    let path = state_dir.join("regressions").join(format!("{lab}.json"));
    if let Err(err) = record(&path, entry) {
        eprintln!("{err}");
    }
}

/// Returns a test's recorded failures, both ours and the learner's. An invalid file is reported
/// on stderr and skipped.
pub(crate) fn of_test(lab: &str, test: &str) -> Vec<Regression> {
    read_all(lab)
        .into_iter()
        .filter(|entry| entry.test == test && entry.steps.is_none())
        .collect()
}

/// Returns a lab's saved paths. They only apply to the learner's own code, because other code
/// may fail on a path that the learner saved.
pub(crate) fn paths(lab: &str) -> Vec<Regression> {
    if !TestLocation::current().is_learners_code {
        return Vec::new();
    }
    read_all(lab)
        .into_iter()
        .filter(|entry| entry.steps.is_some())
        .collect()
}

fn read_all(lab: &str) -> Vec<Regression> {
    let root = TestLocation::current().root;
    let mut files = vec![root.join("tests/graded").join(lab).join("regressions.json")];
    // Grading with a seed key gives every student the same seeds, so it ignores locally
    // recorded runs.
    if std::env::var_os("LAB_SEED_KEY").is_none() {
        files.push(root.join(".lab/regressions").join(format!("{lab}.json")));
    }

    let mut found = Vec::new();
    for file in files {
        match read(&file) {
            Ok(all) => found.extend(all.entries),
            Err(err) => eprintln!("{err}"),
        }
    }
    for entry in &mut found {
        entry.test = current_name(lab, &entry.test);
    }
    found
}

/// Returns whether the code under test is a learner's, rather than a reference solution.
pub(crate) fn is_learners_code() -> bool {
    TestLocation::current().is_learners_code
}

struct TestLocation {
    /// The workbook's root directory.
    root: PathBuf,
    is_learners_code: bool,
}

impl TestLocation {
    /// Works out the location from the package's directory. Cargo runs tests in that directory.
    /// `cargo lab` runs each one somewhere else, and sets `LAB_FOLDER`.
    fn current() -> TestLocation {
        let named = std::env::var_os("LAB_FOLDER").map(PathBuf::from);
        let dir = named.unwrap_or_else(|| std::env::current_dir().unwrap_or_default());
        let is_in = |parent: &str| dir.parent().is_some_and(|path| path.ends_with(parent));
        // The package that builds a learner's code is next to the graded tests.
        let is_package = is_in("tests/graded");
        let is_deep = is_package || is_in("tests/proofs");
        TestLocation {
            root: dir.join(if is_deep { "../../.." } else { "../.." }),
            is_learners_code: is_package || is_in("labs"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(seed: u64) -> Regression {
        Regression {
            test: "a_test".to_string(),
            seed,
            keep: Some("drop:1>2#3".to_string()),
            invariant: "T-I1".to_string(),
            ..Regression::default()
        }
    }

    #[test]
    fn a_file_keeps_its_newest_entries_and_is_validated_on_reading() {
        let dir = tempfile::tempdir().expect("a temporary folder can be made");
        let path = dir.path().join("regressions/toy.json");
        assert_eq!(read(&path).map(|file| file.entries), Ok(Vec::new()));
        for seed in 0..MAX_ENTRIES as u64 + 5 {
            record(&path, entry(seed)).expect("it is written");
        }
        let stored = read(&path).expect("it reads");
        assert_eq!(
            (stored.entries.len(), stored.entries[0].seed),
            (MAX_ENTRIES, 5)
        );
        assert_eq!(
            kept_faults(&stored.entries[0]).map(|keys| keys.len()),
            Some(1)
        );

        let read_error = |version, keep: &str| {
            let mut other = stored.clone();
            other.version = version;
            other.entries[3].keep = Some(keep.to_string());
            let text = serde_json::to_string(&other).expect("it is plain data");
            fs::write(&path, text).expect("it is written");
            read(&path).expect_err("it is refused")
        };
        let message = read_error(KIT_VERSION - 1, "cut:0#17");
        assert!(message.contains("delete the file"), "{message}");
        let message = read_error(KIT_VERSION, "cut:0#17");
        assert!(message.contains("isn't a fault"), "{message}");
    }
}
