//! [`Filter`]: the parameter `filter`, an expression over the fields of an answer. Pure.
//!
//! Example: `Service.Port == 80 and not "blue" in Service.Tags`. For a list of objects, one
//! matching object is enough: `Checks.Status != passing` is true if any check is not passing. The
//! language is that of Consul's `go-bexpr`, without `matches`.

mod parse;
mod shapes;

use super::refused::Refused;
use serde_json::Value;
use shapes::{Shape, element_shape};

/// An expression about one object.
#[derive(Clone, PartialEq, Debug)]
enum Expression {
    And(Box<Expression>, Box<Expression>),
    Or(Box<Expression>, Box<Expression>),
    Not(Box<Expression>),
    Condition(Condition),
}

/// A test of one field.
#[derive(Clone, PartialEq, Debug)]
struct Condition {
    /// The field: `Service`, `Meta`, `version`.
    selector: Vec<String>,
    test: Test,
    /// Whether the test must fail.
    negated: bool,
}

#[derive(Clone, PartialEq, Debug)]
enum Test {
    Equals(String),
    /// A list contains it, a map has this key, or a text has this part.
    Contains(String),
    IsEmpty,
}

/// An expression, for the answers of one path.
#[derive(Clone, Debug)]
pub struct Filter {
    expression: Expression,
    shape: &'static Shape,
}

impl Filter {
    /// The filter in the parameters of a request, if there is one. `path` is the part after `/v1/`.
    pub fn of(path: &str, text: Option<&str>) -> Result<Option<Filter>, Refused> {
        let Some(text) = text.filter(|text| !text.is_empty()) else {
            return Ok(None);
        };
        let shape = element_shape(path)
            .ok_or_else(|| Refused::bad(format!("the parameter filter is not served at {path}")))?;

        let invalid = |err: String| Refused::bad(format!("the filter {text:?}: {err}"));
        let expression = parse::parse(text).map_err(invalid)?;
        validate(&expression, shape).map_err(invalid)?;
        Ok(Some(Filter { expression, shape }))
    }

    /// Whether the expression is true for this element of a response.
    pub fn keeps(&self, element: &Value) -> bool {
        evaluate(&self.expression, element, self.shape)
    }
}

/// Whether each field exists and supports its test.
fn validate(expression: &Expression, shape: &Shape) -> Result<(), String> {
    match expression {
        Expression::And(left, right) | Expression::Or(left, right) => {
            validate(left, shape)?;
            validate(right, shape)
        }
        Expression::Not(inner) => validate(inner, shape),
        Expression::Condition(condition) => {
            let name = condition.selector.join(".");
            let leaf = shape
                .select(&condition.selector)
                .ok_or_else(|| format!("there is no field {name}"))?;
            let is_supported = match (&condition.test, leaf) {
                (Test::Equals(value), Shape::Number) => value.parse::<i64>().is_ok(),
                (Test::Equals(value), Shape::Bool) => value.parse::<bool>().is_ok(),
                (Test::Equals(_) | Test::Contains(_), Shape::String) => true,
                (Test::Contains(_), Shape::Strings | Shape::Map(_)) => true,
                (Test::IsEmpty, Shape::Strings | Shape::Map(_) | Shape::List(_)) => true,
                _ => false,
            };
            if is_supported {
                Ok(())
            } else {
                Err(format!("{name} cannot be tested so"))
            }
        }
    }
}

/// A field that is missing in an answer is treated as empty.
fn evaluate(expression: &Expression, value: &Value, shape: &Shape) -> bool {
    match expression {
        Expression::And(left, right) => {
            evaluate(left, value, shape) && evaluate(right, value, shape)
        }
        Expression::Or(left, right) => {
            evaluate(left, value, shape) || evaluate(right, value, shape)
        }
        Expression::Not(inner) => !evaluate(inner, value, shape),
        Expression::Condition(condition) => {
            condition.matches(Some(value), shape, &condition.selector)
        }
    }
}

impl Condition {
    /// A field that an answer leaves out is as good as empty.
    fn matches(&self, value: Option<&Value>, shape: &Shape, selector: &[String]) -> bool {
        let value = value.filter(|value| !value.is_null());
        let Some((name, rest)) = selector.split_first() else {
            return self.test.passes(value, shape) != self.negated;
        };

        let inner = value.and_then(|value| value.get(name));
        match shape {
            Shape::List(element) => value
                .and_then(Value::as_array)
                .into_iter()
                .flatten()
                .any(|value| self.matches(Some(value), element, selector)),
            // A missing value equals nothing, contains nothing, and is empty.
            Shape::Map(_) if inner.is_none() => (self.test == Test::IsEmpty) != self.negated,
            Shape::Map(element) => self.matches(inner, element, rest),
            Shape::Object(fields) => {
                let field = fields.iter().find(|(field, _)| field == name);
                field.is_some_and(|(_, shape)| self.matches(inner, shape, rest))
            }
            Shape::String | Shape::Number | Shape::Bool | Shape::Strings => false,
        }
    }
}

impl Test {
    fn passes(&self, value: Option<&Value>, shape: &Shape) -> bool {
        let text = value.and_then(Value::as_str).unwrap_or_default();
        match (self, shape) {
            (Test::Equals(operand), Shape::Number) => {
                let number = value.and_then(Value::as_i64).unwrap_or(0);
                operand.parse() == Ok(number)
            }
            (Test::Equals(operand), Shape::Bool) => {
                let flag = value.and_then(Value::as_bool).unwrap_or(false);
                operand.parse() == Ok(flag)
            }
            (Test::Equals(operand), _) => text == operand,
            (Test::Contains(operand), Shape::String) => text.contains(operand),
            (Test::Contains(operand), _) => match value {
                Some(Value::Object(map)) => map.contains_key(operand),
                Some(Value::Array(list)) => list.iter().any(|item| item == operand.as_str()),
                _ => false,
            },
            (Test::IsEmpty, _) => match value {
                Some(Value::Object(map)) => map.is_empty(),
                Some(Value::Array(list)) => list.is_empty(),
                _ => true,
            },
        }
    }
}
