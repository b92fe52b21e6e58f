//! Which passes a release counts, with a small table.

use crate::repository::Repository;
use lab_jobs::history;
use lab_jobs::table::FILE;
use std::fs;

const TABLE: &str = r#"job = [
    { name = "{}", each = ["a", "b", "c"], kind = "full", required = true, about = "", run = ["sh {}.sh"], subject = ["{}.sh"] },
]"#;

/// The job `b` runs `script`, and the other two pass.
fn with_b(script: &str) -> Repository {
    let repository = Repository::empty();
    repository.write(FILE, TABLE);
    repository.write("a.sh", "");
    repository.write("b.sh", script);
    repository.write("c.sh", "");
    repository.commit();
    repository
}

fn commit_file(repository: &Repository, path: &str, text: &str) {
    repository.write(path, text);
    repository.commit();
}

/// Commits the lists that `cargo lab release` leaves behind.
fn release(repository: &Repository) {
    repository.write("tests/releases.txt", "0123abcd 1.0.0\n");
    commit_file(repository, "tests/last-release.sha256", "0123  a.rs\n");
}

/// Runs the jobs of a release, which must all pass. Returns the names of those that it has started.
#[track_caller]
fn started(repository: &Repository, options: &str) -> String {
    let printed = repository.jobs(&format!("--release --parallel 1 {options}"), 0);
    let lines = printed.split("started ").skip(1);
    let names: Vec<&str> = lines.filter_map(|line| line.split(' ').next()).collect();
    names.join(" ")
}

#[test]
fn a_fix_repeats_the_red_job_and_the_jobs_about_the_fix() {
    let repository = with_b("test -e fix");
    repository.expect("--release --candidate HEAD", 1, "continue with");
    commit_file(&repository, "fix", "");
    assert_eq!(started(&repository, ""), "b");
    commit_file(&repository, "c.sh", "true");
    assert_eq!(started(&repository, ""), "c");
    commit_file(&repository, "page.md", "");
    assert_eq!(started(&repository, ""), "");
    commit_file(&repository, FILE, &TABLE.replace("sh {}", "sh -e {}"));
    assert_eq!(started(&repository, ""), "a b c");
}

#[test]
fn the_summary_lists_the_jobs_that_ran_before_the_fix() {
    let repository = with_b("test -e fix");
    repository.jobs("--release", 1);
    commit_file(&repository, "fix", "");
    let printed = repository.jobs("--release --candidate HEAD~ --parallel 1", 0);
    let (_, list) = printed.split_once("ran before the last fix").unwrap();
    assert!(list.ends_with(": a c"), "{printed}");
}

#[test]
fn a_stopped_run_continues_with_the_job_that_it_was_running() {
    // The step's parent is the runner.
    let repository = with_b("test -e target/stopped || { touch target/stopped; kill $PPID; }");
    let stopped = repository.command("--release --parallel 1").output();
    assert_eq!(stopped.unwrap().status.code(), None);
    assert_eq!(started(&repository, ""), "b c");
}

#[test]
fn a_pass_before_the_candidate_or_on_another_branch_does_not_count() {
    let repository = with_b("");
    assert_eq!(started(&repository, ""), "a b c");
    commit_file(&repository, "page.md", "One.");
    assert_eq!(started(&repository, ""), "a b c");
    commit_file(&repository, "page.md", "Two.");
    assert_eq!(started(&repository, "--candidate HEAD"), "a b c");
    repository.git("switch --create other");
    commit_file(&repository, "page.md", "Three.");
    repository.jobs("a", 0);
    repository.git("switch main");
    assert_eq!(started(&repository, ""), "a");
    repository.expect("--release --candidate other", 2, "not in the history");
    repository.expect("--release --candidate nothing", 2, "no such commit");
    repository.expect("a --candidate HEAD", 2, "needs `--release`");
}

#[test]
fn a_candidate_ends_with_its_release() {
    let repository = with_b("");
    assert_eq!(started(&repository, "--candidate HEAD"), "a b c");
    release(&repository);
    assert_eq!(started(&repository, ""), "a b c");
    repository.expect("--release --candidate HEAD~", 2, "a release has been made");
}

#[test]
fn a_pass_with_uncommitted_changes_or_settings_does_not_count() {
    let repository = with_b("");
    repository.write("new.md", "");
    repository.expect("a", 0, "no pass is recorded");
    repository.expect("--release", 3, "new.md is not committed");
    repository.git("clean --force");
    for (setting, job) in [("LAB_SEEDS=1", "b"), ("RUSTFLAGS=-O", "c")] {
        repository.expect(&format!("{setting} {job}"), 0, "no pass is recorded");
        repository.expect(&format!("{setting} --release"), 3, "is set");
    }
    assert_eq!(started(&repository, ""), "a b c");
}

/// Passes every job at the tag `candidate` and commits the times. Then it deletes the records,
/// which a new clone wouldn't have. From then on, `b` fails if `target/broken` exists.
fn with_only_committed_passes() -> Repository {
    let repository = with_b("test ! -e target/broken");
    repository.git("tag --no-sign candidate");
    assert_eq!(started(&repository, ""), "a b c");
    repository.jobs("--write-times", 0);
    repository.commit();
    fs::remove_dir_all(repository.root().join(".git/jobs-passed")).unwrap();
    repository
}

#[test]
fn committed_passes_do_not_count_until_they_are_read() {
    let repository = with_only_committed_passes();
    assert_eq!(started(&repository, "--candidate candidate"), "a b c");
}

#[test]
fn a_restored_pass_counts_unless_its_subject_changed_or_the_candidate_is_later() {
    let repository = with_only_committed_passes();
    commit_file(&repository, "c.sh", "true");
    repository.expect("--read-times", 0, "job-times.txt: 3");
    assert_eq!(started(&repository, "--candidate candidate"), "c");
    assert_eq!(started(&repository, "--candidate HEAD"), "a b");
}

#[test]
fn a_restored_pass_does_not_count_for_a_changed_row() {
    let repository = with_only_committed_passes();
    commit_file(&repository, FILE, &TABLE.replace("sh {}", "sh -e {}"));
    repository.jobs("--read-times", 0);
    assert_eq!(started(&repository, "--candidate candidate"), "a b c");
}

#[test]
fn reading_the_times_does_not_hide_a_failure() {
    let repository = with_only_committed_passes();
    repository.write("target/broken", "");
    repository.jobs("b", 1);
    repository.expect("--read-times", 0, "job-times.txt: 2");
    repository.expect("--release --candidate candidate", 1, "2 passed, 1 failed");
}

#[test]
fn a_pass_at_an_unknown_commit_is_not_restored() {
    after_a_release().expect("--read-times", 0, "job-times.txt: 0");
}

const WITH_WEEKLY_JOBS: &str = r#"job = [
    { name = "quick", kind = "quick", about = "", run = ["true"] },
    { name = "required", kind = "full", required = true, about = "", run = ["true"] },
    { name = "{}", each = ["a", "b", "c"], kind = "slow", about = "", run = ["true"], subject = ["{}.rs"] },
    { name = "soak", kind = "occasional", about = "", run = ["true"], subject = ["*"] },
]"#;

fn after_a_release() -> Repository {
    let repository = Repository::empty();
    repository.write(FILE, WITH_WEEKLY_JOBS);
    repository.write("a.rs", "");
    repository.write(history::FILE, "a 0123abcd 2020-02-03 7\n");
    release(&repository);
    repository
}

#[test]
fn a_release_needs_the_required_jobs_and_those_about_its_changes() {
    let repository = after_a_release();
    assert_eq!(started(&repository, ""), "quick required");
    commit_file(&repository, "b.rs", "");
    assert_eq!(started(&repository, ""), "quick required b");
    assert_eq!(started(&repository, "--all"), "a c");
}

#[test]
fn a_new_job_without_a_subject_is_left_to_the_weekly_run() {
    let repository = after_a_release();
    let new = r#"job = [
    { name = "links", kind = "full", about = "", run = ["true"] },
    { name = "d", kind = "full", about = "", run = ["true"], subject = ["d.rs"] },"#;
    commit_file(&repository, FILE, &WITH_WEEKLY_JOBS.replace("job = [", new));
    assert_eq!(started(&repository, ""), "d quick required");
    repository.expect("--release", 0, "links has no recorded pass");
}

#[test]
fn listing_an_older_commit_as_released_forgets_no_change_and_no_pass() {
    let repository = after_a_release();
    commit_file(&repository, "b.rs", "");
    repository.jobs("required", 0);
    let both = "0123abcd 1.0.0\n4567cdef 1.0.1\n";
    commit_file(&repository, "tests/releases.txt", both);
    assert_eq!(started(&repository, "--candidate HEAD~"), "quick b");
}

#[test]
fn a_release_says_when_each_other_job_last_passed() {
    let repository = after_a_release();
    repository.jobs("b", 0);
    let printed = repository.jobs("--release", 0);
    let (_, left) = printed.split_once("left to the weekly run ").unwrap();
    let oldest_first =
        "c has no recorded pass a last passed on 2020-02-03, at 0123abcd b last passed on 2";
    assert!(left.starts_with(oldest_first), "{printed}");
}

#[test]
fn the_table_of_times_keeps_each_jobs_newest_pass() {
    let repository = after_a_release();
    repository.jobs("b", 0);
    repository.jobs("--write-times", 0);
    repository.commit();
    let rows = || {
        let text = repository.read(history::FILE);
        let rows = text.lines().filter(|row| !row.starts_with('#'));
        Vec::from_iter(rows.map(|row| (row[..1].to_string(), row.contains("2020-02-03"))))
    };
    assert_eq!(rows(), [("a".into(), true), ("b".into(), false)]);
    repository.jobs("a", 0);
    repository.jobs("--write-times", 0);
    assert_eq!(rows(), [("a".into(), false), ("b".into(), false)]);
    repository.write(history::FILE, "a yesterday\n");
    repository.expect("--list", 2, "isn't NAME COMMIT DATE SECONDS");
}
