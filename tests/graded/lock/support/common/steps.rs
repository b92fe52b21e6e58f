//! Steps and assertions for scripted tests.
//!
//! A `why` argument is the first half of the failure message. For example, the test passes "A holds
//! the lock", and the step adds "but the answer is Locked instead of Busy".

use super::*;
use dist_lock::{Msg, Request, Ret, Token, View};
use node::OpId;
use sim::{Checker, Script, Test};
use std::fmt::Display;

/// Enough time for two round trips, since a message takes 1 ms.
const SOON: Duration = ms(10);

/// The usual reason to expect that a client gets the lock.
pub const FREE: &str = "the lock is free";

/// Returns whether an operation's result is `Locked`.
pub fn locked(answer: Option<&Ret>) -> bool {
    matches!(answer, Some(Ret::Locked { .. }))
}

/// Builds the failure message for an operation whose result is wrong or missing.
fn differs(why: impl Display, seen: Option<&Ret>, wanted: &str) -> String {
    match seen {
        Some(seen) => format!("{why}, but the answer is {} instead of {wanted}", said(seen)),
        None => format!("{why}, but there's no answer yet (expected {wanted})"),
    }
}

/// Checks that the operation `id` returned `wanted`.
#[track_caller]
pub fn told(w: &mut Script<Cast>, id: OpId, wanted: Ret, why: impl Display) {
    let seen = w.answer(id).cloned();
    let text = differs(why, seen.as_ref(), &said(&wanted));
    w.expect(seen == Some(wanted), text);
}

/// Checks that the operation `id` got the lock, and returns its token.
#[track_caller]
pub fn granted(w: &mut Script<Cast>, id: OpId, why: impl Display) -> Token {
    let seen = w.answer(id).cloned();
    let text = differs(why, seen.as_ref(), "Locked");
    w.expect(locked(seen.as_ref()), text);
    match seen {
        Some(Ret::Locked { token }) => token,
        _ => Token::NONE,
    }
}

/// Checks that the operation `id` never got the lock.
#[track_caller]
pub fn not_granted(w: &mut Script<Cast>, id: OpId, why: impl Display) {
    let granted = w.answers(id).into_iter().any(|ret| locked(Some(ret)));
    w.expect(!granted, format!("{why}, but the answer is Locked"));
}

/// Checks that the operation `id` hasn't returned yet.
#[track_caller]
pub fn waits(w: &mut Script<Cast>, id: OpId, why: impl Display) {
    let seen = w.answer(id).cloned();
    let answer = seen.as_ref().map(said).unwrap_or_default();
    let text = format!("{why}, but the operation was already answered with {answer}");
    w.expect(seen.is_none(), text);
}

fn said(answer: &Ret) -> String {
    match answer {
        Ret::Locked { token } if *token == Token::NONE => "Locked".into(),
        Ret::Locked { token } => format!("Locked with token {token}"),
        other => format!("{other:?}"),
    }
}

/// Returns whether `addr` currently considers itself the lock's holder.
pub fn believes(w: &Script<Cast>, addr: Addr) -> bool {
    let ahead = |until| w.now() < w.true_time(addr, until);
    matches!(w.view(addr), Some(View::Client(client))
        if client.held.iter().any(|h| h.valid_until.is_none_or(ahead)))
}

/// Checks that `addr` considers itself the lock's holder.
#[track_caller]
pub fn holds(w: &mut Script<Cast>, addr: Addr, why: impl Display) {
    let (holds, who) = (believes(w, addr), letter(addr));
    let text = format!("{why}, but {who} does not consider itself the holder");
    w.expect_of("D-I8 KeepAlive", holds, text);
}

/// Checks that `addr` doesn't consider itself the lock's holder.
#[track_caller]
pub fn doubts(w: &mut Script<Cast>, addr: Addr, why: impl Display) {
    let (holds, who) = (believes(w, addr), letter(addr));
    let text = format!("{why}, but {who} considers itself the holder");
    w.expect_of("D-I5 ConservativeClient", !holds, text);
}

/// Has `by` request the lock, and runs long enough for a reply.
#[track_caller]
pub fn asks(w: &mut Script<Cast>, by: Addr) -> OpId {
    let id = w.op(by, lock());
    w.run_for(SOON);
    id
}

/// Has `by` request the lock, and checks that it gets it right away. Returns its token.
#[track_caller]
pub fn takes(w: &mut Script<Cast>, by: Addr, why: impl Display) -> Token {
    let id = asks(w, by);
    granted(w, id, format!("{why}, and {} asks for the lock", letter(by)))
}

/// Checks that A promptly gets a free lock with `op`. Tests that only expect rejections start with
/// this, because a client that never gets any lock would otherwise pass them.
#[track_caller]
pub fn gets_a_free_lock(t: &mut Test, scene: &Scenario<Cast>, op: Op) {
    t.script(scene, (), |w| {
        let id = w.op(A, op.clone());
        w.run_for(2 * SOON);
        granted(w, id, format!("{FREE}, and A asks for it"));
    });
}

/// Has `by` request the lock, and checks that it gets `Busy` right away.
#[track_caller]
pub fn is_refused(w: &mut Script<Cast>, by: Addr, why: impl Display) {
    let id = asks(w, by);
    told(w, id, Ret::Busy, format!("{why}, and {} asks for the lock", letter(by)));
}

/// Has `by` unlock, and checks that it gets `Unlocked` right away.
#[track_caller]
pub fn unlocks(w: &mut Script<Cast>, by: Addr) {
    let id = w.op(by, unlock());
    w.run_for(SOON);
    told(w, id, Ret::Unlocked, format!("{} unlocks the lock that it holds", letter(by)));
}

/// Returns whether the message is a renewal, either as `Renew` or as the raw command `Expire`.
pub fn is_renewal(msg: &Msg) -> bool {
    matches!(msg, Msg::Request(_, Request::Renew { .. } | Request::Expire { .. }))
}

/// Returns whether the message releases a lock.
pub fn is_release(msg: &Msg) -> bool {
    matches!(msg, Msg::Request(_, Request::Release { .. }))
}

/// Counts the renewals that `from` has sent to the lock server.
pub fn renewals(w: &Script<Cast>, from: Addr) -> usize {
    w.count_sent(from, SERVER, is_renewal)
}

/// Checks that `from` hasn't sent any renewals since [`renewals`] returned `before`.
#[track_caller]
pub fn renewed_no_more(w: &mut Script<Cast>, from: Addr, before: usize, why: impl Display) {
    let (more, who) = (renewals(w, from) - before, letter(from));
    let text = format!("{why}, but {who} has sent {more} more renewals");
    w.expect(more == 0, text);
}
