//! Formats durations, so that the descriptions of faults and of steps round them the same way.

/// Formats a duration in milliseconds, with more decimals the shorter it is: `240 ms`, `3.5 ms`,
/// `0.042 ms`.
pub fn duration_text(micros: u64) -> String {
    let precision = match micros {
        0..1_000 => 1,
        1_000..10_000 => 100,
        _ => 1_000,
    };
    let rounded = (micros + precision / 2) / precision * precision;
    format!("{} ms", rounded as f64 / 1_000.0)
}
