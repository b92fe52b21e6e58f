//! Converts violations and panics to the one form in which a graded test reports them.

use crate::key::FaultKey;
use crate::panics::Panic;
use crate::protocol::Verdict;
use crate::runs::Failure;
use crate::shrink::Shrunk;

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
    /// Describes a failed run. Only a random run has `shrunk`.
    pub(super) fn from_failure(failure: &Failure, shrunk: Option<&Shrunk>) -> Self {
        let mut failed = match &failure.panic {
            Some(panic) => Failed::from_panic(failure.violation.invariant.clone(), panic),
            None => Failed {
                verdict: if failure.violation.unknown {
                    Verdict::Unknown
                } else {
                    Verdict::Failed
                },
                ..Failed::from_panic(failure.violation.invariant.clone(), &Panic::default())
            },
        };

        // For an unfinished task, the message stays the task's name.
        if failed.verdict != Verdict::Todo {
            failed.message.clone_from(&failure.violation.message);
        }
        if let Some(shrunk) = shrunk {
            failed.seed = Some(shrunk.seed);
            failed.kept.clone_from(&shrunk.kept);
            failed.original_faults = shrunk.of;
        }
        failed
    }

    /// Classifies a panic as an unfinished task, a bug in the simulator, or a real panic.
    pub(super) fn from_panic(invariant: String, panic: &Panic) -> Self {
        let todo = panic.todo();
        let (verdict, invariant) = match todo {
            Some(_) => (Verdict::Todo, invariant),
            None if panic.is_our_bug() => (Verdict::Unknown, "the kit: self-check".into()),
            None => (Verdict::Panicked, invariant),
        };
        Failed {
            verdict,
            invariant,
            message: todo.unwrap_or(&panic.message).to_string(),
            location: panic.location.clone(),
            seed: None,
            kept: Vec::new(),
            original_faults: 0,
        }
    }
}
