//! Sorts a test's output by who wrote it: the learner's code, the test, or Rust itself.
//!
//! This only affects what we display. No verdict depends on it.

use crate::build::paths;
use crate::protocol::{BACKTRACE, REMARK};
use crate::run::harness::{self, ABORT_AFTER_PANIC, Panic};
use crate::workbook::verdict::Output;

impl Output {
    /// Parses everything that a process wrote. `test` is the test's full path in its program.
    pub fn parse(text: &str, test: &str, lab: &str) -> Output {
        let mut output = Output::default();
        let fatal_panic = harness::fatal_panic(text);
        let mut lines = without_harness(text, test).lines().peekable();
        while let Some(line) = lines.next() {
            if let Some((unfinished_line, remark)) = line.split_once(REMARK) {
                if !unfinished_line.is_empty() {
                    output.printed.extend([unfinished_line, "\n"]);
                }
                output.remarks.extend([remark, "\n"]);
            } else if line == BACKTRACE {
                let backtrace = std::iter::from_fn(|| lines.next_if(|next| next.starts_with(' ')));
                output.frames = learners_frames(backtrace, lab);
            } else if line == ABORT_AFTER_PANIC {
                // The last backtrace is that of the abort, but we report the first panic.
                output.frames.clear();
            } else if line.starts_with("thread '")
                && let Some(panic) = Panic::parse(line, lines.peek().copied().unwrap_or_default())
            {
                lines.next();
                // The verdict shows the fatal panic. Another one may be its cause, as when a worker
                // dies and the test then finds its channel closed.
                if fatal_panic.as_ref() != Some(&panic)
                    && let Some(location) = paths::in_lab(panic.location, lab)
                {
                    output.remarks += &format!("also panicked at {location}: {}\n", panic.message);
                }
                while let Some(more) =
                    lines.next_if(|next| *next != BACKTRACE && !is_runtime_noise(next))
                {
                    output.remarks.extend([more, "\n"]);
                }
            } else if !line.is_empty() && !is_runtime_noise(line) {
                let short = paths::with_short_dbg(line);
                output
                    .printed
                    .extend([short.as_deref().unwrap_or(line), "\n"]);
            }
        }
        output
    }
}

/// Returns the text between the harness's `test NAME ... ` and its `ok` or `FAILED`. If the process
/// was killed before that, returns all the rest.
fn without_harness<'t>(text: &'t str, test: &str) -> &'t str {
    let openings = ["", " - should panic"].map(|mode| format!("test {test}{mode} ... "));
    let opening = openings.iter().find_map(|opening| text.split_once(opening));
    let text = opening.map_or(text, |(_, rest)| rest);
    let ends = ["ok\n\ntest result: ", "FAILED\n\nfailures:\n"];
    let end = ends.iter().filter_map(|end| text.rfind(end)).max();
    &text[..end.unwrap_or(text.len())]
}

/// Returns true for a line from Rust's runtime about something that our message explains better.
fn is_runtime_noise(line: &str) -> bool {
    line.starts_with("fatal runtime error: ")
        || line == ABORT_AFTER_PANIC
        || line.starts_with("memory allocation of ")
        || (line.starts_with("note: ") && line.contains("`RUST_BACKTRACE="))
        || (line.starts_with("thread '") && line.ends_with(" has overflowed its stack"))
}

/// Picks the learner's frames out of a backtrace, in which each function's line is followed by
/// `at FILE:LINE:COLUMN`. Identical consecutive frames, as in a recursion, are listed once.
fn learners_frames<'t>(backtrace: impl Iterator<Item = &'t str>, lab: &str) -> Vec<String> {
    let mut frames = Vec::new();
    let mut function = String::new();
    for line in backtrace.map(str::trim) {
        match line.strip_prefix("at ") {
            None => function = function_name(line),
            Some(location) => {
                if let Some(location) = paths::in_lab(location, lab) {
                    let file_and_line: Vec<&str> = location.split(':').take(2).collect();
                    frames.push(format!("{function} at {}", file_and_line.join(":")));
                }
            }
        }
    }
    frames.dedup();
    frames
}

/// Returns `on_timer` for `7: on_timer<u8>` and `7: <dist_rpc::Client as node::Node>::on_timer`.
fn function_name(frame: &str) -> String {
    let path = frame.split_once(": ").map_or(frame, |(_, path)| path);
    let path = path.rsplit_once(">::").map_or(path, |(_, name)| name);
    let path = path.split_once('<').map_or(path, |(name, _)| name);
    let name = path.rsplit_once("::").map_or(path, |(_, name)| name);

    if !name.starts_with('{') {
        format!("`{name}`")
    } else if name.contains("async") {
        "async code".into()
    } else {
        "a closure".into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_failed_test(body: &str) -> Output {
        let end = "FAILED\n\nfailures:\n\nfailures:\n    t\n\ntest result: FAILED. 0 passed\n";
        let text = format!("\nrunning 1 test\ntest t ... {body}{end}");
        Output::parse(&text, "t", "rpc")
    }

    #[test]
    fn output_that_looks_like_the_harness_is_kept() {
        let printed = "ok\nFAILED\nt\ntest result: 7\n";
        assert_eq!(parse_failed_test(printed).printed, printed);
        assert_eq!(parse_failed_test(""), Output::default());
    }

    #[test]
    fn remarks_are_separated_from_the_learners_output() {
        let output = parse_failed_test(&format!("mine{REMARK}a chart\nmore"));
        assert_eq!(output.printed, "mine\nmore\n");
        assert_eq!(output.remarks, "a chart\n");
    }

    #[test]
    fn a_panic_leaves_its_values_and_the_learners_frames() {
        let output = parse_failed_test(
            r"mine

thread 't' (7) panicked at src/client.rs:9:5:
assertion `left == right` failed
  left: 1
stack backtrace:
   0: core::panicking::panic_fmt
             at /rustc/5980/library/core/src/panicking.rs:80:14
   1: retry<alloc::string::String>
             at /labs/rpc/target/lab/1/lab-copies/rpc-lab/labs/rpc/src/client.rs:9:5
   2: <dist_rpc::client::Client as node::Node>::on_timer
             at C:\my clone\labs\rpc\src\client.rs:47
   3: {closure#0}
             at /labs/rpc/tests/sim/src/machine.rs:190:9
note: Some details are omitted, run with `RUST_BACKTRACE=full` for a verbose backtrace.
",
        );
        assert_eq!(output.printed, "mine\n");
        assert_eq!(output.remarks, "  left: 1\n");
        let frames = [
            "`retry` at labs/rpc/src/client.rs:9",
            "`on_timer` at labs/rpc/src/client.rs:47",
        ];
        assert_eq!(output.frames, frames);
    }
}
