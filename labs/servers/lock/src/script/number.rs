//! Formats numbers like C's `%g`. That's what Lua uses, and scripts and their clients compare the
//! text.

/// Formats `n` with up to `digits` significant digits. Uses scientific notation (`1e+20`) if the
/// exponent is below -4 or at least `digits`, and plain notation (`0.1`) otherwise.
pub(super) fn format_g(n: f64, digits: usize) -> String {
    if n.is_nan() {
        return "nan".into();
    }
    if n.is_infinite() {
        return if n > 0.0 { "inf" } else { "-inf" }.into();
    }

    let scientific = format!("{n:.*e}", digits - 1);
    let Some((mantissa, exponent)) = scientific.split_once('e') else {
        return scientific;
    };
    let exponent: i32 = exponent.parse().unwrap_or(0);

    if (-4..digits as i32).contains(&exponent) {
        let places = (digits as i32 - 1 - exponent).max(0) as usize;
        return trim_trailing_zeros(&format!("{n:.places$}")).to_string();
    }
    let sign = if exponent < 0 { '-' } else { '+' };
    let mantissa = trim_trailing_zeros(mantissa);
    format!("{mantissa}e{sign}{:02}", exponent.unsigned_abs())
}

fn trim_trailing_zeros(text: &str) -> &str {
    if text.contains('.') {
        text.trim_end_matches('0').trim_end_matches('.')
    } else {
        text
    }
}

#[cfg(test)]
mod tests {
    use super::format_g;

    #[test]
    fn numbers_are_written_as_c_does() {
        let numbers = [
            (0.1, 17, "0.10000000000000001"),
            (0.1, 14, "0.1"),
            (1.0 / 3.0, 14, "0.33333333333333"),
            (1e15, 17, "1000000000000000"),
            (1e16, 14, "1e+16"),
            (1e100, 17, "1e+100"),
            (-2.5, 17, "-2.5"),
            (0.0001, 14, "0.0001"),
            (0.00001, 14, "1e-05"),
            (0.0, 17, "0"),
            (99999999999999.9, 14, "1e+14"),
        ];
        for (n, digits, text) in numbers {
            assert_eq!(format_g(n, digits), text);
        }
    }
}
