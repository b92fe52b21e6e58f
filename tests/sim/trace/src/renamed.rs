//! Translates the names under which 0.7 and earlier stored our graded tests.
//!
//! Each line of the table is `LAB OLD NEW`. No old name is in use today, so translating a name twice
//! is harmless.

use std::collections::HashMap;
use std::sync::LazyLock;

const TABLE: &str = include_str!("renamed-tests.txt");

static NEW_NAMES: LazyLock<HashMap<&str, &str>> = LazyLock::new(|| {
    let rows = TABLE.lines().filter_map(|line| line.rsplit_once(' '));
    rows.collect()
});

/// Returns today's name for a test of `lab` that was stored as `name`.
pub fn current_name(lab: &str, name: &str) -> String {
    let new = NEW_NAMES.get(format!("{lab} {name}").as_str());
    new.map_or(name, |new| new).to_string()
}
