//! SQL values: casting and comparing them, and converting them to and from PostgreSQL's text and
//! binary formats.
//!
//! A [`Value`] doesn't know its exact SQL type, so the methods that need it take an [`oid`].

use crate::wire::{Format, Report, oid, sqlstate};
use std::cmp::Ordering;

/// PostgreSQL's epoch, the start of 2000, in microseconds since 1970.
const EPOCH_MICROS: i64 = 946_684_800_000_000;
const DAY_MICROS: i64 = 86_400_000_000;

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Value {
    Null,
    Bool(bool),
    /// An integer of any SQL type.
    Number(i128),
    Text(String),
    /// A timestamp, in microseconds since 1970.
    Time(i64),
}

impl Value {
    /// Decodes a non-null parameter of the type `oid`.
    pub fn decode(bytes: &[u8], oid: u32, format: Format) -> Result<Value, Report> {
        let wrong_length = || {
            Report::error(
                sqlstate::INVALID_BINARY_REPRESENTATION,
                "a parameter in binary has not the length of its type",
            )
        };
        if format == Format::Text || matches!(oid, oid::TEXT | oid::VARCHAR | oid::NAME) {
            let text = std::str::from_utf8(bytes).map_err(|_| {
                Report::error(
                    sqlstate::CHARACTER_NOT_IN_REPERTOIRE,
                    "a parameter is not UTF-8",
                )
            })?;
            return Value::Text(text.into()).cast(oid);
        }

        let number = match oid {
            oid::INT2 => bytes.try_into().map(|b| i16::from_be_bytes(b).into()),
            oid::INT4 => bytes.try_into().map(|b| i32::from_be_bytes(b).into()),
            oid::INT8 => bytes.try_into().map(|b| i64::from_be_bytes(b).into()),
            oid::XID => bytes.try_into().map(|b| u32::from_be_bytes(b).into()),
            oid::BOOL => {
                let [value] = bytes else {
                    return Err(wrong_length());
                };
                return Ok(Value::Bool(*value != 0));
            }
            _ => {
                let message = format!("bank-server has no binary parameters of type {oid}");
                return Err(Report::error(sqlstate::FEATURE_NOT_SUPPORTED, message));
            }
        };
        number.map(Value::Number).map_err(|_| wrong_length())
    }

    /// Encodes the value for a client, or returns `None` for `null`. Call [`Value::cast`] first,
    /// because this doesn't check that a number fits the type.
    pub fn encode(&self, oid: u32, format: Format) -> Option<Vec<u8>> {
        Some(match (self, format) {
            (Value::Null, _) => return None,
            (Value::Bool(value), Format::Binary) => vec![(*value).into()],
            (Value::Time(micros), Format::Binary) => (micros - EPOCH_MICROS).to_be_bytes().into(),
            (Value::Number(number), Format::Binary) => match oid {
                oid::INT2 => (*number as i16).to_be_bytes().into(),
                oid::INT4 => (*number as i32).to_be_bytes().into(),
                oid::XID => (*number as u32).to_be_bytes().into(),
                oid::NUMERIC => encode_numeric(*number),
                _ => (*number as i64).to_be_bytes().into(),
            },
            (value, _) => value.to_string().into_bytes(),
        })
    }

    /// Converts the value to the type `oid`. A cast to a timestamp changes nothing, and types that
    /// we don't know are treated as text.
    pub fn cast(self, oid: u32) -> Result<Value, Report> {
        let name = match oid {
            oid::INT2 => "smallint",
            oid::INT4 => "integer",
            oid::INT8 => "bigint",
            oid::NUMERIC => "numeric",
            oid::XID => "xid",
            oid::BOOL => "boolean",
            oid::TIMESTAMPTZ => return Ok(self),
            _ => {
                return Ok(match self {
                    Value::Null | Value::Text(_) => self,
                    other => Value::Text(other.to_string()),
                });
            }
        };
        let invalid = |text: &str| {
            let message = format!("invalid input syntax for type {name}: \"{text}\"");
            Report::error(sqlstate::INVALID_TEXT_REPRESENTATION, message)
        };

        match self {
            Value::Null => Ok(Value::Null),
            Value::Text(text) if oid == oid::BOOL => match text.trim().to_lowercase().as_str() {
                "t" | "true" | "on" | "yes" | "1" => Ok(Value::Bool(true)),
                "f" | "false" | "off" | "no" | "0" => Ok(Value::Bool(false)),
                _ => Err(invalid(&text)),
            },
            Value::Text(text) => match text.trim().parse() {
                Ok(number) => Value::Number(number).cast(oid),
                Err(_) => Err(invalid(&text)),
            },
            Value::Number(number) if oid == oid::BOOL => Ok(Value::Bool(number != 0)),
            Value::Number(number) if fits_in(number, oid) => Ok(Value::Number(number)),
            Value::Number(_) => Err(Report::error(
                sqlstate::NUMERIC_VALUE_OUT_OF_RANGE,
                format!("{name} out of range"),
            )),
            Value::Bool(value) if oid == oid::BOOL => Ok(Value::Bool(value)),
            Value::Bool(_) | Value::Time(_) => {
                let message = format!("cannot cast this value to type {name}");
                Err(Report::error(sqlstate::CANNOT_COERCE, message))
            }
        }
    }

    /// Compares two values, or returns `None` if either is `null`. A string that's compared with a
    /// number is parsed as one.
    pub fn compare(&self, other: &Value) -> Result<Option<Ordering>, Report> {
        Ok(Some(match (self, other) {
            (Value::Null, _) | (_, Value::Null) => return Ok(None),
            (Value::Number(a), Value::Number(b)) => a.cmp(b),
            (Value::Text(a), Value::Text(b)) => a.cmp(b),
            (Value::Bool(a), Value::Bool(b)) => a.cmp(b),
            (Value::Time(a), Value::Time(b)) => a.cmp(b),
            (Value::Text(_), Value::Number(_)) => {
                return self.clone().cast(oid::NUMERIC)?.compare(other);
            }
            (Value::Number(_), Value::Text(_)) => {
                return self.compare(&other.clone().cast(oid::NUMERIC)?);
            }
            _ => {
                return Err(Report::error(
                    sqlstate::UNDEFINED_FUNCTION,
                    "these values have types that cannot be compared",
                ));
            }
        }))
    }
}

/// Returns true if `number` is within the range of the type `oid`.
pub fn fits_in(number: i128, oid: u32) -> bool {
    match oid {
        oid::INT2 => i16::try_from(number).is_ok(),
        oid::INT4 => i32::try_from(number).is_ok(),
        oid::INT8 => i64::try_from(number).is_ok(),
        oid::XID => u32::try_from(number).is_ok(),
        _ => true,
    }
}

/// PostgreSQL's text format. Timestamps are always in UTC.
impl std::fmt::Display for Value {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Value::Null => Ok(()),
            Value::Bool(value) => f.write_str(if *value { "t" } else { "f" }),
            Value::Number(number) => write!(f, "{number}"),
            Value::Text(text) => f.write_str(text),
            Value::Time(micros) => {
                let (year, month, day) = civil_date(micros.div_euclid(DAY_MICROS));
                let micros = micros.rem_euclid(DAY_MICROS);
                let seconds = micros / 1_000_000;
                let hour = seconds / 3600;
                let minute = seconds / 60 % 60;
                write!(
                    f,
                    "{year:04}-{month:02}-{day:02} {hour:02}:{minute:02}:{:02}",
                    seconds % 60
                )?;

                let fraction = format!("{:06}", micros % 1_000_000);
                match fraction.trim_end_matches('0') {
                    "" => f.write_str("+00"),
                    digits => write!(f, ".{digits}+00"),
                }
            }
        }
    }
}

/// Converts days since 1970 to a Gregorian year, month and day.
fn civil_date(day: i64) -> (i64, i64, i64) {
    // Count from March 1 of the year 0, so that a leap day is the last day of its year. The
    // calendar repeats in eras of 400 years, or 146,097 days.
    let days = day + 719_468;
    let era = days.div_euclid(146_097);
    let day_of_era = days.rem_euclid(146_097);
    let year = (day_of_era - day_of_era / 1460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
    let day_of_year = day_of_era - (365 * year + year / 4 - year / 100);
    let month = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * month + 2) / 5 + 1;

    // Convert back to years that start in January.
    let month = if month < 10 { month + 3 } else { month - 9 };
    let year = era * 400 + year + i64::from(month <= 2);
    (year, month, day)
}

/// Encodes an integer as a binary `numeric`, which has 16-bit digits in base 10,000. Its header
/// holds the number of digits, the exponent of the first one, the sign, and the number of decimal
/// places.
fn encode_numeric(number: i128) -> Vec<u8> {
    const NEGATIVE: u16 = 0x4000;
    let mut digits = Vec::new();
    let mut rest = number.unsigned_abs();
    while rest > 0 {
        digits.push((rest % 10_000) as u16);
        rest /= 10_000;
    }

    let weight = digits.len().saturating_sub(1) as u16;
    let sign = if number < 0 { NEGATIVE } else { 0 };
    let header = [digits.len() as u16, weight, sign, 0];
    header
        .into_iter()
        .chain(digits.into_iter().rev())
        .flat_map(u16::to_be_bytes)
        .collect()
}
