//! Explains a crate that the lab does not have. The compiler recommends `cargo add`, which changes nothing for grading.

use crate::build::cargo::Package;
use crate::build::diagnostics::CompileError;
use crate::source::scratch::read_table;
use lab::error::Error;

/// How the compiler says that it knows no crate of some name.
const UNKNOWN: [&str; 3] = ["unlinked crate", "no external crate", "can't find crate"];

/// The compiler's text without its advice to add a crate.
pub fn without_advice(rendered: &str) -> String {
    let lines = rendered.split_inclusive('\n');
    let is_advice = |line: &&str| line.contains("if you wanted to use a crate named");
    lines.filter(|line| !is_advice(line)).collect()
}

/// A line that names the lab's crates, if one of the errors may be about another crate.
pub fn hint(package: &Package, errors: &[CompileError]) -> Result<Option<String>, Error> {
    let is_unknown = |error: &CompileError| UNKNOWN.iter().any(|it| error.whole.contains(it));
    if !errors.iter().any(is_unknown) {
        return Ok(None);
    }
    let lab = package.lab();
    let graded = package.root.join("tests/graded").join(lab);
    let manifest = read_table(&graded.join("Cargo.toml"))?;
    let crates = manifest.get("dependencies").and_then(|it| it.as_table());
    let mut names = vec!["std".to_string()];
    for (name, entry) in crates.into_iter().flatten() {
        names.push(match entry.get("optional").and_then(|it| it.as_bool()) {
            Some(true) => format!("{name} (only in the stages that need it)"),
            _ => name.clone(),
        });
    }
    Ok(Some(format!(
        "hint: you cannot add a crate to a lab, because grading does not use labs/{lab}/Cargo.toml. The code of this lab can use: {}",
        names.join(", ")
    )))
}
