//! Divides the terminal's rows among the parts of a screen, so that it fits without scrolling.
//!
//! Callers add text to each [`Part`] without worrying about space. [`Layout::render`] then hands
//! out rows in the order of [`PRIORITIES`], and truncates the parts that didn't get enough.

use lab_base::{style, wrap};
use lab_core::console;
use lab_core::report::screen;
use std::collections::BTreeMap;

/// The parts of a screen, from top to bottom.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Part {
    /// Everything above the book's line.
    Header,
    Book,
    /// Everything after that, through the first row of the stage's line.
    Stage,
    /// The rest of that line.
    Files,
    /// The bug that the learner's tests have caught for the first time.
    Catch,
    /// Which catches are also new, lost or canceled, and how to see all of the newest.
    CatchNotes,
    /// The catches that the learner could easily lose.
    Warnings,
    /// The summary of the test results.
    Top,
    /// One line for each test.
    Tests,
    /// The first rule that the failed run broke.
    Rule,
    /// The compiler's error, the failure's message, or the recap of a finished stage.
    Verdict,
    /// What a test has drawn below its failure, such as a history.
    Drawing,
    Backtrace,
    /// The faulty function.
    Suspect,
    /// The steps to look at.
    LookAt,
    /// The operations involved in the failure, the faults, and the costs.
    Context,
    Remarks,
    /// What the learner's code has printed. This part keeps its last rows, and the others keep
    /// their first.
    Printed,
    Questions,
    Hints,
    /// How to see more of a failure.
    Advice,
    /// The offer of an interactive diagram that runs the failing code.
    Diagram,
    /// The first lines of the learner's other catches.
    Lessons,
    Next,
    Task,
    /// Which task will make a test pass, if the open one won't.
    Outlook,
}

/// The start of the header's line with the book's address.
const BOOK_LABEL: &str = "  book";
const ALL: usize = usize::MAX;

/// The order in which parts get rows. Each entry lets a part grow to a total number of rows, as
/// long as there's room. For example, the first 5 rows of `Verdict` come before `LookAt`, but the
/// rest come after it.
///
/// Every part has to be listed, and its limits must not decrease.
const PRIORITIES: [(Part, usize); 37] = [
    (Part::Header, ALL),
    (Part::Stage, ALL),
    (Part::Top, ALL),
    (Part::Rule, ALL),
    (Part::Verdict, 5),
    (Part::Suspect, ALL),
    (Part::Next, ALL),
    (Part::Catch, 5),
    (Part::CatchNotes, ALL),
    (Part::Drawing, 9),
    (Part::LookAt, ALL),
    (Part::Hints, 3),
    (Part::Diagram, ALL),
    (Part::Backtrace, 4),
    (Part::Book, ALL),
    (Part::Files, ALL),
    (Part::Printed, 2),
    (Part::Context, ALL),
    (Part::Task, 3),
    (Part::Outlook, ALL),
    (Part::Advice, 1),
    (Part::Questions, 5),
    (Part::Verdict, 8),
    (Part::Catch, ALL),
    (Part::Warnings, ALL),
    (Part::Verdict, ALL),
    (Part::Drawing, ALL),
    (Part::Hints, ALL),
    (Part::Tests, 4),
    (Part::Printed, 4),
    (Part::Advice, ALL),
    (Part::Task, ALL),
    (Part::Tests, ALL),
    (Part::Backtrace, ALL),
    (Part::Remarks, ALL),
    (Part::Printed, ALL),
    (Part::Lessons, ALL),
];

/// The rows of a screen, fitted to its width but not yet to its height.
pub struct Layout {
    width: usize,
    parts: BTreeMap<Part, Vec<String>>,
}

impl Layout {
    pub fn new(width: usize) -> Layout {
        let parts = BTreeMap::new();
        Layout { width, parts }
    }

    /// Adds the header, whose last line is the stage's.
    pub fn add_header(&mut self, text: &str) {
        let (above, stage) = text.trim_end().rsplit_once('\n').unwrap_or(("", text));
        let stage = wrap::lines(stage, self.width);
        let (first, rest) = stage.split_once('\n').unwrap_or((&stage, ""));

        let mut part = Part::Header;
        for line in above.lines() {
            if line.starts_with(BOOK_LABEL) {
                self.add_prose(Part::Book, line);
                part = Part::Stage;
            } else {
                self.add_prose(part, line);
            }
        }
        self.add_verbatim(Part::Stage, first);
        self.add_verbatim(Part::Files, rest);
    }

    /// Adds text that's wrapped between words.
    pub fn add_prose(&mut self, part: Part, text: &str) {
        self.add_verbatim(part, &wrap::lines(text, self.width));
    }

    /// Like [`Layout::add_prose`], but indents the continuation of each line.
    pub fn add_list(&mut self, part: Part, text: &str) {
        for line in text.lines() {
            let rows = wrap::lines(line, self.width.saturating_sub(2));
            self.add_verbatim(part, &rows.replace('\n', "\n  "));
        }
    }

    /// Adds text that may come from the learner's code, with `margin` before each row. Even a long
    /// word is wrapped instead of cut off.
    pub fn add_quoted(&mut self, part: Part, margin: &str, text: &str) {
        for line in text.lines() {
            let quoted = screen::quoted(margin, line, self.width);
            let rows = quoted.lines().map(String::from);
            self.parts.entry(part).or_default().extend(rows);
        }
    }

    /// Adds lines that keep their layout. They are cut at the terminal's edge.
    pub fn add_verbatim(&mut self, part: Part, text: &str) {
        let width = self.width;
        let rows = text.lines().map(|line| console::truncate(line, width));
        self.parts.entry(part).or_default().extend(rows);
    }

    /// Returns true if `line` would take only one row.
    pub fn fits_one_row(&self, line: &str) -> bool {
        style::without_colors(line).chars().count() <= self.width
    }

    pub fn has(&self, part: Part) -> bool {
        self.parts.contains_key(&part)
    }

    pub fn remove(&mut self, part: Part) {
        self.parts.remove(&part);
    }

    /// Returns how many rows `part` needs in full.
    pub fn rows(&self, part: Part) -> usize {
        self.parts.get(&part).map_or(0, Vec::len)
    }

    /// Returns how many rows the whole screen needs in full.
    pub fn height(&self) -> usize {
        self.parts.values().map(Vec::len).sum()
    }

    /// Renders the screen in at most `room` rows.
    pub fn render(&self, mut room: usize) -> String {
        let mut shares = BTreeMap::new();
        for (part, max_rows) in PRIORITIES {
            let wanted = self.rows(part).min(max_rows);
            let share = shares.entry(part).or_insert(0);
            let granted = room.min(wanted - *share);
            *share += granted;
            room -= granted;
        }

        self.parts
            .iter()
            .flat_map(|(part, rows)| truncate(*part, rows, shares[part]))
            .map(|row| row + "\n")
            .collect()
    }
}

/// Cuts a part down to `share` rows. In most parts, one of them says how many were left out.
fn truncate(part: Part, rows: &[String], share: usize) -> Vec<String> {
    if share == rows.len() || matches!(part, Part::Files | Part::Advice) {
        return rows[..share].to_vec();
    }
    // There's no point in showing only the ellipsis.
    if share < 2 {
        return Vec::new();
    }

    let mut kept = share - 1;
    // Don't cut a test's wrapped line in the middle, where it would look complete.
    while part == Part::Tests && kept > 1 && rows[kept].starts_with(screen::MARGIN) {
        kept -= 1;
    }
    let left_out = rows.len() - kept;
    let ellipsis = [format!("    … {}", style::count(left_out, "more line"))];
    match part {
        Part::Printed => [&ellipsis, &rows[left_out..]].concat(),
        _ => [&rows[..kept], &ellipsis].concat(),
    }
}

#[cfg(test)]
mod tests {
    use super::{Layout, Part};

    #[test]
    fn a_drawing_gets_its_rows_before_the_steps_to_look_at() {
        let mut layout = Layout::new(40);
        layout.add_prose(Part::Drawing, "[=] Ann\n  [=] Bob\n");
        layout.add_prose(Part::LookAt, "#1\n#2\n#3\n");
        let screen = "[=] Ann\n  [=] Bob\n#1\n    … 2 more lines\n";
        assert_eq!(layout.render(4), screen);
    }

    #[test]
    fn the_steps_to_look_at_get_their_rows_before_the_book_the_files_and_the_advice() {
        let mut layout = Layout::new(12);
        layout.add_header("title\n  book\nstage one.rs two.rs\n");
        layout.add_prose(Part::LookAt, "#1\n#2\n");
        layout.add_prose(Part::Advice, "Press p\n");
        assert_eq!(layout.render(4), "title\nstage one.rs\n#1\n#2\n");
        assert!(layout.render(5).starts_with("title\n  book\nstage"));
        assert!(layout.render(7).ends_with("two.rs\n#1\n#2\nPress p\n"));
    }

    #[test]
    fn neither_hints_nor_a_backtrace_displace_a_step() {
        let mut layout = Layout::new(80);
        layout.add_prose(Part::Backtrace, "in a\nin b\n");
        layout.add_prose(Part::LookAt, "#1\n#2\n#3\n");
        layout.add_prose(Part::Hints, "hint\n");
        assert_eq!(layout.render(3), "#1\n#2\n#3\n");
    }

    #[test]
    fn a_test_is_listed_whole_or_not_at_all() {
        let mut layout = Layout::new(40);
        let test = "    ok          no failure found in 1262 runs\n";
        layout.add_prose(Part::Tests, &test.repeat(3));
        assert!(layout.render(4).ends_with("runs\n    … 4 more lines\n"));
    }
}
