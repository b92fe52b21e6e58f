//! A recursive descent parser for filter expressions.
//!
//! ```text
//! or        = and {"or" and}
//! and       = unary {"and" unary}
//! unary     = "not" unary | "(" or ")" | condition
//! condition = field ("==" | "!=" | ["not"] "contains") value
//!           | value ["not"] "in" field
//!           | field "is" ["not"] "empty"
//! ```

use super::{Condition, Expression, Test};

/// The maximum length of an expression. A longer one could build a tree that's too deep for the
/// stack.
const MAX_BYTES: usize = 4096;
/// How deeply parentheses and `not` may be nested.
const MAX_DEPTH: usize = 64;

#[derive(Clone, PartialEq, Debug)]
enum Token {
    Open,
    Close,
    Equals,
    NotEquals,
    /// A keyword, a bare value, or a field such as `Service.Meta["a b"]`.
    Name(Vec<String>),
    /// A number or a quoted string.
    Literal(String),
}

pub fn parse(text: &str) -> Result<Expression, String> {
    if text.len() > MAX_BYTES {
        return Err(format!("it is longer than {MAX_BYTES} bytes"));
    }

    let mut tokens = tokenize(text)?;
    tokens.reverse();
    let mut parser = Parser { tokens, depth: 0 };
    let expression = parser.parse_or()?;
    match parser.tokens.last() {
        None => Ok(expression),
        Some(token) => Err(format!("{} is not expected", describe(token))),
    }
}

fn describe(token: &Token) -> String {
    match token {
        Token::Open => "(".into(),
        Token::Close => ")".into(),
        Token::Equals => "==".into(),
        Token::NotEquals => "!=".into(),
        Token::Name(parts) => parts.join("."),
        Token::Literal(text) => format!("{text:?}"),
    }
}

struct Parser {
    /// The remaining tokens in reverse order, so that `pop` returns the next one.
    tokens: Vec<Token>,
    depth: usize,
}

impl Parser {
    fn next(&mut self) -> Result<Token, String> {
        self.tokens.pop().ok_or_else(|| "it ends too early".into())
    }

    /// Consumes the next token and returns true if it's `word`.
    fn eat_keyword(&mut self, word: &str) -> bool {
        let next = self.tokens.last();
        let found = matches!(next, Some(Token::Name(parts)) if *parts == [word]);
        if found {
            self.tokens.pop();
        }
        found
    }

    fn parse_or(&mut self) -> Result<Expression, String> {
        let mut left = self.parse_and()?;
        while self.eat_keyword("or") {
            left = Expression::Or(left.into(), self.parse_and()?.into());
        }
        Ok(left)
    }

    fn parse_and(&mut self) -> Result<Expression, String> {
        let mut left = self.parse_unary()?;
        while self.eat_keyword("and") {
            left = Expression::And(left.into(), self.parse_unary()?.into());
        }
        Ok(left)
    }

    fn parse_unary(&mut self) -> Result<Expression, String> {
        self.depth += 1;
        if self.depth > MAX_DEPTH {
            return Err("it is too deep".into());
        }

        let expression = if self.eat_keyword("not") {
            Expression::Not(self.parse_unary()?.into())
        } else if self.tokens.last() == Some(&Token::Open) {
            self.tokens.pop();
            let inner = self.parse_or()?;
            match self.next()? {
                Token::Close => inner,
                other => return Err(format!("{} stands where ) should", describe(&other))),
            }
        } else {
            Expression::Condition(self.parse_condition()?)
        };
        self.depth -= 1;
        Ok(expression)
    }

    fn parse_condition(&mut self) -> Result<Condition, String> {
        let first = self.next()?;
        if self.eat_keyword("is") {
            let negated = self.eat_keyword("not");
            return if self.eat_keyword("empty") {
                condition(first, Test::IsEmpty, negated)
            } else {
                Err("after `is` comes `empty` or `not empty`".into())
            };
        }

        if matches!(self.tokens.last(), Some(Token::Equals | Token::NotEquals)) {
            let negated = self.next()? == Token::NotEquals;
            let value = operand(self.next()?)?;
            return condition(first, Test::Equals(value), negated);
        }

        let negated = self.eat_keyword("not");
        if self.eat_keyword("in") {
            let value = operand(first)?;
            return condition(self.next()?, Test::Contains(value), negated);
        }
        if self.eat_keyword("contains") {
            let value = operand(self.next()?)?;
            return condition(first, Test::Contains(value), negated);
        }

        Err(match self.tokens.last() {
            Some(token) => format!(
                "{} is none of the tests that are served here: ==, !=, in, contains, is empty, \
                 and with `not`",
                describe(token)
            ),
            None => "it ends too early".into(),
        })
    }
}

fn condition(token: Token, test: Test, negated: bool) -> Result<Condition, String> {
    match token {
        Token::Name(selector) => Ok(Condition {
            selector,
            test,
            negated,
        }),
        other => Err(format!("{} is no field", describe(&other))),
    }
}

/// Returns the text of a value, which doesn't have to be quoted.
fn operand(token: Token) -> Result<String, String> {
    match token {
        Token::Name(parts) => Ok(parts.join(".")),
        Token::Literal(text) => Ok(text),
        other => Err(format!("{} is no value", describe(&other))),
    }
}

fn tokenize(text: &str) -> Result<Vec<Token>, String> {
    let mut tokens = Vec::new();
    let mut rest = text.trim_start();
    while let Some(first) = rest.chars().next() {
        let (token, after) = match first {
            '(' => (Token::Open, &rest[1..]),
            ')' => (Token::Close, &rest[1..]),
            '"' | '`' => {
                let (text, after) = split_quoted(rest)?;
                (Token::Literal(text), after)
            }
            '-' | '0'..='9' => {
                let is_end = |c: char| c != '-' && c != '.' && !c.is_ascii_digit();
                let (number, after) = rest.split_at(rest.find(is_end).unwrap_or(rest.len()));
                (Token::Literal(number.into()), after)
            }
            'a'..='z' | 'A'..='Z' => {
                let (name, after) = split_name(rest)?;
                (Token::Name(name), after)
            }
            _ if rest.starts_with("==") => (Token::Equals, &rest[2..]),
            _ if rest.starts_with("!=") => (Token::NotEquals, &rest[2..]),
            other => return Err(format!("{other:?} is not expected")),
        };
        tokens.push(token);
        rest = after.trim_start();
    }
    Ok(tokens)
}

/// Splits off a name like `Service.Meta["a b"]`, and returns its parts and the remaining text.
fn split_name(text: &str) -> Result<(Vec<String>, &str), String> {
    let word_len = |text: &str| {
        let is_end = |c: char| c != '_' && !c.is_ascii_alphanumeric();
        text.find(is_end).unwrap_or(text.len())
    };

    let (first, mut rest) = text.split_at(word_len(text));
    let mut parts = vec![first.to_string()];
    loop {
        if let Some(after) = rest.strip_prefix('.') {
            let (part, after) = after.split_at(word_len(after));
            parts.push(part.into());
            rest = after;
        } else if let Some(after) = rest.strip_prefix('[') {
            let (part, after) = split_quoted(after.trim_start())?;
            let after = after.trim_start().strip_prefix(']');
            parts.push(part);
            rest = after.ok_or("a [ without its ]")?;
        } else {
            return Ok((parts, rest));
        }
    }
}

/// Splits off a string, and returns its contents and the remaining text. Double quotes allow JSON's
/// escapes except for `\"`, and backticks allow none.
fn split_quoted(text: &str) -> Result<(String, &str), String> {
    let quote = text
        .chars()
        .next()
        .filter(|c| *c == '"' || *c == '`')
        .ok_or("a name in [ ] needs quotes")?;
    let end = text[1..].find(quote).ok_or("a quote without its end")? + 1;
    let inside = &text[1..end];
    let after = &text[end + 1..];

    let text = match quote {
        '`' => Ok(inside.to_string()),
        _ => serde_json::from_str(&text[..=end]),
    };
    let text = text.map_err(|_| format!("{inside:?} has an escape that is none"))?;
    Ok((text, after))
}
