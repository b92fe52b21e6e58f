//! Stage 4: which statement waits for which, and how long a lock lasts.

use crate::support::*;
use dist_commit::{Account, Action, Cast, CastConfig, LOG_FILE, Reply, Vote, audit};
use sim::{Scenario, Test, ms};

/// An audit locks every account at its own bank, in whatever order the accounts are named.
pub fn an_audit_locks_every_account(t: &mut Test) {
    let all = [(B, "bob"), (A, "bob"), (B, "ann"), (C, "cem"), (A, "ann")];
    for count in 0..=all.len() {
        let mut wanted: Vec<_> =
            all[..count].iter().map(|(b, a)| (*b, Account::from(*a))).collect();
        let mut locked = Vec::new();
        for job in audit(&wanted) {
            for statement in job.statements {
                let right = matches!(statement.action, Action::Share | Action::Add(0));
                t.check(
                    right,
                    format!("{statement:?} should lock its account without changing it"),
                );
                locked.push((job.participant, statement.account));
            }
        }
        wanted.sort();
        locked.sort();
        t.check_eq(locked, wanted, "the banks and accounts that an audit reads");
    }
}

/// Like [`locking`], but the banks write a checkpoint after `log_limit` bytes.
fn with_log_limit(log_limit: u64) -> Scenario<Cast> {
    locking().configured(|_, cfg| {
        if let CastConfig::Participant(cfg) = cfg {
            cfg.log_limit = log_limit;
        }
    })
}

/// Tries each action against each kind of lock. The holder is still working, is prepared, or was
/// restored from the log or the checkpoint.
pub fn every_action_meets_every_lock(t: &mut Test) {
    let actions = [Action::Read, Action::Share, Action::Add(0), Action::Set(7), Action::Close];
    let states = [
        ("hasn't voted", false, None),
        ("voted yes", true, None),
        ("voted yes before a restart", true, Some(1 << 20)),
        ("voted yes before a checkpoint and a restart", true, Some(0)),
    ];
    for (state, prepared, restart) in states {
        let scene = with_log_limit(restart.unwrap_or(1 << 20));
        for (held, wanted) in actions.into_iter().flat_map(|a| actions.map(|b| (a, b))) {
            let both_lock = held != Action::Read && wanted != Action::Read;
            let waits = both_lock && (held.writes() || wanted.writes());
            t.script(&scene, (), |w| {
                does(w, tx(2), 1, &[on(A, 0, held), named(A, "a3", Action::Open(1))]);
                if prepared {
                    votes(w, A, tx(2), Vote::Yes);
                }
                if restart.is_some() {
                    restarts(w, A);
                }
                let id = asks(w, A, tx(1), work(1, &[on(A, 0, wanted)]));
                w.run_for(ms(5));
                let text = format!("a transaction executed {held:?} and {state}");
                let text = format!("{text}. Whether {wanted:?} on the same account waits");
                w.expect_eq(heard(w, id).is_none(), waits, text);
                does(w, tx(3), 1, &[on(A, 1, Action::Add(1))]);
                aborts(w, A, tx(2));
                left_by(w, tx(1), heard(w, id));
            });
        }
    }
}

/// Checks that a writer waits for all other readers, even if it's a reader itself, and that a
/// lock's holder doesn't queue behind other transactions.
pub fn a_holder_does_not_queue(t: &mut Test) {
    for first in [Action::Share, Action::Add(1)] {
        t.script(&locking(), (), |w| {
            does(w, tx(2), 1, &[on(A, 0, first)]);
            asks(w, A, tx(1), work(1, &[add(A, -10), on(A, 1, Action::Add(10))]));
            does(w, tx(2), 2, &[on(A, 0, Action::Share)]);
            // The waiting work doesn't block a plain read, or a write to the account that it hasn't
            // reached yet.
            does(w, tx(3), 1, &[on(A, 0, Action::Read), on(A, 1, Action::Add(1))]);
        });
    }
    t.script(&locking(), (), |w| {
        for n in 1..=3 {
            does(w, tx(n), 1, &[on(A, 0, Action::Share)]);
        }
        let change = asks(w, A, tx(1), work(2, &[add(A, -10)]));
        for n in [2, 3] {
            w.run_for(ms(5));
            let text = format!(
                "a write should wait while transaction {} has a read lock. Its reply",
                tx(n)
            );
            w.expect_eq(heard(w, change), None, text);
            votes(w, A, tx(n), Vote::ReadOnly);
        }
        left_by(w, tx(1), heard(w, change));
    });
}

/// Checks that a bank only votes read-only for a reader that it knows, and that this neither uses
/// the disk nor counts toward `max_prepared`.
pub fn only_a_known_reader_votes_read_only(t: &mut Test) {
    let scene = locking().configured(|_, cfg| {
        if let CastConfig::Participant(cfg) = cfg {
            cfg.max_prepared = 1;
        }
    });
    t.script(&scene, (), |w| {
        does(w, tx(1), 1, &[on(A, 1, Action::Close)]);
        for _ in 0..2 {
            votes(w, A, tx(1), Vote::Yes);
        }
        for (n, action) in [(2, Action::Share), (3, Action::Read)] {
            does(w, tx(n), 1, &[on(A, 0, action)]);
            let before = w.file(A, LOG_FILE);
            votes(w, A, tx(n), Vote::ReadOnly);
            w.expect(w.file(A, LOG_FILE) == before, "a read-only vote shouldn't write anything");
            let said = inquires(w, A, tx(n));
            let text =
                "a bank that voted `ReadOnly` doesn't know the decision. Its reply to an inquiry";
            w.expect_eq(said, None, text);
            votes(w, A, tx(n), Vote::No);
        }
        does(w, tx(4), 1, &[add(A, -10)]);
        votes(w, A, tx(4), Vote::No);
        does(w, tx(5), 1, &[add(A, -10)]);
        restarts(w, A);
        votes(w, A, tx(5), Vote::No);
    });
}

/// `bank-server` turns read-only votes off, because PostgreSQL prepares a reader like any other
/// transaction.
pub fn a_reader_can_be_prepared(t: &mut Test) {
    let scene = locking().configured(|_, cfg| {
        if let CastConfig::Participant(cfg) = cfg {
            cfg.read_only_votes = false;
        }
    });
    t.script(&scene, (), |w| {
        does(w, tx(1), 1, &[on(A, 0, Action::Share)]);
        let vote = ask(w, A, tx(1), prepare());
        w.expect_eq(
            vote,
            Some(Reply::Vote(Vote::Yes)),
            "`read_only_votes` is off. A reader's vote",
        );
        restarts(w, A);
        let reads: Vec<_> = see_bank(w, A).branches.into_iter().flat_map(|b| b.reads).collect();
        w.expect_eq(reads, vec![Account::from("a1")], "a prepared reader's locks after a restart");
    });
}
