//! A seed is the same run as in the release.

use crate::cases::{JUDGE, scenario};
use crate::replica::Replica;
use crate::{assert_matches_fixture, read_fixture};
use sim::internal::{RunSpec, mix, parse_keys, print_keys, run};
use sim::{FaultKey, Scenario};

/// Covers all messages, timers, writes, answers and faults of a run, its failure, and the number of handlers in its probes.
fn digest(scenario: &Scenario<Replica>, seed: u64, kept: Option<Vec<FaultKey>>) -> u64 {
    let spec = RunSpec {
        seed,
        kept,
        trace: false,
        hash: true,
    };
    let outcome = run(scenario, JUDGE, &spec);
    let failed_at = outcome.failure.map_or(0, |failure| failure.at.as_micros());
    print_keys(&outcome.faults)
        .bytes()
        .map(u64::from)
        .chain([outcome.handlers, outcome.delivered, failed_at])
        .fold(outcome.hash, |digest, number| mix(digest ^ number))
}

fn columns(line: &str) -> [&str; 4] {
    Vec::from_iter(line.split(' ')).try_into().unwrap()
}

#[test]
fn a_seed_with_its_keys_replays_as_in_the_release() {
    assert_replays("kept-runs.txt");
}

#[test]
fn schedules_and_later_series_keep_their_meaning() {
    assert_replays("kept-schedules.txt");
}

fn assert_replays(file: &str) {
    let mut actual = String::new();
    for line in read_fixture(file).lines() {
        let [name, seed, _, keys] = columns(line);
        let kept = parse_keys(keys).unwrap();
        let digest = digest(&scenario(name), seed.parse().unwrap(), Some(kept));
        actual += &format!("{name} {seed} {digest:016x} {keys}\n");
    }
    assert_matches_fixture(file, &actual);
}

#[test]
fn a_seed_alone_runs_as_in_the_release() {
    let mut actual = String::new();
    for line in read_fixture("fresh-runs.txt").lines() {
        let [name, first, last, _] = columns(line);
        let scenario = scenario(name);
        let seeds = first.parse().unwrap()..=last.parse().unwrap();
        let digest = seeds.fold(0, |sum, seed| mix(sum ^ digest(&scenario, seed, None)));
        actual += &format!("{name} {first} {last} {digest:016x}\n");
    }
    assert_matches_fixture("fresh-runs.txt", &actual);
}
