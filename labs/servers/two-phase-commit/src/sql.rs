//! The tokenizer of both servers: words, literals and symbols, and where a statement ends, by PostgreSQL's rules. Provided.
//!
//! `bank-server` parses the list that [`tokens`] returns. `tx-server` only looks through a statement, which it does with
//! a [`Source`] (`sql/source.rs`).

mod source;

pub use source::{Source, Statement, Tokens, exact_name, name};

use crate::wire::Report;

/// A piece of a statement.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Token {
    /// A keyword or a name, in lower case.
    Word(String),
    /// A name in double quotes.
    Quoted(String),
    /// A literal in single quotes or between dollar signs.
    Text(String),
    /// A number, as it was written.
    Number(String),
    /// `$1` is 0.
    Parameter(usize),
    /// A bracket, a separator, or an operator that `bank-server` has.
    Symbol(&'static str),
    /// One character of any other operator.
    Operator(char),
    /// The end of the text.
    End,
}

/// A [`Token`] without the text that would have to be allocated.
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

/// A token, and the bytes where it stands.
pub struct Spot {
    /// The token.
    pub token: Token,
    /// Its first byte.
    pub from: usize,
    /// The byte behind it.
    pub to: usize,
}

/// The [`Token::Symbol`] at the start of a text.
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

/// The first word of each of PostgreSQL's statements.
pub const COMMANDS: &str = "abort alter analyse analyze begin call checkpoint close cluster \
                            comment commit copy create deallocate declare delete discard do drop \
                            end execute explain fetch grant import insert listen load lock merge \
                            move notify prepare reassign refresh reindex release reset revoke \
                            rollback savepoint security select set show start table truncate \
                            unlisten update vacuum values with";

/// Whether `word` is in a list of words with spaces between them.
pub fn is_in(word: &str, list: &str) -> bool {
    list.as_bytes()
        .split(|byte| *byte == b' ')
        .any(|entry| entry == word.as_bytes())
}

/// All tokens of a text. The last one is [`Token::End`]. With `escapes`, a backslash is an escape in every literal, as if
/// `standard_conforming_strings` is off.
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

/// A syntax error at this byte of the text.
pub fn error_at(sql: &str, at: usize, message: impl Into<String>) -> Report {
    let before = sql.get(..at).unwrap_or(sql);
    let position = before.chars().count() + 1;
    Report::error("42601", message).with(b'P', position.to_string())
}

/// What a well-formed literal or quoted name stands for.
fn unquote(source: &str, escapes: bool) -> String {
    if let Some(tag_len) = source.strip_prefix('$').and_then(|rest| rest.find('$')) {
        return source[tag_len + 2..source.len() - tag_len - 2].into();
    }

    let prefix_len = usize::from(source.starts_with(['e', 'E']));
    let escapes = (escapes || prefix_len == 1) && !source.starts_with('"');
    let mut lexer = Lexer {
        sql: source,
        position: prefix_len,
    };
    let mut value = String::new();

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
                // A quote is written twice.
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

#[derive(Clone, Debug)]
struct Lexer<'a> {
    sql: &'a str,
    position: usize,
}

impl<'a> Lexer<'a> {
    fn rest(&self) -> &'a str {
        &self.sql[self.position..]
    }

    /// Takes the characters for which this is true. It has to say the same about all characters outside of ASCII.
    fn take_while(&mut self, is_part: impl Fn(char) -> bool) -> &'a str {
        let rest = self.rest();
        let end = rest
            .bytes()
            .position(|byte| !is_part(byte.into()))
            .unwrap_or(rest.len());
        self.position += end;
        &rest[..end]
    }

    /// Skips spaces and comments. Comments can be nested.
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
                [byte, ..] if depth > 0 || byte.is_ascii_whitespace() || *byte == 0x0b => {
                    self.position += 1;
                }
                [b'-', b'-', ..] => _ = self.take_while(|c| c != '\n' && c != '\r'),
                _ => return Ok(()),
            }
        }
    }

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

    /// `$1`, or a literal between dollar signs: `$$…$$`, `$name$…$name$`.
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

    /// A literal in single quotes. One on the next line continues it.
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

    /// What stands between the quote that comes next and its partner. A quote in it is written twice, and with `escapes`
    /// as `\'` too.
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
            index += 1 + usize::from(is_quote || escapes && *byte == b'\\');
        }
        Err(self.error("unterminated quoted string"))
    }

    fn error(&self, message: &str) -> Report {
        error_at(self.sql, self.position, message)
    }
}
