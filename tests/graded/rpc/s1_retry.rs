//! Stage 1: one client, one call at a time, and a network that loses messages.

use crate::support::*;
use dist_rpc::Ret;
use sim::{grade, ms};

#[test]
fn each_call_is_sent_once_if_nothing_is_lost() {
    grade(RETRY_BUDGET, |t| {
        play(t, &one_client(config()), |w| {
            for _ in 0..2 {
                completes(w, A, 1);
                w.run_for(ms(8));
            }
            w.run_for(ms(500));
            let text = "nothing was lost, so two calls need two requests";
            w.expect_eq(requests(w, A), 2, text);
            w.expect_eq(replies(w, A), 2, "two requests need two replies");
        });
    });
}

#[test]
fn a_lost_request_is_sent_again() {
    grade(COMPLETION, |t| {
        play(t, &one_client(config()), |w| {
            w.drop_next(A, SERVER, 3);
            let call = add(w, A, 1);
            w.run_for(ms(99));
            let text = "the client retried before its timeout of 100 ms; requests";
            w.expect_of(RETRY_BUDGET, requests(w, A) <= 1, format!("{text}: {}", requests(w, A)));
            w.run_for(ms(102));
            let text = "the request was lost 200 ms ago, but the client hasn't sent it again";
            w.expect(requests(w, A) >= 2, text);
            succeeds(w, call);
        });
    });
}

/// This is the first replay that a learner sees. It has no checker, so it runs past the second
/// execution until the caller gets the wrong total. Slow messages keep the arrows apart.
#[test]
fn a_lost_reply_does_not_count_twice() {
    grade(AT_MOST_ONCE, |t| {
        play_with(t, &one_client(config()), (), |w| {
            w.delay(A, SERVER, ms(30));
            w.delay(SERVER, A, ms(30));
            for wanted in [1, 2] {
                w.drop_next(SERVER, A, 1);
                let call = add(w, A, 1);
                succeeds(w, call);
                w.run_for(ms(30));
                let counter = w.view(SERVER).and_then(|view| view.counter).unwrap_or(0);
                let text = format!(
                    "the server executed one call of `add 1` twice: the counter is {counter}, but \
                     should be {wanted}"
                );
                w.expect(counter <= wanted, text);
                let answer = *w.answer(call).expect("the call has succeeded");
                let text = format!(
                    "call {wanted} of `add 1` received {answer:?}; the counter is {counter}"
                );
                w.expect_of(
                    REPLY_FIDELITY,
                    (counter, answer) == (wanted, Ret::Total(wanted)),
                    text,
                );
            }
        });
    });
}

#[test]
#[ignore = "only for the short course"]
fn the_client_retries_as_often_as_it_takes() {
    grade(COMPLETION, |t| {
        play(t, &one_client(config()), |w| {
            w.drop_next(A, SERVER, 20);
            let call = add(w, A, 1);
            w.run_for(ms(590));
            let sent = requests(w, A);
            let text = format!("each retry has to wait 100 ms, but {sent} requests took 590 ms");
            w.expect_of(RETRY_BUDGET, sent <= 6, text);
            let is_answered = w.run_until(ms(60_000), |w| w.answer(call).is_some());
            w.expect(is_answered, "the first 20 requests were lost, and the client stopped trying");
            succeeds(w, call);
        });
    });
}

#[test]
#[ignore = "only for the short course"]
fn a_late_copy_of_an_earlier_request_does_not_count() {
    grade(AT_MOST_ONCE, |t| {
        play_with(t, &one_client(config()), (), |w| {
            w.duplicate_next(A, SERVER, ms(200));
            for amount in [1, 10, 100] {
                completes(w, A, amount);
            }
            w.run_for(ms(300));
            let counter = w.view(SERVER).and_then(|view| view.counter).unwrap_or(0);
            let text = format!(
                "a copy of `add 1` arrived after `add 10` and `add 100`, and the counter is \
                 {counter} instead of 111. The server has to recognize every earlier ID, not only \
                 the latest"
            );
            w.expect(counter == 111, text);
        });
    });
}
