//! The violations that we report when the code under test breaks one of the simulator's
//! assumptions.
//!
//! The simulator assumes that runs are deterministic, that a clone is independent of its original,
//! and that a handler has a bounded number of effects. If one of those is false, a failed run says
//! nothing about the protocol, so we report the broken assumption instead.
//!
//! These invariants have the prefix `the kit:`, which marks them as the simulator's own.

use crate::check::Violation;
use node::Addr;

pub(crate) const INDEPENDENT_CLONES: &str = "the kit: independent clones";

/// What to look for if a clone doesn't behave like its original.
pub(crate) const CLONE_ADVICE: &str =
    "Look for an `Arc<Mutex<_>>` or another handle, and for a `Clone` that leaves something out";

pub(crate) fn dependent_clones() -> Violation {
    let message = format!(
        "a clone of your node or checker shares state with its original, or differs from it. This \
         test tries out events on clones, so it can't check your protocol. {CLONE_ADVICE}"
    );
    Violation::new(INDEPENDENT_CLONES, message)
}

/// Returns the violation for a run that can't be reproduced. `evidence` has to consist of complete
/// sentences.
pub(crate) fn not_deterministic(evidence: &str, advice: &str) -> Violation {
    let message = format!("your code is not deterministic: {evidence} {advice}");
    Violation::new("the kit: determinism", message)
}

pub(crate) fn too_many_effects(node: Addr, count: usize) -> Violation {
    let message =
        format!("one handler of {node} asks for {count} effects: is it sending in a loop?");
    Violation::new("the kit: no send loop", message).at([node])
}
