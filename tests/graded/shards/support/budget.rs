//! Limits on a design's messages, latency and state size.

use super::load::Load;
use super::promises::{Bounded, LARGEST_STATE, promises};
use super::support::{OnIdeal, Server, servers};
use shards::given::GROUPS;
use sim::{Script, Test, ms};

/// Checks the message count and the median latency. `messages` is the budget per operation.
pub fn judge_costs<N: Server>(t: &mut Test, load: Load, messages: f64) {
    let costs = t.judge(&[load.scenario::<N>()], promises(), 30 / u64::from(N::PER_GROUP));
    t.cost("messages per operation", costs.per_operation(costs.total().messages), messages, &[]);
    t.cost("median operation, ms", costs.latency_ms(), 100.0 * f64::from(N::PER_GROUP), &[]);
}

/// Checks that the state stays bounded over thousands of operations.
#[allow(dead_code)] // stage 3 has a script for this
pub fn judge_growth<N: Server>(t: &mut Test, load: Load) {
    let busy = Load { think: 5, ..load }.scenario::<N>().lasting(ms(25_000), ms(3_000));
    t.judge(&[busy], (Bounded, promises()), 1);
}

/// Repeats `round` for as long as the groups' state grows. A leak of a few bytes takes more rounds
/// to reach the limit than a random run has. The failure message calls the rounds `what`, and ends
/// with `advice`.
#[allow(dead_code)] // stage 3 has a script for this
#[track_caller]
pub fn repeat_while_the_state_grows(
    run: &mut Script<OnIdeal>,
    what: &str,
    advice: &str,
    round: impl Fn(&mut Script<OnIdeal>, u64),
) {
    let mut before = 0;
    for rounds in 1.. {
        round(run, rounds);
        let size = |group| run.view(servers::<OnIdeal>(group)[0]).map_or(0, |view| view.bytes);
        let sizes = GROUPS.map(size);
        for (group, bytes) in GROUPS.into_iter().zip(sizes) {
            let text = format!(
                "group {group:?} has {bytes} bytes of state after {rounds} {what}, but the limit \
                 is {LARGEST_STATE}. {advice}"
            );
            run.expect_of("Bounded", bytes <= LARGEST_STATE, text);
        }
        let total: usize = sizes.iter().sum();
        if total <= before {
            break;
        }
        before = total;
    }
}
