//! [`Failed`]: why a graded test did not pass.

use crate::key::FaultKey;
use crate::panics::Panic;
use crate::protocol::Verdict;
use crate::runs::Failure;
use crate::shrink::Shrunk;

/// Why the test failed. The first failure stays, even if other code catches the unwinding.
#[derive(Clone, Debug)]
pub(super) struct Failed {
    pub(super) verdict: Verdict,
    pub(super) invariant: String,
    pub(super) message: String,
    pub(super) location: Option<String>,
    pub(super) seed: Option<u64>,
    pub(super) kept: Vec<FaultKey>,
    pub(super) original_faults: usize,
}

impl Failed {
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
