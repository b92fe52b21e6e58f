//! Turns the findings about one promise into its row on the page.

use serde::Serialize;
use services::promises::{self, Finding};

/// The stage that brings the sweeper and the sales report.
pub const SWEEP_STAGE: u32 = 3;
/// The stage that brings the log of sales and the loyalty points.
pub const PUBLISH_STAGE: u32 = 4;
/// The stage that brings the cached list of seats.
pub const LIST_STAGE: u32 = 5;
/// How many breaches of one promise are quoted.
const QUOTED: usize = 3;

/// The result for one promise.
#[derive(Clone, Serialize)]
pub struct Verdict {
    sentence: &'static str,
    /// `off`, `unchecked`, `kept`, `overdue` or `broken`.
    verdict: &'static str,
    checked: u64,
    /// What `checked` counts.
    counts: &'static str,
    pub breaches: usize,
    reasons: Vec<String>,
}

impl Verdict {
    /// `so_far` only has the breaches that no later event can repair. `at_rest` is from the last
    /// time that the shop was idle, which is now if `is_settled`. `stages` is the number of
    /// finished stages.
    pub fn new(so_far: &Finding, at_rest: &Finding, is_settled: bool, stages: u32) -> Verdict {
        let promise = so_far.promise;
        // The promises about holds and charges are checked without the sweeper too, because a
        // buyer who has paid for nothing is the reason to write one.
        let needed_stage = match promise {
            promises::FENCED_REPORT => SWEEP_STAGE,
            promises::PUBLISHED | promises::ONE_POINT => PUBLISH_STAGE,
            promises::FRESH_LIST => LIST_STAGE,
            _ => 0,
        };
        if stages < needed_stage {
            return Verdict {
                sentence: promise.sentence,
                verdict: "off",
                checked: 0,
                counts: promise.counts,
                breaches: 0,
                reasons: vec![format!("This check starts after stage {needed_stage}.")],
            };
        }

        let latest = if is_settled { at_rest } else { so_far };
        let (verdict, finding) = match () {
            () if !so_far.breaches.is_empty() => ("broken", so_far),
            () if !at_rest.breaches.is_empty() => ("overdue", at_rest),
            () if latest.checked == 0 => ("unchecked", latest),
            () => ("kept", latest),
        };

        let quoted = finding.breaches.iter().take(QUOTED);
        let mut reasons: Vec<String> = quoted.map(|breach| breach.text.clone()).collect();
        let needs_sweeper = matches!(promise, promises::PAID_SEAT | promises::HOLDS_END);
        if verdict == "overdue" && needs_sweeper && stages < SWEEP_STAGE {
            reasons.push(format!(
                "Until you finish stage {SWEEP_STAGE}, only a retry can complete an interrupted \
                 order."
            ));
        }

        Verdict {
            sentence: promise.sentence,
            verdict,
            checked: finding.checked,
            counts: promise.counts,
            breaches: finding.breaches.len(),
            reasons,
        }
    }
}
