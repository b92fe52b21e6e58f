//! The Rust functions that `prelude.lua` builds a script's environment from.
//!
//! They raise errors the way Redis's C functions do: an error from the `redis` table starts with
//! `ERR`, and one from a library such as `cjson` starts with the script's line.

use super::{CHUNK_NAME, bits, first_line, json, packed, sha1_hex};
use mlua::chunk::ChunkMode;
use mlua::{Error, Function, IntoLua, IntoLuaMulti, Lua, LuaString, MultiValue, Table, Value};
use std::fmt;

/// `redis.log` cuts a message off after this many bytes.
const MAX_LOG_LINE_BYTES: usize = 64 << 10;

// Three of the four levels of `redis.log`.
const LOG_DEBUG: f64 = 0.0;
const LOG_NOTICE: f64 = 2.0;
const LOG_WARNING: f64 = 3.0;

/// A Redis error, such as that of a failed command, while it propagates through a script.
#[derive(Debug)]
pub(super) struct Raised(pub Vec<u8>);

impl fmt::Display for Raised {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&String::from_utf8_lossy(&self.0))
    }
}

impl std::error::Error for Raised {}

/// Fails with `ERR text`, like the functions in Redis's `redis` table.
pub(super) fn raise<T>(text: &str) -> mlua::Result<T> {
    let text = format!("ERR {text}").into_bytes();
    Err(Error::external(Raised(text)))
}

/// A function of `cjson`, `bit` or `struct`. It returns a value or an error message.
pub(super) type LibraryFn<T> = fn(&Lua, MultiValue) -> Result<T, String>;

/// Creates the prelude's `host` table. The caller adds the functions that depend on the run's
/// state, such as `call`.
pub(super) fn functions(lua: &Lua) -> mlua::Result<Table> {
    let host = lua.create_table()?;
    host.set("sha1hex", lua.create_function(sha1hex)?)?;
    host.set("log", lua.create_function(log)?)?;
    host.set("cause", lua.create_function(cause)?)?;
    host.set("line", lua.create_function(current_line)?)?;
    host.set("library", lua.create_function(library)?)?;
    host.set("compile", lua.create_function(compile)?)?;
    Ok(host)
}

/// Returns the script's current line, in its innermost stack frame.
fn current_line(lua: &Lua, (): ()) -> mlua::Result<Option<usize>> {
    let frames = (0..).map_while(|level| script_line(lua, level));
    Ok(frames.flatten().next())
}

/// Returns either a function, or `nil` and a message, like Lua's `loadstring`.
fn compile(
    lua: &Lua,
    (source, name, globals): (LuaString, LuaString, Table),
) -> mlua::Result<(Option<Function>, Option<String>)> {
    let source = source.as_bytes();
    let chunk = lua
        .load(&source[..])
        .set_mode(ChunkMode::Text)
        .set_name(name.to_string_lossy())
        .set_environment(globals);
    Ok(match chunk.into_function() {
        Ok(function) => (Some(function), None),
        Err(err) => (None, Some(first_line(&err))),
    })
}

fn sha1hex(lua: &Lua, args: MultiValue) -> mlua::Result<String> {
    if args.len() != 1 {
        return raise("wrong number of arguments");
    }
    let text = lua.coerce_string(args[0].clone())?;
    Ok(sha1_hex(
        &text.map_or(Vec::new(), |text| text.as_bytes().to_vec()),
    ))
}

/// `redis.log(level, text, …)`. Prints notices (2) and warnings (3) to stderr, and ignores the
/// lower levels.
fn log(lua: &Lua, args: MultiValue) -> mlua::Result<()> {
    if args.len() < 2 {
        return raise("redis.log() requires two arguments or more.");
    }
    let Some(level) = lua.coerce_number(args[0].clone())? else {
        return raise("First argument must be a number (log level).");
    };
    if !(LOG_DEBUG..=LOG_WARNING).contains(&level) {
        return raise("Invalid log level.");
    }

    let words = args.iter().skip(1).filter_map(|word| {
        let word = lua.coerce_string(word.clone()).ok()??;
        Some(word.to_string_lossy().escape_debug().to_string())
    });
    if level >= LOG_NOTICE {
        let mut line = String::new();
        for word in words {
            line.extend([" ", &word]);
            if line.len() > MAX_LOG_LINE_BYTES {
                line.truncate(line.floor_char_boundary(MAX_LOG_LINE_BYTES));
                break;
            }
        }
        eprintln!("lock-server: a script says:{line}");
    }
    Ok(())
}

/// Converts a Rust error to a value that a script can inspect: `{err = …}` for a [`Raised`], and
/// otherwise its message. Other Lua values pass through unchanged.
fn cause(lua: &Lua, err: Value) -> mlua::Result<Value> {
    let Value::Error(error) = &err else {
        return Ok(err);
    };
    let mut error: &Error = error;
    while let Error::CallbackError { cause, .. } = error {
        error = cause;
    }

    if let Some(Raised(text)) = error.downcast_ref() {
        let table = lua.create_table()?;
        table.set("err", lua.create_string(text)?)?;
        return table.into_lua(lua);
    }
    first_line(error).into_lua(lua)
}

/// Returns the current line of the stack frame at `level`. The result is `Some(None)` if the frame
/// isn't the script's own code, and `None` if the stack isn't that deep.
fn script_line(lua: &Lua, level: usize) -> Option<Option<usize>> {
    lua.inspect_stack(level, |debug| {
        let source = debug.source().source;
        let is_script = source.is_some_and(|source| source == CHUNK_NAME);
        is_script.then(|| debug.current_line()).flatten()
    })
}

/// Creates an error that starts with the calling line, if the caller is the script.
pub(super) fn error_at_caller(lua: &Lua, message: String) -> Error {
    Error::runtime(match script_line(lua, 1).flatten() {
        Some(line) => format!("{}:{line}: {message}", &CHUNK_NAME[1..]),
        None => message,
    })
}

/// Turns `function` into a Lua function that raises its errors with [`error_at_caller`].
fn wrap_function<T: IntoLuaMulti + 'static>(
    lua: &Lua,
    function: LibraryFn<T>,
) -> mlua::Result<Function> {
    lua.create_function(move |lua, args| {
        function(lua, args).map_err(|message| error_at_caller(lua, message))
    })
}

/// Builds `cjson`, `struct` or `bit`. The prelude calls this when a script first uses the library.
fn library(lua: &Lua, name: String) -> mlua::Result<Table> {
    let functions: &[(&str, LibraryFn<Value>)] = match name.as_str() {
        "cjson" => &[("encode", json::encode), ("decode", json::decode)],
        "struct" => &[("pack", packed::pack), ("size", packed::size)],
        _ => &bits::FUNCTIONS,
    };
    let library = lua.create_table()?;
    for (name, function) in functions {
        library.set(*name, wrap_function(lua, *function)?)?;
    }

    if name == "cjson" {
        library.set("null", Value::NULL)?;
        library.set("_NAME", "cjson")?;
        library.set("_VERSION", "2.1.0")?;
    }
    if name == "struct" {
        library.set("unpack", wrap_function(lua, packed::unpack)?)?;
    }
    Ok(library)
}
