//! Tests that "Look at" prefers the learner's own steps and source lines, and skips uninformative
//! ones.

use super::sketch::{Sketch, assert_contains, assert_omits};
use serde_json::json;

const TASK_LINE: &str = "labs/toy/src/task.rs:7";

/// Starts a run in a lab where the learner is working on `task.rs`, and `log.rs` is provided.
fn sketch_with_task() -> Sketch {
    let mut run = Sketch::with_fields("Node { count: 0 }");
    run.facts = json!({"task_files": ["src/task.rs"], "provided_files": ["src/log.rs"]});
    run
}

#[test]
fn lists_the_learners_last_step_even_if_the_list_is_full() {
    for earlier_responses in [0, 3] {
        let mut run = sketch_with_task();
        for (was, now) in [("0", "1"), ("1", "2")] {
            run.step(3, "timer", "Commit").change("commit", was, now);
            run.effect("set", "Commit").detail("at", TASK_LINE);
        }
        for _ in 0..earlier_responses {
            run.step(1, "op", "Write").answer("Done");
        }
        run.step(2, "timer", "Tick").change("count", "0", "4");
        run.step(2, "timer", "Tock").change("count", "4", "5");
        run.step(2, "op", "Read").answer("Value(5)");

        let text = run.look_at("");
        assert_contains(&text, "commit 1 → 2");
        assert_omits(&text, "commit 0 → 1");
        assert_contains(&text, "answers Value(5)");

        // If the debugger doesn't know the task's files, it has no reason to list that step.
        run.facts = json!({});
        assert_omits(&run.look_at(""), "commit");
    }
}

#[test]
fn prefers_source_lines_in_the_task_and_hides_provided_ones() {
    let look_at = |send_line: &str, response_line: &str| {
        let mut run = sketch_with_task();
        run.step(1, "op", "Read").send(2, "Note");
        run.detail("at", send_line)
            .answer("Done")
            .detail("at", response_line);
        run.look_at("")
    };

    let earlier_stage = "labs/toy/src/earlier.rs:9";
    assert_contains(&look_at(TASK_LINE, earlier_stage), "[task.rs:7]");

    for provided in [
        "labs/toy/src/log.rs:1",
        "labs/toy/src/given/ideal.rs:1",
        "labs/toy/src/task/given.rs:1",
        "solutions/raft/src/task.rs:1",
        "tests/graded/toy/support.rs:1",
    ] {
        assert_contains(&look_at(earlier_stage, provided), "[earlier.rs:9]");
        assert_contains(&look_at(provided, provided), "[on_op]");
    }
}

#[test]
fn omits_an_idle_timer_at_the_end_of_a_script() {
    let mut run = sketch_with_task();
    run.step(1, "timer", "Work").change("count", "0", "1");
    run.step(3, "timer", "Repeat").effect("set", "Repeat");

    let text = run.look_at("the count is wrong");
    assert_contains(&text, "count 0 → 1");
    assert_omits(&text, "Repeat");
}

#[test]
fn prefers_a_role_change_to_new_map_entries() {
    let mut run = sketch_with_task();
    let entry = json!({"path": "progress[2]", "now": "Progress { next: 1 }"});
    run.step(1, "timer", "Count")
        .detail("changes", json!([entry]));
    run.change("role", "Candidate", "Leader");

    assert_contains(&run.look_at(""), "role Candidate → Leader");
}

#[test]
fn names_the_inner_variant_of_a_lost_message() {
    let mut run = sketch_with_task();
    run.step(2, "timer", "Tick")
        .send(1, "Raft(Vote { term: 1 })");
    run.deliver().change("count", "0", "1");
    run.send(2, "Raft(Append { term: 1 })").lose();

    assert_contains(&run.look_at(""), "Its Raft(Append) is lost");
}
