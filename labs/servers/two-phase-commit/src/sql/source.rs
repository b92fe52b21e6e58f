//! Splits a query into statements, and iterates over their tokens without copying them.
//!
//! Here, a token is a slice of the query: `select`, `(`, `"Name"` or `'text'`. Words are in
//! lowercase.
//!
//! A query can be 64 MiB long, and a list of all its tokens would take up to 16 times as much. We
//! therefore only cache a statement's first tokens, and tokenize the rest again on each pass.

use super::{Kind, Lexer, is_in, is_word_char, unquote};
use crate::wire::Report;
use std::iter::{from_fn, once};

/// The router makes several passes over a statement, so this should cover all of a typical one.
const MAX_CACHED_TOKENS: usize = 4096;

/// The text of a query.
#[derive(Debug)]
pub struct Source<'a> {
    sql: &'a str,
    /// A lowercase copy of `sql`, which words are sliced from.
    lower: String,
    escapes: bool,
}

/// One statement of a query.
#[derive(Clone, Debug)]
pub struct Statement<'a> {
    /// The statement's text, without the `;` after it.
    pub text: &'a str,
    /// Up to [`MAX_CACHED_TOKENS`] tokens from the start. There's at least one.
    head: Vec<&'a str>,
    /// The tokens after those.
    tail: Tokens<'a>,
}

impl Statement<'_> {
    /// Returns the first `max_len` tokens, but no more than 4,096. A statement has at least one.
    pub fn head(&self, max_len: usize) -> &[&str] {
        &self.head[..max_len.min(self.head.len())]
    }

    /// Returns all of the statement's tokens.
    pub fn tokens(&self) -> Tokens<'_> {
        let head = &self.head;
        Tokens { head, ..self.tail }
    }
}

/// The tokens of some SQL that's known to tokenize without errors. It's cheap to copy.
#[derive(Clone, Copy, Debug)]
pub struct Tokens<'a> {
    sql: &'a str,
    lower: &'a str,
    escapes: bool,
    /// The cached tokens, which cover `sql` up to the byte `tail_start`.
    head: &'a [&'a str],
    tail_start: usize,
}

impl<'a> Source<'a> {
    /// Wraps a query. See [`tokens`](super::tokens) for the meaning of `escapes`.
    pub fn new(sql: &'a str, escapes: bool) -> Source<'a> {
        let lower = sql.to_ascii_lowercase();
        Source {
            sql,
            lower,
            escapes,
        }
    }

    /// Returns the tokens of the whole query, including each `;`. Fails if one is malformed.
    pub fn tokens(&self) -> Result<Tokens<'_>, Report> {
        self.statements()
            .try_for_each(|statement| statement.map(drop))?;
        Ok(self.tokens_between(0, self.sql.len()))
    }

    /// Iterates over the nonempty statements, and stops after the first error.
    pub fn statements(&self) -> impl Iterator<Item = Result<Statement<'_>, Report>> {
        let mut lexer = Lexer {
            sql: self.sql,
            position: 0,
        };
        from_fn(move || {
            while lexer.position < self.sql.len() {
                match self.next_statement(&mut lexer) {
                    Ok(None) => {}
                    Ok(Some(statement)) => return Some(Ok(statement)),
                    Err(err) => {
                        lexer.position = self.sql.len();
                        return Some(Err(err));
                    }
                }
            }
            None
        })
    }

    /// Consumes a statement and the `;` after it. Returns `None` if the statement is empty.
    fn next_statement(&self, lexer: &mut Lexer<'_>) -> Result<Option<Statement<'_>>, Report> {
        let start = lexer.position;
        let mut previous = "";
        let mut head = Vec::with_capacity(32);
        let mut tail_start = 0;
        // A `;` doesn't end the statement inside parentheses, or in a function's
        // `begin atomic … end`.
        let mut paren_depth = 0_usize;
        let mut body_depth = 0_usize;

        loop {
            lexer.skip_space()?;
            let from = lexer.position;
            let kind = lexer.skip_token(self.escapes)?;
            if kind == Kind::End || kind == Kind::Symbol(";") && paren_depth + body_depth == 0 {
                let text = self.sql[start..from].trim_ascii();
                let mut tail = self.tokens_between(start, from);
                tail.tail_start = tail_start;
                return Ok((!previous.is_empty()).then_some(Statement { text, head, tail }));
            }

            let token = match kind {
                Kind::Word => &self.lower[from..lexer.position],
                _ => &self.sql[from..lexer.position],
            };
            if head.len() < MAX_CACHED_TOKENS {
                head.push(token);
                tail_start = lexer.position - start;
            }

            match token {
                "(" => paren_depth += 1,
                ")" => paren_depth = paren_depth.saturating_sub(1),
                "atomic" if paren_depth == 0 && previous == "begin" => {
                    body_depth += usize::from(creates_routine(self.tokens_between(start, from)));
                }
                // A `case` has an `end` of its own, which doesn't close the body.
                "case" if body_depth > 0 => body_depth += 1,
                "end" if body_depth > 0 => body_depth -= 1,
                _ => {}
            }
            previous = token;
        }
    }

    fn tokens_between(&self, from: usize, to: usize) -> Tokens<'_> {
        Tokens {
            sql: &self.sql[from..to],
            lower: &self.lower[from..to],
            escapes: self.escapes,
            head: &[],
            tail_start: 0,
        }
    }
}

/// Returns true for `create [or replace] function` and `create [or replace] procedure`.
fn creates_routine(tokens: Tokens<'_>) -> bool {
    let is_routine = |token| is_in(token, "function procedure");
    tokens.first() == "create" && tokens.iter().take(4).any(is_routine)
}

impl<'a> Tokens<'a> {
    /// Iterates over the tokens.
    pub fn iter(self) -> impl Iterator<Item = &'a str> + Clone {
        let mut lexer = Lexer {
            sql: self.sql,
            position: self.tail_start,
        };
        let mut head = self.head.iter();
        from_fn(move || {
            if let Some(token) = head.next() {
                return Some(*token);
            }

            lexer.skip_space().ok()?;
            let from = lexer.position;
            let kind = lexer.skip_token(self.escapes).ok()?;
            match kind {
                Kind::End => None,
                Kind::Word => Some(&self.lower[from..lexer.position]),
                _ => Some(&self.sql[from..lexer.position]),
            }
        })
    }

    /// Yields `[previous, token, next]` for each token, with `""` for a missing neighbor.
    pub fn windows(self) -> impl Iterator<Item = [&'a str; 3]> {
        self.iter()
            .chain(once(""))
            .scan([""; 3], |window, token| {
                *window = [window[1], window[2], token];
                Some(*window)
            })
            .skip(1)
    }

    /// Returns the first token, or `""` if there are none.
    pub fn first(self) -> &'a str {
        self.iter().next().unwrap_or_default()
    }

    /// Returns true if the text contains `part`, which must be in lowercase. This is much faster
    /// than iterating over the tokens, so use it to rule a name out.
    pub fn mentions(self, part: &str) -> bool {
        self.lower.contains(part)
    }

    /// Returns the contents of `token`, or `None` if it isn't a string literal.
    pub fn literal(self, token: &str) -> Option<String> {
        let is_literal = token.ends_with('\'') || token.starts_with('$') && token.ends_with('$');
        is_literal.then(|| unquote(token, self.escapes))
    }

    /// Iterates over the contents of all string literals.
    pub fn literals(self) -> impl Iterator<Item = String> {
        self.iter().filter_map(move |token| self.literal(token))
    }
}

/// Returns an identifier without its surrounding quotes, or `None` if `token` isn't one. A `"`
/// inside the name is still doubled.
pub fn name(token: &str) -> Option<&str> {
    match token.strip_prefix('"') {
        Some(quoted) => quoted.strip_suffix('"'),
        None => {
            let is_start = |c: char| is_word_char(c) && !c.is_ascii_digit();
            (token.starts_with(is_start) && !token.ends_with('\'')).then_some(token)
        }
    }
}

/// Like [`name`], but also turns each `""` inside the name into `"`.
pub fn exact_name(token: &str) -> Option<String> {
    name(token).map(|name| name.replace("\"\"", "\""))
}
