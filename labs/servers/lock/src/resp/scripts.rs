//! The commands `EVAL`, `EVALSHA` and `SCRIPT`, and the script cache behind them. The interpreter
//! is in [`crate::script`].

use super::commands::{LookupError, find, not_an_integer};
use super::reply::Response;
use super::session::{Client, Session};
use super::strings::has_valid_flush_mode;
use super::turn::Turn;
use crate::script;
use crate::wire::{Command, Frame, Pipeline, integer};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The cache's capacity, in scripts.
const MAX_SCRIPTS: usize = 1024;
/// The cache's capacity, in bytes of source code.
const MAX_BYTES: usize = 4 << 20;

/// The scripts that clients can call by their SHA-1. As in Redis, they don't survive a restart, and
/// the `NOSCRIPT` error makes a client send its script again.
///
/// When the cache is full, it evicts all the scripts that aren't pinned. If that isn't enough,
/// `SCRIPT LOAD` fails, and `EVAL` runs its script without caching it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Scripts {
    by_sha: BTreeMap<String, CachedScript>,
    bytes: usize,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct CachedScript {
    source: Arc<[u8]>,
    /// Set by `SCRIPT LOAD`, whose client relies on the script staying in the cache.
    pinned: bool,
}

#[derive(Clone, Copy, PartialEq)]
enum Retention {
    Evictable,
    Pinned,
}

impl Scripts {
    /// Caches a script if there's room, and returns whether it's now in the cache.
    fn insert(&mut self, sha: &str, source: &[u8], retention: Retention) -> bool {
        let pinned = retention == Retention::Pinned;
        if let Some(cached) = self.by_sha.get_mut(sha) {
            cached.pinned |= pinned;
            return true;
        }

        if !self.has_room(source) {
            self.by_sha.retain(|_, cached| cached.pinned);
            self.bytes = self.by_sha.values().map(|cached| cached.source.len()).sum();
        }

        let fits = self.has_room(source);
        if fits {
            self.bytes += source.len();
            let source = source.into();
            self.by_sha
                .insert(sha.into(), CachedScript { source, pinned });
        }
        fits
    }

    fn has_room(&self, source: &[u8]) -> bool {
        self.by_sha.len() < MAX_SCRIPTS && self.bytes + source.len() <= MAX_BYTES
    }
}

/// `EVAL script numkeys [key …] [arg …]`
pub(crate) fn eval(turn: &mut Turn<'_, '_>, client: &Client<'_>, cmd: Command<'_>) -> Response {
    let source: Arc<[u8]> = cmd.arg(1).into();
    let sha = script::sha1_hex(&source);
    turn.server
        .scripts
        .insert(&sha, &source, Retention::Evictable);
    run_script(turn, client, cmd, &source, &sha)
}

/// `EVALSHA sha1 numkeys [key …] [arg …]`
pub(crate) fn evalsha(turn: &mut Turn<'_, '_>, client: &Client<'_>, cmd: Command<'_>) -> Response {
    let sha = String::from_utf8_lossy(cmd.arg(1)).to_ascii_lowercase();
    match turn.server.scripts.by_sha.get(&sha).cloned() {
        Some(cached) => run_script(turn, client, cmd, &cached.source, &sha),
        None => Response::error("NOSCRIPT No matching script. Please use EVAL."),
    }
}

fn run_script(
    turn: &mut Turn<'_, '_>,
    client: &Client<'_>,
    cmd: Command<'_>,
    source: &[u8],
    sha: &str,
) -> Response {
    let Some(key_count) = integer(cmd.arg(2)) else {
        return not_an_integer();
    };
    let Ok(key_count) = usize::try_from(key_count) else {
        return Response::error("ERR Number of keys can't be negative");
    };
    if key_count > cmd.len() - 3 {
        return Response::error("ERR Number of keys can't be greater than number of args");
    }

    let keys = cmd.from(3).take(key_count);
    let args = cmd.from(3 + key_count);
    let script = script::Script {
        source,
        sha,
        keys: keys.collect(),
        args: args.collect(),
        protocol: client.session.protocol,
        seed: turn.cx.choose(u32::MAX),
    };
    let turn = RefCell::new(turn);
    Response::Frame(script.run(|pipeline| call(&mut turn.borrow_mut(), pipeline)))
}

/// Runs the command of a script's `redis.call` or `redis.pcall`, within the script's step.
fn call(turn: &mut Turn<'_, '_>, pipeline: &Pipeline) -> Frame {
    let Some(command) = pipeline.get(0).filter(|cmd| !cmd.is_empty()) else {
        return Frame::error("ERR Please specify at least one argument for this redis lib call");
    };
    let spec = match find(command) {
        Ok(spec) if spec.flags.contains("noscript") => {
            return Frame::error("ERR This Redis command is not allowed from script");
        }
        Ok(spec) => spec,
        Err(LookupError::Arguments(_)) => {
            return Frame::error("ERR Wrong number of args calling Redis command from script");
        }
        Err(_) => return Frame::error("ERR Unknown Redis command called from script"),
    };

    let mut client = Client {
        id: 0,
        session: &mut Session::default(),
        close: &mut false,
        may_wait: false,
    };
    (spec.run)(turn, &mut client, command).into_frame()
}

/// `SCRIPT LOAD script`
pub(crate) fn load(turn: &mut Turn<'_, '_>, cmd: Command<'_>) -> Response {
    let source = cmd.arg(2);
    if let Err(err) = script::check(source) {
        return Response::Frame(err);
    }

    let sha = script::sha1_hex(source);
    if !turn.server.scripts.insert(&sha, source, Retention::Pinned) {
        return Response::error(
            "ERR no room for another script: SCRIPT FLUSH forgets those that are there",
        );
    }
    Response::Frame(Frame::bulk(sha))
}

/// `SCRIPT EXISTS sha1 …`
pub(crate) fn exists(turn: &mut Turn<'_, '_>, cmd: Command<'_>) -> Response {
    let is_cached = |sha: &[u8]| {
        let sha = String::from_utf8_lossy(sha).to_ascii_lowercase();
        Frame::Integer(i64::from(turn.server.scripts.by_sha.contains_key(&sha)))
    };
    Response::Frame(Frame::Array(cmd.from(2).map(is_cached).collect()))
}

/// `SCRIPT FLUSH [ASYNC | SYNC]`
pub(crate) fn flush(turn: &mut Turn<'_, '_>, cmd: Command<'_>) -> Response {
    if !has_valid_flush_mode(cmd, 2) {
        return Response::error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
    }
    turn.server.scripts = Scripts::default();
    Response::Ok
}
