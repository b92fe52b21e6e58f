//! `cargo lab test` names the faulty function. `screens/diagnosis.rs` tries that on a real lab.

use crate::support::Copy;

const CODE: &str = "labs/toy/src/lib.rs";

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
fn random_runs_alone_prove_nothing_while_a_task_cant_be_replaced() {
    let copy = Copy::solved("diagnosis_luck");
    let start = "u64::from(matches!(numbers, [5, _, _]))";
    copy.edit(CODE, "fold(0,", &format!("fold({start},"));
    copy.lab("test toy 1").has("Look in task 1.1, `sum`");

    // We can't replace `add` once it shares a field of the learner's own with other code.
    copy.edit(CODE, "left + right", "left + right + BASE.offset");
    let shared = "struct Base {\n    offset: u64,\n}\n\
                  const BASE: Base = Base { offset: 0 };\n\
                  pub fn offset() -> u64 { BASE.offset }\n";
    copy.write(CODE, &(copy.read(CODE) + shared));
    let said = copy.lab("test toy 1");
    assert!(!said.has("FAILED").out.contains("Look in"), "{said:?}");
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
