//! Expiry times, touch and flush.

use super::*;

#[test]
fn a_time_to_live_counts_from_now() {
    grade("C-I5 Expiry", |t| {
        t.check_eq(expiry(0, at(500)), NEVER, "exptime 0");
        for (exptime, now) in [(1, 0), (1, 500), (60, 500), (DAY, 3), (29 * DAY, 1_000_000)] {
            let wanted = until(now + exptime as u32);
            t.check_eq(
                expiry(exptime, at(now)),
                wanted,
                format!("exptime {exptime} at tick {now}"),
            );
        }
    });
}

#[test]
fn an_exptime_of_more_than_30_days_is_a_date() {
    grade("C-I5 Expiry", |t| {
        let clock = at(1_000);
        t.check_eq(
            expiry(30 * DAY, clock),
            until(2_593_000),
            "an exptime of exactly 30 days, which still counts from now",
        );
        for exptime in [30 * DAY + 1, 31 * DAY, 365 * DAY, clock.began] {
            let gone = matches!(expiry(exptime, clock), Expiry::At(tick) if tick <= clock.now);
            t.check(
                gone,
                format!(
                    "exptime {exptime} is a date in the past, so the item should expire immediately"
                ),
            );
        }
        for exptime in [30 * DAY + 1, clock.began - 1] {
            let gone = matches!(expiry(exptime, at(0)), Expiry::At(Tick(0)));
            let text = format!("exptime {exptime} at tick 0 is a date before the store started");
            t.check(gone, format!("{text}, so the item should expire immediately"));
        }
        for seconds in [1_001, 5_000, 400 * 86_400] {
            let date = clock.began + i64::from(seconds);
            let text = format!("the date at which the store will be {seconds} seconds old");
            t.check_eq(expiry(date, clock), until(seconds), text);
        }
        let young = Clock { now: Tick(5), began: 0 };
        t.check_eq(
            expiry(40 * DAY, young),
            until(3_456_000),
            "a date, for a store that started in 1970",
        );
    });
}

#[test]
fn every_64_bit_exptime_is_valid() {
    grade("C-I5 Expiry", |t| {
        for exptime in [-1, -100, i64::from(i32::MIN), i64::MIN] {
            for now in [0, 1, 50, u32::MAX] {
                let gone =
                    matches!(expiry(exptime, at(now)), Expiry::At(tick) if tick <= Tick(now));
                t.check(
                    gone,
                    format!(
                        "exptime {exptime} should expire immediately, but doesn't at tick {now}"
                    ),
                );
            }
        }
        for exptime in [i64::from(u32::MAX) * 2, i64::MAX] {
            t.check_eq(expiry(exptime, at(7)), until(u32::MAX), format!("exptime {exptime}"));
        }

        let text = "exptime 60, one second before the last possible tick";
        t.check_eq(expiry(60, at(u32::MAX - 1)), until(u32::MAX), text);
    });
}

#[test]
fn touch_changes_only_the_expiry() {
    grade("C-I5 Expiry", |t| {
        let mut store = small_store();
        let a = key("a");
        set(&mut store, "a", "one", until(20), 1);
        store.get(&a, at(2));
        // A stale item can still be read.
        store.mark(&a, Marks { stale: true, won: true });
        t.check_eq(get(&mut store, "a", 2), some("one"), "get a, which is marked as stale");
        let item = |store: &mut Store| store.peek(&a, at(9)).map(|item| format!("{item:?}"));
        let before = item(&mut store).unwrap_or_default();
        t.check(store.touch(&a, until(40), at(9)), "touch returned false, but a exists");
        let wanted = before.replace("At(Tick(20))", "At(Tick(40))");
        t.check_eq(item(&mut store), Some(wanted), "the item after a touch");
        t.check_eq(get(&mut store, "a", 39), some("one"), "get a before its new expiry");
        t.check(store.touch(&a, until(39), at(39)), "touch returned false, but a exists");
        t.check_eq(
            get(&mut store, "a", 39),
            None,
            "get a after a touch that makes it expire immediately",
        );
        t.check(!store.touch(&a, NEVER, at(39)), "touch returned true, but a has expired");
    });
}

#[test]
fn a_flush_deletes_the_items_that_exist_at_its_tick() {
    grade("C-I5 Expiry", |t| {
        let mut store = small_store();
        for name in ["a", "b"] {
            set(&mut store, name, "old", NEVER, 1);
        }
        store.flush(Tick(10), at(5));
        t.check_eq(
            get(&mut store, "a", 9),
            some("old"),
            "get a at tick 9, with a flush at tick 10",
        );
        set(&mut store, "c", "old too", NEVER, 9);
        t.check_eq(get(&mut store, "a", 10), None, "get a at tick 10, with a flush at that tick");
        set(&mut store, "a", "new", NEVER, 10);
        t.check_eq(
            get(&mut store, "c", 10),
            None,
            "get c, which was set after the flush command, but before its tick",
        );
        for now in [10, 11, 1_000] {
            let text = format!("get a at tick {now}, when it was set at tick 10, after the flush");
            t.check_eq(get(&mut store, "a", now), some("new"), text);
        }
        t.check_eq(
            get(&mut store, "b", 1_000),
            None,
            "get b, which existed at the time of the flush",
        );
        store.flush(Tick(1_000), at(1_000));
        t.check_eq(get(&mut store, "a", 1_000), None, "get a after a flush without a delay");
        let stats = store.stats();
        let text = "the stats since the store started, after two flushes (hits, misses, stored)";
        t.check_eq((stats.hits, stats.misses, stats.stored), (4, 4, 4), text);
    });
}

#[test]
fn a_flush_that_is_due_is_carried_out() {
    grade("C-I5 Expiry", |t| {
        let mut store = small_store();
        set(&mut store, "a", "old", NEVER, 1);
        store.flush(Tick(10), at(1));
        store.flush(Tick(100), at(50));
        t.check_eq(
            get(&mut store, "a", 51),
            None,
            "get a, which was deleted by a flush at tick 10",
        );
        set(&mut store, "a", "new", NEVER, 52);
        store.flush(Tick(200), at(53));
        let text = "get a at tick 100, when a later flush has replaced the one at that tick";
        t.check_eq(get(&mut store, "a", 100), some("new"), text);
        t.check_eq(get(&mut store, "a", 200), None, "get a at tick 200, with a flush at that tick");
    });
}
