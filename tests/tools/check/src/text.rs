//! Helpers for the checks that read chapters and other text files.

use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::{Workbook, standing};

/// Reads a stage's chapter, followed by the pages that continue it.
pub fn read_chapter(workbook: &Workbook, lab: &Lab, stage: &Stage) -> Result<String, Error> {
    let pages = standing::pages(lab, stage)
        .into_iter()
        .map(|page| read_text(&workbook.root.join(page)))
        .collect::<Result<Vec<_>, _>>()?;
    Ok(pages.join("\n"))
}

/// Returns the task's number if `line` is a heading such as "### Task 2.1: vote".
pub fn task_in_heading(line: &str) -> Option<&str> {
    let heading = line.strip_prefix('#')?.trim_start_matches('#');
    heading.strip_prefix(" Task ")?.split([':', ' ']).next()
}
