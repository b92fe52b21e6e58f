//! Renders `course.csv`, the instructor's spreadsheet, which has a line for each student:
//!
//! ```text
//! student,status,points,max,stage 1,stage 2,tries,counted,note,id
//! "Ann Lee",graded,25,30,10,15,1,"ann.zip/lock","late","4711"
//! ```
//!
//! Students control their file names and parts of the notes, so we escape anything that could run
//! as a formula.

use super::record::Record;
use crate::submissions::Identity;
use lab_core::workbook::points::Points;
use std::collections::{BTreeMap, BTreeSet};

type Field = fn(&Identity) -> &String;

/// The last columns. Each only appears if it has a value for some student.
const ID_COLUMNS: [(&str, Field); 6] = [
    ("id", |identity| &identity.number),
    ("canvas id", |identity| &identity.canvas_id),
    ("moodle participant", |identity| &identity.moodle_id),
    ("username", |identity| {
        if identity.login.is_empty() {
            &identity.alias
        } else {
            &identity.login
        }
    }),
    ("email", |identity| &identity.email),
    ("group", |identity| &identity.group),
];

/// Renders the table. It starts with a byte order mark, so that spreadsheets read it as UTF-8.
pub fn render(records: &[Record], identities: &BTreeMap<String, Identity>) -> String {
    let stages: BTreeSet<u32> = records
        .iter()
        .flat_map(|record| &record.stages)
        .map(|stage| stage.stage)
        .collect();
    let mut id_columns = ID_COLUMNS.to_vec();
    id_columns.retain(|(_, field)| {
        identities
            .values()
            .any(|identity| !field(identity).is_empty())
    });

    let mut text = String::from("\u{feff}student,status,points,max");
    text.extend(stages.iter().map(|stage| format!(",stage {stage}")));
    text.push_str(",tries,counted,note");
    text.extend(id_columns.iter().map(|(title, _)| format!(",{title}")));
    let has_routes = records.iter().any(|record| record.route().is_some());
    if has_routes {
        text.push_str(",route");
    }
    text.push_str("\r\n");

    for record in records {
        let mut cells = result_cells(record, &stages);
        // An unmatched sender's IDs may be another student's.
        let identity = identities
            .get(&record.student)
            .filter(|identity| !identity.is_unmatched);
        for (_, field) in &id_columns {
            cells.push(quote(identity.map_or("", |identity| field(identity))));
        }
        if has_routes {
            cells.push(quote(record.route().unwrap_or_default()));
        }
        text.push_str(&cells.join(","));
        text.push_str("\r\n");
    }
    text
}

/// Returns a row's cells from `student` to `note`. If the row needs a look, its points are blank.
fn result_cells(record: &Record, stages: &BTreeSet<u32>) -> Vec<String> {
    let points_cell = |points: Points| {
        if record.needs_a_look() {
            String::new()
        } else {
            points.to_string()
        }
    };
    let mut cells = vec![
        quote(&record.student),
        record.status.label().to_string(),
        points_cell(record.points),
        record.max.to_string(),
    ];
    for number in stages {
        let stage = record.stages.iter().find(|stage| stage.stage == *number);
        cells.push(stage.map_or(String::new(), |stage| points_cell(stage.points)));
    }

    let mut note = record.note.clone();
    if record.needs_a_look() && record.report.is_some() {
        note += &format!("; the code that was tested earned {} points", record.points);
    }
    cells.push(record.tries.len().to_string());
    cells.push(quote(record.counted.as_deref().unwrap_or_default()));
    cells.push(quote(&note));
    cells
}

/// Formats a cell of free text. Those are always quoted, while numbers never are.
fn quote(text: &str) -> String {
    format!("\"{}\"", escape_formulas(text).replace('"', "\"\""))
}

/// Puts an apostrophe before each character that could start a formula. That includes one after a
/// separator such as `;`, because a spreadsheet may split the line there.
pub fn escape_formulas(text: &str) -> String {
    let mut safe = String::with_capacity(text.len() + 2);
    let mut at_cell_start = true;
    for c in text.chars() {
        let c = if c.is_control() { ' ' } else { c };
        if at_cell_start && "=+-@＝＋－＠".contains(c) {
            safe.push('\'');
        }
        let is_separator = [',', ';', '|', '"', '\''].contains(&c);
        at_cell_start = is_separator || (at_cell_start && c.is_whitespace());
        safe.push(c);
    }
    safe
}

#[cfg(test)]
mod tests {
    use super::quote;

    #[test]
    fn no_cell_begins_like_a_formula() {
        let cases = [
            ("Doe, Jane", "\"Doe, Jane\""),
            ("=1+1", "\"'=1+1\""),
            ("\t @SUM(A1)", "\"  '@SUM(A1)\""),
            ("a;=cmd|' /C calc'!A0", "\"a;'=cmd|' /C calc'!A0\""),
            ("\"=1\"", "\"\"\"'=1\"\"\""),
            ("a\r\n=2", "\"a  =2\""),
            ("＝1", "\"'＝1\""),
            ("mary-ann", "\"mary-ann\""),
        ];
        for (text, expected) in cases {
            assert_eq!(quote(text), expected, "{text:?}");
        }
    }
}
