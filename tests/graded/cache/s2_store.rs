//! Stage 2: tests the store's commands and the expiry of items.

mod commands;
mod expiry;
mod histories;

use crate::support::oracle::{Op, Pair, at, key, small_store};
use cache::{
    CasUnique, Clock, Counted, Delta, Expiry, Marks, Mode, PolicyKind, Store, StoreConfig, Stored,
    Tick, expiry,
};
use sim::{Test, grade};

const NEVER: Expiry = Expiry::Never;
const DAY: i64 = 86_400;

fn until(tick: u32) -> Expiry {
    Expiry::At(Tick(tick))
}

/// Stores a value with the flags 7.
fn set(store: &mut Store, name: &str, value: &str, expiry: Expiry, now: u32) -> Stored {
    store.put(Mode::Set, &key(name), value.as_bytes(), 7, expiry, at(now))
}

/// Returns the value that a reader gets at second `now`.
fn get(store: &mut Store, name: &str, now: u32) -> Option<String> {
    let item = store.get(&key(name), at(now));
    item.map(|item| item.value.escape_ascii().to_string())
}

fn some(text: &str) -> Option<String> {
    Some(text.to_owned())
}
