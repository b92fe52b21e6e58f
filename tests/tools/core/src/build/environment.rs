//! Decides whether a failed build is the machine's fault, as with a full disk or a broken linker.
//! That's reported as an error, so that it isn't mistaken for a problem in the learner's code.

use crate::build::diagnostics::CompileError;
use crate::build::linker;
use crate::limits::Limits;
use lab_base::error::Error;
use lab_base::machine::{self, Fault};
use std::path::Path;

/// Returns an error if the machine, not the code, made a build into `directory` fail. Then no test
/// gets a result. `limits` are the compiler's.
pub fn check(
    errors: &[CompileError],
    output: &str,
    directory: &Path,
    limits: &Limits,
) -> Result<(), Error> {
    let fault = if errors.is_empty() {
        Some(machine::fault(output, directory).unwrap_or_else(|| unknown_fault(output)))
    } else {
        fault_behind(errors, directory, limits)?
    };

    let Some(Fault { cause, advice }) = fault else {
        return Ok(());
    };
    Err(Error::Environment(format!(
        "couldn't build anything in {}: {cause}. To continue, {advice}, then try again. \
         No tests were run",
        directory.display()
    )))
}

/// Describes a build in which cargo gave up even though the compiler didn't report an error.
fn unknown_fault(output: &str) -> Fault {
    let cause = output
        .lines()
        .find(|line| line.starts_with("error"))
        .or(output.lines().last())
        .unwrap_or("cargo printed nothing");
    Fault {
        cause: cause.trim().to_string(),
        advice: "fix that",
    }
}

/// Looks for a problem with the machine among the errors that aren't about the code.
fn fault_behind(
    errors: &[CompileError],
    directory: &Path,
    limits: &Limits,
) -> Result<Option<Fault>, Error> {
    let text: String = errors
        .iter()
        .filter(|error| error.location.is_none() && !error.caused_by_code)
        .map(|error| error.plain.as_str())
        .collect();

    let known = machine::fault(&text, directory);
    if known.is_some() || !text.contains(machine::LINK_FAILED) {
        return Ok(known);
    }
    linker::fault(directory, limits)
}
