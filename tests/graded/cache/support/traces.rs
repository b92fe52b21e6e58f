//! Measures miss ratios, using requests for objects of varying popularity and a cache whose
//! capacity is a number of objects.

#![allow(dead_code)]

use cache::{Eviction, PolicyKind, Slot};

/// Pseudo-random numbers, always the same for one seed (SplitMix64).
pub struct Random(pub u64);

impl Random {
    pub fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// Returns a number in `0.0..1.0`.
    pub fn part(&mut self) -> f64 {
        (self.next() >> 11) as f64 / (1_u64 << 53) as f64
    }
}

/// Returns each object's probability, most popular first. It's proportional to 1/rank^alpha.
pub fn zipf(objects: u32, alpha: f64) -> Vec<f64> {
    let weights: Vec<f64> = (1..=objects).map(|rank| f64::from(rank).powf(-alpha)).collect();
    let all: f64 = weights.iter().sum();
    weights.iter().map(|weight| weight / all).collect()
}

/// Draws `count` independent requests.
pub fn requests(popularity: &[f64], count: usize, seed: u64) -> Vec<u32> {
    let mut sum = 0.0;
    let up_to: Vec<f64> = popularity
        .iter()
        .map(|p| {
            sum += p;
            sum
        })
        .collect();
    let mut random = Random(seed);
    let last = popularity.len() - 1;
    let draw = |_| {
        let part = random.part();
        up_to.partition_point(|sum| *sum <= part).min(last) as u32
    };
    (0..count).map(draw).collect()
}

/// A cache for a certain number of objects, whatever their sizes.
pub struct Counting {
    policy: Box<dyn Eviction + Send>,
    room: usize,
    /// The slot of each object.
    slots: Vec<Option<Slot>>,
    /// The object in each slot.
    objects: Vec<u32>,
}

impl Counting {
    /// Creates a cache that holds `room` objects, out of `objects` in total.
    pub fn new(policy: PolicyKind, room: usize, objects: usize) -> Counting {
        Counting { policy: policy.policy(), room, slots: vec![None; objects], objects: Vec::new() }
    }

    /// Requests an object, and stores it if it is missing. Returns whether it was a hit.
    pub fn ask(&mut self, object: u32) -> bool {
        if let Some(slot) = self.slots[object as usize] {
            self.policy.hit(slot);
            return true;
        }
        let slot = if self.objects.len() < self.room {
            self.objects.push(object);
            Slot::new(self.objects.len() - 1)
        } else {
            let slot = self.policy.evict().expect("a full cache has an item to evict");
            let gone = std::mem::replace(&mut self.objects[slot.number()], object);
            self.slots[gone as usize] = None;
            slot
        };
        self.slots[object as usize] = Some(slot);
        self.policy.insert(slot, (Random(u64::from(object)).next() >> 32) as u32);
        false
    }

    /// Returns the fraction of requests that miss, ignoring the first `warm_up`.
    pub fn miss_ratio(&mut self, requests: &[u32], warm_up: usize) -> f64 {
        for object in &requests[..warm_up] {
            self.ask(*object);
        }
        let counted = &requests[warm_up..];
        let misses = counted.iter().filter(|object| !self.ask(**object)).count();
        misses as f64 / counted.len() as f64
    }
}

/// Estimates the miss ratio. `there` maps an object's expected number of requests in a time window
/// to the probability that it's cached. The window is chosen so that the cache holds `room` objects
/// on average.
fn missed(popularity: &[f64], room: usize, there: impl Fn(f64) -> f64) -> f64 {
    let (mut low, mut high) = (0.0, 1e12);
    for _ in 0..50 {
        let middle = (low + high) / 2.0;
        if popularity.iter().map(|p| there(p * middle)).sum::<f64>() < room as f64 {
            low = middle;
        } else {
            high = middle;
        }
    }
    1.0 - popularity.iter().map(|p| p * there(p * low)).sum::<f64>()
}

/// Estimates LRU's miss ratio for `room` objects (Che, Tung and Wang, 2002). An object is cached if
/// it was requested within the time it takes to see `room` different objects.
pub fn che(popularity: &[f64], room: usize) -> f64 {
    missed(popularity, room, |asked| 1.0 - (-asked).exp())
}

/// Estimates FIFO's miss ratio. An object is stored after a miss, and hits don't extend its stay.
pub fn fifo(popularity: &[f64], room: usize) -> f64 {
    missed(popularity, room, |asked| asked / (1.0 + asked))
}
