//! Seeds that once failed: the authors' beside the graded tests, a learner's under `.lab`.

use crate::key::{FaultKey, KIT_VERSION, parse_keys};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

pub use crate::protocol::{Regression, Regressions};

/// The maximum number of entries in a file; the newest stay. Each entry adds one run to every later execution of its test.
const MAX_ENTRIES: usize = 100;

impl Regression {
    /// The faults to keep; `None` is all that the seed has.
    ///
    /// # Panics
    /// If they do not read: [`Regressions::read`] refuses such a file.
    pub fn kept(&self) -> Option<Vec<FaultKey>> {
        let keys = self.keep.as_deref().map(parse_keys)?;
        Some(keys.unwrap_or_else(|err| panic!("{err}")))
    }
}

impl Regressions {
    /// Reads a file; an absent one is empty. A file of another kit is refused: its seeds would
    /// replay as something else.
    pub fn read(path: &Path) -> Result<Self, String> {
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

    /// Adds an entry. The file is written under a temporary name, and then renamed.
    pub fn record(path: &Path, entry: Regression) -> Result<(), String> {
        let mut regressions = Regressions::read(path)?;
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

    /// Remembers a learner's failing run, so that the next test of the same name begins with it. Only a lab's own
    /// folder is written to; elsewhere, and without a `.lab` folder, this does nothing.
    pub fn remember(lab: &str, entry: Regression) {
        // The runner keeps what its tests report, under a lock.
        let is_reported = std::env::var_os("LAB_REPORT").is_some();
        let location = TestLocation::current();
        let state_dir = location.root.join(".lab");
        if is_reported || !location.is_learners_code || !state_dir.is_dir() {
            return;
        }

        static WRITE_LOCK: Mutex<()> = Mutex::new(());
        let _guard = WRITE_LOCK.lock();
        let path = state_dir.join("regressions").join(format!("{lab}.json"));
        if let Err(err) = Regressions::record(&path, entry) {
            eprintln!("{err}");
        }
    }

    /// The recorded failures of one test: the authors' and the learner's. A file that cannot be read is reported on
    /// standard error and skipped.
    pub fn of_test(lab: &str, test: &str) -> Vec<Regression> {
        Regressions::read_all(lab)
            .into_iter()
            .filter(|entry| entry.test == test && entry.steps.is_none())
            .collect()
    }

    /// The saved paths of a lab. They apply only to the learner's own code, because other code may fail on a path that a
    /// learner has saved.
    pub fn paths(lab: &str) -> Vec<Regression> {
        if !TestLocation::current().is_learners_code {
            return Vec::new();
        }
        Regressions::read_all(lab)
            .into_iter()
            .filter(|entry| entry.steps.is_some())
            .collect()
    }

    fn read_all(lab: &str) -> Vec<Regression> {
        let root = TestLocation::current().root;
        let mut files = vec![root.join("tests/graded").join(lab).join("regressions.json")];
        // Grading with a key gives each student the same seeds, so it ignores the runs that were recorded here.
        if std::env::var_os("LAB_SEED_KEY").is_none() {
            files.push(root.join(".lab/regressions").join(format!("{lab}.json")));
        }

        let mut found = Vec::new();
        for file in files {
            match Regressions::read(&file) {
                Ok(all) => found.extend(all.entries),
                Err(err) => eprintln!("{err}"),
            }
        }
        found
    }
}

/// Whether the code under test is a learner's, and not a reference.
pub(crate) fn is_learners_code() -> bool {
    TestLocation::current().is_learners_code
}

/// Where a test runs: the workbook's folder, and whether the code under test is a learner's.
struct TestLocation {
    root: PathBuf,
    is_learners_code: bool,
}

impl TestLocation {
    /// Cargo runs tests in their package's folder; the runner gives each a folder of its own and names the lab's.
    fn current() -> TestLocation {
        let named = std::env::var_os("LAB_FOLDER").map(PathBuf::from);
        let dir = named.unwrap_or_else(|| std::env::current_dir().unwrap_or_default());
        let is_in = |parent: &str| dir.parent().is_some_and(|path| path.ends_with(parent));
        // The package of a learner's code is next to the tests.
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
    fn a_file_of_another_kit_is_refused_and_an_absent_one_is_empty() {
        let dir = tempfile::tempdir().expect("a temporary folder can be made");
        let path = dir.path().join("regressions/toy.json");
        assert_eq!(
            Regressions::read(&path).map(|file| file.entries),
            Ok(Vec::new())
        );
        for seed in 0..MAX_ENTRIES as u64 + 5 {
            Regressions::record(&path, entry(seed)).expect("it is written");
        }
        let read = Regressions::read(&path).expect("it reads");
        assert_eq!((read.entries.len(), read.entries[0].seed), (MAX_ENTRIES, 5));
        assert_eq!(read.entries[0].kept().map(|keys| keys.len()), Some(1));

        let read_error = |version, keep: &str| {
            let mut other = read.clone();
            other.version = version;
            other.entries[3].keep = Some(keep.to_string());
            let text = serde_json::to_string(&other).expect("it is plain data");
            fs::write(&path, text).expect("it is written");
            Regressions::read(&path).expect_err("it is refused")
        };
        let message = read_error(KIT_VERSION - 1, "cut:0#17");
        assert!(message.contains("delete the file"), "{message}");
        let message = read_error(KIT_VERSION, "cut:0#17");
        assert!(message.contains("isn't a fault"), "{message}");
    }
}
