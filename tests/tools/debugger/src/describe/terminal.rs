//! Formats one step for a terminal. Choosing a replay's steps needs this too, to count their lines.

use super::{Description, Line};
use crate::format::Kind;
use crate::words::{format_time, short_location, wrap};

/// The indentation of the lines below a step's first line.
pub(crate) const MARGIN: &str = "          ";
/// The width at which a brief story is wrapped, unless the terminal is narrower.
pub(crate) const MAX_COLUMNS: usize = 120;

/// Whether a step's text includes the lines that set a timer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum TimerLines {
    Shown,
    Hidden,
}

impl Description {
    /// Formats the step, without wrapping it.
    pub(crate) fn terminal_text(&self, timers: TimerLines) -> String {
        let head = line_text(&self.head);
        let mut text = format!("  #{:<4} {}  {head}\n", self.number, format_time(self.t));
        for change in &self.changes {
            text += &format!("{MARGIN}{change}\n");
        }
        for line in &self.lines {
            // Most steps set a timer. Canceling one is always shown, since it can end all retries.
            if timers == TimerLines::Shown || line.kind != Kind::Set {
                text += &format!("{MARGIN}{}\n", line_text(line));
            }
        }
        text
    }

    /// Returns how many lines the step takes up in a brief story.
    pub(crate) fn height(&self) -> usize {
        wrap(&self.terminal_text(TimerLines::Hidden), MAX_COLUMNS)
            .lines()
            .count()
    }
}

fn line_text(line: &Line) -> String {
    if line.at.is_empty() {
        line.text.clone()
    } else {
        format!("{}  [{}]", line.text, short_location(&line.at))
    }
}
