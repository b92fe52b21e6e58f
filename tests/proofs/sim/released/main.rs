//! What a release has stored still means the same. Release 30dd3513 has written the files in `fixtures`.
//!
//! | file | content | may it change? |
//! |---|---|---|
//! | `kept-runs.txt` | a scenario, a seed, the digest of the run, and the keys of its faults | never |
//! | `kept-schedules.txt` | the same for keys that came after that release | never |
//! | `regressions.json` | shrunk failures, as in a learner's `.lab` | never |
//! | `*.trace.json` | the detailed traces of these failures | never |
//! | `fresh-runs.txt` | a scenario, a range of seeds, and the digest of these runs | with a deliberate change of the search |
//! | `faults.txt` | the faults that a replay of each failure lists today | with a deliberate change of their words |
//! | `*.story.txt` | what the debugger says about each trace | with a deliberate change of the debugger |

mod cases;
mod replica;
mod runs;
mod stories;

use std::fs;
use std::path::{Path, PathBuf};

fn fixture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("released/fixtures")
        .join(name)
}

fn read_fixture(name: &str) -> String {
    fs::read_to_string(fixture(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

/// If the text differs from the fixture, leaves it in a file to compare with.
#[track_caller]
fn assert_matches_fixture(name: &str, actual: &str) {
    if read_fixture(name).lines().ne(actual.lines()) {
        let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
        fs::write(&path, actual).unwrap();
        panic!(
            "{} differs from {}",
            path.display(),
            fixture(name).display()
        );
    }
}
