//! Sorts that are cheap to compile, for use in generic code.
//!
//! The standard sorts are instantiated for each item type, and take longer to compile than most of
//! the simulator's own code.

/// Sorts `items` stably. The actual sorting is done on the keys, by non-generic code.
pub(crate) fn by_key<T>(items: &mut [T], key: impl Fn(&T) -> u64) {
    let mut keys = Vec::with_capacity(items.len());
    for item in items.iter() {
        keys.push(key(item));
    }
    for (index, other) in swaps(&keys).into_iter().enumerate() {
        items.swap(index, other);
    }
}

/// Returns the swaps that sort `keys`. Going from left to right, the item at `i` has to be swapped
/// with the one at `result[i]`.
fn swaps(keys: &[u64]) -> Vec<usize> {
    let mut order: Vec<usize> = (0..keys.len()).collect();
    order.sort_by_key(|index| keys[*index]);

    // Track where the swaps so far have moved each item, and which item is at each index.
    let (mut index_of, mut item_at): (Vec<usize>, Vec<usize>) =
        (0..keys.len()).map(|i| (i, i)).unzip();
    let swap = |(index, item): (usize, usize)| {
        let other = index_of[item];
        let displaced = item_at[index];
        index_of[displaced] = other;
        item_at[other] = displaced;
        other
    };
    order.into_iter().enumerate().map(swap).collect()
}

/// Sorts `items` stably in quadratic time. Use it if there are only a few, or if they're nearly
/// sorted.
pub(crate) fn insertion<T>(items: &mut [T], is_less: impl Fn(&T, &T) -> bool) {
    for mut index in 1..items.len() {
        while index > 0 && is_less(&items[index], &items[index - 1]) {
            items.swap(index, index - 1);
            index -= 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::key::Draw;

    #[test]
    fn both_sorts_agree_with_the_standard_stable_sort() {
        for seed in 0..200 {
            let item = |i| (Draw::new(seed, i).below(8), i);
            let items: Vec<(u64, u64)> = (0..seed % 40).map(item).collect();
            let mut expected = items.clone();
            let mut by_key = items.clone();
            let mut by_insertion = items;

            expected.sort_by_key(|item| item.0);
            super::by_key(&mut by_key, |item| item.0);
            super::insertion(&mut by_insertion, |a, b| a.0 < b.0);
            assert_eq!((&by_key, &by_insertion), (&expected, &expected));
        }
    }
}
