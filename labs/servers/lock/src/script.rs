//! Scripts in Lua 5.1, as Redis's clients send them. Provided.
//!
//! **Idea.** A script is run, not recognised by its text: each client library has its own. It runs
//! inside one step of the server and reaches it only through `redis.call`, so it is atomic. Every
//! run has an interpreter of its own, made for it and thrown away: no script can leave anything
//! behind for the next one, and the memory limit is one run's.
//!
//! **Sandbox.** Strings, tables and mathematics, and Redis's `cjson`, `bit` and `struct`; no files, no
//! clock, no coroutines. Globals can neither be made nor, if unknown, be read, as in Redis. A run
//! ends with an error after [`MAX_STEPS`] instructions or [`MAX_MEMORY`] bytes. One call of a
//! pattern function counts as one instruction however long it takes, as in Redis.
//!
//! | file | what is there |
//! |---|---|
//! | `script/prelude.lua` | what a script sees |
//! | `script/host.rs` | what the prelude asks of the server |
//! | `script/convert.rs` | replies to Lua values, and a script's value to a reply |
//! | `script/json.rs`, `bits.rs`, `packed.rs` | `cjson`, `bit`, `struct` |
//! | `script/number.rs`, `random.rs` | numbers as text, `math.random` |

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

/// Instructions that one run may take: some tens of milliseconds.
pub const MAX_STEPS: u32 = 5_000_000;
/// Bytes that one run may have at a time.
pub const MAX_MEMORY: usize = 16 << 20;
/// Instructions between two looks at the count.
const STEPS_PER_CHECK: u32 = 1000;
/// The name of a script's text in errors.
const CHUNK_NAME: &str = "@user_script";

/// The SHA-1 of `bytes` in 40 hexadecimal digits, by which clients name a script.
pub(crate) fn sha1_hex(bytes: &[u8]) -> String {
    sha1_smol::Sha1::from(bytes).digest().to_string()
}

/// One run of a script.
pub(crate) struct Script<'s> {
    pub source: &'s [u8],
    pub sha: &'s str,
    pub keys: Vec<&'s [u8]>,
    pub args: Vec<&'s [u8]>,
    /// The form in which its client reads replies.
    pub protocol: Protocol,
    /// Where `math.random` begins.
    pub seed: u32,
}

impl Script<'_> {
    /// Runs it; `call` is what `redis.call` does. Its reply, or the error that ended it.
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

        // `redis.setresp`: the form in which the script sees replies.
        let script_protocol = Cell::new(Protocol::Resp2);
        let rng_state = Cell::new(random::seed(self.seed as i32));
        let run_command = |args: &mlua::Variadic<Value>| match convert::command(args) {
            Ok(pipeline) => call(&pipeline),
            Err(err) => err,
        };

        lua.scope(|scope| {
            let host = host::functions(lua)?;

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

    /// The error that ended it, with the place where it was raised.
    fn error_reply(&self, err: &Value) -> mlua::Result<Frame> {
        let err = match err {
            Value::Table(err) => err,
            // Without memory Lua says no more than that.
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

/// Whether a script compiles; the error if not.
pub(crate) fn check(source: &[u8]) -> Result<(), Frame> {
    let lua = new_interpreter(&Rc::default()).map_err(|err| runtime_error(&err))?;
    compile(&lua, source, lua.globals()).map(|_| ())
}

/// The prelude, compiled once for all runs: that would take half of the time of a short script.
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
            // From here on at each instruction: a `pcall` in a loop must not outlive the limit.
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

    // Only text: precompiled code is not checked by Lua 5.1 and can break the interpreter.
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
    let text = text.strip_prefix("syntax error: ").unwrap_or(&text);
    text.lines().next().unwrap_or_default().to_string()
}
