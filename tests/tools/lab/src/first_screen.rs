//! Keeps the user informed while `lab` builds the program for their command.
//!
//! The first build takes a while, so a new learner gets their first task in the terminal and its
//! chapter on a [`WaitingPage`] in the meantime.

use crate::program::Build;
use lab_base::browser;
use lab_base::chapter::Chapter;
use lab_base::error::Error;
use lab_base::position::{self, Position};
use lab_base::programs::{Invocation, Program};
use lab_base::style::{self, Color, paint};
use lab_base::waiting_page::{OPENED, WaitingPage};
use std::path::{Path, PathBuf};
use std::process::Command;

/// `std` can't tell us the terminal's width, but few terminals are narrower than this.
const ASSUMED_COLUMNS: usize = 80;

/// What's left of 24 rows between the position and the progress of the build.
const TASK_ROWS: usize = 18;

/// The progress line is indented past the labels, and padded to overwrite the previous one.
const PROGRESS_INDENT: usize = 12;
const PROGRESS_COLUMNS: usize = 60;

/// Runs `build`, and returns a command that starts the built program. For `cargo lab`, `watch` and
/// a new learner's `goto`, it first shows the learner's stage, except on the short course.
pub fn while_building(
    build: &Build,
    invocation: &Invocation,
    root: &Path,
) -> Result<Command, Error> {
    let words = invocation.words();
    let wants_help = invocation.has("--help") || invocation.has("-h");
    let has_book = words.is_empty() && !wants_help;
    let page = has_book
        .then(|| WaitingPage::start(root, port(invocation)))
        .flatten();
    let address = page.as_ref().map(WaitingPage::address);

    if has_book || (words == ["watch"] && !wants_help) {
        if position::is_on_short_course(root) {
            // The full chapter would give away the step's bug.
            show_position(root, None, None);
        } else {
            show_position(root, Position::current(root), address.as_deref());
        }
    } else if let Some(position) = goto_target(root, &words) {
        show_position(root, Some(position), None);
    }
    let opened_address = address.filter(|address| {
        !invocation.has("--no-open") && style::interactive() && browser::open(address)
    });

    let mut command = Command::new(build_with_progress(build, invocation, page.as_ref())?);
    command.envs(opened_address.map(|address| (OPENED, address)));
    Ok(command)
}

/// Runs `build` while showing its progress in the terminal and on `page`. Returns the executable.
fn build_with_progress(
    build: &Build,
    invocation: &Invocation,
    page: Option<&WaitingPage>,
) -> Result<PathBuf, Error> {
    let description = match invocation.program() {
        Program::Learn => "cargo lab and the simulator".to_string(),
        _ => "the program for this command".to_string(),
    };
    // Progress goes to standard error, because standard output may be a report.
    eprintln!("  building  {description}; it'll start right away next time");
    let can_redraw = style::can_redraw_errors();
    let built = build.run(|step| {
        if let Some(page) = page {
            page.set_progress(&format!(
                "Building {description}, and then the book: {step}"
            ));
        }
        if can_redraw {
            eprint!(
                "\r{:PROGRESS_INDENT$}{step:PROGRESS_COLUMNS$.PROGRESS_COLUMNS$}",
                ""
            );
        }
    });
    if can_redraw {
        eprint!("\r{}\r", " ".repeat(PROGRESS_INDENT + PROGRESS_COLUMNS));
    }
    built
}

fn is_new_learner(root: &Path) -> bool {
    !root.join(".lab/progress.json").exists()
}

/// Returns the value of `--port`. If it isn't a number, the program will say so once it's built.
fn port(invocation: &Invocation) -> Option<u16> {
    let mut parts = invocation
        .arguments
        .iter()
        .filter_map(|argument| argument.to_str())
        .flat_map(|argument| argument.split('='));
    parts.find(|part| *part == "--port")?;
    parts.next()?.parse().ok()
}

/// Returns the lab's first stage if `words` are a new learner's `goto LAB`.
fn goto_target(root: &Path, words: &[&str]) -> Option<Position> {
    match words {
        ["goto", lab] if is_new_learner(root) => Position::find(root, lab, 1),
        _ => None,
    }
}

fn show_position(root: &Path, position: Option<Position>, address: Option<&str>) {
    let mut text = format!("{}\n", paint(Color::Bold, "Distributed systems patterns"));
    if let Some(address) = address {
        text += &format!("  book      building; for now, read the chapter at {address}\n");
    }
    if let Some(position) = position {
        let chapter = style::visible(&position.chapter());
        text += &format!(
            "  stage     {} {}\n  read      {chapter}\n",
            position.lab, position.stage
        );
        // A new learner can start on the first task during the build.
        if is_new_learner(root)
            && let Some(task) = Chapter::read(root, &[position.chapter()]).task("1.1")
        {
            text += &format!("{}\n", task.render_within(ASSUMED_COLUMNS, TASK_ROWS));
        }
    }
    style::put(&text);
}
