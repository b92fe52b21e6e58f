//! Stage 5: tests the driver, which turns a database with prepared transactions into a participant.

mod first_steps;
mod phases;

use crate::support::*;
use dist_commit::{
    Cast, Decision, Gid, Msg, OTHER_DATABASE, Op, Query, Reply, Request, Session, SqlResult, Timer,
    UNDEFINED_OBJECT, Vote, gid_of, name_of,
};
use node::Addr;
use sim::{FaultKind, Faults, Script, ms};

const SERVERS: [Addr; 2] = [SERVER_A, SERVER_B];

#[test]
fn a_transfer_between_two_databases() {
    grade("F-I1 Agreement", |t| {
        t.script(&over_databases(SERVERS), (), |w| {
            succeeds(w, transfer(A, B, 10), "both databases can prepare it");
            let left = prepared_on(w, &SERVERS);
            let text = format!("the transfer is committed, but {left:?} are still prepared");
            w.expect_of(RESOLVE, left.is_empty(), text);
            w.expect_eq(
                money_behind(w, SERVERS),
                [90, 110],
                "balances after a transfer of 10 from A to B",
            );
        });
    });
}

#[test]
fn a_driver_recognizes_its_own_transactions() {
    grade("F-I7 Resolve", |t| {
        let gid = |epoch, seq, at| Gid { epoch, seq, coordinator: Addr(at) };
        let gids =
            [gid(1, 1, 1), gid(0, 0, 0), gid(17, 4_000, 2), gid(u32::MAX, u32::MAX, u32::MAX)];
        for owner in ["shop", "shop-1", "7", "a-b-c"] {
            for participant in [A, B, Addr(0), Addr(u32::MAX)] {
                for gid in gids {
                    let name = name_of(owner, participant, gid);
                    t.check_eq(
                        gid_of(owner, participant, &name),
                        Some(gid),
                        format!(
                            "`gid_of` for {name:?}, which the driver for {owner} at \
                             {participant} prepared"
                        ),
                    );
                }
            }
        }

        let mut foreign_names: Vec<String> = [
            "",
            "payroll-7",
            "shop",
            "shop:",
            "shop:1.1",
            "shop:1.1@1",
            "shop:1.1@1/",
            "shop:1@1/2",
            "shop:+1.1@1/2",
            "shop:01.1@1/2",
            "shop:1.1@1/02",
            "shop:1.1@1/+2",
            "shop:1.1@1/2 ",
            " shop:1.1@1/2",
            "shop: 1.1@1/2",
            "SHOP:1.1@1/2",
            "shop:-1.1@1/2",
            "shop:1.1@1/2/2",
            "shop:1.1.1@1/2",
            "shop:١.1@1/2",
            "shop:1.1@1/٢",
            "shop:4294967296.1@1/2",
            "shop-1.1@1/2",
            "shop:1.01@1/2",
            "shop:1.+1@1/2",
            "shop:1.1@01/2",
            "shop:1.1@+1/2",
            "shop:1.1@1/20",
            "shop:1.1@1/12",
            "shop:1.4294967296@1/2",
            "shop:1.1@4294967296/2",
        ]
        .map(String::from)
        .to_vec();
        foreign_names.push(name_of("shop", B, gid(1, 1, 1)));
        foreign_names.push(name_of("shop-10", A, gid(1, 1, 1)));
        foreign_names.push(name_of("my-shop", A, gid(1, 1, 1)));
        foreign_names.push("x".repeat(200));

        for name in foreign_names {
            t.check_eq(
                gid_of("shop", A, &name),
                None,
                format!("`gid_of` for {name:?}, which the driver for shop at {A} didn't prepare"),
            );
        }
    });
}

/// Has the client, acting as the database, send the driver the `result` of `query`.
#[track_caller]
fn answers(w: &mut Script<Cast>, session: Session, query: Query, result: SqlResult) {
    w.op(CLIENT, Op::Say(A, Msg::Result(session, query, result)));
    w.run_for(ms(5));
}

/// Runs transaction `n` at the driver and asks it to prepare, to which the database responds with
/// `result`. Returns the driver's vote, if any.
#[track_caller]
fn vote_after(w: &mut Script<Cast>, n: u32, result: SqlResult) -> Option<Reply> {
    let gid = tx(n);
    let jobs = [add(A, -10)];
    asks(w, A, gid, work(1, &jobs));
    w.run_for(ms(5));
    let row = dist_commit::Row {
        account: jobs[0].statements[0].account.clone(),
        balance: Some(90),
        writer: None,
    };
    let statement = Query::Run(jobs[0].statements[0].clone());
    answers(w, Session::Of(gid), statement, SqlResult::Row(row));

    let asked = asks(w, A, gid, prepare());
    w.run_for(ms(5));
    let name = name_of(OWNER, A, gid);
    let sent = w.count_sent(
        A,
        CLIENT,
        |msg| matches!(msg, Msg::Query(_, Query::Prepare(target)) if *target == name),
    );
    w.expect_eq(sent, 1, format!("requests to the database to prepare {name:?}"));

    answers(w, Session::Of(gid), Query::Prepare(name), result);
    heard(w, asked)
}

#[test]
fn a_transaction_that_cant_be_prepared_gets_a_no_vote() {
    grade("F-I3 Validity", |t| {
        t.script(&driver_alone(), (), |w| {
            let error = |code: &str| SqlResult::Error(code.into());
            let tag = |tag: &str| SqlResult::Tag(tag.into());
            let cases = [
                (tag("PREPARE TRANSACTION"), Vote::Yes, "the transaction is prepared"),
                (
                    tag("ROLLBACK"),
                    Vote::No,
                    "the transaction had already failed, and was rolled back",
                ),
                (error("42710"), Vote::No, "the name is taken"),
                (error("53400"), Vote::No, "too many transactions are prepared"),
                (error("40001"), Vote::No, "the transaction can't be serialized"),
            ];
            for ((result, vote, reason), n) in cases.into_iter().zip(1..) {
                let text =
                    format!("the driver's vote after the database replied {result:?} ({reason})");
                let reply = vote_after(w, n, result);
                w.expect_of(
                    RESOLVE,
                    reply.is_some(),
                    "the driver didn't answer the request to prepare",
                );
                w.expect_eq(reply, Some(Reply::Vote(vote)), &text);

                let reply = ask(w, A, tx(n), prepare());
                w.expect_eq(
                    reply,
                    Some(Reply::Vote(vote)),
                    format!("{text}, when it's asked again"),
                );
            }
        });

        phases::lost_work_is_a_no(t);
    });
}

/// Has the client, acting as the coordinator, send the driver a decision.
#[track_caller]
fn decides(w: &mut Script<Cast>, gid: Gid, decision: Decision) {
    w.op(CLIENT, Op::Say(A, Msg::Request(gid, Request::Finish(decision))));
    w.run_for(ms(5));
}

#[test]
fn a_driver_doesnt_vote_if_the_connection_breaks_during_the_prepare() {
    grade("F-I3 Validity", |t| {
        t.script(&driver_alone(), (), |w| {
            let vote = vote_after(w, 1, SqlResult::Tag("PREPARE TRANSACTION".into()));
            w.expect_eq(
                vote,
                Some(Reply::Vote(Vote::Yes)),
                "the driver's vote on a prepared transaction",
            );

            let vote = vote_after(w, 2, SqlResult::Lost);
            w.expect_eq(
                vote,
                None,
                "the database may have prepared the transaction, or may still do so. The \
                 driver's vote",
            );

            // The coordinator decides without this vote. Later, the driver finds out that the
            // database did prepare the transaction.
            decides(w, tx(2), Decision::Abort);
            let name = name_of(OWNER, A, tx(2));
            w.fire(A, &Timer::Sweep);
            w.run_for(ms(5));
            let found = SqlResult::Prepared(vec![name.clone()]);
            answers(w, Session::Control, Query::PreparedXacts, found);

            decides(w, tx(2), Decision::Abort);
            let rollbacks = w.count_sent(A, CLIENT, |msg| match msg {
                Msg::Query(_, Query::RollbackPrepared(target)) => *target == name,
                _ => false,
            });
            w.expect(
                rollbacks > 0,
                "the transaction was aborted, so the driver should roll it back",
            );
        });

        t.script(&over_databases(SERVERS), (), |w| {
            does(w, tx(1), 1, &[add(A, -10)]);
            decides(w, tx(1), Decision::Abort);
            w.run_for(SWEEP);
            let balances = does(w, tx(2), 1, &[add(A, -20)]);
            w.expect_eq(
                balances,
                vec![Some(80)],
                "the balance after an unprepared transaction was aborted and the next one \
                 withdrew 20",
            );
        });

        phases::a_copy_gets_no_early_vote(t);
    });
}

/// Gives the nodes time to recover, and then expects that nothing is still prepared, and that both
/// databases applied the transfer or neither did. If `committed`, both must have.
#[track_caller]
fn expect_resolved(w: &mut Script<Cast>, servers: [Addr; 2], committed: bool, when: &str) {
    w.run_for(ms(1_500));
    let still_prepared = prepared_on(w, &servers);
    w.expect_eq(
        still_prepared,
        Vec::new(),
        format!("{when}. Transactions that are still prepared"),
    );
    let money = money_behind(w, servers);
    if committed {
        w.expect_eq(money, [90, 110], format!("{when}, and the client was told `Committed`"));
    } else {
        w.expect(
            money == [90, 110] || money == [100, 100],
            format!(
                "{when}. Both databases should have moved 10, or neither, but they have {money:?}"
            ),
        );
    }
}

#[test]
fn the_coordinator_and_the_drivers_can_be_killed_at_any_moment() {
    grade("F-I7 Resolve", |t| {
        // B's database is slower, so trying every millisecond hits all six points: before the first
        // prepare, between the prepares, after the votes, after the decision, between the commits,
        // and before the end record.
        for time in 0..30 {
            t.script(&over_databases(SERVERS), (), |w| {
                w.delay(B, SERVER_B, ms(3));
                let (id, _) = starts(w, transfer(A, B, 10));
                w.run_for(ms(time));
                let committed = is_committed(w, id);

                for node in [COORDINATOR, A, B] {
                    w.crash(node);
                }
                w.run_for(ms(20));
                for node in [A, B, COORDINATOR] {
                    w.restart(node);
                }

                let when = format!(
                    "the coordinator and drivers were killed after {time} ms and restarted"
                );
                expect_resolved(w, SERVERS, committed, &when);
                succeeds(w, transfer(A, B, 1), "all locks should be released");
            });
        }
    });
}

#[test]
fn a_transaction_that_was_prepared_too_late_is_rolled_back() {
    grade("F-I7 Resolve", |t| {
        t.script(&over_databases(SERVERS), (), |w| {
            succeeds(w, transfer(A, B, 10), "both databases can prepare it");

            let is_prepare = |msg: &Msg| matches!(msg, Msg::Query(_, Query::Prepare(_)));
            let is_row = |msg: &Msg| matches!(msg, Msg::Result(_, _, SqlResult::Row(_)));
            let before = w.count_sent(SERVER_B, B, is_row);
            let (id, _) = starts(w, transfer(A, B, 10));
            let worked = w.run_until(MOMENT, |w| w.count_sent(SERVER_B, B, is_row) > before);
            w.expect(worked, "B's database should be asked to do its work");

            w.hold(B, SERVER_B);
            w.run_for(ms(300));
            w.expect(
                is_aborted(w, id),
                "B's database didn't reply in time, so the transfer should be aborted",
            );

            while w.waiting().iter().any(|(_, _, msg)| !is_prepare(msg)) {
                w.deliver(B, SERVER_B, |msg| !is_prepare(msg));
            }
            w.run_for(ms(5));
            w.release(B, SERVER_B);
            w.run_for(SWEEP * 3);

            let still_prepared = prepared_on(w, &SERVERS);
            w.expect_eq(
                still_prepared,
                Vec::new(),
                "the database prepared the transaction after it was aborted. Still prepared \
                 after three sweeps",
            );
            w.expect_eq(
                money_behind(w, SERVERS),
                [90, 110],
                "only the first transfer should be committed. Balances",
            );
        });

        phases::an_abort_in_every_phase(t);
    });
}

#[test]
fn two_databases_on_one_server() {
    grade("F-I7 Resolve", |t| {
        let servers = [SERVER_A, SERVER_A];
        t.script(&over_databases(servers), (), |w| {
            succeeds(w, transfer(B, A, 10), "both databases can prepare it");
            w.expect_eq(
                money_behind(w, servers),
                [110, 90],
                "balances after a transfer of 10 from B to A",
            );

            succeeds(w, transfer(A, B, 10), "both databases can prepare it");
            let (id, _) = starts(w, transfer(A, B, 10));
            w.run_until(MOMENT, |w| is_committed(w, id));
            w.expect(
                is_committed(w, id),
                "both databases can prepare the transfer, so it should be committed",
            );

            for node in [COORDINATOR, A, B] {
                w.crash(node);
                w.restart(node);
            }
            expect_resolved(
                w,
                servers,
                true,
                "everything but the database server was killed and restarted",
            );
        });
    });
}

#[test]
fn someone_elses_prepared_transactions_are_left_alone() {
    grade("F-I7 Resolve", |t| {
        t.script(&over_databases(SERVERS), (), |w| {
            let others = ["payroll-7".to_owned(), name_of("shop-2", A, tx(2))];
            for (name, n) in others.iter().zip(1..) {
                let session = Session::Of(tx(n));
                let statement = on(A, 1, dist_commit::Action::Read).statements[0].clone();
                for query in [Query::Run(statement), Query::Prepare(name.clone())] {
                    w.op(CLIENT, Op::Say(SERVER_A, Msg::Query(session, query)));
                    w.run_for(ms(5));
                }
            }
            w.expect_eq(
                prepared_on(w, &SERVERS),
                others.to_vec(),
                "transactions that someone else prepared",
            );

            succeeds(
                w,
                transfer(A, B, 10),
                "the other prepared transactions don't lock any account",
            );

            w.run_for(SWEEP * 10);
            restarts(w, A);
            w.run_for(SWEEP * 2);
            let still_prepared = prepared_on(w, &SERVERS);
            w.expect_eq(
                still_prepared,
                others.to_vec(),
                "someone else's transactions that are still prepared",
            );

            let inquiries = w.count_sent(A, CLIENT, |msg| matches!(msg, Msg::Inquiry(_)));
            w.expect_eq(
                inquiries,
                0,
                "the driver's inquiries about a transaction that it didn't prepare",
            );
        });

        phases::every_orphan_is_asked_about(t);
    });
}

#[test]
fn a_commit_may_be_carried_out_twice() {
    grade("F-I9 SafeForget", |t| {
        t.script(&over_databases(SERVERS), (), |w| {
            let is_commit = |msg: &Msg| matches!(msg, Msg::Query(_, Query::CommitPrepared(_)));
            let (id, gid) = starts(w, transfer(A, B, 10));
            w.run_until(MOMENT, |w| w.count_sent(B, SERVER_B, is_commit) > 0);
            w.drop_next(SERVER_B, B, 1);
            w.run_for(ms(10));
            w.expect(
                is_committed(w, id),
                "both databases prepared the transfer, so it should be committed",
            );
            w.expect_eq(
                money_behind(w, SERVERS),
                [90, 110],
                "both databases should have committed the transfer. Balances",
            );
            w.expect_eq(
                unfinished(w),
                vec![gid],
                "the reply from B's database was lost. `committed`",
            );

            w.run_for(ms(1_000));
            w.expect_eq(
                unfinished(w),
                Vec::new(),
                "B's database says that there's no such transaction (42704), because it already \
                 committed it. `committed`",
            );
        });

        phases::a_commit_ends_with_its_result(t);
    });
}

#[test]
fn not_every_error_ends_a_transaction() {
    grade("F-I9 SafeForget", |t| {
        t.script(&driver_alone(), (), |w| {
            let error = |code: &str| SqlResult::Error(code.into());
            let cases = [
                (
                    error(OTHER_DATABASE),
                    "the driver is connected to another database on the server",
                ),
                (error("57P03"), "the database is starting"),
                (SqlResult::Lost, "the connection broke"),
            ];
            for ((result, reason), n) in cases.into_iter().zip(1..) {
                let gid = tx(n);
                let vote = vote_after(w, n, SqlResult::Tag("PREPARE TRANSACTION".into()));
                w.expect_eq(
                    vote,
                    Some(Reply::Vote(Vote::Yes)),
                    "the driver's vote on a prepared transaction",
                );

                let commit = asks(w, A, gid, Request::Finish(Decision::Commit));
                w.run_for(ms(5));
                let query = || Query::CommitPrepared(name_of(OWNER, A, gid));
                answers(w, Session::Control, query(), result);
                w.expect_eq(
                    heard(w, commit),
                    None,
                    format!("{reason}, so the transaction is still prepared. The acknowledgment"),
                );

                answers(w, Session::Control, query(), error(UNDEFINED_OBJECT));
                w.expect_eq(
                    heard(w, commit),
                    Some(Reply::Finished(Decision::Commit)),
                    "the transaction had already ended. The acknowledgment",
                );
            }
        });
    });
}

#[test]
fn random_runs_over_two_databases() {
    const DRIVERS: &[Addr] = &[A, B];
    grade("F-I7 Resolve", |t| {
        let faults =
            Faults { duplicate: 0.0, crash: 0.02, crash_in_handler: 0.002, ..Faults::network() };
        let killed = [COORDINATOR, A, B];
        let faults =
            faults.only(FaultKind::Crash, &killed).only(FaultKind::CrashInHandler, &killed);

        let mut scene = over_databases_with(SERVERS, wide_accounts);
        scene.fifo = false;
        let scene =
            ["Ann", "Ben"].iter().fold(scene, |scene, name| mover(scene, name, DRIVERS, WIDE));
        let accounts = DRIVERS.len() * WIDE as usize;
        let sums = Conservation { accounts, total: accounts as i64 * START };
        let scene = scene.with_faults(faults).lasting(ms(2_000), ms(3_000));
        t.swarm(&scene, (ClientTruth::default(), Resolve, sums));
    });
}
