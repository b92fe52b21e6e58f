//! Stage 5: tests the database's commit log, and the cache server that follows it to find out which
//! of its copies are out of date.

use super::*;

#[test]
fn a_page_contains_the_commits_since_a_position() {
    grade("C-I1 QuiescentCoherence", |t| {
        let log = log_of(&["a", "b", "a", "c", "d"], 8);
        let from = |from| Some(Position(from));
        t.check_eq(
            log.page(from(0), 3),
            page(0, &["a", "b", "a"], 5),
            "the page from 0, with at most three commits",
        );
        t.check_eq(
            log.page(from(3), 3),
            page(3, &["c", "d"], 5),
            "the page from 3, with at most three commits",
        );
        t.check_eq(
            log.page(from(4), 1),
            page(4, &["d"], 5),
            "the page from 4, with at most one commit",
        );
        t.check_eq(log.page(from(5), 3), page(5, &[], 5), "the page from 5, the end of the log");
        t.check_eq(
            log.page(from(3), usize::MAX),
            page(3, &["c", "d"], 5),
            "the page from 3, without a limit",
        );
    });
}

#[test]
fn a_page_says_where_it_starts() {
    grade("C-I1 QuiescentCoherence", |t| {
        let log = log_of(&["a", "b", "c", "d", "e", "f"], 4);
        let oldest = page(2, &["c", "d"], 6);
        for from in 0..=2 {
            t.check_eq(
                log.page(Some(Position(from)), 2),
                oldest.clone(),
                format!("the page from {from}, when the first two commits are no longer kept"),
            );
        }

        t.check_eq(
            log.page(Some(Position(3)), 2),
            page(3, &["d", "e"], 6),
            "the page from 3, which is still kept",
        );
        t.check_eq(log.page(None, 2), page(6, &[], 6), "the page for a server without a position");
        t.check_eq(
            log.page(Some(Position(9)), 2),
            page(6, &[], 6),
            "the page from 9, when the log ends at 6",
        );
        t.check_eq(CommitLog::default().page(None, 2), page(0, &[], 0), "the page of an empty log");
    });
}

#[test]
fn a_server_learns_about_writes_from_the_log() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&strangers("A row changes, and the server gets no deletion"), judged(), |w| {
            w.run_for(SOON);
            sees(w, A, &row(), 0, "it was never written");
            sees(w, A, &price(), 0, "it was never written");

            changes(w, B, &row(), 1);
            w.run_for(HEARD);
            has(w, LEFT, &row(), None, "it was written, and the log contains it");
            has(w, LEFT, &price(), Some(0), "no client has changed it");

            sees(w, A, &row(), 1, "the server has read the log");
            w.run_for(HEARD * 2);
            has(w, LEFT, &row(), Some(1), "it was fetched after the last write");
        });
    });
}

#[test]
fn a_row_fetched_before_a_write_isnt_stored() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(
            &strangers("A row changes while its copy is on the way to the cache"),
            judged(),
            |w| {
                w.run_for(SOON);
                a_copy_is_under_way(w);
                changes(w, B, &row(), 1);
                w.run_for(HEARD);

                w.release(A, LEFT);
                w.run_for(SOON);
                has(
                    w,
                    LEFT,
                    &row(),
                    None,
                    "the server has learned about the write, so the token is invalid",
                );
            },
        );
    });
}

#[test]
fn a_row_fetched_between_two_writes_isnt_stored() {
    grade("C-I1 QuiescentCoherence", |t| {
        let title = "A row changes twice, and a copy from in between is on the way to the cache";
        t.script(&strangers(title), judged(), |w| {
            w.run_for(SOON);
            sees(w, A, &row(), 0, "it was never written");
            changes(w, B, &row(), 1);
            w.run_for(HEARD);

            a_copy_is_under_way(w);
            w.run_for(SOON);
            changes(w, B, &row(), 2);
            w.run_for(HEARD);

            w.release(A, LEFT);
            w.run_for(SOON);
            has(
                w,
                LEFT,
                &row(),
                None,
                "v1 was fetched before the second write, which the log contains too",
            );
        });
    });
}

#[test]
fn at_the_end_of_the_log_a_server_asks_again_every_50_ms() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&strangers("Nothing is written for half a second"), judged(), |w| {
            w.run_for(SOON);
            let is_poll = |msg: &Msg| matches!(msg, Msg::ToLog(..));
            let before = w.count_sent(LEFT, DATABASE, is_poll);
            w.run_for(POLL * 10);
            let polls = w.count_sent(LEFT, DATABASE, is_poll) - before;
            w.expect(
                (8..=11).contains(&polls),
                format!(
                    "the server asked for new commits {polls} times in 500 ms; expected 8 to 11"
                ),
            );
        });

        timing::a_last_page_with_commits_is_the_end_too(t);
    });
}

#[test]
fn a_server_reads_a_long_log_to_the_end() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&strangers("A server was cut off for three commits"), judged(), |w| {
            w.run_for(SOON);
            sees(w, A, &row(), 0, "it was never written");
            sees(w, A, &price(), 0, "it was never written");

            cut(w, LEFT, DATABASE);
            the_row_is_written_last(w);

            heal(w, LEFT, DATABASE);
            w.run_until(HEARD, |w| server(w, LEFT).position != Some(Position(0)));
            w.run_for(ms(3));
            has(
                w,
                LEFT,
                &row(),
                None,
                "it was written, and the second page of the log contains it",
            );
            has(w, LEFT, &price(), Some(0), "the log has no gap, and does not contain it");
        });
    });
}

#[test]
fn a_server_without_copies_follows_the_log_too() {
    grade("C-I1 QuiescentCoherence", |t| {
        let title = "A server without copies was cut off, and a copy is on the way to it";
        t.script(&strangers(title), judged(), |w| {
            w.run_for(SOON);
            a_copy_is_under_way(w);
            w.run_for(SOON);

            cut(w, LEFT, DATABASE);
            the_row_is_written_last(w);
            heal(w, LEFT, DATABASE);
            w.run_for(HEARD + SOON);

            w.release(A, LEFT);
            w.run_for(SOON);
            has(
                w,
                LEFT,
                &row(),
                None,
                "its token is older than the write, which is on the second page of the log",
            );
        });
    });
}

#[test]
fn after_a_gap_in_the_log_a_server_deletes_all_copies() {
    grade("C-I1 QuiescentCoherence", |t| {
        let scene = strangers("A server was cut off for longer than the log is kept");
        t.script(&keeping(scene, 2), judged(), |w| {
            w.run_for(SOON);
            sees(w, A, &row(), 0, "it was never written");
            sees(w, A, &price(), 0, "it was never written");

            cut(w, LEFT, DATABASE);
            three_writes(w);
            heal(w, LEFT, DATABASE);
            w.run_for(HEARD + SOON);

            has(w, LEFT, &row(), None, "it was written, and the log no longer contains it");
            has(
                w,
                LEFT,
                &price(),
                None,
                "the server has missed commits, so it cannot know whether the row was written",
            );
            sees(w, A, &row(), 1, "the server has deleted its copies");
        });
    });
}

#[test]
fn after_a_gap_in_the_log_earlier_tokens_are_invalid() {
    grade("C-I1 QuiescentCoherence", |t| {
        let scene = strangers("A server was cut off, and a stale copy is on the way to it");
        t.script(&keeping(scene, 2), judged(), |w| {
            w.run_for(SOON);
            a_copy_is_under_way(w);
            w.run_for(SOON);

            cut(w, LEFT, DATABASE);
            three_writes(w);
            w.run_for(TRUST);

            heal(w, LEFT, DATABASE);
            w.run_for(PATIENCE + SOON);
            w.expect(
                server(w, LEFT).answers,
                "left has read the log to the end, but does not return its copies",
            );

            w.release(A, LEFT);
            w.run_for(SOON);
            has(w, LEFT, &row(), None, "the token is older than the gap in the log");
        });
    });
}

#[test]
fn a_server_that_missed_part_of_the_log_sees_all_later_writes() {
    grade("C-I1 QuiescentCoherence", |t| {
        let title = "A server has missed commits, and then the row is fetched and written";
        t.script(&keeping(strangers(title), 2), judged(), |w| {
            w.run_for(SOON);
            three_writes(w);
            w.hold(DATABASE, LEFT);
            let asked = w.run_until(POLL * 2, |w| !w.waiting().is_empty());
            w.expect(asked, "the server should ask for new commits every 50 ms, but it hasn't");

            // If the server sends another request, it arrives after the next write.
            w.hold(LEFT, DATABASE);
            w.deliver(DATABASE, LEFT, |_| true);
            a_copy_is_under_way(w);
            w.run_for(ms(3));
            changes(w, B, &row(), 2);

            w.release(LEFT, DATABASE);
            w.release(DATABASE, LEFT);
            w.run_for(HEARD);
            w.release(A, LEFT);
            w.run_for(SOON);
            let is_old = copy_at(w, LEFT, &row()) == Some(Version(1));
            w.expect(!is_old, "left has the copy v1, but v2 was written after the gap");
        });

        timing::after_a_gap_no_copy_stays_and_the_server_reads_on(t);
    });
}

#[test]
fn a_server_cut_off_from_the_database_stops_serving_copies() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&strangers("A server cannot reach the database"), judged(), |w| {
            w.run_for(SOON);
            sees(w, A, &row(), 0, "it was never written");

            cut(w, LEFT, DATABASE);
            changes(w, B, &row(), 1);
            w.run_for(ms(100));
            sees(
                w,
                A,
                &row(),
                0,
                "the server read the log at most 150 ms ago, and may trust its copies for 200 ms",
            );

            w.run_for(TRUST);
            let late = w.op(A, read());
            w.run_for(ms(16));
            waits(
                w,
                late,
                "its server has not read the log for 300 ms, and may trust its copies for 200 ms",
            );

            heal(w, LEFT, DATABASE);
            w.run_until(HEARD + SOON, |w| w.answer(late).is_some());
            told(w, late, Ret::Row(Version(1)), "the server has read the log to the end");
        });
    });
}

#[test]
fn a_server_cut_off_from_the_database_still_deletes_copies() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&cluster("A server is behind, and gets a deletion"), judged(), |w| {
            w.run_for(SOON);
            a_copy_is_under_way(w);
            cut(w, LEFT, DATABASE);
            w.run_for(TRUST + POLL);

            w.release(A, LEFT);
            w.run_for(SOON);
            has(w, LEFT, &row(), Some(0), "it handed out the token, and the row is unchanged");

            changes(w, B, &row(), 1);
            has(w, LEFT, &row(), None, "B has sent it the deletion");
            w.expect_eq(
                asked(w, B, GUTTER),
                0,
                "the number of requests to the gutter, after left replied",
            );
        });

        timing::a_server_that_is_behind_stores_a_set(t);
    });
}

#[test]
fn a_server_cut_off_from_the_database_stops_handing_out_tokens() {
    grade("C-I3 HerdBound", |t| {
        let title = "A server is behind, and a copy is on the way to it";
        t.script(&cluster(title), judged(), |w| {
            w.run_for(SOON);
            a_copy_is_under_way(w);
            cut(w, LEFT, DATABASE);
            w.run_for(TRUST + POLL);
            sees(w, B, &row(), 0, "left is behind, and the gutter replaces it");

            w.release(A, LEFT);
            w.run_for(SOON);
            has(
                w,
                LEFT,
                &row(),
                Some(0),
                "A has the last token, because a server that's behind doesn't hand out any",
            );
        });
    });
}

#[test]
fn a_server_thats_still_catching_up_doesnt_serve_copies() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&strangers("A server catches up, page by page"), judged(), |w| {
            w.run_for(SOON);
            sees(w, A, &row(), 0, "it was never written");

            cut(w, LEFT, DATABASE);
            the_row_is_written_last(w);
            w.run_for(TRUST);

            heal(w, LEFT, DATABASE);
            w.hold(DATABASE, LEFT);
            w.run_until(PATIENCE * 2, |w| !w.waiting().is_empty());
            w.deliver(
                DATABASE,
                LEFT,
                |msg| matches!(msg, Msg::FromLog(_, page) if page.to() < page.end),
            );

            let early = w.op(A, read());
            w.run_for(SOON);
            waits(w, early, "its server has read only two of three missed commits");

            w.release(DATABASE, LEFT);
            w.run_for(HEARD);
            told(w, early, Ret::Row(Version(1)), "the server has read the log to the end");
        });
    });
}

#[test]
fn a_server_that_finds_a_different_log_starts_over() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&strangers("The database loses all its data"), (), |w| {
            w.run_for(SOON);
            changes(w, B, &row(), 1);
            w.run_for(HEARD);
            sees(w, A, &row(), 1, "B has written it");
            w.run_for(HEARD);

            let keys: Vec<_> = (0..20).map(|n| key_of(&format!("row-{n}"))).collect();
            for key in &keys {
                w.op(A, get(key));
            }
            w.run_for(SOON);

            w.crash(DATABASE);
            w.restart_with_amnesia(DATABASE);
            w.run_for(HEARD + SOON);
            has(
                w,
                LEFT,
                &row(),
                None,
                "the log ends before the server's position, so it's a different log",
            );

            for key in &keys {
                w.op(A, get(key));
            }
            w.run_for(SOON);
            let issued = tokens(w, LEFT, A);
            let count = issued.len();
            let distinct = issued.iter().collect::<BTreeSet<_>>().len();
            w.expect(
                count >= 40 && distinct == count,
                format!(
                    "the server handed out {count} tokens with {distinct} different numbers; \
                     expected at least 40, all different"
                ),
            );
        });
    });
}

#[test]
fn a_new_log_can_grow_as_long_as_the_old_one() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&strangers("The new log becomes as long as the old one was"), (), |w| {
            w.run_for(SOON);
            three_writes(w);
            w.run_for(HEARD);

            w.crash(DATABASE);
            w.restart_with_amnesia(DATABASE);
            w.run_for(HEARD + SOON);
            sees(w, A, &row(), 0, "the database has lost all its data");

            cut(w, LEFT, DATABASE);
            three_writes(w);
            heal(w, LEFT, DATABASE);
            w.run_for(HEARD);
            has(w, LEFT, &row(), None, "it was written, and the log contains it");
        });
    });
}

#[test]
fn a_page_is_as_old_as_the_request_for_it() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&unhurried("The database's answer is slow"), judged(), |w| {
            w.run_for(SOON);
            sees(w, A, &row(), 0, "it was never written");

            w.hold(DATABASE, LEFT);
            let asked = w.run_until(POLL * 2, |w| !w.waiting().is_empty());
            w.expect(asked, "the server should ask for new commits every 50 ms, but it hasn't");

            changes(w, B, &row(), 1);
            w.run_for(ms(100));
            cut(w, LEFT, DATABASE);
            w.deliver(DATABASE, LEFT, |_| true);
            w.run_for(ms(120));

            let late = w.op(A, read());
            w.run_for(ms(20));
            waits(
                w,
                late,
                "its server's last page arrived 130 ms ago, in reply to a request sent 230 ms ago",
            );
        });
    });
}

#[test]
fn a_page_can_invalidate_a_copy_thats_newer_than_the_request() {
    grade("C-I1 QuiescentCoherence", |t| {
        let title = "A row is fetched and written while a question is on its way";
        t.script(&unhurried(title), judged(), |w| {
            w.run_for(SOON);
            w.hold(LEFT, DATABASE);
            let asked = w.run_until(POLL * 2, |w| !w.waiting().is_empty());
            w.expect(asked, "the server should ask for new commits every 50 ms, but it hasn't");

            sees(w, A, &row(), 0, "it was never written");
            changes(w, B, &row(), 1);
            w.run_for(ms(100));

            w.release(LEFT, DATABASE);
            w.run_for(SOON);
            has(
                w,
                LEFT,
                &row(),
                None,
                "it was fetched after the server's request for the page and before the write, \
                 which the log contains",
            );
            within(
                w,
                SOON,
                A,
                get_old(&row()),
                Ret::Stale(Version(0)),
                "left learned about the write at most 9 ms ago, and keeps a stale copy for 100 ms",
            );
        });

        timing::trust_lasts_exactly_from_the_question(t);
    });
}

#[test]
fn a_server_that_was_away_keeps_the_copies_that_are_still_valid() {
    grade("C-I3 HerdBound", |t| {
        t.script(&strangers("A server was cut off, and two rows were written"), judged(), |w| {
            w.run_for(SOON);
            sees(w, A, &row(), 0, "it was never written");
            sees(w, A, &price(), 0, "it was never written");

            cut(w, LEFT, DATABASE);
            // The page starts with a row that `left` has no entry for.
            changes(w, B, &key_of("other"), 1);
            changes(w, B, &row(), 1);
            w.run_for(TRUST + POLL);

            let late = w.op(A, get(&price()));
            w.run_for(SOON);
            waits(
                w,
                late,
                "its server has not read the log for 250 ms, and may trust its copies for 200 ms",
            );

            heal(w, LEFT, DATABASE);
            w.run_for(HEARD);
            told(w, late, Ret::Row(Version(0)), "the server has read the log to the end");
            has(w, LEFT, &row(), None, "it was written, and the log contains it");
            has(w, LEFT, &price(), Some(0), "the log has no gap, and does not contain it");
            w.expect_eq(
                fetched(w, A),
                2,
                "the number of fetches of two rows, when left has had both copies since the \
                 first reads",
            );
            within(
                w,
                SOON,
                A,
                get_old(&row()),
                Ret::Stale(Version(0)),
                "left learned about the write at most 60 ms ago, and keeps a stale copy for 100 ms",
            );
        });

        timing::a_page_in_the_middle_leaves_the_trust_alone(t);
    });
}

#[test]
fn a_server_that_keeps_up_with_the_log_always_serves_its_copies() {
    grade("C-I3 HerdBound", |t| {
        // More than a page of rows is written every 50 ms, and there's a new commit while each
        // response is in flight.
        let log = LogConfig { keep: 1_000, page: 20 };
        let scene = logging(strangers("Another client writes all the time"), log);
        t.script(&scene, judged(), |w| {
            w.run_for(SOON);
            sees(w, A, &price(), 0, "it was never written");

            let mut reads = Vec::new();
            for time in 0..300 {
                w.op(B, put(&key_of("other")));
                reads.push(w.op(A, get(&price())));
                w.run_for(ms(1));
                if let Some(index) = reads.len().checked_sub(4) {
                    told(
                        w,
                        reads[index],
                        Ret::Row(Version(0)),
                        format!(
                            "after {time} ms with one commit per ms, left has a copy, and has \
                             read the log to the end less than 50 ms ago"
                        ),
                    );
                }
            }
        });
    });
}
