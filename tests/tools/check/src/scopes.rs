//! Runs the model checker on the reference solution with a lab's full scopes. A *scope* bounds the
//! runs to explore, and the full ones are too large for the graded tests.
//!
//! The scopes are in the ignored test `full_scopes` in `tests/proofs/labs/LAB/scopes.rs`. It prints
//! the size of each one on a line that starts with `scope: `.

use crate::output::report;
use crate::program::NEVER_CANCEL;
use lab_base::error::Error;
use lab_base::style;
use lab_core::build::cargo;
use lab_core::limits::Limits;
use lab_core::run::evidence::TestProcess;
use lab_core::run::testing;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::verdict::Verdict;

/// Checks that the test passes and explores at least one scope. A lab without a `scopes.rs` passes.
pub fn check(workbook: &Workbook, lab: &Lab) -> Result<bool, Error> {
    let file = workbook.proofs_folder(&lab.name).join("scopes.rs");
    if !file.is_file() {
        return Ok(true);
    }

    let package = testing::proofs(workbook, lab);
    let built = cargo::build_tests(&package, std::slice::from_ref(&lab.name), &NEVER_CANCEL)?;
    let Some(program) = built.program(&lab.name) else {
        let message = format!("{}: {}", lab.name, built.first_error());
        return Ok(report(false, "scopes", &message));
    };

    let test = TestProcess {
        program,
        package_dir: &package.dir,
        lab: &lab.name,
        path: "scopes::full_scopes",
        test: "full_scopes",
    };
    let limits = Limits::default().for_many_seeds();
    let evidence = test.run(&limits, &NEVER_CANCEL, |command| {
        command.arg("--ignored");
    })?;
    let (verdict, details) = evidence.verdict();

    let printed = evidence.printed();
    let scopes: Vec<&str> = printed
        .lines()
        .filter_map(|line| line.strip_prefix("scope: "))
        .collect();
    for scope in &scopes {
        style::put(&format!("        {scope}\n"));
    }

    let ok = verdict == Verdict::Passed && !scopes.is_empty();
    let message = if ok {
        format!(
            "{}: {} explored, nothing goes wrong",
            lab.name,
            style::count(scopes.len(), "full scope")
        )
    } else {
        format!("{}: {} {details}", lab.name, verdict.name())
    };
    Ok(report(ok, "scopes", &message))
}
