//! The `bit` library for scripts: bitwise operations on 32-bit integers, compatible with LuaBitOp.

use super::host::LibraryFn;
use mlua::{Lua, MultiValue, Value};

type CallResult = Result<Value, String>;

/// The library's functions, by their names in Lua.
pub(super) const FUNCTIONS: [(&str, LibraryFn<Value>); 12] = [
    ("tobit", |lua, args| unary("tobit", lua, &args, |n| n)),
    ("bnot", |lua, args| unary("bnot", lua, &args, |n| !n)),
    ("bswap", |lua, args| {
        unary("bswap", lua, &args, i32::swap_bytes)
    }),
    ("band", |lua, args| fold("band", lua, &args, |a, b| a & b)),
    ("bor", |lua, args| fold("bor", lua, &args, |a, b| a | b)),
    ("bxor", |lua, args| fold("bxor", lua, &args, |a, b| a ^ b)),
    ("lshift", |lua, args| {
        shift("lshift", lua, &args, i32::wrapping_shl)
    }),
    ("rshift", |lua, args| {
        shift("rshift", lua, &args, |n, by| {
            (n as u32).wrapping_shr(by) as i32
        })
    }),
    ("arshift", |lua, args| {
        shift("arshift", lua, &args, i32::wrapping_shr)
    }),
    ("rol", |lua, args| {
        shift("rol", lua, &args, |n, by| n.rotate_left(by & 31))
    }),
    ("ror", |lua, args| {
        shift("ror", lua, &args, |n, by| n.rotate_right(by & 31))
    }),
    ("tohex", tohex),
];

/// Returns the argument at `position` (counting from 1), rounded and wrapped to 32 bits. `name` is
/// the calling function, for the error message.
fn int_arg(name: &str, lua: &Lua, args: &MultiValue, position: usize) -> Result<i32, String> {
    let arg = args.get(position - 1);
    let number = arg.and_then(|value| lua.coerce_number(value.clone()).ok().flatten());
    let Some(number) = number else {
        let got = arg.map_or("no value", Value::type_name);
        return Err(format!(
            "bad argument #{position} to '{name}' (number expected, got {got})"
        ));
    };

    // Adding 2^52 + 2^51 leaves the rounded integer in the float's low bits, in two's complement.
    Ok((number + 6_755_399_441_055_744.0).to_bits() as i32)
}

fn to_value(n: i32) -> CallResult {
    Ok(Value::Number(n.into()))
}

fn unary(name: &str, lua: &Lua, args: &MultiValue, op: fn(i32) -> i32) -> CallResult {
    to_value(op(int_arg(name, lua, args, 1)?))
}

fn shift(name: &str, lua: &Lua, args: &MultiValue, op: fn(i32, u32) -> i32) -> CallResult {
    let n = int_arg(name, lua, args, 1)?;
    let by = int_arg(name, lua, args, 2)?;
    to_value(op(n, by as u32))
}

/// Combines all the arguments with `op`. There has to be at least one.
fn fold(name: &str, lua: &Lua, args: &MultiValue, op: fn(i32, i32) -> i32) -> CallResult {
    let mut result = int_arg(name, lua, args, 1)?;
    for position in 2..=args.len() {
        result = op(result, int_arg(name, lua, args, position)?);
    }
    to_value(result)
}

/// `bit.tohex(n [, digits])`. A negative `digits` selects uppercase.
fn tohex(lua: &Lua, args: MultiValue) -> CallResult {
    let n = int_arg("tohex", lua, &args, 1)?;
    let digits = match args.len() {
        1 => 8,
        _ => int_arg("tohex", lua, &args, 2)?,
    };

    let length = digits.unsigned_abs().min(8) as usize;
    let text = if digits < 0 {
        format!("{n:08X}")
    } else {
        format!("{n:08x}")
    };
    lua.create_string(&text[8 - length..])
        .map(Value::String)
        .map_err(|err| err.to_string())
}
