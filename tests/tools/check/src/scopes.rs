//! Explores the lab's full scopes on the reference, and prints the size of each. They are too large for the graded tests.

use super::say;
use lab::error::Error;
use lab::style;
use lab_core::build::cargo;
use lab_core::run::evidence::TestProcess;
use lab_core::run::launcher::Limits;
use lab_core::run::testing;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::verdict::Verdict;
use std::sync::atomic::AtomicBool;

/// Runs the scopes of a lab that has some; true if nothing went wrong in them.
pub fn check(workbook: &Workbook, lab: &Lab) -> Result<bool, Error> {
    if !workbook
        .proofs_folder(&lab.name)
        .join("scopes.rs")
        .is_file()
    {
        return Ok(true);
    }
    let (package, never) = (testing::proofs(workbook, lab), AtomicBool::new(false));
    let built = cargo::build_tests(&package, std::slice::from_ref(&lab.name), &never)?;
    let Some(program) = built.program(&lab.name) else {
        let text = format!("{}: {}", lab.name, built.first_error());
        return Ok(say(false, "scopes", &text));
    };
    let one = TestProcess {
        program,
        folder: &package.folder,
        lab: &lab.name,
        path: "scopes::full_scopes",
        test: "full_scopes",
    };
    let limits = Limits::default().for_many_seeds();
    let evidence = one.run(&limits, &never, |command| {
        command.arg("--ignored");
    })?;
    let (verdict, message) = evidence.verdict();
    let printed = evidence.printed();
    let scopes: Vec<&str> = printed
        .lines()
        .filter_map(|line| line.strip_prefix("scope: "))
        .collect();
    for scope in &scopes {
        style::put(&format!("        {scope}\n"));
    }
    let good = verdict == Verdict::Passed && !scopes.is_empty();
    let text = match good {
        true => format!(
            "{}: {} explored, nothing goes wrong",
            lab.name,
            style::count(scopes.len(), "full scope")
        ),
        false => format!("{}: {} {message}", lab.name, verdict.name()),
    };
    Ok(say(good, "scopes", &text))
}
