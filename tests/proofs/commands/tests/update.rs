//! `lab new` and `lab update` on folders as learners have them. Nothing here is built.

use crate::support::Copy;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A workbook in which a learner has worked, in all the ways that an update must notice.
fn worked(name: &str) -> Copy {
    let old = Copy::of_the_workbook(name);
    old.lab("check release --write").ends_with(0);
    let sum = "todo!(\"task 1.1\")";
    old.edit("labs/toy/src/lib.rs", sum, "helper::sum(numbers)");
    old.edit(
        "labs/toy/src/lib.rs",
        "//! Sums.\n",
        "//! Sums.\n\nmod helper;\n",
    );
    old.write(
        "labs/toy/src/helper.rs",
        "pub fn sum(numbers: &[u64]) -> u64 { numbers.iter().sum() }\n",
    );
    old.write("labs/toy/tests/mine.rs", "//! My own.\n");
    old.edit("tests/graded/toy/s1_sum.rs", "two and two", "2 and 2");
    old.write("notes.md", "Mine.\n");
    old
}

/// The next release of the same workbook: other words, other task numbers, another file, one test more.
fn next(name: &str) -> Copy {
    let new = Copy::of_the_workbook(name);
    let reference = "solutions/toy/src/lib.rs";
    new.edit(
        reference,
        "**Task 1.2**: adds two.",
        "**Task 1.3**: adds two numbers.",
    );
    new.edit(reference, "(§1): adds up.", "(§1): returns the sum.");
    new.edit(reference, "//! Sums.\n", "//! Sums.\n\nmod words;\n");
    new.write("solutions/toy/src/words.rs", "//! Given.\n");
    fs::remove_file(new.path("book/src/toy/1-sum.md")).unwrap();
    new.edit(
        "tests/graded/toy/lab.toml",
        "    { name = \"a_sum_of_nothing",
        "    { name = \"a_new_test\", invariant = \"T-I1\", points = 4, kind = \"unit\" },\n    { name = \"a_sum_of_nothing",
    );
    new.edit(
        "tests/graded/toy/lab.toml",
        "    { name = \"nothing_has",
        "    { name = \"another\", invariant = \"T-I3\", points = 5, kind = \"unit\" },\n    { name = \"nothing_has",
    );
    new
}

/// Every file but those that the runner keeps for itself.
fn files(root: &Path) -> BTreeMap<String, Vec<u8>> {
    let mut files = BTreeMap::new();
    let mut open = vec![root.to_path_buf()];
    while let Some(folder) = open.pop() {
        for entry in fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            let name = path
                .strip_prefix(root)
                .unwrap()
                .to_str()
                .unwrap()
                .to_string();
            match path.is_dir() {
                true if [".lab", ".git", "target"].contains(&&*name) => {}
                true => open.push(path),
                false => drop(files.insert(name, fs::read(&path).unwrap())),
            }
        }
    }
    files
}

#[test]
fn an_update_brings_what_is_new_and_keeps_what_is_the_learners() {
    let (old, new) = (worked("update_old"), next("update_new"));
    let before = files(&old.root);
    new.lab("update ../update_old")
        .ends_with(0)
        .has("merged    labs/toy/src/lib.rs: your code, plus this release's changes")
        .has("kept      labs/toy/src/helper.rs: yours")
        .has("kept      labs/toy/tests/mine.rs: your own tests")
        .has("replaced  tests/graded/toy/s1_sum.rs: you had changed it, so your version is in the backup")
        .has("Your finished stages count until you test them again");
    let merged = old.read("labs/toy/src/lib.rs");
    for part in [
        "mod helper;",
        "mod words;",
        "helper::sum(numbers)",
        "returns the sum",
        "task 1.3",
    ] {
        assert!(merged.contains(part), "no {part} in\n{merged}");
    }
    assert_eq!(old.read("labs/toy/src/words.rs"), "//! Given.\n");
    assert_eq!(old.read("labs/toy/tests/mine.rs"), "//! My own.\n");
    assert_eq!(old.read("notes.md"), "Mine.\n");
    assert!(!old.path("book/src/toy/1-sum.md").exists());
    assert_eq!(
        old.read("tests/graded/toy/s1_sum.rs"),
        new.read("tests/graded/toy/s1_sum.rs")
    );
    new.lab("update ../update_old")
        .ends_with(0)
        .has("nothing was changed");

    // What was written since is not lost when the update is taken back.
    old.write("labs/toy/src/lib.rs", "// Since then.\n");
    old.lab("update --undo")
        .ends_with(0)
        .has("undid the last update");
    assert!(
        files(&old.root) == before,
        "the undone update has left something"
    );
    old.lab("update --undo").ends_with(0);
    assert_eq!(old.read("labs/toy/src/lib.rs"), "// Since then.\n");
}

/// As [`worked`], with the first stage done; also the first line of `list`, which has the points.
fn finished(name: &str) -> (Copy, String) {
    let old = worked(name);
    old.write(
        ".lab/progress.json",
        r#"{"version": 1, "current": {"lab": "toy", "stage": 2}, "labs": {"toy": {
            "1": {"hints_used": 2, "tests": {
                "two_and_two_are_four": true,
                "a_sum_of_nothing_is_zero": true,
                "a_three_in_front_changes_nothing": true,
                "the_order_does_not_matter": true
            }},
            "2": {"tests": {"the_largest_is_found": true}}
        }}}"#,
    );
    let before = points(&old);
    assert!(
        before.starts_with("1 of 3 stages done · 17.5/45 points"),
        "{before}"
    );
    (old, before)
}

fn points(copy: &Copy) -> String {
    let said = copy.lab("list").out;
    said.lines().next().unwrap_or_default().to_string()
}

#[test]
fn points_and_finished_stages_stay() {
    let (old, before) = finished("update_points");
    let new = next("update_points_new");
    new.lab("update ../update_points").ends_with(0);
    assert_eq!(points(&old), before);
    old.lab("list").has("9 of 10 points   has new tests");
    assert!(!old.read(".lab/progress.json").contains("a_new_test"));
}

#[test]
fn an_update_does_not_excuse_a_test_that_is_known_to_fail() {
    let (old, _) = finished("update_known");
    // The short course records its extra tests like this, and a release can make one a regular test.
    let passed = r#""two_and_two_are_four": true,"#;
    let with_failed = format!(r#"{passed} "a_new_test": false,"#);
    old.edit(".lab/progress.json", passed, &with_failed);

    let new = next("update_known_new");
    new.lab("update ../update_known").ends_with(0);
    let after = points(&old);
    assert!(after.starts_with("0 of 3 stages done · 14.92/"), "{after}");
}

#[test]
fn an_update_that_could_not_keep_the_points_is_done_again() {
    let (old, before) = finished("update_full");
    let new = next("update_full_new");
    // A folder in the place of the file that becomes the new progress: it cannot be written, as on a full disk.
    let blocked = old.path(".lab/progress.json.new");
    fs::create_dir(&blocked).unwrap();
    new.lab("update ../update_full")
        .ends_with(3)
        .has("progress.json");
    fs::remove_dir(&blocked).unwrap();
    new.lab("update ../update_full")
        .ends_with(0)
        .has("interrupted");
    assert_eq!(points(&old), before);
}

/// Runs a command that the system kills as soon as a file that it writes exceeds 512 KiB.
#[cfg(unix)]
fn kill_in_large_file(copy: &Copy, line: &str) {
    use std::os::unix::process::ExitStatusExt;
    // Bash counts in KiB.
    let command = copy.command(line);
    let output = Command::new("bash")
        .args(["-c", "ulimit -c 0 -f 512 && exec \"$@\"", "bash"])
        .arg(command.get_program())
        .args(command.get_args())
        .envs(
            command
                .get_envs()
                .filter_map(|(name, value)| Some((name, value?))),
        )
        .current_dir(&copy.root)
        .output()
        .unwrap();
    assert!(output.status.signal().is_some(), "{output:?}");
}

#[cfg(unix)]
#[test]
fn an_update_that_is_interrupted_while_it_rolls_back_ends_like_a_clean_one() {
    let new = next("update_twice_new");
    let [(clean, before), (old, _)] = ["update_once", "update_twice"].map(|name| {
        let (old, before) = finished(name);
        old.write("book/src/toy/1-sum.md", &"long ".repeat(200_000));
        (old, before)
    });
    new.lab("update ../update_once").ends_with(0);

    let blocked = old.path(".lab/progress.json.new");
    fs::create_dir(&blocked).unwrap();
    new.lab("update ../update_twice").ends_with(3);
    fs::remove_dir(&blocked).unwrap();
    for _ in 0..2 {
        kill_in_large_file(&new, "update ../update_twice");
    }
    new.lab("update ../update_twice").ends_with(0);

    assert_eq!(points(&old), before);
    assert!(files(&old.root) == files(&clean.root));
    let progress = ".lab/progress.json";
    assert_eq!(old.read(progress), clean.read(progress));
}

#[cfg(unix)]
#[test]
fn an_undo_that_is_interrupted_can_be_repeated() {
    let (old, new) = (worked("undo_twice"), next("undo_twice_new"));
    old.write("book/src/toy/1-sum.md", &"long ".repeat(200_000));
    let before = files(&old.root);
    new.lab("update ../undo_twice").ends_with(0);

    kill_in_large_file(&old, "update --undo");
    old.lab("update --undo").ends_with(0);
    assert!(files(&old.root) == before);
}

#[cfg(unix)]
#[test]
fn a_workbook_is_still_one_after_a_kill_in_the_file_that_marks_it() {
    let (old, new) = (worked("update_marker"), next("update_marker_new"));
    let marker = "tests/graded/catalogue.toml";
    let before = old.read(marker);
    new.write(marker, &(before.clone() + &"# long\n".repeat(200_000)));

    kill_in_large_file(&new, "update ../update_marker");
    assert!(old.read(marker) == before);
    old.lab("update --undo").ends_with(0);
    assert!(files(&old.root) == files(&worked("update_marker_same").root));
}

#[test]
fn a_lab_that_cannot_be_merged_stays_whole() {
    let (old, new) = (worked("update_clash"), next("update_clash_new"));
    old.edit("labs/toy/src/lib.rs", "\"given\"\n", "\"mine\"\n");
    new.edit("solutions/toy/src/lib.rs", "\"given\"\n", "\"ours\"\n");
    let before = old.read("labs/toy/src/lib.rs");
    new.lab("update ../update_clash")
        .ends_with(0)
        .has("kept      labs/toy/src: not updated: you and the new release both changed the same code in src/lib.rs, at `\"mine\"`");
    assert_eq!(old.read("labs/toy/src/lib.rs"), before);
    assert!(!old.path("labs/toy/src/words.rs").exists());
    new.lab("update ../update_clash")
        .ends_with(0)
        .has("kept      labs/toy/src: not updated")
        .has("nothing was changed");
}

/// Whether the learner's work in [`worked`] and the news of [`next`] are both in the lab.
#[track_caller]
fn is_merged(old: &Copy) {
    let merged = old.read("labs/toy/src/lib.rs");
    for part in ["helper::sum(numbers)", "mod words;", "returns the sum"] {
        assert!(merged.contains(part), "no {part} in\n{merged}");
    }
    assert!(old.path("labs/toy/src/words.rs").is_file());
    assert!(!old.path(".lab/merge-base").exists());
}

#[test]
fn a_lab_is_merged_by_a_later_update() {
    let (old, new) = (worked("update_later"), next("update_later_new"));
    old.edit("labs/toy/src/lib.rs", "\"given\"\n", "\"mine\"\n");
    new.edit("solutions/toy/src/lib.rs", "\"given\"\n", "\"ours\"\n");
    new.lab("update ../update_later")
        .ends_with(0)
        .has("not updated");
    old.edit("labs/toy/src/lib.rs", "\"mine\"\n", "\"given\"\n");
    new.lab("update ../update_later")
        .ends_with(0)
        .has("merged    labs/toy/src/lib.rs");
    is_merged(&old);
    assert!(old.read("labs/toy/src/lib.rs").contains("\"ours\""));
    // An update that is taken back is taken back with its base.
    old.lab("update --undo").ends_with(0);
    assert!(old.path(".lab/merge-base/toy/src/lib.rs").is_file());
    // A lab that begins anew with this release's files has no other base.
    for command in ["solution toy --yes --write", "reset toy"] {
        old.write(".lab/merge-base/toy/src/lib.rs", "");
        old.lab(command).ends_with(0);
        assert!(!old.path(".lab/merge-base/toy").exists(), "{command}");
    }
}

#[cfg(unix)]
#[test]
fn nothing_behind_a_link_is_changed() {
    let (old, new) = (worked("update_link"), next("update_link_new"));
    new.write("tests/graded/toy/mine.rs", "//! Your own tests.\n");
    for (inside, outside) in [
        ("labs/toy/tests", "../update_link_tests"),
        ("labs/toy/src/lib.rs", "../update_link_lib.rs"),
    ] {
        let (inside, outside) = (old.path(inside), old.path(outside));
        let _ = fs::remove_dir_all(&outside);
        fs::rename(&inside, &outside).unwrap();
        std::os::unix::fs::symlink(&outside, &inside).unwrap();
        let before = files(&old.path("labs/toy"));
        new.lab("update ../update_link")
            .ends_with(0)
            .has("this is a symlink, so labs/toy wasn't updated");
        assert!(files(&old.path("labs/toy")) == before && inside.is_symlink());
        fs::remove_file(&inside).unwrap();
        fs::rename(&outside, &inside).unwrap();
    }
    new.lab("update ../update_link").ends_with(0).has("merged");
    is_merged(&old);
    assert_eq!(old.read("labs/toy/tests/mine.rs"), "//! My own.\n");
}

/// Makes the only update of the workbook one that was interrupted; returns its record.
fn interrupted(old: &Copy) -> PathBuf {
    let records = fs::read_dir(old.path(".lab/backup/update")).unwrap();
    let record = records
        .map(|entry| entry.unwrap().path())
        .find(|path| path.is_dir())
        .unwrap();
    fs::remove_file(record.join("complete")).unwrap();
    record
}

#[test]
fn what_was_written_after_an_interruption_stays() {
    let (old, new) = (worked("update_since"), next("update_since_new"));
    new.lab("update ../update_since").ends_with(0);
    interrupted(&old);
    let lab = "labs/toy/src/lib.rs";
    old.edit(lab, "helper::sum(numbers)", "helper::sum(numbers) + 0");
    new.lab("update ../update_since")
        .ends_with(0)
        .has("keeping labs/toy/src/lib.rs, because you've changed it since then");
    is_merged(&old);
    assert!(old.read(lab).contains("helper::sum(numbers) + 0"));
    old.lab("update --undo").ends_with(0);
    assert!(old.read(lab).contains("helper::sum(numbers) + 0"));
}

#[test]
fn an_interrupted_update_is_taken_back_and_done_again() {
    let (old, new) = (worked("update_stopped"), next("update_stopped_new"));
    new.lab("update ../update_stopped").ends_with(0);
    let after = files(&old.root);
    // As if the machine had stopped in the middle: the references are new already, and the lab is not.
    let record = interrupted(&old);
    fs::copy(
        record.join("before/labs/toy/src/lib.rs"),
        old.path("labs/toy/src/lib.rs"),
    )
    .unwrap();
    new.lab("update ../update_stopped")
        .ends_with(0)
        .has("interrupted")
        .has("merged    labs/toy/src/lib.rs");
    assert!(
        files(&old.root) == after,
        "another result than without the interruption"
    );
}

#[test]
fn a_command_that_cannot_update_says_what_to_do() {
    let copy = Copy::of_the_workbook("update_usage");
    copy.lab("update")
        .ends_with(2)
        .has("cargo lab update ../old-workbook");
    copy.lab("update book")
        .ends_with(2)
        .has("book isn't a workbook");
    copy.lab("update --undo")
        .ends_with(2)
        .has("has no update to undo");
    let newer = Copy::of_the_workbook("update_newer");
    newer.edit("Cargo.toml", "version = \"0.1.0\"", "version = \"0.10.0\"");
    copy.lab("update ../update_newer")
        .ends_with(2)
        .has("is at release 0.10.0")
        .has("update the program first");
}

#[test]
fn a_new_workbook_has_skeletons_and_a_first_commit() {
    // Who made the clone has worked in it.
    let copy = Copy::solved("new_from");
    copy.lab("check release --write").ends_with(0);
    let _ = fs::remove_dir_all(copy.path("../new workbook"));
    let new = |copy: &Copy| {
        let mut command = copy.command("new");
        command.arg("../new workbook");
        command
    };
    crate::support::Said::of(new(&copy).output().unwrap())
        .ends_with(0)
        .has("set up as a git repository with a first commit")
        .has("cargo lab");
    let made = copy.path("../new workbook");
    let expected = Copy::of_the_workbook("new_as");
    expected.lab("reset nasty").ends_with(0);
    expected.lab("check release --write").ends_with(0);
    assert!(
        files(&made) == files(&expected.root),
        "other files than in the clone"
    );
    let git = |words: &[&str]| {
        let said = Command::new("git")
            .current_dir(&made)
            .args(words)
            .output()
            .unwrap();
        String::from_utf8(said.stdout).unwrap()
    };
    assert_eq!(git(&["log", "--format=%s"]), "Begin the workbook\n");
    assert_eq!(git(&["status", "--porcelain"]), "");
    crate::support::Said::of(new(&copy).output().unwrap())
        .ends_with(2)
        .has("already exists");

    fs::remove_dir_all(&made).unwrap();
    crate::support::Said::of(new(&copy).env("PATH", "").output().unwrap())
        .ends_with(0)
        .has("because git is not installed");
    assert!(made.join("labs/toy/src/lib.rs").is_file());
    copy.lab("new").ends_with(2).has("lab new <FOLDER>");
}

#[test]
fn outside_of_a_workbook_the_program_says_what_to_do() {
    let copy = Copy::of_the_workbook("outside");
    let mut command = copy.command("");
    command
        .current_dir(std::env::temp_dir())
        .env_remove("CARGO_MANIFEST_DIR");
    crate::support::Said::of(command.output().unwrap())
        .ends_with(3)
        .has("create one with `lab new my-workbook`");
}
