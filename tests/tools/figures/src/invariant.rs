//! Implements `{{#invariant ../invariants.md LogMatching}}`, which quotes an invariant from its
//! lab's table.

use crate::source::Source;

/// Finds the table row whose first cell is `name`, and returns its second cell as a block quote.
pub fn render(table: &Source, name: &str) -> Result<String, String> {
    for row in table.text.lines() {
        let mut cells = row.split('|').skip(1).map(str::trim);
        if cells.next() == Some(name)
            && let Some(definition) = cells.next()
        {
            return Ok(format!("> **{name}.** {definition}\n"));
        }
    }
    Err(format!("the table has no invariant `{name}`"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invariant_is_found_by_its_whole_name() {
        let table = Source {
            path: String::new(),
            text: "| WAL rules | No. | 1 |\r\n|WAL rule|Sync first.|2|\r\n".into(),
        };
        let quoted = render(&table, "WAL rule").unwrap();
        assert_eq!(quoted, "> **WAL rule.** Sync first.\n");
        assert!(render(&table, "WAL").is_err());
    }
}
