//! Stage 3: tests which nodes a bank in doubt asks, and how they respond in each state.

use super::{always, questions, silence};
use crate::support::*;
use dist_commit::{Action, Cast, CastConfig, Decision, Gid, Msg, Op, Reply, Request, Vote};
use sim::{Script, Test, ms};

/// A bank in doubt restarts, from its log or from its checkpoint. Only one of the two other banks
/// can be reached.
pub fn a_restarted_bank_asks_every_other(t: &mut Test) {
    for (log_limit, down) in [(1 << 20, A), (1 << 20, C), (0, A)] {
        let scene = coordinated(3, &[A, B, C]).configured(|_, cfg| {
            if let CastConfig::Participant(cfg) = cfg {
                cfg.log_limit = log_limit;
            }
        });
        t.script(&scene, always(), |w| {
            let jobs = vec![add(A, -20), add(B, 10), add(C, 10)];
            let (id, _) = all_vote_yes(w, Op::Run(jobs), &[A, B, C]);
            w.cut_link(COORDINATOR, B);
            w.run_for(MOMENT);
            expect_commit(w, id, "all banks voted yes, so the transaction should be committed");
            w.crash(COORDINATOR);
            w.crash(down);
            restarts(w, B);
            // If a solution asks one random bank at a time, these draws make it try each one.
            w.next_choices(B, &[0, 1, 2, 0, 1, 2]);
            w.run_for(questions());
            let text = "B restarted, and can ask a bank that has committed. B's balance";
            expect_money(w, &[B], &[110], text);
        });
    }
}

/// A bank is asked twice about a transaction in each state.
pub fn a_bank_is_asked_twice(t: &mut Test) {
    t.script(&manual(coordinated(3, &[A])), (), |w| {
        does(w, tx(1), 1, &[add(A, -10)]);
        votes(w, A, tx(1), Vote::Yes);
        for _ in 0..2 {
            let said = inquires(w, A, tx(1));
            w.expect_eq(said, None, "the reply from a bank that is also in doubt");
        }
        // A bank that remembers all its commits may say "abort", but then it's bound by that.
        match inquires(w, A, tx(9)) {
            Some(Decision::Abort) => {
                ask(w, A, tx(9), work(1, &[on(A, 1, Action::Add(1))]));
                let vote = ask(w, A, tx(9), prepare());
                let text = "the bank replied `Abort` about a transaction that it didn't know. Its \
                            vote, after that transaction's work arrived";
                w.expect_eq(vote, Some(Reply::Vote(Vote::No)), text);
            }
            said => w.expect_eq(said, None, "the reply about an unknown transaction"),
        }
        commits(w, A, tx(1));
        for _ in 0..2 {
            let text = "the reply from a bank where the transaction is an account's last writer";
            learns(w, A, tx(1), Decision::Commit, text);
        }
        for (n, action) in [(2, Action::Add(1)), (3, Action::Read)] {
            does(w, tx(n), 1, &[on(A, 0, action)]);
            let text =
                format!("the bank executed {action:?} and hasn't voted. Its reply to an inquiry");
            learns(w, A, tx(n), Decision::Abort, &text);
            let again = inquires(w, A, tx(n));
            w.expect(
                again != Some(Decision::Commit),
                "the bank replied `Abort` to one inquiry, and `Commit` to the next",
            );
            votes(w, A, tx(n), Vote::No);
        }
    });
}

/// Checks that a bank votes no on a transaction that it gave up on, even a read-only one.
pub fn what_was_given_up_gets_a_no(t: &mut Test) {
    t.script(&coordinated(3, &[A]), (), |w| {
        does(w, tx(1), 1, &[add(A, -10)]);
        does(w, tx(2), 1, &[on(A, 1, Action::Read)]);
        w.run_for(silence() + ms(5));
        for n in [1, 2] {
            votes(w, A, tx(n), Vote::No);
        }
        holds(w, A, [100, 100], "after the bank gave up on both transactions");
    });
}

/// Commits a transaction whose only participant is the client, which doesn't acknowledge it.
pub fn committed_for_the_client(w: &mut Script<Cast>) -> Gid {
    let gid = begins(w);
    let id = w.op(COORDINATOR, Op::Commit(gid, [CLIENT].into()));
    client_votes(w, gid, Vote::Yes);
    expect_commit(w, id, "the only participant voted yes, so the transaction should be committed");
    gid
}

/// Checks that an inquiry about the transaction that `commit` commits never gets an abort, even
/// after a restart.
pub fn a_commit_is_never_called_aborted(t: &mut Test, commit: fn(&mut Script<Cast>) -> Gid) {
    t.script(&manual(coordinated(3, &[A])), (), |w| {
        let gid = commit(w);
        for when in ["before", "after"] {
            let answer = inquires(w, COORDINATOR, gid);
            let text = format!(
                "{when} a restart, an inquiry about a committed transaction got {answer:?}"
            );
            w.expect(answer != Some(Decision::Abort), text);
            w.expect_eq(
                unfinished(w),
                vec![gid],
                "an inquiry doesn't count as an acknowledgment. `committed`",
            );
            restarts(w, COORDINATOR);
            w.run_for(ms(5));
        }
    });
}

/// Loses an abort while the coordinator stays up, so only an inquiry can unblock the bank.
pub fn a_lost_abort_is_asked_for(t: &mut Test) {
    t.script(&coordinated(3, &[A]), always(), |w| {
        let (id, _) = all_work(w, Op::Run(vec![add(A, -10)]), A);
        w.cut_link(A, COORDINATOR);
        w.run_for(ms(5));
        w.cut_link(COORDINATOR, A);
        w.run_for(questions());
        expect_abort(w, id, "A's vote was lost, so the transaction should be aborted");
        w.heal();
        w.run_for(questions());
        w.expect_of(
            RESOLVE,
            is_free(w, A),
            "the coordinator is reachable again, so A should learn the decision",
        );
        expect_money(w, &[A], &[100], "A's balance");
    });
}

/// B asks a little more often than A, as it does if its clock is fast, and only A can reach the
/// coordinator.
pub fn inquiries_do_not_keep_a_bank_from_asking(t: &mut Test) {
    let scene = coordinated(3, &[A, B]).configured(|bank, cfg| {
        if let (B, CastConfig::Participant(cfg)) = (bank, cfg) {
            cfg.silence -= ms(2);
        }
    });
    t.script(&scene, Agreement::default(), |w| {
        succeeds(w, transfer(A, B, 10), "both banks can commit");
        all_vote_yes(w, transfer(A, B, 10), &[A, B]);
        w.cut_link(B, COORDINATOR);
        w.crash(COORDINATOR);
        w.run_for(MOMENT);
        w.restart(COORDINATOR);
        w.run_for(questions());
        let text = "A can reach the coordinator, so it should ask, however often B asks A";
        w.expect_of(RESOLVE, is_free(w, A), text);
    });
}

/// Checks that each request for a transaction starts its `silence` over, but no other does.
pub fn only_its_own_requests_end_a_silence(t: &mut Test) {
    let read = |step| work(step, &[on(A, 0, Action::Read)]);
    let cases = [
        vec![read(1), read(2), read(2)],
        vec![work(1, &[])],
        vec![read(1), prepare(), prepare(), read(2)],
    ];
    for requests in cases {
        t.script(&coordinated(3, &[A]).success(has_rows), (), |w| {
            let has_acted = |w: &Script<Cast>| {
                let is_open = see_bank(w, A).branches.iter().any(|branch| branch.gid == tx(1));
                !is_open || w.count_sent(A, CLIENT, |msg| *msg == Msg::Inquiry(tx(1))) > 0
            };
            for (n, request) in (2..).zip(&requests) {
                ask(w, A, tx(1), request.clone());
                w.run_for(silence() / 2);
                does(w, tx(n), 1, &[on(A, 1, Action::Read)]);
                w.run_for(silence() / 2 - ms(20));
                let text = "each request for a transaction starts its `silence` over, but the bank \
                            gave up or asked too early after";
                w.expect(!has_acted(w), format!("{text} {request:?}"));
            }
            w.run_for(ms(20));
            let text = "there was no request for a transaction for `silence`, so the bank should \
                        abort it or ask about it, however busy it is with others";
            w.expect(has_acted(w), text);
        });
    }
}

/// Leaves a bank in doubt about two transactions, through two restarts. It has to ask the
/// coordinator that's named in their IDs, which isn't the node that sent the requests.
pub fn a_bank_keeps_asking(t: &mut Test) {
    for (recovers, log_limit) in [(true, 1 << 20), (true, 0), (false, 1 << 20)] {
        let scene = coordinated(3, &[A]).configured(|_, cfg| {
            if let CastConfig::Participant(cfg) = cfg {
                (cfg.recovers, cfg.log_limit) = (recovers, log_limit);
            }
        });
        t.script(&scene, (), |w| {
            w.crash(COORDINATOR);
            let gids = [1, 2].map(|n| Gid { coordinator: COORDINATOR, ..tx(n) });
            for (gid, action) in gids.into_iter().zip([Action::Add(1), Action::Read]) {
                does(w, gid, 1, &[on(A, 0, action)]);
                votes(w, A, gid, Vote::Yes);
            }
            for starts in 1..=3 {
                for _ in 0..3 {
                    let count = |w: &Script<Cast>, gid| {
                        w.count_sent(A, COORDINATOR, |msg| *msg == Msg::Inquiry(gid))
                    };
                    let before = gids.map(|gid| count(w, gid));
                    w.run_for(silence() + ms(5));
                    for (gid, before) in gids.into_iter().zip(before) {
                        let text = format!(
                            "a bank in doubt asks `gid.coordinator` after each `silence`, if \
                             `recovers` is on. It's {recovers}, and this is start {starts}. \
                             Whether the bank asked about {gid}"
                        );
                        w.expect_eq(count(w, gid) > before, recovers, text);
                    }
                }
                restarts(w, A);
            }
        });
    }
}

/// Leaves a bank in doubt while nobody answers.
pub fn a_bank_asks_the_other_one(t: &mut Test) {
    for log_limit in [1 << 20, 0] {
        let scene = coordinated(3, &[A, B]).configured(|_, cfg| {
            if let CastConfig::Participant(cfg) = cfg {
                cfg.log_limit = log_limit;
            }
        });
        t.script(&scene, (), |w| {
            w.crash(B);
            does(w, tx(1), 1, &[add(A, -10)]);
            ask(w, A, tx(1), Request::Prepare { participants: [A, B].into() });
            for when in ["before", "after"] {
                let count =
                    |w: &Script<Cast>| w.count_sent(A, B, |msg| *msg == Msg::Inquiry(tx(1)));
                let before = count(w);
                w.run_for(questions());
                let text = format!("A is in doubt, so it should ask B too, {when} a restart");
                w.expect(count(w) > before, text);
                restarts(w, A);
            }
        });
    }
}
