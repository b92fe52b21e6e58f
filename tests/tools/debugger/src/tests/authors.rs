//! Tests that "Look at" prefers the learner's own steps and source lines, and skips uninformative
//! ones.

use super::sketch::{Sketch, assert_contains, assert_omits};
use crate::outline::Function;
use crate::{Opening, Run, TraceFile};
use serde_json::json;

const TASK_LINE: &str = "labs/toy/src/task.rs:17";
const EARLIER_STAGE_LINE: &str = "labs/toy/src/task.rs:39";

/// Starts a run in a lab where the learner is working on `advance`, which sets `commit` on line 12,
/// and on `is_safe`. They wrote `elect` in an earlier stage.
fn sketch_with_task() -> Sketch {
    let function = |name: &str, first_line: usize, is_suspect| Function {
        file: "labs/toy/src/task.rs".into(),
        first_line,
        last_line: first_line + 9,
        name: name.into(),
        is_suspect,
        writes: Vec::new(),
    };
    let mut run = Sketch::with_fields("Node { count: 0 }");
    run.outline = vec![
        function("advance", 10, true),
        function("is_safe", 20, true),
        function("elect", 30, false),
    ];
    run.outline[0].writes.push(("commit".into(), 12));
    run
}

#[test]
fn a_change_is_located_at_its_own_line_and_not_at_a_harmless_write() {
    let mut run = sketch_with_task();
    run.step(1, "timer", "Commit").change("commit", "0", "1");
    run.runs(&["advance"]);
    run.effect("write", "")
        .detail("name", "hints")
        .detail("at", TASK_LINE)
        .detail("is_unsynced", true);
    run.step(1, "op", "Read").answer("Value(1)");

    assert_contains(&run.look_at(""), "commit 0 → 1 [task.rs:12]");
}

#[test]
fn lists_the_learners_last_step_even_if_the_list_is_full() {
    for earlier_responses in [0, 3] {
        let mut run = sketch_with_task();
        for (was, now) in [("0", "1"), ("1", "2")] {
            run.step(3, "timer", "Commit").change("commit", was, now);
            run.runs(&["advance"]);
        }
        for _ in 0..earlier_responses {
            run.step(1, "op", "Write").answer("Done");
        }
        run.step(2, "timer", "Tick").change("count", "0", "4");
        run.step(2, "timer", "Tock").change("count", "4", "5");
        run.step(2, "op", "Read").answer("Value(5)");

        let text = run.look_at("");
        assert_contains(&text, "commit 1 → 2 [task.rs:12]");
        assert_omits(&text, "commit 0 → 1");
        assert_contains(&text, "answers Value(5)");
        assert_contains(&text, "[our code]");

        // If the debugger doesn't know the learner's functions, it has no reason to list that step.
        run.outline.clear();
        assert_omits(&run.look_at(""), "commit");
    }
}

#[test]
fn prefers_the_field_that_the_learner_writes() {
    let mut run = sketch_with_task();
    run.step(1, "timer", "Tick").runs(&["advance"]);
    run.change("peers[n2].pace", "Probe", "Stream");
    run.change("commit", "0", "1");

    assert_contains(&run.look_at(""), "commit 0 → 1 [task.rs:12]");
}

#[test]
fn follows_the_learners_field_back_from_a_late_message() {
    let mut run = sketch_with_task();
    run.step(2, "timer", "Tick").send(1, "Commit(1)");
    run.detail("remark", "late");
    let late = run.last("send");
    run.step(2, "timer", "Tick").send(1, "Commit(2)");
    run.deliver().change("commit", "0", "2");
    run.step(1, "timer", "Retry").change("retries", "0", "1");
    run.step(1, "recv", "").set("id", late);
    run.change("commit", "2", "1").change("retries", "1", "0");
    run.runs(&["advance"]);

    let text = run.look_at("");
    assert_contains(&text, "commit 0 → 2");
    assert_omits(&text, "retries 0 → 1");
}

#[test]
fn a_step_of_ours_gives_way_to_a_node_that_the_violation_names() {
    let mut run = sketch_with_task();
    run.step(2, "op", "Write(9)").answer("Stored");
    for _ in 0..3 {
        run.step(1, "op", "Write(5)").answer("Done");
    }
    run.step(1, "op", "Read")
        .runs(&["advance"])
        .answer("Value(5)");

    assert_omits(&run.look_at("S1 returned an old value"), "S2");
    let text = run.look_at("S1 returned an old value, although S2 had a newer one");
    assert_contains(&text, "S2 is asked Write(9); it answers Stored");
    assert_contains(&text, "answers Value(5)");
}

/// The three nodes start first.
const SECOND_STEP: usize = 4;

/// Returns a run in which `advance` runs three times. The closure plays the second of those steps.
fn run_with_second_step(play: fn(&mut Sketch)) -> Sketch {
    let mut run = sketch_with_task();
    run.step(1, "timer", "First").runs(&["advance"]);
    run.change("commit", "0", "1");
    run.step(1, "timer", "Second").runs(&["advance"]);
    play(&mut run);
    run.step(1, "op", "Read").runs(&["advance"]).answer("Done");
    run
}

#[test]
fn the_first_wrong_step_has_other_effects_or_fields_but_not_only_another_order() {
    let fixed = run_with_second_step(|run| _ = run.send(2, "A").send(3, "B")).run("");
    let first_wrong_step = |play| run_with_second_step(play).run("").first_wrong_step(&fixed);

    assert_eq!(
        first_wrong_step(|run| _ = run.send(3, "B").send(2, "A")),
        None
    );
    assert_eq!(
        first_wrong_step(|run| _ = run.send(2, "A")),
        Some(SECOND_STEP)
    );
    let changes_field = |run: &mut Sketch| {
        run.change("commit", "1", "2").send(2, "A").send(3, "B");
    };
    assert_eq!(first_wrong_step(changes_field), Some(SECOND_STEP));
}

#[test]
fn the_list_starts_with_the_first_wrong_step() {
    let sketch = run_with_second_step(|run| _ = run.change("commit", "1", "9"));
    let mut file = sketch.run("").file().clone();
    file.first_wrong_step = Some(SECOND_STEP);

    let file = TraceFile::from_json(&file.to_json()).unwrap();
    let first = &Opening::of(&Run::new(file)).look_at[0];
    assert_eq!(
        (first.number, first.place.as_str()),
        (SECOND_STEP + 1, "task.rs:12")
    );
    assert_contains(&first.text, "commit 1 → 9. Our version differs here.");
}

#[test]
fn names_a_function_if_several_of_its_lines_could_have_made_the_change() {
    let mut run = sketch_with_task();
    run.outline[0].writes.push(("commit".into(), 15));
    run.step(1, "timer", "Tick").runs(&["advance"]);
    run.change("commit", "0", "1");

    assert_contains(&run.look_at(""), "commit 0 → 1 [advance]");
}

#[test]
fn does_not_blame_a_line_that_writes_the_map_around_a_changed_field() {
    let mut run = sketch_with_task();
    run.outline[0].writes.push(("locks".into(), 15));
    run.step(1, "timer", "Tick").runs(&["advance"]);
    run.change("locks[7].token", "1", "2");

    assert_contains(&run.look_at(""), "locks[7].token 1 → 2 [advance]");
}

#[test]
fn prefers_source_lines_in_the_task_and_hides_provided_ones() {
    let look_at = |mut run: Sketch, send_line: &str, response_line: &str| {
        run.step(1, "op", "Read").send(2, "Note");
        run.detail("at", send_line)
            .answer("Done")
            .detail("at", response_line);
        run.look_at("")
    };
    let text = look_at(sketch_with_task(), TASK_LINE, EARLIER_STAGE_LINE);
    assert_contains(&text, "[task.rs:17]");
    let text = look_at(
        sketch_with_task(),
        EARLIER_STAGE_LINE,
        "labs/toy/src/task.rs:5",
    );
    assert_contains(&text, "[task.rs:39]");

    // Without an outline, only the path can show that a line is ours.
    for provided in [
        "labs/toy/src/given/ideal.rs:1",
        "labs/toy/src/task/given.rs:1",
        "solutions/raft/src/task.rs:1",
        "tests/graded/toy/support.rs:1",
    ] {
        let look_at = |send_line| look_at(Sketch::with_fields("Node"), send_line, provided);
        assert_contains(&look_at(EARLIER_STAGE_LINE), "[task.rs:39]");
        assert_contains(&look_at(provided), "[on_op]");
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

#[test]
fn a_step_opens_at_the_line_that_changed_a_field() {
    let mut run = sketch_with_task();
    run.step(1, "timer", "Tick")
        .runs(&["is_safe", "advance"])
        .change("commit", "0", "1");
    let location = run.run("").own_location(4);
    assert_eq!(location.as_deref(), Some("labs/toy/src/task.rs:12"));
}
