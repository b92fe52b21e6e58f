//! Tests how `lab new-system` fits its crate into a surrounding workspace, and when it refuses to
//! create one. These tests don't compile the crate, but the jobs `update` and `raft-library` do.

use std::path::{Path, PathBuf};
use std::process::{self, Command};
use std::{env, fs};

/// A user's workspace outside the checkout, with the package `crates/app`.
struct Workspace {
    root: PathBuf,
}

impl Workspace {
    /// Creates the workspace, with `lists` as the contents of its `[workspace]` table.
    fn new(name: &str, lists: &str) -> Workspace {
        let workspace = Workspace {
            root: env::temp_dir().join(format!("lab-{name}-{}", process::id())),
        };
        workspace.write("Cargo.toml", &format!("[workspace]\n{lists}\n"));
        workspace.write("crates/app/Cargo.toml", "[package]\nname = \"app\"\n");
        workspace.write("crates/app/src/lib.rs", "");
        workspace
    }

    fn write(&self, path: &str, text: &str) {
        let path = self.root.join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    fn new_system(&self, dir: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_lab-new"));
        command.arg("new-system").arg(self.root.join(dir));
        command
    }
}

impl Drop for Workspace {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.root);
    }
}

/// Runs `command`, checks its exit code, and returns its stdout followed by its stderr.
#[track_caller]
fn assert_exits(code: i32, command: &mut Command) -> String {
    let output = command.output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(code), "{text}");
    text
}

#[track_caller]
fn assert_loads(dir: &Path) {
    let args = ["metadata", "--no-deps", "--format-version=1"];
    let output = assert_exits(0, lab_base::cargo::command().args(args).current_dir(dir));
    assert!(!output.contains("will be ignored"), "{output}");
}

const GLOB: &str = "members = ['crates/*']";

#[test]
fn the_crate_joins_only_a_workspace_that_claims_it() {
    for (lists, is_member) in [
        (GLOB, true),
        ("members = ['crates/app', 'crates/lease']", true),
        ("members = ['crates/app']", false),
        ("members = ['crates/*']\nexclude = ['crates/lease']", false),
    ] {
        let workspace = Workspace::new("joins", lists);
        let output = assert_exits(0, &mut workspace.new_system("crates/app/../lease"));
        assert_eq!(
            output.contains("[profile.dev]"),
            is_member,
            "{lists}: {output}"
        );
        assert_loads(&workspace.root);
        assert_loads(&workspace.root.join("crates/lease"));
    }
}

#[test]
fn a_crate_that_cannot_join_leaves_nothing_behind_and_the_advice_works() {
    // The first crate's name clashes with `app`. The second creates `crates/new`, which matches the
    // glob but has no manifest.
    for (dir, excluded) in [
        ("crates/app_", "crates/app_"),
        ("crates/new/lease", "crates/new"),
    ] {
        let workspace = Workspace::new("refused", GLOB);
        let output = assert_exits(2, &mut workspace.new_system(dir));
        assert!(output.contains(&format!("add \"{excluded}\"")), "{output}");
        assert_eq!(
            fs::read_dir(workspace.root.join("crates")).unwrap().count(),
            1
        );

        workspace.write(
            "Cargo.toml",
            &format!("[workspace]\n{GLOB}\nexclude = ['{excluded}']"),
        );
        assert_exits(0, &mut workspace.new_system(dir));
        assert_loads(&workspace.root);
    }
}

#[test]
fn the_crate_never_joins_a_workbook() {
    let workbook = Workspace::new("workbook", GLOB);
    workbook.write("tests/graded/catalogue.toml", "");
    assert!(
        assert_exits(2, &mut workbook.new_system("crates/lease")).contains("next to the workbook")
    );
    assert_exits(0, &mut workbook.new_system("lease"));
    assert_loads(&workbook.root);
    assert_loads(&workbook.root.join("lease"));
}

#[test]
fn a_workspace_that_was_broken_before_is_no_obstacle() {
    let workspace = Workspace::new("broken", "members = ['gone']");
    assert!(assert_exits(0, &mut workspace.new_system("lease")).contains("couldn't load"));
    assert_loads(&workspace.root.join("lease"));
}

#[test]
fn an_unknown_library_or_an_unusable_protoc_creates_nothing() {
    let workspace = Workspace::new("library", GLOB);
    for (library, code, text) in [("paxos", 2, "--with raft"), ("raft", 3, "no-such-protoc")] {
        let mut command = workspace.new_system("lease");
        command
            .args(["--with", library])
            .env("PROTOC", "no-such-protoc");
        assert!(assert_exits(code, &mut command).contains(text));
        assert!(!workspace.root.join("lease").exists());
    }
}
