//! A map and a set that are backed by sorted vectors, for a checker's state.
//!
//! They behave like `BTreeMap` and `BTreeSet`, except that insertion and removal take linear time.
//! In return, they're quick to clone, which the explorer does for every state. They also compile
//! ten times faster, which matters because a lab's checkers have dozens of them.

use std::borrow::Borrow;
use std::fmt::{self, Debug};

/// A map that's sorted by key.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Map<K, V>(Vec<(K, V)>);

/// An occupied or vacant slot in a [`Map`].
pub struct Entry<'m, K, V> {
    map: &'m mut Map<K, V>,
    key: K,
    /// The key's index, or else the index at which to insert it.
    index: Result<usize, usize>,
}

impl<K, V> Map<K, V> {
    /// Creates an empty map.
    pub const fn new() -> Self {
        Map(Vec::new())
    }

    /// Returns the number of keys.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns true if the map has no entries.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Removes all keys.
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// Iterates over the entries, sorted by key.
    pub fn iter(&self) -> Iter<'_, K, V> {
        self.0.iter().map(|(key, value)| (key, value))
    }

    /// Iterates over the entries, sorted by key, with mutable values.
    pub fn iter_mut(&mut self) -> impl DoubleEndedIterator<Item = (&K, &mut V)> {
        self.0.iter_mut().map(|(key, value)| (&*key, value))
    }

    /// Iterates over the keys in order.
    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &K> + Clone {
        self.0.iter().map(|(key, _)| key)
    }

    /// Iterates over the values, sorted by key.
    pub fn values(&self) -> impl DoubleEndedIterator<Item = &V> + Clone {
        self.0.iter().map(|(_, value)| value)
    }

    /// Keeps the keys for which `keep` returns true.
    pub fn retain(&mut self, mut keep: impl FnMut(&K, &mut V) -> bool) {
        self.0.retain_mut(|(key, value)| keep(key, value));
    }

    fn find<Q: Ord + ?Sized>(&self, key: &Q) -> Result<usize, usize>
    where
        K: Borrow<Q>,
    {
        self.0
            .binary_search_by(|(other, _)| other.borrow().cmp(key))
    }

    /// Returns the value for `key`.
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        Some(&self.0[self.find(key).ok()?].1)
    }
}

impl<K: Ord, V> Map<K, V> {
    /// Returns a mutable reference to the value for `key`.
    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        let index = self.find(key).ok()?;
        Some(&mut self.0[index].1)
    }

    /// Iterates over the entries whose keys are at least `first`.
    pub fn starting_at(&self, first: &K) -> Iter<'_, K, V> {
        let (Ok(index) | Err(index)) = self.find(first);
        self.0[index..].iter().map(|(key, value)| (key, value))
    }

    /// Returns true if the map has a value for `key`.
    pub fn contains_key(&self, key: &K) -> bool {
        self.find(key).is_ok()
    }

    /// Sets the value for `key`, and returns the previous one.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        match self.find(&key) {
            Ok(index) => return Some(std::mem::replace(&mut self.0[index].1, value)),
            Err(index) => self.0.insert(index, (key, value)),
        }
        None
    }

    /// Removes the key, and returns its value.
    pub fn remove(&mut self, key: &K) -> Option<V> {
        let index = self.find(key).ok()?;
        Some(self.0.remove(index).1)
    }

    /// Returns the slot for `key`, so that you can read or fill it.
    pub fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        let index = self.find(&key);
        Entry {
            map: self,
            key,
            index,
        }
    }
}

impl<'m, K, V> Entry<'m, K, V> {
    /// Returns the value, after inserting `new()` if the slot is vacant.
    pub fn or_insert_with(self, new: impl FnOnce() -> V) -> &'m mut V {
        let index = self.index.unwrap_or_else(|index| {
            self.map.0.insert(index, (self.key, new()));
            index
        });
        &mut self.map.0[index].1
    }

    /// Returns the value, after inserting `value` if the slot is vacant.
    pub fn or_insert(self, value: V) -> &'m mut V {
        self.or_insert_with(|| value)
    }

    /// Returns the value, after inserting the default if the slot is vacant.
    pub fn or_default(self) -> &'m mut V
    where
        V: Default,
    {
        self.or_insert_with(V::default)
    }
}

/// See [`Map::iter`].
pub type Iter<'m, K, V> =
    std::iter::Map<std::slice::Iter<'m, (K, V)>, fn(&'m (K, V)) -> (&'m K, &'m V)>;

impl<'m, K, V> IntoIterator for &'m Map<K, V> {
    type Item = (&'m K, &'m V);
    type IntoIter = Iter<'m, K, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl<K, V> IntoIterator for Map<K, V> {
    type Item = (K, V);
    type IntoIter = std::vec::IntoIter<(K, V)>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<K: Ord, V> Extend<(K, V)> for Map<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, pairs: I) {
        for (key, value) in pairs {
            self.insert(key, value);
        }
    }
}

impl<K: Ord, V> FromIterator<(K, V)> for Map<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(pairs: I) -> Self {
        let mut map = Map::new();
        map.extend(pairs);
        map
    }
}

impl<K: Ord, V> std::ops::Index<&K> for Map<K, V> {
    type Output = V;

    fn index(&self, key: &K) -> &V {
        self.get(key).expect("the map has this key")
    }
}

impl<K, V> Default for Map<K, V> {
    fn default() -> Self {
        Map::new()
    }
}

impl<K: Debug, V: Debug> Debug for Map<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self).finish()
    }
}

/// A sorted set.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Set<T>(Vec<T>);

impl<T> Set<T> {
    /// Creates an empty set.
    pub const fn new() -> Self {
        Set(Vec::new())
    }

    /// Removes all items.
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// Keeps the items for which `keep` returns true.
    pub fn retain(&mut self, keep: impl FnMut(&T) -> bool) {
        self.0.retain(keep);
    }
}

impl<T: Ord> Set<T> {
    /// Returns true if `item` is in the set.
    pub fn contains(&self, item: &T) -> bool {
        self.0.binary_search(item).is_ok()
    }

    /// Adds `item`, and returns whether it's new.
    pub fn insert(&mut self, item: T) -> bool {
        let Err(index) = self.0.binary_search(&item) else {
            return false;
        };
        self.0.insert(index, item);
        true
    }

    /// Removes `item`, and returns whether it was in the set.
    pub fn remove(&mut self, item: &T) -> bool {
        let Ok(index) = self.0.binary_search(item) else {
            return false;
        };
        self.0.remove(index);
        true
    }
}

/// A set dereferences to a sorted slice, which provides `iter`, `len` and so on.
impl<T> std::ops::Deref for Set<T> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        &self.0
    }
}

impl<'s, T> IntoIterator for &'s Set<T> {
    type Item = &'s T;
    type IntoIter = std::slice::Iter<'s, T>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

impl<T> IntoIterator for Set<T> {
    type Item = T;
    type IntoIter = std::vec::IntoIter<T>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<T: Ord> Extend<T> for Set<T> {
    fn extend<I: IntoIterator<Item = T>>(&mut self, items: I) {
        for item in items {
            self.insert(item);
        }
    }
}

impl<T: Ord> FromIterator<T> for Set<T> {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Self {
        let mut set = Set::new();
        set.extend(items);
        set
    }
}

impl<T> Default for Set<T> {
    fn default() -> Self {
        Set::new()
    }
}

impl<T: Debug> Debug for Set<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(&self.0).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::key::Draw;
    use std::collections::{BTreeMap, BTreeSet};

    #[test]
    fn map_and_set_behave_like_the_standard_collections() {
        let mut map = Map::new();
        let mut set = Set::new();
        let mut tree = BTreeMap::new();
        let mut tree_set = BTreeSet::new();

        for step in 0..2_000 {
            let draw = Draw::new(0, step);
            let key = draw.below(20);
            match draw.again(1).below(4) {
                0 => assert_eq!(
                    (map.insert(key, step), set.insert(key)),
                    (tree.insert(key, step), tree_set.insert(key))
                ),
                1 => assert_eq!(
                    (map.remove(&key), set.remove(&key)),
                    (tree.remove(&key), tree_set.remove(&key))
                ),
                2 => assert_eq!(
                    map.entry(key).or_insert(step),
                    tree.entry(key).or_insert(step)
                ),
                _ => assert_eq!(
                    (map.get(&key), set.contains(&key)),
                    (tree.get(&key), tree_set.contains(&key))
                ),
            }
            assert!(map.starting_at(&key).eq(tree.range(key..)));
            assert_eq!(format!("{map:?} {set:?}"), format!("{tree:?} {tree_set:?}"));
        }
    }
}
