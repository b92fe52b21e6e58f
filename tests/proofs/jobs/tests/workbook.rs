//! Checks of the workbook's own table and repository.

use crate::repository::real_root;
use lab_jobs::git;
use lab_jobs::table::{Table, matches};
use std::fs;
use std::process::Command;

#[test]
fn each_pattern_of_a_subject_fits_a_file() {
    let files = git::files(real_root()).unwrap();
    for job in Table::read(real_root()).unwrap().jobs {
        for pattern in &job.subject {
            let fits = files.iter().any(|path| matches(pattern, path));
            assert!(fits, "{}: no file fits {pattern}", job.name);
        }
    }
}

#[test]
fn each_lab_and_each_server_has_a_job_that_is_about_it() {
    let table = Table::read(real_root()).unwrap();
    for (folder, family) in [("solutions", "lab"), ("labs/servers", "server")] {
        for entry in fs::read_dir(real_root().join(folder)).unwrap() {
            let lab = entry.unwrap().file_name().into_string().unwrap();
            let manifest = format!("{folder}/{lab}/Cargo.toml");
            if real_root().join(&manifest).is_file() {
                let name = format!("{family}-{lab}");
                let is_covered = table.job(&name).is_some_and(|job| job.is_about(&manifest));
                assert!(is_covered, "no job `{name}` is about {manifest}");
            }
        }
    }
}

#[test]
fn each_lab_has_the_jobs_that_check_its_files() {
    let table = Table::read(real_root()).unwrap();
    for path in git::files(real_root()).unwrap() {
        let text = || fs::read_to_string(real_root().join(&path)).unwrap();
        let has_line = |line: &str| text().lines().any(|it| it == line);
        let (row, lab) = match Vec::from_iter(path.split('/'))[..] {
            ["solutions", lab, "Cargo.toml"] => ("stages", lab),
            ["tests", "graded", lab, "lab.toml"] if !has_line("independent = true") => {
                ("tasks", lab)
            }
            ["tests", "graded", lab, "bugs", _] if has_line("<!-- hunt") => ("hunts", lab),
            ["tests", "proofs", "labs", lab, "further.md"] => ("further", lab),
            ["tests", "proofs", "labs", lab, "foreign", ..] => ("foreign", lab),
            ["tests", "proofs", "labs", lab, "obvious.md" | "short.md"] => ("short", lab),
            ["tests", "proofs", "labs", lab, "everything.rs"] => ("fresh-seeds", lab),
            _ => continue,
        };
        let job = format!("{row}-{lab}");
        assert!(table.job(&job).is_some(), "{path} needs the job `{job}`");
    }
}

/// On main, the list would soon be stale, and every clone would take our later changes for its learner's.
#[test]
fn only_a_release_has_a_list_of_its_files() {
    let mut git = Command::new("git");
    git.args(["tag", "--list", "v*", "--points-at", "HEAD"]);
    let tags = git.current_dir(real_root()).output().unwrap().stdout;
    assert!(
        !tags.is_empty() || !real_root().join("tests/release.sha256").exists(),
        "remove tests/release.sha256: only `cargo lab release` writes it in this repository"
    );
}

#[test]
fn the_workflow_recognizes_a_learner_by_a_message_that_the_check_prints() {
    for path in [
        ".github/workflows/jobs.yml",
        "tests/tools/check/src/lab_files.rs",
    ] {
        let text = fs::read_to_string(real_root().join(path)).unwrap();
        assert!(text.contains("expected in a learner's copy"), "{path}");
    }
}
