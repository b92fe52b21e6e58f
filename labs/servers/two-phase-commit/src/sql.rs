//! A SQL tokenizer that follows PostgreSQL's rules for words, literals, symbols and comments.
//!
//! It has two interfaces. `bank-server` parses every statement, and uses the list from [`tokens`].
//! `tx-server` only scans statements to route them, and uses a [`Source`], which doesn't allocate
//! for each token.

mod source;

pub use source::{Source, Statement, Tokens, exact_name, name};

use crate::wire::{Report, sqlstate};

/// PostgreSQL's error field for a position in the query.
pub(crate) const POSITION_FIELD: u8 = b'P';
/// We skip this as whitespace, although `is_ascii_whitespace` doesn't include it.
const VERTICAL_TAB: u8 = 0x0b;

/// A SQL token, with any quotes and escapes removed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Token {
    /// A keyword or an unquoted name, in lowercase.
    Word(String),
    /// A name in double quotes.
    Quoted(String),
    /// A string literal, in single quotes or dollar quotes.
    Text(String),
    /// A number, as it was written.
    Number(String),
    /// A parameter's index, counting from 0 for `$1`.
    Parameter(usize),
    /// A parenthesis, a separator, or an operator that `bank-server` supports.
    Symbol(&'static str),
    /// One character of any other operator.
    Operator(char),
    /// The end of the text.
    End,
}

/// A [`Token`] without its text, so that it doesn't allocate.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Word,
    Quoted,
    Text,
    Number,
    Parameter(usize),
    Symbol(&'static str),
    Operator(char),
    End,
}

/// A token and its location in the query.
pub struct Spot {
    /// The token.
    pub token: Token,
    /// The byte offset where it starts.
    pub from: usize,
    /// The byte offset right after it.
    pub to: usize,
}

/// Returns the [`Token::Symbol`] that `text` starts with, if any.
fn leading_symbol(text: &str) -> Option<&'static str> {
    Some(match text.as_bytes() {
        [b':', b':', ..] => "::",
        [b'<', b'=', ..] => "<=",
        [b'>', b'=', ..] => ">=",
        [b'<', b'>', ..] => "<>",
        [b'!', b'=', ..] => "!=",
        [b'(', ..] => "(",
        [b')', ..] => ")",
        [b',', ..] => ",",
        [b';', ..] => ";",
        [b'.', ..] => ".",
        [b'*', ..] => "*",
        [b'+', ..] => "+",
        [b'-', ..] => "-",
        [b'=', ..] => "=",
        [b'<', ..] => "<",
        [b'>', ..] => ">",
        _ => return None,
    })
}

/// The words that a PostgreSQL statement can start with, as a list for [`is_in`].
pub const COMMANDS: &str = "abort alter analyse analyze begin call checkpoint close cluster \
                            comment commit copy create deallocate declare delete discard do drop \
                            end execute explain fetch grant import insert listen load lock merge \
                            move notify prepare reassign refresh reindex release reset revoke \
                            rollback savepoint security select set show start table truncate \
                            unlisten update vacuum values with";

/// Returns true if `word` is in a space-separated list.
pub fn is_in(word: &str, list: &str) -> bool {
    list.as_bytes()
        .split(|byte| *byte == b' ')
        .any(|entry| entry == word.as_bytes())
}

/// Splits `sql` into tokens, ending with [`Token::End`].
///
/// If `escapes` is set, backslash escapes work in ordinary literals and not only in `E'…'`, as they
/// do when `standard_conforming_strings` is off.
pub fn tokens(sql: &str, escapes: bool) -> Result<Vec<Spot>, Report> {
    let mut lexer = Lexer { sql, position: 0 };
    let mut spots = Vec::new();
    loop {
        lexer.skip_space()?;
        let from = lexer.position;
        let kind = lexer.skip_token(escapes)?;
        let to = lexer.position;
        let source = &sql[from..to];
        let token = match kind {
            Kind::Word => Token::Word(source.to_ascii_lowercase()),
            Kind::Quoted => Token::Quoted(unquote(source, escapes)),
            Kind::Text => Token::Text(unquote(source, escapes)),
            Kind::Number => Token::Number(source.into()),
            Kind::Parameter(index) => Token::Parameter(index),
            Kind::Symbol(symbol) => Token::Symbol(symbol),
            Kind::Operator(operator) => Token::Operator(operator),
            Kind::End => Token::End,
        };

        let is_last = token == Token::End;
        spots.push(Spot { token, from, to });
        if is_last {
            return Ok(spots);
        }
    }
}

/// Returns a syntax error that points at byte `at` of `sql`.
pub fn error_at(sql: &str, at: usize, message: impl Into<String>) -> Report {
    let before = sql.get(..at).unwrap_or(sql);
    // PostgreSQL counts characters, starting from 1.
    let position = before.chars().count() + 1;
    Report::error(sqlstate::SYNTAX_ERROR, message).with(POSITION_FIELD, position.to_string())
}

/// Returns the contents of a well-formed string literal or quoted name. The only escapes that we
/// translate are `\n`, `\r` and `\t`. The others just lose their backslash.
fn unquote(source: &str, escapes: bool) -> String {
    if let Some(tag_len) = source.strip_prefix('$').and_then(|rest| rest.find('$')) {
        let delimiter_len = tag_len + "$$".len();
        return source[delimiter_len..source.len() - delimiter_len].into();
    }

    let prefix_len = usize::from(source.starts_with(['e', 'E']));
    let escapes = (escapes || prefix_len == 1) && !source.starts_with('"');
    let mut lexer = Lexer {
        sql: source,
        position: prefix_len,
    };
    let mut value = String::new();

    // A literal may continue in more quoted parts on later lines.
    while let Ok(body) = lexer.take_quoted(escapes) {
        let mut chars = body.chars();
        while let Some(c) = chars.next() {
            value.extend(match c {
                '\\' if escapes => chars.next().map(|next| match next {
                    'n' => '\n',
                    'r' => '\r',
                    't' => '\t',
                    other => other,
                }),
                // A doubled quote stands for a single one.
                _ if source.ends_with(c) => chars.next(),
                _ => Some(c),
            });
        }
        if lexer.skip_space().is_err() || lexer.rest().is_empty() {
            break;
        }
    }
    value
}

fn is_word_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_' || !c.is_ascii()
}

/// A cursor in a query. It finds where tokens end, but doesn't decode them.
#[derive(Clone, Debug)]
struct Lexer<'a> {
    sql: &'a str,
    position: usize,
}

impl<'a> Lexer<'a> {
    fn rest(&self) -> &'a str {
        &self.sql[self.position..]
    }

    /// Consumes characters as long as `is_part` accepts them. This works on bytes, so `is_part`
    /// must treat all non-ASCII characters alike.
    fn take_while(&mut self, is_part: impl Fn(char) -> bool) -> &'a str {
        let rest = self.rest();
        let end = rest
            .bytes()
            .position(|byte| !is_part(byte.into()))
            .unwrap_or(rest.len());
        self.position += end;
        &rest[..end]
    }

    /// Skips whitespace and comments. Block comments can be nested.
    fn skip_space(&mut self) -> Result<(), Report> {
        let mut depth = 0;
        loop {
            match &self.sql.as_bytes()[self.position..] {
                [b'/', b'*', ..] => {
                    depth += 1;
                    self.position += 2;
                }
                [b'*', b'/', ..] if depth > 0 => {
                    depth -= 1;
                    self.position += 2;
                }
                [] if depth > 0 => return Err(self.error("unterminated /* comment")),
                [byte, ..] if depth > 0 || byte.is_ascii_whitespace() || *byte == VERTICAL_TAB => {
                    self.position += 1;
                }
                [b'-', b'-', ..] => _ = self.take_while(|c| c != '\n' && c != '\r'),
                _ => return Ok(()),
            }
        }
    }

    /// Moves past the token at the cursor, and returns its kind. Call `skip_space` first.
    fn skip_token(&mut self, escapes: bool) -> Result<Kind, Report> {
        let rest = self.rest();
        let Some(first) = rest.chars().next() else {
            return Ok(Kind::End);
        };
        Ok(match first {
            '\'' => self.skip_literal(escapes)?,
            '"' => self.take_quoted(false).map(|_| Kind::Quoted)?,
            'e' | 'E' if rest[1..].starts_with('\'') => {
                self.position += 1;
                self.skip_literal(true)?
            }
            '0'..='9' => {
                self.take_while(|c| is_word_char(c) || c == '.');
                Kind::Number
            }
            '$' => self.skip_dollar()?,
            _ if is_word_char(first) => {
                self.take_while(|c| is_word_char(c) || c == '$');
                Kind::Word
            }
            _ => {
                let symbol = leading_symbol(rest);
                self.position += symbol.map_or(1, str::len);
                symbol.map_or(Kind::Operator(first), Kind::Symbol)
            }
        })
    }

    /// Skips a parameter such as `$1`, or a literal such as `$$…$$` or `$tag$…$tag$`.
    fn skip_dollar(&mut self) -> Result<Kind, Report> {
        let start = self.position;
        self.position += 1;
        if let Ok(number @ 1..) = self.take_while(|c| c.is_ascii_digit()).parse::<u16>() {
            return Ok(Kind::Parameter(usize::from(number) - 1));
        }

        self.take_while(is_word_char);
        let body = self
            .rest()
            .strip_prefix('$')
            .ok_or_else(|| self.error("there is no such parameter"))?;
        let delimiter = &self.sql[start..=self.position];
        let end = body
            .find(delimiter)
            .ok_or_else(|| self.error("unterminated dollar-quoted string"))?;
        self.position += 1 + end + delimiter.len();
        Ok(Kind::Text)
    }

    /// Skips a single-quoted literal, including any continuations on later lines.
    fn skip_literal(&mut self, escapes: bool) -> Result<Kind, Report> {
        loop {
            self.take_quoted(escapes)?;
            let end = self.position;
            self.skip_space()?;
            if !self.rest().starts_with('\'')
                || !self.sql[end..self.position].contains(['\n', '\r'])
            {
                self.position = end;
                return Ok(Kind::Text);
            }
        }
    }

    /// Consumes a quoted string, and returns the raw text between the quotes. A doubled quote
    /// doesn't end it, and with `escapes`, neither does `\'`.
    fn take_quoted(&mut self, escapes: bool) -> Result<&'a str, Report> {
        let rest = self.rest();
        let bytes = rest.as_bytes();
        let mut index = 1;
        while let Some(byte) = bytes.get(index) {
            let is_quote = *byte == bytes[0];
            if is_quote && bytes.get(index + 1) != Some(byte) {
                self.position += index + 1;
                return Ok(&rest[1..index]);
            }
            let escapes_next = is_quote || (escapes && *byte == b'\\');
            index += if escapes_next { 2 } else { 1 };
        }
        Err(self.error("unterminated quoted string"))
    }

    fn error(&self, message: &str) -> Report {
        error_at(self.sql, self.position, message)
    }
}
