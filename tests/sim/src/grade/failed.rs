//! Converts violations and panics to the one form in which a graded test reports them.

use crate::key::FaultKey;
use crate::panics::Panic;
use crate::runs::Failure;
use crate::shrink::Shrunk;
use sim_trace::protocol::Verdict;

/// The invariant under which a bug in the simulator ("the kit") is reported.
const SELF_CHECK: &str = "the kit: self-check";

/// Why a test didn't pass. The test stores this before it unwinds, so the first failure counts even
/// if other code catches the unwinding.
#[derive(Clone, Debug)]
pub(super) struct Failed {
    pub(super) verdict: Verdict,
    pub(super) invariant: String,
    pub(super) message: String,
    pub(super) location: Option<String>,
    pub(super) seed: Option<u64>,
    /// The faults that remain after shrinking.
    pub(super) kept: Vec<FaultKey>,
    /// The number of faults before shrinking.
    pub(super) original_faults: usize,
}

impl Failed {
    /// Creates a failure without a location, a seed or faults.
    pub(super) fn new(verdict: Verdict, invariant: &str, message: &str) -> Self {
        Failed {
            verdict,
            invariant: invariant.to_string(),
            message: message.to_string(),
            location: None,
            seed: None,
            kept: Vec::new(),
            original_faults: 0,
        }
    }

    /// Describes a simulated run that broke an invariant or panicked.
    pub(super) fn from_failure(failure: &Failure) -> Self {
        let violation = &failure.violation;
        let Some(panic) = &failure.panic else {
            let verdict = if violation.unknown {
                Verdict::Unknown
            } else {
                Verdict::Failed
            };
            return Failed::new(verdict, &violation.invariant, &violation.message);
        };

        let mut failed = Failed::from_panic(&violation.invariant, panic);
        // The violation adds context to the panic's message, but a task is reported by name alone.
        if failed.verdict != Verdict::Todo {
            failed.message.clone_from(&violation.message);
        }
        failed
    }

    /// Describes a failed random run, including the seed and the faults that replay it. Unless the
    /// run panicked, it's reported at `test_location`.
    pub(super) fn from_shrunk(shrunk: &Shrunk, test_location: &str) -> Self {
        let mut failed = Failed {
            seed: Some(shrunk.seed),
            kept: shrunk.kept.clone(),
            original_faults: shrunk.of,
            ..Failed::from_failure(&shrunk.failure)
        };
        failed.location.get_or_insert_with(|| test_location.into());

        // A judge's multiline message already has the times of its operations.
        if failed.verdict != Verdict::Todo && !failed.message.contains('\n') {
            failed.message += &format!(" (at {})", shrunk.failure.at);
        }
        failed
    }

    /// Classifies a panic as an unfinished task (a `todo!`), a bug in the simulator, or a real
    /// panic.
    pub(super) fn from_panic(invariant: &str, panic: &Panic) -> Self {
        let mut failed = if let Some(task) = panic.todo() {
            Failed::new(Verdict::Todo, invariant, task)
        } else if panic.is_our_bug() {
            Failed::new(Verdict::Unknown, SELF_CHECK, &panic.message)
        } else {
            Failed::new(Verdict::Panicked, invariant, &panic.message)
        };
        failed.location.clone_from(&panic.location);
        failed
    }
}
