//! The store as etcd's database file, and files that others wrote.

use super::store::draw;
use proptest::prelude::*;
use raft_server::api::*;
use raft_server::command::Command;
use raft_server::store::Store;

/// What etcd 3.4.23 saved; `etcdctl` filled it with 30 puts, a deletion, a compaction at 12, and a key with a lease.
const ETCDS: &[u8] = include_bytes!("../fixtures/etcd-3.4.23.db");
/// Bytes of the checksum at the end of a saved file.
const SUM: usize = 32;

fn put(key: &str, value: impl Into<Vec<u8>>) -> Command {
    Command::Put(Put {
        key: key.into(),
        value: value.into(),
        ..Put::default()
    })
}

fn of_another_cluster(mut store: Store) -> Store {
    store.begin_cluster(5, 3);
    store
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_store_is_what_its_file_holds(commands in prop::collection::vec(draw::command(), 0..60)) {
        let mut store = Store::new();
        for command in commands {
            let _refused = store.run(command);
        }
        let again = Store::from_backup(&store.to_backup()).expect("its own file");
        prop_assert_eq!(of_another_cluster(again), of_another_cluster(store));
    }

    #[test]
    fn a_damaged_file_is_refused_or_read_but_nothing_else(
        damage in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 1..4),
        end in any::<prop::sample::Index>(),
    ) {
        let mut file = ETCDS[..ETCDS.len() - SUM].to_vec();
        for (at, byte) in damage {
            let at = at.index(file.len());
            file[at] = byte;
        }
        let _whole = Store::from_backup(&file);
        let _cut = Store::from_backup(&file[..end.index(file.len())]);
    }
}

#[test]
fn values_of_many_pages_and_many_pages_of_keys_are_kept() {
    let mut store = Store::new();
    for n in 0..5_000 {
        let done = store.run(put(&format!("key{:05}", n % 3_000), format!("value {n}")));
        done.expect("a put");
    }
    store.run(put("large", vec![7; 1_000_000])).expect("a put");
    store.run(put("behind it", "small")).expect("a put");
    let file = store.to_backup();
    assert_eq!(file.len() % 4096, 0);
    let again = Store::from_backup(&file).expect("its own file");
    assert_eq!(again.hash(0), store.hash(0));
    assert_eq!(again.revision(), 5_003);
}

#[test]
fn etcds_own_file_is_read() {
    let store = Store::from_backup(&ETCDS[..ETCDS.len() - SUM]).expect("a whole file");
    assert_eq!((store.revision(), store.compacted()), (33, 12));
    let all = Range {
        keys: KeyRange::all(),
        ..Range::default()
    };
    let found = store.range(&all).expect("can be read");
    let text = |bytes: &Bytes| String::from_utf8_lossy(bytes).into_owned();
    let found: Vec<(String, String, i64)> = found
        .kvs
        .iter()
        .map(|kv| (text(&kv.key), text(&kv.value), kv.version))
        .collect();
    let expected = [
        ("k0", "value 28", 4),
        ("k1", "value 29", 5),
        ("k2", "value 30", 5),
        ("k4", "value 25", 4),
        ("k5", "value 26", 4),
        ("k6", "value 27", 4),
        ("leased", "x", 1),
    ];
    let expected = expected.map(|(key, value, version)| (key.into(), value.into(), version));
    assert_eq!(found, expected);
    let before = Range {
        keys: KeyRange::one("k3"),
        revision: 31,
        ..Range::default()
    };
    assert_eq!(
        store.range(&before).expect("can be read").count,
        1,
        "its history is there"
    );
    let leases: Vec<(i64, i64)> = store.leases().collect();
    assert_eq!(leases.len(), 1);
    assert_eq!(
        store.lease(leases[0].0),
        Some((1000, vec![b"leased".to_vec()]))
    );
    // It is a store like any other from here on: its image can be read again.
    assert_eq!(Store::from_image(&store.to_image()), Ok(store));
}

#[test]
fn alarms_are_in_the_image_and_forbid_what_they_should() {
    let mut store = Store::new();
    store.run(put("a", "1")).expect("a put");
    let plain = store.to_image();
    let alarm = Alarm {
        kind: AlarmKind::NoSpace,
        member: 2,
    };
    store.run(Command::RaiseAlarm(alarm)).expect("is raised");
    let mut again = Store::from_image(&store.to_image()).expect("its own image");
    assert_eq!(again, store);
    assert!(again.run(put("a", "2")).is_err());
    again.run(Command::EndAlarm(alarm)).expect("is ended");
    again.run(put("a", "2")).expect("a put");
    store.run(Command::EndAlarm(alarm)).expect("is ended");
    assert_eq!(
        store.to_image(),
        plain,
        "without alarms, an earlier server reads it"
    );
}
