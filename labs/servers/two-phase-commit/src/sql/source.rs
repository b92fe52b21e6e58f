//! [`Source`]: a query's statements and tokens.
//!
//! A token is a slice of the text: `select`, `(`, `"Name"` or `'text'`. Words are in lower case.
//!
//! A query can have 64 MiB, and a list of all its tokens would take up to 16 times as much. We
//! therefore only keep a statement's first tokens, and find the others again each time somebody
//! goes through them.

use super::{Kind, Lexer, is_in, is_word_char, unquote};
use crate::wire::Report;
use std::iter::{from_fn, once};

/// How many tokens a [`Statement`] keeps. The router goes through a statement several times, so
/// this should be enough for all of a typical one.
const MAX_CACHED_TOKENS: usize = 4096;

/// The text of a query.
#[derive(Debug)]
pub struct Source<'a> {
    sql: &'a str,
    /// `sql` in lower case, for the words.
    lower: String,
    escapes: bool,
}

/// One statement of a query.
#[derive(Clone, Debug)]
pub struct Statement<'a> {
    /// Its text, without the `;` after it.
    pub text: &'a str,
    /// Its first [`MAX_CACHED_TOKENS`] tokens. There's at least one.
    head: Vec<&'a str>,
    /// The tokens after those.
    tail: Tokens<'a>,
}

impl Statement<'_> {
    /// Its first `max_len` tokens, which must be at most 4,096. There's at least one.
    pub fn head(&self, max_len: usize) -> &[&str] {
        &self.head[..max_len.min(self.head.len())]
    }

    /// All its tokens.
    pub fn tokens(&self) -> Tokens<'_> {
        let head = &self.head;
        Tokens { head, ..self.tail }
    }
}

/// The tokens of a text that's known to be well-formed.
#[derive(Clone, Copy, Debug)]
pub struct Tokens<'a> {
    sql: &'a str,
    lower: &'a str,
    escapes: bool,
    /// The tokens before byte `tail_start` of the text.
    head: &'a [&'a str],
    tail_start: usize,
}

impl<'a> Source<'a> {
    /// `escapes` is as in [`tokens`](super::tokens).
    pub fn new(sql: &'a str, escapes: bool) -> Source<'a> {
        let lower = sql.to_ascii_lowercase();
        Source {
            sql,
            lower,
            escapes,
        }
    }

    /// All tokens, including each `;`.
    pub fn tokens(&self) -> Result<Tokens<'_>, Report> {
        self.statements()
            .try_for_each(|statement| statement.map(drop))?;
        Ok(self.tokens_between(0, self.sql.len()))
    }

    /// The statements, without empty ones. An error is the last item.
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

    /// Takes a statement and the `;` after it. Returns `None` if the statement is empty.
    fn next_statement(&self, lexer: &mut Lexer<'_>) -> Result<Option<Statement<'_>>, Report> {
        let start = lexer.position;
        let mut previous = "";
        let mut head = Vec::with_capacity(32);
        let mut tail_start = 0;
        // A `;` between brackets ends nothing, and neither does one in the body of a function: `begin atomic … end`.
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

/// Whether these tokens start with `create function` or `create procedure`.
fn creates_routine(tokens: Tokens<'_>) -> bool {
    let is_routine = |token| is_in(token, "function procedure");
    tokens.first() == "create" && tokens.iter().take(4).any(is_routine)
}

impl<'a> Tokens<'a> {
    /// Goes through the tokens.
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

    /// Each token, between the one before it and the one after it. A missing neighbor is empty.
    pub fn windows(self) -> impl Iterator<Item = [&'a str; 3]> {
        self.iter()
            .chain(once(""))
            .scan([""; 3], |window, token| {
                *window = [window[1], window[2], token];
                Some(*window)
            })
            .skip(1)
    }

    /// The first token, or an empty one if there are none.
    pub fn first(self) -> &'a str {
        self.iter().next().unwrap_or_default()
    }

    /// Whether the text contains `part`, which is in lower case. This is much faster than going
    /// through the tokens, so use it to rule a name out.
    pub fn mentions(self, part: &str) -> bool {
        self.lower.contains(part)
    }

    /// What one of the tokens stands for, or `None` if it isn't a literal.
    pub fn literal(self, token: &str) -> Option<String> {
        let is_literal = token.ends_with('\'') || token.starts_with('$') && token.ends_with('$');
        is_literal.then(|| unquote(token, self.escapes))
    }

    /// What all the literals stand for.
    pub fn literals(self) -> impl Iterator<Item = String> {
        self.iter().filter_map(move |token| self.literal(token))
    }
}

/// The name that a token stands for, or `None` if it isn't a name. A `"` inside the name is still
/// doubled.
pub fn name(token: &str) -> Option<&str> {
    match token.strip_prefix('"') {
        Some(quoted) => quoted.strip_suffix('"'),
        None => {
            let is_start = |c: char| is_word_char(c) && !c.is_ascii_digit();
            (token.starts_with(is_start) && !token.ends_with('\'')).then_some(token)
        }
    }
}

/// Like [`name`], but a `"` inside the name appears once.
pub fn exact_name(token: &str) -> Option<String> {
    name(token).map(|name| name.replace("\"\"", "\""))
}
