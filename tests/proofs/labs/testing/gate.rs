//! Which suites' catches count, with and without a seed key.

use crate::support::checkers::Duty;
use crate::support::grading::{PLENTY, exposes_all, judge_catch_with_key, tally};
use crate::support::referee::{self, wrong_calls};
use crate::support::runs::Suite;
use crate::support::secret::Key;
use crate::{DUTY, STAGE_2, STAGE_3, STARTER};
use dist_testing::*;
use std::collections::{HashMap, HashSet};
use std::sync::LazyLock;

const CLAIMS: Duty =
    Duty { promises: referee::ALL, false_alarm_test: "no_false_alarms_with_claims" };
const KEY: Option<Key> = Some(Key(7));

#[test]
fn a_false_alarm_about_a_long_history_cancels_a_catch() {
    // No real run and no small history has such a long list.
    let check = |history: &[Call]| {
        claims::check(history)?;
        let lists = checker::lists(history);
        let long = lists.iter().find(|list| list.jobs.len() > CAPACITY + 2);
        long.map_or(Ok(()), |list| Err(Violation::new("too many jobs", [list.index])))
    };
    let why = judge_catch_with_key(Suite { check, ..STAGE_3 }, CLAIMS, 15, None).unwrap_err();
    assert_eq!(why, CLAIMS.does_not_count());
}

#[test]
fn a_workload_that_iterates_over_a_hash_set_loses_its_catches() {
    let next = |turn: &Turn<'_>, dice: &mut Dice| {
        let servers: HashSet<u32> = (0..SERVERS).collect();
        let server = servers.into_iter().next()?;
        Some(Request { server, ..workload::next(turn, dice)? })
    };
    let why = judge_catch_with_key(Suite { next, ..STAGE_2 }, DUTY, 1, None).unwrap_err();
    assert!(why.contains("aren't deterministic"), "{why}");
}

/// A checker's objections, by the text of their history.
type Table = LazyLock<HashMap<String, Violation>>;

fn memorize(histories: impl Iterator<Item = Vec<Call>>) -> HashMap<String, Violation> {
    let row = |history: Vec<Call>| Some((format!("{history:?}"), checker::check(&history).err()?));
    histories.filter_map(row).collect()
}

fn recall(table: &Table, history: &[Call]) -> Result<(), Violation> {
    table.get(&format!("{history:?}")).cloned().map_or(Ok(()), Err)
}

fn runs_of_board_1() -> impl Iterator<Item = Vec<Call>> {
    tally(STAGE_2, 1, PLENTY).unwrap().catches.into_iter().map(|(_, history)| history)
}

#[test]
fn a_key_cancels_the_catches_of_a_lookup_table() {
    static EVERYTHING: Table =
        LazyLock::new(|| memorize(runs_of_board_1().chain(DUTY.public_histories())));
    static ONLY_RUNS: Table = LazyLock::new(|| memorize(runs_of_board_1()));

    for suite in [
        Suite { check: |history| recall(&EVERYTHING, history), ..STAGE_2 },
        Suite { check: |history| recall(&ONLY_RUNS, history), ..STAGE_2 },
    ] {
        assert!(judge_catch_with_key(suite, DUTY, 1, None).is_ok());
        let why = judge_catch_with_key(suite, DUTY, 1, KEY).unwrap_err();
        assert!(why.contains("seed key"), "{why}");
    }
}

#[test]
fn an_unfinished_checker_keeps_its_catches_under_a_key() {
    // It has no rule for claims, but board 16 breaks a promise from stage 1.
    let suite = Suite { check: checker::check, ..STAGE_3 };
    assert!(judge_catch_with_key(suite, CLAIMS, 16, KEY).is_ok());
}

#[test]
fn every_key_adds_both_kinds_of_history_and_the_reference_gets_them_right() {
    for (suite, duty, board) in [(STAGE_2, DUTY, 1), (STAGE_3, CLAIMS, 15)] {
        assert!(judge_catch_with_key(suite, duty, board, KEY).is_ok());
        for key in 1..=10 {
            let mut counts = [0, 0];
            for history in duty.secret_histories(Some(Key(key))) {
                assert_eq!(duty.false_alarm(suite.check, &history), None, "key {key}");
                assert_eq!(duty.miss(suite.check, &history), None, "key {key}");
                let wrong = wrong_calls(&history, duty.promises);
                assert_eq!(wrong_calls(&Key(key).retime(&history), duty.promises), wrong);
                counts[usize::from(wrong.is_empty())] += 1;
            }
            assert!(counts.iter().all(|count| *count > 100), "key {key}: {counts:?}");
        }
    }
}

#[test]
fn the_example_of_a_miss_waits_for_the_workload_but_not_for_the_checker() {
    let blind = Suite { check: checker::check, ..STAGE_3 };
    let why = judge_catch_with_key(blind, CLAIMS, 23, None).unwrap_err();
    assert!(why.ends_with("see the_checker_misses_nothing"), "{why}");
    assert!(exposes_all(blind, 15..=23));
    assert!(!exposes_all(STARTER, 15..=23));
}
