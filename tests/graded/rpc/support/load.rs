//! A small simulation of overload, with 50 clients, a server of limited speed, and a fixed seed.
//!
//! The main simulator can't model overload, because its nodes handle requests instantly and its
//! callers wait for each result.

use dist_rpc::{Cast, CastConfig, Config, Msg, Op, Ret, Timer};
use node::driver::{
    self, DiskOp, Effect, Env, FileName, Files, Input, Moment, Output, TimerChange,
};
use node::{Addr, LocalTime, OpId, WallTime};
use sim::internal::mix;
use sim::ms;
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

pub const CLIENTS: u32 = 50;
const DELAY: Duration = ms(1);
/// A run ends after this many events, so that a send loop can't use up all the memory.
const MAX_EVENTS: u64 = 1_000_000;

/// The machines of a run.
pub struct Setup {
    pub clients: u32,
    /// How long the server takes to handle a request.
    pub service: Duration,
    /// If false, every random number is the smallest possible one.
    pub has_randomness: bool,
}

/// What happened in a run.
#[derive(Default)]
pub struct Run {
    /// When each request was sent, and by which client.
    pub requests: Vec<(Duration, Addr)>,
    /// How long each of these requests takes to get through the server's queue.
    pub waits: Vec<Duration>,
    /// When each call was made, and whether it got a total.
    pub calls: Vec<(Duration, bool)>,
}

struct Machine {
    files: Files,
    draws: u64,
    has_randomness: bool,
}

impl Machine {
    fn below(&mut self, n: u64) -> u64 {
        self.draws += 1;
        if self.has_randomness { mix(self.draws) % n.max(1) } else { 0 }
    }
}

impl Env for Machine {
    fn read(&self, file: &str) -> Option<&[u8]> {
        self.files.read(file)
    }
    fn list(&self, prefix: &str) -> Vec<String> {
        self.files.list(prefix)
    }
    fn free_bytes(&self) -> u64 {
        self.files.free_bytes()
    }
    fn apply(&mut self, file: &FileName, op: &DiskOp) {
        self.files.apply(file, op);
    }
    fn choose(&mut self, n: u32) -> u32 {
        self.below(n.into()) as u32
    }
    fn within(&mut self, within: Range<Duration>) -> Duration {
        let span = within.end.saturating_sub(within.start).as_micros() as u64;
        within.start + Duration::from_micros(self.below(span))
    }
}

/// An event's time, and a sequence number that keeps simultaneous events in order.
type Key = (Duration, u64);

#[derive(Default)]
struct Network {
    now: Duration,
    events: BTreeMap<Key, (Addr, Input<Msg, Timer, Op>)>,
    scheduled: u64,
    timers: BTreeMap<(Addr, Timer), Key>,
    service: Duration,
    /// While the server is frozen, requests join its queue.
    frozen: Range<Duration>,
    /// When the server will have handled all requests in its queue.
    busy_until: Duration,
    run: Run,
}

impl Network {
    fn schedule(&mut self, at: Duration, node: Addr, input: Input<Msg, Timer, Op>) -> Key {
        self.scheduled += 1;
        self.events.insert((at, self.scheduled), (node, input));
        (at, self.scheduled)
    }

    fn moment(&self, me: Addr) -> Moment {
        let micros = self.now.as_micros() as u64;
        let wall = WallTime::from_unix_micros(micros as i64);
        Moment { me, now: LocalTime::from_micros(micros), wall }
    }

    /// Queues a request that's sent now, and returns when the server will have handled it.
    fn enqueue(&mut self) -> Duration {
        let start = self.busy_until.max(self.now + DELAY);
        let start = if self.frozen.contains(&start) { self.frozen.end } else { start };
        self.busy_until = start + self.service;
        self.busy_until
    }

    fn carry_out(&mut self, node: Addr, out: Output<Cast>) {
        for change in out.timers {
            let (TimerChange::Set(timer, _) | TimerChange::Cancel(timer)) = &change;
            if let Some(key) = self.timers.remove(&(node, timer.clone())) {
                self.events.remove(&key);
            }
            if let TimerChange::Set(timer, after) = change {
                let key = self.schedule(self.now + after, node, Input::Timer(timer.clone()));
                self.timers.insert((node, timer), key);
            }
        }
        for effect in out.effects {
            match effect {
                Effect::Send { to: to @ Addr(0), msg } => {
                    self.run.requests.push((self.now, node));
                    let at = self.enqueue();
                    self.run.waits.push(at - self.now);
                    self.schedule(at, to, Input::Message(node, msg));
                }
                Effect::Send { to, msg } => {
                    self.schedule(self.now + DELAY, to, Input::Message(node, msg));
                }
                Effect::Ret { id, ret: Ret::Total(_), .. } => {
                    self.run.calls[id.number() as usize].1 = true;
                }
                _ => {}
            }
        }
    }
}

/// Makes `calls` and runs until `end`. Each call is a time and a client's address. The clients'
/// addresses start at 1. The server has address 0, and handles 1,000 requests per second.
pub fn run(
    config: &Config,
    calls: impl Iterator<Item = (Duration, Addr)>,
    frozen: Range<Duration>,
    end: Duration,
) -> Run {
    let setup = Setup { clients: CLIENTS, service: ms(1), has_randomness: true };
    run_on(setup, config, calls, frozen, end)
}

/// Runs the simulation like [`run`] does, but with a custom [`Setup`].
pub fn run_on(
    Setup { clients, service, has_randomness }: Setup,
    config: &Config,
    calls: impl Iterator<Item = (Duration, Addr)>,
    frozen: Range<Duration>,
    end: Duration,
) -> Run {
    let mut network = Network { service, frozen, ..Network::default() };
    let mut nodes = Vec::new();
    for number in 0..=clients {
        let role =
            if number == 0 { CastConfig::Server } else { CastConfig::Client(config.clone()) };
        let mut machine =
            Machine { files: Files::default(), draws: u64::from(number) << 32, has_randomness };
        let mut out = Output::default();
        let node: Cast = driver::boot(network.moment(Addr(number)), &role, &mut machine, &mut out);
        network.carry_out(Addr(number), out);
        nodes.push((node, role, machine));
    }
    for (number, (at, client)) in calls.enumerate() {
        network.run.calls.push((at, false));
        network.schedule(at, client, Input::Op(OpId::external(number as u64), Op::Add(1)));
    }
    while let Some(((at, _), (addr, input))) = network.events.pop_first()
        && at < end
        && network.scheduled < MAX_EVENTS
    {
        network.now = at;
        let (node, role, machine) = &mut nodes[addr.0 as usize];
        let mut out = Output::default();
        driver::step(node, network.moment(addr), role, machine, input, &mut out);
        network.carry_out(addr, out);
    }
    network.run
}

impl Run {
    /// Returns the percentage of the calls made in `during` that got a total.
    pub fn percent_succeeded(&self, during: Range<Duration>) -> usize {
        let calls = self.calls.iter().filter(|(at, _)| during.contains(at));
        100 * calls.clone().filter(|(_, succeeded)| *succeeded).count() / calls.count().max(1)
    }

    /// Draws a chart with a row for each second, which shows the requests sent and the share of
    /// calls that succeeded.
    pub fn chart(&self, seconds: u64, frozen: &Range<Duration>) -> String {
        let mut chart = String::from("second  calls ok  requests (| is the server's limit)\n");
        for second in 0..seconds {
            let during = ms(second * 1_000)..ms(second * 1_000 + 1_000);
            let sent = self.requests.iter().filter(|(at, _)| during.contains(at)).count();
            let mut bar = format!("{:5}", "#".repeat(sent.div_ceil(200).min(25)));
            bar.insert(5, '|');
            let note = if frozen.contains(&during.start) { "frozen" } else { "" };
            let ok = self.percent_succeeded(during);
            chart += format!("{second:6}  {ok:7}%  {sent:5} {bar} {note}").trim_end();
            chart.push('\n');
        }
        chart
    }
}
