//! Decides the result of a graded test once its body has ended, and builds the [`Record`] that
//! reports it.

use super::Test;
use super::failed::Failed;
use crate::key::{FaultKey, KIT_VERSION};
use crate::panics::{self, Panic};
use crate::protocol::{Record, Verdict};

/// Appended to the message of a panic that didn't end the test.
const SWALLOWED: &str =
    " (this panic was caught, or happened on another thread, but it still counts)";

impl Test {
    /// Explains why the test proves nothing even if it didn't fail. A replay of one seed or one
    /// schedule is exempt.
    fn vacuous_reason(&self) -> Option<String> {
        let is_replay = self.settings.seed.is_some() || self.settings.schedule.is_some();
        self.review
            .mistake()
            .or(self.tally.vacuous_reason())
            .filter(|_| !is_replay)
    }

    /// Returns the test's result. The first of these that applies decides it:
    ///
    /// 1. A failure that the test recorded.
    /// 2. `panic`, which ended the body, or else `stray`, which the body survived.
    /// 3. A reason why the test proves nothing.
    pub(super) fn verdict(
        self,
        panic: Option<Panic>,
        stray: Option<Panic>,
        test_location: String,
    ) -> Record {
        let invariant = self.invariant.to_string();
        let vacuous = match self.checks {
            0 => Some((
                Verdict::Unknown,
                "the test finished without checking anything".to_string(),
            )),
            _ => self.vacuous_reason().map(|text| (Verdict::Failed, text)),
        };

        let failed = self
            .failed
            .or_else(|| {
                let is_swallowed = panic.is_none();
                let mut failed = Failed::from_panic(invariant.clone(), &panic.or(stray)?);
                if is_swallowed && failed.verdict == Verdict::Panicked {
                    failed.message += SWALLOWED;
                }
                Some(failed)
            })
            .or_else(|| {
                let (verdict, message) = vacuous?;
                Some(Failed {
                    verdict,
                    message,
                    location: Some(test_location),
                    ..Failed::from_panic(invariant.clone(), &Panic::default())
                })
            });

        let passed = failed.is_none();
        let replay = failed.as_ref().and_then(|failed| match failed.verdict {
            Verdict::Todo | Verdict::Passed => None,
            // A check of plain values has no events to replay.
            _ if !self.traced => None,
            _ => self
                .settings
                .replay_command(self.lab, failed.seed, &failed.kept),
        });

        let failed = failed.unwrap_or_else(|| Failed::from_panic(invariant, &Panic::default()));
        Record {
            v: 1,
            kit: KIT_VERSION,
            nonce: String::new(),
            test: self.settings.test,
            outcome: if passed {
                Verdict::Passed
            } else {
                failed.verdict
            },
            checks: self.checks,
            invariant: failed.invariant,
            seed: failed.seed,
            kept: failed.kept.iter().map(FaultKey::to_string).collect(),
            of: Some(failed.original_faults as u64),
            message: failed.message,
            location: failed.location.map(panics::normalize_location),
            replay,
            hits: self.counted.map(|(hits, _)| hits),
            runs: self.counted.map(|(_, runs)| runs),
            judged: Some(self.judged_runs).filter(|runs| *runs > 0),
            events: self.events,
            costs: self.costs,
        }
    }
}
