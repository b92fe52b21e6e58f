//! `--dry-run`: shows who was found and which copy would count. It compiles nothing and writes nothing.

use crate::submissions::Student;
use crate::submissions::selection::{self, Outcome, Tries};
use crate::submissions::skeleton::Skeleton;
use lab::style;

/// Returns true if no row needs a look.
pub fn print(class: &[Student], skeleton: &Skeleton, tries: Tries) -> bool {
    let (mut to_grade, mut nothing, mut unclear) = (0, 0, 0);
    for student in class {
        let mut selection = selection::select(student, skeleton, tries);
        let mut lines = Vec::new();
        let verdict = match &selection.outcome {
            Outcome::Grade(copies) => {
                let notes = copies
                    .iter()
                    .filter_map(|(_, work)| selection::note_on(work));
                selection.notes.extend(notes);
                let names: Vec<&str> = copies.iter().map(|(name, _)| name.as_str()).collect();
                Some(format!("would grade {}", names.join(" and ")))
            }
            Outcome::Unchanged(name) => {
                Some(format!("nothing handed in: {name} is as it was handed out"))
            }
            Outcome::NoFiles => Some("nothing handed in".to_string()),
            Outcome::Undecided => None,
        };
        match (&selection.doubt, &selection.outcome) {
            (Some(_), _) => unclear += 1,
            (None, Outcome::Grade(_)) => to_grade += 1,
            (None, _) => nothing += 1,
        }
        lines.extend(selection.doubt.map(|why| format!("needs a look: {why}")));
        lines.extend(verdict);
        lines.extend(selection.notes.iter().map(|note| format!("note: {note}")));
        lines.extend(
            student
                .uploads
                .iter()
                .map(|it| format!("from {}", it.label)),
        );
        let name = match student.identity.ids().next() {
            Some(id) if !student.name.contains(id) => format!("{} [{id}]", student.name),
            _ => student.name.clone(),
        };
        style::put(&style::visible(&format!(
            "{name}: {}\n",
            lines.join("\n    ")
        )));
    }
    let students = style::count(class.len(), "student");
    style::put(&format!(
        "{students}: {to_grade} to grade, {nothing} nothing handed in, {unclear} needs a look\n"
    ));
    unclear == 0
}
