//! Generates a handout's README. We can't reuse the release's, because it describes labs and
//! commands that students don't get.

use lab_core::workbook::assignments::Assignments;
use lab_core::workbook::manifest::{Lab, WHOLE_INTRODUCTION};
use lab_source::route::Route;
use std::collections::BTreeMap;
use std::path::Path;

/// Returns the README for the handout at `root`. Its examples use the lab that's due, or else the
/// first of `labs`.
pub fn render(
    root: &Path,
    labs: &[&Lab],
    assignments: &Assignments,
    routes: &BTreeMap<String, Route>,
) -> String {
    let due = assignments.due.as_ref();
    let lab_name = match due {
        Some(due) => &due.lab,
        None => labs.first().map_or("lock", |lab| lab.name.as_str()),
    };
    let stages = due.and_then(|due| assignments.current.get(&due.lab));

    let headline = assignments
        .describe_due()
        .map_or(String::new(), |deadline| format!("**{deadline}**\n\n"));
    let rows: String = labs
        .iter()
        .map(|lab| format!("| `{}` | {} | {} |\n", lab.name, lab.title, lab.real))
        .collect();
    let routes: String = routes
        .iter()
        .map(|(lab, route)| match route {
            Route::Guided => format!("In `{lab}`, your course takes the guided route.\n\n"),
            Route::Whole => format!(
                "In `{lab}`, your course takes the whole route, so start with \
                 [its introduction](book/src/{lab}/{WHOLE_INTRODUCTION}).\n\n"
            ),
        })
        .collect();
    let assignment = stages.map_or(String::new(), |stages| {
        let stage_list = stages.describe();
        let first_stage = stages.first();
        format!(
            "Your assignment is {stage_list} of the lab `{lab_name}`. Run `cargo lab goto \
             {lab_name} {first_stage}` to start it, and `cargo lab grade {lab_name}`\nto see your \
             points. The other stages don't earn points, but a stage may build on your code from \
             earlier ones.\n\n"
        )
    });
    let own_tests_path = format!("labs/{lab_name}/tests/mine.rs");
    let own_tests = if root.join(&own_tests_path).is_file() {
        let are_graded = labs
            .iter()
            .any(|lab| lab.name == lab_name && lab.stages.iter().any(|stage| stage.own_tests));
        let grading = if are_graded {
            "They run against our bugs when your instructor grades your work."
        } else {
            "They aren't graded."
        };
        format!("\nYour own tests go in `{own_tests_path}`. {grading}")
    } else {
        String::new()
    };

    format!(
        "# Distributed systems patterns: a workbook in Rust

This is your course's copy of the workbook. Your instructor has the reference solutions.

{headline}| lab | pattern | real system |
|---|---|---|
{rows}
{routes}## Start

Install [Rust](https://rustup.rs) and a C linker. Then run `cargo lab` in this directory. It \
opens the book in your browser, shows the
current stage, and tests your code every time you save a file.

Rustup downloads your course's version of Rust for you. If it says that the toolchain isn't \
installed, run `rustup toolchain install`.

The first run takes a few minutes, because it downloads and compiles the workbook's dependencies. \
Once the book is built, the tests work offline.

| command | what it does |
|---|---|
| `cargo lab` | opens the workbook |
| `cargo lab test {lab_name} 1` | tests one stage |
| `cargo lab reset {lab_name}` | restores a lab's starter code. Your work is saved in \
`.lab/backup` |
| `cargo lab --help` | lists all commands |

## Hand in

{assignment}You write your code in `labs/{lab_name}/src`. Hand in the `labs/{lab_name}` \
directory, unless your
instructor asks for something else.{own_tests}

## Update to a new copy

If your course publishes a new copy of the workbook, run `cargo lab update ../my-workbook` in the \
new copy's directory. You keep your
earlier labs, your work and your points.

## License

The code is under the MIT license. The book's text and figures are under CC BY 4.0. See \
[`LICENSE`](LICENSE).
"
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use lab_core::workbook::Workbook;

    #[test]
    fn own_tests_are_only_called_graded_in_a_lab_that_grades_them() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        let workbook = Workbook::at(root.clone()).unwrap();
        let readme = |lab| {
            render(
                &root,
                &[workbook.lab(lab).unwrap()],
                &Assignments::default(),
                &BTreeMap::new(),
            )
        };
        assert!(readme("lock").contains("mine.rs`. They run against our bugs"));
        assert!(readme("testing").contains("mine.rs`. They aren't graded."));
    }
}
