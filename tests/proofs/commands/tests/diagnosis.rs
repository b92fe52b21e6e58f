//! `cargo lab test` names the faulty function. `screens/diagnosis.rs` tries that on a real lab.

use crate::support::Copy;

const CODE: &str = "labs/toy/src/lib.rs";
const SOLUTION: &str = "solutions/toy/src/lib.rs";

fn with_wrong_add(name: &str) -> Copy {
    let copy = Copy::solved(name);
    copy.edit(CODE, "left + right", "left + right + 1");
    copy
}

#[test]
fn the_experiment_changes_no_result() {
    let copy = with_wrong_add("diagnosis_results");
    let code = copy.read(CODE);
    copy.lab("test toy 1")
        .ends_with(1)
        .has("Look in task 1.2, `add` (lib.rs:11). With our version of it");
    assert_eq!(copy.read(CODE), code);
    copy.lab("list").has("0 of 3 stages done");
}

#[test]
fn a_helper_of_two_tasks_is_named_in_their_place() {
    let copy = Copy::solved("diagnosis_helper");
    copy.edit(CODE, "left + right", "start() + left + right");
    copy.edit(CODE, "fold(0,", "fold(start(),");
    copy.write(CODE, &(copy.read(CODE) + "fn start() -> u64 { 1 }\n"));
    copy.lab("test toy 1")
        .has("Look in `start` (lib.rs:")
        .has("or else in tasks 1.1 and 1.2, which call it");
}

#[test]
fn provided_code_that_was_changed_is_named_before_the_task_that_calls_it() {
    let copy = Copy::solved("diagnosis_provided");
    let provided = "pub fn zero() -> u64 { 0 }\npub fn one() -> u64 { 1 }\n";
    copy.write(SOLUTION, &(copy.read(SOLUTION) + provided));
    copy.write(CODE, &(copy.read(CODE) + provided));
    copy.edit(CODE, "fold(0,", "fold(zero() * one(),");
    copy.edit(CODE, "{ 0 }", "{ 7 }");
    copy.lab("test toy 1")
        .has("Look in `zero` (lib.rs:")
        .has("which you changed, or else in task 1.1");

    copy.edit(CODE, "{ 1 }", "{ 2 - 1 }");
    let said = copy.lab("test toy 1");
    assert!(!said.has("FAILED").out.contains("Look in"), "{said:?}");
}

#[test]
fn a_task_that_only_disagrees_with_us_about_a_field_is_not_named() {
    let copy = Copy::solved("diagnosis_convention");
    let provided = "struct Base { offset: u64 }\nconst BASE: Base = Base { offset: 1 };\n";
    copy.write(SOLUTION, &(copy.read(SOLUTION) + provided));
    copy.write(CODE, &(copy.read(CODE) + provided));
    // The learner's `sum` takes off what their `add` is meant to put on.
    copy.edit(
        CODE,
        "add(total, *number))",
        "add(total, *number) - BASE.offset)",
    );
    copy.edit(CODE, "left + right", "left + right + 2 * BASE.offset");
    let said = copy.lab("test toy 1");
    assert!(!said.has("FAILED").out.contains("Look in"), "{said:?}");
}

#[test]
fn random_runs_alone_prove_nothing_while_a_task_cant_be_replaced() {
    let copy = Copy::solved("diagnosis_luck");
    let start = "u64::from(matches!(numbers, [5, _, _]))";
    copy.edit(CODE, "fold(0,", &format!("fold({start},"));
    copy.lab("test toy 1").has("Look in task 1.1, `sum`");

    // We can't replace `add` once it shares a field that the learner added with other code.
    let provided = "pub struct Base { pub start: u64 }\n";
    copy.write(SOLUTION, &(copy.read(SOLUTION) + provided));
    copy.edit(CODE, "left + right", "left + right + BASE.offset");
    let extended = "pub struct Base { pub start: u64, offset: u64 }\n\
                    const BASE: Base = Base { start: 0, offset: 0 };\n\
                    pub fn bias() -> u64 { BASE.offset }\n";
    copy.write(CODE, &(copy.read(CODE) + extended));
    let said = copy.lab("test toy 1");
    assert!(!said.has("FAILED").out.contains("Look in"), "{said:?}");
}

#[test]
fn a_stage_with_a_finished_task_of_the_learners_own_design_gets_no_experiment() {
    let copy = Copy::solved("diagnosis_own_design");
    let add = "/// **Task 1.2**: adds two.\n\
               fn add(left: u64, right: u64) -> u64 {\n    left + right\n}\n";
    for file in [CODE, SOLUTION] {
        copy.edit(file, add, "mod plus;\nuse plus::add;\n");
    }
    let add = add.replace("fn ", "pub fn ");
    copy.write("labs/toy/src/plus.rs", &add);
    copy.write("solutions/toy/src/plus.rs", &add);
    copy.edit(CODE, "fold(0,", "fold(1,");
    copy.lab("test toy 1").has("With our version of it");

    // With a marker, the file's types are the learner's, so our `add` may not fit.
    let marked = format!("{add}\n// lab: yours\npub struct Carry;\n");
    copy.write("solutions/toy/src/plus.rs", &marked);
    let said = copy.lab("test toy 1");
    assert!(!said.has("FAILED").out.contains("our version"), "{said:?}");
}

#[test]
#[cfg(target_os = "linux")]
fn an_instructor_who_runs_a_students_code_gets_no_experiment() {
    let copy = with_wrong_add("diagnosis_sandbox");
    let script = "CARGO=$PWD/.bin/cargo cargo lab course sandbox test toy 1";
    let said = crate::course_ready::run(&copy, script, &[]);
    assert!(!said.has("FAILED").out.contains("Look in"), "{said:?}");
    let copies = copy.root.join(copy.build_folder()).join("lab-copies");
    assert!(!copies.join("toy-swapped").exists());
}
