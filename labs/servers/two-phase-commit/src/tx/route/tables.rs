//! Finds the schemas and tables in a statement without parsing it.
//!
//! We watch for keywords that are followed by a table, such as `from`, `join` and `into`, and track
//! that state for each level of parentheses. For example:
//!
//! ```sql
//! select extract(year from day) from bank_a.log, accounts
//! ```
//!
//! The inner `from` doesn't belong to a query and `log` has a schema, so the only unqualified table
//! is `accounts`.

use crate::sql::{Tokens, is_in, name};

/// Iterates over the names that might be schemas: those before a dot, and all those after the
/// keyword `schema`.
pub fn qualifiers(tokens: Tokens<'_>) -> impl Iterator<Item = &str> {
    let mut is_after_schema_keyword = false;
    tokens.windows().filter_map(move |[previous, token, next]| {
        is_after_schema_keyword |= previous == "schema";
        (is_after_schema_keyword || next == ".").then(|| name(token))?
    })
}

/// The scanner's state at one level of parentheses.
#[derive(Clone, Copy, Default)]
struct Level {
    /// Whether a `from` at this level is followed by tables.
    from_lists_tables: bool,
    /// Whether the next name is a table.
    expects_table: bool,
    /// Whether another table follows the next comma.
    is_list: bool,
    /// Whether the name follows `into`, `update`, `copy`, `truncate` or `table`. If so, `name (…)`
    /// is a table with a list of columns, and otherwise it's a function call.
    is_target: bool,
}

impl Level {
    /// Expects a list of tables or function calls, as after `from`.
    fn expect_sources(&mut self) {
        self.expects_table = true;
        self.is_list = true;
        self.is_target = false;
    }

    /// Expects the table that a command applies to, as after `into`.
    fn expect_target(&mut self) {
        self.expects_table = true;
        self.is_list = false;
        self.is_target = true;
    }
}

/// Returns the first table without a schema that follows one of our keywords. This misses some, as
/// in `create index … on t` and `revoke`. System tables (`pg_…`) and names that `with` defines
/// don't count.
pub fn find_unqualified_table(tokens: Tokens<'_>) -> Option<&str> {
    let mut outer = Vec::new();
    let mut level = Level::default();
    let command = tokens.first();
    for (index, window @ [_, token, next]) in tokens.windows().enumerate() {
        match (token, name(token)) {
            ("(" | "[", _) => {
                let mut inner = Level::default();
                if std::mem::take(&mut level.expects_table) {
                    inner.expect_sources();
                }
                outer.push(std::mem::replace(&mut level, inner));
            }
            (")" | "]", _) => level = outer.pop().unwrap_or_default(),
            (",", _) => level.expects_table = level.is_list,
            // After `revoke`, `select` is a privilege, and `from` is followed by roles.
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

/// The keywords that end a list of tables.
const LIST_TERMINATORS: &str = "where group order having limit offset fetch window union intersect \
                                except set values returning for when";

/// The latest position of `table` in a command, as in `create global temporary table`.
const MAX_TABLE_KEYWORD_INDEX: usize = 3;

/// Updates `level` if `token`, which is at `index` in the statement, starts or ends a list of
/// tables. Returns false if it may be a name: it's not a keyword that we know, or not in a position
/// where that keyword applies.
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
            level.expect_sources();
        }
        "join" => level.expects_table = true,
        // This matches `delete from a using b`, but not `join b using (id)`.
        "using" if level.from_lists_tables && is_before_name => level.expect_sources(),
        "update" if starts_statement => {
            level.from_lists_tables = true;
            level.expect_target();
        }
        "into" => level.expect_target(),
        "copy" | "truncate" if index == 0 => {
            level.expect_target();
            level.is_list = command == "truncate";
        }
        "table" if is_before_name && (starts_statement || index <= MAX_TABLE_KEYWORD_INDEX) => {
            level.expect_target();
            level.is_list = is_in(command, "drop lock truncate");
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

/// Returns true if `table` is missing a schema that it needs. `next` is the token after it.
fn needs_schema(table: &str, next: &str, tokens: Tokens<'_>, is_target: bool) -> bool {
    match next {
        "." => false,
        "(" if !is_target => false,
        _ => !table.starts_with("pg_") && !is_cte_name(tokens, table),
    }
}

/// Returns true if the statement defines `table` itself, with
/// `name [(columns)] as [[not] materialized] (…)`.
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
