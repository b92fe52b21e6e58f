//! Finds pages that quote a reference solution without marking the quote. The marks say what to
//! leave out of a *handout*, the copy of the workbook that students get.

use crate::output::report;
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::line_of;
use lab_pages::{markdown, marks, quotes};
use std::collections::BTreeSet;

const QUOTE_ADVICE: &str = "this line is from a reference solution. Move it into a collapsed \
    section called \"Our solution\", or write `<!-- may stay -->` above its code block";
const DIRECTIVE_ADVICE: &str = "this directive shows a reference solution. Move it into a \
    collapsed section called \"Our solution\"";

pub fn check(workbook: &Workbook) -> Result<bool, Error> {
    let mut reference_lines = BTreeSet::new();
    for lab in &workbook.labs {
        let solution = workbook.solution_folder(&lab.name);
        reference_lines.extend(quotes::reference_lines(&solution)?);
    }

    let mut ok = true;
    for page in markdown::pages(&workbook.root, &["book/src", "labs"])? {
        let text = read_text(&page)?;
        if marks::is_for_authors(&text) {
            continue;
        }

        let quoted = quotes::suspects(&text, &reference_lines)
            .into_iter()
            .map(|line| (line, QUOTE_ADVICE));
        let included = marks::solution_directives(&text).map(|line| (line, DIRECTIVE_ADVICE));
        for (line, advice) in quoted.chain(included) {
            if !is_withheld(&text, line.start) {
                let location = format!(
                    "{}:{}",
                    workbook.display_path(&page),
                    line_of(&text, line.start)
                );
                ok = report(false, "spoilers", &format!("{location}: {advice}"));
            }
        }
    }
    Ok(ok)
}

/// Returns true if the byte at `offset` is in a part of `page` that's marked to stay out of
/// handouts.
fn is_withheld(page: &str, offset: usize) -> bool {
    marks::solution_sections(page)
        .chain(marks::marked_ranges(page, marks::DESIGN))
        .chain(marks::marked_ranges(page, marks::REFERENCE))
        .any(|range| range.contains(&offset))
}
