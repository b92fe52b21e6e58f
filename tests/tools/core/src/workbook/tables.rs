//! Helpers for editing a `Cargo.toml` as an untyped TOML table. We use them wherever one manifest
//! is derived from another.

use lab_base::error::Error;
use lab_base::portable::read_text;
use std::path::Path;
use toml::{Table, Value};

pub fn read_table(path: &Path) -> Result<Table, Error> {
    let text = read_text(path)?;
    text.parse::<Table>().map_err(|error| Error::Manifest {
        file: path.to_path_buf(),
        line: 1,
        message: error.message().to_string(),
    })
}

/// Returns a copy of the table called `name`, or an empty table if there isn't one.
pub fn table(parent: &Table, name: &str) -> Table {
    parent
        .get(name)
        .and_then(Value::as_table)
        .cloned()
        .unwrap_or_default()
}

/// Sets a nested key such as `["lib", "path"]`, creating tables as needed.
pub fn set(parent: &mut Table, key: &[&str], value: impl Into<Value>) {
    let value = match &key[1..] {
        [] => value.into(),
        rest => {
            let mut inner = table(parent, key[0]);
            set(&mut inner, rest, value);
            inner.into()
        }
    };
    parent.insert(key[0].into(), value);
}

/// Returns a copy of `table` with `change` applied to every `path`, including in nested tables.
pub fn with_paths(table: &Table, change: &dyn Fn(&str) -> String) -> Table {
    table
        .iter()
        .map(|(key, value)| {
            let value = match value {
                Value::String(path) if key == "path" => change(path).into(),
                Value::Table(inner) => with_paths(inner, change).into(),
                other => other.clone(),
            };
            (key.clone(), value)
        })
        .collect()
}

/// Resolves every `path` in `table` against `dir`.
pub fn make_paths_absolute(table: &mut Table, dir: &Path) {
    *table = with_paths(table, &|path| dir.join(path).display().to_string());
}
