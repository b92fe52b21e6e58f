//! Removes text that would give an answer away from a handout, which is the students' copy of the
//! workbook.
//!
//! We look for literal quotes of the hints and reference solutions that students don't get. A
//! solution's line can be exempted with `<!-- may stay -->`. On our own pages,
//! `cargo lab check files` only allows other such lines in text that's marked as a solution.

use super::{Options, max_hints, write_text};
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_base::style;
use lab_core::workbook::Workbook;
use lab_pages::markdown;
use lab_pages::quotes::{reference_lines, suspects};
use std::collections::BTreeSet;
use std::path::Path;

const LEFT_OUT: &str = "// Left out in this copy of the workbook.";
/// A shorter hint doesn't give anything away.
const MIN_HINT_BYTES: usize = 20;

/// Removes the spoilers from the handout at `dest`, and prints what it removed. Students get the
/// solutions of the labs in `with_reference`, and the first [`max_hints`] hints of each stage.
pub fn remove(
    workbook: &Workbook,
    dest: &Path,
    with_reference: &BTreeSet<String>,
    options: &Options,
) -> Result<(), Error> {
    let mut secret_lines = BTreeSet::new();
    let mut later_hints = Vec::new();
    for lab in &workbook.labs {
        for stage in &lab.stages {
            let on_whole_route = stage.whole.as_ref().map(|whole| &whole.hints.get_ref()[..]);
            for hints in [stage.hints()].into_iter().chain(on_whole_route) {
                later_hints.extend(hints.iter().skip(max_hints(lab, options).into()));
            }
        }
        if !with_reference.contains(&lab.name) {
            secret_lines.extend(reference_lines(&workbook.solution_folder(&lab.name))?);
        }
    }

    // A line isn't secret if it also occurs in a reference that students get.
    for lab in with_reference {
        let handed_out = reference_lines(&workbook.solution_folder(lab))?;
        secret_lines.retain(|line| !handed_out.contains(line));
    }
    later_hints.retain(|hint| hint.len() >= MIN_HINT_BYTES);

    for page in markdown::pages(dest, &[""])? {
        let text = read_text(&page)?;
        let quoted = suspects(&text, &secret_lines);
        // We replace lines instead of deleting them, because pages include each other by line
        // number.
        let mut cleaned =
            markdown::apply_edits(&text, quoted.iter().map(|range| (range.clone(), LEFT_OUT)));
        for hint in &later_hints {
            cleaned = cleaned.replace(hint.trim(), "(a later hint)");
        }

        if cleaned != text {
            write_text(&page, &cleaned)?;
            let name = page.strip_prefix(dest).unwrap_or(&page).display();
            style::put(&format!(
                "note: removed lines of a reference solution or later hints from {name}\n"
            ));
            for line in quoted {
                style::put(&format!("        {}\n", &text[line]));
            }
        }
    }
    Ok(())
}
