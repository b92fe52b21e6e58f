//! Stage 5: tests how the driver handles requests, duplicates and the sweep for orphans in each
//! phase of a transaction.

use super::{SERVERS, answers, decides, vote_after};
use crate::support::*;
use dist_commit::{
    Cast, CastConfig, Decision, Gid, Msg, OTHER_DATABASE, Op, Query, Reply, Request, Session,
    SqlResult, Timer, UNDEFINED_OBJECT, View, Vote, name_of,
};
use sim::{Script, Test, ms};

/// Returns the transactions in the view of the driver at [`A`].
fn driver_transactions(w: &Script<Cast>) -> Vec<Gid> {
    match w.view(A) {
        Some(View::Driver(driver)) => driver.transactions,
        other => panic!("{A} should be a driver, but its view is {other:?}"),
    }
}

fn prepared() -> SqlResult {
    SqlResult::Tag("PREPARE TRANSACTION".into())
}

/// Returns how many yes votes, and how many other votes, the driver has sent for `gid`.
fn count_votes(w: &Script<Cast>, gid: Gid) -> (usize, usize) {
    let is_vote =
        |msg: &Msg| matches!(msg, Msg::Reply(voted_on, Reply::Vote(_)) if *voted_on == gid);
    let yes = w.count_sent(A, CLIENT, |msg| *msg == Msg::Reply(gid, Reply::Vote(Vote::Yes)));
    (yes, w.count_sent(A, CLIENT, is_vote) - yes)
}

/// Checks that a duplicate request to prepare gets no vote while the database is still handling the
/// first one, or after the database's response was lost.
pub fn a_copy_gets_no_early_vote(t: &mut Test) {
    t.script(&over_databases(SERVERS), (), |w| {
        does(w, tx(1), 1, &[add(A, -10)]);
        w.hold(A, SERVER_A);
        for _ in 0..2 {
            ask(w, A, tx(1), prepare());
            w.expect_eq(
                count_votes(w, tx(1)),
                (0, 0),
                "the database hasn't replied yet. The driver's votes (yes, other)",
            );
        }

        w.release(A, SERVER_A);
        w.run_for(ms(5));
        let (yes, other) = count_votes(w, tx(1));
        w.expect(
            yes > 0 && other == 0,
            format!(
                "the database prepared the transaction, so the driver should only vote yes, but \
                 it sent {yes} yes votes and {other} others"
            ),
        );
        votes(w, A, tx(1), Vote::Yes);
    });

    t.script(&driver_alone(), (), |w| {
        vote_after(w, 1, SqlResult::Lost);
        ask(w, A, tx(1), prepare());
        w.expect_eq(
            count_votes(w, tx(1)),
            (0, 0),
            "the database may have prepared the transaction, and the driver is asked again. Its \
             votes (yes, other)",
        );
    });
}

/// Checks that the driver votes no if its restart broke the connection that the transaction used.
pub fn lost_work_is_a_no(t: &mut Test) {
    t.script(&over_databases(SERVERS), (), |w| {
        does(w, tx(1), 1, &[add(A, -10)]);
        restarts(w, A);
        for _ in 0..2 {
            votes(w, A, tx(1), Vote::No);
        }
        w.expect_eq(
            prepared_on(w, &SERVERS),
            Vec::new(),
            "transactions that are prepared after a no vote",
        );
    });
}

/// Sends an abort twice in each phase, and checks that nothing is left of the transaction after the
/// next sweep.
pub fn an_abort_in_every_phase(t: &mut Test) {
    for phase in ["is working", "is being prepared", "is prepared", "was prepared before a restart"]
    {
        t.script(&over_databases(SERVERS), (), |w| {
            does(w, tx(1), 1, &[add(A, -10)]);
            if phase == "is being prepared" {
                w.hold(A, SERVER_A);
            }
            if phase != "is working" {
                ask(w, A, tx(1), prepare());
            }
            if phase == "was prepared before a restart" {
                restarts(w, A);
            }

            for _ in 0..2 {
                decides(w, tx(1), Decision::Abort);
            }
            w.release(A, SERVER_A);
            w.run_for(ms(5));

            let inquiries =
                |w: &Script<Cast>| w.count_sent(A, CLIENT, |msg| *msg == Msg::Inquiry(tx(1)));
            let before = inquiries(w);
            w.fire(A, &Timer::Sweep);
            w.run_for(ms(5));
            if inquiries(w) > before {
                decides(w, tx(1), Decision::Abort);
            }

            let when = format!("a transaction that {phase} is aborted");
            w.expect_eq(prepared_on(w, &SERVERS), Vec::new(), format!("{when}. Still prepared"));
            w.expect_eq(
                driver_transactions(w),
                vec![],
                format!("{when}. The driver's transactions"),
            );
            let is_ack = |msg: &Msg| matches!(msg, Msg::Reply(_, Reply::Finished(_)));
            let sent = w.count_sent(A, CLIENT, is_ack);
            w.expect_eq(sent, 0, format!("{when}. Acknowledgments sent"));

            let balances = does(w, tx(2), 1, &[add(A, -20)]);
            w.expect_eq(
                balances,
                vec![Some(80)],
                format!("{when}. The balance after the next one withdraws 20 from 100"),
            );
        });
    }
}

/// Checks that the driver only acknowledges a commit once the database has completed it, and then
/// forgets the transaction, even if it restarted after voting.
pub fn a_commit_ends_with_its_result(t: &mut Test) {
    let final_results =
        [SqlResult::Tag("COMMIT PREPARED".into()), SqlResult::Error(UNDEFINED_OBJECT.into())];
    for (final_result, restart) in
        final_results.iter().flat_map(|final_result| [(final_result, false), (final_result, true)])
    {
        t.script(&driver_alone(), (), |w| {
            vote_after(w, 1, prepared());
            if restart {
                restarts(w, A);
            }

            let query = Query::CommitPrepared(name_of(OWNER, A, tx(1)));
            let inconclusive = [SqlResult::Lost, SqlResult::Error(OTHER_DATABASE.into())];
            for (result, n) in inconclusive.iter().chain([final_result]).zip(1..) {
                let commit = asks(w, A, tx(1), Request::Finish(Decision::Commit));
                w.run_for(ms(5));
                let is_commit_query =
                    |msg: &Msg| matches!(msg, Msg::Query(_, sent) if *sent == query);
                let sent = w.count_sent(A, CLIENT, is_commit_query);
                w.expect(
                    sent >= n,
                    format!(
                        "the decision arrived {n} times, but the driver only sent {query:?} \
                         {sent} times"
                    ),
                );

                answers(w, Session::Control, query.clone(), result.clone());
                let context = format!("the database replied {result:?}");
                let expected =
                    (result == final_result).then_some(Reply::Finished(Decision::Commit));
                w.expect_eq(heard(w, commit), expected, format!("{context}. The acknowledgment"));
            }
            w.expect_eq(
                driver_transactions(w),
                vec![],
                "the commit has ended. The driver's transactions",
            );
        });
    }
}

/// Checks that the driver asks about every transaction that it prepared, whether or not it
/// remembers it, and never ends one without a decision.
pub fn every_orphan_is_asked_about(t: &mut Test) {
    let scene = driver_alone().node(COORDINATOR, "other", "client", CastConfig::Client);
    t.script(&scene, (), |w| {
        vote_after(w, 1, prepared());
        vote_after(w, 2, SqlResult::Lost);

        let ours = [tx(1), tx(2), tx(3), Gid { coordinator: COORDINATOR, ..tx(4) }];
        let mut names = vec!["payroll-7".to_owned(), name_of(OWNER, B, tx(5))];
        names.extend(ours.map(|gid| name_of(OWNER, A, gid)));
        for _ in 0..3 {
            let found = SqlResult::Prepared(names.clone());
            w.op(CLIENT, Op::Say(A, Msg::Result(Session::Control, Query::PreparedXacts, found)));
            w.run_for(SWEEP);
        }

        for gid in ours {
            let asked = w.count_sent(A, gid.coordinator, |msg| *msg == Msg::Inquiry(gid));
            w.expect(
                asked > 0,
                format!("{gid} is still prepared, so the driver should ask its coordinator"),
            );
        }

        let asked = w.count_sent(A, CLIENT, |msg| *msg == Msg::Inquiry(tx(5)));
        w.expect_eq(asked, 0, "inquiries about another driver's transaction");
        let ended = w.count_sent(A, CLIENT, |msg| {
            matches!(msg, Msg::Query(_, Query::CommitPrepared(_) | Query::RollbackPrepared(_)))
        });
        w.expect_eq(ended, 0, "queries that end a transaction without a decision");
    });
}
