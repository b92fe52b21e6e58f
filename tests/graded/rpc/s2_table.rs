//! Stage 2: several calls in flight, a network that duplicates and reorders, and a table that stays
//! small.

use crate::support::*;
use dist_rpc::Config;
use sim::{Faults, grade, ms};
use std::time::Duration;

#[test]
fn three_calls_are_in_flight_at_the_same_time() {
    grade(COMPLETION, |t| {
        play(t, &one_client(config()), |w| {
            let calls = [1, 10, 100].map(|amount| add(w, A, amount));
            w.expect_eq(requests(w, A), 3, "each call should be sent right away; requests sent");
            for call in calls {
                succeeds(w, call);
            }
            w.run_for(ms(500));
            let sent = requests(w, A) + replies(w, A);
            let text =
                format!("nothing was lost, so 3 calls need 6 messages, but {sent} were sent");
            w.expect_of(RETRY_BUDGET, sent == 6, text);
        });
    });
}

#[test]
fn replies_arrive_in_reverse_order() {
    grade(REPLY_FIDELITY, |t| {
        play(t, &one_client(config()), |w| {
            w.hold(SERVER, A);
            let calls = [1, 10, 100].map(|amount| add(w, A, amount));
            w.run_for(ms(10));
            w.expect_eq(replies(w, A), 3, "the server received three requests; replies sent");
            for index in (0..3).rev() {
                w.deliver(SERVER, A, nth(index));
                let text = "a reply has arrived, but its caller has no answer";
                w.expect_of(COMPLETION, w.answer(calls[index]).is_some(), text);
                w.run_for(ms(5));
            }
        });
    });
}

#[test]
fn a_duplicate_reply_doesnt_answer_the_next_call() {
    grade(REPLY_FIDELITY, |t| {
        play(t, &one_client(config()), |w| {
            w.duplicate_next(SERVER, A, ms(30));
            completes(w, A, 1);
            w.drop_next(A, SERVER, 1);
            completes(w, A, 10);
        });
    });
}

#[test]
fn each_call_has_its_own_timeout() {
    grade(COMPLETION, |t| {
        play(t, &one_client(config()), |w| {
            w.drop_next(A, SERVER, 1);
            let lost = add(w, A, 1);
            for _ in 0..4 {
                w.run_for(ms(40));
                let other = add(w, A, 10);
                w.run_for(ms(15));
                let text = "the request for `add 1` was lost, and that held up a later call";
                w.expect(w.answer(other).is_some(), text);
            }
            let text = "the request for `add 1` was lost 220 ms ago, and the call still has no \
                        answer. Do later calls restart or cancel its timer?";
            w.expect(w.answer(lost).is_some(), text);

            let before = requests(w, A);
            w.drop_next(A, SERVER, 2);
            let older = add(w, A, 100);
            w.run_for(ms(90));
            let younger = add(w, A, 1_000);
            w.run_for(ms(99));
            let text = "`add 1000` was retried before it had waited for 100 ms";
            w.expect_of(RETRY_BUDGET, requests(w, A) - before <= 3, text);
            succeeds(w, older);
            succeeds(w, younger);
        });
    });
}

#[test]
fn two_clients_ids_dont_get_mixed_up() {
    grade(REPLY_FIDELITY, |t| {
        play(t, &two_clients(config()), |w| {
            for (client, amount) in [(A, 1), (B, 10), (B, 10), (B, 10), (A, 1)] {
                completes(w, client, amount);
            }
        });
    });
}

#[test]
fn a_retry_receives_the_original_total() {
    grade(REPLY_FIDELITY, |t| {
        play(t, &two_clients(config()), |w| {
            w.drop_next(SERVER, A, 1);
            let call = add(w, A, 1);
            w.run_for(ms(30));
            completes(w, B, 10);
            succeeds(w, call);
        });
    });
}

#[test]
fn an_overtaken_request_is_executed() {
    grade(COMPLETION, |t| {
        play(t, &one_client(config()), |w| {
            w.hold(A, SERVER);
            let calls = [1, 10].map(|amount| add(w, A, amount));
            w.run_for(ms(20));
            w.deliver(A, SERVER, nth(1));
            w.run_for(ms(20));
            w.release_all();
            w.run_for(ms(400));
            let text = "`add 10` overtook `add 1`, and `add 1` never got an answer. A request \
                        with a smaller ID isn't always a duplicate";
            w.expect(w.answer(calls[0]).is_some(), text);
            for call in calls {
                succeeds(w, call);
            }
        });
    });
}

#[test]
fn two_copies_of_a_request_arrive_together() {
    grade(AT_MOST_ONCE, |t| {
        play(t, &one_client(config()), |w| {
            w.duplicate_next(A, SERVER, ms(1));
            completes(w, A, 1);
            w.run_for(ms(20));
        });
    });
}

/// The reply to one call is lost, and `others` later calls finish before the client retries.
fn retry_after_others(w: &mut World, others: usize, timeout: Duration) {
    w.drop_next(SERVER, A, 1);
    let call = add(w, A, 1_000);
    for _ in 0..others {
        w.run_for(ms(10));
        completes(w, A, 1);
    }
    w.run_until(timeout * 2, |w| w.answer(call).is_some());
    succeeds(w, call);
}

#[test]
fn an_answer_is_kept_while_its_call_waits() {
    grade(AT_MOST_ONCE, |t| {
        play(t, &one_client(config()), |w| retry_after_others(w, 4, ms(100)));
    });
}

#[test]
fn an_answer_is_kept_for_300_calls_and_two_days() {
    grade(AT_MOST_ONCE, |t| {
        let timeout = Duration::from_secs(2 * 24 * 3_600);
        let patient = Config { timeout, max_backoff: timeout, ..config() };
        play(t, &one_client(patient), |w| retry_after_others(w, 300, timeout));
    });
}

#[test]
fn a_late_copy_of_a_finished_call_is_not_executed() {
    grade(AT_MOST_ONCE, |t| {
        play(t, &one_client(config()), |w| {
            // The older duplicate arrives first, and must not cause the server to accept the newer
            // one.
            for (amount, late) in [(1, 70), (10, 80), (100, 30 * 24 * 3_600_000)] {
                w.duplicate_next(A, SERVER, ms(late));
                completes(w, A, amount);
                w.run_for(ms(10));
            }
            completes(w, A, 1_000);
            w.run_for(Duration::from_secs(31 * 24 * 3_600));
            completes(w, A, 1_000);
        });
    });
}

/// Measures the server, the client, a request and a reply through their `Hash`, after 10 calls and
/// again 300 calls later, with no calls waiting. Each may grow by at most 100 bytes.
#[test]
fn finished_calls_are_forgotten() {
    grade(BOUNDED_TABLE, |t| {
        play(t, &measured(one_client(config())), |w| {
            let pairs = |w: &mut World, count| {
                for pair in 0..count {
                    match pair % 5 {
                        0 => w.drop_next(A, SERVER, 1),
                        1 => w.drop_next(SERVER, A, 1),
                        _ => {}
                    }
                    for call in [add(w, A, 1), add(w, A, 1)] {
                        succeeds(w, call);
                    }
                }
            };
            pairs(w, 5);
            let before = sizes(w);
            pairs(w, 150);
            expect_no_growth(w, before);
        });
    });
}

/// Each of the first five messages is delivered, lost, or delayed until all calls have finished:
/// 243 runs.
#[test]
fn every_combination_of_faults_in_the_first_five_messages() {
    grade(AT_MOST_ONCE, |t| {
        for run in 0..3u32.pow(5) {
            play(t, &one_client(config()), |w| {
                w.hold_all();
                let calls = [1, 10].map(|amount| add(w, A, amount));
                let mut delayed = Vec::new();
                for message in 0..5 {
                    deal(w, &mut delayed, run / 3u32.pow(message) % 3);
                }
                let last = add(w, A, 100);
                for _ in 0..20 {
                    deal(w, &mut delayed, DELIVER);
                }
                w.release_all();
                for call in calls.into_iter().chain([last]) {
                    succeeds(w, call);
                }
                w.run_for(ms(10));
            });
        }
    });
}

const DELIVER: u32 = 0;
const LOSE: u32 = 1;

/// Delivers, drops or delays one message, depending on `fate`. It picks the oldest request that
/// isn't already delayed, or the oldest such reply if there's no request. `delayed` lists the
/// sender of each delayed message.
fn deal(w: &mut World, delayed: &mut Vec<node::Addr>, fate: u32) {
    let next = |w: &World| {
        let link = |(from, to)| {
            let skipped = delayed.iter().filter(|sender| **sender == from).count();
            let waiting = w.waiting().iter().filter(|(sender, ..)| *sender == from).count();
            (waiting > skipped).then_some((from, to, skipped))
        };
        [(A, SERVER), (SERVER, A)].into_iter().find_map(link)
    };
    w.run_for(ms(5));
    w.run_until(ms(200), |w| next(w).is_some());
    match (next(w), fate) {
        (Some((from, to, index)), DELIVER) => w.deliver(from, to, nth(index)),
        (Some((from, to, index)), LOSE) => w.lose(from, to, nth(index)),
        (Some((from, ..)), _) => delayed.push(from),
        (None, _) => {}
    }
}

#[test]
fn random_runs_on_a_bad_network() {
    grade(AT_MOST_ONCE, |t| {
        let faults = Faults { drop: 0.1, duplicate: 0.1, late: 0.1, ..Faults::network() };
        let scene = with_callers(two_clients(config())).with_faults(faults);
        t.swarm(&scene, (ExactlyOnce::default(), NeverGivesUp));
    });
}
