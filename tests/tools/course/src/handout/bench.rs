//! Adapts the two benchmark packages for a handout, which is the students' copy of the workbook.
//! Students get the benchmarks of their labs, and the measurements that their pages mention. The
//! feature `mine` makes the latter use a student's code instead of the reference solution.

use super::packages::join_normalized;
use std::collections::BTreeSet;
use std::path::Path;
use toml::{Table, Value};

/// The package that produces the measurements on the book's pages.
pub const TABLES_PACKAGE: &str = "tests/exercises/tables";

/// The package behind `cargo lab bench`, which has a directory for each lab.
const BENCH_PACKAGE: &str = "tests/exercises/bench";

/// Returns whether students get the file at `path`, or `None` if it's in neither package.
pub fn includes(root: &Path, labs: &BTreeSet<String>, path: &Path) -> Option<bool> {
    if let Ok(relative) = path.strip_prefix(TABLES_PACKAGE) {
        // `pages::adapt` later copies the measurements that the remaining pages mention.
        let measurements = ["examples", "benches"].map(|dir| Some(Path::new(dir)));
        return Some(!measurements.contains(&relative.parent()));
    }

    let relative = path.strip_prefix(BENCH_PACKAGE).ok()?;
    // Cargo rejects a package without a target, so the top-level files need at least one benchmark.
    let has_benchmark = |lab: &String| root.join(BENCH_PACKAGE).join(lab).is_dir();
    let is_shared = relative.iter().count() == 1 && labs.iter().any(has_benchmark);
    Some(is_shared || labs.iter().any(|lab| relative.starts_with(lab)))
}

/// Edits the manifest of [`TABLES_PACKAGE`]: drops the excluded dependencies, and turns on the
/// feature `mine` by default.
pub fn measure_own_code(manifest: &mut Table, is_excluded: &dyn Fn(&Path) -> bool) {
    let mut removed = Vec::new();
    for kind in ["dependencies", "dev-dependencies"] {
        let Some(Value::Table(dependencies)) = manifest.get_mut(kind) else {
            continue;
        };
        dependencies.retain(|name, dependency| {
            if let Some(path) = dependency.get("path").and_then(Value::as_str)
                && is_excluded(&join_normalized(Path::new(TABLES_PACKAGE), path))
            {
                removed.push(Value::from(format!("dep:{name}")));
                return false;
            }
            true
        });
    }

    if let Some(Value::Table(features)) = manifest.get_mut("features")
        && let Some(Value::Array(mine)) = features.get_mut("mine")
    {
        mine.retain(|feature| !removed.contains(feature));
        features.insert("default".into(), vec!["mine"].into());
    }
}
