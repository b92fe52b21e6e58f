//! A store that several threads can use at the same time.
//!
//! Keys are sharded by hash over several [`Store`]s, each with its own lock, so two threads only
//! wait for each other if they need the same shard. A lock is held for a single operation, and
//! never while a thread waits for a client.

use crate::serve::Shelf;
use cache::{Clock, Key, Stats, Store, StoreConfig, Tick};
use hash_ring::hash_key;
// These are `std`'s locks, unless the `shuttle` feature replaces them for a test.
use crate::sync::{Mutex, MutexGuard};

/// A smaller shard would often have no room for a large item, even though the cache as a whole
/// does.
const MIN_SHARD_BYTES: usize = 16 << 20;

/// A cache that's split into independently locked [`Store`]s.
pub struct SharedStore {
    shards: Vec<Mutex<Store>>,
    /// The configuration of a single shard.
    config: StoreConfig,
}

impl SharedStore {
    /// Creates an empty store with two shards per thread, or fewer if they'd be too small. The
    /// shards split `config.memory` evenly.
    pub fn new(config: StoreConfig, threads: usize) -> SharedStore {
        let shards = (2 * threads).min(config.memory / MIN_SHARD_BYTES).max(1);
        SharedStore::with_parts(config, shards)
    }

    /// Creates an empty store with the given number of shards, which must be at least 1.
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

    /// Locks a shard, and empties it if the lock is poisoned.
    fn lock<'s>(&'s self, shard: &'s Mutex<Store>) -> MutexGuard<'s, Store> {
        shard.lock().unwrap_or_else(|poisoned| {
            // A thread panicked in the middle of an operation. A cache may lose its items, but it
            // must never return a corrupt one.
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
