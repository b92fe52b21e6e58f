//! Tests that the debugger only says what the trace proves. Most of these runs tempt it to say
//! something false, such as calling a message lost when a copy of it arrived.

use super::sketch::{Sketch, assert_contains, assert_omits};
use serde_json::json;

/// Starts a run of three nodes that each have a `count` field.
fn counter_nodes() -> Sketch {
    Sketch::with_fields("Node { count: 0 }")
}

#[test]
fn a_later_message_of_the_same_kind_may_be_a_resend() {
    for (later, fate) in [
        ("Ping", "lost, and not sent again."),
        ("Append([1])", "lost, and no resend arrives."),
        ("Append([1, 2])", "lost."),
    ] {
        let mut run = counter_nodes();
        run.seed = Some(1);
        run.step(1, "op", "Add").change("count", "0", "1");
        run.send(2, "Append([1])").lose();
        run.send(3, "Append([1])").lose();
        run.step(1, "timer", "Tick").send(2, later).lose();

        assert_contains(&run.look_at(""), &format!("Its Append is {fate}"));
    }
}

#[test]
fn a_message_whose_copy_arrives_is_reported_as_old_instead_of_lost() {
    let mut run = counter_nodes();
    let original = run.step(1, "op", "Add").send(2, "Add").lose().last("send");
    let copy = run.effect("dup", "").set("of", original).last("dup");
    run.now += 116_625;
    run.step(2, "recv", "")
        .set("id", copy)
        .change("count", "0", "1");

    assert_contains(&run.look_at(""), "sends Add to S2 [");
    assert_contains(&run.look_at(""), "118 ms old");
}

#[test]
fn no_printed_line_is_left_out_of_a_long_step() {
    let mut run = counter_nodes();
    run.step(1, "op", "Add");
    for number in 0..40 {
        run.effect("print", &format!("field_{number},"));
    }

    for number in 0..40 {
        assert_contains(&run.replay(), &format!("prints: field_{number},"));
    }
}

#[test]
fn names_the_crash_that_lost_a_message_in_flight() {
    let mut run = counter_nodes();
    run.step(1, "timer", "Tick").send(2, "Ping");
    run.step(2, "crash", "")
        .lose()
        .detail("remark", "it is down");

    assert_contains(&run.replay(), "S2 (lost after #5: it is down)");
}

#[test]
fn a_call_that_arrives_at_the_end_of_a_pause_waits_in_that_pause() {
    let mut run = counter_nodes();
    run.step(1, "pause", "").step(1, "resume", "");
    let id = run.step(1, "op", "Read").last("op");
    run.facts = json!({"held_calls": [{"time": run.now, "node": 1, "id": id, "label": "Read"}]});

    assert_contains(&run.replay(), "S1 is paused\n          at 6.000 ms, Read");
}

#[test]
fn does_not_call_a_handler_idle_while_its_effects_may_be_pending() {
    let mut run = counter_nodes();
    // This write's sync never finishes, so the next handler's effects could still be pending.
    run.step(1, "timer", "Save")
        .effect("write", "")
        .detail("name", "log");
    run.step(1, "op", "Add").change("count", "0", "1");
    run.step(1, "timer", "Tick");
    assert_contains(&run.look_at(""), "Add; count 0 → 1");
    assert_omits(&run.look_at(""), "nothing");

    run.step(1, "crash", "").effect("loss", "prevents a write");
    run.step(1, "up", "").change("count", "1", "0");
    assert_contains(&run.look_at(""), "No write begins before the crash");
    assert_omits(&run.look_at(""), "writes nothing");
}

#[test]
fn a_truncation_among_the_lost_writes_is_named() {
    let mut run = counter_nodes();
    // The truncation is part of S3's start, which is step 3.
    run.effect("write", "").detail("name", "log");
    run.facts = json!({"truncations": [{"event": {"time": run.now, "node": 3}}]});
    run.step(3, "op", "Add")
        .effect("write", "")
        .detail("name", "log");
    run.step(3, "crash", "")
        .effect("loss", "loses 2 writes")
        .detail("name", "log");

    assert_contains(&run.replay(), "2 writes (the truncation in #3 counts");
}

#[test]
fn a_restart_shows_the_change_to_a_lost_value() {
    let mut run = Sketch::with_fields("Node { trips: {7: Booked} }");
    run.step(1, "crash", "");
    run.step(1, "up", "")
        .change("trips[7].phase", "Booked", "Open");
    run.step(1, "op", "Get { trip: 7 }").answer("Open");

    assert_contains(
        &run.look_at(""),
        "S1 restarts; trips[7].phase Booked → Open",
    );
}

#[test]
fn canceling_a_timer_is_not_reported_as_doing_nothing() {
    let mut run = counter_nodes();
    run.step(1, "op", "Stop").effect("unset", "Retry");
    assert_contains(&run.look_at(""), "Stop; it changes only timers");
}

#[test]
fn a_truncation_during_boot_is_not_reported_as_a_lost_write() {
    let mut run = counter_nodes();
    run.effect("write", "").detail("name", "log");
    run.facts = json!({"truncations": [{"event": {"time": run.now, "node": 3}}]});
    run.step(3, "crash", "");
    run.facts["damages"] = json!([{"time": run.now, "node": 3, "file": "log", "lost_writes": 1}]);
    run.step(3, "up", "").change("count", "1", "0");

    assert_contains(&run.look_at(""), "S3 restarts; count 1 → 0 [boot]");
}

#[test]
fn lists_every_step_despite_long_values_and_a_long_violation() {
    let mut run = counter_nodes();
    let message = format!("Put {{ text: {:?}, key: 7 }}", "a; b. ".repeat(40));
    run.step(1, "op", &message);
    for node in [2, 3, 1] {
        run.send(node, &message).deliver();
        run.change("count", "Count(0)", "Count(1)");
    }

    let violation = "S1 at 4.000 ms, S2 at 5.000 ms, S3 at 6.000 ms, S1 at 7.000 ms. ";
    let text = run.look_at(&violation.repeat(9));
    assert_eq!(text.matches("count 0 → 1").count(), 3, "{text}");
    assert_contains(&text, "S1 is asked Put{…, key: 7}");
}

/// With a pass over the trace for each send, this would run for hours.
#[test]
fn a_handler_that_sends_in_a_loop_is_located() {
    let mut run = Sketch::with_fields("Node { count: 0 }");
    run.step(1, "op", "Add");
    for _ in 0..100_000 {
        run.send(2, "Add").detail("at", "labs/toy/src/task.rs:17");
    }
    assert_contains(&run.look_at(""), "[task.rs:17]");
}
