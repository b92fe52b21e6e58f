//! The `struct` library for scripts, which packs values into bytes according to a format string.
//! For example, `struct.pack(">Hs", 1, "a")` gives the bytes `00 01 61 00`.
//!
//! | option | meaning |
//! |---|---|
//! | `>` `<` | big-endian, little-endian (the default) |
//! | `!n` | align fields to at most `n` bytes |
//! | `b` `h` `l` `in` | a signed integer of 1, 2, 8 or `n` bytes |
//! | `B` `H` `L` `T` `In` | an unsigned integer of 1, 2, 8, 8 or `n` bytes |
//! | `f` `d` | a float, a double |
//! | `s` `cn` | a zero-terminated string, a string of `n` bytes |
//! | `x` | a zero byte |

use super::MAX_MEMORY;
use mlua::{Lua, MultiValue, Value};

type CallResult = Result<Value, String>;

const MAX_INTEGER_BYTES: usize = 32;
/// A function can't return more values than this in Lua 5.1.
const MAX_RESULTS: usize = 8000;

/// A cursor over a format string, with the byte order and alignment that currently apply.
struct Format {
    text: Vec<u8>,
    offset: usize,
    big_endian: bool,
    align: usize,
    /// The name of the Lua function, for error messages.
    name: &'static str,
}

impl Format {
    fn from_args(name: &'static str, lua: &Lua, args: &MultiValue) -> Result<Format, String> {
        Ok(Format {
            text: string_arg(name, lua, args, 1)?,
            offset: 0,
            big_endian: false,
            align: 1,
            name,
        })
    }

    /// Returns the next field's letter and its size in bytes, which is 0 if it depends on the data.
    /// Applies any options for byte order and alignment along the way.
    fn next_field(&mut self) -> Result<Option<(u8, usize)>, String> {
        while let Some(&letter) = self.text.get(self.offset) {
            self.offset += 1;
            let size = match letter {
                b' ' => continue,
                b'<' | b'>' => {
                    self.big_endian = letter == b'>';
                    continue;
                }
                b'!' => {
                    self.align = self.parse_size(8)?;
                    if !self.align.is_power_of_two() {
                        return Err(format!("alignment {} is not a power of 2", self.align));
                    }
                    continue;
                }
                b'b' | b'B' | b'x' => 1,
                b'h' | b'H' => 2,
                b'f' => 4,
                b'l' | b'L' | b'T' | b'd' => 8,
                b'i' | b'I' => match self.parse_size(4)? {
                    size if size > MAX_INTEGER_BYTES => {
                        return Err(format!(
                            "integral size {size} is larger than limit of {MAX_INTEGER_BYTES}"
                        ));
                    }
                    size => size,
                },
                b'c' => self.parse_size(1)?,
                b's' => 0,
                other => {
                    let name = self.name;
                    let option = char::from(other);
                    return Err(format!(
                        "bad argument #1 to '{name}' (invalid format option '{option}')"
                    ));
                }
            };
            return Ok(Some((letter, size)));
        }
        Ok(None)
    }

    /// Consumes the number after a letter, or returns `default` if there isn't one.
    fn parse_size(&mut self, default: usize) -> Result<usize, String> {
        let start = self.offset;
        while self.text.get(self.offset).is_some_and(u8::is_ascii_digit) {
            self.offset += 1;
        }
        let digits = String::from_utf8_lossy(&self.text[start..self.offset]);
        match digits.parse::<u32>() {
            Ok(number) => Ok(number as usize),
            Err(_) if digits.is_empty() => Ok(default),
            Err(_) => Err("integral size overflow".into()),
        }
    }

    /// Returns the number of bytes to skip at `position` to align a field.
    fn padding(&self, position: usize, letter: u8, size: usize) -> usize {
        if size == 0 || letter == b'c' {
            return 0;
        }
        let size = size.min(self.align);
        position.next_multiple_of(size.next_power_of_two()) - position
    }
}

fn type_error(name: &str, kind: &str, args: &MultiValue, arg_number: usize) -> String {
    // Redis's `pack` pushes a nil after its last argument, which shows in its error message.
    let missing = if name == "pack" && arg_number > 1 {
        "nil"
    } else {
        "no value"
    };
    let got = args.get(arg_number - 1).map_or(missing, Value::type_name);
    format!("bad argument #{arg_number} to '{name}' ({kind} expected, got {got})")
}

fn string_arg(
    name: &str,
    lua: &Lua,
    args: &MultiValue,
    arg_number: usize,
) -> Result<Vec<u8>, String> {
    args.get(arg_number - 1)
        .and_then(|value| lua.coerce_string(value.clone()).ok().flatten())
        .map(|text| text.as_bytes().to_vec())
        .ok_or_else(|| type_error(name, "string", args, arg_number))
}

fn number_arg(name: &str, lua: &Lua, args: &MultiValue, arg_number: usize) -> Result<f64, String> {
    args.get(arg_number - 1)
        .and_then(|value| lua.coerce_number(value.clone()).ok().flatten())
        .ok_or_else(|| type_error(name, "number", args, arg_number))
}

/// `struct.pack(format, value, …)`
pub(super) fn pack(lua: &Lua, args: MultiValue) -> CallResult {
    let mut format = Format::from_args("pack", lua, &args)?;
    let mut out = Vec::new();
    let mut arg_number = 1;
    while let Some((letter, size)) = format.next_field()? {
        if out.len() > MAX_MEMORY {
            return Err("not enough memory".into());
        }
        out.resize(out.len() + format.padding(out.len(), letter, size), 0);
        if letter == b'x' {
            out.push(0);
            continue;
        }

        arg_number += 1;
        if let b'c' | b's' = letter {
            let text = string_arg("pack", lua, &args, arg_number)?;
            let length = if size == 0 { text.len() } else { size };
            let Some(text) = text.get(..length) else {
                // Redis blames the following argument here.
                let next_arg = arg_number + 1;
                return Err(format!(
                    "bad argument #{next_arg} to 'pack' (string too short)"
                ));
            };
            out.extend_from_slice(text);
            if letter == b's' {
                out.push(0);
            }
            continue;
        }

        let n = number_arg("pack", lua, &args, arg_number)?;
        out.extend(encode_number(letter, n, size, format.big_endian));
    }

    lua.create_string(out)
        .map(Value::String)
        .map_err(|err| err.to_string())
}

/// `struct.unpack(format, data [, position])`. Returns the values, followed by the position of the
/// first unread byte. Positions count from 1.
pub(super) fn unpack(lua: &Lua, args: MultiValue) -> Result<MultiValue, String> {
    const TOO_SHORT: &str = "bad argument #2 to 'unpack' (data string too short)";
    let mut format = Format::from_args("unpack", lua, &args)?;
    let data = string_arg("unpack", lua, &args, 2)?;
    let mut offset = match args.len() {
        ..=2 => 0,
        _ => match number_arg("unpack", lua, &args, 3)? {
            start @ 1.0.. => start as usize - 1,
            _ => return Err("bad argument #3 to 'unpack' (offset must be 1 or greater)".into()),
        },
    };

    let text = |bytes: &[u8]| lua.create_string(bytes).map(Value::String);
    let mut values = Vec::new();
    while let Some((letter, mut size)) = format.next_field()? {
        if values.len() > MAX_RESULTS {
            return Err("stack overflow (too many results)".into());
        }
        if offset > data.len() {
            return Err(TOO_SHORT.into());
        }

        offset += format.padding(offset, letter, size);
        // `c0` takes its length from the previous value.
        if (letter, size) == (b'c', 0) {
            let length = values.pop().and_then(|value: Value| value.as_f64());
            size = length.ok_or("format 'c0' needs a previous size")? as usize;
        }
        let rest = data.get(offset..).ok_or(TOO_SHORT)?;
        if letter == b's' {
            let end = rest.iter().position(|byte| *byte == 0);
            size = end.ok_or("unfinished string in data")? + 1;
        }

        let bytes = rest.get(..size).ok_or(TOO_SHORT)?;
        offset += size;
        values.push(match letter {
            b'x' => continue,
            b'c' => text(bytes).map_err(|err| err.to_string())?,
            b's' => text(&bytes[..size - 1]).map_err(|err| err.to_string())?,
            _ => Value::Number(decode_number(letter, bytes, format.big_endian)),
        });
    }

    values.push(Value::Number((offset + 1) as f64));
    Ok(values.into_iter().collect())
}

fn encode_number(letter: u8, n: f64, size: usize, big_endian: bool) -> Vec<u8> {
    let mut bytes = match letter {
        b'f' => (n as f32).to_le_bytes().to_vec(),
        b'd' => n.to_le_bytes().to_vec(),
        _ if n < 0.0 => (n as i64).to_le_bytes().to_vec(),
        _ => (n as u64).to_le_bytes().to_vec(),
    };
    bytes.resize(size, 0);
    if big_endian {
        bytes.reverse();
    }
    bytes
}

fn decode_number(letter: u8, bytes: &[u8], big_endian: bool) -> f64 {
    let mut bytes = bytes.to_vec();
    if big_endian {
        bytes.reverse();
    }

    // Extend the number to eight bytes, keeping its sign.
    let is_signed = letter.is_ascii_lowercase();
    let is_negative = is_signed && bytes.last().is_some_and(|last| *last >= 0x80);
    let mut extended = [if is_negative { 0xff } else { 0 }; 8];
    let length = bytes.len().min(8);
    extended[..length].copy_from_slice(&bytes[..length]);

    match letter {
        b'f' => f32::from_le_bytes([extended[0], extended[1], extended[2], extended[3]]).into(),
        b'd' => f64::from_le_bytes(extended),
        _ if is_signed => i64::from_le_bytes(extended) as f64,
        _ => u64::from_le_bytes(extended) as f64,
    }
}

/// `struct.size(format)`
pub(super) fn size(lua: &Lua, args: MultiValue) -> CallResult {
    let mut format = Format::from_args("size", lua, &args)?;
    let mut offset = 0;
    while let Some((letter, size)) = format.next_field()? {
        if let b's' | b'c' = letter
            && size == 0
        {
            let option = if letter == b's' { "s" } else { "c0" };
            return Err(format!(
                "bad argument #1 to 'size' (option '{option}' has no fixed size)"
            ));
        }
        offset += format.padding(offset, letter, size) + size;
    }
    Ok(Value::Number(offset as f64))
}
