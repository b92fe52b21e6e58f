//! Parses expressions by recursive descent, with one method for each level of precedence.
//!
//! From the loosest to the tightest, the levels are `or`, `and`, `not`, comparisons, `+` and `-`,
//! `*`, unary minus, and `::`.

use super::parser::Parser;
use super::{Expr, Op};
use crate::bank::value::Value;
use crate::sql::Token;
use crate::wire::{Report, oid, sqlstate};

/// Functions that are written without parentheses.
const BARE_FUNCTIONS: [&str; 5] = [
    "current_user",
    "session_user",
    "user",
    "current_catalog",
    "current_schema",
];

/// Every name of the types that we can cast to.
const TYPES: [(&str, u32); 16] = [
    ("bigint", oid::INT8),
    ("int8", oid::INT8),
    ("integer", oid::INT4),
    ("int", oid::INT4),
    ("int4", oid::INT4),
    ("smallint", oid::INT2),
    ("int2", oid::INT2),
    ("numeric", oid::NUMERIC),
    ("decimal", oid::NUMERIC),
    ("text", oid::TEXT),
    ("varchar", oid::VARCHAR),
    ("character varying", oid::VARCHAR),
    ("name", oid::NAME),
    ("xid", oid::XID),
    ("boolean", oid::BOOL),
    ("bool", oid::BOOL),
];

impl Parser<'_> {
    /// Parses a top-level expression. Nested ones start at `or`, so that they count toward the same
    /// complexity limit.
    pub fn expression(&mut self) -> Result<Expr, Report> {
        self.complexity = 0;
        self.or()
    }

    fn binary(&mut self, op: Op, left: Expr, right: Expr) -> Result<Expr, Report> {
        self.count_operator()?;
        Ok(Expr::Binary(op, Box::new(left), Box::new(right)))
    }

    fn or(&mut self) -> Result<Expr, Report> {
        let mut left = self.and()?;
        while self.eat_words("or") {
            let right = self.and()?;
            left = self.binary(Op::Or, left, right)?;
        }
        Ok(left)
    }

    fn and(&mut self) -> Result<Expr, Report> {
        let mut left = self.not()?;
        while self.eat_words("and") {
            let right = self.not()?;
            left = self.binary(Op::And, left, right)?;
        }
        Ok(left)
    }

    fn not(&mut self) -> Result<Expr, Report> {
        if self.eat_words("not") {
            self.count_nesting()?;
            return Ok(Expr::Not(Box::new(self.not()?)));
        }
        self.comparison()
    }

    fn comparison(&mut self) -> Result<Expr, Report> {
        let initial_complexity = self.complexity;
        let left = self.sum()?;
        let op = match self.peek() {
            Token::Symbol("=") => Op::Equal,
            Token::Symbol("<>" | "!=") => Op::NotEqual,
            Token::Symbol("<") => Op::Less,
            Token::Symbol("<=") => Op::LessOrEqual,
            Token::Symbol(">") => Op::Greater,
            Token::Symbol(">=") => Op::GreaterOrEqual,
            _ => return self.predicate(left, self.complexity - initial_complexity),
        };
        self.advance();
        let right = self.sum()?;
        self.binary(op, left, right)
    }

    /// Parses an optional `is null`, `in`, `between` or `like` after `left`, or its negation.
    fn predicate(&mut self, left: Expr, left_complexity: u32) -> Result<Expr, Report> {
        if self.eat_words("is") {
            let is_negated = self.eat_words("not");
            self.expect_words("null")?;
            return Ok(negate_if(is_negated, Expr::IsNull(Box::new(left))));
        }

        let is_negated = self.eat_words("not");
        if self.eat_words("in") {
            self.expect_symbol("(")?;
            let list = self.list(Self::sum)?;
            self.expect_symbol(")")?;
            Ok(negate_if(is_negated, Expr::In(Box::new(left), list)))
        } else if self.eat_words("between") {
            // This expands to two comparisons, so `left` counts twice.
            self.complexity += left_complexity;
            let lower = self.sum()?;
            let lower = self.binary(Op::GreaterOrEqual, left.clone(), lower)?;
            self.expect_words("and")?;
            let upper = self.sum()?;
            let upper = self.binary(Op::LessOrEqual, left, upper)?;
            Ok(negate_if(is_negated, self.binary(Op::And, lower, upper)?))
        } else if self.eat_words("like") {
            let pattern = self.sum()?;
            Ok(negate_if(is_negated, self.binary(Op::Like, left, pattern)?))
        } else if is_negated {
            Err(self.syntax_error())
        } else {
            Ok(left)
        }
    }

    fn sum(&mut self) -> Result<Expr, Report> {
        let mut left = self.product()?;
        loop {
            let op = match self.peek() {
                Token::Symbol("+") => Op::Add,
                Token::Symbol("-") => Op::Subtract,
                _ => return Ok(left),
            };
            self.advance();
            let right = self.product()?;
            left = self.binary(op, left, right)?;
        }
    }

    fn product(&mut self) -> Result<Expr, Report> {
        let mut left = self.signed()?;
        while self.eat_symbol("*") {
            let right = self.signed()?;
            left = self.binary(Op::Multiply, left, right)?;
        }
        Ok(left)
    }

    fn signed(&mut self) -> Result<Expr, Report> {
        if !self.eat_symbol("-") {
            return self.cast();
        }
        self.count_nesting()?;
        Ok(match self.signed()? {
            Expr::Value(Value::Number(number)) => Expr::Value(Value::Number(-number)),
            other => self.binary(Op::Subtract, Expr::Value(Value::Number(0)), other)?,
        })
    }

    fn cast(&mut self) -> Result<Expr, Report> {
        let mut value = self.primary()?;
        while self.eat_symbol("::") {
            self.count_operator()?;
            value = Expr::Cast(Box::new(value), self.type_name()?);
        }
        Ok(value)
    }

    fn type_name(&mut self) -> Result<u32, Report> {
        if let Some((_, oid)) = TYPES.iter().find(|(name, _)| self.eat_words(name)) {
            return Ok(*oid);
        }
        let name = self.name()?;
        Err(self.unsupported(&format!("type {name}")))
    }

    /// Parses a literal, a parameter, a column, a function call or a parenthesized expression.
    fn primary(&mut self) -> Result<Expr, Report> {
        match self.peek().clone() {
            Token::Word(word) => self.word(word),
            Token::Quoted(name) => {
                self.advance();
                self.column(name)
            }
            Token::Number(digits) => {
                self.advance();
                let number = digits.parse::<i128>().map_err(|_| {
                    Report::error(sqlstate::NUMERIC_VALUE_OUT_OF_RANGE, "value out of range")
                })?;
                Ok(Expr::Value(Value::Number(number)))
            }
            Token::Text(text) => {
                self.advance();
                Ok(Expr::Value(Value::Text(text)))
            }
            Token::Parameter(number) => {
                self.advance();
                Ok(Expr::Parameter(number))
            }
            Token::Symbol("(") => {
                self.advance();
                self.count_nesting()?;
                let inner = self.or()?;
                self.expect_symbol(")")?;
                Ok(inner)
            }
            _ => Err(self.syntax_error()),
        }
    }

    /// Parses a primary expression whose first token, not yet consumed, is the word `name`.
    fn word(&mut self, name: String) -> Result<Expr, Report> {
        if matches!(name.as_str(), "from" | "where" | "select" | "order" | "for") {
            return Err(self.syntax_error());
        }
        self.advance();
        match name.as_str() {
            "null" => Ok(Expr::Value(Value::Null)),
            "true" => Ok(Expr::Value(Value::Bool(true))),
            "false" => Ok(Expr::Value(Value::Bool(false))),
            "cast" => self.cast_call(),
            "case" | "exists" | "array" | "interval" => Err(self.unsupported(&name.to_uppercase())),
            _ if self.eat_symbol("(") => self.call(name),
            bare if BARE_FUNCTIONS.contains(&bare) => Ok(Expr::Call(name, Vec::new())),
            _ => self.column(name),
        }
    }

    /// Parses the rest of `cast(value as type)`, after `cast`.
    fn cast_call(&mut self) -> Result<Expr, Report> {
        self.expect_symbol("(")?;
        self.count_nesting()?;
        let value = self.or()?;
        self.expect_words("as")?;
        let oid = self.type_name()?;
        self.expect_symbol(")")?;
        Ok(Expr::Cast(Box::new(value), oid))
    }

    /// Parses a function's arguments, after the opening parenthesis.
    fn call(&mut self, name: String) -> Result<Expr, Report> {
        self.count_nesting()?;
        if self.eat_symbol(")") {
            return Ok(Expr::Call(name, Vec::new()));
        }
        if name == "count" && self.eat_symbol("*") {
            self.expect_symbol(")")?;
            return Ok(Expr::CountRows);
        }
        let arguments = self.list(Self::or)?;
        self.expect_symbol(")")?;
        Ok(Expr::Call(name, arguments))
    }

    /// Parses the rest of `column`, `table.column` or `schema.table.column`. The schema is ignored.
    fn column(&mut self, first: String) -> Result<Expr, Report> {
        let mut table = None;
        let mut name = first;
        while self.eat_symbol(".") {
            table = Some(std::mem::replace(&mut name, self.name()?));
        }
        Ok(Expr::Column(table, name))
    }
}

fn negate_if(is_negated: bool, expr: Expr) -> Expr {
    if is_negated {
        Expr::Not(Box::new(expr))
    } else {
        expr
    }
}
