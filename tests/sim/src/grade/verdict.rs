//! Decides the result of a graded test once its body has ended, and builds the [`Record`] that
//! reports it.

use super::Test;
use super::failed::Failed;
use crate::key::{FaultKey, KIT_VERSION};
use crate::panics::{self, Panic};
use crate::referee::{self, Mode};
use crate::scenario::names::{name_remaining, without_addresses};
use sim_trace::protocol::{Finding, Record, Verdict};

/// The version of the [`Record`] format.
const RECORD_VERSION: u32 = 1;

/// Appended to the message of a panic that didn't end the test.
const SWALLOWED: &str =
    " (this panic was caught, or happened on another thread, but it still counts)";

impl Test {
    /// Builds the test's report. `panic` ended the body, and `stray` is the first panic since the
    /// test started, even if the body survived it.
    pub(super) fn into_record(
        self,
        panic: Option<Panic>,
        stray: Option<Panic>,
        test_location: String,
    ) -> Record {
        let mut result = match self.find_failure(panic, stray, test_location) {
            Some(failed) => failed,
            None => Failed::new(Verdict::Passed, self.invariant, ""),
        };

        let mut findings = referee::findings();
        for finding in &mut findings {
            finding.deed = name_remaining(&self.names, &finding.deed);
        }
        if *referee::MODE == Some(Mode::Audit) && !findings.is_empty() {
            let lines: Vec<String> = findings.iter().map(Finding::to_string).collect();
            result = Failed::new(Verdict::Failed, "the referee", &lines.join("\n"));
        }

        result.message = without_addresses(&self.names, &result.message);
        // A panic's message is the learner's own text, so we leave the rest of it as it is.
        if result.verdict == Verdict::Failed {
            result.message = name_remaining(&self.names, &result.message);
        }

        // A check of plain values isn't traced, so it has no events to replay.
        let can_replay = self.traced && !matches!(result.verdict, Verdict::Todo | Verdict::Passed);
        let replay = if can_replay {
            self.settings
                .replay_command(self.lab, result.seed, &result.kept)
        } else {
            None
        };

        Record {
            v: RECORD_VERSION,
            kit: KIT_VERSION,
            // `Channel::send` fills this in.
            nonce: String::new(),
            test: self.settings.test,
            outcome: result.verdict,
            checks: self.checks,
            invariant: result.invariant,
            seed: result.seed,
            kept: result.kept.iter().map(FaultKey::to_string).collect(),
            of: Some(result.original_faults as u64),
            message: result.message,
            location: result.location.map(panics::normalize_location),
            replay,
            hits: self.counted.map(|(hits, _)| hits),
            runs: self.counted.map(|(_, runs)| runs),
            judged: Some(self.judged_runs).filter(|runs| *runs > 0),
            events: self.events,
            costs: self.costs,
            has_referee: referee::is_appointed(),
            findings,
        }
    }

    /// Returns the most important reason why the test didn't pass, if there is one.
    fn find_failure(
        &self,
        panic: Option<Panic>,
        stray: Option<Panic>,
        test_location: String,
    ) -> Option<Failed> {
        // A failed check unwinds, so it also shows up as `panic`.
        if let Some(failed) = &self.failed {
            return Some(failed.clone());
        }
        if let Some(panic) = panic {
            // A later panic, as in a `Drop`, often follows from the first.
            let first = stray.unwrap_or(panic);
            return Some(Failed::from_panic(self.invariant, &first));
        }
        if let Some(stray) = stray {
            let mut failed = Failed::from_panic(self.invariant, &stray);
            if failed.verdict == Verdict::Panicked {
                failed.message += SWALLOWED;
            }
            return Some(failed);
        }

        let mut failed = if self.checks == 0 {
            Failed::new(
                Verdict::Unknown,
                self.invariant,
                "the test finished without checking anything",
            )
        } else {
            Failed::new(Verdict::Failed, self.invariant, &self.vacuous_reason()?)
        };
        failed.location = Some(test_location);
        Some(failed)
    }

    /// Explains why the test proves nothing even though no check failed. A replay of one seed or
    /// one schedule is exempt.
    fn vacuous_reason(&self) -> Option<String> {
        if self.settings.seed.is_some() || self.settings.schedule.is_some() {
            return None;
        }
        self.review.find_mistake().or(self.tally.vacuous_reason())
    }
}
