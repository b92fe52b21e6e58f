//! Stage 4: tests work that has to wait for a lock: the order in which it resumes, its timer, and
//! deadlocks among several transactions.

use crate::support::*;
use dist_commit::{
    Action, Cast, Decision, Gid, Job, Participant, Refused, Reply, Request, Timer, Vote,
};
use node::driver::{self, Files, Input, Moment, Output, TimerChange};
use node::{LocalTime, OpId};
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
            "all transactions have ended. The remaining branches and waiting work",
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

/// Checks that the timer runs from when the work first blocked, whatever happens in between, and
/// restarts each time it fires.
pub fn the_timer_keeps_its_time(t: &mut Test) {
    let cfg = bank_config(4, A);
    let mut files = Files::default();
    let patience = cfg.lock_patience.as_millis() as u64;
    let mut bank: Participant = driver::boot(moment(A), &cfg, &mut files, &mut Output::default());

    let request = |n, request| Input::Op(OpId::inner(u64::from(n)), (tx(n), request));
    let both = [add(A, 1), on(A, 1, Action::Add(1))];
    let commit = || Request::Finish(Decision::Commit);
    let fires = || Input::Timer(Timer::LockWait(tx(1)));
    // (time in ms, input, when the timer should have last started, description)
    let steps = [
        (0, request(2, work(1, &both[..1])), None, "no work is waiting"),
        (0, request(3, work(1, &both[1..])), None, "no work is waiting"),
        (10, request(1, work(1, &both)), Some(10), "the work starts to wait"),
        (20, request(4, work(1, &[on(A, 0, Action::Read)])), Some(10), "another transaction reads"),
        (30, request(2, commit()), Some(10), "the work continues, and waits for its second lock"),
        (10 + patience, fires(), Some(10 + patience), "the oldest transaction doesn't give up"),
        (20 + patience, request(4, commit()), Some(10 + patience), "another transaction ends"),
    ];

    let mut due = None;
    for (millis, input, since, what) in steps {
        let step_time = Moment { now: LocalTime::from_micros(millis * 1_000), ..moment(A) };
        due = due.filter(|_| input != fires());
        let mut out = Output::default();
        driver::step(&mut bank, step_time, &cfg, &mut files, input, &mut out);
        for change in out.timers {
            match change {
                TimerChange::Set(Timer::LockWait(gid), after) if gid == tx(1) => {
                    due = Some(millis + after.as_millis() as u64);
                }
                TimerChange::Cancel(Timer::LockWait(gid)) if gid == tx(1) => due = None,
                _ => {}
            }
        }

        t.check_eq(
            due,
            since.map(|since| since + patience),
            format!(
                "at {millis} ms, {what}. When the oldest transaction's `LockWait` is due, in ms"
            ),
        );
    }
}

/// Expects at least one of the deadlocked transactions in `cycle` to give up and release its locks,
/// but not the oldest.
#[track_caller]
fn one_gives_up(w: &mut Script<Cast>, cycle: &[(Gid, OpId)], how: &str) {
    w.run_for(ms(1_000));

    let refused = |id: OpId| heard(w, id) == Some(Reply::Refused(Refused::Deadlock));
    let victims: Vec<Gid> =
        cycle.iter().filter(|(_, id)| refused(*id)).map(|(gid, _)| *gid).collect();
    let all: Vec<Gid> = cycle.iter().map(|(gid, _)| *gid).collect();
    let is_valid =
        !victims.is_empty() && all.iter().min().is_some_and(|oldest| !victims.contains(oldest));
    let expectation = "one of them should give up, but not the oldest. These gave up";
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
/// Then checks one over a shared lock, with transactions from the same epoch or different ones.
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
}
