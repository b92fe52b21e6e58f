//! Evaluates SQL expressions, with SQL's three-valued logic for `null`.
//!
//! An expression has already been checked by [`super::plan`], so its columns and functions are
//! known to exist.

use super::plan::Scope;
use super::sql::{Expr, Op};
use super::value::Value;
use crate::wire::{Report, oid, sqlstate};
use std::cmp::Ordering;

/// The facts about a session that SQL functions such as `current_user` report.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SessionInfo {
    pub user: String,
    /// The database name that the client asked for. We only have one, and accept any name for it.
    pub database: String,
    /// The schema that `accounts` is in.
    pub schema: String,
    /// Whether the transaction changed an account before the current statement.
    pub has_written: bool,
}

/// Everything that an expression can refer to.
#[derive(Clone, Copy)]
pub struct Context<'a> {
    /// The names of the columns in `row`.
    pub scope: &'a Scope,
    pub row: &'a [Value],
    /// In an aggregate query, the rows that `sum` and the like run over. `row` is empty in that
    /// case.
    pub all_rows: Option<&'a [Vec<Value>]>,
    /// The values of `$1`, `$2` and so on.
    pub parameters: &'a [Value],
    pub info: &'a SessionInfo,
}

impl Context<'_> {
    pub fn eval(&self, expr: &Expr) -> Result<Value, Report> {
        match expr {
            Expr::Value(value) => Ok(value.clone()),
            Expr::Parameter(index) => self.parameters.get(*index).cloned().ok_or_else(|| {
                let message = format!("there is no parameter ${}", index + 1);
                Report::error(sqlstate::UNDEFINED_PARAMETER, message)
            }),
            Expr::Column(table, name) => {
                let index = self.scope.column_index(table.as_deref(), name)?;
                self.row.get(index).cloned().ok_or_else(|| {
                    let message = format!(
                        "column \"{name}\" must appear in the GROUP BY clause or be used in an \
                         aggregate function"
                    );
                    Report::error(sqlstate::GROUPING_ERROR, message)
                })
            }
            Expr::CountRows => Ok(Value::Number(self.aggregate_rows()?.len() as i128)),
            Expr::Call(name, arguments) => self.eval_call(name, arguments),
            Expr::Cast(value, oid) => self.eval(value)?.cast(*oid),
            Expr::Not(value) => Ok(match self.eval_condition(value)? {
                Some(is_true) => Value::Bool(!is_true),
                None => Value::Null,
            }),
            Expr::IsNull(value) => Ok(Value::Bool(self.eval(value)? == Value::Null)),
            Expr::In(value, list) => {
                let value = self.eval(value)?;
                let mut result = Value::Bool(false);
                for item in list {
                    match value.compare(&self.eval(item)?)? {
                        Some(Ordering::Equal) => return Ok(Value::Bool(true)),
                        Some(_) => {}
                        None => result = Value::Null,
                    }
                }
                Ok(result)
            }
            Expr::Binary(op @ (Op::And | Op::Or), left, right) => {
                self.eval_and_or(*op, left, right)
            }
            Expr::Binary(op, left, right) => {
                eval_binary(*op, &self.eval(left)?, &self.eval(right)?)
            }
        }
    }

    /// Evaluates a Boolean expression. `None` means `null`.
    pub fn eval_condition(&self, condition: &Expr) -> Result<Option<bool>, Report> {
        match self.eval(condition)?.cast(oid::BOOL)? {
            Value::Bool(is_true) => Ok(Some(is_true)),
            _ => Ok(None),
        }
    }

    /// Evaluates `and` or `or`, and skips the right side if the left one decides the result.
    fn eval_and_or(&self, op: Op, left: &Expr, right: &Expr) -> Result<Value, Report> {
        // One true side decides an `or`, and one false side decides an `and`.
        let decisive = op == Op::Or;
        let left = self.eval_condition(left)?;
        if left == Some(decisive) {
            return Ok(Value::Bool(decisive));
        }

        Ok(match (left, self.eval_condition(right)?) {
            (_, Some(right)) if right == decisive => Value::Bool(decisive),
            (Some(_), Some(_)) => Value::Bool(!decisive),
            _ => Value::Null,
        })
    }

    fn aggregate_rows(&self) -> Result<&[Vec<Value>], Report> {
        self.all_rows.ok_or_else(|| {
            Report::error(
                sqlstate::GROUPING_ERROR,
                "aggregate functions are allowed only in what a SELECT returns",
            )
        })
    }

    /// Evaluates an aggregate's argument for every row, and drops the nulls.
    fn non_null_values(&self, argument: &Expr) -> Result<Vec<Value>, Report> {
        let mut values = Vec::new();
        for row in self.aggregate_rows()? {
            let row_context = Context {
                row,
                all_rows: None,
                ..*self
            };
            values.push(row_context.eval(argument)?);
        }
        values.retain(|value| *value != Value::Null);
        Ok(values)
    }

    fn eval_call(&self, name: &str, arguments: &[Expr]) -> Result<Value, Report> {
        let info = self.info;
        match (name, arguments) {
            ("coalesce", _) => {
                for argument in arguments {
                    match self.eval(argument)? {
                        Value::Null => {}
                        value => return Ok(value),
                    }
                }
                Ok(Value::Null)
            }
            ("count", [argument]) => {
                Ok(Value::Number(self.non_null_values(argument)?.len() as i128))
            }
            ("sum", [argument]) => {
                let mut values = self.non_null_values(argument)?.into_iter();
                let first = values.next().unwrap_or(Value::Null);
                values.try_fold(first, |sum, value| eval_binary(Op::Add, &sum, &value))
            }
            ("min" | "max", [argument]) => {
                let better = if name == "min" {
                    Ordering::Less
                } else {
                    Ordering::Greater
                };
                let mut best = Value::Null;
                for value in self.non_null_values(argument)? {
                    if best == Value::Null || value.compare(&best)? == Some(better) {
                        best = value;
                    }
                }
                Ok(best)
            }
            // There are no passwords, so any user can act as any other.
            ("pg_has_role", _) => Ok(Value::Bool(true)),
            // `tx-server` only checks whether this is null.
            ("pg_current_xact_id_if_assigned", _) if info.has_written => Ok(Value::Number(1)),
            ("pg_current_xact_id_if_assigned", _) => Ok(Value::Null),
            ("version", _) => Ok(Value::Text(super::VERSION.into())),
            ("current_schema", _) => Ok(Value::Text(info.schema.clone())),
            ("current_database" | "current_catalog", _) => Ok(Value::Text(info.database.clone())),
            // The planner only lets `current_user`, `session_user` and `user` get this far.
            _ => Ok(Value::Text(info.user.clone())),
        }
    }
}

fn eval_binary(op: Op, left: &Value, right: &Value) -> Result<Value, Report> {
    if *left == Value::Null || *right == Value::Null {
        return Ok(Value::Null);
    }

    let order = match op {
        Op::Add | Op::Subtract | Op::Multiply => return arithmetic(op, left, right),
        Op::Like => {
            return Ok(Value::Bool(matches_like(
                &left.to_string(),
                &right.to_string(),
            )));
        }
        _ => left.compare(right)?,
    };
    Ok(order.map_or(Value::Null, |order| {
        Value::Bool(match op {
            Op::Equal => order.is_eq(),
            Op::NotEqual => order.is_ne(),
            Op::Less => order.is_lt(),
            Op::LessOrEqual => order.is_le(),
            Op::Greater => order.is_gt(),
            _ => order.is_ge(),
        })
    }))
}

fn arithmetic(op: Op, left: &Value, right: &Value) -> Result<Value, Report> {
    let sides = [left, right].map(|side| side.clone().cast(oid::NUMERIC));
    let [Ok(Value::Number(left)), Ok(Value::Number(right))] = sides else {
        return Err(Report::error(
            sqlstate::UNDEFINED_FUNCTION,
            "arithmetic needs numbers on both sides",
        ));
    };

    let result = match op {
        Op::Add => left.checked_add(right),
        Op::Subtract => left.checked_sub(right),
        _ => left.checked_mul(right),
    };
    result
        .map(Value::Number)
        .ok_or_else(|| Report::error(sqlstate::NUMERIC_VALUE_OUT_OF_RANGE, "value out of range"))
}

/// Returns true if `text` matches a `like` pattern. `%` matches any string, `_` matches any
/// character, and `\` escapes the next character.
fn matches_like(text: &str, pattern: &str) -> bool {
    let mut parts = Vec::new();
    let mut rest = pattern.chars();
    while let Some(c) = rest.next() {
        parts.push(match c {
            '%' => LikePart::AnyString,
            '_' => LikePart::AnyChar,
            '\\' => LikePart::Literal(rest.next().unwrap_or('\\')),
            other => LikePart::Literal(other),
        });
    }

    let text: Vec<char> = text.chars().collect();
    let mut position = 0;
    let mut next_part = 0;
    // The last `%`, and where its match ends. After a mismatch, we give it one more character.
    let mut backtrack = None;
    while position < text.len() {
        match parts.get(next_part) {
            Some(LikePart::AnyString) => {
                backtrack = Some((next_part, position));
                next_part += 1;
            }
            Some(part) if part.accepts(text[position]) => {
                position += 1;
                next_part += 1;
            }
            _ => match &mut backtrack {
                None => return false,
                Some((wildcard, match_end)) => {
                    *match_end += 1;
                    position = *match_end;
                    next_part = *wildcard + 1;
                }
            },
        }
    }

    parts[next_part..]
        .iter()
        .all(|part| matches!(part, LikePart::AnyString))
}

enum LikePart {
    AnyString,
    AnyChar,
    Literal(char),
}

impl LikePart {
    fn accepts(&self, c: char) -> bool {
        match self {
            LikePart::AnyString | LikePart::AnyChar => true,
            LikePart::Literal(literal) => *literal == c,
        }
    }
}
