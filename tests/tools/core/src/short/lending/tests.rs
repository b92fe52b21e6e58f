use super::*;
use crate::short;
use crate::workbook::Workbook;
use std::path::{Path, PathBuf};

const REFERENCE: &str = "\
/// **Task 1.1**: adds.
fn add(left: u8, right: u8) -> u8 {
    // Our reason.
    let sum = left + right;
    sum
}

/// **Task 1.2**: doubles.
fn double(number: u8) -> u8 {
    add(number, number)
}
";

fn file(text: &str) -> Sources {
    Sources::from([(PathBuf::from("src/lib.rs"), text.to_string())])
}

fn skeleton() -> String {
    skeleton::derive_file(REFERENCE).unwrap().unwrap()
}

/// Returns the learner's file after we lend it task 1.1 from `reference`.
fn lent_from(reference: &str, learner: &str) -> String {
    let skeleton = &file(&skeleton());
    let reference = &file(reference);
    let originals = Originals {
        skeleton,
        reference,
    };
    let changed = lend(&file(learner), &originals, &["1.2".into()]);
    changed.into_values().next().unwrap_or(learner.to_string())
}

fn lent() -> String {
    lent_from(REFERENCE, &skeleton())
}

fn taken_back(learner: &str) -> Result<String, String> {
    let skeleton = &file(&skeleton());
    let reference = &file(REFERENCE);
    let originals = Originals {
        skeleton,
        reference,
    };
    let taken = take_back(&file(learner), &originals)?;
    Ok(taken.files.into_values().collect())
}

#[test]
fn a_task_is_lent_without_its_comments_and_only_once() {
    let lent = lent();
    assert!(lent.contains("let sum = left + right;") && !lent.contains("Our reason"));
    assert!(lent.contains("todo!(\"task 1.2\")"));
    assert_eq!(tasks(&file(&lent)), BTreeSet::from(["1.1".to_string()]));
    assert_eq!(lent_from(REFERENCE, &lent), lent);
}

#[test]
fn a_semicolon_that_rustfmt_adds_is_no_edit() {
    let reference = REFERENCE.replace("    sum\n", "    return sum\n");
    let formatted = lent_from(&reference, &skeleton()).replace("return sum", "return sum;");
    assert_eq!(taken_back(&formatted), Ok(skeleton()));
}

#[test]
fn a_mark_from_release_0_6_still_matches_its_code() {
    let lent = lent();
    let hash = marks(&lent).next().unwrap().hash;
    assert_ne!(hash, "36f7dc");
    assert_eq!(taken_back(&lent.replace(hash, "36f7dc")), Ok(skeleton()));
}

/// Returns the learner's file after a release makes task 1.1 their own and lends task 1.2 instead.
fn with_other_steps(learner: &str) -> String {
    let skeleton = &file(&skeleton());
    let reference = &file(REFERENCE);
    let originals = Originals {
        skeleton,
        reference,
    };
    let changed = lend(&file(learner), &originals, &["1.1".into()]);
    changed.into_values().next().unwrap_or(learner.to_string())
}

#[test]
fn a_lent_task_that_becomes_the_learners_gets_its_todo_back() {
    let new = with_other_steps(&lent().replace("let sum", "// Mine.\n    let sum"));
    assert!(new.contains("{\n    // Mine.\n    todo!(\"task 1.1\")\n}"));
    assert_eq!(tasks(&file(&new)), BTreeSet::from(["1.2".to_string()]));
    assert_eq!(with_other_steps(&new), new);
}

#[test]
fn an_edited_task_that_becomes_the_learners_only_loses_its_mark() {
    for line_end in ["\n", "\r\n"] {
        let edited = lent().replace("left + right", "right + left");
        let new = with_other_steps(&edited.replace('\n', line_end));
        let body = "{\n    let sum = right + left;\n    sum\n}".replace('\n', line_end);
        assert!(new.contains(&body), "{new}");
    }
}

#[test]
fn nothing_is_lent_in_the_challenges() {
    let workbook = Workbook::at(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")).unwrap();
    let steps = short::steps(&workbook.root).unwrap();
    assert!(steps.iter().any(|step| step.lab == "challenges"));
    let challenges = workbook.lab("challenges").unwrap();
    assert_eq!(short::own_tasks(&steps, challenges), None);
}

#[test]
fn a_task_that_the_learner_has_begun_is_not_lent() {
    let begun = skeleton().replace("todo!(\"task 1.1\")", "let _ = left; todo!(\"task 1.1\")");
    assert_eq!(lent_from(REFERENCE, &begun), begun);
    let retyped = skeleton().replace("left: u8", "left: u16");
    assert_eq!(lent_from(REFERENCE, &retyped), retyped);
}

#[test]
fn lent_code_brings_its_own_parameter_names() {
    for pattern in ["first", "mut left", "_left", "_"] {
        let edited = skeleton().replace("left: u8", &format!("{pattern}: u8"));
        assert_eq!(lent_from(REFERENCE, &edited), lent(), "{pattern}");
    }

    let signature = "<F: Fn(u8) -> u8, T>(&self, (a, b): (u8, a::B), f: Map<F, T>, left: u8";
    let reference = REFERENCE.replace("(left: u8", signature);
    let skeleton = skeleton().replace("(left: u8", signature);
    let edited = skeleton.replace("(a, b):", "pair:").replace(" f:", " _f:");
    let lend_to = |learner: &str| {
        let originals = Originals {
            skeleton: &file(&skeleton),
            reference: &file(&reference),
        };
        lend(&file(learner), &originals, &[])
    };
    assert_eq!(lend_to(&edited), lend_to(&skeleton));
}

#[test]
fn attributes_visibility_and_line_breaks_survive_lending() {
    let edit = |text: String| {
        let signature =
            "#[inline]\npub(crate) fn add(\n    left: u8, // A fn of mine.\n    right: u8,\n)";
        text.replace("fn add(left: u8, right: u8)", signature)
    };
    assert_eq!(lent_from(REFERENCE, &edit(skeleton())), edit(lent()));
    assert_eq!(taken_back(&edit(lent())), Ok(edit(skeleton())));
}

#[test]
fn take_back_keeps_the_learners_lines_as_comments() {
    let learner = lent().replace("left + right;", "left.wrapping_add(right); // Why?");
    let kept = "// let sum = left.wrapping_add(right); // Why?\n    todo!(\"task 1.1\")";
    let open = taken_back(&learner).unwrap();
    assert_eq!(open, skeleton().replace("todo!(\"task 1.1\")", kept));
    assert_eq!(taken_back(&lent_from(REFERENCE, &open)).unwrap(), open);
}

#[test]
fn new_code_replaces_lent_code_unless_the_learner_has_changed_that() {
    let fixed = REFERENCE.replace("left + right", "right + left");
    let noted = lent().replace("    sum\n", "    // My note.\n        sum\n");
    let refreshed = lent_from(&fixed, &noted);
    assert!(refreshed.contains("right + left") && refreshed.contains("// My note."));
    let edited = lent().replace("    sum\n", "    dbg!(sum)\n");
    assert_eq!(lent_from(&fixed, &edited), edited);
}

#[test]
fn crlf_line_endings_are_preserved() {
    let windows = skeleton().replace('\n', "\r\n");
    let lent_there = lent_from(REFERENCE, &windows);
    assert_eq!(lent_there, lent().replace('\n', "\r\n"));
    assert_eq!(taken_back(&lent_there).unwrap(), windows);
}

#[test]
fn take_back_rejects_unbalanced_braces() {
    let broken = lent().replace("    sum\n", "    if true { sum\n");
    assert!(taken_back(&broken).unwrap_err().contains("task 1.1"));
}

#[test]
fn lending_and_taking_back_restores_each_labs_skeleton() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let steps = short::steps(&root).unwrap();
    let workbook = Workbook::at(root).unwrap();
    for lab in &workbook.labs {
        let Some(own) = short::own_tasks(&steps, lab) else {
            continue;
        };
        let dir = workbook.solution_folder(&lab.name);
        let skeleton = &skeleton::derive(&dir).unwrap();
        let reference = &skeleton::read_sources(&dir).unwrap();
        let originals = Originals {
            skeleton,
            reference,
        };

        let mut learner = skeleton.clone();
        learner.extend(lend(skeleton, &originals, &own));
        let lent = tasks(&learner);
        for task in lab.stages.iter().flat_map(|stage| &stage.tasks) {
            assert_ne!(
                own.contains(task),
                lent.contains(task),
                "{} {task}",
                lab.name
            );
            let source = if lent.contains(task) {
                reference
            } else {
                skeleton
            };
            let code = |sources| {
                bodies(sources, task)
                    .into_iter()
                    .map(lent_code)
                    .collect::<Vec<_>>()
            };
            assert_eq!(code(&learner), code(source), "{} {task}", lab.name);
        }

        let taken = take_back(&learner, &originals).unwrap();
        learner.extend(taken.files);
        assert!(
            learner == *skeleton && taken.edited.is_empty(),
            "{}",
            lab.name
        );
    }
}
