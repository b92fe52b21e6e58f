//! Steps and assertions for stage 3's tests of tokens and storage.

use super::*;
use dist_lock::{Msg, Ret, StorageReply, StorageRequest, Token, View};
use node::OpId;
use sim::{Checker, Script};

/// Returns the value in the storage's cell `name`.
pub fn stands(w: &Script<Cast>, name: &Name) -> Option<Value> {
    let Some(View::Storage(storage)) = w.view(STORAGE) else {
        return None;
    };
    let mut cells = storage.cells.into_iter();
    cells.find(|c| c.name == *name).map(|c| c.value)
}

/// Checks that the lock's cell contains `text`.
#[track_caller]
pub fn says(w: &mut Script<Cast>, text: &str, why: &str) {
    let seen = stands(w, &name());
    let said = seen.as_ref().map_or("nothing".into(), |value| format!("{value:?}"));
    let message = format!("{why}, but the storage contains {said} instead of {text:?}");
    w.expect(seen == Some(Value::from(text)), message);
}

pub fn is_write(msg: &Msg) -> bool {
    matches!(msg, Msg::ToStorage(_, StorageRequest::Write { .. }))
}

/// Has `by` write `text`, and checks that the write succeeds.
#[track_caller]
pub fn writes(w: &mut Script<Cast>, by: Addr, text: &str) {
    let id = w.op(by, write(text));
    w.run_for(ms(20));
    let why = format!("{} holds the lock and writes {text:?}", letter(by));
    told(w, id, Ret::Written, &why);
    says(w, text, &why);
}

/// Has A take the lock and write once, so that the storage has accepted its token.
pub fn a_is_open(w: &mut Script<Cast>) {
    takes(w, A, FREE);
    writes(w, A, "first");
}

/// Crashes A, waits for its lease to expire, and has B take the lock. Returns B's token.
pub fn b_follows_dead_a(w: &mut Script<Cast>) -> Token {
    w.crash(A);
    w.run_for(TTL + TTL / 10);
    takes(w, B, "A crashed more than a TTL ago")
}

/// Makes the server forget A's lease, so that B gets the lock and writes while A still considers
/// itself the holder. Returns B's token.
pub fn b_writes_beside_a(w: &mut Script<Cast>) -> Token {
    w.crash(SERVER);
    w.restart(SERVER);
    let token = takes(w, B, "the server has forgotten A's lease");
    writes(w, B, "from B");
    token
}

/// Restarts the server from its disk, crashing it first if necessary.
pub fn server_restarts(w: &mut Script<Cast>) {
    if w.view(SERVER).is_some() {
        w.crash(SERVER);
    }
    w.restart(SERVER);
    w.run_for(ms(10));
}

/// Checks that `next` is larger than `last`, and then updates `last`.
#[track_caller]
pub fn grows(w: &mut Script<Cast>, last: &mut Token, next: Token) {
    let text = format!("token {next} was issued after token {last}, but it is not larger");
    w.expect(next > *last, text);
    *last = next;
}

/// Checks that A's `late` write didn't overwrite B's, and wasn't confirmed.
#[track_caller]
pub fn refused(w: &mut Script<Cast>, late: OpId) {
    says(w, "from B", "B wrote as the later holder, and then A's write arrived");
    let lied = w.answer(late) == Some(&Ret::Written);
    w.expect(!lied, "A's write must be rejected, but it was answered with Written");
}

/// Starts a write by `by`, and lets the storage accept its token, but holds back the write itself.
pub fn write_under_way(w: &mut Script<Cast>, by: Addr, text: &str) -> OpId {
    w.hold(by, STORAGE);
    let id = w.op(by, write(text));
    w.deliver(by, STORAGE, |_| true);
    w.run_for(ms(5));
    id
}

/// Checks that the storage sent A exactly one rejection that names `token` as the newest.
#[track_caller]
pub fn names_the_newest(w: &mut Script<Cast>, token: Token) {
    let no = |m: &Msg| matches!(m, Msg::FromStorage(_, StorageReply::Stale { newest }) if *newest == token);
    let said = w.count_sent(STORAGE, A, no) == 1;
    w.expect(said, format!("the storage didn't send A the newest token, {token}"));
}
