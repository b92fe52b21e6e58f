//! Executes a decoded request against the store, and encodes the response. There's no I/O here,
//! because the connection sends the bytes.
//!
//! The responses use memcached's exact wording, because clients match on it. The meta commands are
//! in `serve/meta.rs`.

mod meta;

use cache::wire::{Command, Keys, Refusal, Request};
use cache::{Clock, Counted, Delta, Expiry, Item, Key, Mode, Stats, Store, Stored, Tick, expiry};

/// Once a `get` has produced this much output, it pauses so that the caller can send it.
const CHUNK_BYTES: usize = 64 << 10;

/// The response to `version`. Clients use the number to work out what a server supports.
const VERSION: &str = "VERSION 1.6.18-workbook";

const TOO_LARGE: &str = "SERVER_ERROR object too large for cache";
const OUT_OF_MEMORY: &str = "SERVER_ERROR out of memory storing object";
const NOT_A_NUMBER: &str = "CLIENT_ERROR cannot increment or decrement non-numeric value";

/// The storage that requests run against: either one [`Store`], or several shards that each have
/// their own lock.
pub trait Shelf {
    /// Runs `work` with exclusive access to the store that's responsible for `key`.
    fn with<R>(&mut self, key: &Key, work: impl FnOnce(&mut Store) -> R) -> R;
    /// Calls [`Store::flush`] on every store.
    fn flush(&mut self, at: Tick, clock: Clock);
    /// Returns the statistics, summed over all stores.
    fn stats(&mut self) -> Stats;
    /// Returns extra names and values for `stats` that only a server knows, such as its number of
    /// connections.
    fn facts(&mut self) -> Vec<(&'static str, String)> {
        Vec::new()
    }
}

impl Shelf for Store {
    fn with<R>(&mut self, _: &Key, work: impl FnOnce(&mut Store) -> R) -> R {
        work(self)
    }

    fn flush(&mut self, at: Tick, clock: Clock) {
        Store::flush(self, at, clock);
    }

    fn stats(&mut self) -> Stats {
        Store::stats(self)
    }
}

/// What the connection has to do after calling [`serve`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[must_use]
pub enum Then {
    /// The request is done. Continue with the next one.
    Continue,
    /// The response isn't complete. Send `out`, clear it, and call [`serve`] again with the same
    /// request. This way, a client that asks for a thousand large items and never reads them only
    /// ties up the memory for one.
    Again,
    /// Send `out`, and close the connection.
    Close,
}

/// Executes a request and appends its response to `out`, unless the request has `noreply`.
pub fn serve(
    request: &mut Request<'_>,
    shelf: &mut impl Shelf,
    clock: Clock,
    out: &mut Vec<u8>,
) -> Then {
    let start = out.len();
    let then = execute(&mut request.command, shelf, clock, out);
    if request.noreply {
        out.truncate(start);
    }
    then
}

fn execute(
    command: &mut Command<'_>,
    shelf: &mut impl Shelf,
    clock: Clock,
    out: &mut Vec<u8>,
) -> Then {
    let line = match command {
        Command::Get { keys, cas, touch } => {
            let touch = touch.map(|exptime| expiry(exptime, clock));
            return get(keys, *cas, touch, shelf, clock, out);
        }
        Command::Put {
            mode,
            key,
            flags,
            exptime,
            value,
        } => {
            let expiry = expiry(*exptime, clock);
            let put = |store: &mut Store| store.put(*mode, key, value, *flags, expiry, clock);
            match shelf.with(key, put) {
                Stored::Stored => "STORED",
                Stored::NotStored => "NOT_STORED",
                Stored::Exists => "EXISTS",
                Stored::NotFound => "NOT_FOUND",
                Stored::TooLarge => TOO_LARGE,
                Stored::OutOfMemory => OUT_OF_MEMORY,
            }
        }
        Command::TooLarge { mode, key } => {
            // Nobody may read the old value after a `set`, even if the `set` failed.
            if *mode == Mode::Set {
                shelf.with(key, |store| store.delete(key, clock));
            }
            TOO_LARGE
        }
        Command::Delete { key } => {
            if shelf.with(key, |store| store.delete(key, clock)) {
                "DELETED"
            } else {
                "NOT_FOUND"
            }
        }
        Command::Count { key, delta } => count(key, *delta, shelf, clock, out),
        Command::Touch { key, exptime } => {
            let expiry = expiry(*exptime, clock);
            if shelf.with(key, |store| store.touch(key, expiry, clock)) {
                "TOUCHED"
            } else {
                "NOT_FOUND"
            }
        }
        Command::Meta(meta) => return meta::serve(meta, shelf, clock, out),
        Command::Nothing => "MN",
        Command::FlushAll { exptime } => flush(*exptime, shelf, clock),
        Command::Version => VERSION,
        Command::Verbosity => "OK",
        Command::Stats(group) => stats(group, shelf, clock, out),
        Command::Quit => return Then::Close,
        Command::Refused(err) => err.as_str(),
    };

    put_line(line, out);
    match command {
        Command::Refused(Refusal::LongLine) => Then::Close,
        _ => Then::Continue,
    }
}

/// Handles `get` and its variants by appending each item that exists, in the order requested. This
/// consumes `keys`, so a call after [`Then::Again`] picks up where the last one stopped.
fn get(
    keys: &mut Keys<'_>,
    cas: bool,
    touch: Option<Expiry>,
    shelf: &mut impl Shelf,
    clock: Clock,
    out: &mut Vec<u8>,
) -> Then {
    for key in keys {
        shelf.with(&key, |store| {
            if let Some(item) = store.get(&key, clock) {
                put_item(&item, cas, out);
                if let Some(expiry) = touch {
                    store.touch(&key, expiry, clock);
                }
            }
        });
        if out.len() >= CHUNK_BYTES {
            return Then::Again;
        }
    }

    put_line("END", out);
    Then::Continue
}

/// Appends `VALUE <key> <flags> <length> [<cas>]`, followed by the value on a line of its own.
fn put_item(item: &Item<'_>, cas: bool, out: &mut Vec<u8>) {
    out.reserve(item.key.len() + item.value.len() + 64);
    out.extend_from_slice(b"VALUE ");
    out.extend_from_slice(item.key);
    put_number(" ", item.flags, out);
    put_number(" ", item.value.len(), out);
    if cas {
        put_number(" ", item.cas.0, out);
    }

    out.extend_from_slice(b"\r\n");
    out.extend_from_slice(item.value);
    out.extend_from_slice(b"\r\n");
}

/// Handles `incr` and `decr`. Returns the error line, or appends the new value and returns `""`.
/// Either way, the caller ends the line.
fn count(
    key: &Key,
    delta: Delta,
    shelf: &mut impl Shelf,
    clock: Clock,
    out: &mut Vec<u8>,
) -> &'static str {
    match shelf.with(key, |store| store.count(key, delta, clock)) {
        Counted::Now(number) => {
            put_number("", number, out);
            ""
        }
        Counted::NotFound => "NOT_FOUND",
        Counted::NotANumber => NOT_A_NUMBER,
        Counted::OutOfMemory => OUT_OF_MEMORY,
    }
}

fn flush(exptime: i64, shelf: &mut impl Shelf, clock: Clock) -> &'static str {
    let at = match expiry(exptime, clock) {
        Expiry::At(at) => at.max(clock.now),
        Expiry::Never => clock.now,
    };
    shelf.flush(at, clock);
    "OK"
}

/// Handles `stats <group>`, and returns the response's last line.
///
/// Plain `stats` lists the counters, and `stats settings` lists what clients look for. We don't
/// have slabs, so the lists about them are empty.
fn stats(group: &[u8], shelf: &mut impl Shelf, clock: Clock, out: &mut Vec<u8>) -> &'static str {
    let stats = shelf.stats();
    let now = clock.began + i64::from(clock.now.0);
    let mut put = |name: &str, value: &str| {
        for part in ["STAT ", name, " ", value, "\r\n"] {
            out.extend_from_slice(part.as_bytes());
        }
    };

    match group {
        b"" => {
            put("version", &VERSION["VERSION ".len()..]);
            put("uptime", &clock.now.0.to_string());
            put("time", &now.to_string());
            for (name, value) in shelf.facts() {
                put(name, &value);
            }
            for (name, value) in [
                ("curr_items", stats.items),
                ("total_items", stats.stored),
                ("bytes", stats.bytes),
                ("limit_maxbytes", stats.bytes_max),
                ("cmd_get", stats.hits + stats.misses),
                ("get_hits", stats.hits),
                ("get_misses", stats.misses),
                ("evictions", stats.evictions),
            ] {
                put(name, &value.to_string());
            }
        }
        b"settings" => put("maxbytes", &stats.bytes_max.to_string()),
        b"sizes" => put("sizes_status", "disabled"),
        b"items" | b"slabs" => {}
        _ => return Refusal::Unknown.as_str(),
    }
    "END"
}

fn put_line(line: &str, out: &mut Vec<u8>) {
    out.extend_from_slice(line.as_bytes());
    out.extend_from_slice(b"\r\n");
}

fn put_number(prefix: &str, number: impl itoa::Integer, out: &mut Vec<u8>) {
    out.extend_from_slice(prefix.as_bytes());
    out.extend_from_slice(itoa::Buffer::new().format(number).as_bytes());
}
