//! Properties of the pure parts that are true for every input.

use hash_ring_server::consul::{Fields, Kv, KvLimits, KvRange, KvWhen, Put, parse_duration};
use node::LocalTime;
use proptest::prelude::*;

fn put(kv: &mut Kv, index: u64, key: &str, value: &str) {
    let put = Put {
        index,
        now: LocalTime::from_micros(0),
        key,
        value: value.as_bytes(),
        flags: 0,
        when: &KvWhen::Always,
        limits: &KvLimits {
            keys: 100,
            bytes: 10_000,
        },
    };
    assert_eq!(kv.put(put), Ok(true));
}

proptest! {
    /// A client with the index of an answer learns of each later change of its subject.
    #[test]
    fn a_later_change_has_a_larger_index(
        steps in proptest::collection::vec((0..3_u8, 0..6_usize, 0..3_u8), 1..60),
    ) {
        let names = ["a", "a/b", "a/c", "b", "b/", "c"];
        let ranges = [
            KvRange::Key("a".into()),
            KvRange::Prefix("a".into()),
            KvRange::Prefix("".into()),
            KvRange::Key("c".into()),
        ];
        let mut kv = Kv::default();
        for (index, (what, name, value)) in steps.into_iter().enumerate() {
            let (index, name) = (index as u64 + 2, names[name]);
            let seen = |kv: &Kv, range: &KvRange| match range {
                KvRange::Key(key) => kv.get(key).cloned().into_iter().collect::<Vec<_>>(),
                KvRange::Prefix(prefix) => kv.under(prefix).cloned().collect(),
            };
            let before: Vec<_> = ranges.iter().map(|r| (seen(&kv, r), kv.index(r))).collect();
            match what {
                0 => { kv.delete(index, name, None); }
                1 => { kv.delete_under(index, name); }
                _ => { put(&mut kv, index, name, &value.to_string()); }
            }
            for (range, (was, had)) in ranges.iter().zip(before) {
                if seen(&kv, range) == was {
                    prop_assert!(kv.changed(range) <= had, "a query was answered without a change");
                } else {
                    prop_assert!(kv.changed(range) > had, "a change is not missed");
                }
            }
        }
    }

    #[test]
    fn no_body_and_no_duration_is_too_much(body in proptest::collection::vec(any::<u8>(), 0..200), text in ".{0,30}") {
        let _any = Fields::parse(&body);
        let _any = parse_duration("t", &text);
    }
}
