//! `math.random` for scripts. It uses the generator of C's `lrand48`, so the same `math.randomseed`
//! always gives the same numbers.

use std::cell::Cell;

// The parameters of the linear congruential generator, from POSIX.
const MULTIPLIER: u64 = 0x5_deec_e66d;
const INCREMENT: u64 = 0xb;
const STATE_BITS: u32 = 48;
const OUTPUT_BITS: u32 = 31;

/// Returns the generator's initial state for `seed`, as `srand48` sets it.
pub(super) fn seed(seed: i32) -> u64 {
    u64::from(seed as u32) << 16 | 0x330e
}

/// Advances the generator, and returns a number in `0.0..1.0`.
fn next(state: &Cell<u64>) -> f64 {
    let next = state.get().wrapping_mul(MULTIPLIER).wrapping_add(INCREMENT) % (1 << STATE_BITS);
    state.set(next);

    let output = (next >> (STATE_BITS - OUTPUT_BITS)) as u32;
    let max = f64::from(i32::MAX);
    f64::from(output) % max / max
}

/// `math.random([[low,] high])`. Returns an integer in `low..=high`, where `low` defaults to 1.
/// Without arguments, returns a number in `0.0..1.0`.
pub(super) fn draw(state: &Cell<u64>, args: &[f64]) -> Result<f64, String> {
    let (low, high) = match *args {
        [] => return Ok(next(state)),
        [high] => (1.0, high),
        [low, high] => (low, high),
        _ => return Err("wrong number of arguments".into()),
    };
    if low > high {
        let last_arg = args.len();
        return Err(format!(
            "bad argument #{last_arg} to 'random' (interval is empty)"
        ));
    }
    Ok((next(state) * (high - low + 1.0)).floor() + low)
}
