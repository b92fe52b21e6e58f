//! `course.csv`: a line for each student, for a spreadsheet.

use super::record::Record;
use crate::submissions::Identity;
use lab_core::workbook::points::Points;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

type Field = fn(&Identity) -> &String;

/// The last columns. The table has those that are known for some student.
const ID_COLUMNS: [(&str, Field); 6] = [
    ("id", |identity| &identity.number),
    ("canvas id", |identity| &identity.canvas_id),
    ("moodle participant", |identity| &identity.moodle_id),
    ("username", |identity| match identity.login.is_empty() {
        true => &identity.alias,
        false => &identity.login,
    }),
    ("email", |identity| &identity.email),
    ("group", |identity| &identity.group),
];

/// The table of these students. It begins with a byte order mark, so that spreadsheets read it as UTF-8.
pub fn csv(records: &[Record], identities: &BTreeMap<String, Identity>) -> String {
    let mut text = String::from("\u{feff}student,status,points,max");
    let stages: BTreeSet<u32> = records
        .iter()
        .flat_map(|it| &it.stages)
        .map(|it| it.stage)
        .collect();
    for stage in &stages {
        // Writing to a String does not fail.
        let _ = write!(text, ",stage {stage}");
    }
    text.push_str(",tries,counted,note");
    let mut ids = ID_COLUMNS.to_vec();
    ids.retain(|(_, field)| {
        identities
            .values()
            .any(|identity| !field(identity).is_empty())
    });
    for (title, _) in &ids {
        let _ = write!(text, ",{title}");
    }
    text.push_str("\r\n");
    for record in records {
        let shown = |points: Points| match record.has_points() {
            true => points.to_string(),
            false => String::new(),
        };
        let _ = write!(
            text,
            "{},{},{},{}",
            quote(&record.student),
            record.status.label(),
            shown(record.points),
            record.max
        );
        for stage in &stages {
            let own = record.stages.iter().find(|it| it.stage == *stage);
            let _ = write!(
                text,
                ",{}",
                own.map(|it| shown(it.points)).unwrap_or_default()
            );
        }
        let counted = record.counted.as_deref().unwrap_or_default();
        let _ = write!(text, ",{},", record.tries.len());
        let mut note = record.note.clone();
        if !record.has_points() && record.report.is_some() {
            let _ = write!(
                note,
                "; the code that was tested earned {} points",
                record.points
            );
        }
        let _ = write!(text, "{},{}", quote(counted), quote(&note));
        let identity = identities
            .get(&record.student)
            .filter(|identity| !identity.is_unmatched);
        for (_, field) in &ids {
            let _ = write!(
                text,
                ",{}",
                quote(identity.map_or("", |identity| field(identity)))
            );
        }
        text.push_str("\r\n");
    }
    text
}

/// A text cell. It is always quoted, and numbers never are.
fn quote(text: &str) -> String {
    format!("\"{}\"", escape_formulas(text).replace('"', "\"\""))
}

/// Puts an apostrophe before each sign that could begin a formula. This includes signs behind other separators than the comma,
/// because a spreadsheet may split the line there.
pub fn escape_formulas(text: &str) -> String {
    let mut safe = String::with_capacity(text.len() + 2);
    let mut is_start = true;
    for c in text.chars() {
        let c = if c.is_control() { ' ' } else { c };
        if is_start && "=+-@＝＋－＠".contains(c) {
            safe.push('\'');
        }
        let splits = [',', ';', '|', '"', '\''].contains(&c);
        is_start = splits || (is_start && c.is_whitespace());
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
        for (text, wanted) in cases {
            assert_eq!(quote(text), wanted, "{text:?}");
        }
    }
}
