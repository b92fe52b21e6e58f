//! From what a graded test has seen to the record that it reports.

use super::Test;
use super::failed::Failed;
use crate::key::{FaultKey, KIT_VERSION};
use crate::panics::{self, Panic};
use crate::protocol::{Record, Verdict};

/// The suffix of the message for a panic after which the code continued.
const SWALLOWED: &str =
    " (this panic was caught, or happened on another thread, but it still counts)";

impl Test {
    /// Why a test without a failure proves nothing. A replay of one seed or one schedule is exempt.
    fn vacuous_reason(&self) -> Option<String> {
        let is_replay = self.settings.seed.is_some() || self.settings.schedule.is_some();
        self.review
            .mistake()
            .or(self.tally.vacuous_reason())
            .filter(|_| !is_replay)
    }

    /// The verdict. A failure that was noted counts before anything that came after it.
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
