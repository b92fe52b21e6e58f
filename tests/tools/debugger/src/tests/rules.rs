//! Tests for the rules in `look`. Each test sketches a failed run, and checks that "Look at" has
//! the step that explains it, even if other steps are closer to the violation.

use super::sketch::{Sketch, assert_contains, assert_omits};
use crate::{Opening, Run, Selection, Story};
use serde_json::json;

/// Returns the "Look at" text for a stale read. S1 acknowledges a write, and `between` adds the
/// steps under test. S2 then does some unrelated work, and answers a read without that write.
fn stale_read(fields: &str, between: impl FnOnce(&mut Sketch)) -> String {
    let mut run = Sketch::with_fields(fields);
    run.step(1, "op", "Write(700)").answer("Done");
    between(&mut run);
    for _ in 0..4 {
        run.step(2, "timer", "Tick").change("ticks", "1", "2");
    }
    run.step(2, "op", "Read").answer("Value(0)");
    run.look_at("")
}

#[test]
fn shows_the_vote_that_elected_the_stale_leader() {
    let text = stale_read("Node { role: Candidate }", |run| {
        run.step(2, "timer", "Election").send(3, "Elect");
        run.deliver().send(2, "Vote");
        run.deliver().change("role", "Candidate", "Leader");
    });
    assert_contains(&text, "S3 gets Elect from S2");
}

#[test]
fn shows_a_state_transfer_that_was_not_installed() {
    for (applied, is_shown) in [(3, true), (6, false)] {
        let text = stale_read("Server(Node { store: Store { applied: 6 } })", |run| {
            let state = format!("State(Store {{ applied: {applied} }})");
            run.step(1, "timer", "Tick").send(3, &state);
            run.deliver().change("has_state", "false", "true");
        });
        let keeps = text.contains("keeps store = Store{applied: 6}");
        assert_eq!(keeps, is_shown, "{text}");
    }
}

#[test]
fn shows_the_shutdown_of_a_node_that_holds_the_requested_key() {
    for (key, is_shown) in [(5, true), (6, false)] {
        let mut run = Sketch::with_fields("Node { shards: {5: Shard { sum: 3 }} }");
        run.step(3, "crash", "");
        run.facts = json!({"retirements": [{"time": run.now, "node": 3}]});
        run.step(1, "op", &format!("Get {{ key: {key} }}"));
        run.step(1, "timer", "Tick");

        let text = run.look_at("");
        let holds = text.contains("S3 is switched off. It had shards[5] = Shard{sum: 3}");
        assert_eq!(holds, is_shown, "{text}");
    }
}

#[test]
fn blames_no_step_if_the_trace_ends_before_the_failure() {
    let text = stale_read("Node { role: Candidate }", |run| {
        run.facts = json!({"is_cut": true});
    });
    assert_eq!(text.trim(), "");
}

#[test]
fn omits_steps_for_unrelated_keys() {
    let mut run = Sketch::with_fields("Node { sum: 0 }");
    for key in [5, 6] {
        run.step(2, "timer", "Tick")
            .send(1, &format!("Put {{ key: {key} }}"));
        run.deliver().change(&format!("values[{key}]"), "0", "700");
    }
    run.step(1, "op", "Get { key: 5 }").answer("Value(700)");

    assert_contains(&run.look_at(""), "values[5] 0 → 700");
    assert_omits(&run.look_at(""), "key: 6");
}

#[test]
fn follows_a_key_that_the_violation_names_in_plain_words() {
    let mut run = Sketch::with_fields("Node { copies: {} }");
    run.step(1, "timer", "Fill")
        .change("copies[price]", "None", "v0");
    run.step(1, "timer", "Poll")
        .change("copies[price]", "v0", "None");
    run.step(2, "timer", "Price")
        .change("copies[row]", "None", "v1");
    run.now += 1;

    let text = run.look_at("the copy of price is missing");
    assert_contains(&text, "copies[price] v0 → None");
    assert_omits(&text, "copies[row]");
}

#[test]
fn shows_the_calls_of_the_task_that_removed_the_missing_id() {
    let mut run = Sketch::default();
    run.step(3, "up", "")
        .detail("splices", json!([[0, 0, "{}"]]));
    run.step(1, "timer", "");
    for call in ["get", "void", "get"] {
        run.send(3, &format!("{call} plan/hall (in the background)"));
        run.deliver().send(1, "ok").deliver();
    }
    for order in ["ann-1", "bob-1"] {
        run.send(3, &format!("swap plan/hall: {order} (in the background)"));
        run.deliver()
            .change("seat", order, "null")
            .send(1, "swapped");
        run.deliver().detail("chosen", true);
    }

    let message = "ann-1 has no seat in hall";
    let story = Story::of(&run.run(message), None, &Selection::default());
    let text = run.look_at(message);
    assert_contains(&text, "void plan/hall → ok; get plan/hall → ok; swap");
    assert_contains(&text, "ann-1 → swapped");
    assert_contains(&story.text(), "seat: ann-1 → null");
}

#[test]
fn picks_the_named_step_among_simultaneous_ones() {
    let mut run = Sketch::with_fields("Node { sum: 0 }");
    for message in ["Ping", "Unlock", "Pong"] {
        run.now = 3_000;
        run.step(2, "timer", "Tick").send(3, message);
    }
    run.step(1, "op", "Write(700)").answer("Done");
    run.step(1, "op", "Read").answer("Value(0)");

    for node in ["S2", "n2"] {
        let text = run.look_at(&format!("it is gone (Unlock sent by {node} at 4.000 ms)"));
        assert_contains(&text, "sends Unlock to S3");
        assert_omits(&text, "sends P");
    }
    assert_omits(&run.look_at("Unlock sent by S3 at 4.000 ms"), "Unlock");
}

#[test]
fn a_lock_that_is_undone_more_often_than_clients_ask_is_a_livelock() {
    let look_at = |calls_per_round| {
        let mut run = Sketch::with_fields("Node { lock: None }");
        run.step(1, "op", "Pay(4000)");
        for _ in 0..30 {
            run.step(1, "timer", "Try").send(3, "Lock(4000)");
            run.deliver().change("lock", "None", "Some(4000)");
            run.step(2, "timer", "Try").send(3, "Unlock");
            run.deliver().change("lock", "Some(4000)", "None");
            for _ in 0..calls_per_round {
                run.step(2, "op", "Pay(4000)");
            }
        }
        run.now += 1;
        run.look_at("Pay(4000) has no answer")
    };

    let text = look_at(0);
    assert_contains(&text, "sends Lock(4000) to S3");
    assert_contains(&text, "sends Unlock to S3");
    assert_contains(&text, "is undone at least 16 times");
    assert_omits(&look_at(1), "is undone");
}

#[test]
fn shows_the_stopped_timer_for_the_requested_key() {
    let mut run = Sketch::with_fields("Node { sum: 0 }");
    run.step(1, "op", "Get { key: 5 }");
    for timer in ["Retry { key: 5 }", "Retry { key: 6 }"] {
        run.step(1, "timer", timer).effect("set", timer);
        run.step(1, "timer", timer).change("sum", "0", "1");
    }

    assert_contains(
        &run.look_at(""),
        "5} fires; sum 0 → 1. It has no timer left",
    );
}

#[test]
fn ignores_what_a_provided_node_loses_in_a_restart() {
    for (location, is_shown) in [("src/desk.rs:1", true), ("src/given/desk.rs:1", false)] {
        let text = stale_read("Node { holds: 1 }", |run| {
            run.step(3, "timer", "Tick")
                .send(1, "Ping")
                .detail("at", location);
            run.step(3, "crash", "");
            run.step(3, "up", "").change("holds", "1", "0");
        });
        assert_eq!(text.contains("S3 restarts"), is_shown, "{text}");
    }
}

#[test]
fn the_default_replay_folds_repeated_restarts_and_shows_a_cancelled_timer() {
    let mut run = Sketch::with_fields("Node { sum: 0 }");
    run.step(2, "timer", "Tick").effect("unset", "Retry");
    for _ in 0..20 {
        run.step(1, "crash", "").step(1, "up", "");
    }
    run.step(1, "op", "Read").answer("0");

    let text = Story::of(&run.run(""), None, &Selection::default()).text();
    assert_contains(&text, "it sends nothing, and sets no timer");
    assert_contains(&text, "cancels the timer Retry");
    assert_eq!(text.matches("ms  S1 restarts").count(), 2, "{text}");
}

#[test]
fn shows_an_overtaken_message_only_if_it_takes_something_back() {
    for (was, now, is_shown) in [("2", "1", true), ("2", "3", false)] {
        let text = stale_read("Node { end: 0 }", |run| {
            let old = run.step(1, "timer", "Tick").send(3, "Old").last("send");
            run.step(1, "timer", "Tick").send(3, "New");
            run.deliver().change("end", "0", "2");
            run.step(3, "recv", "")
                .set("id", old)
                .change("end", was, now);
        });
        assert_eq!(text.contains("S3 gets Old"), is_shown, "{text}");
    }
}

#[test]
fn a_script_that_loses_several_messages_has_none_of_them_blamed() {
    let look_at = |messages: &[&str]| {
        let mut run = Sketch::with_fields("Node { sum: 0 }");
        for message in messages {
            run.step(3, "timer", "Tick").send(1, message).lose();
        }
        for _ in 0..4 {
            run.step(2, "timer", "Tick").change("ticks", "1", "2");
        }
        run.step(2, "op", "Read").answer("Value(0)");
        run.look_at("")
    };
    assert_contains(&look_at(&["Ping"]), "is lost");
    assert_omits(&look_at(&["Ping", "Vote"]), "is lost");
}

#[test]
fn of_several_changed_fields_the_one_that_the_invariant_reads_is_shown() {
    let mut run = Sketch::with_fields("Node { term: 0 }");
    run.step(2, "timer", "Election").send(1, "Elect");
    run.deliver()
        .set("s", json!({"current_term": 1, "voted_for": 2}))
        .change("term", "t0", "t1")
        .change("vote", "None", "Some(n2)");
    run.step(1, "timer", "Tick").change("commit", "0", "3");
    run.step(1, "crash", "");
    run.step(1, "up", "")
        .change("commit", "3", "0")
        .change("vote", "Some(n2)", "None");

    let text = run.look_at("S1 voted for S2 in term 1, but it has forgotten that vote");
    assert_contains(&text, "vote None → S2");
    assert_contains(&text, "it has lost vote = S2");
    assert_omits(&run.look_at("S1 is wrong"), "vote");
}

#[test]
fn a_read_that_joins_an_older_fetch_is_shown() {
    let mut run = Sketch::with_fields("Node { sum: 0 }");
    run.step(2, "timer", "Refresh").send(1, "Fetch");
    run.deliver().send(2, "Value(0)");
    run.step(1, "op", "Write(700)").answer("Done");
    run.step(2, "op", "Read");
    run.deliver().answer("Value(0)");

    assert_contains(&run.look_at(""), "S2 is asked Read");
}

#[test]
fn the_ignored_message_with_a_missing_value_is_shown() {
    let mut run = Sketch::with_fields("Node { values: [] }");
    run.step(1, "timer", "Add").change("values", "[]", "[700]");
    run.send(2, "Gossip([700])").deliver();
    run.step(2, "op", "Read").answer("Values([])");

    let text = run.look_at("700 is missing");
    assert_contains(&text, "values [] → [700]");
    assert_contains(&text, "S2 gets Gossip([700]) from S1; it does nothing");
}

#[test]
fn an_exceeded_budget_shows_the_most_frequent_message() {
    let mut run = Sketch::with_fields("Node { sum: 0 }");
    for _ in 0..9 {
        run.step(1, "timer", "Tick").send(2, "Ping").deliver();
    }
    let mut file = run.run("too many messages").file().clone();
    file.trace.violation.as_mut().unwrap().is_about_load = true;

    let text = Opening::of(&Run::new(file)).look_at_text();
    assert_contains(&text, "Of 9 such messages, 9 change no state");
}
