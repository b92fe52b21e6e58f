// lab: yours file
//! Reads a log after a restart. The participant and the coordinator each have one.

use node::{Ctx, Node, read_records};
use serde::de::DeserializeOwned;

/// Returns the records in `file`, and leaves the file ready for the next append.
///
/// # Panics
/// Panics if a record is damaged, because it may have been a promise.
pub fn recover<N: Node, R: DeserializeOwned>(cx: &mut Ctx<'_, N>, file: &str) -> Vec<R> {
    let found = read_records(&cx.disk(), file);
    assert!(
        !found.damaged,
        "broken disk: the record at byte {} of file {file:?} is damaged. An old copy isn't safe, \
         because it's missing later commits: keep this node stopped until you have its complete log",
        found.good_len
    );

    // A torn record that stays would hide everything that we append from the next restart.
    if found.bad_len > 0 {
        cx.disk().truncate(file, found.good_len);
    }
    found.records
}
