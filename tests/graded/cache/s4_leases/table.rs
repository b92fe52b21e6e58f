//! The table of leases.

use super::*;

#[test]
fn a_key_gets_one_token_per_interval() {
    grade("C-I3 HerdBound", |t| {
        let mut leases = empty();
        let first = leases.get(at(100), &key());
        t.check(token(first).is_some(), "the first reader of a key missed, but didn't get a token");
        t.check_eq(stale(first), None, "the stale copy of a key that never had one");
        let others = leases.get(at(299), &key());
        t.check_eq(
            others,
            Look::Miss { token: None, stale: None },
            "the reply 199 ms after the last token",
        );
        let other = token(leases.get(at(299), &key_of("other")));
        t.check(other.is_some(), "the first reader of another key didn't get a token");
        let next = token(leases.get(at(300), &key()));
        t.check(
            next.is_some(),
            "a reader missed 200 ms after the last token, but didn't get a new one",
        );
        let others = token(leases.get(at(499), &key()));
        t.check_eq(others, None, "the token 199 ms after the second one");
        let all = [token(first), other, next];
        let same = all[0] == all[1] || all[1] == all[2] || all[0] == all[2];
        t.check(!same, format!("each token must be a different number, but these are {all:?}"));
        // The interval continues after a fill and after deletions.
        leases.fill(&key(), next.unwrap_or(Token(0)), Version(1));
        for deletions in 1..=2 {
            leases.delete(at(499), &key());
            let again = token(leases.get(at(499), &key()));
            let text = "the token 199 ms after the last one, which was used; deletions since then";
            t.check_eq(again, None, format!("{text}: {deletions}"));
        }
        // A fetch can take longer than the time for which the stale copy is kept.
        let slow = token(leases.get(at(998), &key())).unwrap_or(Token(0));
        leases.get(at(999), &key());
        leases.get(at(1_300), &key_of("other"));
        let stored = leases.fill(&key(), slow, Version(2));
        let text = "this is still the key's newest token, and the key hasn't been deleted since";
        t.check(stored, format!("{text}, but fill returned false"));
    });
}

#[test]
fn after_a_fill_a_read_is_a_hit() {
    grade("C-I2 LeaseGate", |t| {
        let mut leases = empty();
        let Some(right) = token(leases.get(at(100), &key())) else {
            return t.check(false, "the first reader of a key missed, but didn't get a token");
        };
        t.check(
            leases.fill(&key(), right, Version(1)),
            "the token is valid, but fill returned false",
        );
        let hit = Look::Hit(Version(1));
        t.check_eq(leases.get(at(101), &key()), hit, "the reply after a fill with v1");
        t.check_eq(
            leases.get(at(900_000), &key()),
            hit,
            "the reply long after a fill with v1, without a deletion",
        );
        leases.delete(at(900_001), &key());
        let next = token(leases.get(at(900_002), &key())).unwrap_or(Token(0));
        leases.fill(&key(), next, Version(0));
        let text = "the reply after a fill with v0, an older version from a restored database";
        t.check_eq(leases.get(at(900_003), &key()), Look::Hit(Version(0)), text);
    });
}

#[test]
fn only_a_valid_token_can_fill() {
    grade("C-I2 LeaseGate", |t| {
        let mut leases = empty();
        let mut take = |now, key| token(leases.get(at(now), &key_of(key))).unwrap_or(Token(0));
        let (other, old, new) = (take(100, "other"), take(100, "row"), take(300, "row"));
        for (dead, whose) in [
            (other, "for another key"),
            (old, "invalid, because the key has a newer one"),
            (Token(u64::MAX), "one that was never handed out"),
        ] {
            let stored = leases.fill(&key(), dead, Version(1));
            t.check(!stored, format!("the token is {whose}, but fill returned true"));
            let hit = matches!(leases.clone().get(at(301), &key()), Look::Hit(_));
            t.check(!hit, format!("the token is {whose}, but there is a valid copy now"));
        }
        t.check(
            leases.fill(&key(), new, Version(1)),
            "the newest token is valid, but fill returned false",
        );
        t.check(
            !leases.fill(&key(), new, Version(2)),
            "the token was already used, but fill returned true",
        );
        t.check_eq(
            leases.get(at(301), &key()),
            Look::Hit(Version(1)),
            "the reply after a fill with v1",
        );
        leases.delete(at(302), &key());
        let stored = leases.fill(&key_of("other"), other, Version(3));
        let text = "the newer tokens and the deletion were for a different key";
        t.check(stored, format!("{text}, but fill returned false"));
        leases.delete(at(303), &key());
        let text = "the reply after a fill with v3 and the deletion of another key";
        t.check_eq(leases.get(at(304), &key_of("other")), Look::Hit(Version(3)), text);
    });
}

#[test]
fn a_deletion_invalidates_the_copy_and_the_token() {
    grade("C-I2 LeaseGate", |t| {
        let mut leases = empty();
        leases.delete(at(50), &key());
        let first = token(leases.get(at(100), &key())).unwrap_or(Token(0));
        leases.delete(at(101), &key());
        let stored = leases.fill(&key(), first, Version(1));
        t.check(
            !stored,
            "a reader got a token, and then a writer deleted the key. But the reader's fill returned true, \
             so its row from before the write stays in the cache",
        );
        let next = token(leases.get(at(300), &key())).unwrap_or(Token(0));
        t.check(
            leases.fill(&key(), next, Version(2)),
            "the token was handed out after the deletion, but fill returned false",
        );
        t.check_eq(
            leases.get(at(300), &key()),
            Look::Hit(Version(2)),
            "the reply after a fill with v2",
        );
        leases.delete(at(301), &key());
        let look = leases.get(at(302), &key());
        t.check(!matches!(look, Look::Hit(_)), "the copy was deleted, but get returned a hit");
        let again = leases.fill(&key(), next, Version(2));
        t.check(!again, "the token was used, and then the key was deleted, but fill returned true");
        let slow = token(leases.get(at(1_000), &key())).unwrap_or(Token(0));
        leases.delete(at(1_300), &key());
        let stored = leases.fill(&key(), slow, Version(2));
        let text = "the key was deleted 300 ms after the token was handed out";
        t.check(!stored, format!("{text}, but fill returned true"));
    });
}

#[test]
fn a_deleted_copy_is_kept_as_stale_for_a_while() {
    grade("C-I1 QuiescentCoherence", |t| {
        let mut leases = empty();
        let first = token(leases.get(at(100), &key())).unwrap_or(Token(0));
        leases.fill(&key(), first, Version(1));
        leases.delete(at(1_000), &key());
        let old = Some(Version(1));
        let look = leases.get(at(1_001), &key());
        t.check(
            token(look).is_some(),
            "the copy was deleted, and the last token was long ago, but get didn't return a token",
        );
        t.check_eq(stale(look), old, "the stale copy in a reply with a token");
        t.check_eq(
            stale(leases.get(at(1_002), &key())),
            old,
            "the stale copy in a reply without a token",
        );
        leases.delete(at(1_100), &key());
        let stored = leases.fill(&key(), token(look).unwrap_or(Token(0)), Version(2));
        t.check(
            !stored,
            "the key was deleted again after the token was handed out, but fill returned true",
        );
        t.check_eq(
            stale(leases.get(at(1_150), &key())),
            old,
            "the stale copy 150 ms after its deletion",
        );
        let look = leases.get(at(1_500), &key());
        t.check_eq(
            stale(look),
            None,
            "the stale copy 500 ms after it was first deleted (it was deleted again later)",
        );
        let next = token(look).unwrap_or(Token(0));
        t.check(
            leases.fill(&key(), next, Version(3)),
            "the token is valid, but fill returned false",
        );
        t.check_eq(
            leases.get(at(1_501), &key()),
            Look::Hit(Version(3)),
            "the reply after a fill with v3",
        );
        leases.delete(at(3_000), &key());
        let text = "the stale copy 499 ms after its deletion";
        t.check_eq(stale(leases.get(at(3_499), &key())), Some(Version(3)), text);
        let text = "the stale copy 500 ms after its deletion";
        t.check_eq(stale(leases.get(at(3_500), &key())), None, text);
        leases.delete(at(9_000), &key());
        let text = "the stale copy 6 s after it was first deleted (it was deleted again later)";
        t.check_eq(stale(leases.get(at(9_001), &key())), None, text);
        only_a_token_starts_an_interval(t);
        a_rejected_fill_changes_nothing(t);
    });
}

fn only_a_token_starts_an_interval(t: &mut Test) {
    let first = token(empty().get(at(0), &key()));
    t.check(first.is_some(), "the first reader of a key missed at 0 ms, but didn't get a token");
    let mut leases = empty();
    leases.delete(at(1_000), &key());
    leases.fill(&key(), Token(u64::MAX), Version(1));
    let look = leases.get(at(1_001), &key());
    let text = format!(
        "the key had a deletion and a rejected fill, but never a token or a copy. Expected a token and no stale copy, but got {look:?}"
    );
    t.check(token(look).is_some() && stale(look).is_none(), text);
}

fn a_rejected_fill_changes_nothing(t: &mut Test) {
    let mut leases = empty();
    let first = token(leases.get(at(100), &key())).unwrap_or(Token(0));
    leases.fill(&key(), first, Version(1));
    leases.delete(at(1_000), &key());
    let late = token(leases.get(at(1_001), &key())).unwrap_or(Token(0));
    leases.delete(at(1_002), &key());
    for dead in [first, late] {
        leases.fill(&key(), dead, Version(2));
        let wanted = Look::Miss { token: None, stale: Some(Version(1)) };
        let text = "the reply 99 ms after the last token, when v1 was deleted and a fill with v2 was rejected";
        t.check_eq(leases.get(at(1_100), &key()), wanted, text);
    }
}

#[test]
fn a_stale_value_is_never_returned_as_the_current_row() {
    grade("C-I1 QuiescentCoherence", |t| {
        // Each reader that gets a token crashes before it has fetched the row.
        let mut copies = empty();
        let first = token(copies.get(at(100), &key())).unwrap_or(Token(0));
        copies.fill(&key(), first, Version(1));
        copies.delete(at(1_000), &key());
        for now in [1_010, 1_210, 1_410] {
            let look = copies.get(at(now), &key());
            let text = format!(
                "v1 was deleted at 1000 ms, and the last token was handed out at least 200 ms ago. At {now} ms, the reply must contain \
                 a new token and the stale copy v1, but it is {look:?}"
            );
            t.check(token(look).is_some() && stale(look) == Some(Version(1)), text);
        }
        t.script(&one_cache(&[A, B, C]), coherent(), |w| {
            reads(w, A, 0, "the row was never written");
            w.run_for(INTERVAL);
            writes(w, A, 1);
            w.hold(DATABASE, A);
            w.op(A, read());
            w.run_for(SOON);
            w.crash(A);
            let (strict, content) = (w.op(B, read()), w.op(C, read_old()));
            w.run_for(SOON);
            told(
                w,
                content,
                Ret::Stale(Version(0)),
                "A crashed with the token, and the cache has the stale copy v0",
            );
            waits(w, strict, "A crashed with the token, and this reader needs the current row");
            w.run_for(INTERVAL + PAUSE + SOON);
            told(
                w,
                strict,
                Ret::Row(Version(1)),
                "A crashed with the token more than an interval ago",
            );
        });
        Clockwork::run(|clock| {
            let (cache, key, loads) = (NearCache::new(leases()), key(), Loads::default());
            let reader = |version| {
                let load = loads.load(Version(version), ms(50));
                Task::new(read_through(&cache, &key, STEP, load))
            };
            let mut tasks = [reader(1)];
            settle(&mut tasks);
            clock.pass(ms(50));
            settle(&mut tasks);
            clock.pass(INTERVAL);
            cache.delete(&key);
            let mut tasks = [reader(2), reader(3)];
            settle(&mut tasks);
            tasks[0].cancel();
            for _ in 0..30 {
                clock.pass(STEP);
                settle(&mut tasks);
            }
            let seen = tasks[1].answer.take().and_then(Result::ok);
            let text = "the result of a task when v1 was deleted, and the task with the token was dropped 300 ms ago";
            t.check_eq(seen, Some(Version(3)), text);
        });
    });
}
