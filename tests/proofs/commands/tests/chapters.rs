//! What the guided labs promise a learner: their order, the given types, and the compiler's real words.

use lab_core::workbook::progress::Progress;
use lab_core::workbook::{Workbook, standing};
use std::fs;
use std::path::Path;
use std::process::Command;

/// The first task of these stages computes with plain numbers, only uses types from earlier stages, or the page gives its code.
const NEED_NO_TYPES: [(&str, u32); 5] = [
    ("rpc", 1),
    ("hash-ring", 1),
    ("hash-ring", 3),
    ("message-log", 2),
    ("testing", 3),
];

fn workbook() -> Workbook {
    Workbook::at(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")).unwrap()
}

/// Where `next` leads a learner who has finished these stages, and stands at the last of them.
fn next_after(done: &[(&str, u32)]) -> String {
    let (workbook, mut progress) = (workbook(), Progress::fresh());
    let mut next = None;
    for (name, number) in done {
        let lab = workbook.lab(name).unwrap();
        let stage = lab.stage(*number).unwrap();
        progress.keep(name, stage, stage.points(), true);
        next = standing::following(&workbook, &progress, lab, stage);
    }
    let (lab, stage) = next.unwrap();
    format!("{} {}", lab.name, stage.number())
}

#[test]
fn the_warm_up_leads_to_the_lock_and_its_last_stage_to_the_cache() {
    assert_eq!(next_after(&[("rpc", 4)]), "lock 1");
    assert_eq!(next_after(&[("hash-ring", 6)]), "rpc 5");
    assert_eq!(next_after(&[("hash-ring", 6), ("rpc", 5)]), "cache 1");
}

#[test]
fn a_detour_skips_no_lab() {
    assert_eq!(next_after(&[("rpc", 4), ("rpc", 5)]), "lock 1");
    assert_eq!(next_after(&[("lock", 5), ("challenges", 3)]), "hash-ring 1");
}

#[test]
fn the_shop_leads_to_the_warm_up_if_it_was_the_first_lab() {
    assert_eq!(next_after(&[("capstone", 1)]), "capstone 2");
    assert_eq!(next_after(&[("capstone", 6)]), "rpc 1");
    assert_eq!(next_after(&[("raft", 1), ("capstone", 6)]), "shards 1");
}

/// The book's build fails for a type that the source lacks.
#[test]
fn each_first_task_shows_its_given_types() {
    let workbook = workbook();
    for lab in workbook.labs.iter().filter(|lab| !lab.independent) {
        for stage in &lab.stages {
            let page = standing::page(lab, stage);
            let text = lab_check::read_chapter(&workbook, lab, stage).unwrap();
            let first_task = text.split("# Task ").nth(1).unwrap();
            let needs_types = !NEED_NO_TYPES.contains(&(&lab.name, stage.number()));
            assert_eq!(first_task.contains("\n{{#types "), needs_types, "{page}");
        }
    }
}

#[test]
fn each_task_shows_its_signature() {
    let workbook = workbook();
    for lab in workbook.labs.iter().filter(|lab| !lab.independent) {
        for stage in &lab.stages {
            let page = standing::page(lab, stage);
            let text = lab_check::read_chapter(&workbook, lab, stage).unwrap();
            // The first screen has no room, so the very first tasks have theirs above them.
            let parts = match (lab.name.as_str(), stage.number()) {
                ("rpc", 1) => vec![text.as_str()],
                _ => text.split("# Task ").skip(1).collect(),
            };
            let is_code = |part: &&str| !part.starts_with("3.4: catch our bugs");
            for part in parts.into_iter().filter(is_code) {
                assert!(part.contains("\n{{#signature "), "{page}: {part}");
            }
        }
    }
}

#[test]
fn each_stage_shows_our_code() {
    let workbook = workbook();
    for lab in &workbook.labs {
        for stage in &lab.stages {
            let text = lab_check::read_chapter(&workbook, lab, stage).unwrap();
            let page = standing::page(lab, stage);
            assert!(text.contains("\n{{#solution "), "{page}");
        }
    }
}

/// The crate `services` has them as constants, which the shop's page shows.
#[test]
fn the_shops_promises_have_the_wording_of_the_book() {
    let source = include_str!("../../../../labs/services/src/promises.rs");
    let table = include_str!("../../../graded/capstone/invariants.md");
    let promises: Vec<&str> = source.split("sentence: \"").skip(1).collect();
    assert_eq!(promises.len(), 8);
    for promise in promises {
        let sentence = promise.split('"').next().unwrap();
        assert!(table.contains(&format!("| {sentence} |")), "{sentence}");
    }
}

#[test]
fn the_async_mistakes_have_the_messages_that_their_page_shows() {
    let folder = workbook().root.join("book/src/rpc");
    let compile = |version: &str| {
        Command::new("rustc")
            .args(["--edition=2024", "--crate-type=lib", "--emit=metadata"])
            .args(["--diagnostic-width=200", "--cfg", version, "mistakes.rs"])
            .args(["--out-dir", env!("CARGO_TARGET_TMPDIR")])
            .current_dir(&folder)
            .output()
            .unwrap()
    };
    assert!(compile("fixed").status.success());
    let page = fs::read_to_string(folder.join("5-pool.md")).unwrap();
    for mistake in ["no_await", "no_mutex", "long_guard"] {
        let said = String::from_utf8(compile(mistake).stderr).unwrap();
        let (_, below) = page.split_once(&format!("mistakes.rs:{mistake}")).unwrap();
        let (_, shown) = below.split_once("```text").unwrap();
        for line in shown.lines().take_while(|line| *line != "```") {
            assert!(said.contains(line.trim()), "no {line:?} in {said}");
        }
    }
}
