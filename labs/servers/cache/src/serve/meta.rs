//! memcached's meta commands: `mg`, `ms`, `md`, `ma` and `me`.
//!
//! A response starts with a two-letter code, followed by the values that the request's flags asked
//! for. For example, `mg foo s t` might get `HD s5 t-1`: the item has 5 bytes and never expires.
//!
//! Each command's handler returns true if its response is the uninteresting one, which a client can
//! suppress with the `q` flag. That's a miss for `mg`, and success for the commands that write.

use super::{NOT_A_NUMBER, OUT_OF_MEMORY, Shelf, TOO_LARGE, Then, put_line, put_number};
use base64::Engine;
use base64::prelude::BASE64_STANDARD as STANDARD;
use cache::wire::{Meta, Verb};
use cache::{Clock, Counted, Delta, Expiry, Item, Marks, Mode, Store, Stored, expiry};

// The flags about an item that each command reports: its size (`s`), time to live (`t`), CAS token
// (`c`), client flags (`f`), time since its last use (`l`), and whether it has had a hit (`h`).
const GET_FLAGS: &[u8] = b"stcflh";
const SET_FLAGS: &[u8] = b"c";
const COUNT_FLAGS: &[u8] = b"ct";
const NO_ITEM_FLAGS: &[u8] = b"";

/// Executes a meta command atomically, and appends its response to `out`.
pub(super) fn serve(
    meta: &Meta<'_>,
    shelf: &mut impl Shelf,
    clock: Clock,
    out: &mut Vec<u8>,
) -> Then {
    let start = out.len();
    let can_omit = shelf.with(&meta.key, |store| match meta.verb {
        Verb::Get => get(meta, store, clock, out),
        Verb::Set(value) => set(meta, value, store, clock, out),
        Verb::Delete => delete(meta, store, clock, out),
        Verb::Count => count(meta, store, clock, out),
        Verb::Debug => debug(meta, store, clock, out),
    });
    if can_omit && meta.options.quiet {
        out.truncate(start);
    }
    Then::Continue
}

/// Handles `mg` (get).
///
/// The client that gets the `W` flag has won the job of fetching a new value. Until that value is
/// stored, other clients get `Z`. `X` means that the value is stale.
fn get(meta: &Meta<'_>, store: &mut Store, clock: Clock, out: &mut Vec<u8>) -> bool {
    let key = &meta.key;
    let options = &meta.options;
    let create_with = options.vivify.filter(|_| store.peek(key, clock).is_none());
    if let Some(exptime) = create_with {
        store.put(Mode::Add, key, b"", 0, expiry(exptime, clock), clock);
    }

    let item = if options.no_use {
        store.peek(key, clock)
    } else {
        store.get(key, clock)
    };
    let Some(item) = item else {
        out.extend_from_slice(b"EN");
        put_flags(meta, NO_ITEM_FLAGS, None, clock, out);
        out.extend_from_slice(b"\r\n");
        return true;
    };

    let marks = item.marks;
    let expires_soon = || match (
        item.expiry,
        options.recache.map(|exptime| expiry(exptime, clock)),
    ) {
        (Expiry::At(end), Some(Expiry::At(threshold))) => end < threshold,
        _ => false,
    };
    let wins = !marks.won && (create_with.is_some() || marks.stale || expires_soon());

    put_code(options.value.then_some(item.value.len()), out);
    put_flags(meta, GET_FLAGS, Some(&item), clock, out);
    for (is_set, letter) in [(marks.won, b" Z"), (marks.stale, b" X"), (wins, b" W")] {
        if is_set {
            out.extend_from_slice(letter);
        }
    }
    out.extend_from_slice(b"\r\n");
    if options.value {
        out.extend_from_slice(item.value);
        out.extend_from_slice(b"\r\n");
    }

    if wins {
        store.mark(key, Marks { won: true, ..marks });
    }
    if let Some(exptime) = options.ttl {
        store.touch(key, expiry(exptime, clock), clock);
    }
    false
}

/// Handles `ms` (set). With the `I` flag, a value whose CAS token is older than the item's is
/// stored anyway, and marked as stale.
fn set(meta: &Meta<'_>, value: &[u8], store: &mut Store, clock: Clock, out: &mut Vec<u8>) -> bool {
    let key = &meta.key;
    let options = &meta.options;
    let mode = match (options.mode.unwrap_or(b'S'), options.cas) {
        (b'S' | b'R', Some(cas)) => Mode::Cas(cas),
        (b'S', None) => Mode::Set,
        (b'R', None) => Mode::Replace,
        (b'E', _) => Mode::Add,
        (b'A', _) => Mode::Append,
        (b'P', _) => Mode::Prepend,
        _ => return fail("CLIENT_ERROR invalid mode for ms M token", out),
    };

    let expires = options
        .ttl
        .map_or(Expiry::Never, |exptime| expiry(exptime, clock));
    let flags = options.client_flags;
    let old = options.cas.and_then(|expected| {
        let old = store.peek(key, clock)?;
        Some((expected, old.cas, old.expiry, old.marks))
    });
    let stored = match (mode, old) {
        (Mode::Append | Mode::Prepend, Some((expected, cas, ..))) if expected != cas => {
            Stored::Exists
        }
        (Mode::Cas(_), Some((expected, cas, expires, marks)))
            if options.invalidate && expected < cas =>
        {
            let stored = store.put(Mode::Set, key, value, flags, expires, clock);
            let stale = true;
            store.mark(key, Marks { stale, ..marks });
            stored
        }
        _ => store.put(mode, key, value, flags, expires, clock),
    };

    let code = match stored {
        Stored::Stored => "HD",
        Stored::NotStored => "NS",
        Stored::Exists => "EX",
        Stored::NotFound => "NF",
        Stored::TooLarge => return fail(TOO_LARGE, out),
        Stored::OutOfMemory => return fail(OUT_OF_MEMORY, out),
    };
    out.extend_from_slice(code.as_bytes());
    let item = (stored == Stored::Stored).then(|| store.peek(key, clock));
    put_flags(meta, SET_FLAGS, item.flatten().as_ref(), clock, out);
    out.extend_from_slice(b"\r\n");
    stored == Stored::Stored
}

/// Handles `md` (delete). With the `I` flag, it marks the item as stale instead.
fn delete(meta: &Meta<'_>, store: &mut Store, clock: Clock, out: &mut Vec<u8>) -> bool {
    let key = &meta.key;
    let options = &meta.options;
    let code = match (store.peek(key, clock).map(|item| item.cas), options.cas) {
        (None, _) => "NF",
        (Some(cas), Some(expected)) if cas != expected => "EX",
        _ if options.invalidate => {
            if let Some(exptime) = options.ttl {
                store.touch(key, expiry(exptime, clock), clock);
            }
            store.mark(
                key,
                Marks {
                    stale: true,
                    won: false,
                },
            );
            "HD"
        }
        _ => {
            store.delete(key, clock);
            "HD"
        }
    };

    out.extend_from_slice(code.as_bytes());
    put_flags(meta, NO_ITEM_FLAGS, None, clock, out);
    out.extend_from_slice(b"\r\n");
    code == "HD"
}

/// Handles `ma` (arithmetic), which increments or decrements a number.
fn count(meta: &Meta<'_>, store: &mut Store, clock: Clock, out: &mut Vec<u8>) -> bool {
    let key = &meta.key;
    let options = &meta.options;
    let amount = options.delta.unwrap_or(1);
    let delta = match options.mode {
        None | Some(b'I' | b'+') => Delta::Up(amount),
        Some(b'D' | b'-') => Delta::Down(amount),
        _ => return fail("CLIENT_ERROR invalid mode for ma M token", out),
    };

    let cas = store.peek(key, clock).map(|item| item.cas);
    let cas_mismatch = cas.is_some() && options.cas.is_some() && cas != options.cas;
    let counted = (!cas_mismatch).then(|| store.count(key, delta, clock));
    let number = match (counted, options.vivify) {
        (Some(Counted::Now(number)), _) => Ok(number),
        (Some(Counted::NotFound), Some(exptime)) => {
            let text = options.initial.to_string();
            let expires = expiry(exptime, clock);
            match store.put(Mode::Add, key, text.as_bytes(), 0, expires, clock) {
                Stored::Stored => Ok(options.initial),
                _ => return fail(OUT_OF_MEMORY, out),
            }
        }
        (Some(Counted::NotFound), None) => Err("NF"),
        (Some(Counted::NotANumber), _) => return fail(NOT_A_NUMBER, out),
        (Some(Counted::OutOfMemory), _) => return fail(OUT_OF_MEMORY, out),
        (None, _) => Err("EX"),
    };

    let text = number.map(|number| number.to_string());
    match &text {
        Ok(text) => put_code(options.value.then_some(text.len()), out),
        Err(code) => out.extend_from_slice(code.as_bytes()),
    }
    let item = text.is_ok().then(|| store.peek(key, clock)).flatten();
    put_flags(meta, COUNT_FLAGS, item.as_ref(), clock, out);
    out.extend_from_slice(b"\r\n");

    let Ok(text) = text else {
        return false;
    };
    if options.value {
        put_line(&text, out);
    }
    if let Some(exptime) = options.ttl {
        store.touch(key, expiry(exptime, clock), clock);
    }
    true
}

/// Handles `me` (debug). We don't have slabs, so the response has no `cls`.
fn debug(meta: &Meta<'_>, store: &mut Store, clock: Clock, out: &mut Vec<u8>) -> bool {
    let Some(item) = store.peek(&meta.key, clock) else {
        return fail("EN", out);
    };

    out.extend_from_slice(b"ME ");
    put_key(meta, out);
    put_number(" exp=", seconds_left(item.expiry, clock), out);
    put_number(" la=", idle_seconds(&item, clock), out);
    put_number(" cas=", item.cas.0, out);
    let fetched = if item.fetched {
        " fetch=yes"
    } else {
        " fetch=no"
    };
    out.extend_from_slice(fetched.as_bytes());
    put_number(" size=", item.key.len() + item.value.len(), out);
    out.extend_from_slice(b"\r\n");
    false
}

/// Appends an error or the miss of an `me`. Returns false, because `q` doesn't suppress those.
fn fail(line: &str, out: &mut Vec<u8>) -> bool {
    put_line(line, out);
    false
}

/// Appends `VA` and the value's length, or `HD` if no value follows.
fn put_code(length: Option<usize>, out: &mut Vec<u8>) {
    match length {
        Some(length) => put_number("VA ", length, out),
        None => out.extend_from_slice(b"HD"),
    }
}

/// Appends the value of each of the request's flags, in order. Flags that ask about the item are
/// skipped unless their letter is in `supported`.
fn put_flags(
    meta: &Meta<'_>,
    supported: &[u8],
    item: Option<&Item<'_>>,
    clock: Clock,
    out: &mut Vec<u8>,
) {
    let mut expires = item.map(|item| item.expiry);
    for (letter, token) in meta.flags() {
        match (letter, item) {
            (b'O', _) => {
                out.extend_from_slice(b" O");
                out.extend_from_slice(token);
            }
            (b'k', _) => {
                out.extend_from_slice(b" k");
                put_key(meta, out);
            }
            // `ms` reports a CAS token of 0 if it didn't store the value.
            (b'c', None) if supported == SET_FLAGS => put_number(" c", 0, out),
            // A `t` after this flag reports the new expiry.
            (b'T', Some(_)) => expires = meta.options.ttl.map(|exptime| expiry(exptime, clock)),
            (_, Some(item)) if supported.contains(&letter) => match letter {
                b's' => put_number(" s", item.value.len(), out),
                b'c' => put_number(" c", item.cas.0, out),
                b'f' => put_number(" f", item.flags, out),
                b'h' => put_number(" h", u8::from(item.fetched), out),
                b'l' => put_number(" l", idle_seconds(item, clock), out),
                _ => put_number(
                    " t",
                    expires.map_or(-1, |expires| seconds_left(expires, clock)),
                    out,
                ),
            },
            _ => {}
        }
    }
}

/// Returns how long ago the item was last used. This saturates, because another thread may have
/// used the item a tick after we read the clock.
fn idle_seconds(item: &Item<'_>, clock: Clock) -> u32 {
    clock.now.0.saturating_sub(item.used.0)
}

/// Returns the time to live, or -1 for an item that never expires.
fn seconds_left(expires: Expiry, clock: Clock) -> i64 {
    match expires {
        Expiry::Never => -1,
        Expiry::At(end) => i64::from(end.0) - i64::from(clock.now.0),
    }
}

/// Appends the key in the encoding that the client used.
fn put_key(meta: &Meta<'_>, out: &mut Vec<u8>) {
    if meta.options.base64 {
        out.extend_from_slice(STANDARD.encode(meta.key.as_bytes()).as_bytes());
        out.extend_from_slice(b" b");
    } else {
        out.extend_from_slice(meta.key.as_bytes());
    }
}
