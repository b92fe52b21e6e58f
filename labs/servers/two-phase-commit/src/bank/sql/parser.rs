//! The parser's cursor over the tokens. The grammar itself is in the neighboring modules.
//!
//! An `eat_…` method consumes its tokens if they come next, and returns whether it did. An
//! `expect_…` method fails with a syntax error instead.

use super::Table;
use crate::sql::{Spot, Token, error_at, tokens};
use crate::wire::{Report, sqlstate};

/// The limit on the number of operators in one expression. More could overflow the stack.
const MAX_COMPLEXITY: u32 = 500;
/// How many operators one level of recursion, such as a pair of parentheses, counts as.
const NESTING_COST: u32 = 10;

pub(super) struct Parser<'a> {
    sql: &'a str,
    tokens: Vec<Spot>,
    next: usize,
    /// How much of [`MAX_COMPLEXITY`] the current expression has used.
    pub complexity: u32,
    pub subquery_depth: u32,
}

impl<'a> Parser<'a> {
    /// Tokenizes `sql`. Fails if any token is malformed or unsupported.
    pub fn new(sql: &'a str) -> Result<Parser<'a>, Report> {
        let spots = tokens(sql, false)?;
        spots
            .iter()
            .try_for_each(|spot| check_supported(sql, spot))?;
        Ok(Parser {
            sql,
            tokens: spots,
            next: 0,
            complexity: 0,
            subquery_depth: 0,
        })
    }

    pub fn peek(&self) -> &Token {
        self.peek_at(0)
    }

    fn peek_at(&self, ahead: usize) -> &Token {
        self.tokens
            .get(self.next + ahead)
            .map_or(&Token::End, |spot| &spot.token)
    }

    pub fn at_end(&self) -> bool {
        *self.peek() == Token::End
    }

    /// Consumes and returns the next token.
    pub fn advance(&mut self) -> Token {
        let token = self.peek().clone();
        self.next += 1;
        token
    }

    /// Consumes a sequence of lowercase keywords, such as `"order by"`, if all of them come next.
    pub fn eat_words(&mut self, words: &str) -> bool {
        let is_next = |(ahead, word): (usize, &str)| match self.peek_at(ahead) {
            Token::Word(next) => next == word,
            _ => false,
        };
        let found = words.split(' ').enumerate().all(is_next);
        if found {
            self.next += words.split(' ').count();
        }
        found
    }

    pub fn eat_symbol(&mut self, symbol: &str) -> bool {
        let found = matches!(self.peek(), Token::Symbol(next) if *next == symbol);
        self.next += usize::from(found);
        found
    }

    pub fn expect_words(&mut self, words: &str) -> Result<(), Report> {
        self.eat_words(words).ok_or_else(|| self.syntax_error())
    }

    pub fn expect_symbol(&mut self, symbol: &str) -> Result<(), Report> {
        self.eat_symbol(symbol).ok_or_else(|| self.syntax_error())
    }

    /// Parses an identifier, which may be quoted.
    pub fn name(&mut self) -> Result<String, Report> {
        match self.peek().clone() {
            Token::Word(name) | Token::Quoted(name) => {
                self.next += 1;
                Ok(name)
            }
            _ => Err(self.syntax_error()),
        }
    }

    pub fn string_literal(&mut self) -> Result<String, Report> {
        match self.peek().clone() {
            Token::Text(text) => {
                self.next += 1;
                Ok(text)
            }
            _ => Err(self.syntax_error()),
        }
    }

    /// Parses one or more items that are separated by commas.
    pub fn list<T>(
        &mut self,
        mut parse_item: impl FnMut(&mut Self) -> Result<T, Report>,
    ) -> Result<Vec<T>, Report> {
        let mut items = vec![parse_item(self)?];
        while self.eat_symbol(",") {
            items.push(parse_item(self)?);
        }
        Ok(items)
    }

    /// Parses `name` or `schema.name`.
    pub fn table(&mut self) -> Result<Table, Report> {
        let mut table = Table {
            name: self.name()?,
            ..Table::default()
        };
        if self.eat_symbol(".") {
            table.schema = Some(std::mem::replace(&mut table.name, self.name()?));
        }
        Ok(table)
    }

    pub fn count_operator(&mut self) -> Result<(), Report> {
        self.add_complexity(1)
    }

    pub fn count_nesting(&mut self) -> Result<(), Report> {
        self.add_complexity(NESTING_COST)
    }

    fn add_complexity(&mut self, cost: u32) -> Result<(), Report> {
        self.complexity += cost;
        if self.complexity > MAX_COMPLEXITY {
            Err(Report::error(
                sqlstate::STATEMENT_TOO_COMPLEX,
                "the expression is too long",
            ))
        } else {
            Ok(())
        }
    }

    /// Returns a syntax error that points at the next token.
    pub fn syntax_error(&self) -> Report {
        let spot = self
            .tokens
            .get(self.next)
            .filter(|spot| spot.token != Token::End);
        match spot {
            Some(Spot { from, to, .. }) => {
                let near = self.sql.get(*from..*to).unwrap_or_default();
                let message = format!("syntax error at or near \"{near}\"");
                error_at(self.sql, *from, message)
            }
            None => error_at(self.sql, self.sql.len(), "syntax error at end of input"),
        }
    }

    /// Returns the error for a feature that PostgreSQL has, but we don't.
    pub fn unsupported(&self, what: &str) -> Report {
        Report::error(
            sqlstate::FEATURE_NOT_SUPPORTED,
            format!("bank-server has no {what}"),
        )
    }
}

/// Rejects tokens that are valid in PostgreSQL but not here, such as `||`, `1.5` and `E'\x41'`.
fn check_supported(sql: &str, spot: &Spot) -> Result<(), Report> {
    let source = &sql[spot.from..spot.to];
    let is_unsupported_escape = |rest: &str| rest.starts_with(|c| "bfxuU01234567".contains(c));
    let has_unsupported_escape = || {
        source
            .replace("\\\\", "")
            .split('\\')
            .skip(1)
            .any(is_unsupported_escape)
    };

    let what = match spot.token {
        Token::Operator(_) => "operator",
        Token::Number(_) if !source.bytes().all(|byte| byte.is_ascii_digit()) => "number like",
        Token::Text(_) if source.starts_with(['e', 'E']) && has_unsupported_escape() => {
            "escape as in"
        }
        _ => return Ok(()),
    };
    let hint = "It knows whole numbers, + - * = <> < <= > >=, AND, OR, NOT, IN, LIKE and IS NULL.";
    Err(Report::error(
        sqlstate::FEATURE_NOT_SUPPORTED,
        format!("bank-server has no {what} \"{source}\""),
    )
    .hint(hint))
}
