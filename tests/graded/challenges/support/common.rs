//! What all challenges share: the shape of a run, and mixes of faults that need no knowledge of a design.

#![allow(dead_code)] // each challenge uses a part of this file

use node::Node;
use sim::judge::Progress;
use sim::{After, Faults, Scenario, Show, Strike, ms};

/// A scenario without nodes and clients. Faults happen for 2 s. Clients begin operations for 0.5 s more, and the run ends 2.5 s later.
pub fn empty_scenario<N: Node>(title: &str) -> Scenario<N> {
    Scenario::new("challenges")
        .titled(title)
        .shown(Show::neutral())
        .lasting(ms(2_000), ms(3_000))
        .asking_after_faults(ms(500))
        .over_the_wire()
}

/// One scenario for each mix of faults.
pub fn under<N: Node>(
    scenario: &Scenario<N>,
    mixes: impl IntoIterator<Item = Faults<N>>,
) -> Vec<Scenario<N>> {
    mixes.into_iter().map(|faults| scenario.clone().with_faults(faults)).collect()
}

/// Faults of the network, and pauses.
pub fn lossy<N: Node>() -> Vec<Faults<N>> {
    vec![
        Faults::network(),
        Faults { drop: 0.1, duplicate: 0.1, late: 0.1, late_by: ms(1)..ms(600), ..Faults::none() },
        Faults { pause: 0.03, drift: 0.5, ..Faults::network() },
        Faults::none().after(After::Answer, Strike::Isolate, 0.05),
    ]
}

/// Crashes and power cuts.
pub fn crashing<N: Node>() -> Vec<Faults<N>> {
    let short = || Faults { down_for: ms(1)..ms(300), ..Faults::none() };
    vec![
        Faults { bad_sync: 0.0, full_disk: 0.0, crash: 0.03, ..Faults::all() },
        Faults { postponed_syncs: 1.0, ..short() }.after(After::Answer, Strike::PowerCut, 0.05),
        Faults { crash_in_handler: 0.02, power_cut: 0.05, slow_sync: 0.05, ..short() },
        Faults::network().after(After::Sync, Strike::Restart, 0.05).after(
            After::Answer,
            Strike::Restart,
            0.05,
        ),
    ]
}

/// Short delays, so that the messages of one phase overtake each other.
fn jitter<N: Node>() -> Faults<N> {
    Faults { late: 0.25, late_by: ms(1)..ms(25), duplicate: 0.05, drift: 1.0, ..Faults::none() }
}

/// What happens beside the phases of a search without crashes.
pub fn beside_scenes<N: Node>() -> Vec<Faults<N>> {
    let stalls = Faults { pause_in_handler: 0.02, pause_for: ms(1)..ms(700), ..jitter() };
    vec![Faults { drift: 1.0, ..Faults::none() }, jitter(), Faults::none(), jitter(), stalls]
}

/// What happens beside the phases of a search with crashes.
pub fn beside_crashes<N: Node>() -> Vec<Faults<N>> {
    let late_syncs = |faults| Faults { postponed_syncs: 1.0, down_for: ms(1)..ms(3), ..faults };
    vec![
        late_syncs(Faults { drift: 1.0, ..Faults::none() }),
        late_syncs(jitter()),
        late_syncs(Faults { crash_in_handler: 0.05, ..Faults::none() }),
        Faults { crash_in_handler: 0.05, down_for: ms(1)..ms(3), ..jitter() },
        Faults { slow_sync: 0.3, slow_for: ms(1)..ms(60), wall_step: 0.05, ..Faults::none() },
    ]
}

/// Faults of the network for large runs. A long partition leaves a long backlog, and a retry comes after much else has happened.
pub fn long_partitions<N: Node>() -> Vec<Faults<N>> {
    let long = |faults| Faults { partition_for: ms(600)..ms(2_000), ..faults };
    let late = Faults { drop: 0.02, duplicate: 0.05, late_by: ms(1)..ms(600), ..Faults::none() };
    vec![
        long(Faults { partition: 0.1, ..Faults::none() }),
        long(Faults::network()),
        Faults { late: 0.02, ..late },
    ]
}

/// Crashes for large runs: a node is down for long, or restarts with large files.
pub fn long_outages<N: Node>() -> Vec<Faults<N>> {
    let short = Faults { down_for: ms(1)..ms(30), postponed_syncs: 0.5, ..Faults::network() };
    vec![
        Faults { crash: 0.02, down_for: ms(600)..ms(2_000), ..Faults::none() },
        Faults { crash: 0.05, crash_in_handler: 0.002, power_cut: 0.03, ..short },
    ]
}

/// A slow design needs time for a large backlog. So a large run asks only that the work does not stop.
pub const PATIENT: Progress = Progress { invariant: "Progress", within: ms(10_000) };

/// Each of these workloads under each mix of faults, with the time that [`PATIENT`] needs.
pub fn large<N: Node>(workloads: &[Scenario<N>], mixes: Vec<Faults<N>>) -> Vec<Scenario<N>> {
    let each = |it: &Scenario<N>| {
        let quiet = it.asks_after_faults + PATIENT.within;
        under(&it.clone().lasting(it.horizon, quiet), mixes.clone())
    };
    workloads.iter().flat_map(each).collect()
}
