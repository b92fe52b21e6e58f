//! `cargo lab release`, and the lists of hashes that `lab update` and the grader use.

use crate::support::Copy;
use std::fs;
use std::path::Path;
use std::process::Command;

const OLD_FILES: [&str; 3] = ["dropped-changed.md", "stays.md", "stays-changed.md"];

pub fn git(copy: &Copy, words: &[&str]) -> String {
    git_in(&copy.root, words)
}

pub fn git_in(folder: &Path, words: &[&str]) -> String {
    let output = Command::new("git")
        .current_dir(folder)
        .args(["-c", "user.name=A", "-c", "user.email=a@example.org"])
        .args(words)
        .output()
        .unwrap();
    assert!(output.status.success(), "{words:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap().trim().to_string()
}

/// Release 0.1.0. Its list of hashes lacks the [`OLD_FILES`].
fn first(name: &str) -> Copy {
    let copy = Copy::of_the_workbook(name);
    copy.write("labs/toy/tests/mine.rs", "//! The first example.\n");
    copy.write("tests/listed/a.txt", "Listed.\n");
    copy.write("tests/listed/b.txt", "Listed.\n");
    copy.lab("check release --write").ends_with(0);
    for file in OLD_FILES {
        copy.write(&format!("book/{file}"), "Old.\n");
    }
    copy
}

/// Release 0.2.0, with the commit of the first release in its history.
fn second(name: &str) -> Copy {
    let copy = first(name);
    copy.commit("Release");
    let commit = git(&copy, &["rev-parse", "HEAD"]);
    copy.write(
        "tests/releases.txt",
        &format!("\u{feff}# Released.\r\n\r\n{commit}  0.1.0 \r\n"),
    );
    for file in ["Cargo.toml", "labs/toy/Cargo.toml"] {
        copy.edit(file, "version = \"0.1.0\"", "version = \"0.2.0\"");
    }
    fs::remove_file(copy.path("book/dropped-changed.md")).unwrap();
    for file in ["stays.md", "stays-changed.md", "added.md"] {
        copy.write(&format!("book/{file}"), "New.\n");
    }
    copy.write("labs/toy/tests/mine.rs", "//! The second example.\n");
    fs::rename(copy.path("tests/listed"), copy.path("tests/moved")).unwrap();
    copy.lab("check release --write").ends_with(0);
    copy
}

#[test]
fn an_update_removes_what_a_release_has_dropped_and_nothing_of_the_learner() {
    let (old, new) = (first("release_old"), second("release_new"));
    // As a download.
    fs::remove_dir_all(new.path(".git")).unwrap();
    let mine = [
        "book/dropped-changed.md",
        "book/src/assets/traces/mine.json",
        "tests/listed/mine.txt",
    ];
    let backed_up = [
        "book/stays-changed.md",
        "book/added.md",
        "tests/listed/b.txt",
    ];
    for file in mine.iter().chain(&backed_up) {
        old.write(file, "Mine.\n");
    }
    let said = new.lab("update ../release_old");
    said.ends_with(0)
        .has("3 files that you may have changed")
        .has("removed   tests/listed/b.txt: you had changed it");
    assert_eq!(said.out.matches("in the backup").count(), 1, "{}", said.out);
    assert!(!old.path("tests/listed/a.txt").exists());
    assert_eq!(
        old.read("labs/toy/tests/mine.rs"),
        "//! The second example.\n"
    );
    for file in mine {
        assert_eq!(old.read(file), "Mine.\n", "{file}");
    }
    old.lab("update --undo").ends_with(0);
    for file in backed_up {
        assert_eq!(old.read(file), "Mine.\n", "{file}");
    }
}

#[test]
fn a_labs_manifest_from_an_earlier_release_is_no_change() {
    let copy = second("release_manifest");
    let manifest = "labs/toy/Cargo.toml";
    copy.edit(manifest, "version = \"0.2.0\"", "version = \"0.1.0\"");
    copy.lab("check release").ends_with(0);
    copy.edit(manifest, "version = \"0.1.0\"", "version = \"0.1.1\"");
    copy.lab("check release").ends_with(1).has(manifest);
}

#[test]
fn a_release_needs_a_number_of_its_own() {
    let copy = second("release_number");
    copy.edit("Cargo.toml", "version = \"0.2.0\"", "version = \"0.1.0\"");
    copy.lab("check release --write")
        .ends_with(1)
        .has("raise the version");
}

#[test]
fn an_older_release_is_refused() {
    let (old, new) = (first("release_older"), second("release_newer"));
    for version in ["0.2.0", "0.2.0-fall"] {
        new.edit("Cargo.toml", "\"0.2.0\"", &format!("\"{version}\""));
        old.lab("update ../release_newer")
            .ends_with(2)
            .has("is at release 0.2.0, but this program contains the older release 0.1.0");
        assert_eq!(new.read("book/stays.md"), "New.\n");
    }
}

#[test]
fn a_grader_does_not_take_an_earlier_releases_skeleton_for_work() {
    let copy = second("release_skeleton");
    let skeleton = copy.read("labs/toy/src/lib.rs");
    let reference = "solutions/toy/src/lib.rs";
    copy.write(reference, &(copy.read(reference) + "\npub fn added() {}\n"));
    copy.write("in/ann/src/lib.rs", &skeleton.replace('\n', "\r\n"));
    copy.write("in/bo/src/lib.rs", &(skeleton + "\npub fn own() {}\n"));
    copy.lab("course grade in toy --dry-run")
        .has("2 students: 1 to grade, 1 nothing handed in");
}

#[test]
fn the_authors_check_compares_the_book_too() {
    let copy = second("release_book");
    copy.write("book/stays.md", "Newer.\n");
    copy.lab("check release").ends_with(1).has("book/stays.md");
}

/// A repository whose `cargo jobs` prints its arguments, and exits with the code in `target/code`.
fn with_jobs(name: &str) -> Copy {
    let copy = Copy::of_the_workbook(name);
    copy.write(".gitignore", "/target/\n/.lab/\n/jobs/\nignored\n");
    copy.write(
        ".cargo/config.toml",
        "[alias]\njobs = \"run --quiet --manifest-path jobs/Cargo.toml --\"\n",
    );
    copy.write(
        "jobs/Cargo.toml",
        "[package]\nname = \"jobs\"\nedition = \"2024\"\n[workspace]\n",
    );
    let program = r#"fn main() {
        println!("{:?}", Vec::from_iter(std::env::args().skip(1)));
        std::process::exit(std::fs::read_to_string("target/code").unwrap().parse().unwrap());
    }"#;
    copy.write("jobs/src/main.rs", program);
    copy.write(".github/CONTRIBUTING.md", "Ours.\n");
    copy.commit("Begin");
    git(&copy, &["config", "user.name", "A"]);
    git(&copy, &["config", "user.email", "a@example.org"]);
    copy
}

#[test]
fn no_release_is_made_unless_all_is_committed_and_the_jobs_pass() {
    let copy = with_jobs("release_refused");
    copy.lab("release").ends_with(2).has("<VERSION>");
    for version in ["1.2", "v1.2.0", "1.2.0-rc", "01.2.0"] {
        copy.lab(&format!("release {version}"))
            .ends_with(2)
            .has("three-part version number");
    }
    copy.lab("release 0.0.9")
        .ends_with(2)
        .has("is already at version 0.1.0");
    for failed_or_not_run in ["1", "3"] {
        copy.write("target/code", failed_or_not_run);
        copy.lab("release 0.2.0")
            .ends_with(1)
            .has(r#"["--release"]"#);
        assert_eq!(git(&copy, &["status", "--porcelain"]), "");
        assert_eq!(git(&copy, &["log", "--format=%s"]), "Begin");
    }
    copy.write("book/new.md", "New.\n");
    copy.lab("release 0.2.0").ends_with(2).has("book/new.md");
}

#[test]
fn a_release_has_its_list_and_the_next_commit_has_none() {
    let copy = with_jobs("release_made");
    copy.write("target/code", "0");
    copy.write("tests/ignored", "");
    for (version, next) in [("0.2.0", "0.2.1"), ("0.2.1", "0.2.2")] {
        copy.lab(&format!("release {version}"))
            .ends_with(0)
            .has(r#"["--release"]"#);
        let commit = git(&copy, &["rev-parse", &format!("v{version}^{{commit}}")]);
        assert!(
            copy.read("tests/releases.txt")
                .ends_with(&format!("{commit} {version}\n"))
        );
        assert!(copy.read("Cargo.lock").contains(next));
        let skeletons = copy.read("tests/earlier-skeletons.txt");
        assert!(skeletons.contains("labs/toy/src/lib.rs"), "{skeletons}");
        assert_eq!(git(&copy, &["status", "--porcelain"]), "");
        copy.lab("check release")
            .ends_with(0)
            .has("doesn't need a list");
    }
    fs::remove_file(copy.path("tests/ignored")).unwrap();
    git(&copy, &["checkout", "--quiet", "v0.2.1"]);
    copy.lab("check generated").ends_with(0);
    copy.lab("check release")
        .ends_with(0)
        .has("0.2.1 follows release 0.2.0")
        .has("up to date");
}
