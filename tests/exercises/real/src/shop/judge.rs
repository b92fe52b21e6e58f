//! Checks the promises again and again for the page.
//!
//! While buyers order or processes are down, a check finds only what no later event can repair. When the shop has had
//! [`SETTLE`] without either, a check also finds what is missing. The page calls that *overdue*, because a slow machine may
//! still deliver it.

use super::audit;
use super::buyers::Buyers;
use super::supervisor::{State, Supervisor};
use crate::locked::locked;
use serde::Serialize;
use services::promises::{self, Finding};
use services::shop::{Features, SETTLE};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// How many breaches of one promise are quoted.
const QUOTED: usize = 3;

/// The result for one promise.
#[derive(Clone, Serialize)]
struct Verdict {
    sentence: &'static str,
    /// `unchecked`, `kept`, `overdue` or `broken`.
    verdict: &'static str,
    checked: u64,
    /// What `checked` counts.
    counts: &'static str,
    breaches: usize,
    reasons: Vec<String>,
}

/// What the checks have found.
#[derive(Clone, Default, Serialize)]
pub struct Findings {
    /// From the latest check that came to its end.
    promises: Vec<Verdict>,
    /// Whether that check also looked for what is missing.
    settled: bool,
    /// Why the latest check did not come to its end.
    error: Option<String>,
}

/// Knows since when the shop is at rest, and has the latest findings.
pub struct Judge {
    /// Each [`Activity`] has a clone.
    last_activity: Arc<Mutex<Instant>>,
    findings: Mutex<Findings>,
}

/// An order, a sale or a fault. The shop is not at rest until this is dropped.
pub struct Activity(Arc<Mutex<Instant>>);

impl Drop for Activity {
    fn drop(&mut self) {
        *locked(&self.0) = Instant::now();
    }
}

impl Judge {
    pub fn new() -> Judge {
        Judge {
            last_activity: Arc::new(Mutex::new(Instant::now())),
            findings: Mutex::default(),
        }
    }

    pub fn activity(&self) -> Activity {
        locked(&self.findings).settled = false;
        Activity(Arc::clone(&self.last_activity))
    }

    pub fn findings(&self) -> Findings {
        locked(&self.findings).clone()
    }

    /// When the last activity ended, if that was at least [`SETTLE`] ago.
    pub fn at_rest_since(&self) -> Option<Instant> {
        let is_active = Arc::strong_count(&self.last_activity) > 1;
        Some(*locked(&self.last_activity)).filter(|last| !is_active && last.elapsed() >= SETTLE)
    }

    /// Checks once a second. When a shop at rest has kept all promises, the checks wait for the next activity.
    pub async fn run(&self, buyers: &Buyers, features: Features, supervisor: &Supervisor) -> ! {
        loop {
            let processes = supervisor.processes();
            if processes.iter().any(|one| one.state != State::Running) {
                drop(self.activity());
            }
            let last = self.findings();
            if !last.settled || last.promises.iter().any(|one| one.breaches > 0) {
                match self.check(buyers, features).await {
                    Ok(findings) => *locked(&self.findings) = findings,
                    Err(why) => locked(&self.findings).error = Some(why),
                }
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }

    async fn check(&self, buyers: &Buyers, features: Features) -> Result<Findings, String> {
        let so_far = audit::check(buyers, features).await?;
        let since = self.at_rest_since();
        let observed = match since {
            Some(_) => Some(audit::observe_settled(buyers, features).await?),
            None => None,
        };
        let observed = observed.filter(|_| self.at_rest_since() == since);
        let in_the_end = observed.map(|observed| promises::check(&observed));
        let promises = so_far.iter().zip(in_the_end.as_ref().unwrap_or(&so_far));
        Ok(Findings {
            promises: promises.map(verdict).collect(),
            settled: in_the_end.is_some(),
            error: None,
        })
    }
}

fn verdict((so_far, in_the_end): (&Finding, &Finding)) -> Verdict {
    let (verdict, finding) = match () {
        () if !so_far.breaches.is_empty() => ("broken", so_far),
        () if !in_the_end.breaches.is_empty() => ("overdue", in_the_end),
        () if in_the_end.checked == 0 => ("unchecked", in_the_end),
        () => ("kept", in_the_end),
    };
    let reasons = finding.breaches.iter().take(QUOTED);
    Verdict {
        sentence: finding.promise.sentence,
        verdict,
        checked: finding.checked,
        counts: finding.promise.counts,
        breaches: finding.breaches.len(),
        reasons: reasons.map(|breach| breach.text.clone()).collect(),
    }
}
