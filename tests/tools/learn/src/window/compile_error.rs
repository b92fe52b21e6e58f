//! Fits a compiler error into the terminal's width.
//!
//! Wrapping the quoted code would separate it from the `^^^` marks below it. Instead, we scroll
//! both sideways until the marks are in view:
//!
//! ```text
//! 47 | mount)) = self.wating {
//!    |                ^^^^^^
//!    | unknown field
//! ```

use lab_base::{style, wrap};
use lab_core::console::truncate;

/// How many columns have to be visible, starting at the first `^`.
const MIN_VISIBLE_COLUMNS: usize = 20;

/// The characters that rustc draws below quoted code. Any other character starts a label.
const MARK_CHARS: &str = " ^-+~_|/";

/// Fits rustc's rendered `error` into `width` columns. Lines that are shifted or cut lose their
/// colors.
pub fn fit(error: &str, width: usize) -> String {
    let plain = style::without_colors(error);
    let first_mark = plain
        .lines()
        .filter(|line| is_marks_line(line))
        .find_map(|line| line.find('^'));
    let shift = first_mark.map_or(0, |column| {
        (column + MIN_VISIBLE_COLUMNS).saturating_sub(width)
    });

    let mut fitted = String::new();
    for (colored, plain) in error.trim_end().lines().zip(plain.lines()) {
        fitted += &match split_gutter(plain) {
            None => wrap::lines(colored, width),
            Some(_) if shift == 0 && plain.chars().count() <= width => colored.to_string(),
            Some((gutter, text)) => fit_quoted_line(gutter, text, shift, width),
        };
        fitted.push('\n');
    }
    fitted
}

/// Moves a line of code or marks `shift` columns to the left. A label after the marks goes on its
/// own line.
fn fit_quoted_line(gutter: &str, text: &str, shift: usize, width: usize) -> String {
    let is_label = |c: char| is_marks_line(gutter) && !MARK_CHARS.contains(c);
    let (quoted, label) = text.split_at(text.find(is_label).unwrap_or(text.len()));
    let shifted: String = quoted.chars().skip(shift).collect();
    let line = truncate(format!("{gutter}{shifted}").trim_end(), width);
    match label {
        "" => line,
        _ => line + "\n" + &wrap::lines(&format!("{gutter}{label}"), width),
    }
}

fn is_marks_line(line: &str) -> bool {
    line.trim_start().starts_with('|')
}

/// Splits `line` after a gutter such as `47 | `, in which the number is optional.
fn split_gutter(line: &str) -> Option<(&str, &str)> {
    let rest = line.trim_start_matches(|c: char| c == ' ' || c.is_ascii_digit());
    let text = rest.strip_prefix("| ")?;
    Some(line.split_at(line.len() - text.len()))
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_mistake_beyond_the_edge_moves_into_view_with_its_marks() {
        let error = "\
error: no field
47 |         if let Some((_, amount)) = self.wating {
   |                                         ^^^^^^ unknown field
";
        let fitted = "\
error: no field
47 | mount)) = self.wating {
   |                ^^^^^^
   | unknown field
";
        assert_eq!(super::fit(error, 40), fitted);
        assert_eq!(super::fit(error, 80), error);
    }
}
