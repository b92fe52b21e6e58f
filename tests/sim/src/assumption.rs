//! What the simulator says when the code breaks one of its assumptions. A failure of such code tells nothing about the protocol.

use crate::check::Violation;
use node::Addr;

pub(crate) const INDEPENDENT_CLONES: &str = "the kit: independent clones";

/// What to check if a clone does not behave as its original.
pub(crate) const CLONE_ADVICE: &str =
    "Look for an `Arc<Mutex<_>>` or another handle, and for a `Clone` that leaves something out";

pub(crate) fn dependent_clones() -> Violation {
    let message = format!(
        "a clone of your node or checker shares state with its original, or differs from it. This \
         test tries out events on clones, so it can't check your protocol. {CLONE_ADVICE}"
    );
    Violation::new(INDEPENDENT_CLONES, message)
}

/// `evidence` consists of whole sentences.
pub(crate) fn not_deterministic(evidence: &str, advice: &str) -> Violation {
    let message = format!("your code is not deterministic: {evidence} {advice}");
    Violation::new("the kit: determinism", message)
}

pub(crate) fn too_many_effects(node: Addr, count: usize) -> Violation {
    let message =
        format!("one handler of {node} asks for {count} effects: is it sending in a loop?");
    Violation::new("the kit: no send loop", message).at([node])
}
