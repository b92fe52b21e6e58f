//! `cargo lab` names the faulty function in the real lock lab, and keeps quiet when it can't know.

use super::assert_screen;
use super::terminal::Terminal;
use crate::support::Said;
use crate::support::laptop::Laptop;

const TABLE: &str = "labs/lock/src/table.rs";

/// A replacement in [`TABLE`].
type Edit = (&'static str, &'static str);

const RELEASES_ANY_LEASE: Edit = (
    "is_some_and(|lease| lease.is_of(proof));\n        if ours",
    "is_some();\n        if ours",
);
const KEEPS_EXPIRED_LEASES: Edit = (
    "self.leases.get(name).filter(|lease| lease.lives(now))",
    "self.leases.get(name)",
);

/// Returns a workbook in stage 1 of the lock, with our solution to it changed by `edits`.
fn lock_with(edits: &[Edit]) -> Laptop {
    let laptop = Laptop::with_settings(&[]);
    for command in ["solution lock 1 --write --yes", "goto lock 1"] {
        lab(&laptop, command).ends_with(0);
    }

    let mut table = laptop.read(TABLE);
    for (old, new) in edits {
        assert!(table.contains(old), "{old}");
        table = table.replacen(old, new, 1);
    }
    laptop.save(TABLE, &table);
    laptop
}

fn lab(laptop: &Laptop, command: &str) -> Said {
    Said::of(laptop.cargo_lab(command).output().unwrap())
}

#[test]
#[ignore = "compiles the real runner"]
fn the_window_shows_the_direct_failure_and_then_the_function() {
    let laptop = lock_with(&[RELEASES_ANY_LEASE]);
    let mut window = Terminal::start(laptop.cargo_lab("watch"));
    assert_screen("diagnosis-window", &window.window_with("Look in"));

    let replay = lab(&laptop, "replay");
    let (_, look_at) = replay.out.split_once("Look at\n").unwrap();
    let first_step = look_at.split("\n    #").next().unwrap();
    assert!(first_step.contains("Our version differs"), "{replay:?}");

    drop(window);
    laptop.save(TABLE, &format!("// A comment.\n{}", laptop.read(TABLE)));
    lab(&laptop, "replay").has("Our version differs");

    // What we found out about the old code says nothing about the new code.
    laptop.save(TABLE, &(laptop.read(TABLE) + "const _: u8 = 0;\n"));
    let replay = lab(&laptop, "replay");
    assert!(
        !replay.has("Look at").out.contains("Our version"),
        "{replay:?}"
    );
}

#[test]
#[ignore = "compiles the real runner"]
fn two_mistakes_are_named_despite_a_renamed_parameter_and_an_unfinished_task() {
    let renamed = (
        "name: &Name) -> Option<&Lease> {",
        "lock: &Name) -> Option<&Lease> {\n let name = lock;",
    );
    let unfinished = (
        "ttl: Duration) -> bool {\n        match",
        "ttl: Duration) -> bool {\n todo!(\"task 1.4\");\n match",
    );
    let edits = [
        RELEASES_ANY_LEASE,
        KEEPS_EXPIRED_LEASES,
        renamed,
        unfinished,
    ];
    let said = lab(&lock_with(&edits), "test lock 1");
    said.ends_with(1)
        .has("Look in task 1.1, `get` (table.rs:")
        .has("and task 1.3, `release` (table.rs:")
        .has("With our versions of them and of your unfinished tasks, all");
    assert!(!said.err.contains("swapped"), "{said:?}");
}

#[test]
#[ignore = "compiles the real runner"]
fn a_mistake_in_provided_code_blames_no_task() {
    let provided = (
        "fn is_of(&self, proof: &Proof) -> bool {",
        "fn is_of(&self, proof: &Proof) -> bool {\n true ||",
    );
    let harmless = ("if ours {", "if ours && true {");
    let said = lab(&lock_with(&[provided, harmless]), "test lock 1");
    assert!(!said.ends_with(1).out.contains("Look in"), "{said:?}");
}

#[test]
#[ignore = "compiles the real runner"]
fn a_correct_boot_is_not_named_for_a_missing_sync_in_a_design_without_blocks() {
    const TOKEN: &str = "labs/lock/src/token.rs";
    let laptop = Laptop::with_settings(&[]);
    let starter = laptop.read(TOKEN);
    for stage in 1..=3 {
        lab(&laptop, &format!("solution lock {stage} --write --yes")).ends_with(0);
    }

    let boot = "let last = load(&cx.disk(), TOKEN_FILE).unwrap_or(0);\n\
                TokenSource { last, ..Default::default() }";
    let issue = "self.last += 1;\nsave(&mut cx.disk(), TOKEN_FILE, &self.last);\nToken(self.last)";
    let code = starter
        .replace(r#"todo!("task 3.1")"#, boot)
        .replace(r#"todo!("task 3.2")"#, issue);
    laptop.save(TOKEN, &code);
    let said = lab(&laptop, "test lock 3");
    assert!(!said.has("FAILED").out.contains("`boot`"), "{said:?}");
}
