//! Provided: a store for several threads.
//!
//! Each key belongs to one of several [`Store`]s, and each of these has its own lock. So two
//! threads wait for each other only if they use the same part of the keys at the same moment. A
//! lock is held for one step on one key, and never while a thread waits for a client.

use crate::serve::Shelf;
use cache::{Clock, Key, Stats, Store, StoreConfig, Tick};
use hash_ring::hash_key;
// `lib.rs` of the library can replace the standard library's locks for a test.
use crate::sync::{Mutex, MutexGuard};

/// A part with less memory would often have no room for a large item, although all parts together
/// have enough.
const MIN_SHARD_BYTES: usize = 16 << 20;

/// Several [`Store`]s that divide the keys.
pub struct SharedStore {
    shards: Vec<Mutex<Store>>,
    /// The configuration of each part.
    config: StoreConfig,
}

impl SharedStore {
    /// An empty store for this number of threads. All parts together use `config.memory` bytes.
    pub fn new(config: StoreConfig, threads: usize) -> SharedStore {
        let shards = (2 * threads).min(config.memory / MIN_SHARD_BYTES).max(1);
        SharedStore::with_parts(config, shards)
    }

    /// An empty store with this number of parts, at least one.
    pub fn with_parts(config: StoreConfig, shards: usize) -> SharedStore {
        let memory = config.memory / shards;
        let config = StoreConfig { memory, ..config };
        SharedStore {
            shards: (0..shards)
                .map(|_| Mutex::new(Store::new(config)))
                .collect(),
            config,
        }
    }

    fn lock<'s>(&'s self, shard: &'s Mutex<Store>) -> MutexGuard<'s, Store> {
        shard.lock().unwrap_or_else(|poisoned| {
            // A thread panicked in the middle of a step. A cache may lose its items, but it must
            // not return a damaged one.
            let mut store = poisoned.into_inner();
            *store = Store::new(self.config);
            shard.clear_poison();
            store
        })
    }
}

impl Shelf for &SharedStore {
    fn with<R>(&mut self, key: &Key, work: impl FnOnce(&mut Store) -> R) -> R {
        let shard = hash_key(key.as_bytes()) % self.shards.len() as u64;
        work(&mut self.lock(&self.shards[shard as usize]))
    }

    fn flush(&mut self, at: Tick, clock: Clock) {
        for shard in &self.shards {
            self.lock(shard).flush(at, clock);
        }
    }

    fn stats(&mut self) -> Stats {
        let mut total = Stats::default();
        for shard in &self.shards {
            let stats = self.lock(shard).stats();
            total.items += stats.items;
            total.bytes += stats.bytes;
            total.bytes_max += stats.bytes_max;
            total.stored += stats.stored;
            total.evictions += stats.evictions;
            total.hits += stats.hits;
            total.misses += stats.misses;
        }
        total
    }
}
