//! Tests the linearizability checker on valid, invalid and intractable histories, and compares it
//! with brute force.

use super::*;
use crate::history::{Instant, Told};
use proptest::prelude::*;

/// A key-value store in which every value starts at 0.
struct Kv;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Op {
    Get(u8),
    Put(u8, u8),
    /// Compare-and-swap: the key, the expected value and the new value.
    Cas(u8, u8, u8),
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Ret {
    Value(u8),
    Done(bool),
}

impl Model for Kv {
    type Op = Op;
    type Ret = Ret;
    type Key = u8;
    type State = u8;

    fn key(&self, op: &Op) -> u8 {
        match op {
            Op::Get(key) | Op::Put(key, _) | Op::Cas(key, ..) => *key,
        }
    }

    fn start(&self, _key: &u8) -> u8 {
        0
    }

    fn apply(&self, state: &u8, op: &Op, ret: Option<&Ret>) -> Option<u8> {
        let (after, expected) = match *op {
            Op::Get(_) => (*state, Ret::Value(*state)),
            Op::Put(_, value) => (value, Ret::Done(true)),
            Op::Cas(_, old, new) if *state == old => (new, Ret::Done(true)),
            Op::Cas(..) => (*state, Ret::Done(false)),
        };
        ret.is_none_or(|ret| *ret == expected).then_some(after)
    }

    fn only_reads(&self, op: &Op, ret: &Ret) -> bool {
        matches!(op, Op::Get(_)) || *ret == Ret::Done(false)
    }
}

/// An operation's start time, end time, request and response.
type Row = (u64, Option<u64>, Op, Option<Ret>);

fn history(rows: impl IntoIterator<Item = Row>) -> History<Op, Ret> {
    let moment = |at| Instant { place: 0, at };
    History::from_times(
        rows.into_iter()
            .enumerate()
            .map(|(i, (from, to, op, ret))| Operation {
                id: i as u64,
                client: i as u32,
                op,
                invoked: moment(from),
                returned: to.zip(ret).map(|(to, ret)| Told {
                    when: moment(to),
                    ret,
                }),
                more: Vec::new(),
            }),
    )
}

fn put(from: u64, to: u64, value: u8) -> Row {
    (from, Some(to), Op::Put(0, value), Some(Ret::Done(true)))
}

fn get(from: u64, to: u64, value: u8) -> Row {
    (from, Some(to), Op::Get(0), Some(Ret::Value(value)))
}

fn judge(rows: impl IntoIterator<Item = Row>) -> Verdict {
    check(&Kv, &history(rows), STEPS)
}

#[test]
fn overlapping_reads_may_see_either_value() {
    assert!(judge([put(0, 1, 1), put(2, 9, 2), get(3, 8, 2), get(4, 8, 1)]).passed());
    assert!(judge([]).passed());
}

#[test]
fn many_overlapping_reads_take_few_steps() {
    // The write starts first, but has to be placed after the last read, so the search has to
    // backtrack all the way.
    let rows = |last| {
        let reads = (1..=40).map(|from| get(from, 100, 1));
        let all = [put(0, 100, 1)].into_iter().chain(reads);
        history(all.chain([get(50, 60, last)]))
    };
    assert!(check(&Kv, &rows(0), 5_000).passed());
    let wrong = check(&Kv, &rows(2), 5_000);
    assert!(matches!(wrong, Verdict::NotLinearizable(_)), "{wrong}");
}

#[test]
fn the_verdict_identifies_a_stale_read() {
    let verdict = judge([put(0, 1, 1), put(2, 3, 2), get(4, 5, 1)]);
    let Verdict::NotLinearizable(stuck) = &verdict else {
        panic!("{verdict}")
    };
    assert_eq!((stuck.operation, stuck.placed, stuck.of), (2, 2, 3));
    assert!(
        verdict.to_string().contains("Get(0) → Value(1)"),
        "{verdict}"
    );
}

#[test]
fn a_later_read_cannot_see_an_older_value() {
    let verdict = judge([put(0, 1, 1), put(2, 9, 2), get(3, 4, 2), get(5, 6, 1)]);
    assert!(matches!(verdict, Verdict::NotLinearizable(_)));
}

#[test]
fn an_unanswered_write_may_happen_late_or_never_but_not_before_it_was_asked() {
    let lost = |from| (from, None, Op::Put(0, 7), None);
    assert!(judge([lost(0), put(1, 2, 1), get(3, 4, 1)]).passed());
    assert!(judge([lost(0), put(1, 2, 1), get(3, 4, 1), get(5, 6, 7)]).passed());
    assert!(!judge([lost(0), get(1, 2, 7), put(3, 4, 1), get(5, 6, 7)]).passed());
    assert!(!judge([get(1, 2, 7), lost(3)]).passed());
}

#[test]
fn an_unanswered_write_can_explain_a_read() {
    let rows = [(0, None, Op::Put(0, 7), None), get(1, 2, 7)];
    assert!(judge(rows).passed());
    assert!(!judge(rows[1..].to_vec()).passed());
}

/// Returns many concurrent writes, and a read of a value that nobody wrote. The checker has to try
/// every order to reject that.
fn intractable() -> impl Iterator<Item = Row> {
    let swaps = (0..40).map(|i| (i, Some(1000), Op::Cas(0, i as u8, 99), None));
    let writes = (0..24).map(|i| put(0, 1000, i as u8 + 1));
    writes.chain(swaps).chain([get(0, 1000, 200)])
}

#[test]
fn running_out_of_budget_gives_an_unknown_verdict() {
    let verdict = check(&Kv, &history(intractable()), 100_000);
    let Verdict::Unknown(stuck) = &verdict else {
        panic!("{verdict}")
    };
    assert!(!verdict.passed());
    assert_eq!(stuck.steps, 100_000);
    assert!(
        verdict.to_string().contains("24 of 25 answered operations"),
        "{verdict}"
    );
}

#[test]
fn a_hard_key_does_not_hide_the_contradiction_in_a_later_one() {
    let wrong = (0, Some(1), Op::Get(1), Some(Ret::Value(7)));
    for budget in [100, STEPS] {
        let verdict = check(&Kv, &history(intractable().chain([wrong])), budget);
        let Verdict::NotLinearizable(stuck) = verdict else {
            panic!("{verdict}")
        };
        assert_eq!(stuck.key, "1");
    }
}

#[test]
fn a_search_continues_where_its_turn_has_ended() {
    let rows = valid_rows(30_000, 2, 5, 50);
    let steps = |rows: Vec<Row>| match judge(rows) {
        Verdict::Linearizable { steps } => steps,
        verdict => panic!("{verdict}"),
    };
    let rows_for_key = |key| {
        rows.iter()
            .filter(|row| Kv.key(&row.2) == key)
            .copied()
            .collect()
    };
    let alone = [0, 1].map(|key| steps(rows_for_key(key)));
    assert!(
        alone.iter().all(|steps| *steps > MAX_STEPS_PER_TURN),
        "{alone:?}"
    );
    assert_eq!(steps(rows), alone[0] + alone[1]);
}

#[test]
fn keys_are_checked_independently() {
    let with_key = |key, row: Row| match row {
        (from, to, Op::Put(_, value), ret) => (from, to, Op::Put(key, value), ret),
        (from, to, _, ret) => (from, to, Op::Get(key), ret),
    };
    let rows =
        (0..10).flat_map(|key| [with_key(key, put(0, 1, key)), with_key(key, get(2, 3, key))]);
    assert!(judge(rows.clone()).passed());
    let verdict = judge(rows.chain([with_key(3, get(5, 6, 4))]));
    let Verdict::NotLinearizable(stuck) = verdict else {
        panic!("{verdict}")
    };
    assert_eq!(stuck.key, "3");
}

/// Generates the history of a correct store with about `clients` concurrent clients. One response
/// in `lost_every` is lost, or none if that's 0.
fn valid_rows(operations: u64, keys: u64, clients: u64, lost_every: u64) -> Vec<Row> {
    let mut state = vec![0_u8; keys as usize];
    let mut rows = Vec::new();
    for i in 0..operations {
        let bits = crate::explore::fasthash::fingerprint(&i);
        let key = bits % keys;
        let value = (bits >> 8) as u8;
        let (op, ret) = match (bits >> 20) % 3 {
            0 => (Op::Get(key as u8), Ret::Value(state[key as usize])),
            1 => {
                state[key as usize] = value;
                (Op::Put(key as u8, value), Ret::Done(true))
            }
            _ => {
                let old = state[key as usize];
                state[key as usize] = value;
                (Op::Cas(key as u8, old, value), Ret::Done(true))
            }
        };

        let before = (bits >> 32) % (8 * clients / 2);
        let after = (bits >> 44) % (8 * clients / 2);
        let moment = 1000 + i * 8;
        let answered = lost_every == 0 || i % lost_every != 0;
        rows.push((
            moment - before.min(1000),
            answered.then_some(moment + after),
            op,
            answered.then_some(ret),
        ));
    }
    rows
}

#[test]
fn ten_thousand_operations_fit_in_the_budget() {
    for (clients, lost) in [(10, 0), (25, 0), (10, 100)] {
        let history = history(valid_rows(10_000, 10, clients, lost));
        let start = std::time::Instant::now();
        let verdict = check(&Kv, &history, STEPS);
        println!(
            "{clients} clients, one of {lost} lost: {verdict} in {:?}",
            start.elapsed()
        );
        assert!(verdict.passed(), "{verdict}");
    }
}

/// Tries every order of the answered operations and any subset of the unanswered ones. Returns
/// whether one is valid. `placed` has a bit for each row.
fn brute_force(rows: &[Row], placed: u32, state: u8) -> bool {
    let is_unplaced = |i: &usize| placed & (1 << i) == 0;
    let is_unanswered = |i: &usize| rows[*i].3.is_none();
    if (0..rows.len())
        .filter(is_unplaced)
        .all(|i| is_unanswered(&i))
    {
        return true;
    }

    (0..rows.len()).filter(is_unplaced).any(|i| {
        let (asked, _, op, ret) = rows[i];
        let must_wait = (0..rows.len())
            .filter(is_unplaced)
            .any(|j| !is_unanswered(&j) && rows[j].1.expect("answered") < asked);
        !must_wait
            && Kv
                .apply(&state, &op, ret.as_ref())
                .is_some_and(|after| brute_force(rows, placed | 1 << i, after))
    })
}

fn row() -> impl Strategy<Value = Row> {
    let op = prop_oneof![
        Just(Op::Get(0)),
        (0..3_u8).prop_map(|value| Op::Put(0, value)),
        (0..3_u8, 0..3_u8).prop_map(|(a, b)| Op::Cas(0, a, b)),
    ];
    (0..12_u64, 0..6_u64, op, 0..3_u8, 0..5_u8).prop_map(|(from, duration, op, answer, lost)| {
        let ret = match op {
            Op::Get(_) => Ret::Value(answer),
            Op::Put(..) => Ret::Done(true),
            Op::Cas(..) => Ret::Done(answer > 0),
        };
        let answered = lost > 0;
        (
            from,
            answered.then_some(from + duration),
            op,
            answered.then_some(ret),
        )
    })
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 4000,
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn it_agrees_with_trying_every_order(rows in proptest::collection::vec(row(), 0..7)) {
        prop_assert_eq!(judge(rows.clone()).passed(), brute_force(&rows, 0, 0));
    }
}
