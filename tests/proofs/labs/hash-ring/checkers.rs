//! What the users of the whole lab can rely on.

use crate::everything::UNCHECKED;
use crate::support::{TTL, passing, web};
use hash_ring::*;
use node::Addr;
use sim::internal::drift::shortest;
use sim::{Checker, Event, SimTime, Step, Violation, ms};
use std::collections::{BTreeMap, BTreeSet};

fn broken(message: String) -> Result<(), Violation> {
    Err(Violation::new("B-I6 RegistryTruth", message))
}

/// From this time on, the faults must have left no trace.
fn settled(step: &Step<'_, Cast>) -> SimTime {
    let scenario = step.scenario().expect("it is a random run");
    SimTime(0) + (scenario.horizon + scenario.asks_after_faults - ms(500))
}

/// In the end, each list has exactly the instances that run, at addresses where they run.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct Lists {
    /// The agents that have started, and have not shown their state since.
    starting: BTreeSet<Addr>,
    /// When each agent was last seen to have started with an empty disk.
    emptied: BTreeMap<Addr, SimTime>,
    running: Option<Vec<Instance>>,
}

impl Lists {
    fn note_empty_disks(&mut self, step: &Step<'_, Cast>) {
        if step.scenario().is_some_and(|scenario| scenario.faults.amnesia == 0.0) {
            return;
        }
        if let Event::Boot = step.event {
            self.starting.insert(step.node);
        }
        if self.starting.contains(&step.node)
            && let Some(view) = step.stepped()
        {
            self.starting.remove(&step.node);
            if matches!(view, View::Agent(agent) if !agent.services.contains(&UNCHECKED.into())) {
                self.emptied.insert(step.node, step.now);
            }
        }
    }

    /// The instances that run, and whose programs want them registered.
    fn running(&self, step: &Step<'_, Cast>) -> Vec<Instance> {
        let mut programs = BTreeMap::new();
        for call in step.calls() {
            match &call.op {
                Op::Ask(Request::Register { instance, .. }) => {
                    programs.insert(call.client, (instance, call));
                }
                Op::Ask(Request::Deregister { .. }) => drop(programs.remove(&call.client)),
                _ => {}
            }
        }
        let recent = || step.calls().iter().filter(|call| call.asked + ms(500) > step.now);
        let mut running = Vec::new();
        for (program, (instance, registration)) in programs {
            let is_wanted = match instance.id.as_str() {
                // Only the agent's disk has this registration.
                UNCHECKED => {
                    self.emptied.get(&registration.node).copied() <= registration.answered()
                }
                _ => recent().any(|call| call.client == program),
            };
            running.extend(is_wanted.then(|| instance.clone()));
        }
        for place in &step.scenario().expect("it is a random run").places {
            if let CastConfig::Backend(backend) = &*place.cfg
                && !step.is_gone(place.addr)
            {
                running.push(backend.instance.clone());
            }
        }
        running
    }
}

impl Checker<Cast> for Lists {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        self.note_empty_disks(step);
        if step.now < settled(step) {
            return Ok(());
        }
        if self.running.is_none() {
            self.running = Some(self.running(step));
        }
        let running = self.running.as_deref().unwrap_or_default();
        let mail = Service::new("mail");
        match step.stepped() {
            Some(View::Catalog(catalog)) => {
                compare(step.node, &passing(catalog, &web()), running, &web())?;
                compare(step.node, &passing(catalog, &mail), running, &mail)
            }
            Some(View::Watcher(watcher)) => compare(step.node, &watcher.list, running, &mail),
            Some(View::Balancer(it)) if it.members.len() != 3 || !it.ejected.is_empty() => {
                broken(format!("three backends run, but {} has {it:?}", step.node))
            }
            _ => Ok(()),
        }
    }
}

fn compare(
    node: Addr,
    list: &BTreeMap<Member, KnownView>,
    running: &[Instance],
    service: &Service,
) -> Result<(), Violation> {
    for (id, known) in list {
        if !running.iter().any(|it| it.id == *id && known.at == format!("{}:{}", it.host, it.port))
        {
            return broken(format!("{node} lists {id} at {}, where it does not run", known.at));
        }
    }
    match running.iter().find(|it| it.service == *service && !list.contains_key(&it.id)) {
        Some(missing) => broken(format!("{} runs, but {node} does not list it", missing.id)),
        None => Ok(()),
    }
}

/// A served request was handled, one that is not idempotent is handled at most once, and in the end
/// each request is served.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct Handled {
    /// The keys of the tries on their way.
    tries: BTreeMap<(Addr, RequestId), u64>,
    /// How often the backends have handled each key.
    times: BTreeMap<u64, u32>,
}

impl Checker<Cast> for Handled {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        match step.event {
            Event::Sent { msg: Msg::Work(id, work), .. } => {
                self.tries.insert((step.node, *id), work.key);
            }
            Event::Sent { to, msg: Msg::Worked(id) } => {
                *self.times.entry(self.tries[&(to, *id)]).or_default() += 1;
            }
            _ => {}
        }
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        for call in step.calls() {
            let Op::Get { key, idempotent } = call.op else { continue };
            let times = self.times.get(&key).copied().unwrap_or_default();
            let is_served = matches!(call.answer(), Some(Ret::Served { .. }));
            if (is_served && times == 0) || (!idempotent && times > 1) {
                return broken(format!(
                    "the backends handled this request {times} times: {call:?}"
                ));
            }
            if !is_served && call.asked >= settled(step) {
                return broken(format!("the faults have ended, but a request fails: {call:?}"));
            }
        }
        Ok(())
    }
}

/// No two sessions have one id or hold the lock together, and only a check accepts a report.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct TrueAnswers;

impl Checker<Cast> for TrueAnswers {
    fn after(&mut self, _step: &Step<'_, Cast>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let mut sessions = BTreeSet::new();
        let mut holder = None;
        // The sessions whose lock has gone to another one, and when.
        let mut replaced = BTreeMap::new();
        for call in step.calls() {
            let Op::Ask(request) = &call.op else { continue };
            let reply = call.answer().and_then(|ret| match ret {
                Ret::Told(reply) => Some(reply),
                _ => None,
            });
            match (request, reply) {
                (Request::CreateSession(_), Some(Reply::Session(new)))
                    if !sessions.insert(new.id) =>
                {
                    return broken(format!("two sessions are called {}", new.id));
                }
                (Request::Acquire(_, id), Some(Reply::Done)) => {
                    let before = holder.replace(*id).filter(|before| before != id);
                    replaced.extend(before.map(|before| (before, call.answered())));
                }
                (Request::Release(_, id), _) if holder == Some(*id) => holder = None,
                (Request::RenewSession(id), Some(Reply::Session(_)))
                    if replaced.get(id).is_some_and(|at| *at < Some(call.asked)) =>
                {
                    return broken(format!("{id} is alive, but another session got its lock"));
                }
                (Request::Update { id, .. }, Some(Reply::Done)) if id.as_str() == UNCHECKED => {
                    return broken(format!("{id} has no check, but its report was accepted"));
                }
                _ => {}
            }
        }
        Ok(())
    }
}

/// If the registry keeps its disk, no client gets the lock while another one may rely on it: for a
/// TTL after that client asked for its session, or for a renewal that succeeded.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct OneHolder;

impl Checker<Cast> for OneHolder {
    fn after(&mut self, _step: &Step<'_, Cast>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let scenario = step.scenario().expect("it is a random run");
        let has_disk = scenario.places.iter().any(
            |place| matches!(&*place.cfg, CastConfig::Catalog(cfg) if cfg.snapshot_every.is_some()),
        );
        if !has_disk || scenario.faults.amnesia > 0.0 {
            return Ok(());
        }
        let mut relies_until = BTreeMap::new();
        let (mut grants, mut releases) = (Vec::new(), Vec::new());
        for call in step.calls() {
            match (&call.op, call.answer()) {
                // A client cannot know how long a session with a check lasts.
                (
                    Op::Ask(Request::CreateSession(_) | Request::RenewSession(_)),
                    Some(Ret::Told(Reply::Session(info))),
                ) if info.spec.checks.is_empty() => {
                    relies_until.insert(info.id, call.asked + shortest(TTL));
                }
                (Op::Ask(Request::Release(_, id) | Request::DestroySession(id)), _) => {
                    releases.push((call.asked, *id));
                }
                (Op::Ask(Request::Acquire(_, id)), Some(Ret::Told(Reply::Done))) => {
                    grants.extend(call.answered().map(|at| (call.asked, at, *id)));
                }
                _ => {}
            }
        }
        // By their requests, because a slow sync can release several answers at once.
        grants.sort();
        for (&(since, _, holder), &(_, at, next)) in grants.iter().zip(grants.iter().skip(1)) {
            // A session can live on after it has released the lock.
            let has_released =
                releases.iter().any(|(asked, id)| *id == holder && (since..=at).contains(asked));
            let relies = relies_until.get(&holder).is_some_and(|until| at < *until);
            if holder != next && relies && !has_released {
                return broken(format!("{next} got the lock at {at}, while {holder} held it"));
            }
        }
        Ok(())
    }
}
