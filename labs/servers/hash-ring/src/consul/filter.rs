//! Consul's `filter` parameter, an expression that selects the elements of a response. For example:
//! `Service.Port == 80 and not "blue" in Service.Tags`.
//!
//! If a field is inside a list of objects, one matching object is enough, so
//! `Checks.Status != passing` is true if any check isn't passing. The language is Consul's
//! `go-bexpr`, without the `matches` operator.

mod parse;
mod shapes;

use super::refused::Refused;
use serde_json::Value;
use shapes::{Shape, element_shape};

#[derive(Clone, PartialEq, Debug)]
enum Expression {
    And(Box<Expression>, Box<Expression>),
    Or(Box<Expression>, Box<Expression>),
    Not(Box<Expression>),
    Condition(Condition),
}

/// A test of one field, such as `Service.Port == 80`.
#[derive(Clone, PartialEq, Debug)]
struct Condition {
    /// The path to the field, such as `["Service", "Meta", "version"]`.
    selector: Vec<String>,
    test: Test,
    /// True for `!=`, `not in`, `not contains` and `is not empty`.
    negated: bool,
}

#[derive(Clone, PartialEq, Debug)]
enum Test {
    Equals(String),
    /// A list has this element, a map has this key, or a string has this substring.
    Contains(String),
    IsEmpty,
}

/// An expression that has been validated for the responses of one endpoint.
#[derive(Clone, Debug)]
pub struct Filter {
    expression: Expression,
    shape: &'static Shape,
}

impl Filter {
    /// Parses a request's `filter` parameter, or returns `None` if it's missing or empty. `path` is
    /// the part after `/v1/`.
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

    /// Returns true if `element` matches the filter, and so stays in the response.
    pub fn keeps(&self, element: &Value) -> bool {
        evaluate(&self.expression, element, self.shape)
    }
}

/// Checks that every field in `expression` exists, and that its type supports its test.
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
    /// Follows the rest of `selector` down from `value`, and tests the field at its end. A missing
    /// field of an object counts as empty, zero or false.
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
            // A key that's missing from a map is empty, but doesn't equal or contain anything.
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
