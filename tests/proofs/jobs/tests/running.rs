//! Verdicts, logs and recorded passes, with a small table.

use crate::repository::Repository;
use lab_jobs::table::FILE;
use std::fs;

const TABLE: &str = r#"
programs.no-such-program.apt = "its-package"
rust.newest = "1.2.3"
job = [
    { name = "plain", kind = "quick", about = "", run = ["sh step.sh"], subject = ["step.sh"], scratch = ["built"] },
    { name = "cloning", kind = "full", about = "", run = ["true"], clones = true },
    { name = "needy", kind = "occasional", about = "", run = ["true"], needs = ["no-such-program"] },
    { name = "soak", kind = "occasional", about = "", run = ["printenv OUT"], env.OUT = "{target}/x", nice = true },
    { name = "lint", kind = "slow", about = "", run = ["sh step.sh"], needs = ["rust-newest"], env.RUSTUP_TOOLCHAIN = "{NEWEST_RUST}" },
]
"#;

fn with_step(script: &str) -> Repository {
    let repository = Repository::empty();
    repository.write(FILE, TABLE);
    repository.write("step.sh", script);
    repository.write("lib.rs", "fn f() {}\n");
    repository.commit();
    repository
}

#[test]
fn a_pass_counts_only_for_its_commit_and_survives_the_target_folder() {
    let repository = with_step("");
    repository.expect("plain", 0, "ok plain");
    std::fs::remove_dir_all(repository.root().join("target")).unwrap();
    repository.expect("plain --list", 0, "has passed at");
    repository.expect("plain", 0, "cached plain");
    repository.expect("LAB_SEEDS=9 plain", 0, "ok plain");
    repository.write("page.md", "Words.");
    repository.expect("plain", 0, "ok plain");
    repository.commit();
    repository.expect("plain", 0, "ok plain");
}

#[test]
fn a_failure_is_shown_voids_an_earlier_pass_and_stops_no_other_job() {
    let repository = with_step("echo the reason >&2; test ! -e target/broken");
    repository.expect("plain", 0, "ok plain");
    repository.write("target/broken", "");
    repository.expect("plain --fresh", 1, "the reason");
    repository.expect(
        "--quick --full --parallel 1",
        1,
        "1 passed, 1 failed, 0 not run",
    );
    assert!(
        repository
            .read("target/jobs/plain.log")
            .contains("the reason")
    );
}

#[test]
fn a_stopped_run_continues_with_the_job_that_it_was_running() {
    // The step's parent is the runner.
    let repository = with_step("test -e target/stopped || { touch target/stopped; kill $PPID; }");
    repository.expect("cloning", 0, "ok cloning");
    let stopped = repository.command("plain").output();
    assert_eq!(stopped.unwrap().status.code(), None);
    let printed = repository.jobs("plain cloning", 0);
    assert!(
        printed.contains("ok plain") && printed.contains("cached cloning"),
        "{printed}"
    );
}

#[test]
fn a_release_does_not_run_with_uncommitted_changes_or_settings() {
    let repository = with_step("");
    repository.write("new.md", "");
    repository.expect("plain", 0, "no pass is recorded");
    repository.expect("--release", 3, "new.md is not committed");
    repository.git("clean --force");
    for setting in ["LAB_SEEDS=1", "RUSTFLAGS=-O"] {
        repository.expect(&format!("{setting} plain"), 0, "no pass is recorded");
        repository.expect(&format!("{setting} --release"), 3, "is set");
    }
    repository.expect("--release", 0, "ok plain");
}

#[test]
fn a_step_that_hangs_fails_its_job_at_the_timeout() {
    let repository = with_step("exec tail -f /dev/null");
    repository.expect("plain --timeout 0", 1, "`sh step.sh` timed out");
    repository.expect("cloning --timeout 3600", 0, "ok cloning");
}

#[test]
fn a_job_that_cannot_run_does_not_pass() {
    let repository = with_step("exit 77");
    repository.expect("plain", 3, "0 passed, 0 failed, 1 not run");
    repository.expect(
        "needy",
        3,
        "missing: no-such-program (apt-get install its-package)",
    );
    assert_eq!(repository.jobs("needy --missing", 0), "apt its-package");
}

#[test]
fn a_job_that_clones_says_nothing_about_uncommitted_code() {
    let repository = with_step("");
    repository.append("lib.rs", "fn g() {}\n");
    repository.expect("cloning", 3, "commit lib.rs first");
    repository.commit();
    repository.expect("cloning", 0, "ok cloning");
}

#[test]
fn a_job_whose_files_change_meanwhile_does_not_pass() {
    for step in ["echo >>lib.rs", "git checkout --quiet --detach HEAD~"] {
        let repository = with_step(step);
        repository.write("page.md", "Words.");
        repository.commit();
        repository.expect("plain", 3, "changed during the run");
        repository.git("checkout --force main");
        repository.expect("plain", 3, "changed during the run");
    }
}

#[test]
fn an_occasional_job_runs_each_time() {
    let repository = with_step("");
    repository.expect("soak", 0, "ok soak");
    repository.expect("soak --verbose", 0, "/target/x");
}

/// A repository whose step prints its variables for Rust, on a machine that has `stable` and 1.2.3.
#[cfg(unix)]
fn with_fake_rust() -> Repository {
    use std::os::unix::fs::PermissionsExt;

    let repository = with_step("echo using ${RUSTUP_TOOLCHAIN-default} of ${NEWEST_RUST-none}");
    for (name, script) in [
        ("rustc", "echo ${RUSTUP_TOOLCHAIN-stable}"),
        ("rustup", "test $2 = 1.2.3"),
    ] {
        let path = format!("target/tools/bin/{name}");
        repository.write(&path, &format!("#!/bin/sh\n{script}\n"));
        let executable = fs::Permissions::from_mode(0o755);
        fs::set_permissions(repository.root().join(path), executable).unwrap();
    }
    repository
}

#[test]
#[cfg(unix)]
fn a_job_gets_the_version_of_rust_that_it_needs() {
    let repository = with_fake_rust();
    let line = "RUSTUP_TOOLCHAIN=beta lint --verbose";
    repository.expect(line, 0, "using 1.2.3 of 1.2.3");

    repository.write(FILE, &TABLE.replace("1.2.3", "1.2.4"));
    assert_eq!(repository.jobs("--since HEAD --names", 0), "plain lint");
    repository.expect("lint", 3, "rust-newest (rustup toolchain install 1.2.4 ");
}

#[test]
#[cfg(unix)]
fn a_chosen_toolchain_reaches_the_steps_but_its_pass_is_not_recorded() {
    let repository = with_fake_rust();
    let with = |toolchain: &str| format!("RUSTUP_TOOLCHAIN={toolchain} plain --verbose");
    repository.expect(&with("beta"), 0, "using beta of none");
    repository.expect(&with("stable"), 0, "using default of none");
    repository.expect(&with("stable"), 0, "cached plain");
    repository.expect(&with("beta"), 0, "using beta of none");
}

#[test]
fn a_wrong_command_line_or_table_is_refused() {
    let repository = with_step("");
    repository.expect("", 2, "choose the jobs");
    repository.expect("plain plian", 2, "there is no job `plian`");
    repository.expect("plain --parallel 0", 2, "zero");
    for (from, to, complaint) in [
        ("cloning", "plain", "declared twice"),
        ("\"sh step.sh\"", "", "nothing to run"),
        ("sh step.sh", "true && false", "needs a shell"),
        ("programs.no", "programs.any", "not in [programs]"),
        ("subject", "subjects", "unknown field"),
    ] {
        repository.write(FILE, &TABLE.replace(from, to));
        repository.expect("--list", 2, complaint);
    }
}

#[test]
fn a_pass_records_its_time_and_deletes_its_scratch_folder() {
    let repository = with_step("mkdir -p target/built; test -e target/fixed");
    repository.jobs("plain", 1);
    assert!(repository.root().join("target/built").exists());
    assert_eq!(repository.jobs("plain --list", 0), "plain quick -");
    repository.write("target/fixed", "");
    repository.jobs("plain", 0);
    assert!(!repository.root().join("target/built").exists());
    repository.write("page.md", "Words.");
    let listed = repository.jobs("plain --list", 0);
    assert!(listed.ends_with(" s"), "{listed}");
    repository.write(FILE, &TABLE.replace("built", ".."));
    repository.expect("plain", 2, "not the plain name of a folder");
}
