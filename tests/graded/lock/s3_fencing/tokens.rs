//! Tokens increase with every grant, even across restarts.

use super::*;

#[test]
fn tokens_grow_from_grant_to_grant() {
    grade("D-I2 Fencing", |t| {
        t.script(&fenced(&[A, B]), Fencing::default(), |w| {
            let mut last = Token::NONE;
            for round in 0..60 {
                let by = if round % 2 == 0 { A } else { B };
                let next =
                    takes(w, by, "the previous holder unlocked, or crashed more than a TTL ago");
                grows(w, &mut last, next);
                if round % 7 == 6 {
                    // The holder crashes without unlocking, and its lease expires.
                    w.crash(by);
                    w.run_for(TTL + TTL / 10);
                    w.restart(by);
                } else {
                    unlocks(w, by);
                }
            }
        });
    });
}

#[test]
fn tokens_grow_across_restarts() {
    grade("D-I2 Fencing", |t| {
        t.script(&fenced(&[A, B]), Fencing::default(), |w| {
            let mut last = Token::NONE;
            for round in 0..8 {
                let by = if round % 2 == 0 { A } else { B };
                let next = takes(w, by, FREE);
                grows(w, &mut last, next);
                unlocks(w, by);
                server_restarts(w);
            }
        });
    });
}

#[test]
fn a_restart_never_repeats_a_token_after_any_number_of_grants() {
    grade("D-I2 Fencing", |t| {
        for grants in 1..=40 {
            t.script(&fenced(&[A]), Fencing::default(), |w| {
                let mut last = Token::NONE;
                for life in [grants, 1] {
                    for _ in 0..life {
                        let next = takes(w, A, format!("{grants} grants, then a restart"));
                        grows(w, &mut last, next);
                        unlocks(w, A);
                    }
                    server_restarts(w);
                }
            });
        }
    });
}

#[test]
fn a_grant_is_sent_only_when_its_token_is_durable() {
    grade("D-I2 Fencing", |t| {
        // The server crashes between any two effects of the handler that grants the lock, and loses
        // whatever it hadn't synced. Then B requests the lock.
        for before in 0..3 {
            for cut in 0..6 {
                t.script(&fenced(&[A, B]), Fencing::default(), |w| {
                    for _ in 0..before {
                        takes(w, A, FREE);
                        unlocks(w, A);
                    }
                    w.crash_at_effect(SERVER, cut);
                    w.op(A, lock());
                    w.run_for(ms(10));
                    w.crash(A);
                    server_restarts(w);
                    takes(w, B, "the server restarted and has no leases");
                });
            }
        }
    });
}

#[test]
fn tokens_ignore_the_wall_clock() {
    grade("D-I2 Fencing", |t| {
        t.script(&fenced(&[A, B]), Fencing::default(), |w| {
            takes(w, A, FREE);
            unlocks(w, A);
            w.step_wall(SERVER, -3_600_000_000);
            takes(w, B, FREE);
            w.op(B, unlock());
            w.crash(SERVER);
            w.step_wall(SERVER, -3_600_000_000);
            w.restart(SERVER);
            w.run_for(ms(10));
            takes(w, A, FREE);
        });
        t.script(&fenced(&[A]), Fencing::default(), |w| {
            let first = takes(w, A, FREE);
            let text = format!("the very first token should be 1, but it's {first}");
            w.expect(first == Token(1), text);
        });
    });
}

#[test]
fn tokens_grow_after_1500_grants_and_a_restart() {
    grade("D-I2 Fencing", |t| {
        let cfg = ServerConfig { fencing: true, ..ServerConfig::default() };
        t.script(&server(cfg), (), |w| {
            let mut last = Token::NONE;
            for (life, grants) in [(1, 1_500), (2, 1), (3, 1_500), (4, 0), (5, 1)] {
                for _ in 0..grants {
                    let id = w.op(SERVER, acquire("a", None));
                    let token = match w.answer(id) {
                        Some(Reply::Granted { token }) => *token,
                        _ => Token::NONE,
                    };
                    let text = format!(
                        "incarnation {life} of the server issued token {token} after token \
                         {last}, but tokens must grow"
                    );
                    w.expect(token > last, text);
                    last = token;
                    w.op(SERVER, Request::Delete { name: name() });
                }
                w.crash(SERVER);
                w.restart(SERVER);
            }
        });
    });
}
