//! [`World`]: the shops and the services of a test, and the ways to run them.

use crate::address::{BALANCER, Service, TESTER, shop};
use crate::balancer::Balancer;
use crate::draw;
use crate::history::History;
use crate::limits::Limits;
use crate::machine::{Boot, Machine};
use crate::message::Ret;
use crate::process::Process;
use crate::run::{READY, Run};
use crate::service;
use crate::trap::Trap;
use crate::watch::{Judge, Watch};
use node::Addr;
use services::Account;
use services::shop::{Config, Start};
use sim::internal::trace::Trace;
use sim::{FaultKind, Faults, Scenario, Script, Strike, Test, ms};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

const REPLAY_ADVICE: &str = "Tokio or the standard library made a random choice. Use services::select! instead of \
    tokio::select!, BTreeMap and BTreeSet instead of HashMap and HashSet, and Notify instead of watch. For clocks and \
    random numbers, use the methods now, jitter and unique_id of Services. Don't keep state in a static";

/// The maximum number of calls that [`World::for_every_call`] injects faults into, so that a busy
/// shop can't make a test run forever.
const MOST_POSITIONS: usize = 60;

/// A category of faults in random runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Trouble {
    /// Messages are lost or late, even later than a call's timeout, and the network is partitioned.
    Network,
    /// Shops crash and pause, also between two calls. A pause can outlast a lease or a hold.
    Shops,
    /// The leaders of the store and of the log crash or are cut off, and the nodes of the other
    /// services restart.
    Services,
}

/// The shops and the services of a test.
#[derive(Clone)]
pub struct World {
    start: Start,
    services: Vec<Service>,
    shops: Vec<Config>,
    accounts: BTreeMap<Account, u64>,
    load: BTreeMap<Service, Duration>,
    limits: Limits,
    success: fn(&Ret) -> bool,
}

impl World {
    /// A world with these services, and without shops. A call of any other service fails the test.
    pub fn new(start: Start, services: &[Service]) -> World {
        World {
            start,
            services: Service::ALL.into_iter().filter(|it| services.contains(it)).collect(),
            shops: Vec::new(),
            accounts: BTreeMap::new(),
            load: BTreeMap::new(),
            limits: Limits::USUAL,
            success: |ret| matches!(ret, Ret::Answer(_)),
        }
    }

    /// Sets the number of shops. `config` gets the name and the address of each.
    pub fn shops(mut self, count: u32, config: impl Fn(&str, SocketAddr) -> Config) -> World {
        let address = |number| SocketAddr::from(([127, 0, 0, 1], shop(number).0 as u16));
        let config = |number| config(&format!("shop-{number}"), address(number));
        self.shops = (1..=count).map(config).collect();
        self
    }

    /// Adds an account that exists from the start.
    pub fn account(mut self, account: Account, balance: u32) -> World {
        self.accounts.insert(account, balance.into());
        self
    }

    /// Lets `service` work on one call at a time, for `each_call`. The other calls wait in a queue
    /// without a limit.
    pub fn loaded(mut self, service: Service, each_call: Duration) -> World {
        self.load.insert(service, each_call);
        self
    }

    /// Goes to the limits that the traits allow: the wall clock of `ahead` is `MAX_CLOCK_SKEW`
    /// ahead of all others, a lost call takes almost `CALL_TIMEOUT` to fail, and the offsets in the
    /// log are far apart.
    pub fn at_limits(mut self, ahead: Addr) -> World {
        self.limits = Limits::reached(ahead);
        self
    }

    /// Sets which responses count as a success. A test needs at least one to pass. By default, any
    /// response from a shop counts.
    pub fn success(mut self, is_success: fn(&Ret) -> bool) -> World {
        self.success = is_success;
        self
    }

    /// The world for random runs. It has no clients and no faults yet.
    pub fn scenario(&self) -> Scenario<Machine> {
        let mut scenario = Scenario::new("capstone")
            .with_delay(ms(1)..ms(3))
            .shown(draw::show())
            .success(self.success)
            .may_stay_unanswered();
        let limits = self.limits;
        scenario.internal.focused = true;
        scenario.internal.draw = Some(draw::draw);
        scenario.internal.replay_advice = REPLAY_ADVICE;
        if self.services.contains(&Service::Registry) {
            scenario = scenario.node(BALANCER, "balancer", "balancer", Boot::new(Balancer::boot));
        }
        for (config, number) in self.shops.iter().cloned().zip(1..) {
            let (start, services, name) = (self.start, self.services.clone(), config.name.clone());
            let boot =
                Boot::new(move |cx| Process::boot(cx, &services, limits, Some((start, &config))));
            scenario = scenario.node(shop(number), name, "shop", boot);
        }
        for service in &self.services {
            let load = self.load.get(service).copied();
            for (addr, name, boot) in service::nodes(*service, load, &self.accounts, limits) {
                scenario = scenario.node(addr, name, "service", boot);
            }
        }
        let services = self.services.clone();
        let tester = Boot::new(move |cx| Process::boot(cx, &services, limits, None));
        scenario.node(TESTER, "test", "test", tester)
    }

    /// Returns the faults in these categories. The network doesn't duplicate messages, because the
    /// real clients use TCP.
    pub fn faults(&self, troubles: &[Trouble]) -> Faults<Machine> {
        let shops: Vec<Addr> = (1..=self.shops.len() as u32).map(shop).collect();
        let mut crashing = Vec::new();
        let mut faults: Faults<Machine> = Faults {
            crash: 0.01,
            down_for: ms(10)..ms(1500),
            drift: 0.5,
            max_down: 2,
            ..Faults::none()
        };
        if troubles.contains(&Trouble::Network) {
            (faults.drop, faults.late, faults.partition) = (0.01, 0.01, 0.01);
            faults.late_by = ms(10)..ms(1500);
        }
        if troubles.contains(&Trouble::Shops) {
            (faults.crash_in_handler, faults.pause_in_handler) = (0.01, 0.01);
            (faults.pause, faults.pause_for) = (0.005, ms(10)..ms(3500));
            crashing.extend(&shops);
        }
        if troubles.contains(&Trouble::Services) {
            faults = faults.aim("crash a leader", |view| view.leads, Strike::Crash, 0.02).aim(
                "cut off a leader",
                |view| view.leads,
                Strike::Isolate,
                0.01,
            );
            let is_single = |addr: &Addr| {
                Service::of(*addr).is_some_and(|it| ![Service::Store, Service::Log].contains(&it))
            };
            crashing.extend(self.scenario().places.iter().map(|it| it.addr).filter(is_single));
        }
        faults
            .only(FaultKind::Crash, &crashing)
            .only(FaultKind::CrashInHandler, &shops)
            .only(FaultKind::Pause, &shops)
            .only(FaultKind::PauseInHandler, &shops)
    }

    /// Makes `runs` random runs. The seed of a run chooses one of the `scenarios`, which come from
    /// [`World::scenario`].
    #[track_caller]
    pub fn swarm(
        &self,
        t: &mut Test,
        scenarios: &[Scenario<Machine>],
        judge: impl Judge,
        runs: u64,
    ) {
        swarm(t, scenarios, self.watch(Rc::new(judge)), runs);
    }

    /// Plays a script. It begins when the services are ready.
    #[track_caller]
    pub fn script<T>(
        &self,
        t: &mut Test,
        judge: impl Judge,
        play: impl FnOnce(&mut Run<'_>) -> T,
    ) -> T {
        let (mut play, mut value) = (Some(play), None);
        self.play(t, Rc::new(judge), &mut |run| value = play.take().map(|play| play(run)));
        value.expect("a script that has come to its end has returned")
    }

    /// Plays a script outside of a graded test. If the script fails, the trace has the violation.
    #[track_caller]
    pub fn trace(&self, judge: impl Judge, play: impl FnOnce(&mut Run<'_>)) -> Trace {
        let watch = self.watch(Rc::new(judge));
        let seen = watch.seen.clone();
        let played = Script::play(&self.scenario(), watch, "script", |script| {
            let mut run = Run::new(script, seen);
            run.run_for(READY);
            play(&mut run);
        });
        played.trace
    }

    /// Plays a script with [`Trap::NONE`], and then once for each of the `faults` at each call that
    /// the trap counted. A fault is a [`crate::Fault`] or a [`Trap::lasting`]. The script has to
    /// set the trap with [`Run::arm`]. If there are more than 60 calls, we try the first 30 and up
    /// to 30 of the rest.
    ///
    /// The test fails if the trap didn't count any calls, because then no fault was tried.
    #[track_caller]
    pub fn for_every_call(
        &self,
        t: &mut Test,
        judge: impl Judge,
        faults: &[impl Into<Trap> + Copy],
        play: impl FnMut(&mut Run<'_>, Trap),
    ) {
        let struck = self.for_any_calls(t, judge, faults, play);
        t.check(
            struck > 0,
            "the shop didn't make any of the calls that this test injects a fault into",
        );
    }

    /// Like [`World::for_every_call`], but for calls that a correct shop doesn't have to make.
    /// Returns the number of calls that got a fault.
    #[track_caller]
    pub fn for_any_calls(
        &self,
        t: &mut Test,
        judge: impl Judge,
        faults: &[impl Into<Trap> + Copy],
        mut play: impl FnMut(&mut Run<'_>, Trap),
    ) -> usize {
        let judge: Rc<dyn Judge> = Rc::new(judge);
        let mut positions = Vec::new();
        self.play(t, judge.clone(), &mut |run| {
            play(run, Trap::NONE);
            positions.extend(run.positions());
        });
        let half = MOST_POSITIONS / 2;
        let later = positions.split_off(half.min(positions.len()));
        positions.extend(later.iter().step_by(later.len().div_ceil(half).max(1)));
        for fault in faults {
            for position in &positions {
                let trap = (*fault).into().after(*position);
                self.play(t, judge.clone(), &mut |run| play(run, trap));
            }
        }
        positions.len()
    }

    // These functions aren't generic, so the simulator is compiled once with this crate, instead of
    // each time the shop's code changes.

    #[track_caller]
    fn play(&self, t: &mut Test, judge: Rc<dyn Judge>, play: &mut dyn FnMut(&mut Run<'_>)) {
        let watch = self.watch(judge);
        let seen = watch.seen.clone();
        t.script(&self.scenario(), watch, |script| {
            let mut run = Run::new(script, seen);
            run.run_for(READY);
            play(&mut run);
        });
    }

    fn watch(&self, judge: Rc<dyn Judge>) -> Watch {
        let mut history = History::default();
        history.balances.clone_from(&self.accounts);
        Watch::new(history, judge)
    }
}

#[track_caller]
fn swarm(t: &mut Test, scenarios: &[Scenario<Machine>], watch: Watch, runs: u64) {
    t.judge(scenarios, watch, runs);
}
