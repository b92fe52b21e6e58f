//! Runs sequences of operations on the store and on a simple model, and compares the results.

use super::*;

/// The operations on one key.
const OPS: [Op; 15] = [
    Op::Get,
    Op::Put(Mode::Set, "5", Expiry::Never),
    Op::Put(Mode::Set, "x", Expiry::At(Tick(11))),
    Op::Put(Mode::Add, "7", Expiry::At(Tick(12))),
    Op::Put(Mode::Replace, "", Expiry::Never),
    Op::Put(Mode::Append, "1", Expiry::At(Tick(11))),
    Op::Put(Mode::Prepend, "0", Expiry::Never),
    Op::Swap("8"),
    Op::Delete,
    Op::Count(Delta::Up(u64::MAX)),
    Op::Count(Delta::Down(3)),
    Op::Touch(Expiry::At(Tick(12))),
    Op::Flush(0),
    Op::Flush(1),
    Op::Wait(1),
];

#[test]
fn every_sequence_of_four_steps_matches_a_simple_map() {
    grade("C-I4 CasAtomic", |t| {
        let a = key("a");
        for first in OPS.iter().filter(|op| **op != Op::Delete) {
            for rest in 0..OPS.len().pow(3) {
                let next = |place: u32| OPS[rest / OPS.len().pow(place) % OPS.len()];
                let history = [*first, next(2), next(1), next(0)];
                let mut pair = Pair::new();
                let steps = history.iter().enumerate();
                let wrong = steps.into_iter().find_map(|(n, op)| Some((n, pair.step(&a, *op)?)));
                if let Some((step, wrong)) = wrong {
                    let history = &history[..=step];
                    t.check(
                        false,
                        format!(
                            "starting at tick 10, {history:?}: the last operation returns {wrong}"
                        ),
                    );
                }
            }
        }
        t.check(true, "all were compared");
    });
}

#[test]
fn long_sequences_with_three_keys_match_a_simple_map() {
    grade("C-I4 CasAtomic", |t| {
        let keys = ["a", "b", "a-longer-key"].map(key);
        for run in 0..200_u64 {
            let mut number = run;
            let mut below = |end: usize| {
                number = number
                    .wrapping_mul(6_364_136_223_846_793_005)
                    .wrapping_add(1_442_695_040_888_963_407);
                (number >> 33) as usize % end
            };
            let mut pair = Pair::new();
            for step in 0..150 {
                let (key, op) = (&keys[below(3)], OPS[below(OPS.len())]);
                if let Some(wrong) = pair.step(key, op) {
                    t.check(
                        false,
                        format!("run {run}, step {step}: {op:?} on {key:?} returns {wrong}"),
                    );
                }
            }
        }
        t.check(true, "all were compared");
    });
}
