//! Sorting for generic code. The standard sorts take longer to compile than most of a run's code, once for each type of item.

/// A stable sort. The keys are sorted by code that is compiled only once.
pub(crate) fn by_key<T>(items: &mut [T], key: impl Fn(&T) -> u64) {
    let mut keys = Vec::with_capacity(items.len());
    for item in items.iter() {
        keys.push(key(item));
    }
    for (place, other) in swaps(&keys).into_iter().enumerate() {
        items.swap(place, other);
    }
}

/// For each place in turn, the place with which it must swap its item.
fn swaps(keys: &[u64]) -> Vec<usize> {
    let mut order: Vec<usize> = (0..keys.len()).collect();
    order.sort_by_key(|place| keys[*place]);
    // Where each item is by now, and which item is at each place.
    let (mut place_of, mut item_at): (Vec<usize>, Vec<usize>) =
        (0..keys.len()).map(|i| (i, i)).unzip();
    let swap = |(place, item): (usize, usize)| {
        let (other, displaced) = (place_of[item], item_at[place]);
        (place_of[displaced], item_at[other]) = (other, displaced);
        other
    };
    order.into_iter().enumerate().map(swap).collect()
}

/// An insertion sort, for a few items or for items that are nearly sorted.
pub(crate) fn few<T>(items: &mut [T], is_less: impl Fn(&T, &T) -> bool) {
    for mut place in 1..items.len() {
        while place > 0 && is_less(&items[place], &items[place - 1]) {
            items.swap(place, place - 1);
            place -= 1;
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
            let (mut wanted, mut by_key, mut few) = (items.clone(), items.clone(), items);
            wanted.sort_by_key(|item| item.0);
            super::by_key(&mut by_key, |item| item.0);
            super::few(&mut few, |a, b| a.0 < b.0);
            assert_eq!((&by_key, &few), (&wanted, &wanted));
        }
    }
}
