//! Runs the Lua 5.1 scripts that Redis clients send.
//!
//! Every client library has its own scripts, so we interpret them instead of recognizing their
//! text. A script is atomic, because it runs within one step of the server and can only reach the
//! server through `redis.call`. Each run gets a new interpreter, so a script can't leave anything
//! behind for the next one, and the memory limit applies to a single run.
//!
//! The sandbox has Lua's `string`, `table` and `math`, and Redis's `cjson`, `bit` and `struct`. It
//! has no files, clock or coroutines. As in Redis, it's an error to create a global or to read an
//! undefined one. A run fails after [`MAX_STEPS`] instructions or at [`MAX_MEMORY`] bytes. A call
//! to a pattern-matching function counts as one instruction however long it takes, also as in
//! Redis.
//!
//! | file in `script/` | contents |
//! |---|---|
//! | `prelude.lua` | a script's global environment |
//! | `host.rs` | the Rust functions that the prelude uses |
//! | `convert.rs` | conversions between replies and Lua values |
//! | `json.rs`, `bits.rs`, `packed.rs` | `cjson`, `bit`, `struct` |
//! | `number.rs`, `random.rs` | number formatting, `math.random` |

mod bits;
mod convert;
mod host;
mod json;
mod number;
mod packed;
mod random;

use crate::wire::{Frame, Pipeline, Protocol};
use convert::ReplyBuilder;
use mlua::chunk::ChunkMode;
use mlua::{Function, HookTriggers, Lua, LuaOptions, StdLib, Table, Value, VmState};
use std::cell::Cell;
use std::rc::Rc;
use std::sync::OnceLock;

/// The limit on one run's instructions, which amounts to some tens of milliseconds.
pub const MAX_STEPS: u32 = 5_000_000;
/// The limit on one run's memory, in bytes.
pub const MAX_MEMORY: usize = 16 << 20;
/// How many instructions run between checks of [`MAX_STEPS`].
const STEPS_PER_CHECK: u32 = 1000;
/// The name that Lua uses for the script in error messages.
const CHUNK_NAME: &str = "@user_script";

/// Returns the SHA-1 of `bytes` as 40 hex digits, which is how clients refer to a script.
pub(crate) fn sha1_hex(bytes: &[u8]) -> String {
    sha1_smol::Sha1::from(bytes).digest().to_string()
}

/// A script, with the inputs for one run.
pub(crate) struct Script<'s> {
    pub source: &'s [u8],
    pub sha: &'s str,
    pub keys: Vec<&'s [u8]>,
    pub args: Vec<&'s [u8]>,
    /// The protocol version of the client that gets the reply.
    pub protocol: Protocol,
    /// The initial seed of `math.random`.
    pub seed: u32,
}

impl Script<'_> {
    /// Runs the script, using `call` to execute its commands. Returns its reply, or the error that
    /// ended it.
    pub fn run(&self, call: impl Fn(&Pipeline) -> Frame) -> Frame {
        let out_of_steps = Rc::new(Cell::new(false));
        let result = new_interpreter(&out_of_steps).and_then(|lua| self.run_in(&lua, &call));
        if out_of_steps.get() {
            return Frame::error(format!(
                "ERR the script was ended after {MAX_STEPS} instructions; what it changed stays \
                 changed"
            ));
        }
        result.unwrap_or_else(|err| runtime_error(&err))
    }

    fn run_in(&self, lua: &Lua, call: &impl Fn(&Pipeline) -> Frame) -> mlua::Result<Frame> {
        let to_table = |items: &[&[u8]]| -> mlua::Result<Table> {
            let strings: mlua::Result<Vec<_>> =
                items.iter().map(|item| lua.create_string(item)).collect();
            lua.create_sequence_from(strings?)
        };
        let keys = to_table(&self.keys)?;
        let args = to_table(&self.args)?;

        // The protocol version in which the script sees replies. `redis.setresp` changes it.
        let script_protocol = Cell::new(Protocol::Resp2);
        let rng_state = Cell::new(random::seed(self.seed as i32));
        let run_command = |args: &mlua::Variadic<Value>| match convert::command(args) {
            Ok(pipeline) => call(&pipeline),
            Err(err) => err,
        };

        lua.scope(|scope| {
            let host = host::functions(lua)?;

            // If a command fails, `redis.call` raises the error, while `redis.pcall` returns it.
            let redis_call = |lua: &Lua, args| match run_command(&args) {
                Frame::Error(text) => Err(mlua::Error::external(host::Raised(text))),
                frame => convert::to_lua(lua, frame, script_protocol.get()),
            };
            host.set("call", scope.create_function(redis_call)?)?;
            let redis_pcall =
                |lua: &Lua, args| convert::to_lua(lua, run_command(&args), script_protocol.get());
            host.set("pcall", scope.create_function(redis_pcall)?)?;

            let setresp = |_: &Lua, args: mlua::Variadic<f64>| {
                script_protocol.set(match args[..] {
                    [2.0] => Protocol::Resp2,
                    [3.0] => Protocol::Resp3,
                    [_] => return host::raise("RESP version must be 2 or 3."),
                    _ => return host::raise("redis.setresp() requires one argument."),
                });
                Ok(())
            };
            host.set("setresp", scope.create_function(setresp)?)?;

            let random = |lua: &Lua, args: mlua::Variadic<f64>| {
                random::draw(&rng_state, &args)
                    .map_err(|message| host::error_at_caller(lua, message))
            };
            host.set("random", scope.create_function(random)?)?;
            let randomseed = |_: &Lua, seed: f64| {
                rng_state.set(random::seed(seed as i64 as i32));
                Ok(())
            };
            host.set("randomseed", scope.create_function(randomseed)?)?;

            let (globals, run): (Table, Function) = prelude(lua)?.call((host, keys, args))?;
            let script = match compile(lua, self.source, globals) {
                Ok(script) => script,
                Err(err) => return Ok(err),
            };
            let (ok, reply): (bool, Value) = run.call(script)?;
            if !ok {
                return self.error_reply(&reply);
            }
            Ok(ReplyBuilder::new(script_protocol.get(), self.protocol).reply(&reply))
        })
    }

    /// Converts the error that ended the script to a reply, adding the SHA-1 and the line. The
    /// prelude normally passes the error as a table with `err` and `line`.
    fn error_reply(&self, err: &Value) -> mlua::Result<Frame> {
        let err = match err {
            Value::Table(err) => err,
            // Lua doesn't give any details when it runs out of memory.
            Value::Error(err) => return Ok(runtime_error(err)),
            err => return Ok(Frame::error(format!("ERR {}", err.to_string()?))),
        };

        let mut text = err.get::<mlua::LuaString>("err")?.as_bytes().to_vec();
        text.extend(format!(" script: {}", self.sha).bytes());
        match err.get("line")? {
            0 => {}
            line => text.extend(format!(", on {CHUNK_NAME}:{line}.").bytes()),
        }
        Ok(Frame::Error(text))
    }
}

/// Checks that a script compiles, without running it.
pub(crate) fn check(source: &[u8]) -> Result<(), Frame> {
    let lua = new_interpreter(&Rc::default()).map_err(|err| runtime_error(&err))?;
    compile(&lua, source, lua.globals()).map(|_| ())
}

/// Loads the prelude. We cache its bytecode, because compiling it would take half of a short
/// script's time.
fn prelude(lua: &Lua) -> mlua::Result<Function> {
    static COMPILED: OnceLock<Vec<u8>> = OnceLock::new();
    if let Some(code) = COMPILED.get() {
        return lua
            .load(&code[..])
            .set_mode(ChunkMode::Binary)
            .into_function();
    }

    let text = include_str!("script/prelude.lua");
    let prelude = lua.load(text).set_name("=prelude").into_function()?;
    COMPILED.get_or_init(|| prelude.dump(true));
    Ok(prelude)
}

/// Creates an interpreter that enforces the limits, and sets `out_of_steps` when it reaches
/// [`MAX_STEPS`].
fn new_interpreter(out_of_steps: &Rc<Cell<bool>>) -> mlua::Result<Lua> {
    let lua = Lua::new_with(
        StdLib::STRING | StdLib::TABLE | StdLib::MATH,
        LuaOptions::default(),
    )?;
    lua.set_memory_limit(MAX_MEMORY)?;

    let steps = Cell::new(0);
    let out_of_steps = Rc::clone(out_of_steps);
    let every = |n| HookTriggers::new().every_nth_instruction(n);
    lua.set_hook(every(STEPS_PER_CHECK), move |lua, _| {
        steps.set(steps.get() + STEPS_PER_CHECK);
        if steps.get() < MAX_STEPS {
            return Ok(VmState::Continue);
        }
        if !out_of_steps.replace(true) {
            // Fail at every instruction from now on. Otherwise a `pcall` in a loop could catch the
            // error and keep going.
            lua.set_hook(every(1), |_, _| Err(mlua::Error::runtime("too many steps")))?;
        }
        Err(mlua::Error::runtime("too many steps"))
    })?;
    Ok(lua)
}

fn compile(lua: &Lua, source: &[u8], globals: Table) -> Result<Function, Frame> {
    if source.starts_with(b"#!") {
        return Err(Frame::error(
            "ERR this server takes no script with a `#!` line: its flags would have no effect",
        ));
    }

    // Only accept source text. Lua 5.1 doesn't verify bytecode, which could break the interpreter.
    lua.load(source)
        .set_name(CHUNK_NAME)
        .set_environment(globals)
        .set_mode(ChunkMode::Text)
        .into_function()
        .map_err(|err| {
            let err = first_line(&err);
            Frame::error(format!("ERR Error compiling script (new function): {err}"))
        })
}

fn runtime_error(err: &mlua::Error) -> Frame {
    Frame::error(format!("ERR Error running script: {}", first_line(err)))
}

fn first_line(err: &mlua::Error) -> String {
    let text = match err {
        mlua::Error::RuntimeError(text) => text.clone(),
        err => err.to_string(),
    };
    let text = text.trim_prefix("syntax error: ");
    text.lines().next().unwrap_or_default().to_string()
}
