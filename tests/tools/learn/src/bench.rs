//! `cargo lab bench` runs a lab's criterion benchmark, which compares the learner's code with the
//! reference solution.

use crate::args;
use crate::exercises::{self, has_feature};
use lab_base::error::{Error, GOOD};
use lab_base::machine::advice_after_build;
use lab_base::portable::read_text;
use lab_core::build::cargo;
use lab_core::workbook::{Workbook, checksums};

const MANIFEST: &str = "tests/exercises/bench/Cargo.toml";

pub fn command(workbook: &Workbook, args: &args::Bench) -> Result<u8, Error> {
    let name = &workbook.lab(&args.lab)?.name;
    let manifest = read_manifest(workbook)?;
    let features = features(&manifest, name);
    if features.is_empty() {
        return Err(no_benchmark_error(workbook, &manifest, name));
    }
    workbook.require_lib(name)?;

    let mut command = cargo::allowing_warnings();
    command.args(["bench", "--package", "lab-bench", "--bench", name]);
    command.args(["--no-default-features", "--features", &features.join(",")]);
    command.arg("--").args(&args.filter);
    let status = command
        .current_dir(&workbook.root)
        .status()
        .map_err(exercises::cannot_start_cargo)?;

    match status.code() {
        Some(0) => Ok(GOOD),
        Some(exercises::INTERRUPTED) | None => Err(Error::Interrupted),
        Some(_) => Err(Error::Environment(format!(
            "the benchmark didn't compile, or it stopped early; see the output above. {}",
            advice_after_build(&workbook.root)
        ))),
    }
}

fn no_benchmark_error(workbook: &Workbook, manifest: &str, name: &str) -> Error {
    let others: Vec<&str> = workbook
        .labs
        .iter()
        .map(|lab| lab.name.as_str())
        .filter(|lab| has_feature(manifest, &format!("{lab}-yours")))
        .collect();
    let list = if others.is_empty() {
        "none".into()
    } else {
        others.join(", ")
    };
    Error::Usage(format!(
        "`{name}` doesn't have any microbenchmarks. Labs that do: {list}"
    ))
}

/// Reads the benchmarks' manifest. Returns an empty one if the workbook was released without it,
/// because none of its labs has a benchmark.
fn read_manifest(workbook: &Workbook) -> Result<String, Error> {
    let path = workbook.root.join(MANIFEST);
    if path.exists() || checksums::listed(&workbook.root)?.contains_key(MANIFEST) {
        read_text(&path)
    } else {
        Ok(String::new())
    }
}

/// Returns the cargo features that add `lab`'s implementations to the benchmark, or none if it
/// doesn't have one. A handout may only have the learner's.
fn features(manifest: &str, lab: &str) -> Vec<String> {
    ["yours", "reference"]
        .into_iter()
        .map(|side| format!("{lab}-{side}"))
        .take_while(|name| has_feature(manifest, name))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::features;

    #[test]
    fn the_reference_is_measured_where_the_workbook_has_it() {
        let manifest = "default = [\"ring-reference\"]\ncache-yours = []\ncache-reference = []\n\
            log-yours = []\nring-reference = []";
        assert_eq!(
            features(manifest, "cache"),
            ["cache-yours", "cache-reference"]
        );
        assert_eq!(features(manifest, "log"), ["log-yours"]);
        assert!(features(manifest, "ring").is_empty());
    }
}
