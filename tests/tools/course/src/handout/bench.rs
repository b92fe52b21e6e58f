//! The benchmarks in a handout: those of its labs, which measure the student's code.

use super::packages::join_normalized;
use std::collections::BTreeSet;
use std::path::Path;
use toml::{Table, Value};

/// The package with the measurements of the book's pages.
pub const TABLES_PACKAGE: &str = "tests/exercises/tables";

/// The package of `cargo lab bench`, with a folder for each lab.
const BENCH_PACKAGE: &str = "tests/exercises/bench";

/// Whether students get this file; `None` if it is no part of the two packages. `pages` adds the measurements that their pages name.
pub fn includes(root: &Path, labs: &BTreeSet<String>, path: &Path) -> Option<bool> {
    if let Ok(inside) = path.strip_prefix(TABLES_PACKAGE) {
        let measurements = ["examples", "benches"].map(|dir| Some(Path::new(dir)));
        return Some(!measurements.contains(&inside.parent()));
    }
    let inside = path.strip_prefix(BENCH_PACKAGE).ok()?;
    // Cargo refuses a package without a target.
    let has_benchmark = |lab: &String| root.join(BENCH_PACKAGE).join(lab).is_dir();
    let is_shared = inside.iter().count() == 1 && labs.iter().any(has_benchmark);
    Some(is_shared || labs.iter().any(|lab| inside.starts_with(lab)))
}

/// Changes the manifest of [`FOLDER`]: it loses the packages that are `gone`, and the feature `mine` is its default.
pub fn measure_own_code(manifest: &mut Table, gone: &dyn Fn(&Path) -> bool) {
    let mut lost = Vec::new();
    for kind in ["dependencies", "dev-dependencies"] {
        let Some(Value::Table(dependencies)) = manifest.get_mut(kind) else {
            continue;
        };
        dependencies.retain(|name, dependency| {
            let path = dependency.get("path").and_then(Value::as_str);
            let is_gone =
                path.is_some_and(|path| gone(&join_normalized(Path::new(TABLES_PACKAGE), path)));
            lost.extend(is_gone.then(|| Value::from(format!("dep:{name}"))));
            !is_gone
        });
    }
    if let Some(Value::Table(features)) = manifest.get_mut("features")
        && let Some(Value::Array(mine)) = features.get_mut("mine")
    {
        mine.retain(|part| !lost.contains(part));
        features.insert("default".into(), vec!["mine"].into());
    }
}
