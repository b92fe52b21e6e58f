//! A client for scripts. It works with any design, because it tries one server after another, like
//! the clients in random runs.

#![allow(dead_code)] // each stage uses a part of this file

use super::promises::{OneOwner, SameState};
use super::support::{Server, add, all_servers, balances, describe, groups, id, read, servers};
use shards::given::{Account, Group, OPENING, Op, Ret};
use sim::{Script, Test, ms};
use std::time::Duration;

/// The time that a script gives an operation.
const PATIENCE: Duration = ms(2_500);

#[track_caller]
pub fn play<N: Server>(t: &mut Test, script: impl FnOnce(&mut Script<N>)) {
    t.script(&groups::<N>(), (OneOwner, SameState::default()), |run| {
        // Without randomness, a group's servers would split their votes forever.
        if N::PER_GROUP > 1 {
            all_servers::<N>().into_iter().for_each(|it| run.seed_draws(it, it.0.into()));
        }
        script(run)
    });
}

/// Retries until there is an answer, at most for `limit`.
pub fn attempt<N: Server>(run: &mut Script<N>, op: &Op, limit: Duration) -> Option<Ret> {
    let deadline = run.now() + limit;
    for server in all_servers::<N>().into_iter().cycle() {
        if run.now() >= deadline {
            break;
        }
        if run.view(server).is_some() {
            let call = run.op(server, op.clone());
            run.run_until(ms(300), |run| run.answer(call).is_some());
            if let Some(ret) = run.answer(call).filter(|ret| **ret != Ret::TryAgain) {
                return Some(ret.clone());
            }
        }
        run.run_for(ms(10));
    }
    None
}

/// Checks that `op` gets the response `wanted`. `what` names the operation in a failure message.
#[track_caller]
pub fn expect<N: Server>(run: &mut Script<N>, what: &str, op: Op, wanted: Ret) {
    expect_in_time(run, "Progress", what, op, wanted);
}

/// Like [`expect`], but for an operation that doesn't need the group that's down.
#[track_caller]
pub fn expect_independent<N: Server>(run: &mut Script<N>, what: &str, op: Op, wanted: Ret) {
    expect_in_time(run, "Independence", what, op, wanted);
}

/// A missing response breaks `invariant`, and a wrong one breaks StrictlySerializable.
#[track_caller]
fn expect_in_time<N: Server>(
    run: &mut Script<N>,
    invariant: &str,
    what: &str,
    op: Op,
    wanted: Ret,
) {
    match attempt(run, &op, PATIENCE) {
        Some(ret) => {
            let text = format!("{what}, {}, returned {}", describe(&op), difference(&ret, &wanted));
            run.expect_of("StrictlySerializable", ret == wanted, text);
        }
        None => {
            let text = format!("{what}, {}, got no response within {PATIENCE:?}", describe(&op));
            let locks = all_servers::<N>().into_iter().filter_map(|it| run.view(it));
            // The operation's own locks aren't what it's waiting for.
            let cause = locks
                .flat_map(|view| view.locks)
                .min_by_key(|(_, holder)| *holder == op.id())
                .map(|(account, id)| format!(". Account {account} is locked for {id:?}"));
            run.expect_of(invariant, false, text + &cause.unwrap_or_default());
        }
    }
}

/// Describes how two responses differ. For an audit, it only lists the first few wrong balances.
fn difference(seen: &Ret, wanted: &Ret) -> String {
    match (seen, wanted) {
        (Ret::Balances(seen), Ret::Balances(wanted))
            if wanted.len() > 4 && seen.keys().eq(wanted.keys()) =>
        {
            let wrong = seen.iter().filter(|(account, balance)| wanted[account] != **balance);
            let words = wrong.take(4).map(|(account, balance)| {
                format!("{balance} instead of {} for account {account}", wanted[account])
            });
            Vec::from_iter(words).join(", and ")
        }
        _ => format!("{seen:?} instead of {wanted:?}"),
    }
}

/// The operation can't take effect yet, so it must not get a response. `why` completes the sentence
/// "but …".
#[track_caller]
pub fn expect_to_wait<N: Server>(run: &mut Script<N>, what: &str, op: &Op, why: &str) {
    let ret = attempt(run, op, ms(700));
    let text = ret.as_ref().map(|ret| format!("{what} returned {ret:?}, but {why}"));
    run.expect_of("StrictlySerializable", ret.is_none(), text.unwrap_or_default());
}

/// `count` new clients, from number 100 on, each deposit 1 into these unused accounts.
#[track_caller]
pub fn serve_crowd<N: Server>(run: &mut Script<N>, count: u32, accounts: &[Account]) {
    for nth in 0..count {
        let deposit = add(id(100 + nth, 1), &Vec::from_iter(accounts.iter().map(|it| (*it, 1))));
        let after = accounts.iter().map(|it| (*it, OPENING + 1 + i64::from(nth)));
        expect(run, "a new client's deposit", deposit, Ret::Balances(after.collect()));
    }
}

/// Sends `op` once to each running server, without waiting for the responses.
pub fn ask_everywhere<N: Server>(run: &mut Script<N>, op: &Op) {
    for server in all_servers::<N>() {
        if run.view(server).is_some() {
            run.op(server, op.clone());
        }
    }
}

pub fn crash<N: Server>(run: &mut Script<N>, group: Group) {
    servers::<N>(group).into_iter().for_each(|server| run.crash(server));
}

pub fn restart<N: Server>(run: &mut Script<N>, group: Group) {
    servers::<N>(group).into_iter().for_each(|server| run.restart(server));
}

/// Takes money from all three accounts at once. Each account in turn is the only one that's short.
#[track_caller]
pub fn overdraw_each<N: Server>(run: &mut Script<N>, accounts: [Account; 3]) {
    for (number, short) in (1..).zip(accounts) {
        let amounts = accounts.map(|it| (it, if it == short { -OPENING - 1 } else { -10 }));
        expect(run, "a withdrawal that's 1 too large", add(id(0, number), &amounts), Ret::Refused);
    }
    let all = add(id(0, 4), &accounts.map(|it| (it, -OPENING)));
    expect(run, "a withdrawal of everything", all, balances(&accounts.map(|it| (it, 0))));
}

/// Uses amounts, accounts and IDs that a narrower integer would cut off, before and after
/// `meanwhile`.
#[track_caller]
pub fn use_large_numbers<N: Server>(
    run: &mut Script<N>,
    [payer, low]: [Account; 2],
    meanwhile: fn(&mut Script<N>),
) {
    let (large, number, high) = ((1 << 60) + 1, 1 << 40, low + (1 << 16));
    let deposit = add(id(0, 1), &[(payer, large)]);
    expect(run, "a large deposit", deposit, balances(&[(payer, OPENING + large)]));
    let transfer = add(id(0, number), &[(payer, -OPENING - large), (high, OPENING + large)]);
    let after = [(payer, 0), (high, 2 * OPENING + large)];
    expect(run, "a large transfer", transfer.clone(), balances(&after));
    meanwhile(run);
    let all = balances(&[after[0], after[1], (low, OPENING)]);
    expect(run, "another client's read", read(id(1 << 16, 1), [payer, low, high]), all);
    expect(run, "the retry of the large transfer", transfer, balances(&after));
}
