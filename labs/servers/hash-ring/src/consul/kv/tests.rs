use super::*;
use std::time::Duration;

const LIMITS: KvLimits = KvLimits {
    keys: 100,
    bytes: 10_000,
};

/// Writes a key as the change `index`, and returns whether the condition `when` was met.
fn put(kv: &mut Kv, index: u64, key: &str, value: &str, when: KvWhen) -> bool {
    let put = Put {
        index,
        now: LocalTime::from_micros(0),
        key,
        value: value.as_bytes(),
        flags: 0,
        when: &when,
        limits: &LIMITS,
    };
    kv.put(put).expect("room")
}

/// Ends the session `"s"`, and returns the keys that it held.
fn end_session(kv: &mut Kv, index: u64, behavior: Behavior, delay_secs: u64) -> Vec<String> {
    kv.session_ended(Ended {
        index,
        now: LocalTime::from_micros(0),
        session: "s",
        behavior,
        delay: Duration::from_secs(delay_secs),
    })
}

#[test]
fn a_key_is_held_by_one_session() {
    let mut kv = Kv::default();
    assert!(put(&mut kv, 1, "k", "a", KvWhen::Acquire("s".into())));
    assert!(!put(&mut kv, 2, "k", "b", KvWhen::Acquire("t".into())));
    assert!(put(&mut kv, 3, "k", "c", KvWhen::Acquire("s".into())));
    assert_eq!(kv.get("k").map(|entry| entry.locks), Some(1));

    assert!(!put(&mut kv, 4, "k", "d", KvWhen::Release("t".into())));
    assert!(put(&mut kv, 5, "k", "e", KvWhen::Release("s".into())));
    assert!(put(&mut kv, 6, "k", "f", KvWhen::Acquire("t".into())));
    assert_eq!(kv.get("k").map(|entry| entry.locks), Some(2));
}

#[test]
fn rewriting_the_same_value_keeps_the_index() {
    let mut kv = Kv::default();
    assert!(put(&mut kv, 5, "k", "a", KvWhen::Always));
    assert!(put(&mut kv, 6, "k", "a", KvWhen::Always));
    assert_eq!(kv.changed(&KvRange::Key("k".into())), 5);
}

#[test]
fn check_and_set_needs_the_current_index() {
    let mut kv = Kv::default();
    assert!(!put(&mut kv, 1, "k", "a", KvWhen::Unchanged(1)));
    assert!(put(&mut kv, 1, "k", "a", KvWhen::Unchanged(0)));
    assert!(!put(&mut kv, 2, "k", "b", KvWhen::Unchanged(0)));
    assert!(put(&mut kv, 2, "k", "b", KvWhen::Unchanged(1)));

    assert!(!kv.delete(3, "k", Some(1)));
    assert!(kv.delete(3, "k", Some(2)));
    assert!(kv.delete(4, "k", Some(2)));
}

#[test]
fn a_session_that_ends_frees_or_deletes_what_it_held() {
    let mut kv = Kv::default();
    put(&mut kv, 1, "k", "a", KvWhen::Acquire("s".into()));
    assert_eq!(end_session(&mut kv, 2, Behavior::Release, 15), ["k"]);
    assert_eq!(
        kv.get("k")
            .map(|entry| (entry.session.clone(), entry.modified)),
        Some((None, 2))
    );
    // During the lock-delay, no session can acquire it.
    assert!(!put(&mut kv, 3, "k", "b", KvWhen::Acquire("t".into())));

    let mut kv = Kv::default();
    put(&mut kv, 1, "k", "a", KvWhen::Acquire("s".into()));
    assert_eq!(end_session(&mut kv, 2, Behavior::Delete, 0), ["k"]);
    assert_eq!(kv.get("k"), None);
    assert_eq!(kv.changed(&KvRange::Key("k".into())), 2);
    assert!(put(&mut kv, 3, "k", "b", KvWhen::Acquire("t".into())));
}

#[test]
fn keys_stop_at_the_separator() {
    let mut kv = Kv::default();
    for (index, key) in ["a/b/1", "a/b/2", "a/c", "b"].into_iter().enumerate() {
        put(&mut kv, index as u64 + 1, key, "v", KvWhen::Always);
    }

    assert_eq!(kv.keys("", ""), ["a/b/1", "a/b/2", "a/c", "b"]);
    assert_eq!(kv.keys("a/", "/"), ["a/b/", "a/c"]);
    assert_eq!(kv.keys("", "/"), ["a/", "b"]);

    assert_eq!(kv.delete_under(9, "a/b"), ["a/b/1", "a/b/2"]);
    assert_eq!(kv.changed(&KvRange::Prefix("a/".into())), 9);
}

#[test]
fn a_full_store_rejects_writes_until_space_is_freed() {
    let mut kv = Kv::default();
    let when = KvWhen::Always;
    let value = vec![0; 9_998];
    let put = |kv: &mut Kv, key: &str, value: &[u8]| {
        let now = LocalTime::from_micros(0);
        kv.put(Put {
            index: 1,
            now,
            key,
            value,
            flags: 0,
            when: &when,
            limits: &LIMITS,
        })
    };

    assert_eq!(put(&mut kv, "k", &value), Ok(true));
    assert!(put(&mut kv, "l", b"xy").is_err());
    assert_eq!(put(&mut kv, "k", b"short"), Ok(true));
    assert_eq!(put(&mut kv, "l", b"xy"), Ok(true));
}

#[test]
fn a_prefix_keeps_its_index_after_the_tombstone_under_it_is_dropped() {
    let mut kv = Kv::default();
    let prefix = KvRange::Prefix("dir/".into());
    put(&mut kv, 1, "dir/kept", "v", KvWhen::Always);
    put(&mut kv, 2, "dir/deleted", "v", KvWhen::Always);
    kv.delete(3, "dir/deleted", None);

    for number in 0..MAX_TOMBSTONES as u64 {
        let key = format!("other/{number}");
        put(&mut kv, 4 + 2 * number, &key, "v", KvWhen::Always);
        kv.delete(5 + 2 * number, &key, None);
    }

    assert!(!kv.tombstones.contains_key("dir/deleted"));
    assert_eq!(kv.index(&prefix), 3);
}
