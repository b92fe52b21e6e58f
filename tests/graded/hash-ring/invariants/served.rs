use hash_ring::{BudgetConfig, Cast, GiveUp, Msg, Op, RequestId, Ret};
use node::OpId;
use sim::internal::Set;
use sim::{Checker, Event, SimTime, Step, Violation};
use std::time::Duration;

/// **Served.** Each idempotent request is answered by a backend. This is for runs in which a
/// healthy backend can always be reached.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Served {
    idempotent: Set<OpId>,
    from: SimTime,
}

impl Served {
    /// Ignores requests made before `time`, to give the backends time to register.
    pub fn after(time: Duration) -> Self {
        Served { from: SimTime(0) + time, ..Served::default() }
    }
}

impl Checker<Cast> for Served {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        match step.event {
            Event::Op { id, op: Op::Get { idempotent: true, .. } } if step.now >= self.from => {
                self.idempotent.insert(id);
                Ok(())
            }
            Event::Ret { id, ret: Ret::Failed(why), .. } if self.idempotent.remove(&id) => {
                let text = format!(
                    "an idempotent request failed ({}), even though a healthy backend is reachable",
                    words(*why)
                );
                Err(Violation::new("B-I4 Capacity", text).at([step.node]))
            }
            Event::Ret { id, .. } => {
                self.idempotent.remove(&id);
                Ok(())
            }
            _ => Ok(()),
        }
    }
}

fn words(why: GiveUp) -> &'static str {
    match why {
        GiveUp::NoBackend => "no backend left",
        GiveUp::NotIdempotent => "not idempotent",
        GiveUp::NoBudget => "no retry left",
        GiveUp::TooManyTries => "too many tries",
    }
}

/// **Retry budget.** The total number of retries, across all users, stays within the configured
/// percentage of the requests, plus each window's reserve.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Retries {
    budget: (u64, u64, u64),
    began: Option<SimTime>,
    requests: u64,
    retries: u64,
    seen: Set<RequestId>,
}

impl Retries {
    /// Creates a checker for balancers that use this budget.
    pub fn of(cfg: &BudgetConfig) -> Self {
        let window = u64::try_from(cfg.window.as_micros()).unwrap_or(u64::MAX);
        Retries {
            budget: (window, cfg.percent, cfg.reserve),
            began: None,
            requests: 0,
            retries: 0,
            seen: Set::new(),
        }
    }
}

impl Checker<Cast> for Retries {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        match step.event {
            Event::Op { op: Op::Get { .. }, .. } => {
                self.began.get_or_insert(step.now);
                self.requests += 1;
            }
            Event::Sent { msg: Msg::Work(_, work), .. } if !self.seen.insert(work.request) => {
                self.retries += 1;
                let (window, percent, reserve) = self.budget;
                let time = step.now.since(self.began.unwrap_or(step.now)).as_micros() as u64;
                // A window doesn't have to start at the first request.
                let windows = time / window.max(1) + 2;
                let allowed = self.requests * percent / 100 + reserve * windows;
                if self.retries > allowed {
                    let text = format!(
                        "{} retries were sent for {} requests within {} ms, but even {percent}% of the requests plus {reserve} per window would allow only {allowed}",
                        self.retries,
                        self.requests,
                        time / 1_000
                    );
                    return Err(Violation::new("B-I4 Capacity", text).at([step.node]));
                }
            }
            _ => {}
        }
        Ok(())
    }
}
