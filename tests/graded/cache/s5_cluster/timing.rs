//! Stage 5: tests when a follower polls for commits, and how long it trusts its copies.

use super::*;

/// Waits for `left` to poll for commits, and holds that request in the network.
#[track_caller]
fn hold_next_poll(w: &mut Script<Cast>) {
    w.hold(LEFT, DATABASE);
    let asked = w.run_until(POLL * 2, |w| !w.waiting().is_empty());
    w.expect(asked, "the server should ask for new commits every 50 ms, but it hasn't");
}

/// Has B write an unrelated row `count` times.
#[track_caller]
fn write_other_row(w: &mut Script<Cast>, count: u64) {
    for version in 1..=count {
        changes(w, B, &key_of("other"), version);
    }
}

pub(super) fn trust_lasts_exactly_from_the_question(t: &mut Test) {
    // The page is empty, has a commit, or begins after a gap.
    for commits in [0, 1, 3] {
        t.script(&keeping(unhurried("The database's last answer is slow"), 2), (), |w| {
            w.run_for(SOON);
            hold_next_poll(w);
            let polled_at = w.now();
            write_other_row(w, commits);
            w.run_for(ms(40));
            w.deliver(LEFT, DATABASE, |_| true);

            let context =
                format!("the last page had {commits} new commits, and the request for it is");
            w.run_for(TRUST - ms(1) - w.now().since(polled_at));
            w.expect(
                server(w, LEFT).answers,
                format!("{context} 199 ms old, but the server does not return its copies"),
            );

            w.run_for(ms(2));
            w.expect(
                !server(w, LEFT).answers,
                format!("{context} 201 ms old, but the server still returns its copies"),
            );
        });
    }
}

pub(super) fn a_page_in_the_middle_leaves_the_trust_alone(t: &mut Test) {
    t.script(&unhurried("The first of two pages arrives"), (), |w| {
        w.run_for(SOON);
        hold_next_poll(w);
        let polled_at = w.now();
        write_other_row(w, 3);
        w.deliver(LEFT, DATABASE, |_| true);

        // The last response that reached the end of the log was for the previous poll, which is
        // older by 50 ms plus one round trip.
        let context = "the server has read only two of three new commits, and last reached \
                       the end of the log";
        w.run_for(ms(140) - w.now().since(polled_at));
        w.expect(
            server(w, LEFT).answers,
            format!("{context} less than 200 ms ago, but it does not return its copies"),
        );

        w.run_for(ms(15));
        w.expect(
            !server(w, LEFT).answers,
            format!("{context} more than 200 ms ago, but it still returns its copies"),
        );
    });
}

pub(super) fn after_a_gap_no_copy_stays_and_the_server_reads_on(t: &mut Test) {
    // After the gap, the log has either one page or three.
    for keep in [2, 6] {
        t.script(&keeping(unhurried("A server has missed commits"), keep), (), |w| {
            w.run_for(SOON);
            sees(w, A, &price(), 0, "it was never written");
            w.run_for(SOON);

            hold_next_poll(w);
            write_other_row(w, 7);
            w.release(LEFT, DATABASE);
            w.run_for(SOON);
            let view = server(w, LEFT);
            w.expect_eq(
                view.copies,
                Vec::new(),
                "the server's copies, valid or stale, after it missed commits",
            );
            w.expect_eq(
                view.position,
                Some(Position(7)),
                "the server's position 9 ms after it found the gap, since it should ask for each \
                 page right away",
            );

            changes(w, B, &row(), 1);
            w.run_for(HEARD);
            w.expect_eq(
                server(w, LEFT).position,
                Some(Position(8)),
                "the server's position 60 ms after the next commit, since it should ask every 50 \
                 ms",
            );
        });
    }
}

/// Calls the server's handler directly, because none of the lab's clients sends a `Set`.
pub(super) fn a_server_that_is_behind_stores_a_set(t: &mut Test) {
    use cache::{CacheReply, CacheRequest, Follower, RequestId};
    use node::driver::{self, Effect, Files, Input, Moment, Output};

    let wall = node::WallTime::from_unix_micros(0);
    let moment = Moment { me: LEFT, now: node::LocalTime::default(), wall };
    let cfg = following();
    let mut files = Files::default();
    let mut server: Follower = driver::boot(moment, &cfg, &mut files, &mut Output::default());

    for (request, expected) in [
        (CacheRequest::Set { key: row(), version: Version(4) }, CacheReply::Stored),
        (CacheRequest::Get { key: row() }, CacheReply::Behind { old: Some(Version(4)) }),
    ] {
        let text = format!("the reply to {request:?}, from a server that has not read the log yet");
        let input = Input::Message(A, Msg::ToCache(RequestId(1), request));
        let mut out = Output::default();
        driver::step(&mut server, moment, &cfg, &mut files, input, &mut out);
        let msg = Msg::FromCache(RequestId(1), expected);
        t.check_eq(out.effects, vec![Effect::Send { to: A, msg }], text);
    }
}

pub(super) fn a_last_page_with_commits_is_the_end_too(t: &mut Test) {
    t.script(&unhurried("The last page has a commit"), (), |w| {
        w.run_for(SOON);
        hold_next_poll(w);
        write_other_row(w, 1);
        w.release(LEFT, DATABASE);

        let polls =
            |w: &Script<Cast>| w.count_sent(LEFT, DATABASE, |msg| matches!(msg, Msg::ToLog(..)));
        let before = polls(w);
        let arrived = w.run_until(SOON, |w| server(w, LEFT).position == Some(Position(1)));
        w.expect(arrived, "the database replied with one commit, but the server has not read it");

        for (step, expected) in [(45, 0), (6, 1)] {
            w.run_for(ms(step));
            w.expect_eq(
                polls(w) - before,
                expected,
                "the number of new requests 45 ms and then 51 ms after the server reached the \
                 end of the log",
            );
        }
    });
}
