//! The README of a handout. The release's README describes labs and commands that students do not get.

use lab_core::workbook::assignments::Assignments;
use lab_core::workbook::manifest::Lab;
use std::path::Path;

/// The README of the handout at `root`.
pub fn text(root: &Path, labs: &[&Lab], assignments: &Assignments) -> String {
    let first = labs.first().map_or("lock", |lab| lab.name.as_str());
    let due = assignments.due.as_ref();
    let first = due.map_or(first, |due| &due.lab);
    let stages = due.and_then(|due| assignments.current.get(&due.lab));
    let headline = assignments
        .due_in_words()
        .map_or(String::new(), |words| format!("**{words}**\n\n"));
    let rows: String = labs
        .iter()
        .map(|lab| format!("| `{}` | {} | {} |\n", lab.name, lab.title, lab.real))
        .collect();
    let assignment = stages.map_or(String::new(), |stages| {
        let (words, start) = (stages.in_words(), stages.first());
        format!(
            "Your assignment is {words} of the lab `{first}`. `cargo lab goto {first} {start}` goes to its start, and `cargo lab grade {first}`
shows its points. The other stages earn no points, but a stage may need the code of earlier ones.\n\n"
        )
    });
    let own_tests = format!("labs/{first}/tests/mine.rs");
    let own_tests = match root.join(&own_tests).is_file() {
        true => format!(
            "\nYour own tests are in `{own_tests}`. They are tried when your instructor grades them."
        ),
        false => String::new(),
    };
    format!(
        "# Distributed systems patterns: a workbook in Rust

This is the copy of the workbook for a course. Your instructor has the reference solutions.

{headline}| lab | pattern | real system |
|---|---|---|
{rows}
## Start

Install [Rust](https://rustup.rs) with a C linker. You need nothing else: rustup downloads the exact Rust version by itself. Then run
`cargo lab` in this folder. It opens the book in your browser, shows the current stage, and tests your code every time you save a file.

The first start downloads the crates that the workbook is built with and compiles them: a few minutes. After that you need no network.

| command | what it does |
|---|---|
| `cargo lab` | opens the workbook |
| `cargo lab test {first} 1` | tests one stage |
| `cargo lab reset {first}` | puts the skeleton of a lab back. Your work is kept in `.lab/backup` |
| `cargo lab --help` | lists all commands |

## Hand in

{assignment}You write your code in `labs/{first}/src`. Hand in the folder `labs/{first}`, unless your
instructor asks for something else.{own_tests}

## Take a new copy

If your course publishes a new copy of the workbook, run `cargo lab update ../my-workbook` in the folder of the new copy. Your earlier
labs, your work and your points stay.

## Licence

The code is under the MIT licence. The text and the figures of the book are under CC BY 4.0. See [`LICENSE`](LICENSE).
"
    )
}
