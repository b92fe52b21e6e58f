//! Reading files at boot, for both kinds of node.

use node::{Ctx, Node};
use serde::de::DeserializeOwned;

/// Reads a log, and cuts off a torn last record so that it can't hide later ones.
pub fn read_log<N: Node, T: DeserializeOwned>(cx: &mut Ctx<'_, N>, file: &str) -> Vec<T> {
    let log = node::read_records(&cx.disk(), file);
    assert!(!log.damaged, "broken disk: the file `{file}` is damaged");
    if log.bad_len > 0 {
        cx.disk().truncate(file, log.good_len);
        cx.disk().sync(file);
    }
    log.records
}

/// Reads what `write_value` wrote. That write is atomic, so no crash explains bad bytes.
pub fn read_value<N: Node, T: DeserializeOwned>(cx: &mut Ctx<'_, N>, file: &str) -> Option<T> {
    let mut contents = node::read_records(&cx.disk(), file);
    assert!(
        contents.bad_len == 0,
        "broken disk: the file `{file}` is damaged"
    );
    contents.records.pop()
}

/// Replaces a file with one checksummed value, and syncs it.
pub fn write_value<N: Node>(cx: &mut Ctx<'_, N>, file: &str, value: &impl serde::Serialize) {
    cx.disk().replace(file, node::record(value));
    cx.disk().sync(file);
}
