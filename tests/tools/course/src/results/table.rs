//! `course.csv`: a line for each student, for a spreadsheet.

use super::record::Record;
use lab_core::workbook::points::Points;
use std::fmt::Write;

/// The table of these students. It begins with a byte order mark, so that spreadsheets read it as UTF-8.
pub fn csv(records: &[Record]) -> String {
    let mut text = String::from("\u{feff}student,status,points,max");
    let stages = records.first().map_or(&[][..], |record| &record.stages);
    for stage in stages {
        // Writing to a String does not fail.
        let _ = write!(text, ",stage {}", stage.stage);
    }
    text.push_str(",tries,counted,note\r\n");
    for record in records {
        let shown = |points: Points| match record.has_points() {
            true => points.to_string(),
            false => String::new(),
        };
        let _ = write!(
            text,
            "{},{},{},{}",
            cell(&record.student),
            record.status.words(),
            shown(record.points),
            record.max
        );
        for stage in &record.stages {
            let _ = write!(text, ",{}", shown(stage.points));
        }
        let counted = record.counted.as_deref().unwrap_or_default();
        let _ = write!(text, ",{},", record.tries.len());
        let mut note = record.note.clone();
        if !record.has_points() && record.report.is_some() {
            let _ = write!(note, "; what was tested has {} points", record.points);
        }
        let _ = write!(text, "{},{}\r\n", cell(counted), cell(&note));
    }
    text
}

/// A text cell. It is always quoted, and numbers never are.
fn cell(text: &str) -> String {
    format!("\"{}\"", without_formula(text).replace('"', "\"\""))
}

/// Puts an apostrophe before each sign that could begin a formula. This includes signs behind other separators than the comma,
/// because a spreadsheet may split the line there.
pub fn without_formula(text: &str) -> String {
    let mut safe = String::with_capacity(text.len() + 2);
    let mut is_start = true;
    for letter in text.chars() {
        let letter = if letter.is_control() { ' ' } else { letter };
        if is_start && "=+-@＝＋－＠".contains(letter) {
            safe.push('\'');
        }
        let splits = [',', ';', '|', '"', '\''].contains(&letter);
        is_start = splits || (is_start && letter.is_whitespace());
        safe.push(letter);
    }
    safe
}

#[cfg(test)]
mod tests {
    use super::cell;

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
            assert_eq!(cell(text), wanted, "{text:?}");
        }
    }
}
