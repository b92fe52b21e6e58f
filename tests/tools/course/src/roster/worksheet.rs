//! Moodle's grading worksheet in any language.
//!
//! Moodle translates the titles, but the order of the columns is fixed (`mod/assign/gradingtable.php`). Its import looks for the
//! translated words again (`mod/assign/feedback/offline/importgradeslib.php`), so the roster keeps them.

use super::{Column, Row, Table};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The words that Moodle's import expects.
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

/// If the table is a worksheet, names the columns whose titles are not known.
pub(super) fn recognize(table: &mut Table) -> Option<Worksheet> {
    let titled = table
        .columns
        .iter()
        .position(|it| matches!(it, Some(Column::Id | Column::Participant)));
    let identifier = titled.unwrap_or(0);
    let participant = participant_word(table, identifier)?;
    let width = table.titles.len();
    let has_only = |i: usize, fits: fn(&str) -> bool| {
        let cells = cells(table, i);
        !cells.is_empty() && cells.into_iter().all(fits)
    };
    // With blind marking there are no names, and the second column has a few kinds of status.
    let names = cells(table, 1);
    let has_names =
        2 * BTreeSet::from_iter(&names).len() > names.len() && table.titles[1] != "Status";
    let email = (1..width).find(|i| has_only(*i, |cell| cell.contains('@')));
    let mut times = (0..width).filter(|i| table.titles[*i].ends_with([')', '）']));
    let graded_at = times.next_back();
    let submitted_at = times.next_back();
    // A spreadsheet saves `60.00` as `60`. The maximum is then the last number before the times.
    let maximum = (2..submitted_at.unwrap_or(0))
        .rfind(|i| has_only(*i, |cell| super::parse_number(cell).is_some()))
        .filter(|i| BTreeSet::from_iter(cells(table, *i)).len() == 1)
        .or_else(|| (2..width).rfind(|i| has_only(*i, is_decimal)));
    table.columns[identifier] = Some(Column::Participant);
    for (column, i) in [
        (Column::Email, email),
        (Column::Name, has_names.then_some(1)),
        (Column::Grade, maximum.map(|i| i - 1)),
        (Column::GradedAt, graded_at),
        (Column::Maximum, maximum),
        (Column::SubmittedAt, submitted_at),
    ] {
        if let Some(i) = i.filter(|_| !table.columns.contains(&Some(column))) {
            table.columns[i].get_or_insert(column);
        }
    }
    let title = |column: Column| {
        let i = table.columns.iter().position(|it| *it == Some(column))?;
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

/// Whether the student has submitted. In any language, the time of the submission is a hyphen until there is one.
pub(super) fn has_submitted(table: &Table, row: &Row) -> Option<bool> {
    let status = table.cell(row, Column::Status).to_lowercase();
    let time = table.cell(row, Column::SubmittedAt);
    match status.split_whitespace().next() {
        Some("submitted") => Some(true),
        Some("no" | "draft") => Some(false),
        _ => (!time.is_empty()).then(|| time.contains(char::is_numeric)),
    }
}

/// The word that stands before a number in each cell of this column. Ids such as `S1001` and `user7` have no such word.
fn participant_word(table: &Table, i: usize) -> Option<String> {
    if table.columns.len() < 3
        || !matches!(
            table.columns[i],
            None | Some(Column::Id | Column::Participant)
        )
    {
        return None;
    }
    // Several students share a cell such as `Tutorial 2`.
    let ids = cells(table, i);
    if table.columns[i].is_none() && BTreeSet::from_iter(&ids).len() < ids.len() {
        return None;
    }
    let is_digit = |c: char| c.is_ascii_digit();
    let numbered = ids.into_iter().filter(|cell| cell.ends_with(is_digit));
    let words: Vec<&str> = numbered
        .map(|cell| cell.trim_end_matches(is_digit))
        .collect();
    let word = *words.first()?;
    let is_word = word.len() > 7
        && !word.contains(is_digit)
        && !word.starts_with(char::is_lowercase)
        && word.contains(|c: char| c.is_alphabetic() && !c.is_uppercase());
    (is_word && words.iter().all(|other| *other == word)).then(|| word.to_string())
}

/// The filled cells of a column. Remarks below the table have only one cell, and are left out.
fn cells(table: &Table, i: usize) -> Vec<&str> {
    let rows = table
        .rows
        .iter()
        .filter(|row| row.cells.iter().skip(1).any(|cell| !cell.is_empty()));
    rows.filter_map(|row| row.cells.get(i))
        .map(String::as_str)
        .filter(|cell| !cell.is_empty())
        .collect()
}

/// Whether the cell looks like the maximum grade, which follows the grade: `60.00` or `60,00`.
fn is_decimal(cell: &str) -> bool {
    cell.contains(['.', ',']) && super::parse_number(cell).is_some()
}
