//! The servers, the clients and the promises of Roll Call.

use super::support::empty_scenario;
use challenges::given::roll_call::{Config, DEADLINE, Op, Ret};
use challenges::roll_call::Server;
use node::Addr;
use sim::internal::Recording;
#[allow(unused_imports)] // unless the learner has removed `Debug`
use sim::internal::WithoutDebug as _;
use sim::internal::trace::{Kind, Trace};
use sim::{Ask, Checker, Event, Faults, Retries, Scenario, SimTime, Step, Turn, Violation, ms};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

pub const FAULTS_FOR: Duration = ms(14_000);
/// The clients ask until 2 s after the last deadline.
pub const QUIET_FOR: Duration = ms(10_000);
const PATIENCE: Duration = ms(1_000);
/// The largest cluster whose traces have all events.
pub const SMALL: u32 = 5;

pub fn addrs(size: u32) -> Vec<Addr> {
    (1..=size).map(Addr).collect()
}

/// This many servers, without clients.
pub fn servers(size: u32) -> Scenario<Server> {
    let config = Config { servers: addrs(size) };
    let add = |run: Scenario<Server>, server: &Addr| {
        run.node(*server, format!("server {}", server.0), "server", config.clone())
    };
    let mut run =
        empty_scenario::<Server>("Roll Call").showing_fields().lasting(FAULTS_FOR, QUIET_FOR);
    if size > SMALL {
        run.internal.draw = Some(follow_two);
    }
    config.servers.iter().fold(run, add).success(|_| true)
}

/// Trims a trace down to the servers in the violation, their messages, and the faults. If there's
/// no violation, any two servers will do.
fn follow_two(recording: &Recording<'_, Server>, trace: &mut Trace) {
    if !recording.focused {
        return;
    }
    let followed = trace.violation.as_ref().map_or(vec![1, 2], |it| it.nodes.clone());
    let (all, mut messages) = (trace.events.len(), BTreeSet::new());
    trace.events.retain_mut(|event| {
        let is_followed = followed.contains(&event.n);
        // Replaying only some of a server's changes would show a state that it never had.
        if !is_followed {
            event.d = None;
        }
        match event.k {
            Kind::Send => {
                let is_kept = is_followed || event.to.is_some_and(|to| followed.contains(&to));
                is_kept && messages.insert(event.id)
            }
            Kind::Dup => messages.contains(&event.of) && messages.insert(event.id),
            Kind::Recv | Kind::Drop => messages.contains(&event.id),
            Kind::Crash | Kind::Up | Kind::Pause | Kind::Resume | Kind::Part | Kind::Heal => true,
            _ => is_followed,
        }
    });
    trace.folded = all - trace.events.len();
}

/// Each server has one chance of a pause or a crash in 2 s, and at most three servers are down.
pub fn calm() -> Faults<Server> {
    Faults { slot: ms(2_000), max_down: 2, drift: 0.5, ..Faults::none() }
}

pub fn lossy() -> Faults<Server> {
    Faults { drop: 0.05, duplicate: 0.02, late: 0.03, late_by: ms(1)..ms(300), ..calm() }
}

/// How many of `size` servers may be down for seconds at the same time. At least three keep running.
/// With only two, a correct design that picks random peers would sometimes miss its only live peer
/// for a whole timeout.
pub fn max_down(size: usize) -> usize {
    (size - 3).min(3)
}

/// Returns crashes that last for seconds, for the runs of [`asked`].
pub fn long_crashes(size: u32) -> [Faults<Server>; 2] {
    // The server that stops forever does so no matter how many others are down.
    let max_down = max_down(size as usize) - 1;
    [
        Faults { crash: 0.2, down_for: ms(4_000)..FAULTS_FOR, max_down, ..calm() },
        Faults { crash: 0.2, down_for: ms(1)..ms(5_000), max_down, ..lossy() },
    ]
}

/// Returns a cluster in which two clients query random servers. One server stops forever in each
/// run, so always answering "everyone is alive" doesn't pass any step.
pub fn asked(size: u32, faults: Faults<Server>) -> Scenario<Server> {
    let client = move |turn: &Turn<'_, Server>| {
        let node = Addr(1 + turn.draw.again(1).below(size.into()) as u32);
        Some(Ask { node, op: Op::WhoIsAlive, after: ms(1 + turn.draw.below(300)) })
    };
    servers(size)
        .client("client 0", client)
        .client("client 1", client)
        .retrying(Retries { timeout: PATIENCE, ..Retries::new(|_| false).among(&addrs(size)) })
        .asking_after_faults(QUIET_FOR - ms(100))
        .with_faults(Faults { node_gone: 1.0, ..faults })
}

/// For stories: client `n` asks server `n`, and only when the story says so.
pub fn polled(size: u32) -> Scenario<Server> {
    let client = |turn: &Turn<'_, Server>| {
        Some(Ask { node: Addr(turn.client + 1), op: Op::WhoIsAlive, after: PATIENCE })
    };
    (1..=size)
        .fold(servers(size), |run, number| run.client(format!("client {number}"), client))
        .retrying(Retries { timeout: PATIENCE, most: 1, ..Retries::new(|_| false) })
        .asking_after_faults(QUIET_FOR - ms(100))
}

/// Compares each answer with the crashes and restarts that have really happened.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub struct Promises {
    /// The latest change of each server that has ever crashed.
    changes: BTreeMap<Addr, Change>,
    /// When the faults end, in a run where they can hide live servers for a long time.
    healed: Option<SimTime>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Change {
    Crashed(SimTime),
    Restarted(SimTime),
}

impl Promises {
    /// For runs with partitions and long pauses. Nothing is promised until the deadline after their
    /// end.
    pub fn after_healing() -> Promises {
        Promises { healed: Some(SimTime::default() + FAULTS_FOR), ..Promises::default() }
    }

    /// Checks one response. A failure message only names two servers, no matter how large the
    /// cluster is.
    fn check(&self, step: &Step<'_, Server>, dead: &BTreeSet<Addr>) -> Result<(), Violation> {
        let (asked, is_due) = (step.node, |time: SimTime| step.now.since(time) >= DEADLINE);
        let ago = |time| format!("{:.1} s ago", step.now.since(time).as_secs_f64());
        let is_new =
            matches!(self.changes.get(&asked), Some(Change::Restarted(at)) if !is_due(*at));
        for server in dead.iter().chain(self.changes.keys()) {
            let (promise, wrong) =
                match (dead.contains(server), self.changes.get(server), self.healed) {
                    (false, Some(Change::Crashed(at)), _) if is_due(*at) && !is_new => {
                        ("Noticed", format!("alive, but {server} crashed {}", ago(*at)))
                    }
                    (true, Some(Change::Restarted(at)), _) if is_due(*at) => {
                        ("TakenBack", format!("dead, but {server} restarted {}", ago(*at)))
                    }
                    (true, None, Some(at)) => (
                        "TakenBack",
                        format!("dead, but {server} is running, and the faults ended {}", ago(at)),
                    ),
                    (true, None, None) => {
                        ("NoFalseAlarm", format!("dead, but {server} has never crashed"))
                    }
                    _ => continue,
                };
            let text = format!("{asked} reports {server} as {wrong}");
            return Err(Violation::new(promise, text).about_news(asked, *server));
        }
        Ok(())
    }
}

impl Checker<Server> for Promises {
    fn after(&mut self, step: &Step<'_, Server>) -> Result<(), Violation> {
        let (server, now) = (step.node, step.now);
        let is_down = || matches!(self.changes.get(&server), Some(Change::Crashed(_)));
        match step.event {
            Event::Crash if !is_down() => _ = self.changes.insert(server, Change::Crashed(now)),
            Event::Boot if is_down() => _ = self.changes.insert(server, Change::Restarted(now)),
            _ if self.healed.is_some_and(|at| now < at + DEADLINE) => {}
            Event::Ret { id, ret: Ret::AllBut(dead), .. } => {
                self.check(step, dead).map_err(|it| it.about([id]))?;
            }
            Event::Cancel(id) if step.scenario().is_some() => {
                let text = format!("{server} is running, but didn't answer within {PATIENCE:?}");
                return Err(Violation::new("Progress", text).at([server]).about([id]));
            }
            _ => {}
        }
        Ok(())
    }
}
