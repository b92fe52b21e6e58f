//! What all challenges share: the shape of a run, and mixes of faults that need no knowledge of a design.

#![allow(dead_code)] // each challenge uses a part of this file

use node::Node;
use sim::{After, Faults, Scenario, Show, Strike, ms};

/// A run without nodes and clients. Faults happen for 2 s. Clients begin operations for 0.5 s more, and the run ends 2.5 s later.
pub fn run<N: Node>(title: &str) -> Scenario<N> {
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
