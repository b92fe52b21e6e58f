//! Lists the tests that at least half of the graded students failed, so that the instructor knows
//! what to go over in the next lecture.

use super::Course;
use super::record::{Record, Status};
use lab_base::style;
use lab_core::workbook::verdict::Verdict;
use std::cmp::Reverse;
use std::collections::BTreeMap;

const MAX_TESTS_PER_STAGE: usize = 5;

/// Returns the text for the end of a run, with the most often failed tests of each stage first.
/// It's empty if there are no such tests.
pub fn summarize(course: &Course, records: &[Record]) -> String {
    let graded: Vec<&Record> = records
        .iter()
        .filter(|record| record.status == Status::Graded && record.report.is_some())
        .collect();

    // How many students failed each test, by stage.
    let mut by_stage: BTreeMap<_, BTreeMap<&str, usize>> = BTreeMap::new();
    for stage in graded.iter().flat_map(|record| record.stage_results()) {
        let failures = by_stage.entry((stage.stage, &stage.title)).or_default();
        for test in &stage.tests {
            *failures.entry(&test.name).or_default() +=
                usize::from(test.verdict != Verdict::Passed);
        }
    }

    let mut text = String::new();
    for ((number, title), failures) in by_stage {
        let mut tests: Vec<_> = failures
            .into_iter()
            .filter(|(_, failed)| 2 * failed >= graded.len())
            .collect();
        if tests.is_empty() {
            continue;
        }
        tests.sort_by_key(|(_, failed)| Reverse(*failed));

        let chapter = course.chapters.get(&number).unwrap_or(title);
        let count = style::count(tests.len(), "test");
        text += &format!(
            "at least half of the graded students fail {count} of stage {number} ({chapter}), \
             most often:\n"
        );
        for (name, failed) in tests.iter().take(MAX_TESTS_PER_STAGE) {
            let label = match course.bugs.get(*name) {
                Some(bug) => &format!("their own tests miss the bug {bug}"),
                None => *name,
            };
            text += &format!("  {failed} of {}  {label}\n", graded.len());
        }
    }
    text
}
