//! Which schemas and which tables a statement names.

use crate::sql::{Tokens, is_in, name};

/// The names in a statement that may be those of schemas: before a dot, or behind the word `schema`.
pub fn qualifiers(tokens: Tokens<'_>) -> impl Iterator<Item = &str> {
    let mut is_after_schema_keyword = false;
    tokens.windows().filter_map(move |[previous, token, next]| {
        is_after_schema_keyword |= previous == "schema";
        (is_after_schema_keyword || next == ".").then(|| name(token))?
    })
}

/// What a pair of brackets, or the whole statement, is about.
#[derive(Clone, Copy, Default)]
struct Level {
    /// A `from` here is followed by tables. In `extract(year from day)` it is not.
    from_lists_tables: bool,
    /// The next name is a table's.
    expects_table: bool,
    /// And so is the one behind the next comma.
    is_list: bool,
    /// The table is written to, so a bracket behind its name lists columns. Elsewhere the name is a function's.
    is_target: bool,
}

impl Level {
    fn expect(&mut self, is_list: bool, is_target: bool) {
        self.expects_table = true;
        self.is_list = is_list;
        self.is_target = is_target;
    }
}

/// The first table that the statement names without a schema. PostgreSQL's own tables (`pg_…`) need none, and neither do the
/// names that `with` gives.
pub fn find_unqualified_table(tokens: Tokens<'_>) -> Option<&str> {
    let mut outer = Vec::new();
    let mut level = Level::default();
    let command = tokens.first();
    for (index, window @ [_, token, next]) in tokens.windows().enumerate() {
        match (token, name(token)) {
            ("(" | "[", _) => {
                let mut inner = Level::default();
                if std::mem::take(&mut level.expects_table) {
                    inner.expect(true, false);
                }
                outer.push(std::mem::replace(&mut level, inner));
            }
            (")" | "]", _) => level = outer.pop().unwrap_or_default(),
            (",", _) => level.expects_table = level.is_list,
            // Behind it, `select` is a privilege, and `from` is followed by roles.
            ("revoke", _) => return None,
            (_, Some(name)) => {
                let is_name = !apply_keyword(command, index, window, &mut level);
                let is_table = is_name && std::mem::take(&mut level.expects_table);
                if is_table && needs_schema(name, next, tokens, level.is_target) {
                    return Some(name);
                }
            }
            _ => {}
        }
    }
    None
}

/// Behind them no further table comes in the same list.
const LIST_TERMINATORS: &str = "where group order having limit offset fetch window union intersect \
                                except set values returning for when";

/// Takes note of a keyword that tables follow, or that ends their list. False if it is none of these, and so perhaps a name.
fn apply_keyword(
    command: &str,
    index: usize,
    [previous, token, next]: [&str; 3],
    level: &mut Level,
) -> bool {
    let is_before_name = name(next).is_some();
    let starts_statement = matches!(
        previous,
        "" | "(" | ")" | "as" | "explain" | "analyze" | "verbose" | "union" | "all"
    );

    match token {
        _ if previous == "." => return false,
        "select" | "delete" | "merge" => {
            *level = Level::default();
            level.from_lists_tables = previous != "on";
        }
        "from" if level.from_lists_tables && !is_in(previous, "distinct rows") => {
            level.expect(true, false);
        }
        "join" => level.expects_table = true,
        // `delete from a using b`; in `join b using (id)` a bracket follows.
        "using" if level.from_lists_tables && is_before_name => level.expect(true, false),
        "update" if starts_statement => {
            level.from_lists_tables = true;
            level.expect(false, true);
        }
        "into" => level.expect(false, true),
        "copy" | "truncate" if index == 0 => level.expect(command == "truncate", true),
        "table" if is_before_name && (starts_statement || index <= 3) => {
            level.expect(is_in(command, "drop lock truncate"), true);
        }
        "on" | "rows" => level.expects_table = false,
        "with" if level.expects_table => *level = Level::default(),
        word if is_in(word, LIST_TERMINATORS) => {
            level.expects_table = false;
            level.is_list = false;
        }
        word => return level.expects_table && is_in(word, "only lateral if not exists"),
    }
    true
}

/// Whether a table's name lacks a schema, and needs one. `next` is the token after the name.
fn needs_schema(table: &str, next: &str, tokens: Tokens<'_>, is_target: bool) -> bool {
    match next {
        "." => false,
        "(" if !is_target => false,
        _ => !table.starts_with("pg_") && !is_cte_name(tokens, table),
    }
}

/// Whether `with` gives this name: `with name (columns) as materialized (select …)`.
fn is_cte_name(tokens: Tokens<'_>, table: &str) -> bool {
    let mut tokens = tokens.iter();
    while tokens.any(|token| name(token) == Some(table)) {
        let mut rest = tokens.clone().peekable();
        if rest.peek() == Some(&"(") {
            rest.find(|token| *token == ")");
        }
        let is_as = rest.next() == Some("as");
        if is_as && rest.find(|token| !is_in(token, "not materialized")) == Some("(") {
            return true;
        }
    }
    false
}
