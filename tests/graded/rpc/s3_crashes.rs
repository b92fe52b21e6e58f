//! Stage 3: the server crashes, the client crashes, and the client gives up.

use crate::support::*;
use dist_rpc::{Config, Ret};
use sim::{Faults, grade, ms};

#[test]
fn the_counter_survives_a_crash() {
    grade(DURABILITY, |t| {
        play(t, &one_client(config()), |w| {
            for amount in [1, 10] {
                completes(w, A, amount);
                reboot(w, SERVER);
            }
            // The state that the server recovered must survive another restart.
            reboot(w, SERVER);
            completes(w, A, 100);
        });
    });
}

#[test]
fn a_retry_is_recognized_after_a_crash() {
    grade(AT_MOST_ONCE, |t| {
        play(t, &one_client(config()), |w| {
            w.drop_next(SERVER, A, 1);
            let call = add(w, A, 1);
            w.run_for(ms(40));
            reboot(w, SERVER);
            succeeds(w, call);
        });
    });
}

#[test]
fn a_late_copy_after_a_crash_is_not_executed() {
    grade(AT_MOST_ONCE, |t| {
        play(t, &one_client(config()), |w| {
            w.duplicate_next(A, SERVER, ms(60));
            for amount in [1, 10, 100] {
                completes(w, A, amount);
            }
            reboot(w, SERVER);
            w.run_for(ms(100));
        });
    });
}

#[test]
fn the_server_crashes_between_any_two_effects() {
    grade(AT_MOST_ONCE, |t| {
        for effects in 0..8 {
            play(t, &one_client(config()), |w| {
                w.crash_at_effect(SERVER, effects);
                let call = add(w, A, 1);
                w.run_for(ms(30));
                if w.view(SERVER).is_some() {
                    w.crash(SERVER);
                }
                w.restart(SERVER);
                succeeds(w, call);
                completes(w, A, 10);
            });
        }
    });
}

#[test]
fn a_reply_waits_for_a_slow_sync_to_finish() {
    grade(DURABILITY, |t| {
        play(t, &one_client(config()), |w| {
            w.slow_sync(SERVER);
            let call = add(w, A, 1);
            // Long enough for a retry, which must wait too.
            w.run_for(ms(250));
            reboot(w, SERVER);
            succeeds(w, call);
        });
    });
}

#[test]
fn a_restarted_client_uses_new_ids() {
    grade(REPLY_FIDELITY, |t| {
        play(t, &one_client(config()), |w| {
            for amount in [1, 10, 100] {
                completes(w, A, amount);
                reboot(w, A);
            }
            completes(w, A, 1_000);
        });
    });
}

#[test]
fn ids_dont_depend_on_the_wall_clock() {
    grade(REPLY_FIDELITY, |t| {
        play(t, &one_client(config()), |w| {
            let mut started = w.now();
            for amount in [1, 10, 100] {
                completes(w, A, amount);
                w.crash(A);
                // The wall clock shows the same time at every start.
                w.step_wall(A, -((w.now() - started).as_micros() as i64));
                started = w.now();
                w.restart(A);
            }
        });
    });
}

#[test]
fn messages_from_before_a_restart_do_no_harm() {
    grade(REPLY_FIDELITY, |t| {
        play(t, &one_client(config()), |w| {
            w.duplicate_next(A, SERVER, ms(200));
            w.hold(SERVER, A);
            add(w, A, 1);
            w.run_for(ms(10));
            reboot(w, A);
            w.drop_next(A, SERVER, 1);
            let call = add(w, A, 10);
            w.run_for(ms(10));
            w.release_all();
            succeeds(w, call);
            w.run_for(ms(200));
            completes(w, A, 100);
        });
    });
}

#[test]
fn the_client_crashes_between_any_two_effects() {
    grade(REPLY_FIDELITY, |t| {
        for effects in 0..6 {
            play(t, &one_client(config()), |w| {
                w.crash_at_effect(A, effects);
                add(w, A, 1);
                if w.view(A).is_some() {
                    w.crash(A);
                }
                w.run_for(ms(10));
                w.restart(A);
                completes(w, A, 10);
            });
        }
    });
}

fn three_attempts() -> Config {
    Config { max_attempts: 3, ..config() }
}

#[test]
fn a_call_without_a_reply_is_unknown() {
    grade(COMPLETION, |t| {
        play(t, &one_client(three_attempts()), |w| {
            // The client cannot tell these two cases apart.
            for (amount, from, to) in [(1, SERVER, A), (10, A, SERVER)] {
                let before = requests(w, A);
                w.cut_link(from, to);
                let call = add(w, A, amount);
                is_given_up(w, call, "`max_attempts`");
                w.run_for(ms(200));
                w.expect_eq(requests(w, A) - before, 3, "`max_attempts` is 3; requests");
                w.heal();
            }
            completes(w, A, 100);
        });
    });
}

#[test]
fn the_last_attempt_gets_a_full_timeout() {
    grade(COMPLETION, |t| {
        play(t, &one_client(three_attempts()), |w| {
            w.drop_next(A, SERVER, 2);
            w.delay(SERVER, A, ms(90));
            completes(w, A, 1);
            w.cut_link(A, SERVER);
            let call = add(w, A, 10);
            is_given_up(w, call, "`max_attempts`");
        });
    });
}

#[test]
fn a_call_is_forgotten_after_the_client_gives_up_on_it() {
    grade(BOUNDED_TABLE, |t| {
        play(t, &measured(one_client(three_attempts())), |w| {
            completes(w, A, 1);
            let before = sizes(w);
            w.hold(SERVER, A);
            let call = add(w, A, 1_000);
            is_given_up(w, call, "`max_attempts`");
            // The replies arrive after the client gave up.
            w.release_all();
            for _ in 0..100 {
                completes(w, A, 1);
            }
            expect_no_growth(w, before);
        });
    });
}

#[test]
fn a_call_over_the_limit_fails_right_away() {
    grade(COMPLETION, |t| {
        play(t, &one_client(Config { max_waiting: 2, ..config() }), |w| {
            let calls = [1, 10, 100].map(|amount| add(w, A, amount));
            let text = "`max_waiting` is 2, and two calls are waiting; the answer to a third call";
            w.expect_eq(w.answer(calls[2]).copied(), Some(Ret::Failed), text);
            w.expect_eq(
                requests(w, A),
                2,
                "a call that gets Failed must not be sent; requests sent",
            );
            succeeds(w, calls[0]);
            succeeds(w, calls[1]);
            completes(w, A, 1_000);
            w.run_for(ms(500));
        });
    });
}

fn crashes() -> Faults<Observed> {
    Faults {
        drop: 0.1,
        duplicate: 0.1,
        late: 0.1,
        crash: 0.04,
        crash_in_handler: 0.03,
        down_for: ms(10)..ms(300),
        slow_sync: 0.1,
        wall_step: 0.02,
        ..Faults::network()
    }
}

#[test]
fn random_runs_with_crashes() {
    grade(AT_MOST_ONCE, |t| {
        let scene = with_callers(two_clients(config())).with_faults(crashes());
        t.swarm(&scene, (ExactlyOnce::default(), NeverGivesUp));
    });
}

#[test]
fn random_runs_in_which_clients_give_up() {
    grade(COMPLETION, |t| {
        let impatient = Config { max_attempts: 2, ..config() };
        let scene = with_callers(two_clients(impatient)).with_faults(crashes());
        t.swarm(&scene, ExactlyOnce::default());
    });
}
