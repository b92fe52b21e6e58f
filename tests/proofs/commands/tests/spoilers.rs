//! The comments in the real references explain the answers, so they reach no skeleton and no hunt.

use lab_core::hunt::{self, sources};
use lab_core::workbook::Workbook;
use lab_source::rust_text::comments;
use lab_source::skeleton::{self, Sources};
use std::path::Path;

/// The comments from inside of the reference's tasks that `derived` has too. Starter code has its comments behind `// lab: starter`.
fn leaks(reference: &Sources, derived: &Sources) -> Vec<String> {
    let mut leaks = Vec::new();
    for (path, text) in derived {
        let kept = Vec::from_iter(comments(text).map(|at| &text[at]));
        for task in skeleton::tasks(&reference[path]).unwrap() {
            let body = &reference[path][task.body.0..task.body.1];
            let leaked = comments(body)
                .map(|at| &body[at])
                .filter(|it| kept.contains(it));
            leaks.extend(leaked.map(|comment| format!("{}: {comment}", path.display())));
        }
    }
    leaks
}

#[test]
fn no_comment_of_a_task_is_given_away_and_no_hunt_has_a_label() {
    let workbook = Workbook::at(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")).unwrap();
    let mut found = Vec::new();
    for lab in &workbook.labs {
        let folder = workbook.solution_folder(&lab.name);
        let reference = skeleton::read_sources(&folder).unwrap();
        found.extend(leaks(&reference, &skeleton::derive(&folder).unwrap()));
        for hunt in hunt::of_lab(&workbook, lab).unwrap() {
            let code = sources::with_bug(&workbook, &hunt).unwrap();
            found.extend(leaks(&reference, &code));
            for label in ["**Task", "See task", ": see task", "look at task"] {
                let mut lines = code.values().flat_map(|text| text.lines());
                let labelled = lines.find(|line| line.contains(label));
                found.extend(labelled.map(|line| format!("{}: {line}", hunt.name)));
            }
        }
    }
    assert!(found.is_empty(), "{found:#?}");
}
