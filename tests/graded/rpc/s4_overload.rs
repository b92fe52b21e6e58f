//! Stage 4: deadlines, backoff, jitter and a retry budget.

use crate::support::load;
use crate::support::*;
use dist_rpc::{Config, Ret};
use node::Addr;
use sim::{Faults, grade, ms};
use std::time::Duration;

#[test]
fn a_call_ends_at_its_deadline() {
    grade(COMPLETION, |t| {
        play(t, &one_client(Config { deadline: ms(450), ..config() }), |w| {
            w.cut_link(SERVER, A);
            let first = add(w, A, 1);
            w.run_for(ms(30));
            let second = add(w, A, 10);
            w.run_for(ms(419));
            for (call, until_next) in [(first, ms(28)), (second, ms(0))] {
                let text = "the deadline is 450 ms; the answer 449 ms after the call";
                w.expect_eq(w.answer(call).copied(), None, text);
                w.run_for(ms(2));
                let text = "the deadline is 450 ms; the answer 451 ms after the call";
                w.expect_eq(w.answer(call).copied(), Some(Ret::Unknown), text);
                w.run_for(until_next);
            }
            let sent = requests(w, A);
            w.heal();
            w.run_for(ms(500));
            let text = "the client is still retrying a call after its deadline";
            w.expect_of(RETRY_BUDGET, requests(w, A) == sent, text);
            // A call that was already answered must not be answered again at its deadline.
            completes(w, A, 100);
            w.run_for(ms(500));
        });
        play(t, &one_client(Config { deadline: ms(0), ..config() }), |w| {
            w.cut_link(SERVER, A);
            let call = add(w, A, 1);
            w.run_for(ms(1));
            let (answer, sent) = (w.answer(call).copied(), requests(w, A));
            // A client that has sent nothing knows that the call has failed.
            let has_ended =
                answer == Some(Ret::Unknown) || (answer, sent) == (Some(Ret::Failed), 0);
            let text =
                format!("the deadline is 0 ms; the answer 1 ms after the call is {answer:?}");
            w.expect(has_ended, text);
            w.run_for(ms(500));
            let text = "the client is still retrying a call after its deadline";
            w.expect_of(RETRY_BUDGET, requests(w, A) == sent, text);
        });
    });
}

/// Drops the first `count` attempts of a call, and checks the time from each attempt to the next.
#[track_caller]
fn expect_backoff(w: &mut World, count: usize, max_backoff: Duration) {
    w.drop_next(A, SERVER, count);
    let call = add(w, A, 1);
    let mut backoff = ms(100);
    for attempt in 1..=count {
        let (since, sent) = (w.now(), requests(w, A));
        let retried = w.run_until(backoff * 2, |w| requests(w, A) > sent);
        let wanted =
            format!("after attempt {attempt}, it must wait {backoff:?} to {:?}", backoff * 2);
        w.expect(retried, format!("the client didn't retry in time: {wanted}"));
        let waited = w.now() - since;
        w.expect(waited >= backoff, format!("the client retried after {waited:?}: {wanted}"));
        backoff = max_backoff.min(backoff * 2);
    }
    succeeds(w, call);
}

#[test]
fn the_backoff_doubles() {
    grade(RETRY_BUDGET, |t| {
        play(t, &one_client(Config { max_backoff: ms(60_000), ..config() }), |w| {
            expect_backoff(w, 4, ms(60_000));
            // The next call's backoff starts over from the timeout.
            expect_backoff(w, 1, ms(60_000));
        });
    });
}

#[test]
fn the_backoff_stops_growing_at_its_limit() {
    grade(RETRY_BUDGET, |t| {
        // Enough attempts to overflow a power of two.
        play(t, &one_client(Config { max_backoff: ms(700), ..config() }), |w| {
            expect_backoff(w, 70, ms(700));
        });
    });
}

#[test]
fn clients_that_fail_together_do_not_retry_together() {
    grade(RETRY_BUDGET, |t| {
        let clients = || (1..=load::CLIENTS).map(Addr);
        let config = Config { max_backoff: ms(400), ..config() };
        let run = load::run(&config, clients().map(|c| (ms(0), c)), ms(0)..ms(9_000), ms(4_000));
        for (attempt, backoff) in [(1, ms(100)), (2, ms(200)), (3, ms(400)), (4, ms(400))] {
            let wait = |client| {
                let sent = run.requests.iter().filter(|(_, by)| *by == client);
                let times: Vec<Duration> = sent.map(|(at, _)| *at).collect();
                Some(*times.get(attempt)? - times[attempt - 1])
            };
            let waits: Vec<Duration> = clients().filter_map(wait).collect();
            t.check_eq(waits.len(), 50, format!("clients that retried after attempt {attempt}"));
            let range = backoff..=backoff * 2;
            if let Some(wait) = waits.iter().find(|wait| !range.contains(wait)) {
                let text =
                    format!("after attempt {attempt}, a client waited {wait:?}, not {range:?}");
                t.check(false, text);
            }
            let near = |from: &Duration| {
                waits.iter().filter(|wait| (*from..*from + backoff / 10).contains(wait)).count()
            };
            let most = waits.iter().map(near).max().unwrap_or(0);
            let text = format!(
                "after attempt {attempt}, {most} of 50 clients waited the same time, to within \
                 {:?}. Pick each wait at random from {range:?}",
                backoff / 10
            );
            t.check(most <= 20, text);
        }
    });
}

/// Configures a budget of 3 retries and a deadline of 2 s.
fn small_budget() -> Config {
    Config { retry_budget: 3, deadline: ms(2_000), ..config() }
}

/// Makes one call whose requests are all lost, and returns how often the client retried it.
#[track_caller]
fn retries_of_a_lost_call(w: &mut World) -> usize {
    let before = requests(w, A);
    w.cut_link(A, SERVER);
    let call = add(w, A, 1_000);
    w.run_for(ms(1_000));
    is_given_up(w, call, "its deadline");
    w.heal();
    (requests(w, A) - before).saturating_sub(1)
}

#[test]
fn retries_stop_when_the_budget_is_empty() {
    grade(RETRY_BUDGET, |t| {
        play(t, &one_client(small_budget()), |w| {
            let retries = retries_of_a_lost_call(w);
            w.expect_eq(retries, 3, "`retry_budget` is 3; retries of a call that gets no reply");
            let retries = retries_of_a_lost_call(w);
            w.expect_eq(retries, 0, "all calls share one budget, which is empty; retries");
            completes(w, A, 1);
        });
    });
}

#[test]
fn ten_calls_earn_one_retry() {
    grade(RETRY_BUDGET, |t| {
        play(t, &one_client(small_budget()), |w| {
            retries_of_a_lost_call(w);
            for (calls, wanted, why) in [
                (19, 2, "the budget was empty, and this is the 20th call since then"),
                (8, 0, "the budget was empty, and this is the 9th call since then"),
                (0, 1, "the budget was empty, and this is the 10th call since then"),
                (100, 3, "the budget never holds more than `retry_budget`, which is 3"),
            ] {
                for _ in 0..calls {
                    completes(w, A, 1);
                }
                let retries = retries_of_a_lost_call(w);
                w.expect_eq(retries, wanted, format!("{why}; retries"));
            }
        });
    });
}

#[test]
fn a_call_that_cannot_be_retried_keeps_waiting() {
    grade(COMPLETION, |t| {
        play(t, &one_client(Config { retry_budget: 0, ..small_budget() }), |w| {
            w.delay(SERVER, A, ms(1_500));
            completes(w, A, 1);
            let text = "`retry_budget` is 0, but the client retried";
            w.expect_of(RETRY_BUDGET, requests(w, A) == 1, text);
        });
    });
}

fn production() -> Config {
    Config {
        max_attempts: 10,
        deadline: ms(1_000),
        max_backoff: ms(1_000),
        retry_budget: 5,
        ..config()
    }
}

#[test]
fn random_runs_with_all_limits() {
    grade(COMPLETION, |t| {
        let faults =
            Faults { drop: 0.2, duplicate: 0.1, late: 0.1, crash: 0.02, ..Faults::network() };
        let scene = with_callers(two_clients(production())).with_faults(faults);
        t.swarm(&scene.lasting(ms(2_000), ms(5_000)), ExactlyOnce::default());
    });
}

#[test]
fn the_server_recovers() {
    grade(RETRY_BUDGET, |t| {
        // Each client makes a call every 100 ms: half of what the server can handle.
        let calls = (0..6_000).map(|n| (ms(2) * n, Addr(1 + n % load::CLIENTS)));
        let frozen = ms(2_000)..ms(4_000);
        let run = load::run(&production(), calls, frozen.clone(), ms(13_000));
        t.remark(run.chart(12, &frozen));
        t.check_eq(
            run.percent_succeeded(ms(0)..ms(1_000)),
            100,
            "percentage of calls that succeed before the outage",
        );
        let ok = run.percent_succeeded(ms(9_000)..ms(12_000));
        let text = format!(
            "the server came back at second 4, but from second 9 on, only {ok}% of the calls \
             succeed because retries keep its queue full"
        );
        t.check(ok == 100, text);
    });
}
