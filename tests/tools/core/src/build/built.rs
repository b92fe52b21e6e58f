//! The outcome of a build: the programs that compiled, and the errors that explain the others.

use crate::build::diagnostics::CompileError;
use crate::build::pinned::PinnedProgram;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

#[derive(Clone, Default)]
pub struct Built {
    /// The executable of each test target that compiled.
    pub programs: BTreeMap<String, Arc<PinnedProgram>>,
    /// The output of the compiler (up to a limit) and cargo, without colors.
    pub output: String,
    pub(super) errors: Vec<CompileError>,
    /// The error of each independent stage that doesn't compile, by test target. The other programs
    /// were built with the skeleton in place of that stage.
    pub left_out: BTreeMap<String, String>,
    /// Advice for a learner who seems to be using a crate that the lab doesn't depend on.
    pub(super) crates_hint: Option<String>,
    /// The source directory of each library that isn't from a registry.
    pub(super) local_libraries: Vec<PathBuf>,
    /// Whether a [probe](super::probes) may have caused an error, or moved its column.
    pub(super) is_spoiled_by_probe: bool,
    pub cancelled: bool,
    /// Cargo's exit status, formatted for a message.
    pub(super) exit_status: String,
}

impl Built {
    /// Returns the executable of `target`, or `None` if it wasn't built.
    pub fn program(&self, target: &str) -> Option<&Path> {
        self.programs.get(target).map(|program| program.path())
    }

    /// Lists the executable of `target` under each of `names` instead, if it was built.
    pub(crate) fn share_program(&mut self, target: &str, names: impl IntoIterator<Item = String>) {
        let Some(program) = self.programs.remove(target) else {
            return;
        };
        for name in names {
            self.programs.insert(name, Arc::clone(&program));
        }
    }

    /// Explains why `target` wasn't built. We prefer the error of its independent stage, then the
    /// first error in its own file, and then the first error overall.
    pub fn error_for(&self, target: &str) -> String {
        let file = format!("{target}.rs:");
        let is_in_file = |error: &&CompileError| {
            error
                .location
                .as_ref()
                .is_some_and(|location| location.contains(&file))
        };
        let in_file = self
            .errors
            .iter()
            .find(is_in_file)
            .map(CompileError::describe);
        match self.left_out.get(target).cloned().or(in_file) {
            Some(error) => self.with_hint(error),
            None => self.first_error(),
        }
    }

    /// Returns the compiler's first error and its location, possibly with a hint on a second line.
    /// If there was no such error, describes how cargo ended.
    pub fn first_error(&self) -> String {
        let Some(error) = self.errors.first() else {
            let last = self.output.lines().last().unwrap_or("nothing").trim();
            return format!(
                "cargo ended with {}. Its last line was: {last}",
                self.exit_status
            );
        };
        self.with_hint(error.describe())
    }

    /// Returns the compiler's full text for `reason`, which came from [`Built::error_for`].
    pub fn rendered_error(&self, reason: &str) -> Option<&str> {
        let error = self
            .errors
            .iter()
            .find(|error| reason.contains(&error.describe()))?;
        Some(&error.rendered)
    }

    fn with_hint(&self, error: String) -> String {
        match &self.crates_hint {
            Some(hint) => format!("{error}\n{hint}"),
            None => error,
        }
    }

    /// Returns all the compiler's output, followed by our hint if there is one.
    pub fn output_with_hint(&self) -> String {
        self.with_hint(self.output.clone())
    }

    /// Adds `text` to the build's output, and prints it unless `quiet` is set.
    pub(super) fn append_output(&mut self, text: &str, quiet: bool) {
        if !quiet {
            eprint!("{text}");
        }
        self.output.push_str(text);
    }

    /// Returns the first line of each error, along with its location (`src/lib.rs:7:9`).
    pub fn errors(&self) -> impl Iterator<Item = (&str, Option<&str>)> {
        self.errors
            .iter()
            .map(|error| (error.summary.as_str(), error.location.as_deref()))
    }

    pub(super) fn cancelled() -> Built {
        Built {
            cancelled: true,
            ..Built::default()
        }
    }

    /// Prints an error that we found before starting cargo, and returns it as a failed build.
    pub(super) fn rejected(reason: String) -> Built {
        eprintln!("error: {reason}");
        Built {
            errors: vec![CompileError::from_runner(reason)],
            ..Built::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::exec::temporary::PrivateDir;
    use std::fs;

    #[test]
    fn a_shared_program_survives_the_next_build() {
        let dir = PrivateDir::new().unwrap();
        let path = dir.join("stages");
        fs::write(&path, "old").unwrap();
        let pinned = PinnedProgram::new(&path, &dir.join("build")).unwrap();
        let mut built = Built {
            programs: [("stages".into(), Arc::new(pinned))].into(),
            ..Built::default()
        };
        built.share_program("stages", ["s1", "s2"].map(String::from));

        fs::write(&path, "new").unwrap();
        for stage in ["s1", "s2"] {
            assert_eq!(fs::read(built.program(stage).unwrap()).unwrap(), b"old");
        }
    }
}
