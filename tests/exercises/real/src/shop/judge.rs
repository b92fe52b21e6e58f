//! Checks the promises again and again for the page.
//!
//! While buyers order or processes are down, a check finds only what no later event can repair. When the shop has had
//! [`SETTLE`] without either, a check also finds what is missing. The page calls that *overdue*, because a slow machine may
//! still deliver it.

use super::audit;
use super::buyers::Buyers;
use super::supervisor::{State, Supervisor};
use super::verdict::Verdict;
use crate::locked::locked;
use serde::Serialize;
use services::promises::{self, Finding};
use services::shop::SETTLE;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// What the checks have found.
#[derive(Clone, Default, Serialize)]
pub struct Findings {
    /// From the latest check that came to its end.
    promises: Vec<Verdict>,
    /// Whether that check also looked for what is missing.
    settled: bool,
    /// The balance of the shop's account, as that check read it.
    revenue: u64,
    /// What each buyer had spent at that check.
    #[serde(skip)]
    pub spent: BTreeMap<String, i64>,
    /// Why the latest check did not come to its end.
    error: Option<String>,
}

/// Knows since when the shop is at rest, and has the latest findings.
pub struct Judge {
    /// The number of finished stages.
    stages: u32,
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
    pub fn new(stages: u32) -> Judge {
        Judge {
            stages,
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

    /// Checks once a second. When a shop at rest has kept all promises, the checks wait for the
    /// next activity.
    pub async fn run(&self, buyers: &Buyers, supervisor: &Supervisor) -> ! {
        let mut at_rest = None;
        loop {
            let processes = supervisor.processes();
            if processes.iter().any(|one| one.state != State::Running) {
                drop(self.activity());
            }

            let last = self.findings();
            if !last.settled || last.promises.iter().any(|one| one.breaches > 0) {
                match self.check(buyers, &mut at_rest).await {
                    Ok(findings) => *locked(&self.findings) = findings,
                    Err(why) => locked(&self.findings).error = Some(why),
                }
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }

    /// `at_rest` keeps the findings from the last time that the shop was at rest. Without them, any
    /// new order would turn an overdue promise green.
    async fn check(
        &self,
        buyers: &Buyers,
        at_rest: &mut Option<Vec<Finding>>,
    ) -> Result<Findings, String> {
        let mut observed = audit::observe_so_far(buyers).await?;
        let so_far = promises::check(&observed);

        let since = self.at_rest_since();
        if since.is_some() {
            observed = audit::observe_settled(buyers).await?;
        }
        let settled = since.is_some() && self.at_rest_since() == since;
        if settled {
            *at_rest = Some(promises::check(&observed));
        }

        let promises = so_far
            .iter()
            .zip(at_rest.as_ref().unwrap_or(&so_far))
            .map(|(so_far, at_rest)| Verdict::new(so_far, at_rest, settled, self.stages))
            .collect();
        Ok(Findings {
            promises,
            settled,
            revenue: observed.reading.revenue,
            spent: observed.reading.spent,
            error: None,
        })
    }
}
