use super::{catalog, served};
use hash_ring::{
    By, Cast, CheckSpec, Incarnation, Index, Instance, KnownView, Member, Report, Request, Status,
};
use node::Addr;
use sim::internal::Map;
use sim::internal::drift::{longest, shortest};
use sim::{Checker, Event, SimTime, Step, Violation, ms};
use std::time::Duration;

const NAME: &str = "B-I6 RegistryTruth";

/// Checks **B-I6 RegistryTruth** (see `invariants.md`).
///
/// Compares the registry's view with the requests that it has handled. After a restart, only the
/// registrations since the restart count.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct RegistryTruth {
    registry: Addr,
    /// When the registry last started or resumed from a pause.
    serves_since: SimTime,
    /// Whether the registry's timers may fire late, because a person chooses the next event.
    unhurried: bool,
    known: Map<Member, Truth>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Truth {
    /// The instance's health check, or `None` once it's deregistered or removed.
    spec: Option<CheckSpec>,
    /// Whether the registry removed the instance on its own, without a deregistration.
    let_go: bool,
    /// The highest incarnation that an agent has registered.
    newest: Incarnation,
    /// Whether the latest registration came directly from a program, without an agent.
    programs: bool,
    /// The time of the last good report, or of the registration.
    good: SimTime,
    /// The number of good reports in a row, with no missed heartbeat in between.
    goods: u32,
    /// The status in the last good report.
    said: Status,
    /// Whether a failure was reported since the last good report.
    failed: bool,
    /// The index at which the instance was created, as long as it stays registered.
    created: Option<Index>,
}

impl RegistryTruth {
    /// Creates a checker for the registry at this address.
    pub fn of(registry: Addr) -> Self {
        RegistryTruth { registry, serves_since: SimTime(0), unhurried: false, known: Map::new() }
    }

    /// Turns off the check of how quickly the registry notices a missed heartbeat.
    pub fn unhurried(self) -> Self {
        RegistryTruth { unhurried: true, ..self }
    }

    fn serve(&mut self, now: SimTime, request: &Request) {
        match request {
            Request::Register { instance, check: Some(check), by } => {
                self.register(now, instance, check, by);
            }
            Request::Deregister { id, by } => self.deregister(now, id, by),
            Request::Update { id, report } => {
                if let Some(truth) = self.known.get_mut(id) {
                    truth.hear(now, *report);
                }
            }
            _ => {}
        }
    }

    fn deregister(&mut self, now: SimTime, id: &Member, by: &By) {
        // Record this even if the instance isn't registered, since its registration may still be in
        // flight.
        let truth = self.known.entry(id.clone()).or_insert_with(|| Truth::new(now));
        if let By::Agent(_, life) = by {
            if truth.programs && truth.spec.is_some() || *life < truth.newest {
                return;
            }
            truth.newest = *life;
        }
        (truth.spec, truth.created, truth.let_go) = (None, None, false);
    }

    fn register(&mut self, now: SimTime, instance: &Instance, check: &CheckSpec, by: &By) {
        let new = Truth { spec: Some(check.clone()), ..Truth::new(now) };
        let before = self.known.entry(instance.id.clone()).or_insert_with(|| Truth::new(now));
        let (fresh, newest, programs) = match by {
            By::Program => (true, Incarnation(0), true),
            By::Agent(_, life) => (*life > before.newest, before.newest.max(*life), false),
        };
        match &before.spec {
            None if fresh => *before = Truth { newest, programs, ..new },
            None => {}
            Some(spec) if spec == check => (before.newest, before.programs) = (newest, programs),
            // A different health check starts from scratch.
            Some(_) if fresh => {
                *before = Truth { newest, programs, created: before.created, ..new }
            }
            Some(_) => {}
        }
    }

    /// Describes what's wrong, if anything, with an instance that the registry has.
    fn wrong(&self, now: SimTime, id: &Member, shown: &KnownView) -> Option<String> {
        let truth = self.known.get(id)?;
        let Some(spec) = &truth.spec else {
            let what = match truth.let_go {
                true => "was critical for too long and was removed",
                false => "was deregistered",
            };
            return Some(format!(
                "{id} {what}, and no program has registered it since, but the registry has it again"
            ));
        };
        let ttl = spec.ttl?;
        if truth.created.is_some_and(|created| created != shown.created) {
            return Some(format!(
                "{id} stayed registered, but the registry treats it as a new instance: its creation index changed from {} to {}",
                truth.created.unwrap_or_default().0,
                shown.created.0
            ));
        }
        let silence = now.since(truth.good.max(self.serves_since));
        let misses = spec.failures_before_critical.max(1);
        // The registry may notice a deadline up to one TTL late.
        let late = longest(ttl * (misses + 1));
        if !self.unhurried && silence > late && shown.status != Status::Critical {
            let silence = silence.as_millis();
            return Some(format!(
                "{id} hasn't sent a good heartbeat for {silence} ms, but it is {}",
                shown.status
            ));
        }
        if let Some(after) = spec.deregister_critical_service_after
            && !self.unhurried
            && silence > late + longest(after) + longest(ttl)
        {
            let silence = silence.as_millis();
            return Some(format!(
                "{id} hasn't sent a good heartbeat for {silence} ms, but it is still registered"
            ));
        }
        let well = truth.goods >= spec.success_before_passing.max(1) && !truth.failed;
        if well
            && now.since(truth.good)
                < shortest(ttl * misses.min(spec.failures_before_warning.max(1)))
        {
            return (shown.status != truth.said).then(|| {
                format!("{id} is registered and sending heartbeats, but it is {}", shown.status)
            });
        }
        None
    }

    /// Describes the violation if the registry should still have this missing instance.
    fn missing(&self, now: SimTime, id: &Member, truth: &Truth) -> Option<String> {
        let spec = truth.spec.as_ref()?;
        let Some(after) = spec.deregister_critical_service_after else {
            return Some(format!(
                "{id} was registered and never deregistered, but the registry does not have it"
            ));
        };
        let silence = match (spec.ttl, truth.failed || truth.goods == 0) {
            (Some(ttl), false) => ttl * spec.failures_before_critical.max(1),
            _ => Duration::ZERO,
        };
        let seen = now.since(truth.good);
        let earliest = shortest(silence + after).saturating_sub(ms(1));
        (seen < earliest).then(|| {
            format!(
                "{id} was healthy {} ms ago. It must not be removed until {} ms have passed, but the registry already removed it",
                seen.as_millis(),
                earliest.as_millis()
            )
        })
    }
}

impl Truth {
    /// Returns the state of an instance that isn't registered.
    fn new(now: SimTime) -> Self {
        Truth {
            spec: None,
            let_go: false,
            newest: Incarnation(0),
            programs: false,
            good: now,
            goods: 0,
            said: Status::Passing,
            failed: false,
            created: None,
        }
    }

    fn hear(&mut self, now: SimTime, report: Report) {
        let Some(spec) = &self.spec else { return };
        let missed = spec.ttl.is_some_and(|ttl| now.since(self.good) >= shortest(ttl));
        match report {
            Report::Fail => {
                self.goods = 0;
                self.failed = true;
                return;
            }
            Report::Pass => self.said = Status::Passing,
            Report::Warn => self.said = Status::Warning,
        }
        self.failed = false;
        self.goods = if missed { 1 } else { self.goods + 1 };
        self.good = now;
    }
}

impl Checker<Cast> for RegistryTruth {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        if step.node == self.registry {
            match step.event {
                Event::Boot => {
                    self.known.clear();
                    self.serves_since = step.now;
                }
                Event::Resume => self.serves_since = step.now,
                _ => {}
            }
        }
        if let Some(request) = served(step, self.registry) {
            self.serve(step.now, request);
        }
        let Some(view) = catalog(step, self.registry) else {
            return Ok(());
        };
        let shown: Map<_, _> = view.services.values().flatten().collect();
        let mut wrong = None;
        for (id, known) in &shown {
            wrong = wrong.or_else(|| self.wrong(step.now, id, known));
        }
        for (id, truth) in &self.known {
            if !shown.contains_key(&id) {
                wrong = wrong.or_else(|| self.missing(step.now, id, truth));
            }
        }
        for (id, truth) in self.known.iter_mut() {
            match shown.get(id) {
                Some(known) => truth.created = Some(known.created),
                // The registry has removed it. From now on it counts as deregistered.
                None => {
                    truth.let_go |= truth.spec.is_some();
                    (truth.spec, truth.created) = (None, None);
                }
            }
        }
        match wrong {
            Some(message) => Err(Violation::new(NAME, message).at([self.registry])),
            None => Ok(()),
        }
    }
}
