//! Steps for scripted tests. A step's `why` is the first half of its failure message, as in "the
//! row was never written, but the result is Row(v1) instead of Row(v0)".

use super::*;
use cache::{Msg, Ret, RowRequest, Version, View};
use node::OpId;
use sim::{Checker, Script};
use std::fmt::Display;

/// Long enough for three round trips, at 1 ms per message.
pub const SOON: Duration = ms(9);

/// Expects operation `id` to have returned `wanted`.
#[track_caller]
pub fn told(w: &mut Script<Cast>, id: OpId, wanted: Ret, why: impl Display) {
    let seen = w.answer(id).copied();
    let text = match seen {
        Some(seen) => format!("{why}, but the result is {seen:?} instead of {wanted:?}"),
        None => format!("{why}, but there's no result yet; expected {wanted:?}"),
    };
    w.expect(seen == Some(wanted), text);
}

/// Expects operation `id` to still be pending.
#[track_caller]
pub fn waits(w: &mut Script<Cast>, id: OpId, why: impl Display) {
    let seen = w.answer(id).copied();
    let text = format!("{why}, but the operation has already returned {seen:?}");
    w.expect(seen.is_none(), text);
}

/// Has `by` read the row, and expects `version` within [`SOON`].
#[track_caller]
pub fn reads(w: &mut Script<Cast>, by: Addr, version: u64, why: impl Display) {
    let id = w.op(by, read());
    w.run_for(SOON);
    told(w, id, Ret::Row(Version(version)), format!("{} reads the row, and {why}", letter(by)));
}

/// Has `by` write the row, and expects the write to return `version` within [`SOON`].
#[track_caller]
pub fn writes(w: &mut Script<Cast>, by: Addr, version: u64) {
    let id = w.op(by, write());
    w.run_for(SOON);
    told(w, id, Ret::Written(Version(version)), format!("{} writes the row", letter(by)));
}

/// Counts the reads that `by` has sent to the database.
pub fn fetches(w: &Script<Cast>, by: Addr) -> usize {
    w.count_sent(by, DATABASE, |msg| matches!(msg, Msg::ToDatabase(_, RowRequest::Read { .. })))
}

/// The valid copy of the row, if the cache has one.
pub fn copy(w: &Script<Cast>) -> Option<Version> {
    let Some(View::Server(server)) = w.view(CACHE) else {
        return None;
    };
    let mut valid = server.copies.iter().filter(|copy| !copy.stale && copy.key == key());
    valid.next().map(|copy| copy.version)
}
