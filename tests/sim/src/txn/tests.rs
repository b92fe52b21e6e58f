//! Tests the isolation checker on an example of each anomaly, and compares it with brute force.

use super::*;
use proptest::prelude::*;

type TestTxn = Txn<char, u32>;

fn append(key: char, value: u32) -> Mop<char, u32> {
    Mop::Append(key, value)
}

fn read(key: char, list: &[u32]) -> Mop<char, u32> {
    Mop::Read(key, list.to_vec())
}

/// Returns a committed transaction that overlaps with all the others.
fn txn(mops: impl IntoIterator<Item = Mop<char, u32>>) -> TestTxn {
    Txn {
        mops: mops.into_iter().collect(),
        end: End::Committed,
        begun: 0,
        ended: Some(100),
    }
}

fn timed(begun: u64, ended: u64, mops: impl IntoIterator<Item = Mop<char, u32>>) -> TestTxn {
    Txn {
        begun,
        ended: Some(ended),
        ..txn(mops)
    }
}

fn with_end(end: End, txn: TestTxn) -> TestTxn {
    Txn { end, ..txn }
}

fn anomaly_names(txns: &[TestTxn]) -> Vec<Name> {
    anomalies(txns, false)
        .into_iter()
        .map(|anomaly| anomaly.name)
        .collect()
}

#[test]
fn a_serial_history_is_good_at_every_level() {
    let txns = [
        timed(0, 1, [append('x', 1), read('x', &[1])]),
        timed(
            2,
            3,
            [
                read('x', &[1]),
                append('x', 2),
                append('y', 3),
                read('x', &[1, 2]),
            ],
        ),
        timed(4, 5, [read('y', &[3]), read('x', &[1, 2]), read('z', &[])]),
    ];
    assert_eq!(check(&txns, Level::StrictSerializable), Ok(()));
    assert_eq!(anomalies(&txns, true), []);
}

#[test]
fn a_write_cycle_is_g0() {
    let txns = [
        txn([append('x', 1), append('y', 1)]),
        txn([append('x', 2), append('y', 2)]),
        txn([read('x', &[1, 2])]),
        txn([read('y', &[2, 1])]),
    ];
    assert!(anomaly_names(&txns).contains(&Name::G0));
    assert!(check(&txns, Level::ReadUncommitted).is_err());
}

#[test]
fn an_aborted_read_is_g1a() {
    let txns = [
        with_end(End::Aborted, txn([append('x', 1)])),
        txn([read('x', &[1]), append('x', 2)]),
    ];
    assert_eq!(anomaly_names(&txns), [Name::G1a]);
    assert_eq!(check(&txns, Level::ReadUncommitted), Ok(()));
    assert!(check(&txns, Level::ReadCommitted).is_err());
}

#[test]
fn an_intermediate_read_is_g1b() {
    let txns = [
        txn([append('x', 1), append('x', 2)]),
        txn([read('x', &[1])]),
    ];
    assert!(anomaly_names(&txns).contains(&Name::G1b));
}

#[test]
fn reading_each_others_writes_is_g1c() {
    let txns = [
        txn([append('x', 1), read('y', &[2])]),
        txn([append('y', 2), read('x', &[1])]),
    ];
    assert_eq!(anomaly_names(&txns), [Name::G1c]);
    let text = check(&txns, Level::ReadCommitted).unwrap_err().to_string();
    assert!(
        text.starts_with("G1c (circular information flow): T0 is read by T1 is read by T0"),
        "{text}"
    );
}

#[test]
fn a_lost_update_and_read_skew_are_g_single() {
    let lost = [
        txn([append('x', 1)]),
        txn([read('x', &[1]), append('x', 2)]),
        txn([read('x', &[1]), append('x', 3)]),
        txn([read('x', &[1, 2, 3])]),
    ];
    assert_eq!(anomaly_names(&lost), [Name::GSingle]);

    let skew = [
        txn([append('x', 1), append('y', 1)]),
        txn([read('x', &[]), read('y', &[1])]),
    ];
    assert_eq!(anomaly_names(&skew), [Name::GSingle]);
    assert_eq!(check(&skew, Level::ReadCommitted), Ok(()));
    assert!(check(&skew, Level::Snapshot).is_err());
}

#[test]
fn write_skew_is_g2_item_and_snapshot_isolation_allows_it() {
    let txns = [
        txn([read('x', &[]), read('y', &[]), append('x', 1)]),
        txn([read('x', &[]), read('y', &[]), append('y', 1)]),
    ];
    assert_eq!(anomaly_names(&txns), [Name::G2Item]);
    assert_eq!(check(&txns, Level::Snapshot), Ok(()));
    let anomaly = check(&txns, Level::Serializable).unwrap_err();
    assert_eq!(anomaly.txns, [0, 1]);
}

#[test]
fn reads_that_contradict_each_other_and_values_from_nowhere_are_incompatible() {
    let writes = || [txn([append('x', 1)]), txn([append('x', 2)])];
    let reads = [txn([read('x', &[1, 2])]), txn([read('x', &[2])])];
    let txns: Vec<TestTxn> = writes().into_iter().chain(reads).collect();
    assert!(anomaly_names(&txns).contains(&Name::Incompatible));
    assert_eq!(
        anomaly_names(&[txn([read('x', &[9])])]),
        [Name::Incompatible]
    );
    let twice: Vec<TestTxn> = writes()
        .into_iter()
        .chain([txn([read('x', &[1, 2, 1])])])
        .collect();
    assert!(anomaly_names(&twice).contains(&Name::Incompatible));
}

#[test]
fn a_transaction_must_agree_with_its_own_reads_and_writes() {
    assert_eq!(
        anomaly_names(&[txn([append('x', 1), read('x', &[])])]),
        [Name::Internal]
    );
    let changed = [
        txn([append('x', 1)]),
        txn([read('x', &[]), read('x', &[1])]),
    ];
    assert_eq!(anomaly_names(&changed), [Name::Internal]);
}

#[test]
fn an_unknown_end_counts_as_committed_only_if_a_write_was_read() {
    let seen = [
        with_end(End::Unknown, txn([append('x', 1), append('y', 1)])),
        txn([read('x', &[1])]),
        txn([read('x', &[1]), read('y', &[])]),
    ];
    assert_eq!(anomaly_names(&seen), [Name::GSingle]);

    let unseen = [
        with_end(End::Unknown, txn([append('x', 1), append('y', 1)])),
        txn([read('x', &[]), read('y', &[])]),
    ];
    assert_eq!(anomaly_names(&unseen), []);
}

#[test]
fn a_stale_read_breaks_only_the_strict_level() {
    let txns = [timed(0, 1, [append('x', 1)]), timed(2, 3, [read('x', &[])])];
    assert_eq!(check(&txns, Level::Serializable), Ok(()));
    let anomaly = check(&txns, Level::StrictSerializable).unwrap_err();
    assert_eq!((anomaly.name, anomaly.real_time), (Name::GSingle, true));
    let overlapping = [timed(0, 2, [append('x', 1)]), timed(2, 3, [read('x', &[])])];
    assert_eq!(check(&overlapping, Level::StrictSerializable), Ok(()));
}

#[test]
fn two_thousand_transactions_are_judged() {
    let mut lists = vec![Vec::new(); 10];
    let mut txns = Vec::new();
    for i in 0..2000_u32 {
        let key = |k: u32| char::from(b'a' + (k % 10) as u8);
        let x = i * 7 % 10;
        let y = i * 3 % 10;
        lists[x as usize].push(i);
        let mops = [append(key(x), i), read(key(y), &lists[y as usize])];
        txns.push(timed(u64::from(10 * i), u64::from(10 * i + 35), mops));
        if lists[x as usize].len() > 20 {
            lists[x as usize].clear();
        }
    }

    // Clearing a list simulates a store that lost data, so the reads contradict each other.
    let start = std::time::Instant::now();
    assert!(check(&txns, Level::StrictSerializable).is_err());
    println!("2000 transactions, a broken store: {:?}", start.elapsed());

    let before_loss: Vec<TestTxn> = txns.into_iter().take(150).collect();
    assert_eq!(check(&before_loss, Level::StrictSerializable), Ok(()));
}

/// Tries every serial order, and returns whether one explains all committed reads. A transaction
/// with an unknown end may be left out. `placed` has a bit for each transaction.
fn brute_force(txns: &[TestTxn], placed: u32, lists: &[Vec<u32>; 2], real_time: bool) -> bool {
    let is_unplaced = |i: usize| placed & (1 << i) == 0;
    if (0..txns.len()).all(|i| !is_unplaced(i) || txns[i].end != End::Committed) {
        return true;
    }

    (0..txns.len()).any(|i| {
        if !is_unplaced(i) || txns[i].end == End::Aborted {
            return false;
        }
        let must_precede = |j: usize| {
            is_unplaced(j)
                && txns[j].end == End::Committed
                && txns[j].ended.is_some_and(|end| end < txns[i].begun)
        };
        if real_time && (0..txns.len()).any(must_precede) {
            return false;
        }

        let mut lists = lists.clone();
        for mop in &txns[i].mops {
            match mop {
                Mop::Append(key, value) => lists[usize::from(*key == 'y')].push(*value),
                Mop::Read(key, list) => {
                    let is_consistent = lists[usize::from(*key == 'y')] == *list;
                    if txns[i].end == End::Committed && !is_consistent {
                        return false;
                    }
                }
            }
        }
        brute_force(txns, placed | 1 << i, &lists, real_time)
    })
}

/// Generates histories of a store with little or no isolation. Operations interleave freely, reads
/// may be stale, and some transactions abort or have an unknown end.
fn histories() -> impl Strategy<Value = Vec<TestTxn>> {
    let step = (0..4_usize, 0..5_u8, 0..2_u8, 0..8_usize);
    (
        proptest::collection::vec(step, 0..11),
        proptest::collection::vec(0..8_u8, 4),
    )
        .prop_map(|(steps, ends)| {
            let mut txns: Vec<TestTxn> = ends
                .iter()
                .map(|end| Txn {
                    mops: Vec::new(),
                    end: match end {
                        0 => End::Aborted,
                        1 => End::Unknown,
                        _ => End::Committed,
                    },
                    begun: u64::MAX,
                    ended: None,
                })
                .collect();

            let mut lists = [Vec::new(), Vec::new()];
            for (now, (i, kind, key, past)) in steps.into_iter().enumerate() {
                let name = if key == 0 { 'x' } else { 'y' };
                let list = &mut lists[usize::from(key)];
                let txn = &mut txns[i];
                txn.begun = txn.begun.min(now as u64 * 2);
                if txn.end == End::Committed {
                    txn.ended = Some(now as u64 * 2 + 1);
                }
                txn.mops.push(match kind {
                    0..2 => {
                        list.push(now as u32);
                        append(name, now as u32)
                    }
                    2 => read(name, &list[..list.len().saturating_sub(past)]),
                    _ => read(name, list),
                });
            }
            txns.retain(|txn| !txn.mops.is_empty());
            txns
        })
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 6000,
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn it_agrees_with_trying_every_serial_order(txns in histories()) {
        let levels = [(Level::Serializable, false), (Level::StrictSerializable, true)];
        for (level, real_time) in levels {
            let found = check(&txns, level);
            let is_valid = brute_force(&txns, 0, &Default::default(), real_time);
            prop_assert_eq!(found.is_ok(), is_valid, "{:?}", found);
        }
    }
}
