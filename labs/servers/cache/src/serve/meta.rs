//! Carries out the meta commands, each as one step on the store that contains its key.
//!
//! An answer starts with a code of two letters. It repeats the letters of some flags of the
//! request, followed by the information that each of them asks for.

use super::{NOT_A_NUMBER, OUT_OF_MEMORY, Shelf, TOO_LARGE, Then, put_line, put_number};
use base64::Engine;
use base64::prelude::BASE64_STANDARD as STANDARD;
use cache::wire::{Meta, Verb};
use cache::{Clock, Counted, Delta, Expiry, Item, Marks, Mode, Store, Stored, expiry};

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

/// `mg`. The client that gets `W` must fetch a new value. Until it is stored, the other clients get
/// `Z`. `X` means that the value is stale. Like all of these functions, it returns whether a client
/// with the flag `q` wants no answer.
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
        put_flags(meta, b"", None, clock, out);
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
    put_flags(meta, b"stcflh", Some(&item), clock, out);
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

/// `ms`. With the flag `I`, a value that is older than the existing one is stored, and marked as
/// stale.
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
    put_flags(meta, b"c", item.flatten().as_ref(), clock, out);
    out.extend_from_slice(b"\r\n");
    stored == Stored::Stored
}

/// `md`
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
    put_flags(meta, b"", None, clock, out);
    out.extend_from_slice(b"\r\n");
    code == "HD"
}

/// `ma`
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
    put_flags(meta, b"ct", item.as_ref(), clock, out);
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

/// `me`: for debugging. There are no slabs here, so there is no `cls`.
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

/// Answers with a line that is also sent to a client with the flag `q`.
fn fail(line: &str, out: &mut Vec<u8>) -> bool {
    put_line(line, out);
    false
}

/// `VA` and the length of the value, or `HD` if no value follows.
fn put_code(length: Option<usize>, out: &mut Vec<u8>) {
    match length {
        Some(length) => put_number("VA ", length, out),
        None => out.extend_from_slice(b"HD"),
    }
}

/// Answers the flags of the request in their order. Only the information in `supported` is returned of
/// an item.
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
            // For a value that `ms` has not stored.
            (b'c', None) if supported == b"c" => put_number(" c", 0, out),
            // The flags after this one refer to the new time.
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

/// For how many seconds the item has not been used. Another thread may have used it a second after
/// this one read the clock.
fn idle_seconds(item: &Item<'_>, clock: Clock) -> u32 {
    clock.now.0.saturating_sub(item.used.0)
}

fn seconds_left(expires: Expiry, clock: Clock) -> i64 {
    match expires {
        Expiry::Never => -1,
        Expiry::At(end) => i64::from(end.0) - i64::from(clock.now.0),
    }
}

/// The key as it was sent.
fn put_key(meta: &Meta<'_>, out: &mut Vec<u8>) {
    if meta.options.base64 {
        out.extend_from_slice(STANDARD.encode(meta.key.as_bytes()).as_bytes());
        out.extend_from_slice(b" b");
    } else {
        out.extend_from_slice(meta.key.as_bytes());
    }
}
