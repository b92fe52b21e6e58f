//! The scopes that are too large for the graded tests. `cargo lab check` explores them on the reference.

use crate::search::{self, Budget, Search, misses_nothing};
use crate::support::brokers::{start, store};
use crate::support::{self, *};
use node::Addr;
use sim::{grade, ms};

/// Brokers of stage 4, and how much can happen to them.
struct Everything {
    brokers: &'static [Addr],
    /// Records that are committed at all brokers before the search begins.
    stored: u8,
    budget: Budget,
}

const fn all(brokers: &'static [Addr], stored: u8, budget: [u8; 3]) -> Everything {
    let [records, elections, crashes] = budget;
    Everything { brokers, stored, budget: Budget { records, elections, crashes } }
}

const TWO: &[Addr] = &[S1, S2];
const THREE: &[Addr] = &[S1, S2, S3];

/// The scope of this lab: up to three brokers, three records, three leader changes and two crashes.
///
/// Two brokers are searched in all of it, and three brokers in all of it without crashes. Three brokers with crashes have
/// hundreds of millions of states. So these searches begin when one or two of the three records are committed at all
/// brokers, and only the last one has three leader changes and two crashes in one run. What no search covers: three
/// brokers and a crash, with a first record that is not committed at all of them, or with more than the last three scopes
/// have.
const FULL: [Everything; 5] = [
    all(TWO, 0, [3, 3, 2]),
    all(THREE, 0, [3, 3, 0]),
    all(THREE, 1, [2, 2, 2]),
    all(THREE, 1, [2, 3, 1]),
    all(THREE, 2, [1, 3, 2]),
];

#[test]
#[ignore = "takes about two minutes"]
fn full_scopes() {
    grade("E-I1 CommittedDurable", |t| {
        for Everything { brokers, stored, budget } in FULL {
            let scene = support::brokers(4, 1, brokers);
            let found = Search::new(&scene, stored, budget, &mut |_| ()).run();
            let Budget { records, elections, crashes } = budget;
            println!(
                "scope: {} brokers, {} records ({stored} committed before), leader changes: {elections}, crashes: \
                 {crashes}: {} states, {} steps deep",
                brokers.len(),
                stored + records,
                found.states,
                found.depth
            );
            let always: (Committed, LogMatching) = Default::default();
            t.script(&scene, always, |w| {
                start(w);
                for _ in 0..stored {
                    store(w, S1, "pay");
                    w.run_for(ms(5));
                }
                if let Some(path) = found.broken {
                    search::play(w, &path);
                    w.expect(false, format!("the simulator finds nothing wrong with {path:?}"));
                }
                store(w, S1, "pay");
            });
        }
        // In these, the simulator's explorer goes through the elections in order.
        let small = |records, elections, crashes| Budget { records, elections, crashes };
        misses_nothing(t, TWO, &[S2, S1], small(2, 2, 0));
        misses_nothing(t, TWO, &[S2], small(1, 2, 1));
        misses_nothing(t, THREE, &[S2, S3], small(1, 2, 0));
    });
}
