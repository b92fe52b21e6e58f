//! What a node does in each of its states, remembered: a handler runs once for each state and each event.

use dist_message_log::{
    Batch, Cast, CastConfig, LeaderEpoch, Msg, Op, PartitionEpoch, ReplicaView, View,
};
use node::driver::{self, Files, Input, Moment, Output};
use node::{Addr, LocalTime, Node, OpId, WallTime};
use sim::Scenario;
use sim::internal::explore::{Fast, fingerprint};
use std::collections::HashMap;
use std::sync::Arc;

/// The number of a node's state.
pub type StateId = u32;
/// The number of an event at one node, from 1 on.
pub type EventId = u16;

/// What can happen to a node.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Event {
    /// A message arrives from another node.
    Message(Addr, Msg),
    /// A client asks.
    Ask(Op),
    /// It starts; if it runs, it crashes before that. The number is larger than that of every earlier start.
    Start(u32),
}

/// What an event does to its node.
#[derive(Clone, Copy)]
pub struct Effect {
    /// The node's state after it.
    pub state: StateId,
    /// Whether nothing comes of the event, in this state and in all later ones.
    pub dead: bool,
    /// Whether the event is a follower's question, and the node answers it.
    pub answers: bool,
    /// Where the messages that leave stand in [`Nodes::sent`].
    sent: (u32, u32),
}

/// What the search and the invariants see of a state.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Shown {
    /// Whether it is a broker that leads.
    pub leads: bool,
    /// The leader that it knows.
    pub leader: Option<Addr>,
    /// The leader epoch that it knows.
    pub epoch: LeaderEpoch,
    /// A broker's log: the epoch of each batch, and its number.
    pub log: Vec<(LeaderEpoch, u32)>,
    /// How many of these batches are committed, as far as it knows.
    pub committed: usize,
    /// The controller's: how often its state has changed.
    pub changes: u32,
}

/// A node with its files.
#[derive(Clone)]
struct Machine {
    at: Addr,
    node: Option<Cast>,
    files: Files,
}

/// All states and events that were met, and what the events do.
#[derive(Default)]
pub struct Nodes {
    /// In the scenario's order: a node's place in it stands for the node.
    configs: Vec<(Addr, Arc<CastConfig>)>,
    machines: Vec<Machine>,
    states: HashMap<u64, StateId, Fast>,
    /// For each state the number of what it shows.
    shown: Vec<u32>,
    views: Vec<Shown>,
    view_numbers: HashMap<Shown, u32, Fast>,
    events: Vec<(usize, Event)>,
    event_numbers: HashMap<u64, EventId, Fast>,
    batches: Vec<Batch>,
    effects: HashMap<u64, Effect, Fast>,
    sent: Vec<EventId>,
}

impl Nodes {
    /// The nodes of a scenario, before their first start.
    pub fn new(scenario: &Scenario<Cast>) -> Nodes {
        let configs = scenario.places.iter().map(|place| (place.addr, place.cfg.clone()));
        // No event has the number 0.
        let events = vec![(0, Event::Start(0))];
        Nodes { configs: configs.collect(), events, ..Nodes::default() }
    }

    /// What a state shows.
    pub fn shown(&self, state: StateId) -> &Shown {
        &self.views[self.shown[state as usize] as usize]
    }
    /// Whether two states show the same.
    pub fn look_alike(&self, a: StateId, b: StateId) -> bool {
        self.shown[a as usize] == self.shown[b as usize]
    }
    /// The place of the node where an event happens.
    pub fn place(&self, event: EventId) -> usize {
        self.events[usize::from(event)].0
    }
    /// The event with this number.
    pub fn event(&self, event: EventId) -> &Event {
        &self.events[usize::from(event)].1
    }
    /// The messages that leave, each as an event at its receiver.
    pub fn sent(&self, effect: Effect) -> &[EventId] {
        &self.sent[effect.sent.0 as usize..effect.sent.1 as usize]
    }

    /// The number of an event.
    pub fn number(&mut self, place: usize, event: Event) -> EventId {
        let (events, new) = (&mut self.events, (place, event));
        *self.event_numbers.entry(fingerprint(&new)).or_insert_with(|| {
            events.push(new);
            EventId::try_from(events.len() - 1).expect("a scope has fewer than 65,536 events")
        })
    }

    /// The state of a node that was never started.
    pub fn off(&mut self, place: usize) -> StateId {
        let at = self.configs[place].0;
        self.state(Machine { at, node: None, files: Files::default() })
    }

    fn state(&mut self, machine: Machine) -> StateId {
        let print = machine.print();
        if let Some(known) = self.states.get(&print) {
            return *known;
        }
        let (shown, views) = (self.show(&machine), &mut self.views);
        self.shown.push(*self.view_numbers.entry(shown.clone()).or_insert_with(|| {
            views.push(shown);
            views.len() as u32 - 1
        }));
        self.machines.push(machine);
        let state = self.machines.len() as StateId - 1;
        self.states.insert(print, state);
        state
    }

    fn show(&mut self, machine: &Machine) -> Shown {
        match machine.view() {
            Some(View::Replica(view)) => self.show_broker(&view),
            Some(View::Controller(partition)) => Shown {
                leader: partition.leader,
                epoch: partition.leader_epoch,
                changes: partition.partition_epoch.0,
                ..Shown::default()
            },
            _ => Shown::default(),
        }
    }

    /// What a broker's view says to the invariants.
    pub fn show_broker(&mut self, view: &ReplicaView) -> Shown {
        let batches = &mut self.batches;
        let number = |batch: &Batch| {
            let known = batches.iter().position(|known| known.bytes() == batch.bytes());
            let number = known.unwrap_or_else(|| {
                batches.push(batch.clone());
                batches.len() - 1
            });
            (batch.leader_epoch(), number as u32)
        };
        let committed = |batch: &&Batch| batch.next_offset() <= view.high_watermark;
        Shown {
            leads: view.leads,
            leader: view.leader,
            epoch: view.leader_epoch,
            log: view.log.iter().map(number).collect(),
            committed: view.log.iter().take_while(committed).count(),
            changes: 0,
        }
    }

    /// What an event does to its node in this state.
    pub fn effect(&mut self, state: StateId, event: EventId) -> Effect {
        let key = u64::from(state) << 16 | u64::from(event);
        if let Some(known) = self.effects.get(&key) {
            return *known;
        }
        let mut effect = self.run(state, event);
        let (same, silent) = (effect.state == state, self.sent(effect).is_empty());
        if let Event::Message(_, msg) = self.event(event) {
            effect.dead = same && silent && is_overtaken(msg, self.shown(state).epoch);
            effect.answers = same && !silent && matches!(msg, Msg::OffsetForLeaderEpoch(_));
        }
        self.effects.insert(key, effect);
        effect
    }

    fn run(&mut self, state: StateId, event: EventId) -> Effect {
        let mut machine = self.machines[state as usize].clone();
        let config = self.configs[self.place(event)].1.clone();
        let mut out = Output::default();
        let input = match self.event(event).clone() {
            Event::Message(from, msg) => Ok(Input::Message(from, msg)),
            Event::Ask(op) => Ok(Input::Op(OpId::external(0), op)),
            Event::Start(number) => Err(number),
        };
        let (at, files) = (moment(machine.at), &mut machine.files);
        match (input, &mut machine.node) {
            (Ok(input), Some(node)) => driver::step(node, at, &config, files, input, &mut out),
            (Ok(input), None) => panic!("{} is down, and cannot handle {input:?}", machine.at),
            (Err(number), node) => {
                // Without this file a broker takes the number of its start from the wall clock.
                files.0.remove("life");
                let at = Moment { wall: WallTime::from_unix_micros(number.into()), ..at };
                *node = Some(driver::boot(at, &*config, files, &mut out));
            }
        }
        let first = self.sent.len() as u32;
        for effect in out.effects {
            if let driver::Effect::Send { to, msg } = effect {
                let place = self.configs.iter().position(|(addr, _)| *addr == to);
                let place = place.expect("messages go to nodes of the scenario");
                let message = self.number(place, Event::Message(machine.at, plain(msg)));
                self.sent.push(message);
            }
        }
        let sent = (first, self.sent.len() as u32);
        Effect { state: self.state(machine), dead: false, answers: false, sent }
    }
}

/// All happens at one moment.
fn moment(me: Addr) -> Moment {
    Moment { me, now: LocalTime::from_micros(0), wall: WallTime::from_unix_micros(0) }
}

/// All brokers stay in sync here, so two states of the partition differ only if their leader epochs do: the version says
/// no more than the epoch.
pub fn plain(mut msg: Msg) -> Msg {
    if let Msg::Changed(partition) | Msg::Registered { partition, .. } = &mut msg {
        partition.partition_epoch = PartitionEpoch(partition.leader_epoch.0);
    }
    msg
}

/// Whether a broker that knows this epoch, and ignores the message now, ignores it forever: its epoch only grows.
fn is_overtaken(msg: &Msg, epoch: LeaderEpoch) -> bool {
    match msg {
        Msg::Changed(partition) => partition.leader_epoch <= epoch,
        Msg::Fetch(fetch) => fetch.leader_epoch < epoch,
        Msg::Fetched(fetched) => fetched.leader_epoch < epoch,
        Msg::OffsetForLeaderEpoch(asked) => asked.leader_epoch < epoch,
        Msg::EpochEndOffset(answer) => answer.leader_epoch < epoch,
        _ => false,
    }
}

impl Machine {
    fn view(&self) -> Option<View> {
        self.node.as_ref().map(|node| node.view(moment(self.at).now))
    }

    /// Equal for two states in which the node does the same from now on. These have no effect:
    ///
    /// - the numbers of starts, once a broker is registered, and the version of the controller's state;
    /// - what a broker's followers fetched in earlier epochs, because it leads only in epochs that are new to it;
    /// - when they did, because no time passes.
    fn print(&self) -> u64 {
        let text = format!("{:?}", self.node);
        let between = |from: &str, to: &str| Some(text.split_once(from)?.1.split_once(to)?.0);
        match self.view() {
            Some(View::Controller(mut partition)) => {
                partition.partition_epoch = PartitionEpoch(0);
                fingerprint(&(self.at, partition, between("alive: ", "lives: ")))
            }
            Some(View::Replica(view)) => {
                let mut files = self.files.0.clone();
                files.remove("life");
                let counts = format!("Follower {{ leader_epoch: {:?},", view.leader_epoch);
                let followers = between("followers: {", "waiting: ").unwrap_or(&text);
                let followers = followers.split_inclusive('}').filter(|one| one.contains(&counts));
                let followers = followers.filter_map(|one| one.split(", fetched_at").next());
                let leads = view
                    .leads
                    .then(|| (between("progress: ", "followers: "), followers.collect::<Vec<_>>()));
                let rest = (
                    text.split("progress: ").next(),
                    between("proposed: ", "life: "),
                    text.split("life: ").nth(1).filter(|life| !life.contains("register: None")),
                );
                fingerprint(&(self.at, files, leads, rest))
            }
            _ => fingerprint(&(self.at, text, &self.files.0)),
        }
    }
}
