//! Reads cargo's output during a build, and shows it to the user.
//!
//! With `--message-format=json`, standard output carries the compiler's diagnostics and the paths
//! of the executables ([`Messages`]). Standard error carries cargo's own text ([`CargoStderr`]).

use crate::build::paths::tidy;
use crate::build::{probes, rustc_wrapper};
use crate::console;
use lab_base::style;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::path::{Path, PathBuf};

#[derive(Clone, Debug)]
pub struct CompileError {
    /// The first line, without colors: `error[E0425]: cannot find value …`.
    pub summary: String,
    /// For example, `src/lib.rs:7:9`.
    pub location: Option<String>,
    /// The file and line that caused the error. For an error inside a macro, that's the call site.
    pub(super) origin: Option<(String, usize)>,
    /// The full text, without colors.
    pub(super) plain: String,
    /// The full text, as it was printed.
    pub(super) rendered: String,
    /// Whether we know that the code is at fault, even though the error has no location.
    pub(super) caused_by_code: bool,
}

impl CompileError {
    /// Creates an error that the runner found in the learner's files, rather than the compiler.
    pub fn from_runner(reason: String) -> CompileError {
        CompileError {
            summary: reason.clone(),
            location: None,
            origin: None,
            rendered: reason.clone(),
            plain: reason,
            caused_by_code: true,
        }
    }

    /// Returns the summary and the location on one line.
    pub fn describe(&self) -> String {
        match &self.location {
            Some(location) => format!("{} ({location})", self.summary),
            None => self.summary.clone(),
        }
    }
}

/// A line of cargo's standard output.
#[derive(Deserialize)]
struct CargoMessage {
    /// It starts with `path+` for a package on this machine.
    package_id: Option<String>,
    target: Option<Target>,
    executable: Option<PathBuf>,
    message: Option<Diagnostic>,
}

#[derive(Deserialize)]
struct Target {
    name: String,
    kind: Vec<String>,
    src_path: PathBuf,
}

#[derive(Deserialize)]
struct Diagnostic {
    rendered: Option<String>,
    level: String,
    code: Option<Code>,
    spans: Vec<Span>,
}

#[derive(Deserialize)]
struct Code {
    code: String,
}

#[derive(Deserialize)]
struct Span {
    file_name: String,
    line_start: usize,
    column_start: usize,
    byte_end: usize,
    is_primary: bool,
    /// The lines of code that the span covers.
    text: Vec<SpanLine>,
    expansion: Option<Box<Expansion>>,
}

#[derive(Deserialize)]
struct SpanLine {
    text: String,
}

/// The macro call that generated a span's code.
#[derive(Deserialize)]
struct Expansion {
    span: Span,
}

/// We drop any further diagnostics once we have this much output.
const MAX_OUTPUT_BYTES: usize = 1 << 20;

/// The executables and diagnostics that cargo reported on standard output.
#[derive(Default)]
pub struct Messages {
    programs: Vec<(Target, PathBuf)>,
    /// The source directory of each library that isn't from a registry.
    pub local_libraries: Vec<PathBuf>,
    pub errors: Vec<CompileError>,
    /// The compiler's diagnostics, without colors.
    pub output: String,
    /// Whether an error is in or after a probe. We stop printing then, because the caller will build
    /// again without probes.
    pub is_spoiled_by_probe: bool,
}

impl Messages {
    /// Reads `pipe` to the end. Unless `quiet` is set, prints each diagnostic as it arrives.
    pub fn read(pipe: Option<impl Read>, root: &Path, quiet: bool) -> Messages {
        let mut messages = Messages::default();
        let lines = pipe
            .into_iter()
            .flat_map(|pipe| BufReader::new(pipe).lines());
        for line in lines.map_while(Result::ok) {
            let Ok(line) = serde_json::from_str::<CargoMessage>(&line) else {
                continue;
            };
            if let Some(message) = &line.message {
                messages.handle_diagnostic(message, root, quiet);
            }
            if let Some(target) = line.target.as_ref().filter(|target| target.kind == ["lib"])
                && line.package_id.is_some_and(|id| id.starts_with("path+"))
            {
                messages
                    .local_libraries
                    .push(target.src_path.with_file_name(""));
            }
            if let (Some(target), Some(program)) = (line.target, line.executable) {
                messages.programs.push((target, program));
            }
        }
        messages
    }

    fn handle_diagnostic(&mut self, message: &Diagnostic, root: &Path, quiet: bool) {
        let is_error = message.level.starts_with("error");
        let mut spans = message.spans.iter().map(Span::outside_library_macros);
        self.is_spoiled_by_probe |= is_error && spans.any(Span::is_after_probe);

        let rendered = tidy(message.rendered.as_deref().unwrap_or_default(), root);
        let rendered = strip_advice(&probes::without_probes(&rendered));
        if self.output.len() >= MAX_OUTPUT_BYTES {
            // A macro can generate more errors than we have room for.
            return;
        }
        if !quiet && !self.is_spoiled_by_probe {
            show(&rendered);
        }

        let plain = style::without_colors(&rendered);
        if is_error {
            let code = message.code.as_ref().map(|code| code.code.as_str());
            let span = message.spans.iter().find(|span| span.points_at_code());
            self.errors.push(CompileError {
                summary: plain.lines().next().unwrap_or_default().to_string(),
                location: span.map(|span| span.outside_library_macros().describe(root)),
                origin: span.map(|span| span.origin(root)),
                plain: plain.clone(),
                rendered: rendered.to_string(),
                caused_by_code: code == Some(rustc_wrapper::LIMIT_ERROR_CODE),
            });
        }

        self.output.push_str(&plain);
        if self.output.len() >= MAX_OUTPUT_BYTES {
            show("error: too much compiler output to show; fix the errors above first\n");
        }
    }

    pub fn is_empty(&self) -> bool {
        self.programs.is_empty() && self.output.is_empty()
    }

    /// Returns the executables of one `kind` (such as `bin` or `test`), by target name.
    pub fn programs(&self, kind: &str) -> BTreeMap<String, PathBuf> {
        self.programs
            .iter()
            .filter(|(target, _)| target.kind.iter().any(|other| other == kind))
            .map(|(target, program)| (target.name.clone(), program.clone()))
            .collect()
    }
}

/// Removes the compiler's suggestion to add a crate, which a learner can't follow.
fn strip_advice(rendered: &str) -> String {
    rendered
        .split_inclusive('\n')
        .filter(|line| !line.contains("if you wanted to use a crate named"))
        .collect()
}

impl Span {
    /// Returns false for a secondary span, and for the empty span of an error about a whole crate.
    fn points_at_code(&self) -> bool {
        self.is_primary && self.byte_end > 0
    }

    fn is_after_probe(&self) -> bool {
        let first_line = self.text.first();
        first_line.is_some_and(|line| probes::starts_by(&line.text, self.column_start))
    }

    fn file(&self, root: &Path) -> String {
        tidy(&self.file_name, root).replace('\\', "/")
    }

    /// Follows the macros of other crates, such as `format!`, back to their call, as the compiler's
    /// own message does. Only the files of the workspace that's being built have relative paths.
    fn outside_library_macros(&self) -> &Span {
        match &self.expansion {
            Some(call) if Path::new(&self.file_name).has_root() && call.span.byte_end > 0 => {
                call.span.outside_library_macros()
            }
            _ => self,
        }
    }

    /// Returns the file and line, following macro expansions back to the outermost call.
    fn origin(&self, root: &Path) -> (String, usize) {
        match &self.expansion {
            Some(call) if call.span.byte_end > 0 => call.span.origin(root),
            _ => (self.file(root), self.line_start),
        }
    }

    fn describe(&self, root: &Path) -> String {
        format!(
            "{}:{}:{}",
            self.file(root),
            self.line_start,
            self.column_start
        )
    }
}

/// What cargo itself wrote to standard error.
#[derive(Default)]
pub struct CargoStderr {
    /// All the lines, without colors.
    pub text: String,
    /// The lines that we hold back until after the compiler's output.
    deferred: Vec<u8>,
}

impl CargoStderr {
    pub fn print_deferred(&self, quiet: bool) {
        if !quiet {
            show(&String::from_utf8_lossy(&self.deferred));
        }
    }
}

/// Reads cargo's standard error to the end. Unless `quiet` is set, status lines (`Compiling …`) are
/// shown immediately, except for redundant ones. Errors and warnings wait for
/// [`CargoStderr::print_deferred`].
pub fn forward_stderr(pipe: Option<impl Read>, quiet: bool) -> CargoStderr {
    let mut stderr = CargoStderr::default();
    let Some(pipe) = pipe else {
        return stderr;
    };

    let mut reader = BufReader::new(pipe);
    let mut line = Vec::new();
    while matches!(reader.read_until(b'\n', &mut line), Ok(1..)) {
        let plain = style::without_colors(&String::from_utf8_lossy(&line));
        if is_redundant(&plain) {
            // It's only kept in `text`.
        } else if !is_status(&plain) {
            stderr.deferred.extend(&line);
        } else if !quiet {
            show_status(&plain);
        }
        stderr.text.push_str(&plain);
        line.clear();
    }
    stderr
}

/// Returns true for the status lines that the test results make redundant.
fn is_redundant(line: &str) -> bool {
    let line = line.trim_start();
    line.starts_with("Finished `") || line.starts_with("Executable unittests ")
}

/// Writes `text` to standard error, overwriting the last status line.
fn show(text: &str) {
    const ERASE_TO_END_OF_LINE: &str = "\x1b[K";
    let erase = if style::can_redraw_errors() {
        ERASE_TO_END_OF_LINE
    } else {
        ""
    };
    // The results still matter if the terminal is gone.
    let _ = std::io::stderr().write_all(format!("{erase}{text}").as_bytes());
}

/// Shows a status line. In a terminal it replaces the previous one, so that a long build doesn't
/// push anything off the screen.
fn show_status(line: &str) {
    if !style::can_redraw_errors() {
        return show(line);
    }
    let without_path = line.split_once(" (").map_or(line, |(status, _)| status);
    show(&(console::truncate(without_path.trim_end(), console::width()) + "\r"));
}

/// Recognizes cargo's status lines by their verb, which is right-aligned to column 12.
fn is_status(line: &str) -> bool {
    line.split_at_checked(12).is_some_and(|(verb, rest)| {
        let verb = verb.trim_start();
        verb.starts_with(char::is_uppercase) && !verb.contains(' ') && rest.starts_with(' ')
    })
}
