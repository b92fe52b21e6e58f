//! Every test of this repository is run by `.ci/run`, or `tests/proofs/docs/proofs.md` says why it is not.
//!
//! Nothing is compiled, and no list of CI's commands is kept here. `scripts` follows `.ci/run` into the scripts that it calls, and
//! finds each `cargo test`. `selection` works out which targets and features such a command selects, and `sources` finds the tests
//! in them. All other tests, and the scripts that nothing calls, run nowhere.

mod scripts;
mod selection;
mod sources;

use crate::support::Copy;
use selection::Workspace;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Path below the repository → the text of the file.
type Texts = BTreeMap<String, String>;

const PROOFS: &str = "tests/proofs/docs/proofs.md";

const HEADING: &str = "## Tests that CI does not start";

/// A script by its path, a test as `FILE::NAME`, and the examples in a file's documentation as `FILE::doc`.
fn not_run(root: &Path, texts: &Texts) -> BTreeSet<String> {
    let workspace = Workspace::read(root);
    let mut called = scripts::called(texts);
    let config = std::fs::read_to_string(root.join(".cargo/config.toml")).unwrap_or_default();
    if let Some(alias) = config
        .lines()
        .find_map(|line| line.strip_prefix("proofs = "))
    {
        let command = format!("cargo {}", alias.trim_matches('"'));
        called
            .values_mut()
            .for_each(|code| *code = code.replace("cargo proofs", &command));
    }
    let mut all = sources::all(texts, &workspace.test_programs());
    all.extend(
        scripts::all(texts)
            .filter(|path| !called.contains_key(*path))
            .cloned(),
    );
    for words in called
        .values()
        .flat_map(|code| scripts::test_commands(code, &called))
    {
        for run in workspace.runs(&words) {
            for test in sources::run_by(texts, &run) {
                all.remove(&test);
            }
        }
    }
    all
}

/// The patterns in the first column of the table below [`HEADING`], of the rows that give a reason.
fn excused(proofs: &str) -> Vec<&str> {
    let section = proofs
        .lines()
        .skip_while(|line| line.trim_end() != HEADING)
        .skip(1);
    let rows = section.take_while(|line| !line.starts_with('#'));
    let rows = rows.filter_map(|row| row.strip_prefix('|')?.split_once('|'));
    let with_reason = rows.filter(|(_, reason)| reason.contains(char::is_alphabetic));
    with_reason
        .flat_map(|(tests, _)| tests.split('`').skip(1).step_by(2))
        .collect()
}

/// A `*` in the pattern stands for any text.
fn matches(pattern: &str, text: &str) -> bool {
    let Some((start, rest)) = pattern.split_once('*') else {
        return pattern == text;
    };
    text.strip_prefix(start).is_some_and(|text| {
        (0..=text.len())
            .filter_map(|at| text.get(at..))
            .any(|end| matches(rest, end))
    })
}

fn problems(root: &Path) -> Vec<String> {
    let files = lab::archive::of_folder(root).unwrap().into_iter();
    let is_read = |path: &str| {
        path == scripts::CI
            || ["*.rs", "*.md", "*.sh", "*.mjs"]
                .iter()
                .any(|kind| matches(kind, path))
    };
    let files = files.filter(|(path, _)| is_read(path));
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).replace("\r\n", "\n");
    let texts: Texts = files
        .map(|(path, file)| (path, text(&file.bytes)))
        .collect();
    let (not_run, excused) = (not_run(root, &texts), excused(&texts[PROOFS]));
    let nowhere = not_run
        .iter()
        .filter(|test| !excused.iter().any(|row| matches(row, test)));
    let stale = excused
        .iter()
        .filter(|row| !not_run.iter().any(|test| matches(row, test)));
    let nowhere = nowhere.map(|test| format!("runs nowhere: {test}"));
    nowhere
        .chain(stale.map(|row| format!("listed, but it runs or is gone: {row}")))
        .collect()
}

#[test]
fn every_test_is_run_by_ci_or_listed_with_a_reason() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(3);
    let problems = problems(root.unwrap()).join("\n");
    assert!(
        problems.is_empty(),
        "{problems}\nLet .ci/run run each test, or list it with a reason in {PROOFS}, below \"{HEADING}\"."
    );
}

/// A repository in which each test that runs nowhere has `lost` in its path or name. A line `== PATH` begins a file.
const REPOSITORY: &str = r##"
== Cargo.toml
[workspace]
members = ["labs/*"]
default-members = ["labs/a", "labs/b"]
== labs/a/Cargo.toml
package = { name = "a", edition = "2024" }
features = { default = ["on"], on = ["b/by-a"], off = [], named = [] }
dependencies.b.path = "../b"
test = [{ name = "lost_needs", required-features = ["off"] }, { name = "lost_main", harness = false, required-features = ["off"] }]
== labs/a/src/lib.rs
//! ```
//! ```
#[cfg(feature = "on")] mod on;
#[cfg(all(test, feature = "off"))] mod lost_off;
#[test] fn plain() { let _ = "#[test] fn in_a_text() {}"; }
#[cfg(feature = "named")] #[tokio::test(start_paused = true)] async fn named() {}
#[cfg(not(unix))] mod elsewhere { #[test] fn lost_platform() {} }
#[test] #[ignore] fn lost_ignored() {}
mod slow { #[test] #[ignore = "slow"] fn asked_for() {} #[test] #[ignore] fn lost_skipped() {} }
#[test] #[ignore] fn listed() {}
== labs/a/src/on.rs
#[path = "other.rs"] mod renamed;
== labs/a/src/other.rs
include!("included.rs");
== labs/a/src/included.rs
#[test] #[cfg_attr(not(unix), ignore)] fn on_unix() {}
#[test] fn test() {}
== labs/a/src/lost_off.rs
#[test] fn test() {}
== labs/a/src/lost_no_module.rs
#[test] fn test() {}
== labs/a/tests/lost_needs.rs
#[test] fn test() {}
== labs/a/tests/lost_main.rs
fn main() {}
== labs/b/Cargo.toml
package = { name = "b", edition = "2024" }
features.by-a = []
lib = { doctest = false, path = "lost_docs.rs" }
== labs/b/lost_docs.rs
/// ```no_run
/// ```
#[cfg(feature = "by-a")] mod unified;
== labs/b/unified.rs
#[test] fn test() {}
== labs/c/Cargo.toml
package = { name = "c-server", edition = "2024" }
== labs/c/src/lib.rs
#[test] fn lost_package() {}
== labs/c/tests/chosen.rs
#[test] fn test() {}
== .ci/run
run_test() {
  cargo test && bash tests/called.sh # not tests/lost_comment.sh
}
run_forgotten() { cargo test --workspace; bash tests/lost_part.sh; }
parts=(test)
== tests/called.sh
own=(cargo test --locked)
own+=(-p "$lab-server" --test chosen)
cargo test -p c-server --no-run
in_a() { cargo "$1" -p a \
  --features named "${@:2}"; }
in_a test
cargo test --lib -- slow --ignored --skip skipped 2>&1
node "$here/browser.mjs"
== tests/browser.mjs
import './pages/one.mjs';
== tests/pages/one.mjs
== tests/pages/lost.mjs
== tests/lost_comment.sh
== tests/lost_part.sh
== tests/proofs/docs/proofs.md
## Tests that CI does not start
| `labs/*::listed`, `*::plain` | A reason. |
| `*::lost_ignored` | |
"##;

#[test]
fn each_way_to_lose_a_test_is_found() {
    let copy = Copy::of_the_workbook("every_test");
    std::fs::remove_dir_all(&copy.root).unwrap();
    for file in REPOSITORY.split("\n== ").skip(1) {
        let (path, text) = file.split_once('\n').unwrap_or((file, ""));
        copy.write(path, text);
    }
    let lost = [
        "labs/a/src/lib.rs::lost_ignored",
        "labs/a/src/lib.rs::lost_platform",
        "labs/a/src/lib.rs::lost_skipped",
        "labs/a/src/lost_no_module.rs::test",
        "labs/a/src/lost_off.rs::test",
        "labs/a/tests/lost_main.rs::main",
        "labs/a/tests/lost_needs.rs::test",
        "labs/b/lost_docs.rs::doc",
        "labs/c/src/lib.rs::lost_package",
        "tests/lost_comment.sh",
        "tests/lost_part.sh",
        "tests/pages/lost.mjs",
    ];
    let mut expected = lost.map(|test| format!("runs nowhere: {test}")).to_vec();
    expected.push("listed, but it runs or is gone: *::plain".into());
    assert_eq!(problems(&copy.root), expected);
}
