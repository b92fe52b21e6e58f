//! Parses the statements that read or change rows: `select`, `insert`, `update`, `delete` and
//! `truncate`.
//!
//! We also recognize common clauses that we don't implement, such as `group by`, so that the client
//! learns what's missing instead of getting a syntax error.

use super::parser::Parser;
use super::{Action, Change, Expr, Item, Lock, Select, Source, Table};
use crate::sql::Token;
use crate::wire::{Report, sqlstate};

const MAX_SUBQUERY_DEPTH: u32 = 10;
/// Keywords that can follow a table or an expression, and must not be mistaken for its alias.
const CLAUSE_KEYWORDS: [&str; 13] = [
    "where",
    "order",
    "limit",
    "for",
    "set",
    "returning",
    "group",
    "having",
    "join",
    "union",
    "offset",
    "values",
    "from",
];

impl Parser<'_> {
    /// Parses the rest of a `select`, after the keyword.
    pub fn select(&mut self) -> Result<Select, Report> {
        if self.eat_words("distinct") {
            return Err(self.unsupported("DISTINCT"));
        }

        let items = self.items()?;
        let source = if self.eat_words("from") {
            self.source()?
        } else {
            Source::Nothing
        };
        let filter = self.filter()?;
        let order = if self.eat_words("order by") {
            self.list(Self::sort_key)?
        } else {
            Vec::new()
        };
        let limit = if self.eat_words("limit") {
            Some(self.expression()?)
        } else {
            None
        };

        for keyword in ["group", "having", "union", "offset", "join"] {
            if self.eat_words(keyword) {
                return Err(self.unsupported(&keyword.to_uppercase()));
            }
        }
        let lock = self.lock()?;
        Ok(Select {
            items,
            source,
            filter,
            order,
            limit,
            lock,
        })
    }

    /// Parses an `order by` key. Also returns true if it's descending.
    fn sort_key(&mut self) -> Result<(Expr, bool), Report> {
        let key = self.expression()?;
        let descending = self.eat_words("desc");
        if !descending {
            self.eat_words("asc");
        }
        Ok((key, descending))
    }

    /// Parses a select list or a `returning` clause.
    fn items(&mut self) -> Result<Vec<Item>, Report> {
        self.list(|parser| {
            if parser.eat_symbol("*") {
                return Ok(Item::All);
            }
            let value = parser.expression()?;
            Ok(Item::One(value, parser.alias()?))
        })
    }

    /// Parses an optional alias, with or without `as`.
    fn alias(&mut self) -> Result<Option<String>, Report> {
        if self.eat_words("as") {
            self.name().map(Some)
        } else {
            Ok(self.bare_alias())
        }
    }

    /// Parses an optional alias that doesn't have `as` in front of it.
    fn bare_alias(&mut self) -> Option<String> {
        match self.peek() {
            Token::Word(word) if !CLAUSE_KEYWORDS.contains(&word.as_str()) => self.name().ok(),
            Token::Quoted(_) => self.name().ok(),
            _ => None,
        }
    }

    /// Parses the table or subquery after `from`.
    fn source(&mut self) -> Result<Source, Report> {
        let source = if self.eat_symbol("(") {
            self.subquery_depth += 1;
            if self.subquery_depth > MAX_SUBQUERY_DEPTH {
                return Err(Report::error(
                    sqlstate::STATEMENT_TOO_COMPLEX,
                    "too many queries in each other",
                ));
            }
            self.expect_words("select")?;
            let query = self.select()?;
            self.expect_symbol(")")?;
            self.subquery_depth -= 1;
            self.eat_words("as");
            Source::Query(Box::new(query), self.bare_alias().unwrap_or_default())
        } else {
            Source::Table(self.aliased_table()?)
        };

        if self.eat_symbol(",") {
            Err(self.unsupported("join of tables"))
        } else {
            Ok(source)
        }
    }

    fn aliased_table(&mut self) -> Result<Table, Report> {
        let mut table = self.table()?;
        table.alias = self.alias()?;
        Ok(table)
    }

    fn filter(&mut self) -> Result<Option<Expr>, Report> {
        if self.eat_words("where") {
            self.expression().map(Some)
        } else {
            Ok(None)
        }
    }

    /// Parses an optional locking clause. PostgreSQL's two weaker locks are treated as `for share`
    /// and `for update`.
    fn lock(&mut self) -> Result<Lock, Report> {
        if !self.eat_words("for") {
            return Ok(Lock::No);
        }
        let share = self.eat_words("share") || self.eat_words("key share");
        if !share && !self.eat_words("update") {
            self.expect_words("no key update")?;
        }

        for keyword in ["nowait", "skip locked", "of"] {
            if self.eat_words(keyword) {
                let what = format!("{} of a lock", keyword.to_uppercase());
                return Err(self
                    .unsupported(&what)
                    .hint("Use SET lock_timeout = '100ms'."));
            }
        }
        Ok(if share { Lock::Share } else { Lock::Update })
    }

    /// Parses an entire `insert`, `update`, `delete` or `truncate`.
    pub fn change(&mut self) -> Result<Change, Report> {
        let (table, action) = if self.eat_words("insert into") {
            let table = self.table()?;
            (table, self.insert()?)
        } else if self.eat_words("update") {
            let table = self.aliased_table()?;
            self.expect_words("set")?;
            let assignments = self.list(|parser| {
                let column = parser.name()?;
                parser.expect_symbol("=")?;
                Ok((column, parser.expression()?))
            })?;
            (table, Action::Update(assignments))
        } else if self.eat_words("delete from") {
            (self.aliased_table()?, Action::Delete)
        } else {
            self.expect_words("truncate")?;
            self.eat_words("table");
            (self.table()?, Action::Truncate)
        };

        let filter = match action {
            Action::Update(_) | Action::Delete => self.filter()?,
            _ => None,
        };
        let returning = if self.eat_words("returning") {
            self.items()?
        } else {
            Vec::new()
        };
        Ok(Change {
            table,
            action,
            filter,
            returning,
        })
    }

    /// Parses the rest of an `insert`, after the table's name.
    fn insert(&mut self) -> Result<Action, Report> {
        let columns = if self.eat_symbol("(") {
            let columns = self.list(Self::name)?;
            self.expect_symbol(")")?;
            columns
        } else {
            vec!["id".into(), "balance".into()]
        };

        self.expect_words("values")?;
        let rows = self.list(|parser| {
            parser.expect_symbol("(")?;
            let row = parser.list(Self::expression)?;
            parser.expect_symbol(")")?;
            Ok(row)
        })?;
        if let Some(row) = rows.iter().find(|row| row.len() != columns.len()) {
            let actual = row.len();
            let expected = columns.len();
            let message = format!("INSERT has {expected} columns and {actual} values");
            return Err(Report::error(sqlstate::SYNTAX_ERROR, message));
        }

        let ignore_conflicts = self.eat_words("on conflict");
        if ignore_conflicts {
            if self.eat_symbol("(") {
                self.name()?;
                self.expect_symbol(")")?;
            }
            if self.eat_words("do update") {
                return Err(self.unsupported("ON CONFLICT DO UPDATE"));
            }
            self.expect_words("do nothing")?;
        }
        Ok(Action::Insert {
            columns,
            rows,
            ignore_conflicts,
        })
    }
}
