//! Simple models of the eviction policies, built on linear searches, to compare the real ones with.

#![allow(dead_code)]

use cache::{Eviction, Ghost, Slot};

/// Removes the first matching element, and returns it with its index.
fn take<T>(list: &mut Vec<T>, is: impl Fn(&T) -> bool) -> Option<(usize, T)> {
    let place = list.iter().position(is)?;
    Some((place, list.remove(place)))
}

/// Least recently used: the list is in the order of the last use.
#[derive(Clone, Default)]
pub struct PlainLru(Vec<Slot>);

impl Eviction for PlainLru {
    fn insert(&mut self, slot: Slot, _: u32) {
        self.0.push(slot);
    }
    fn hit(&mut self, slot: Slot) {
        self.remove(slot);
        self.0.push(slot);
    }
    fn remove(&mut self, slot: Slot) {
        take(&mut self.0, |other| *other == slot);
    }
    fn evict(&mut self) -> Option<Slot> {
        take(&mut self.0, |_| true).map(|(_, slot)| slot)
    }
    fn slots(&self) -> Vec<Slot> {
        self.0.clone()
    }
}

/// SIEVE: each slot with its visited bit, and the hand's index. `None` means the oldest slot.
#[derive(Clone, Default)]
pub struct PlainSieve {
    queue: Vec<(Slot, bool)>,
    hand: Option<usize>,
}

impl Eviction for PlainSieve {
    fn insert(&mut self, slot: Slot, _: u32) {
        self.queue.push((slot, false));
    }
    fn hit(&mut self, slot: Slot) {
        let all = self.queue.iter_mut().filter(|(other, _)| *other == slot);
        all.for_each(|(_, visited)| *visited = true);
    }
    fn remove(&mut self, slot: Slot) {
        let Some((place, _)) = take(&mut self.queue, |(other, _)| *other == slot) else { return };
        // The slots after the removed one have moved forward.
        let hand = self.hand.map(|hand| if place < hand { hand - 1 } else { hand });
        self.hand = hand.filter(|hand| *hand < self.queue.len());
    }
    fn evict(&mut self) -> Option<Slot> {
        let mut here = self.hand.unwrap_or(0);
        while self.queue.get(here)?.1 {
            self.queue[here].1 = false;
            here = (here + 1) % self.queue.len();
        }
        self.hand = Some(here);
        let (slot, _) = self.queue[here];
        self.remove(slot);
        Some(slot)
    }
    fn slots(&self) -> Vec<Slot> {
        self.queue.iter().map(|(slot, _)| *slot).collect()
    }
}

/// S3-FIFO: each slot with its hash and its uses.
#[derive(Clone, Default)]
pub struct PlainS3Fifo {
    small: Vec<(Slot, u32, u8)>,
    main: Vec<(Slot, u32, u8)>,
    ghost: Ghost,
}

impl PlainS3Fifo {
    fn evict_from_small(&mut self) -> Option<Slot> {
        let (_, (slot, hash, uses)) = take(&mut self.small, |_| true)?;
        if uses > 1 {
            self.main.push((slot, hash, 0));
            return self.evict();
        }
        self.ghost.insert(hash, self.main.len());
        Some(slot)
    }
    fn evict_from_main(&mut self) -> Option<Slot> {
        let (_, (slot, hash, uses)) = take(&mut self.main, |_| true)?;
        if uses > 0 {
            self.main.push((slot, hash, uses - 1));
            return self.evict();
        }
        Some(slot)
    }
}

impl Eviction for PlainS3Fifo {
    fn insert(&mut self, slot: Slot, hash: u32) {
        let queue = if self.ghost.take(hash) { &mut self.main } else { &mut self.small };
        queue.push((slot, hash, 0));
    }
    fn hit(&mut self, slot: Slot) {
        for (other, _, uses) in self.small.iter_mut().chain(&mut self.main) {
            if *other == slot {
                *uses = 3.min(*uses + 1);
            }
        }
    }
    fn remove(&mut self, slot: Slot) {
        self.small.retain(|(other, ..)| *other != slot);
        self.main.retain(|(other, ..)| *other != slot);
    }
    fn evict(&mut self) -> Option<Slot> {
        if self.small.len() * 10 >= self.small.len() + self.main.len() {
            self.evict_from_small()
        } else {
            self.evict_from_main()
        }
    }
    fn slots(&self) -> Vec<Slot> {
        self.small.iter().chain(&self.main).map(|(slot, ..)| *slot).collect()
    }
}

/// An operation on a policy, with the number of its slot.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Op {
    Insert(usize),
    Hit(usize),
    Remove(usize),
    Evict,
}

/// A policy, its model, and the operations that have been applied to both.
#[derive(Clone)]
pub struct Pair<P, M> {
    policy: P,
    model: M,
    there: Vec<bool>,
    pub history: Vec<Op>,
}

impl<P: Eviction + Default + Clone, M: Eviction + Default + Clone> Pair<P, M> {
    /// Creates a pair with this many slots, all of them free.
    pub fn new(slots: usize) -> Self {
        let (policy, model) = (P::default(), M::default());
        Pair { policy, model, there: vec![false; slots], history: Vec::new() }
    }

    /// Returns the operations that are possible now. A new item gets the first free slot, and
    /// reuses the key of that slot's previous item.
    pub fn ops(&self) -> Vec<Op> {
        let numbers = 0..self.there.len();
        let there = |number: &usize| self.there[*number];
        let new = numbers.clone().find(|number| !there(number)).map(Op::Insert);
        let used = numbers.clone().filter(there).map(Op::Hit);
        let removed = numbers.filter(there).map(Op::Remove);
        new.into_iter().chain(used).chain(removed).chain([Op::Evict]).collect()
    }

    /// Applies `op` to the policy and the model, and describes the first difference, if any.
    pub fn step(&mut self, op: Op) -> Option<String> {
        self.history.push(op);
        let mut gone = (None, None);
        for policy in [&mut self.policy as &mut dyn Eviction, &mut self.model] {
            match op {
                Op::Insert(number) => policy.insert(Slot::new(number), 1_000 + number as u32),
                Op::Hit(number) => policy.hit(Slot::new(number)),
                Op::Remove(number) => policy.remove(Slot::new(number)),
                Op::Evict => gone = (gone.1, policy.evict().map(Slot::number)),
            }
        }
        let (seen, wanted) = gone;
        if seen != wanted {
            let name =
                |slot: Option<usize>| slot.map_or("no slot".into(), |slot| format!("slot {slot}"));
            return Some(format!("{} was evicted instead of {}", name(seen), name(wanted)));
        }
        match op {
            Op::Insert(number) => self.there[number] = true,
            Op::Remove(number) => self.there[number] = false,
            Op::Evict => wanted.into_iter().for_each(|number| self.there[number] = false),
            Op::Hit(_) => {}
        }
        let [seen, wanted] = [self.policy.slots(), self.model.slots()].map(numbers);
        (seen != wanted)
            .then(|| format!("the slots are {seen:?} instead of {wanted:?} (oldest first)"))
    }

    /// Tries every sequence of up to `steps` more operations. Describes the first difference that
    /// it finds, and the operations that led to it.
    pub fn search(&self, steps: usize) -> Option<String> {
        if steps == 0 {
            return None;
        }
        self.ops().into_iter().find_map(|op| {
            let mut next = self.clone();
            match next.step(op) {
                Some(wrong) => Some(format!("after {:?}: {wrong}", next.history)),
                None => next.search(steps - 1),
            }
        })
    }
}

/// The numbers of these slots.
pub fn numbers(slots: Vec<Slot>) -> Vec<usize> {
    slots.into_iter().map(Slot::number).collect()
}
