//! Stage 4: tests work that has to wait for a lock: the order in which it resumes, its timer, and
//! deadlocks among several transactions.

use crate::support::*;
use dist_commit::{
    Action, Cast, CastConfig, Decision, Gid, Job, Msg, Op, ParticipantConfig, Refused, Reply,
    Request, Vote,
};
use node::OpId;
use sim::{Script, Test, ms};

/// Returns a job for account `n` of bank A in a [`wide`] scenario.
fn on_account(n: u32, action: Action) -> Job {
    named(A, &format!("a{n}"), action)
}

/// Sends `jobs` to bank A, and expects them to block.
#[track_caller]
fn waits(w: &mut Script<Cast>, gid: Gid, step: u32, jobs: &[Job]) -> OpId {
    let id = asks(w, A, gid, work(step, jobs));
    w.run_for(ms(3));
    w.expect_eq(heard(w, id), None, format!("the work of {gid} should wait. Its reply"));
    id
}

/// Checks that blocked work resumes in order of arrival, continues where it stopped, and keeps the
/// locks that it already has.
pub fn work_goes_on_in_its_order(t: &mut Test) {
    t.script(&wide(locking()), (), |w| {
        does(w, tx(9), 1, &[on_account(0, Action::Add(1))]);
        let order = [5, 3, 6, 4];
        let ops = order.map(|n| {
            waits(
                w,
                tx(n),
                1,
                &[
                    on_account(n, Action::Add(1)),
                    on_account(0, Action::Add(1)),
                    on_account(n, Action::Read),
                ],
            )
        });

        commits(w, A, tx(9));
        for ((n, id), balance) in order.into_iter().zip(ops).zip(102..) {
            let balances = left_by(w, tx(n), heard(w, id));
            w.expect_eq(
                balances,
                vec![Some(101), Some(balance), Some(101)],
                format!("work arrived in the order {order:?}: the rows of {}", tx(n)),
            );
            commits(w, A, tx(n));
        }
    });

    t.script(&wide(locking()), (), |w| {
        does(w, tx(9), 1, &[on_account(1, Action::Add(1))]);
        let reader =
            waits(w, tx(3), 1, &[on_account(0, Action::Share), on_account(1, Action::Share)]);
        let writers = [0, 1].map(|n| waits(w, tx(1 + n), 1, &[on_account(n, Action::Add(1))]));

        commits(w, A, tx(9));
        left_by(w, tx(3), heard(w, reader));
        let early = writers.map(|id| heard(w, id));
        w.expect_eq(
            early,
            [None, None],
            "a reader that had to wait now holds both locks. The writers' replies",
        );

        votes(w, A, tx(3), Vote::ReadOnly);
        for (id, n) in writers.into_iter().zip(1..) {
            left_by(w, tx(n), heard(w, id));
        }
    });
}

/// Checks that an abort drops the transaction's waiting work, and unblocks the work queued after
/// it.
pub fn ended_work_is_dropped(t: &mut Test) {
    t.script(&wide(locking()), (), |w| {
        does(w, tx(9), 1, &[on_account(0, Action::Share)]);
        waits(w, tx(2), 1, &[on_account(0, Action::Add(1))]);
        let reader = waits(w, tx(1), 1, &[on_account(0, Action::Share)]);

        aborts(w, A, tx(2));
        left_by(w, tx(1), heard(w, reader));

        for n in [9, 1] {
            votes(w, A, tx(n), Vote::ReadOnly);
        }
        let bank = see_bank(w, A);
        w.expect_eq(
            (bank.branches, bank.waiting),
            (vec![], vec![]),
            "all transactions have ended. What's left in the bank (branches, waiting work)",
        );
    });
}

/// Checks a chain of rejections, where each one unlocks the account that the previous work in the
/// queue is waiting for.
pub fn refusals_follow_each_other(t: &mut Test) {
    t.script(&wide(locking()), (), |w| {
        for n in 1..=5 {
            does(w, tx(n), 1, &[on_account(n, Action::Add(1))]);
        }
        let ops = [1, 2, 3, 4].map(|n| waits(w, tx(n), 2, &[on_account(n + 1, Action::Add(-200))]));

        commits(w, A, tx(5));
        for id in ops {
            w.expect_eq(
                heard(w, id),
                Some(Reply::Refused(Refused::Overdrawn)),
                "four transactions wait in a chain, and each overdraws its account. One of the \
                 replies",
            );
        }
    });
}

/// Checks that work doesn't give up if its timer fires after it got its lock.
pub fn a_late_timer_ends_nothing(t: &mut Test) {
    t.script(&wide(locking()), (), |w| {
        does(w, tx(1), 1, &[on_account(0, Action::Share)]);
        does(w, tx(2), 1, &[on_account(1, Action::Add(1))]);
        waits(w, tx(3), 1, &[on_account(0, Action::Share), on_account(1, Action::Add(1))]);
        commits(w, A, tx(2));
        w.run_for(ms(1_000));
        votes(w, A, tx(3), Vote::Yes);
    });
}

/// Checks that work waits for `lock_patience` before it gives up, and that other requests don't
/// postpone that.
pub fn a_busy_bank_breaks_a_deadlock(t: &mut Test) {
    let patience = bank_config(4, A).lock_patience;
    t.script(&wide(locking()), (), |w| {
        for n in [1, 2] {
            does(w, tx(n), 1, &[on_account(n, Action::Add(1))]);
        }
        waits(w, tx(1), 2, &[on_account(2, Action::Add(1))]);
        let younger = waits(w, tx(2), 2, &[on_account(1, Action::Add(1))]);
        // Each round takes 10 ms.
        let rounds = patience.as_millis() as u32 / 10;
        for round in 1..=rounds * 3 / 2 {
            w.op(
                CLIENT,
                Op::Say(A, Msg::Request(tx(2), work(2, &[on_account(1, Action::Add(1))]))),
            );
            does(w, tx(2 + round), 1, &[on_account(0, Action::Add(1))]);
            commits(w, A, tx(2 + round));
            if round < rounds {
                let text = "the work hasn't waited for `lock_patience` yet. Its reply";
                w.expect_eq(heard(w, younger), None, text);
            }
        }
        let text = "two transactions have been deadlocked for 1.5 times `lock_patience`, while \
                    other requests and copies kept the bank busy. The younger one's reply";
        w.expect_eq(heard(w, younger), Some(Reply::Refused(Refused::Deadlock)), text);
    });
}

/// Checks that an earlier step's wait neither shortens nor lengthens the next one's, and that the
/// work that gives up makes way without any further request.
pub fn each_step_has_its_own_patience(t: &mut Test) {
    let patience = bank_config(4, A).lock_patience;
    // `bank-server` has to break deadlocks without `recovers`.
    for recovers in [true, false] {
        let scene = wide(locking()).configured(|_, cfg| {
            if let CastConfig::Participant(cfg) = cfg {
                cfg.recovers = recovers;
            }
        });
        t.script(&scene, (), |w| {
            let change = |n| [on_account(n, Action::Add(1))];
            for n in [1, 3] {
                does(w, tx(n), 1, &change(n));
            }
            waits(w, tx(2), 1, &change(3));
            w.run_for(patience / 2);
            commits(w, A, tx(3));

            let older = waits(w, tx(1), 2, &change(3));
            let younger = waits(w, tx(2), 2, &change(1));
            w.run_for(patience - ms(10));
            let text =
                "the transaction's second step hasn't waited for `lock_patience` yet. Its reply";
            w.expect_eq(heard(w, younger), None, text);

            one_gives_up(w, &[(tx(1), older), (tx(2), younger)], "(one of them has waited before)");
            let text = "the younger one gave up, so the older one should get its lock and its rows";
            w.expect(matches!(heard(w, older), Some(Reply::Rows { .. })), text);
            if recovers {
                refuses(w, tx(2), 1, &change(5), Refused::Lost);
            }
        });
    }
}

/// Checks work that rightly keeps waiting for a younger transaction, and then runs into an older one.
pub fn a_deadlock_can_form_during_a_wait(t: &mut Test) {
    t.script(&wide(locking()), (), |w| {
        let change = |n| on_account(n, Action::Add(1));
        for n in 1..=3 {
            does(w, tx(n), 1, &[change(n)]);
        }
        let cycle = [
            (tx(2), waits(w, tx(2), 2, &[change(3), change(1)])),
            (tx(1), waits(w, tx(1), 2, &[change(2)])),
        ];
        w.run_for(ms(350));
        commits(w, A, tx(3));
        one_gives_up(w, &cycle, "(one of them first waited a long time for a third)");
    });
}

/// Checks that work that's still waiting doesn't run twice, and gets neither a yes nor a commit.
pub fn half_done_work_is_not_committed(t: &mut Test) {
    let jobs = [add(A, -10), on(A, 1, Action::Add(10))];
    for request in [prepare(), Request::Finish(Decision::Commit), work(1, &jobs)] {
        t.script(&locking(), (), |w| {
            does(w, tx(2), 1, &[on(A, 1, Action::Add(1))]);
            waits(w, tx(1), 1, &jobs);
            ask(w, A, tx(1), request.clone());
            let when = format!("a transfer had done half of its work when {request:?} arrived");
            let is_yes = |msg: &Msg| matches!(msg, Msg::Reply(_, Reply::Vote(Vote::Yes)));
            w.expect_eq(w.count_sent(A, CLIENT, is_yes), 0, format!("{when}. Yes votes"));
            let confirmation = Msg::Reply(tx(1), Reply::Finished(Decision::Commit));
            let confirmed = w.count_sent(A, CLIENT, |msg| *msg == confirmation);
            w.expect_eq(confirmed, 0, format!("{when}. Replies that say that it's committed"));

            commits(w, A, tx(2));
            if matches!(request, Request::Work { .. }) {
                commits(w, A, tx(1));
                holds(w, A, [90, 111], &when);
            } else {
                holds(w, A, [100, 101], &when);
            }
        });
    }
}

/// Checks that waiting work doesn't keep its locks once its coordinator or its client is gone.
pub fn abandoned_work_frees_its_locks(t: &mut Test) {
    let jobs = [on(A, 1, Action::Add(1)), add(A, -1)];
    let scene = coordinated(4, &[A]).configured(|_, cfg| {
        if let CastConfig::Participant(cfg) = cfg {
            cfg.lock_patience = cfg.silence * 2;
        }
    });
    t.script(&scene, Promise::default(), |w| {
        does(w, tx(2), 1, &[add(A, -10)]);
        votes(w, A, tx(2), Vote::Yes);
        let abandoned = waits(w, tx(1), 1, &jobs);
        w.run_for(bank_config(4, A).silence * 3 / 2);
        let bank = see_bank(w, A);
        let is_left = bank.branches.iter().any(|branch| branch.gid == tx(1));
        let text = "the bank should give up on waiting work after `silence` too";
        w.expect(!is_left && bank.waiting.is_empty(), text);
        let text = "the reply to waiting work that the bank gave up on";
        w.expect_eq(heard(w, abandoned), Some(Reply::Refused(Refused::Lost)), text);
    });

    let mut served = Served::boot(bank_config(4, A));
    served.op(1, tx(1), work(1, &[add(A, -10)]));
    served.op(2, tx(2), work(1, &jobs));
    served.op(3, tx(3), work(1, &jobs[..1]));
    let replies = served.cancel(2);
    let goes_on = replies.iter().any(|reply| matches!(reply, (3, Reply::Rows { .. })));
    let text = "a client canceled work that was waiting, so `on_cancel` should abort its \
                transaction, and the work that was waiting for that one should get its rows";
    t.check(goes_on, format!("{text}. The replies (operation, reply) were {replies:?}"));
}

/// Checks that work from `on_op` waits and continues like any other, and that canceling an
/// operation that has its reply changes nothing.
pub fn an_operation_wakes_the_others(t: &mut Test) {
    for decision in [Decision::Commit, Decision::Abort] {
        let mut served = Served::boot(ParticipantConfig { recovers: false, ..bank_config(4, A) });
        served.op(1, tx(1), work(1, &[add(A, -10)]));
        served.op(2, tx(2), work(1, &[on(A, 1, Action::Add(1))]));
        let mut replies = served.op(3, tx(2), work(2, &[add(A, -10)]));
        replies.extend(served.cancel(1));
        replies.extend(served.cancel(2));
        let text = "work waits for a lock, and two operations that are done get canceled. \
                    The replies (operation, reply)";
        t.check_eq(replies, vec![], text);

        let replies = served.op(4, tx(1), Request::Finish(decision));
        let goes_on = replies.iter().any(|reply| matches!(reply, (3, Reply::Rows { .. })));
        let text =
            format!("`on_op` got the holder's {decision:?}, so the waiting work should go on");
        t.check(goes_on, format!("{text}. The replies (operation, reply) were {replies:?}"));
    }
}

/// Expects at least one of the deadlocked transactions in `cycle` to give up and release its locks,
/// but not the oldest.
#[track_caller]
fn one_gives_up(w: &mut Script<Cast>, cycle: &[(Gid, OpId)], how: &str) {
    w.run_for(bank_config(4, A).lock_patience * 3 / 2);

    let refused = |id: OpId| heard(w, id) == Some(Reply::Refused(Refused::Deadlock));
    let victims: Vec<Gid> =
        cycle.iter().filter(|(_, id)| refused(*id)).map(|(gid, _)| *gid).collect();
    let all: Vec<Gid> = cycle.iter().map(|(gid, _)| *gid).collect();
    let is_valid =
        !victims.is_empty() && all.iter().min().is_some_and(|oldest| !victims.contains(oldest));
    let expectation =
        "one of them should give up within `lock_patience`, but not the oldest. These gave up";
    w.expect(
        is_valid,
        format!("{all:?} are waiting for each other {how}, so {expectation}: {victims:?}"),
    );

    let bank = see_bank(w, A);
    let mut remaining = bank.branches.iter().map(|branch| branch.gid).chain(bank.waiting);
    w.expect(
        !remaining.any(|gid| victims.contains(&gid)),
        "a transaction that gives up should be removed from the bank",
    );
}

/// Checks a deadlock that goes through the wait queue, with the transactions' ages in every order.
/// Then checks one over a shared lock, with transactions from the same epoch or different ones, and
/// one in which a prepared transaction shares that lock too.
pub fn every_circle_is_broken(t: &mut Test) {
    let scene = wide(locking());
    let change = Action::Add(1);
    for order in [[1, 2, 3], [1, 3, 2], [2, 1, 3], [2, 3, 1], [3, 1, 2], [3, 2, 1]] {
        let [holder, writer, reader] = order.map(tx);
        t.script(&scene, (), |w| {
            does(w, holder, 1, &[on_account(0, Action::Share)]);
            let cycle = [
                (writer, waits(w, writer, 1, &[on_account(0, change)])),
                (
                    reader,
                    waits(w, reader, 1, &[on_account(1, change), on_account(0, Action::Share)]),
                ),
                (holder, waits(w, holder, 2, &[on_account(1, change)])),
            ];
            one_gives_up(w, &cycle, "(one of them is behind another in the queue)");
        });
    }

    let later = |seq| Gid { epoch: 2, ..tx(seq) };
    for (old, young) in [(tx(1), tx(2)), (tx(9), later(1))] {
        t.script(&scene, (), |w| {
            does(w, later(5), 1, &[on_account(0, Action::Share)]);
            does(w, old, 1, &[on_account(0, Action::Share)]);
            let cycle = [
                (young, waits(w, young, 1, &[on_account(1, change), on_account(0, change)])),
                (old, waits(w, old, 2, &[on_account(1, change)])),
            ];
            one_gives_up(w, &cycle, "(one of them is also waiting for a younger reader)");
        });
    }

    for (prepared, is_first) in [(tx(1), true), (tx(1), false), (tx(4), true), (tx(4), false)] {
        t.script(&scene, (), |w| {
            let readers = if is_first { [prepared, tx(2)] } else { [tx(2), prepared] };
            for reader in readers {
                let own = on_account(10 + reader.seq, change);
                does(w, reader, 1, &[on_account(0, Action::Share), own]);
            }
            votes(w, A, prepared, Vote::Yes);
            let cycle = [
                (tx(3), waits(w, tx(3), 1, &[on_account(1, change), on_account(0, change)])),
                (tx(2), waits(w, tx(2), 2, &[on_account(1, change)])),
            ];
            one_gives_up(w, &cycle, "(one of them is also waiting for a prepared reader)");
        });
    }
}
