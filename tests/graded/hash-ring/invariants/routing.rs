use super::{catalog, passing};
use hash_ring::{BalancerView, Cast, Member, Msg, Op, RequestId, Ret, Service, View, capacity};
use node::Addr;
use sim::internal::{Map, Set};
use sim::{Checker, Event, SimTime, Step, Violation};
use std::collections::BTreeMap;
use std::time::Duration;

fn balancer<'a>(step: &Step<'a, Cast>) -> Option<&'a BalancerView> {
    match step.stepped() {
        Some(View::Balancer(view)) => Some(view),
        _ => None,
    }
}

/// **B-I4 Capacity, end to end** (see `invariants.md`). After every step of a balancer, the checker
/// compares its loads with those before the step, and with the number of unanswered requests.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Capacity {
    epsilon_permille: u64,
    /// For each balancer: the number of its unanswered requests, and the loads in its last view.
    open: Map<Addr, (u64, BTreeMap<Member, u64>)>,
}

impl Capacity {
    /// Creates a checker for balancers that use this ε, in thousandths.
    pub fn of(epsilon_permille: u64) -> Self {
        Capacity { epsilon_permille, open: Map::new() }
    }

    /// Checks the balancer's view right after it placed a new request.
    fn placed(&self, view: &BalancerView, before: &BTreeMap<Member, u64>) -> Option<String> {
        let all: u64 = view.in_flight.values().sum();
        let bins = view.members.difference(&view.ejected).count() as u64;
        let cap = capacity(all, bins, self.epsilon_permille);
        for (id, load) in &view.in_flight {
            let had = before.get(id).copied().unwrap_or_default();
            if *load > had && *load > cap {
                return Some(format!(
                    "{id} got a request and now has {load} in flight, but with {all} requests at {bins} backends, the cap is {cap}"
                ));
            }
        }
        let nowhere = all == before.values().sum::<u64>();
        (nowhere && bins > 0).then(|| {
            format!("{bins} backends aren't ejected, but a request wasn't sent to any of them")
        })
    }
}

impl Checker<Cast> for Capacity {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let violation = |text| Err(Violation::new("B-I4 Capacity", text).at([step.node]));
        let (open, before) = self.open.get(&step.node).cloned().unwrap_or_default();
        match step.event {
            Event::Ret { ret: Ret::Served { .. } | Ret::Failed(_), .. } => {
                self.open.entry(step.node).or_default().0 -= 1;
                return Ok(());
            }
            Event::Crash => {
                self.open.remove(&step.node);
                return Ok(());
            }
            _ => {}
        }
        let Some(view) = balancer(step) else {
            return Ok(());
        };
        if let Event::Cancel(_) = step.event {
            // The request was canceled.
            let state = (open.saturating_sub(1), view.in_flight.clone());
            self.open.insert(step.node, state);
            return Ok(());
        }
        let under_way: u64 = before.values().sum();
        if under_way != open {
            return violation(format!(
                "{open} requests have not been answered, but the balancer counts {under_way} requests in flight"
            ));
        }
        if view.ejected.len() * 2 > view.members.len() {
            return violation(format!(
                "{} of {} backends are ejected, but at least half must stay",
                view.ejected.len(),
                view.members.len()
            ));
        }
        let mut now_open = open;
        if let Event::Op { op: Op::Get { .. }, .. } = step.event {
            now_open += 1;
            if let Some(text) = self.placed(view, &before) {
                return violation(text);
            }
        }
        self.open.insert(step.node, (now_open, view.in_flight.clone()));
        Ok(())
    }
}

/// **B-I6, end to end.** A request is never sent to an ejected backend, to one that the balancer
/// does not know, or to one that has not been passing in the registry for a while.
///
/// **B-I9 SafeRetry.** A request is never sent to the same backend twice. A request that isn't
/// idempotent is only retried if the previous try definitely didn't arrive.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct OnlyMembers {
    registry: Addr,
    service: Service,
    /// How long a balancer may take to learn about a change.
    bound: Duration,
    /// The last time at which each backend was passing in the registry.
    seen: Map<Member, SimTime>,
    /// The backend on each node.
    at: Map<Addr, Member>,
    disturbed: SimTime,
    sent: Map<RequestId, Sent>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Sent {
    to: Set<Addr>,
    /// Whether the last try definitely didn't arrive.
    refused: bool,
    last: LastTry,
}

type LastTry = Option<RequestId>;

impl OnlyMembers {
    /// Creates a checker for balancers that must learn about a change within `bound`.
    pub fn of(registry: Addr, service: Service, bound: Duration) -> Self {
        OnlyMembers {
            registry,
            service,
            bound,
            seen: Map::new(),
            at: Map::new(),
            disturbed: SimTime(0),
            sent: Map::new(),
        }
    }

    fn look(&mut self, step: &Step<'_, Cast>) {
        if let Event::Boot | Event::Crash | Event::Pause | Event::Resume | Event::Network =
            step.event
        {
            self.disturbed = step.now;
        }
        let Some(view) = catalog(step, self.registry) else {
            self.disturbed = step.now;
            return;
        };
        for (id, known) in passing(view, &self.service) {
            let port = known.at.rsplit(':').next().and_then(|port| port.parse().ok());
            self.at.insert(Addr(port.unwrap_or_default()), id.clone());
            self.seen.insert(id, step.now);
        }
    }
}

impl Checker<Cast> for OnlyMembers {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        self.look(step);
        if let Event::Message { msg: Some(Msg::Refused(id)), .. } = step.event {
            let of = self.sent.iter_mut().map(|(_, sent)| sent).find(|sent| sent.last == Some(*id));
            of.into_iter().for_each(|sent| sent.refused = true);
        }
        let Event::Sent { to, msg: Msg::Work(id, work) } = step.event else {
            return Ok(());
        };
        let wrong = |name: &str, text: String| Err(Violation::new(name, text).at([step.node, to]));
        let before = self.sent.entry(work.request).or_default();
        if !before.to.is_empty() && !work.idempotent && !before.refused {
            let text = "a request that is not idempotent was sent again, although the first try may have arrived. If it's an order, it can be placed twice";
            return wrong("B-I9 SafeRetry", text.to_string());
        }
        if !before.to.insert(to) {
            let text = format!(
                "a request was sent to {to} a second time, even though it had already failed there"
            );
            return wrong("B-I9 SafeRetry", text);
        }
        (before.last, before.refused) = (Some(*id), false);
        let Some(member) = self.at.get(&to) else {
            return wrong(
                "B-I6 RegistryTruth",
                format!("a request was sent to {to}, which was never registered"),
            );
        };
        let since = step.now.since(self.seen[member].max(self.disturbed));
        if since > self.bound {
            let text = format!(
                "a request was sent to {member}, which has not been passing in the registry for {} ms",
                since.as_millis()
            );
            return wrong("B-I6 RegistryTruth", text);
        }
        let Some(view) = balancer(step) else {
            return Ok(());
        };
        if !view.members.contains(member) {
            let text =
                format!("a request was sent to {member}, which is not in the balancer's list");
            return wrong("B-I6 RegistryTruth", text);
        }
        if view.ejected.contains(member) {
            return wrong(
                "B-I6 RegistryTruth",
                format!("a request was sent to {member}, which is ejected"),
            );
        }
        Ok(())
    }
}
