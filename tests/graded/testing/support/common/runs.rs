//! Runs a test suite's workload and faults in the simulator, and collects the history.

use super::board::{DESIGNS, Response, SERVERS};
use super::drawing::CLIENTS;
use super::server::{Server, Version};
use dist_testing::{Call, Dice, Faults, Op, Outcome, Request, Turn, Violation};
use sim::internal::RunSpec;
use sim::{After, Ask, Draw, Retries, Scenario, SimTime, Strike, ms};
use std::time::Duration;

// The tests keep their own copies of the limits in `given.rs`, which a learner could edit.
const MAX_TURNS: u64 = 60;
pub const FAULTS_END: Duration = ms(2_000);
const RUN_END: Duration = ms(3_000);
/// Extra time at the end of a run, long enough for the last call to time out.
const LAST_RESPONSE: Duration = ms(400);

pub type Check = fn(&[Call]) -> Result<(), Violation>;

/// The three parts of a test suite. None of them is told which board it's running against.
#[derive(Clone, Copy)]
pub struct Suite {
    pub check: Check,
    pub next: fn(&Turn<'_>, &mut Dice) -> Option<Request>,
    pub faults: fn(&mut Dice) -> Faults,
}

/// What happened in one run.
#[derive(PartialEq)]
pub struct Run {
    pub history: Vec<Call>,
    /// For each call, the server that it went to.
    pub servers: Vec<u32>,
    /// For each call, when it started.
    pub times: Vec<Duration>,
    pub faults: Faults,
}

impl Suite {
    /// The history of run number `run` on a correct board. The three correct boards take turns.
    pub fn correct_history(self, run: u64) -> Vec<Call> {
        self.history(correct_version(run), run)
    }

    pub fn history(self, version: Version, run: u64) -> Vec<Call> {
        self.run(version, run).history
    }

    /// Performs run number `run`. That number is also the seed, regardless of the seed key.
    pub fn run(self, version: Version, run: u64) -> Run {
        let spec = RunSpec { seed: run, ..RunSpec::default() };
        let outcome = sim::internal::run(&self.scenario(version, run), (), &spec);
        if let Some(failure) = outcome.failure {
            panic!("run {run} stopped early: {}", failure.violation.message);
        }
        Run {
            history: plain_history(&outcome.calls),
            servers: outcome.calls.iter().map(|call| call.node.0).collect(),
            times: outcome.calls.iter().map(|call| call.asked.since(SimTime(0))).collect(),
            faults: self.faults_of(run),
        }
    }

    fn faults_of(self, run: u64) -> Faults {
        (self.faults)(&mut Dice::new(Draw::new(run, 1).bits()))
    }

    /// Each run needs its own scenario, because a scenario has one fixed set of fault rates.
    pub fn scenario(self, version: Version, run: u64) -> Scenario<Server> {
        let run_dice = Dice::new(Draw::new(run, 0).bits());
        let mut scenario = Scenario::<Server>::new("testing").showing_fields();
        scenario.show.op = |(_, op)| format!("{op:?}");
        for server in SERVERS {
            scenario = scenario.node(server, format!("server {}", server.0), "server", version);
        }
        for name in CLIENTS {
            scenario = scenario.client(name, move |turn| self.ask(turn, run_dice));
        }
        scenario
            // One try per call. `patience` would instead make a client wait for a crashed server.
            .retrying(Retries { most: 1, ..Retries::new(|_| false) })
            .success(|response| *response != Response::Rejected)
            .with_faults(simulated(self.faults_of(run)))
            .lasting(FAULTS_END, RUN_END - FAULTS_END + LAST_RESPONSE)
            .asking_after_faults(RUN_END - FAULTS_END)
    }

    fn ask(self, turn: &sim::Turn<'_, Server>, run: Dice) -> Option<Ask<Server>> {
        if turn.nth >= MAX_TURNS {
            return None;
        }
        let plain = Turn {
            client: turn.client,
            nth: turn.nth as u32,
            now: turn.now.since(SimTime(0)),
            history: &plain_history(turn.calls()),
            run,
        };
        let Request { server, op, after } = (self.next)(&plain, &mut Dice::new(turn.draw.bits()))?;
        let Some(&node) = SERVERS.get(server as usize) else {
            panic!("your workload asks server {server}, but the servers are 0, 1 and 2");
        };
        Some(Ask { node, op: (turn.client, op), after: after.min(RUN_END) })
    }
}

pub fn correct_version(run: u64) -> Version {
    Version::correct(DESIGNS[run as usize % DESIGNS.len()])
}

pub fn plain_history(calls: &[sim::Call<(u32, Op), Response>]) -> Vec<Call> {
    let plain = |call: &sim::Call<(u32, Op), Response>| {
        let outcome = match call.rets.last().map(|ret| (&ret.value, ret.order)) {
            Some((Response::Done, end)) => Outcome::Done { end },
            Some((Response::Rejected, end)) => Outcome::Rejected { end },
            Some((Response::Listed(jobs), end)) => Outcome::Listed { jobs: jobs.clone(), end },
            None => Outcome::Unknown,
        };
        Call { client: call.op.0, op: call.op.1, start: call.asked_order, outcome }
    };
    calls.iter().map(plain).collect()
}

fn simulated(faults: Faults) -> sim::Faults<Server> {
    let rate = |name: &str, rate: f64| {
        let is_valid = (0.0..=1.0).contains(&rate);
        assert!(is_valid, "your faults set `{name}` to {rate}, but a rate goes from 0.0 to 1.0");
        rate
    };
    let range = |name: &str, range: std::ops::Range<Duration>| {
        assert!(
            !range.is_empty(),
            "your faults set `{name}` to {range:?}, which is an empty range"
        );
        range.start.min(RUN_END)..range.end.min(2 * RUN_END)
    };
    let restart = rate("restart_after_response", faults.restart_after_response);
    let power_cut = rate("power_cut_after_response", faults.power_cut_after_response);
    sim::Faults {
        drop: rate("drop", faults.drop),
        duplicate: rate("duplicate", faults.duplicate),
        late: rate("delay", faults.delay),
        late_by: range("delay_by", faults.delay_by),
        partition: rate("partition", faults.partition),
        partition_for: range("partition_for", faults.partition_for),
        crash: rate("crash", faults.crash),
        down_for: range("down_for", faults.down_for),
        ..sim::Faults::none()
    }
    .after(After::Answer, Strike::Restart, restart)
    .after(After::Answer, Strike::PowerCut, power_cut)
}
