//! Storing, reading and counting.

use super::*;

#[test]
fn a_stored_item_can_be_read() {
    grade("C-I5 Expiry", |t| {
        let mut store = small_store();
        t.check_eq(get(&mut store, "a", 1), None, "get a from an empty store");
        t.check_eq(set(&mut store, "a", "one", NEVER, 1), Stored::Stored, "set a");
        t.check_eq(set(&mut store, "b", "", NEVER, 1), Stored::Stored, "set b to an empty value");
        t.check_eq(get(&mut store, "a", 2), some("one"), "get a");
        t.check_eq(get(&mut store, "b", 2), some(""), "get b, whose value is empty");
        t.check_eq(set(&mut store, "a", "second", NEVER, 3), Stored::Stored, "set a again");
        t.check_eq(get(&mut store, "a", 3), some("second"), "get a");
        t.check(store.delete(&key("a"), at(4)), "delete returned false, but a exists");
        t.check_eq(get(&mut store, "a", 4), None, "get a after it was deleted");
        t.check(!store.delete(&key("a"), at(4)), "delete returned true, but a was already deleted");
        t.check_eq(store.stats().items, 1, "the number of items");
    });
}

#[test]
fn an_item_cant_be_read_once_it_expires() {
    grade("C-I5 Expiry", |t| {
        let mut store = small_store();
        set(&mut store, "a", "short", until(20), 10);
        t.check_eq(get(&mut store, "a", 19), some("short"), "get a one second before its expiry");
        t.check_eq(get(&mut store, "a", 20), None, "get a at its expiry");
        let stats = store.stats();
        t.check_eq(stats.items, 0, "the number of items after a request found that a had expired");
        t.check_eq((stats.hits, stats.misses), (1, 1), "the stats after two reads (hits, misses)");
        // Each of these commands must treat the item as missing.
        let gone = |t: &mut Test, what: &str, ask: &dyn Fn(&mut Store) -> bool| {
            let mut store = small_store();
            set(&mut store, "a", "5", until(20), 10);
            t.check(
                ask(&mut store),
                format!("{what} found the item a at its expiry, when it should be gone"),
            );
        };
        let put = |store: &mut Store, mode| store.put(mode, &key("a"), b"1", 0, NEVER, at(20));
        gone(t, "add", &|s| put(s, Mode::Add) == Stored::Stored);
        gone(t, "replace", &|s| put(s, Mode::Replace) == Stored::NotStored);
        gone(t, "append", &|s| put(s, Mode::Append) == Stored::NotStored);
        gone(t, "cas", &|s| put(s, Mode::Cas(CasUnique(1))) == Stored::NotFound);
        gone(t, "incr", &|s| s.count(&key("a"), Delta::Up(1), at(20)) == Counted::NotFound);
        gone(t, "touch", &|s| !s.touch(&key("a"), NEVER, at(20)));
        gone(t, "delete", &|s| !s.delete(&key("a"), at(20)));
    });
}

#[test]
fn add_and_replace_check_whether_the_item_exists() {
    grade("C-I4 CasAtomic", |t| {
        let mut store = small_store();
        let mut put =
            |mode, value: &str| store.put(mode, &key("a"), value.as_bytes(), 0, NEVER, at(1));
        for mode in [Mode::Replace, Mode::Append, Mode::Prepend] {
            t.check_eq(put(mode, "x"), Stored::NotStored, format!("{mode:?} without an item"));
        }
        t.check_eq(put(Mode::Cas(CasUnique(1)), "x"), Stored::NotFound, "a cas without an item");
        t.check_eq(put(Mode::Add, "one"), Stored::Stored, "add without an item");
        t.check_eq(put(Mode::Add, "two"), Stored::NotStored, "add when the item exists");
        t.check_eq(put(Mode::Append, ">"), Stored::Stored, "append to an item");
        t.check_eq(put(Mode::Prepend, "<"), Stored::Stored, "prepend to an item");
        t.check_eq(get(&mut store, "a", 1), some("<one>"), "get a");
        let replaced = store.put(Mode::Replace, &key("a"), b"new", 0, NEVER, at(1));
        t.check_eq(replaced, Stored::Stored, "replace an item");
        t.check_eq(get(&mut store, "a", 1), some("new"), "get a");
    });
}

#[test]
fn append_and_prepend_keep_the_flags_and_the_expiry() {
    grade("C-I5 Expiry", |t| {
        for mode in [Mode::Append, Mode::Prepend] {
            let mut store = small_store();
            set(&mut store, "a", "x", until(50), 1);
            store.put(mode, &key("a"), b"x", 99, NEVER, at(2));
            let item = store.peek(&key("a"), at(2)).map(|item| (item.flags, item.expiry));
            t.check_eq(
                item,
                Some((7, until(50))),
                format!("the item after {mode:?} (flags, expiry)"),
            );
            let stats = store.stats();
            let text = format!("the stats after {mode:?}, which is not a read (hits, misses)");
            t.check_eq((stats.hits, stats.misses), (0, 0), text);
        }
    });
}

/// A change that another client makes to the store.
type Change = dyn Fn(&mut Store);

#[test]
fn a_compare_and_set_replaces_only_the_item_that_was_read() {
    grade("C-I4 CasAtomic", |t| {
        let changes: [(&str, &Change); 5] = [
            ("another client set it to the same value", &|s| {
                set(s, "a", "5", NEVER, 2);
            }),
            ("it was deleted and set again", &|s| {
                s.delete(&key("a"), at(2));
                set(s, "a", "5", NEVER, 2);
            }),
            ("another client appended an empty value", &|s| {
                s.put(Mode::Append, &key("a"), b"", 0, NEVER, at(2));
            }),
            ("another client incremented it by 0", &|s| {
                s.count(&key("a"), Delta::Up(0), at(2));
            }),
            ("all items were flushed, and it was set again", &|s| {
                s.flush(Tick(2), at(2));
                set(s, "a", "5", NEVER, 2);
            }),
        ];
        for (what, change) in changes {
            let mut store = small_store();
            set(&mut store, "a", "5", NEVER, 1);
            let read = store.get(&key("a"), at(1)).map(|item| item.cas).unwrap_or_default();
            change(&mut store);
            let stored = store.put(Mode::Cas(read), &key("a"), b"6", 0, NEVER, at(3));
            t.check_eq(
                stored,
                Stored::Exists,
                format!("the result of a cas when, after the read, {what}"),
            );
            t.check_eq(
                get(&mut store, "a", 3),
                some("5"),
                format!("the value after the cas when, after the read, {what}"),
            );
        }
        let mut store = small_store();
        set(&mut store, "a", "5", NEVER, 1);
        let read = store.get(&key("a"), at(1)).map(|item| item.cas).unwrap_or_default();
        set(&mut store, "b", "5", NEVER, 1);
        store.touch(&key("a"), NEVER, at(1));
        let put = |store: &mut Store| store.put(Mode::Cas(read), &key("a"), b"6", 0, NEVER, at(3));
        t.check_eq(
            put(&mut store),
            Stored::Stored,
            "the result of a cas when nobody changed a after the read",
        );
        t.check_eq(put(&mut store), Stored::Exists, "the same cas again");
    });
}

/// Lets three clients read a counter and write it back in a given order. Clients whose cas fails
/// retry. Returns the final value.
fn increments(order: &[usize]) -> Option<String> {
    let mut store = small_store();
    set(&mut store, "n", "0", NEVER, 1);
    let mut read = [None; 3];
    let mut waiting = order.to_vec();
    while let Some(client) = (!waiting.is_empty()).then(|| waiting.remove(0)) {
        let Some((number, cas)) = read[client].take() else {
            let item = store.get(&key("n"), at(1))?;
            let number: u64 = item.value.escape_ascii().to_string().parse().ok()?;
            read[client] = Some((number, item.cas));
            continue;
        };
        let text = (number + 1).to_string();
        let mode = Mode::Cas(cas);
        if store.put(mode, &key("n"), text.as_bytes(), 0, NEVER, at(1)) != Stored::Stored {
            waiting.extend([client, client]);
        }
    }
    get(&mut store, "n", 1)
}

#[test]
fn increments_by_compare_and_set_are_never_lost() {
    grade("C-I4 CasAtomic", |t| {
        // Try every interleaving of three clients with two steps each. Those are the six-digit
        // numbers in base 3 in which each digit appears twice.
        for number in 0..729 {
            let order: Vec<usize> = (0..6).map(|digit| number / 3_usize.pow(digit) % 3).collect();
            if (0..3).all(|client| order.iter().filter(|other| **other == client).count() == 2) {
                let text =
                    format!("the counter after three increments by cas, in the order {order:?}");
                t.check_eq(increments(&order), some("3"), text);
            }
        }
    });
}

#[test]
fn after_a_failed_set_the_old_value_is_gone() {
    grade("C-I8 FailedSetUnlinks", |t| {
        let config = StoreConfig { memory: 10_000, item_max: 20_000, policy: PolicyKind::Refuse };
        let (large, larger) = ("x".repeat(15_000), "x".repeat(20_000));
        for (value, wanted) in [(&large, Stored::OutOfMemory), (&larger, Stored::TooLarge)] {
            let mut store = Store::new(config);
            set(&mut store, "a", "old", NEVER, 1);
            let text = format!("set a to {} bytes", value.len());
            t.check_eq(set(&mut store, "a", value, NEVER, 2), wanted, &text);
            let text = format!("get a after \"{text}\" failed, which must remove the old value");
            t.check_eq(get(&mut store, "a", 2), None, text);
        }
        // A key alone can be too large.
        let long = "k".repeat(101);
        for value in ["", "12345"] {
            let mut store = small_store();
            let text =
                format!("set a key of 101 bytes to {value:?}, with an item limit of 100 bytes");
            t.check_eq(set(&mut store, &long, value, NEVER, 1), Stored::TooLarge, &text);
            t.check_eq(get(&mut store, &long, 1), None, text);
        }
    });
}

#[test]
fn other_failed_storage_commands_change_nothing() {
    grade("C-I8 FailedSetUnlinks", |t| {
        let (large, half) = ("x".repeat(100), "x".repeat(60));
        let mut store = small_store();
        set(&mut store, "a", &half, NEVER, 1);
        let before = store.peek(&key("a"), at(1)).map(|item| item.cas);
        let cas = before.unwrap_or_default();
        let all = [Mode::Add, Mode::Replace, Mode::Append, Mode::Prepend, Mode::Cas(cas)];
        for mode in all {
            let stored = store.put(mode, &key("a"), large.as_bytes(), 0, NEVER, at(1));
            t.check_eq(
                stored,
                Stored::TooLarge,
                format!("{mode:?} with 101 bytes, with an item limit of 100 bytes"),
            );
        }
        for mode in [Mode::Append, Mode::Prepend] {
            // With its key, the smaller of the two results has 101 bytes.
            for more in [&half[..], &half[..40]] {
                let stored = store.put(mode, &key("a"), more.as_bytes(), 0, NEVER, at(1));
                t.check_eq(
                    stored,
                    Stored::NotStored,
                    format!("{mode:?}, when the combined value is too large"),
                );
            }
        }
        let after = store.peek(&key("a"), at(1)).map(|item| item.cas);
        t.check_eq(after, before, "the item's CAS number after seven failed commands");
        let (long, half) = ("k".repeat(41), &half[..30]);
        set(&mut store, &long, half, NEVER, 1);
        for mode in [Mode::Append, Mode::Prepend] {
            let stored = store.put(mode, &key(&long), half.as_bytes(), 0, NEVER, at(1));
            let text = format!("{mode:?}, when the key and the combined value add up to 101 bytes");
            t.check_eq(stored, Stored::NotStored, text);
        }
        for mode in all {
            let stored = store.put(mode, &key("c"), large.as_bytes(), 0, NEVER, at(1));
            t.check_eq(
                stored,
                Stored::TooLarge,
                format!(
                    "{mode:?} without an item, with 101 bytes, with an item limit of 100 bytes"
                ),
            );
        }
        let fits = &large[1..];
        t.check_eq(
            set(&mut store, "b", fits, NEVER, 1),
            Stored::Stored,
            "set 100 bytes, with an item limit of 100 bytes",
        );
        let stored = store.put(Mode::Append, &key("a"), &fits.as_bytes()[..39], 0, NEVER, at(1));
        t.check_eq(
            stored,
            Stored::Stored,
            "Append, when the key and the combined value add up to 100 bytes",
        );
        // The item is not too large, but there is no memory for it.
        let config = StoreConfig { memory: 10_000, item_max: 20_000, policy: PolicyKind::Refuse };
        let (mut store, large) = (Store::new(config), "x".repeat(15_000));
        set(&mut store, "a", "old", NEVER, 1);
        let cas = store.peek(&key("a"), at(1)).map(|item| item.cas).unwrap_or_default();
        for mode in [Mode::Replace, Mode::Append, Mode::Prepend, Mode::Cas(cas)] {
            let stored = store.put(mode, &key("a"), large.as_bytes(), 0, NEVER, at(1));
            t.check_eq(
                stored,
                Stored::OutOfMemory,
                format!("{mode:?} with 15,000 bytes, when the store only has 10,000"),
            );
            let text = format!("the value after {mode:?} ran out of memory");
            t.check_eq(get(&mut store, "a", 1), some("old"), text);
        }
    });
}

#[test]
fn a_new_value_resets_the_items_metadata() {
    grade("C-I5 Expiry", |t| {
        let mut store = small_store();
        let a = key("a");
        set(&mut store, "a", "one", NEVER, 1);
        store.get(&a, at(5));
        store.mark(&a, Marks { stale: true, won: true });
        let notes = |store: &mut Store| {
            let item = store.peek(&a, at(9))?;
            Some((item.used, item.fetched, item.marks))
        };
        let marks = Marks { stale: true, won: true };
        t.check_eq(
            notes(&mut store),
            Some((Tick(5), true, marks)),
            "the item before the change (last use, was read, marks)",
        );
        for mode in [Mode::Set, Mode::Replace, Mode::Append] {
            store.put(mode, &a, b"two", 0, NEVER, at(9));
            let text = format!("the item after {mode:?} (last use, was read, marks)");
            t.check_eq(notes(&mut store), Some((Tick(9), false, Marks::default())), text);
            store.get(&a, at(9));
        }
        each_mode_stores_a_new_value_or_changes_nothing(t);
    });
}

fn each_mode_stores_a_new_value_or_changes_nothing(t: &mut Test) {
    let a = key("a");
    let mut store = small_store();
    let shown = |store: &Store| store.peek(&a, at(9)).map(|item| format!("{item:?}"));
    for swaps in [false, true] {
        set(&mut store, "a", "one", NEVER, 1 + u32::from(swaps) * 8);
        store.get(&a, at(9));
        store.mark(&a, Marks { stale: true, won: true });
        let cas = store.peek(&a, at(9)).map(|item| item.cas).unwrap_or_default();
        let mode = if swaps { Mode::Cas(cas) } else { Mode::Prepend };
        store.put(mode, &a, b"two", 0, NEVER, at(9));
        let notes = store.peek(&a, at(9)).map(|item| (item.fetched, item.marks));
        let text = format!("the item after {mode:?} (was read, marks)");
        t.check_eq(notes, Some((false, Marks::default())), text);
    }

    let before = (shown(&store), store.stats().hits, store.stats().misses);
    store.put(Mode::Add, &a, b"1", 0, NEVER, at(20));
    store.put(Mode::Cas(CasUnique(u64::MAX)), &a, b"1", 0, NEVER, at(20));
    store.put(Mode::Append, &a, &[b'x'; 99], 0, NEVER, at(20));
    store.count(&a, Delta::Up(1), at(20));
    store.touch(&a, NEVER, at(20));
    store.touch(&key("b"), NEVER, at(20));
    let after = (shown(&store), store.stats().hits, store.stats().misses);
    let text = "the store after two touches and a failed add, cas, append, and incr (item, hits, \
         misses)";
    t.check_eq(after, before, text);
}

#[test]
fn counters_follow_the_protocol() {
    grade("C-I4 CasAtomic", |t| {
        let most = u64::MAX;
        let cases = [
            ("5", Delta::Up(3), Counted::Now(8)),
            ("99", Delta::Up(1), Counted::Now(100)),
            ("100", Delta::Down(1), Counted::Now(99)),
            ("5", Delta::Down(6), Counted::Now(0)),
            ("18446744073709551615", Delta::Up(1), Counted::Now(0)),
            ("18446744073709551615", Delta::Up(most), Counted::Now(most - 1)),
            ("0", Delta::Up(most), Counted::Now(most)),
            ("007", Delta::Up(1), Counted::Now(8)),
            ("000000000000000000000007", Delta::Up(1), Counted::Now(8)),
            ("18446744073709551616", Delta::Up(1), Counted::NotANumber),
            ("", Delta::Up(1), Counted::NotANumber),
            ("-1", Delta::Up(1), Counted::NotANumber),
            ("+1", Delta::Up(1), Counted::NotANumber),
            ("1.0", Delta::Down(1), Counted::NotANumber),
            ("five", Delta::Down(1), Counted::NotANumber),
            (" 5", Delta::Up(1), Counted::NotANumber),
            ("5 ", Delta::Down(1), Counted::NotANumber),
        ];
        for (value, delta, wanted) in cases {
            let mut store = small_store();
            set(&mut store, "n", value, until(50), 1);
            let counted = store.count(&key("n"), delta, at(2));
            t.check_eq(counted, wanted, format!("{delta:?} on \"{value}\""));
            let stats = store.stats();
            t.check_eq(
                (stats.hits, stats.misses),
                (0, 0),
                "the stats after changing a counter, which isn't a read (hits, misses)",
            );
            let item = store.peek(&key("n"), at(2));
            let rest = item.map(|item| (item.flags, item.expiry));
            t.check_eq(
                rest,
                Some((7, until(50))),
                format!("the item after {delta:?} (flags, expiry)"),
            );
            let text = match counted {
                Counted::Now(number) => number.to_string(),
                _ => value.to_owned(),
            };
            t.check_eq(get(&mut store, "n", 2), Some(text), format!("the value after {delta:?}"));
        }
        // The smallest store that has memory for one digit.
        let room = |memory| {
            let policy = PolicyKind::Refuse;
            let mut store = Store::new(StoreConfig { memory, item_max: 100, policy });
            (set(&mut store, "n", "1", NEVER, 1) == Stored::Stored).then_some(store)
        };
        if let Some(mut store) = (0..10_000).find_map(room) {
            let counted = store.count(&key("n"), Delta::Up(u64::MAX - 1), at(2));
            t.check_eq(
                counted,
                Counted::OutOfMemory,
                "incr, when there isn't enough memory for 20 digits",
            );
            t.check_eq(
                get(&mut store, "n", 2),
                some("1"),
                "the number after an incr that ran out of memory",
            );
        }
        let mut store = small_store();
        let long = "n".repeat(99);
        set(&mut store, &long, "9", NEVER, 1);
        let counted = store.count(&key(&long), Delta::Up(1), at(2));
        t.check_eq(
            counted,
            Counted::Now(10),
            "incr, when the key and the new number add up to 101 bytes, with an item limit of 100",
        );
        let mut store = small_store();
        store.put(Mode::Set, &key("n"), b"\x80\xff", 0, NEVER, at(1));
        let counted = store.count(&key("n"), Delta::Up(1), at(2));
        t.check_eq(counted, Counted::NotANumber, "incr on bytes that are not text");
        let missing = small_store().count(&key("n"), Delta::Up(1), at(1));
        t.check_eq(missing, Counted::NotFound, "incr without an item");
    });
}
