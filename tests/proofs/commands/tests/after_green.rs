//! After a pass, a longer search can still find a failure.

use crate::support::Copy;

const FILE: &str = "labs/toy/src/lib.rs";
const SUM: &str = "numbers.iter().fold(0, |total, number| add(total, *number))";

#[test]
fn a_longer_search_ends_at_its_limit_or_keeps_the_failure_that_it_finds() {
    let copy = Copy::solved("green_search");
    copy.lab("test toy 1 --seconds 1")
        .ends_with(0)
        .has("Searching with new seeds for 1 s")
        .has(" of these tests.");
    copy.lab("test toy 2 --seconds 1")
        .ends_with(0)
        .has("don't use random runs");
    copy.lab("test toy 1 --seconds 1 --seed 3")
        .ends_with(2)
        .has("--seconds");
    copy.edit(
        FILE,
        SUM,
        &format!("{SUM} + u64::from(numbers.first() > Some(&99))"),
    );
    copy.lab("test toy 1").ends_with(0);
    copy.lab("test toy 1 --seconds 600")
        .ends_with(1)
        .has("Found a seed that fails")
        .has("another order, another sum");
    copy.lab("test toy 1").ends_with(1);
    copy.lab("replay").has("another order, another sum");
}
