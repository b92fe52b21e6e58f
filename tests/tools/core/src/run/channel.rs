//! The channel through which a graded test reports its result.
//!
//! The code under test can print anything, so its output can never make a test pass. Instead, the
//! runner writes a nonce to a file. The test removes the nonce when it starts, and later writes a
//! line of JSON (a [`Record`]) that includes it. [`judge`] combines that record with the way the
//! process ended.
//!
//! Before a test shrinks a failed run, it writes an *early* record, so that the failure is still
//! reported if the shrinking hits a limit. That record has no nonce, so it can only be a failure.

use crate::exec::capture::ProcessOutput;
use crate::exec::process::{self, End, PANIC_EXIT_CODE, SIGKILL};
use crate::protocol::{self, Record};
use crate::run::harness;
use crate::workbook::verdict::{Verdict, machine};
use lab_base::error::Error;
use lab_base::style;
use std::fs;
use std::path::Path;

/// Writes the nonce to `file`, before the test starts.
pub fn prepare(file: &Path, nonce: &str) -> Result<(), Error> {
    fs::write(file, format!("{nonce}\n")).map_err(Error::file("write", file))
}

/// Returns the record in `file`, unless it's missing or has the wrong nonce or test name.
pub fn read(file: &Path, nonce: &str, test: &str) -> Option<Record> {
    let text = fs::read_to_string(file).ok()?;
    let mut record: Record = serde_json::from_str(text.lines().next()?).ok()?;
    record.invariant = sanitize_message(&record.invariant);
    record.location = record.location.as_deref().map(sanitize_message);
    let is_trusted = record.nonce == nonce || is_early_failure(&record);
    (is_trusted && record.test == test).then_some(record)
}

fn is_early_failure(record: &Record) -> bool {
    use protocol::Verdict::{Failed, Panicked, Todo};
    record.nonce.is_empty() && matches!(record.outcome, Failed | Panicked | Todo)
}

/// Messages are limited so that a report on a hundred tests stays small.
const MAX_MESSAGE_BYTES: usize = 8_000;
const MAX_MESSAGE_LINES: usize = 100;

/// Makes a message from the code under test safe to display, by showing escape sequences as text
/// and truncating it if it's long.
pub fn sanitize_message(message: &str) -> String {
    let last_newline = message.match_indices('\n').nth(MAX_MESSAGE_LINES - 1);
    let end = last_newline.map_or(message.len(), |(offset, _)| offset);
    let end = message.floor_char_boundary(end.min(MAX_MESSAGE_BYTES));

    let text = style::visible(&message[..end]);
    if end == message.len() {
        text
    } else {
        format!("{text} … (truncated from {} bytes)", message.len())
    }
}

/// Returns a test's verdict and message. To pass, the test has to exit with code 0 and leave a
/// passing record with at least one check.
pub fn judge(process: &ProcessOutput, record: Option<&Record>) -> (Verdict, String) {
    match (process.end, record) {
        (End::Cancelled, _) => (Verdict::Unknown, "stopped before it finished".into()),
        (_, Some(record)) if is_early_failure(record) => judge_record(record, PANIC_EXIT_CODE),
        (End::WallLimit, _) => (Verdict::Timeout, timeout_message(process.seconds)),
        (End::CpuLimit, _) => (
            Verdict::Timeout,
            "used up its CPU time: is there an infinite loop?".into(),
        ),
        (End::OutputLimit, _) => (
            Verdict::Resource,
            "printed too much output: is there a debug print in a loop, or in a function that's \
             called very often?"
                .into(),
        ),
        (End::MemoryLimit, _) => (Verdict::Resource, "used too much memory".into()),
        (End::Signalled(SIGKILL), _) => (Verdict::Crashed, machine::KILLED.into()),
        (End::Signalled(signal), _) => judge_signal(signal, &process.output),
        (End::Exited(code), Some(record)) => judge_record(record, code),
        // Rust's test harness prints this after a panic, but not if the code calls `exit(101)`.
        (End::Exited(PANIC_EXIT_CODE), None) if process.output.contains("test result: FAILED") => {
            harness::judge_failure(&process.output)
        }
        (End::Exited(code), None) => (
            Verdict::EarlyExit,
            format!(
                "the process ended with exit code {code} before the test reported a result: \
                 something called `exit`"
            ),
        ),
    }
}

fn judge_record(record: &Record, code: i32) -> (Verdict, String) {
    let verdict = match record.outcome {
        protocol::Verdict::Passed if code != 0 => {
            return (
                Verdict::EarlyExit,
                format!("the checks passed, but then the process ended with exit code {code}"),
            );
        }
        protocol::Verdict::Passed if record.checks == 0 => {
            return (
                Verdict::Unknown,
                "the test finished without checking anything".into(),
            );
        }
        protocol::Verdict::Passed => Verdict::Passed,
        protocol::Verdict::Failed => Verdict::Failed,
        protocol::Verdict::Todo => Verdict::Todo,
        protocol::Verdict::Panicked => Verdict::Panicked,
        protocol::Verdict::Unknown => Verdict::Unknown,
    };
    (verdict, record.message.clone())
}

fn timeout_message(seconds: f64) -> String {
    let load_hint = process::overload().map_or_default(|load| {
        format!(
            ". Or maybe {} ({load}), so try again when it's idle",
            machine::BUSY
        )
    });
    format!(
        "not finished after {seconds:.0} s: look for an infinite loop, or a wait that never \
         ends{load_hint}"
    )
}

fn judge_signal(signal: i32, output: &str) -> (Verdict, String) {
    // Rust's allocator prints this before it aborts. It's safe to go by the output here, because
    // the test fails either way.
    if output.contains("memory allocation of ") {
        return (
            Verdict::Resource,
            "went over the memory limit for a test: is there a collection that keeps growing?"
                .into(),
        );
    }
    if output.contains("has overflowed its stack") {
        return (
            Verdict::Crashed,
            "the stack overflowed: is there infinite recursion?".into(),
        );
    }
    if output.contains(harness::ABORT_AFTER_PANIC)
        && let Some(panic) = harness::fatal_panic(output)
    {
        return (Verdict::Panicked, panic.message.to_string());
    }
    (
        Verdict::Crashed,
        format!("ended by signal {signal}{}", signal_suffix(signal)),
    )
}

fn signal_suffix(signal: i32) -> &'static str {
    match signal {
        4 => " (illegal instruction)",
        6 => " (abort)",
        8 => " (arithmetic)",
        11 => " (segmentation fault)",
        _ => "",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn process_output(end: End, output: &str) -> ProcessOutput {
        ProcessOutput {
            end,
            output: output.into(),
            seconds: 1.0,
        }
    }

    fn line(outcome: &str, checks: u64) -> String {
        let fields = format!(r#""nonce":"n","test":"t","outcome":"{outcome}","checks":{checks}"#);
        format!(r#"{{"v":1,"kit":2,{fields},"invariant":"T-I1","kept":[],"message":""}}"#)
    }

    fn record(outcome: &str, checks: u64) -> Record {
        serde_json::from_str(&line(outcome, checks)).unwrap()
    }

    fn verdict(end: End, record: Option<&Record>) -> Verdict {
        judge(&process_output(end, "test result: ok. 1 passed"), record).0
    }

    #[test]
    fn only_a_record_with_checks_and_a_clean_exit_passes() {
        let passed = record("passed", 3);
        assert_eq!(verdict(End::Exited(0), Some(&passed)), Verdict::Passed);
        assert_eq!(verdict(End::Exited(0), None), Verdict::EarlyExit);
        assert_eq!(
            verdict(End::Exited(0), Some(&record("passed", 0))),
            Verdict::Unknown
        );
        assert_eq!(verdict(End::Exited(3), Some(&passed)), Verdict::EarlyExit);
        assert_eq!(verdict(End::Signalled(6), Some(&passed)), Verdict::Crashed);
        assert_eq!(verdict(End::WallLimit, Some(&passed)), Verdict::Timeout);
        assert_eq!(verdict(End::CpuLimit, Some(&passed)), Verdict::Timeout);
        assert_eq!(verdict(End::OutputLimit, Some(&passed)), Verdict::Resource);
    }

    #[test]
    fn exit_code_101_alone_does_not_count_as_a_panic() {
        let judged = |output: &str| judge(&process_output(End::Exited(101), output), None).0;
        let panicked = "thread 't' panicked at src/lib.rs:1:1:\nno\n";
        assert_eq!(judged("hello\n"), Verdict::EarlyExit);
        // The code caught the panic, and then called `exit`.
        assert_eq!(judged(panicked), Verdict::EarlyExit);
        let failed = format!("{panicked}\ntest result: FAILED. 0 passed; 1 failed\n");
        assert_eq!(judged(&failed), Verdict::Panicked);
    }

    #[test]
    fn a_long_message_is_cut_and_says_how_long_it_was() {
        let cut = sanitize_message(&"ä".repeat(5_000_000));
        assert!(
            cut.len() < MAX_MESSAGE_BYTES + 50 && cut.ends_with("(truncated from 10000000 bytes)")
        );
        let cut = sanitize_message(&"line\n".repeat(101));
        assert_eq!(cut.lines().count(), MAX_MESSAGE_LINES);
        assert_eq!(sanitize_message("red \x1b[31m\n"), "red \\x1b[31m\n");
    }

    #[test]
    fn a_recorded_failure_overrides_the_exit_code() {
        for code in [0, 101] {
            let end = End::Exited(code);
            assert_eq!(verdict(end, Some(&record("failed", 1))), Verdict::Failed);
            assert_eq!(verdict(end, Some(&record("todo", 0))), Verdict::Todo);
            assert_eq!(
                verdict(end, Some(&record("panicked", 1))),
                Verdict::Panicked
            );
            assert_eq!(verdict(end, Some(&record("unknown", 1))), Verdict::Unknown);
        }
    }

    #[test]
    fn a_failure_that_was_reported_early_outlasts_any_limit() {
        let dir = crate::exec::temporary::PrivateDir::new().unwrap();
        let file = dir.join("report");
        let read_early = |outcome| {
            fs::write(&file, line(outcome, 1).replace("\"n\"", "\"\"")).unwrap();
            read(&file, "n", "t")
        };

        let early = read_early("failed");
        for end in [
            End::CpuLimit,
            End::WallLimit,
            End::OutputLimit,
            End::MemoryLimit,
        ] {
            assert_eq!(verdict(end, early.as_ref()), Verdict::Failed);
        }
        assert_eq!(verdict(End::Cancelled, early.as_ref()), Verdict::Unknown);
        assert!(read_early("passed").is_none());
    }

    #[test]
    fn a_record_for_another_test_or_with_another_nonce_is_none() {
        let dir = crate::exec::temporary::PrivateDir::new().unwrap();
        let file = dir.join("report");
        fs::write(&file, line("passed", 1)).unwrap();
        assert!(read(&file, "n", "t").is_some());
        assert!(read(&file, "m", "t").is_none());
        assert!(read(&file, "n", "u").is_none());
        prepare(&file, "n").unwrap();
        assert!(read(&file, "n", "t").is_none());
    }
}
