//! [`Machine`]: a node of these simulations, which is a host of the coordinator or a bank. The banks are those of the lab.

use super::host::{Host, Write};
use super::raft_labels;
use crate::support::{COORDINATOR, scene, with_banks};
use dist_commit::{
    CastConfig, CoordinatorConfig, DECISION_FILE, DecisionRecord, Op, Participant,
    ParticipantConfig, Ret, View,
};
use dist_raft::{Entry, Payload};
use node::driver::Input;
use node::{Addr, Ctx, LocalTime, Node, OpId, Role};
use serde::{Deserialize, Serialize};
use sim::internal::trace::Class;
use sim::{BandLabel, Label, Scenario, Show};

/// The hosts on which the coordinator can run. The first one has the address that it has without Raft.
pub const HOSTS: [Addr; 3] = [COORDINATOR, Addr(11), Addr(12)];

/// A message.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Wire {
    /// Between the coordinator and the banks.
    Commit(dist_commit::Msg),
    /// Between the hosts.
    Raft(dist_raft::Msg),
}

/// A timer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Clock {
    /// Of the coordinator or of a bank.
    Commit(dist_commit::Timer),
    /// Of a host's Raft.
    Raft(dist_raft::Timer),
}

/// What a node is, and its configuration.
#[derive(Clone)]
pub enum Config {
    Host(HostConfig),
    Bank(ParticipantConfig),
}

/// The configuration of a host.
#[derive(Clone)]
pub struct HostConfig {
    pub raft: dist_raft::Config,
    pub coordinator: CoordinatorConfig,
}

impl Config {
    pub fn host(&self) -> &HostConfig {
        match self {
            Config::Host(host) => host,
            Config::Bank(_) => panic!("this node is set up as a bank"),
        }
    }
    fn bank(&self) -> &ParticipantConfig {
        match self {
            Config::Bank(bank) => bank,
            Config::Host(_) => panic!("this node is set up as a host of the coordinator"),
        }
    }
}

const BANK: Role<Machine, Participant> =
    Role { dir: "", cfg: Config::bank, msg: Wire::Commit, timer: Clock::Commit };

/// A node.
#[derive(Clone, PartialEq, Eq, Hash)]
pub enum Machine {
    Host(Box<Host>),
    Bank(Box<Participant>),
}

impl Node for Machine {
    type Config = Config;
    type Msg = Wire;
    type Timer = Clock;
    type Op = Op;
    type Ret = Ret;
    type View = View;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        match cx.cfg() {
            Config::Host(_) => Machine::Host(Box::new(Host::boot(cx))),
            Config::Bank(_) => Machine::Bank(Box::new(cx.scope_boot(&BANK))),
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Wire) {
        match (self, msg) {
            (Machine::Host(host), msg) => {
                host.on_message(cx, from, msg);
                host.settle(cx.now());
            }
            (Machine::Bank(bank), Wire::Commit(msg)) => {
                at_bank(cx, |cx| bank.on_message(cx, from, msg));
            }
            (Machine::Bank(_), Wire::Raft(_)) => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Clock) {
        match (self, timer) {
            (Machine::Host(host), timer) => {
                host.on_timer(cx, timer);
                host.settle(cx.now());
            }
            (Machine::Bank(bank), Clock::Commit(timer)) => {
                at_bank(cx, |cx| bank.on_timer(cx, timer));
            }
            (Machine::Bank(_), Clock::Raft(_)) => {}
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        match self {
            Machine::Host(host) => {
                host.on_op(cx, id, op);
                host.settle(cx.now());
            }
            Machine::Bank(_) => cx.ret(id, Ret::NotHere),
        }
    }

    fn on_cancel(&mut self, cx: &mut Ctx<'_, Self>, id: OpId) {
        if let Machine::Host(host) = self {
            host.coordinate(cx, Input::Cancel(id));
            host.settle(cx.now());
        }
    }

    fn view(&self, now: LocalTime) -> View {
        match self {
            Machine::Host(host) => View::Coordinator(host.view()),
            Machine::Bank(bank) => View::Participant(bank.view(now)),
        }
    }
}

/// Runs a handler of a bank. It answers other nodes only, by message.
fn at_bank(cx: &mut Ctx<'_, Machine>, run: impl FnOnce(&mut Ctx<'_, Participant>)) {
    let answers = cx.scope(&BANK, run);
    assert!(answers.is_empty(), "no client asks a bank here");
}

/// A coordinator on three hosts, and its banks.
pub fn replicated(banks: &[Addr]) -> Scenario<Machine> {
    let single = with_banks(scene("Another host takes over, and the accounts are free"), 3, banks);
    let mut scene = Scenario::new(single.lab).titled(single.title).shown(show()).fifo();
    scene.success = single.success;
    for (number, host) in (1..).zip(HOSTS) {
        let cfg = HostConfig {
            // Without the pre-votes and leases of stage 6, which need more messages.
            raft: dist_raft::Config::of_stage(5, HOSTS),
            coordinator: CoordinatorConfig::of_stage(3),
        };
        let name = format!("coordinator {number}");
        scene = scene.node(host, name, "coordinator", Config::Host(cfg));
    }
    for place in single.places {
        if let CastConfig::Participant(cfg) = &*place.cfg {
            scene = scene.node(place.addr, place.name, place.role, Config::Bank(cfg.clone()));
        }
    }
    scene
}

fn show() -> Show<Machine> {
    let lab = crate::support::show();
    Show { msg, op: lab.op, ret: lab.ret, timer, bands, dull }
}

fn msg(msg: &Wire) -> Label {
    match msg {
        Wire::Commit(msg) => (crate::support::show().msg)(msg),
        Wire::Raft(dist_raft::Msg::AppendEntries(append)) if !append.entries.is_empty() => {
            let entries: Vec<String> = append.entries.iter().map(entry).collect();
            Label { text: format!("store: {}", entries.join(", ")), class: Class::Request }
        }
        Wire::Raft(msg) => raft_labels::msg(msg),
    }
}

fn entry(entry: &Entry) -> String {
    let Payload::Command(command) = &entry.payload else {
        return format!("term {} begins", entry.term);
    };
    let write = Write::read(command);
    if write.file != DECISION_FILE {
        return format!("a new {}", write.file);
    }
    // In front of the record stand its length and its checksum.
    match postcard::from_bytes(write.bytes.get(8..).unwrap_or_default()) {
        Ok(DecisionRecord::Committed(gid, _)) => format!("commit {}.{}", gid.epoch, gid.seq),
        Ok(DecisionRecord::Ended(gid)) => format!("{}.{} has ended", gid.epoch, gid.seq),
        _ => "a shorter log".into(),
    }
}

fn timer(timer: &Clock) -> String {
    match timer {
        Clock::Commit(timer) => (crate::support::show().timer)(timer),
        Clock::Raft(timer) => raft_labels::timer(timer),
    }
}

fn bands(view: &View) -> Vec<BandLabel> {
    match view {
        View::Coordinator(coordinator) if coordinator.epoch > 0 => {
            vec![BandLabel { text: "coordinates".into(), until: None }]
        }
        other => (crate::support::show().bands)(other),
    }
}

fn dull(msg: &Wire) -> bool {
    match msg {
        Wire::Commit(msg) => (crate::support::show().dull)(msg),
        Wire::Raft(dist_raft::Msg::Persisted { .. }) => true,
        Wire::Raft(msg) => raft_labels::dull(msg),
    }
}
