//! Stage 5: tests the client, which spreads rows over the servers, and falls back to the gutter or
//! the database when a server is down or behind.

use super::*;

#[test]
fn the_ring_assigns_each_row_to_a_server() {
    grade("C-I3 HerdBound", |t| {
        t.script(&cluster("Two clients share two servers"), judged(), |w| {
            w.run_for(SOON);
            for (key, owner) in [(row(), LEFT), (price(), RIGHT)] {
                sees(w, A, &key, 0, "it was never written");
                sees(w, B, &key, 0, "it was never written");
                has(w, owner, &key, Some(0), "the ring assigns it to this server");
            }

            within(
                w,
                SOON,
                B,
                get_old(&row()),
                Ret::Row(Version(0)),
                "the server has a valid copy",
            );
            w.expect_eq(fetched(w, A), 2, "the number of fetches by A");
            w.expect_eq(fetched(w, B), 0, "the number of fetches by B, when there are copies");

            let other = key_of("other");
            within(w, SOON, B, get_old(&other), Ret::Row(Version(0)), "there is no stale copy");
            w.run_for(SOON);
            has(w, LEFT, &other, Some(0), "B had the token and fetched the row");
        });
    });
}

#[test]
fn a_row_is_stored_on_the_server_that_handed_out_the_token() {
    grade("C-I3 HerdBound", |t| {
        t.script(
            &cluster("A server does not answer while its row is being fetched"),
            judged(),
            |w| {
                w.run_for(SOON);
                w.hold(DATABASE, A);
                w.op(A, get(&row()));
                w.run_for(ms(3));

                cut(w, A, LEFT);
                w.op(A, get(&key_of("other")));
                w.run_for(PATIENCE + SOON);

                heal(w, A, LEFT);
                w.release(DATABASE, A);
                w.run_for(SOON);
                has(w, LEFT, &row(), Some(0), "A fetched it with a token from left");
                has(w, GUTTER, &row(), None, "the gutter didn't hand out a token for this row");
            },
        );
    });
}

#[test]
fn an_application_reads_its_own_write() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&cluster("A write and a read"), judged(), |w| {
            w.run_for(SOON);
            for version in 1..4 {
                for key in [row(), price()] {
                    changes(w, A, &key, version);
                    within(w, ms(50), A, get(&key), Ret::Row(Version(version)), "A has written it");
                    within(
                        w,
                        ms(50),
                        B,
                        get(&key),
                        Ret::Row(Version(version)),
                        "the write is committed",
                    );
                }
                w.run_for(HEARD);
            }

            // B reads while A's write is on its way to the database.
            w.hold(A, DATABASE);
            let written = w.op(A, put(&row()));
            w.run_for(SOON);
            sees(w, B, &row(), 3, "the fourth write is not committed yet");
            w.run_for(ms(20));

            w.release(A, DATABASE);
            w.run_for(SOON);
            told(w, written, Ret::Written(Version(4)), "nothing is delaying the write anymore");
            within(w, ms(50), A, get(&row()), Ret::Row(Version(4)), "A has written it");
        });
    });
}

#[test]
fn a_client_without_a_token_doesnt_fetch() {
    grade("C-I3 HerdBound", |t| {
        t.script(&cluster("Two clients need one row"), judged(), |w| {
            w.run_for(SOON);
            let both = [w.op(A, get(&row())), w.op(B, get(&row()))];
            w.run_for(SOON * 2);
            for id in both {
                told(w, id, Ret::Row(Version(0)), "it was never written");
            }
            w.expect_eq(fetched(w, A) + fetched(w, B), 1, "the number of fetches by both clients");

            // A has the token for another row, and the database is slow.
            w.hold(DATABASE, A);
            let other = key_of("other");
            let before = asked(w, B, LEFT);
            w.op(A, get(&other));
            w.run_for(ms(2));
            let late = w.op(B, get(&other));
            w.run_for(ms(16));
            let times = asked(w, B, LEFT) - before;
            w.expect(
                times <= 4,
                format!(
                    "a client without a token should ask every 5 ms, but B asked {times} times \
                     in 16 ms"
                ),
            );

            w.release(DATABASE, A);
            w.run_for(SOON);
            told(w, late, Ret::Row(Version(0)), "A has fetched the row");
        });
    });
}

#[test]
fn a_crashed_server_doesnt_cause_an_error() {
    grade("C-I3 HerdBound", |t| {
        t.script(&cluster("A server is down, and the gutter replaces it"), judged(), |w| {
            w.run_for(SOON);
            sees(w, A, &price(), 0, "it was never written");

            w.crash(LEFT);
            within(w, PATIENCE + SOON, A, get(&row()), Ret::Row(Version(0)), "left is down");

            let requests_before = asked(w, A, LEFT);
            let fetches_before = fetched(w, A);
            for _ in 0..3 {
                sees(w, A, &row(), 0, "the gutter has a copy, and left is out");
            }
            w.expect_eq(
                asked(w, A, LEFT) - requests_before,
                0,
                "the number of requests to left, which is out for 300 ms",
            );
            w.expect_eq(
                fetched(w, A) - fetches_before,
                0,
                "the number of fetches of a row that the gutter has",
            );
            has(w, GUTTER, &row(), Some(0), "it replaces left");
            has(w, RIGHT, &row(), None, "a server never replaces its neighbor");
            has(w, RIGHT, &price(), Some(0), "this row still belongs to it");
        });
    });
}

#[test]
fn only_a_crashed_servers_rows_move() {
    grade("C-I3 HerdBound", |t| {
        let scene = followed("A server is down, and there is no gutter", &[LEFT, RIGHT]);
        t.script(&with_client_of(scene, A, &[LEFT, RIGHT], &[]), judged(), |w| {
            w.run_for(SOON);
            sees(w, A, &price(), 0, "it was never written");

            w.crash(LEFT);
            within(
                w,
                PATIENCE + SOON,
                A,
                get(&row()),
                Ret::Row(Version(0)),
                "left is down, and without a gutter the client uses the database",
            );

            let fetches_before = fetched(w, A);
            sees(w, A, &price(), 0, "it was never written");
            w.expect_eq(
                fetched(w, A) - fetches_before,
                0,
                "the number of fetches of a row that right has",
            );
            has(w, RIGHT, &row(), None, "a server never replaces its neighbor");
        });
    });
}

#[test]
fn the_gutters_ring_assigns_each_row_to_a_server() {
    grade("C-I3 HerdBound", |t| {
        let scene = followed("Two servers replace a third one", &SERVERS);
        let scene = with_client_of(scene, A, &[LEFT], &[RIGHT, GUTTER]);
        // B's regular servers are A's gutter servers, so B finds a row where A should have put it.
        let scene = with_client_of(scene, B, &[RIGHT, GUTTER], &[]);

        t.script(&scene, judged(), |w| {
            w.run_for(SOON);
            w.crash(LEFT);
            let rows: Vec<_> = (0..10).map(|n| key_of(&format!("row-{n}"))).collect();
            for key in &rows {
                within(
                    w,
                    PATIENCE + SOON,
                    A,
                    get(key),
                    Ret::Row(Version(0)),
                    "left is down, and two others replace it",
                );
            }
            w.run_for(SOON);

            for key in &rows {
                sees(w, B, key, 0, "it was never written");
            }
            w.expect_eq(
                fetched(w, B),
                0,
                "the number of fetches of ten rows by B, after A stored each one on the server \
                 that owns it (right or gutter)",
            );

            let in_gutter = rows.iter().find(|key| copy_at(w, GUTTER, key).is_some());
            let row = in_gutter.unwrap_or(&rows[0]);
            w.crash(GUTTER);
            within(
                w,
                PATIENCE + SOON,
                A,
                get(row),
                Ret::Row(Version(0)),
                "left and the gutter are down, and the gutter has replaced left for this row",
            );
            w.run_for(SOON);
            has(w, RIGHT, row, None, "a server never replaces its neighbor");
        });
    });
}

#[test]
fn the_gutter_replaces_a_server_cut_off_from_the_database() {
    grade("C-I3 HerdBound", |t| {
        let title = "A server has just started, and cannot reach the database";
        t.script(&cluster(title), judged(), |w| {
            w.run_for(SOON);
            w.crash(LEFT);
            cut(w, LEFT, DATABASE);
            w.restart(LEFT);

            sees(w, A, &row(), 0, "left is behind, and the gutter replaces it");
            w.run_for(SOON);
            has(w, GUTTER, &row(), Some(0), "it replaces left, which is behind");
            sees(w, B, &row(), 0, "the gutter has a copy");
            w.expect_eq(fetched(w, B), 0, "the number of fetches of a row that the gutter has");
        });

        a_server_is_out_exactly_until_its_time(t);
        without_a_stale_copy_every_reader_uses_the_gutter(t);
    });
}

fn a_server_is_out_exactly_until_its_time(t: &mut Test) {
    t.script(&cluster("A server is out for 300 ms"), (), |w| {
        w.run_for(SOON);
        w.drop_next(A, LEFT, 1);
        w.op(A, get(&row()));
        w.run_for(PATIENCE + OUT - ms(1));

        for (expected, when) in [((0, 1), "is out for another 1 ms"), ((1, 0), "is no longer out")]
        {
            let before = (asked(w, A, LEFT), asked(w, A, GUTTER));
            w.op(A, get(&row()));
            let actual = (asked(w, A, LEFT) - before.0, asked(w, A, GUTTER) - before.1);
            w.expect_eq(
                actual,
                expected,
                format!("left {when}: the new requests (to left, to the gutter)"),
            );
            w.run_for(ms(1));
        }
    });
}

fn without_a_stale_copy_every_reader_uses_the_gutter(t: &mut Test) {
    for is_behind in [false, true] {
        t.script(&cluster("A server has no copy to offer"), judged(), |w| {
            w.run_for(SOON);
            w.crash(LEFT);
            if is_behind {
                cut(w, LEFT, DATABASE);
                w.restart(LEFT);
            }

            let reason = if is_behind { "left is behind, without a copy" } else { "left is down" };
            within(w, PATIENCE + SOON, A, get_old(&row()), Ret::Row(Version(0)), reason);
            w.run_for(SOON);
            has(w, GUTTER, &row(), Some(0), format!("{reason}, so the gutter replaces it"));
        });
    }
}

#[test]
fn a_server_that_was_out_is_used_again() {
    grade("C-I3 HerdBound", |t| {
        t.script(&cluster("A server comes back"), judged(), |w| {
            w.run_for(SOON);
            w.crash(LEFT);
            within(w, PATIENCE + SOON, A, get(&row()), Ret::Row(Version(0)), "left is down");

            w.restart(LEFT);
            w.run_for(OUT);
            sees(w, A, &row(), 0, "left has restarted, and its 300 ms are over");
            w.run_for(SOON);
            has(w, LEFT, &row(), Some(0), "the ring assigns it to left");
        });
    });
}

#[test]
fn without_a_cache_server_clients_use_the_database() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&cluster("Only the database is running"), judged(), |w| {
            w.run_for(SOON);
            w.crash(LEFT);
            w.crash(GUTTER);

            let two_timeouts = PATIENCE * 2 + SOON;
            within(
                w,
                two_timeouts,
                A,
                get(&row()),
                Ret::Row(Version(0)),
                "left and gutter are down",
            );
            within(w, SOON, A, put(&row()), Ret::Written(Version(1)), "both servers are out");
            sees(w, A, &row(), 1, "both servers are out");
            within(
                w,
                two_timeouts,
                B,
                put(&row()),
                Ret::Written(Version(2)),
                "the write is committed, and B has waited for left and for the gutter",
            );
        });
    });
}

#[test]
fn a_server_cut_off_from_the_database_can_serve_stale_copies() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&cluster("No server reaches the database"), judged(), |w| {
            w.run_for(SOON);
            sees(w, B, &row(), 0, "it was never written");

            for server in SERVERS {
                cut(w, server, DATABASE);
            }
            w.run_for(TRUST + POLL);

            let fetches_before = fetched(w, A);
            let stale = Ret::Stale(Version(0));
            within(
                w,
                SOON,
                A,
                get_old(&row()),
                stale,
                "left has a copy, but doesn't know whether it's correct",
            );
            w.expect_eq(
                fetched(w, A) - fetches_before,
                0,
                "the number of fetches for a reader that accepts a stale value",
            );

            within(w, SOON, B, get(&row()), Ret::Row(Version(0)), "all servers are behind");
            w.expect(asked(w, B, GUTTER) > 0, "B has not asked the gutter, which replaces left");
            w.expect_eq(
                fetched(w, B),
                2,
                "the number of fetches by B, which needs the current row",
            );
        });
    });
}

#[test]
fn a_deleted_copy_can_be_served_as_stale() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&cluster("A server is behind, and its copy was deleted"), judged(), |w| {
            w.run_for(SOON);
            sees(w, B, &row(), 0, "it was never written");

            cut(w, LEFT, DATABASE);
            w.run_for(TRUST + POLL);
            changes(w, B, &row(), 1);
            within(
                w,
                SOON,
                A,
                get_old(&row()),
                Ret::Stale(Version(0)),
                "left is behind, and still has the copy that B deleted",
            );
        });

        the_last_copy_has_no_age_limit(t);
    });
}

fn the_last_copy_has_no_age_limit(t: &mut Test) {
    t.script(&cluster("A server is behind, and its copy was deleted long ago"), judged(), |w| {
        w.run_for(SOON);
        sees(w, B, &row(), 0, "it was never written");
        changes(w, B, &row(), 1);
        cut(w, LEFT, DATABASE);
        w.run_for(TRUST + POLL);

        within(
            w,
            SOON,
            A,
            get_old(&row()),
            Ret::Stale(Version(0)),
            "left is behind, and offers its last copy, however old it is",
        );
        w.run_for(POLL);
        w.expect_eq(
            (asked(w, A, LEFT), asked(w, A, GUTTER), fetched(w, A)),
            (1, 0, 0),
            "the read ended with a stale value: A's requests (to left, to the gutter, to the \
             database)",
        );
    });
}

#[test]
fn a_client_that_accepts_a_stale_value_doesnt_wait() {
    grade("C-I3 HerdBound", |t| {
        t.script(&cluster("A row changes, and the database is slow"), judged(), |w| {
            w.run_for(SOON);
            sees(w, A, &row(), 0, "it was never written");
            w.run_for(ms(25));

            changes(w, A, &row(), 1);
            w.hold(DATABASE, A);
            let fetching = w.op(A, get(&row()));
            w.run_for(ms(2));
            let stale = Ret::Stale(Version(0));
            within(
                w,
                ms(4),
                B,
                get_old(&row()),
                stale,
                "A has the token, and left has a stale copy",
            );

            w.release(DATABASE, A);
            w.run_for(SOON);
            told(w, fetching, Ret::Row(Version(1)), "A has fetched the row");
        });
    });
}

#[test]
fn without_a_stale_copy_every_client_waits() {
    grade("C-I3 HerdBound", |t| {
        t.script(&cluster("A new row, and the database is slow"), judged(), |w| {
            w.run_for(SOON);
            w.hold(DATABASE, A);
            w.op(A, get(&row()));
            w.run_for(ms(3));

            let read = w.op(B, get_old(&row()));
            w.run_for(SOON);
            waits(w, read, "A is fetching the row, and there is no stale copy for B");

            w.release(DATABASE, A);
            w.run_for(SOON);
            told(w, read, Ret::Row(Version(0)), "A has fetched the row");
            w.expect_eq(fetched(w, B), 0, "the number of fetches by B, which had no token");
        });
    });
}

#[test]
fn a_write_succeeds_without_a_cache_server() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&cluster("A write while its server does not answer"), judged(), |w| {
            w.run_for(SOON);
            sees(w, B, &row(), 0, "it was never written");

            cut(w, A, LEFT);
            let limit = PATIENCE + SOON;
            within(w, limit, A, put(&row()), Ret::Written(Version(1)), "the write is committed");
            w.run_for(HEARD);
            sees(w, B, &row(), 1, "A's deletion did not reach left, but the log did");

            heal(w, A, LEFT);
            w.run_for(OUT);
            w.hold(A, LEFT);
            let write = w.op(A, put(&row()));
            w.run_for(ms(5));
            waits(
                w,
                write,
                "the write is committed, but the deletion has not reached left, which is not out",
            );

            w.release(A, LEFT);
            w.run_for(SOON);
            told(w, write, Ret::Written(Version(2)), "the deletion has reached left");
        });
    });
}

#[test]
fn an_application_reads_its_own_write_from_the_gutter() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&cluster("A write while a server is down"), judged(), |w| {
            w.run_for(SOON);
            w.crash(LEFT);
            let limit = PATIENCE + SOON;
            within(w, limit, B, get(&row()), Ret::Row(Version(0)), "the gutter replaces left");
            within(w, limit, A, put(&row()), Ret::Written(Version(1)), "the write is committed");
            within(w, ms(50), A, get(&row()), Ret::Row(Version(1)), "A has written it");
        });

        a_write_waits_for_the_stand_in(t);
    });
}

fn a_write_waits_for_the_stand_in(t: &mut Test) {
    for is_out in [false, true] {
        t.script(&cluster("A write while a server is down, and the gutter is slow"), (), |w| {
            w.run_for(SOON);
            w.crash(LEFT);
            if is_out {
                within(w, PATIENCE + SOON, A, get(&row()), Ret::Row(Version(0)), "left is down");
                w.run_for(SOON);
            }

            w.hold(A, GUTTER);
            let write = w.op(A, put(&row()));
            w.run_for(if is_out { ms(5) } else { PATIENCE + ms(5) });
            waits(w, write, "the gutter replaces left, and the deletion has not reached it");

            w.release(A, GUTTER);
            w.run_for(ms(4));
            told(w, write, Ret::Written(Version(1)), "the gutter has deleted its copy");
        });
    }
}

#[test]
fn the_gutter_follows_the_log_too() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&cluster("A server is out, comes back, and is out again"), judged(), |w| {
            w.run_for(SOON);
            cut(w, A, LEFT);
            within(
                w,
                PATIENCE + SOON,
                A,
                get(&row()),
                Ret::Row(Version(0)),
                "left does not answer",
            );

            heal(w, A, LEFT);
            w.run_for(OUT);
            changes(w, A, &row(), 1);
            sees(w, A, &row(), 1, "left is used again, and has deleted its copy");
            w.run_for(TRUST);

            cut(w, A, LEFT);
            within(
                w,
                PATIENCE + SOON,
                A,
                get(&row()),
                Ret::Row(Version(1)),
                "the gutter replaces left again, and had a copy from the first time",
            );
        });
    });
}
