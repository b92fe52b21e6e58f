//! The scopes that are too large for the graded tests. `cargo lab check` explores them on the reference.

use crate::support::*;
use sim::explore::{Budget, Scope};
use sim::grade;

/// Everything that can happen to a coordinator and two banks of stage 3 while they make this many transfers, with so much
/// trouble. Any message can be lost.
struct Everything {
    transfers: usize,
    crashes: u8,
    timeouts: u8,
    duplicates: u8,
}

/// The largest scopes that take about a minute together. Any message or copy can also be late. No
/// scope has a copy, a crash and a timeout, because Agreement takes work that a crash has lost for
/// an abort, even if a copy does it again.
const FULL: [Everything; 5] = [
    Everything { transfers: 1, crashes: 0, timeouts: 2, duplicates: 1 },
    Everything { transfers: 1, crashes: 2, timeouts: 2, duplicates: 0 },
    Everything { transfers: 1, crashes: 2, timeouts: 0, duplicates: 1 },
    Everything { transfers: 2, crashes: 1, timeouts: 0, duplicates: 0 },
    Everything { transfers: 2, crashes: 1, timeouts: 1, duplicates: 0 },
];

#[test]
#[ignore = "takes about a minute"]
fn full_scopes() {
    grade("F-I1 Agreement", |t| {
        for Everything { transfers, crashes, timeouts, duplicates } in FULL {
            let budget =
                Budget { crashes_in_handler: crashes, fires: timeouts, duplicates, ..Budget::NONE };
            let scope = Scope::new().budget(budget).only_timers(is_about_silence).limit(3_000_000);
            let asked = [transfer(A, B, 10), transfer(B, A, 20)].into_iter().take(transfers);
            let scope = asked.fold(scope, |all, op| all.client([(COORDINATOR, op)]));
            let always: (Agreement, Validity, ClientTruth, Promise, SafeForget) =
                Default::default();
            let seen = t.script(&manual(coordinated(3, &[A, B])), always, |w| w.explore(&scope));
            println!(
                "scope: {transfers} transfers, {crashes} crashes, {timeouts} timeouts, {duplicates} duplicates: {} states, {} steps deep",
                seen.states, seen.depth
            );
        }
    });
}
