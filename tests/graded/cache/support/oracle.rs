//! A simple model of a store: a map without limits, and a clock.

#![allow(dead_code)]

use cache::{
    CasUnique, Clock, Counted, Delta, Expiry, Item, Key, Mode, Store, StoreConfig, Stored, Tick,
};
use sim::internal::{Map, Set};

pub fn key(name: &str) -> Key {
    Key::new(name).expect("a key")
}

/// Second `now` of a store that started on 2026-01-01.
pub fn at(now: u32) -> Clock {
    Clock { now: Tick(now), began: 1_767_225_600 }
}

/// A store without eviction, for small items.
pub fn small_store() -> Store {
    Store::new(StoreConfig { memory: 10_000, item_max: 100, ..StoreConfig::default() })
}

/// An operation on one key, or on all.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Op {
    Get,
    Put(Mode, &'static str, Expiry),
    /// A cas with the CAS number that was read last.
    Swap(&'static str),
    Delete,
    Count(Delta),
    Touch(Expiry),
    /// A flush after this many seconds.
    Flush(u32),
    /// This many seconds pass.
    Wait(u32),
}

#[derive(Clone, PartialEq, Debug)]
struct Kept {
    value: Vec<u8>,
    flags: u32,
    expiry: Expiry,
    change: u64,
    used: u32,
    fetched: bool,
}

/// A store, and the model with which it must agree.
pub struct Pair {
    store: Store,
    items: Map<Key, Kept>,
    flush: Option<u32>,
    now: u32,
    change: u64,
    /// The CAS number of each change, as the store shows it.
    numbers: Map<u64, CasUnique>,
    /// The change that was read last.
    read: Map<Key, u64>,
}

impl Pair {
    pub fn new() -> Pair {
        Pair {
            store: small_store(),
            items: Map::new(),
            flush: None,
            now: 10,
            change: 0,
            numbers: Map::new(),
            read: Map::new(),
        }
    }

    /// Applies `op` to the store and the model, and describes the first difference, if any.
    pub fn step(&mut self, key: &Key, op: Op) -> Option<String> {
        let (seen, wanted) = (self.ask(key, op), self.answer(key, op));
        if seen != wanted {
            return Some(format!("{seen} instead of {wanted}"));
        }
        self.forget();
        let keys: Set<Key> = self.items.keys().chain([key]).cloned().collect();
        keys.iter().find_map(|key| self.difference(key))
    }

    fn ask(&mut self, key: &Key, op: Op) -> String {
        let (store, clock) = (&mut self.store, at(self.now));
        match op {
            Op::Get => tell(store.get(key, clock)),
            Op::Put(mode, value, expiry) => {
                format!("{:?}", store.put(mode, key, value.as_bytes(), 7, expiry, clock))
            }
            Op::Swap(value) => {
                let read = self.read.get(key).and_then(|change| self.numbers.get(change));
                let mode = Mode::Cas(read.copied().unwrap_or(CasUnique(u64::MAX)));
                let put = store.put(mode, key, value.as_bytes(), 9, Expiry::Never, clock);
                format!("{put:?}")
            }
            Op::Delete => store.delete(key, clock).to_string(),
            Op::Count(delta) => format!("{:?}", store.count(key, delta, clock)),
            Op::Touch(expiry) => store.touch(key, expiry, clock).to_string(),
            Op::Flush(delay) => {
                store.flush(Tick(self.now + delay), clock);
                String::new()
            }
            Op::Wait(_) => String::new(),
        }
    }

    fn answer(&mut self, key: &Key, op: Op) -> String {
        self.forget();
        let old = self.items.get(key).cloned();
        match (op, old) {
            (Op::Get, old) => {
                if let Some(kept) = self.items.get_mut(key) {
                    (kept.used, kept.fetched) = (self.now, true);
                    self.read.insert(key.clone(), kept.change);
                }
                old.map_or("nothing".to_owned(), |kept| show(&kept, self.numbers[&kept.change]))
            }
            (Op::Put(Mode::Add, ..), Some(_)) => format!("{:?}", Stored::NotStored),
            (Op::Put(Mode::Replace | Mode::Append | Mode::Prepend, ..), None) => {
                format!("{:?}", Stored::NotStored)
            }
            (Op::Put(Mode::Append, end, _), Some(old)) => {
                self.keep(key, [&old.value, end.as_bytes()].concat(), old.flags, old.expiry)
            }
            (Op::Put(Mode::Prepend, start, _), Some(old)) => {
                self.keep(key, [start.as_bytes(), &old.value].concat(), old.flags, old.expiry)
            }
            (Op::Put(_, value, expiry), _) => self.keep(key, value.into(), 7, expiry),
            (Op::Swap(_), None) => format!("{:?}", Stored::NotFound),
            (Op::Swap(value), Some(old)) => match self.read.get(key) {
                Some(change) if *change == old.change => {
                    self.keep(key, value.into(), 9, Expiry::Never)
                }
                _ => format!("{:?}", Stored::Exists),
            },
            (Op::Delete, old) => {
                self.items.remove(key);
                old.is_some().to_string()
            }
            (Op::Count(_), None) => format!("{:?}", Counted::NotFound),
            (Op::Count(delta), Some(old)) => {
                let number = String::from_utf8(old.value).expect("text").parse::<u64>();
                let Ok(number) = number else { return format!("{:?}", Counted::NotANumber) };
                let number = match delta {
                    Delta::Up(by) => number.wrapping_add(by),
                    Delta::Down(by) => number.saturating_sub(by),
                };
                self.keep(key, number.to_string().into(), old.flags, old.expiry);
                format!("{:?}", Counted::Now(number))
            }
            (Op::Touch(expiry), old) => {
                if let Some(kept) = self.items.get_mut(key) {
                    kept.expiry = expiry;
                }
                old.is_some().to_string()
            }
            (Op::Flush(delay), _) => {
                self.flush = Some(self.now + delay);
                String::new()
            }
            (Op::Wait(seconds), _) => {
                self.now += seconds;
                String::new()
            }
        }
    }

    fn keep(&mut self, key: &Key, value: Vec<u8>, flags: u32, expiry: Expiry) -> String {
        self.change += 1;
        let (change, used, fetched) = (self.change, self.now, false);
        self.items.insert(key.clone(), Kept { value, flags, expiry, change, used, fetched });
        format!("{:?}", Stored::Stored)
    }

    /// Removes what must no longer be visible.
    fn forget(&mut self) {
        if self.flush.is_some_and(|tick| tick <= self.now) {
            self.flush = None;
            self.items.clear();
        }
        let now = self.now;
        self.items.retain(|_, kept| match kept.expiry {
            Expiry::Never => true,
            Expiry::At(Tick(end)) => now < end,
        });
    }

    /// Describes how the store's item for `key` differs from the model's, if it does.
    fn difference(&mut self, key: &Key) -> Option<String> {
        let seen = self.store.peek(key, at(self.now));
        let cas = seen.map(|item| item.cas);
        let seen = tell(seen);
        let kept = self.items.get(key);
        if let (Some(kept), Some(cas)) = (kept, cas)
            && !self.numbers.contains_key(&kept.change)
        {
            if self.numbers.values().any(|old| *old == cas) {
                return Some(format!(
                    "the right result, but {key:?} changed and now has {cas:?}, a number that was used before"
                ));
            }
            self.numbers.insert(kept.change, cas);
        }
        let wanted = kept.map_or("nothing".to_owned(), |kept| {
            let number = self.numbers.get(&kept.change);
            show(kept, number.copied().unwrap_or_default())
        });
        let text = || format!("the right result, but then {key:?} is {seen} instead of {wanted}");
        (seen != wanted).then(text)
    }
}

fn tell(item: Option<Item<'_>>) -> String {
    let Some(item) = item else { return "nothing".to_owned() };
    let kept = Kept {
        value: item.value.into(),
        flags: item.flags,
        expiry: item.expiry,
        change: 0,
        used: item.used.0,
        fetched: item.fetched,
    };
    show(&kept, item.cas)
}

fn show(kept: &Kept, cas: CasUnique) -> String {
    let Kept { value, flags, expiry, used, fetched, .. } = kept;
    let value = value.escape_ascii();
    let read = if *fetched { "read" } else { "unread" };
    format!("\"{value}\" with flags {flags}, {expiry:?}, {cas:?}, last used at {used}, {read}")
}
