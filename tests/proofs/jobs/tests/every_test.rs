//! Every test and every script belongs to a job, or the table's `[indirect]` says what starts it.
//! A job that not every pull request runs has its own tests and scripts in its subject.
//!
//! Nothing is compiled. `selection` works out which targets and features a step `cargo test` selects, and `sources` finds the tests in
//! them. A `cargo test` inside a script does not count.

mod scripts;
mod selection;
mod sources;

use crate::repository::{Repository, real_root};
use lab_jobs::table::{self, Job, Kind, Table, matches};
use selection::Workspace;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Path below the repository → the text of the file.
type Texts = BTreeMap<String, String>;

fn texts(root: &Path) -> Texts {
    let is_read = |path: &str| {
        [".rs", ".md", ".sh", ".mjs"]
            .iter()
            .any(|end| path.ends_with(end))
    };
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).replace("\r\n", "\n");
    let files = lab_source::contents::of_folder(root).unwrap().into_iter();
    files
        .filter(|(path, _)| is_read(path))
        .map(|(path, file)| (path, text(&file.bytes)))
        .collect()
}

/// A script by its path, a test as `FILE::NAME`, and the examples in a file's documentation as `FILE::doc`.
fn started_by(job: &Job, workspace: &Workspace, texts: &Texts) -> BTreeSet<String> {
    let mut started: BTreeSet<String> = scripts::of(texts, job).into_iter().cloned().collect();
    for arguments in job
        .run
        .iter()
        .filter(|step| !step.contains(lab_jobs::gate::PACKAGES))
        .filter_map(|step| step.strip_prefix("cargo test"))
    {
        let words: Vec<String> = arguments.split_whitespace().map(String::from).collect();
        let runs = workspace.runs(&words);
        let tests: Vec<String> = runs
            .iter()
            .flat_map(|run| sources::run_by(texts, run))
            .collect();
        assert!(
            !tests.is_empty() || arguments.contains("--no-run"),
            "`cargo test{arguments}` would pass without a test"
        );
        started.extend(tests);
    }
    started
}

fn problems(root: &Path) -> Vec<String> {
    let table = Table::read(root).unwrap();
    let texts = texts(root);
    let workspace = Workspace::read(root);
    let mut left = sources::all(&texts, &workspace.test_programs());
    left.extend(scripts::all(&texts).cloned());
    let mut problems = Vec::new();
    for job in &table.jobs {
        let needs_subject = matches!(job.kind, Kind::Full | Kind::Slow);
        for test in started_by(job, &workspace, &texts) {
            left.remove(&test);
            let file = test.split("::").next().unwrap();
            // A script's arguments decide which further scripts it starts.
            let is_certain = file != test || job.run.iter().any(|step| step.contains(file));
            if needs_subject && is_certain && !job.is_about(file) {
                problems.push(format!(
                    "run by `{}`, but not in its subject: {file}",
                    job.name
                ));
            }
        }
    }
    problems.dedup();
    for test in &left {
        let mut rows = table.indirect.iter();
        if !rows.any(|(pattern, reason)| matches(pattern, test) && !reason.is_empty()) {
            problems.push(format!("runs nowhere: {test}"));
        }
    }
    for pattern in table.indirect.keys() {
        if !left.iter().any(|test| matches(pattern, test)) {
            problems.push(format!("listed, but it runs or is gone: {pattern}"));
        }
    }
    problems
}

#[test]
fn every_test_belongs_to_a_job() {
    let problems = problems(real_root()).join("\n");
    assert!(
        problems.is_empty(),
        "{problems}\nCorrect the jobs or [indirect] in {}.",
        table::FILE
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
== tests/called.sh
cargo test --workspace # not tests/lost_comment.sh
node "$here/browser.mjs"
== tests/browser.mjs
import './pages/one.mjs';
== tests/pages/one.mjs
== tests/pages/lost.mjs
== tests/lost_comment.sh
== tests/lost_part.sh
== tests/proofs/jobs.toml
indirect = { "labs/*::listed" = "A reason.", "*::plain" = "A reason.", "*::lost_ignored" = "" }
[[job]]
name = "all"
kind = "full"
about = ""
subject = ["labs/*"]
run = [
    "cargo test",
    "bash tests/called.sh",
    "cargo test --locked -p *-server --test chosen",
    "cargo test -p c-server --no-run",
    "cargo test -p a --features named",
    "cargo test --lib -- slow --ignored --skip skipped",
]
"##;

#[test]
fn each_way_to_lose_a_test_is_found() {
    let copy = Repository::empty();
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
    expected.insert(
        0,
        "run by `all`, but not in its subject: tests/called.sh".into(),
    );
    assert_eq!(problems(copy.root()), expected);
}
