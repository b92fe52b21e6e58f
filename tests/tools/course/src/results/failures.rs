//! The tests that at least half of the class has failed: what the next lecture should take up.

use super::Course;
use super::record::{Record, Status};
use lab::style;
use lab_core::workbook::verdict::Verdict;
use std::cmp::Reverse;
use std::collections::BTreeMap;

const MAX_TESTS_PER_STAGE: usize = 5;

pub fn summary(course: &Course, records: &[Record]) -> String {
    let graded = records.iter().filter(|it| it.status == Status::Graded);
    let reports: Vec<_> = graded.filter_map(|it| it.report.as_ref()).collect();
    let labs = reports.iter().flat_map(|report| &report.labs);
    let mut by_stage: BTreeMap<_, BTreeMap<&str, usize>> = BTreeMap::new();
    for stage in labs.flat_map(|lab| &lab.stages) {
        let counts = by_stage.entry((stage.stage, &stage.title)).or_default();
        for test in &stage.tests {
            *counts.entry(&test.name).or_default() += usize::from(test.verdict != Verdict::Passed);
        }
    }
    let mut text = String::new();
    for ((number, title), counts) in by_stage {
        let mut tests = Vec::from_iter(counts);
        tests.retain(|(_, failed)| 2 * failed >= reports.len());
        tests.sort_by_key(|(_, failed)| Reverse(*failed));
        if !tests.is_empty() {
            let chapter = course.chapters.get(&number).unwrap_or(title);
            let count = style::count(tests.len(), "test");
            text += &format!(
                "at least half of the graded students fail {count} of stage {number} ({chapter}), most often:\n"
            );
        }
        for (name, failed) in tests.iter().take(MAX_TESTS_PER_STAGE) {
            text += &format!("  {failed} of {}  {name}\n", reports.len());
        }
    }
    text
}
