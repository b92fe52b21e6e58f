//! Suggests what to try once a learner's solution to a challenge passes its tests.

use crate::exercises;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::{Workbook, standing};

/// Returns the suggestions as lines for the terminal, or `None` if `stage` isn't a challenge.
pub fn next_steps(workbook: &Workbook, lab: &Lab, stage: &Stage) -> Option<String> {
    if lab.name != exercises::CHALLENGES {
        return None;
    }

    let page = standing::page(lab, stage);
    let challenge = format!("{} {}", lab.name, stage.number());
    // A handout may leave out our designs.
    let chapter = std::fs::read_to_string(workbook.root.join(&page));
    let compare = if chapter.is_ok_and(|text| text.contains("## Two designs")) {
        format!("Read \"Two designs\" in {page}")
    } else {
        "Sketch a second design. Which costs would it reduce?".into()
    };

    let lines = [
        format!("  compare   {compare}\n"),
        format!("  real      Run your design as real processes: `cargo lab real {challenge}`\n"),
        format!("  search    Try new seeds: `cargo lab test {challenge} --seconds 300`\n"),
    ];
    Some(lines.concat())
}
