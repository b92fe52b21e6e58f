//! Recognizes Moodle's grading worksheet in any language.
//!
//! Moodle translates the titles, but the order of the columns is fixed (see its
//! `mod/assign/gradingtable.php`), so we can identify them by position and content. The ones we
//! need are, in order: the identifier (`Participant 4711`), the name, the email address, the grade,
//! the maximum, "Last modified (submission)" and "Last modified (grade)".
//!
//! Moodle's import expects the translated words (see
//! `mod/assign/feedback/offline/importgradeslib.php`), so we keep them with the roster.

use super::is_number;
use super::table::{Column, Row, Table};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// A shorter prefix is taken to be part of an ID, like `Student` in `Student7`.
const MIN_PARTICIPANT_BYTES: usize = 8;

/// The labels that Moodle's import expects. All but `participant` are column titles.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Worksheet {
    /// The text before each participant's number.
    pub participant: String,
    pub identifier: String,
    pub grade: String,
    pub graded_at: String,
}

impl Default for Worksheet {
    fn default() -> Worksheet {
        Worksheet {
            participant: "Participant ".into(),
            identifier: "Identifier".into(),
            grade: "Grade".into(),
            graded_at: "Last modified (grade)".into(),
        }
    }
}

/// If `table` is a worksheet, fills in the meanings of its translated columns and returns its
/// labels.
pub(super) fn recognize(table: &mut Table) -> Option<Worksheet> {
    let identifier = table
        .columns
        .iter()
        .position(|column| matches!(column, Some(Column::Id | Column::Participant)))
        .unwrap_or(0);
    let participant = participant_word(table, identifier)?;

    table.columns[identifier] = Some(Column::Participant);
    for (column, position) in guess_columns(table) {
        if let Some(i) = position
            && !table.columns.contains(&Some(column))
        {
            table.columns[i].get_or_insert(column);
        }
    }

    let title = |column: Column| {
        let i = table
            .columns
            .iter()
            .position(|known| *known == Some(column))?;
        Some(table.titles[i].clone())
    };
    let english = Worksheet::default();
    Some(Worksheet {
        participant,
        identifier: table.titles[identifier].clone(),
        grade: title(Column::Grade).unwrap_or(english.grade),
        graded_at: title(Column::GradedAt).unwrap_or(english.graded_at),
    })
}

/// Guesses the position of each column without understanding the titles.
fn guess_columns(table: &Table) -> [(Column, Option<usize>); 6] {
    let width = table.titles.len();
    let has_only = |i: usize, predicate: fn(&str) -> bool| {
        let cells = cells(table, i);
        !cells.is_empty() && cells.into_iter().all(predicate)
    };

    // With blind marking there are no names. The second column is then the status, which only has a
    // few different values.
    let names = cells(table, 1);
    let has_names = 2 * count_distinct(&names) > names.len() && table.titles[1] != "Status";
    let email = (1..width).find(|&i| has_only(i, |cell| cell.contains('@')));

    // We recognize the two times by their parentheses, as in "Last modified (grade)".
    let mut times = (0..width).filter(|&i| table.titles[i].ends_with([')', '）']));
    let graded_at = times.next_back();
    let submitted_at = times.next_back();

    // A spreadsheet saves `60.00` as `60`, so we first try the last number before the times.
    let maximum = (2..submitted_at.unwrap_or(0))
        .rfind(|&i| has_only(i, is_number))
        .filter(|&i| count_distinct(&cells(table, i)) == 1)
        .or_else(|| (2..width).rfind(|&i| has_only(i, is_decimal)));

    [
        (Column::Email, email),
        (Column::Name, has_names.then_some(1)),
        (Column::Grade, maximum.map(|i| i - 1)),
        (Column::GradedAt, graded_at),
        (Column::Maximum, maximum),
        (Column::SubmittedAt, submitted_at),
    ]
}

/// Returns whether the student has submitted, if the table says so.
pub(super) fn has_submitted(table: &Table, row: &Row) -> Option<bool> {
    let status = table.cell(row, Column::Status).to_lowercase();
    let time = table.cell(row, Column::SubmittedAt);
    match status.split_whitespace().next() {
        Some("submitted") => Some(true),
        Some("no" | "draft") => Some(false),
        // In any language, the time is a hyphen until there's a submission.
        _ => (!time.is_empty()).then(|| time.contains(char::is_numeric)),
    }
}

/// Returns the word that all numbered cells of `column` start with, such as `Participant `. IDs
/// like `S1001` and `user7` don't count.
fn participant_word(table: &Table, column: usize) -> Option<String> {
    let may_be_identifier = matches!(
        table.columns[column],
        None | Some(Column::Id | Column::Participant)
    );
    if table.columns.len() < 3 || !may_be_identifier {
        return None;
    }

    // Identifiers are unique, unlike a cell such as `Tutorial 2`.
    let ids = cells(table, column);
    if table.columns[column].is_none() && count_distinct(&ids) < ids.len() {
        return None;
    }

    let is_digit = |c: char| c.is_ascii_digit();
    let words: Vec<&str> = ids
        .into_iter()
        .filter(|cell| cell.ends_with(is_digit))
        .map(|cell| cell.trim_end_matches(is_digit))
        .collect();
    let word = *words.first()?;
    let is_word = word.len() >= MIN_PARTICIPANT_BYTES
        && !word.contains(is_digit)
        && !word.starts_with(char::is_lowercase)
        && word.contains(|c: char| c.is_alphabetic() && !c.is_uppercase());
    (is_word && words.iter().all(|other| *other == word)).then(|| word.to_string())
}

/// Returns the non-empty cells of a column. Skips remarks below the table, which only fill the
/// first cell.
fn cells(table: &Table, column: usize) -> Vec<&str> {
    table
        .rows
        .iter()
        .filter(|row| row.cells.iter().skip(1).any(|cell| !cell.is_empty()))
        .filter_map(|row| row.cells.get(column))
        .map(String::as_str)
        .filter(|cell| !cell.is_empty())
        .collect()
}

fn count_distinct(cells: &[&str]) -> usize {
    cells.iter().collect::<BTreeSet<_>>().len()
}

/// Returns true for a cell such as `60.00` or `60,00`, which is how Moodle writes the maximum.
fn is_decimal(cell: &str) -> bool {
    cell.contains(['.', ',']) && is_number(cell)
}
