//! The cases of one implementation of the lab.

use super::lab::wire::Decoder;
use super::lab::{
    Clock, Eviction, Expiry, Key, Lru, Mode, PolicyKind, Sieve, Slot, Store, StoreConfig, Tick,
};
use crate::compare::{Cases, cycle, workload};
use rand_distr::{Distribution, Zipf};
use std::hint::black_box;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

const ITEMS: usize = 100_000;
const VALUE: [u8; 100] = [b'v'; 100];
const CLOCK: Clock = Clock {
    now: Tick(1),
    began: 1_700_000_000,
};
const POLICIES: [(&str, PolicyKind); 5] = [
    ("fifo", PolicyKind::Fifo),
    ("clock", PolicyKind::Clock),
    ("lru", PolicyKind::Lru),
    ("sieve", PolicyKind::Sieve),
    ("s3-fifo", PolicyKind::S3Fifo),
];

/// The numbers of requested items. Their popularity follows Zipf's law with α = 1.
fn requests(seed: u64) -> Vec<usize> {
    let ranks = Zipf::new(ITEMS as f64, 1.0).expect("there are items");
    let ranks = ranks.sample_iter(workload(seed));
    ranks.take(1 << 18).map(|rank| rank as usize - 1).collect()
}

fn keys() -> Vec<Key> {
    let key = |number| Key::new(format!("item:{number}")).expect("it is a valid key");
    (0..ITEMS).map(key).collect()
}

fn set(store: &mut Store, key: &Key) {
    let _ = black_box(store.put(Mode::Set, key, &VALUE, 0, Expiry::Never, CLOCK));
}

/// A store into which every item was written once.
fn filled(config: StoreConfig, keys: &[Key]) -> Store {
    let mut store = Store::new(config);
    keys.iter().for_each(|key| set(&mut store, key));
    store
}

pub fn add(cases: &mut Cases) {
    codec(cases);
    store(cases);
    for threads in [1, 2] {
        let name = |policy| format!("{policy}, {threads} threads");
        cases.add_timed("shared hit", name("lru"), move || locked::<Lru>(threads));
        cases.add_timed("shared hit", name("sieve"), move || {
            locked::<Sieve>(threads)
        });
        cases.add_timed("shared hit", name("a bit"), move || unlocked(threads));
    }
}

fn codec(cases: &mut Cases) {
    let get = b"get item:12345\r\n".to_vec();
    let set = [b"set item:12345 0 0 100\r\n", &VALUE[..], b"\r\n"].concat();
    for (name, input) in [("get", get), ("set", set)] {
        cases.add("decode", name, move || {
            let (input, mut decoder) = (input.clone(), Decoder::new(1 << 20));
            move || _ = black_box(decoder.advance(black_box(&input)))
        });
    }
}

fn store(cases: &mut Cases) {
    cases.add("store", "get", || {
        let (keys, mut next) = (keys(), cycle(requests(1)));
        let mut store = filled(StoreConfig::default(), &keys);
        move || _ = black_box(store.get(&keys[next()], CLOCK))
    });
    cases.add("store", "set", || {
        let (keys, mut next) = (keys(), cycle(requests(1)));
        let mut store = filled(StoreConfig::default(), &keys);
        move || set(&mut store, &keys[next()])
    });
    for (name, policy) in POLICIES {
        // About a tenth of the items fit. A miss stores its item, and so evicts another one.
        cases.add("read with eviction", name, move || {
            let config = StoreConfig {
                memory: 2 << 20,
                item_max: 1 << 10,
                policy,
            };
            let (keys, mut next) = (keys(), cycle(requests(1)));
            let mut store = filled(config, &keys);
            move || {
                let key = &keys[next()];
                if store.get(key, CLOCK).is_none() {
                    set(&mut store, key);
                }
            }
        });
    }
}

/// Hits in a policy that is behind one lock.
fn locked<P: Eviction + Default + Send>(threads: u64) -> impl FnMut(u64) -> Duration {
    let mut policy = P::default();
    (0..ITEMS).for_each(|item| policy.insert(Slot::new(item), item as u32));
    // On this thread, where the panic of an unwritten task names the task.
    policy.hit(Slot::new(0));
    let policy = Mutex::new(policy);
    on_threads(threads, move |item| {
        let mut policy = policy.lock().expect("no thread has panicked");
        policy.hit(Slot::new(item));
    })
}

/// The hit of SIEVE without a lock.
fn unlocked(threads: u64) -> impl FnMut(u64) -> Duration {
    let visited: Vec<AtomicBool> = (0..ITEMS).map(|_| AtomicBool::new(false)).collect();
    on_threads(threads, move |item| {
        // A bit that is set is not written again, so that each processor can keep a copy of it.
        if !visited[item].load(Ordering::Relaxed) {
            visited[item].store(true, Ordering::Relaxed);
        }
    })
}

/// Divides a number of hits among the threads, and returns the time until all are done.
fn on_threads(threads: u64, hit: impl Fn(usize) + Sync) -> impl FnMut(u64) -> Duration {
    let requests: Vec<Vec<usize>> = (0..threads).map(requests).collect();
    move |hits| {
        let start = Instant::now();
        std::thread::scope(|scope| {
            for own in &requests {
                let items = own.iter().cycle().take((hits / threads) as usize);
                scope.spawn(|| items.for_each(|item| hit(*item)));
            }
        });
        start.elapsed()
    }
}
