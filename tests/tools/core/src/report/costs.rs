//! Formats a table that compares the costs of a learner's solution with those of our designs:
//!
//! ```text
//!           yours  escrow  majority  budget
//! messages    1.2     2.0       6.5     120  ★
//! syncs       2.0     2.0       6.5     120
//! ```

use crate::protocol::Cost;
use lab_base::style::visible;

/// Returns a table with one row per cost. With `show_stars`, a cost that clearly beats all of our
/// designs ([`Cost::beats_all`]) gets a star.
pub fn table(costs: &[Cost], show_stars: bool) -> String {
    let Some(first) = costs.first() else {
        return String::new();
    };

    let designs = first.designs.iter().map(|(name, _)| visible(name));
    let header = ["".into(), "yours".into()]
        .into_iter()
        .chain(designs)
        .chain(["budget".into()]);
    let mut rows: Vec<Vec<String>> = vec![header.collect()];
    for cost in costs {
        let designs = cost.designs.iter().map(|(_, figure)| *figure);
        let figures = [cost.seen].into_iter().chain(designs).chain([cost.budget]);
        let mut row = vec![visible(&cost.name)];
        for figure in figures {
            let decimals = if figure < 100.0 { 1 } else { 0 };
            row.push(format!("{figure:.decimals$}"));
        }
        if show_stars && cost.beats_all() {
            row.push("★".to_string());
        }
        rows.push(row);
    }
    align_columns(&rows)
}

/// Formats indented rows, with the first column aligned left and the others right.
fn align_columns(rows: &[Vec<String>]) -> String {
    let width = |column: usize| {
        rows.iter()
            .filter_map(|row| row.get(column))
            .map(|cell| cell.chars().count())
            .max()
            .unwrap_or(0)
    };
    let pad = |(column, cell): (usize, &String)| match column {
        0 => format!("{cell:<0$}", width(0)),
        _ => format!("  {cell:>0$}", width(column)),
    };
    rows.iter()
        .map(|row| {
            let cells: String = row.iter().enumerate().map(pad).collect();
            format!("      {cells}\n")
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cost_below_both_designs_has_a_star() {
        let cost = |name: &str, seen| Cost {
            name: name.into(),
            seen,
            budget: 120.0,
            designs: vec![("escrow".into(), 2.0), ("majority".into(), 6.5)],
        };
        let expected = [
            "                yours  escrow  majority  budget",
            "      messages    1.2     2.0       6.5     120  ★",
            "      syncs       2.0     2.0       6.5     120",
        ];
        let table = table(&[cost("messages", 1.2), cost("syncs", 1.98)], true);
        assert_eq!(table.lines().collect::<Vec<_>>(), expected);
    }
}
