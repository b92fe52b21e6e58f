//! Parses durations in Go's syntax, which Consul's API uses: `1s`, `1000ms`, `5m`, `1h30m`, `1.5s`.

use super::refused::Refused;
use std::time::Duration;

/// About a century. Anything longer is certainly a mistake, and could overflow.
const MAX_NANOS: u128 = 100 * 366 * 24 * 3600 * 1_000_000_000;
// A number with more digits is above that limit, or more precise than a nanosecond.
const MAX_WHOLE_DIGITS: usize = 22;
const MAX_FRACTION_DIGITS: usize = 15;

/// Parses a duration such as `1h30m`. `what` names the field in the error message.
pub fn parse(what: &str, text: &str) -> Result<Duration, Refused> {
    parse_nanos(text).map(to_duration).ok_or_else(|| {
        Refused::bad(format!(
            "{what}: {text:?} is no duration; write 10s, 500ms, 5m or 1h30m"
        ))
    })
}

/// Converts a number of nanoseconds, which is how Go encodes a duration as a JSON number.
pub fn from_nanos(what: &str, number: i64) -> Result<Duration, Refused> {
    match u128::try_from(number) {
        Ok(nanos) if nanos <= MAX_NANOS => Ok(to_duration(nanos)),
        _ => Err(Refused::bad(format!(
            "{what}: {number} is no number of nanoseconds from 0 to a century"
        ))),
    }
}

fn to_duration(nanos: u128) -> Duration {
    let seconds = u64::try_from(nanos / 1_000_000_000).unwrap_or(u64::MAX);
    Duration::new(seconds, (nanos % 1_000_000_000) as u32)
}

/// Returns `None` if `text` is malformed, negative, more than [`MAX_NANOS`], or has too many
/// digits.
fn parse_nanos(text: &str) -> Option<u128> {
    let mut rest = text.trim_prefix('+');
    if rest == "0" {
        return Some(0);
    }
    if rest.is_empty() {
        return None;
    }

    let mut total = 0_u128;
    // Each iteration adds one term, such as the `1.5h` of `1.5h10s`.
    while !rest.is_empty() {
        let (whole, after) = rest.split_at(count_digits(rest));
        let (fraction, after) = match after.strip_prefix('.') {
            Some(after) => after.split_at(count_digits(after)),
            None => ("", after),
        };
        let has_digits = !whole.is_empty() || !fraction.is_empty();
        if !has_digits || whole.len() > MAX_WHOLE_DIGITS || fraction.len() > MAX_FRACTION_DIGITS {
            return None;
        }

        let (unit_nanos, after) = split_unit(after)?;
        let whole = parse_digits(whole)?;
        let fraction_nanos =
            parse_digits(fraction)? * unit_nanos / 10_u128.pow(fraction.len() as u32);
        total = total
            .checked_add(whole.checked_mul(unit_nanos)?)?
            .checked_add(fraction_nanos)?;
        if total > MAX_NANOS {
            return None;
        }
        rest = after;
    }
    Some(total)
}

/// Parses one side of a decimal point. It may be empty, as in `.5s` or `1.s`.
fn parse_digits(digits: &str) -> Option<u128> {
    if digits.is_empty() {
        return Some(0);
    }
    digits.parse().ok()
}

fn count_digits(text: &str) -> usize {
    text.find(|c: char| !c.is_ascii_digit())
        .unwrap_or(text.len())
}

/// Returns the unit at the start of `text` in nanoseconds, and the text after it.
fn split_unit(text: &str) -> Option<(u128, &str)> {
    /// The first match wins, so `ms` has to come before `m`.
    const UNITS: [(&str, u128); 8] = [
        ("ns", 1),
        ("us", 1_000),
        ("µs", 1_000),
        ("μs", 1_000),
        ("ms", 1_000_000),
        ("s", 1_000_000_000),
        ("m", 60_000_000_000),
        ("h", 3_600_000_000_000),
    ];
    UNITS
        .iter()
        .find_map(|(name, unit_nanos)| text.strip_prefix(name).map(|after| (*unit_nanos, after)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn go_durations_are_read_as_go_reads_them() {
        let read = |text| parse("wait", text).map(|duration| duration.as_nanos());
        assert_eq!(read("1s"), Ok(1_000_000_000));
        assert_eq!(read("5m"), Ok(300_000_000_000));
        assert_eq!(read("1000ms"), Ok(1_000_000_000));
        assert_eq!(read("1h30m"), Ok(5_400_000_000_000));
        assert_eq!(read("1.5s"), Ok(1_500_000_000));
        assert_eq!(read(".5s"), Ok(500_000_000));
        assert_eq!(read("1.s"), Ok(1_000_000_000));
        assert_eq!(read("3µs"), Ok(3_000));
        assert_eq!(read("0"), Ok(0));
        for invalid in [
            "",
            "5",
            "s",
            "-1s",
            "1x",
            "1s2",
            "1 s",
            ".s",
            "9999999999999999999h",
        ] {
            assert!(read(invalid).is_err(), "{invalid:?}");
        }
    }
}
