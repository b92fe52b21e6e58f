//! Reads why a test failed from what Rust printed, for a test that didn't leave a record. That's a
//! plain `#[test]`, or any test that aborted.
//!
//! The code under test can print the same text, so this must never decide whether a test passed.

use crate::workbook::verdict::Verdict;

/// What Rust prints last if a `Drop` panics while an earlier panic is unwinding.
pub(super) const ABORT_AFTER_PANIC: &str = "thread caused non-unwinding panic. aborting.";

/// How the message ends if a thread panics because it joined one that had panicked.
const PASSED_ON: [&str; 2] = ["Any { .. }", "a scoped thread panicked"];

/// A panic as Rust prints it:
///
/// ```text
/// thread 'adds' (7) panicked at src/lib.rs:9:5:
/// assertion `left == right` failed
/// ```
#[derive(PartialEq)]
pub(super) struct Panic<'o> {
    pub(super) location: &'o str,
    /// Only the first line.
    pub(super) message: &'o str,
}

impl<'o> Panic<'o> {
    /// Parses two consecutive lines of output, if a panic starts there.
    pub(super) fn parse(header: &'o str, message: &'o str) -> Option<Self> {
        let (_, location) = header.split_once(" panicked at ")?;
        Some(Panic {
            location: location.trim_end_matches(':'),
            message,
        })
    }
}

/// Returns the panic that made the test fail.
pub(super) fn fatal_panic(output: &str) -> Option<Panic<'_>> {
    let lines = output.lines().zip(output.lines().skip(1));
    let mut panics = lines.filter_map(|(header, message)| Panic::parse(header, message));
    if output.contains(ABORT_AFTER_PANIC) {
        return panics.next();
    }

    // The test survived its earlier panics, unless the last one only passes on another thread's.
    let passes_on = |panic: &Panic<'_>| PASSED_ON.iter().any(|text| panic.message.ends_with(text));
    panics.reduce(|earlier, later| if passes_on(&later) { earlier } else { later })
}

/// Returns the verdict and the reason for a test that the harness reported as failed.
pub(super) fn judge_failure(output: &str) -> (Verdict, String) {
    if let Some(note) = should_panic_note(output) {
        (Verdict::Failed, note.to_string())
    } else if let Some(panic) = fatal_panic(output) {
        (Verdict::Panicked, panic.message.to_string())
    } else {
        // The harness prints the error itself as a part of the test's output.
        (Verdict::Failed, "the test returned an error".to_string())
    }
}

/// Returns the harness's reason why a test with `#[should_panic]` failed.
fn should_panic_note(output: &str) -> Option<&str> {
    let (_, rest) = output.rsplit_once(" stdout ----\nnote: ")?;
    let (note, _) = rest.rsplit_once("\nfailures:\n")?;
    Some(note.trim_end())
}

#[cfg(test)]
mod tests {
    use super::fatal_panic;

    #[test]
    fn a_workers_panic_only_counts_if_the_test_passes_it_on() {
        let worker = "thread '<unnamed>' (8) panicked at src/lib.rs:1:1:\nexpected\n";
        let test = "thread 't' (7) panicked at src/lib.rs:2:1:\n";
        for (message, location) in [
            ("assertion `left == right` failed", "src/lib.rs:2:1"),
            (
                "called `Result::unwrap()` on an `Err` value: Any { .. }",
                "src/lib.rs:1:1",
            ),
            ("a scoped thread panicked", "src/lib.rs:1:1"),
        ] {
            let output = format!("{worker}{test}{message}\n");
            assert_eq!(fatal_panic(&output).unwrap().location, location);
        }
    }
}
