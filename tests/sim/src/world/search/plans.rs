//! [`Plans`]: draws the plan of each scene and of each step of a probe, from the seed and its key. No code here is generic.

mod probes;

use super::plan::{Deed, Links, Nodes, Plan, Rules};
use crate::key::{Draw, FaultKey, FaultKind};
use crate::world::random::SEARCH;
use node::Addr;

/// Successive draws of one decision.
struct Dice(Draw);

impl Dice {
    fn next(&mut self) -> Draw {
        self.0 = self.0.again(1);
        self.0.again(2)
    }
    fn below(&mut self, n: usize) -> usize {
        self.next().below(n as u64) as usize
    }
    fn chance(&mut self, probability: f64) -> bool {
        self.next().chance(probability)
    }
    fn one_of<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.below(all.len())]
    }
    fn millis(&mut self, all: &[u64]) -> u64 {
        1_000 * self.one_of(all)
    }
    /// At most `size` of these nodes.
    fn some_of(&mut self, mut nodes: Nodes, size: usize) -> Nodes {
        while nodes.len() > size {
            let dropped = nodes.places().nth(self.below(nodes.len()));
            nodes = nodes.without(dropped.map_or(nodes, Nodes::one));
        }
        nodes
    }
}

/// The step of a probe that keeps the last links until the faults end.
const STAY: u64 = 4;
/// More than the scenes of any run.
const SCENES: u64 = 16;
/// The counters of a scene, such as those of its messages, begin at a multiple of this. So the keys of its faults stay the same when
/// shrinking leaves out an earlier scene.
const STRIDE: u64 = 10_000;
/// The number of the probe that ends each run.
const TOUR: u32 = SCENES as u32;
const NONE: Nodes = Nodes(0);

/// The nodes that have been active lately. Such a node often leads, or knows something that no other node knows yet.
#[derive(Clone, Copy, Default)]
pub(super) struct Active {
    /// The last node that has written or answered in a scene. The steps of a probe do not change it.
    pub(super) actor: Nodes,
    /// The last node that has answered with a success.
    pub(super) speaker: Nodes,
}

/// What most scenes of a run are like. A deep mistake needs the same kind of scene several times in a row.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Style {
    /// Anything.
    Mixed,
    /// A node begins some work, and the others go on without it.
    Relay,
    /// Nodes compete for the one between them, with timeouts that end at the same moment.
    Duel,
    /// Nodes compete, and each link loses some kinds of messages. So a node takes part in one phase of a protocol, and misses another.
    Gaps,
}

/// The plans of one run. Runs differ in their style, because a few kinds of faults at a time find more than all kinds at once.
#[derive(Clone, Copy)]
pub(super) struct Plans {
    pub(super) rules: Rules,
    seed: u64,
    /// All nodes but the shared one.
    peers: Nodes,
    shared: Nodes,
    /// How often messages are lost, nodes restart, and old messages are tried.
    loss: f64,
    restarts: f64,
    echoes: f64,
    style: Style,
    /// Whether the first scene has many operations, so that the others meet a large state.
    is_large: bool,
}

impl Plans {
    /// # Panics
    /// With more than 64 nodes.
    pub(super) fn new(rules: Rules, addrs: &[Addr], seed: u64) -> Plans {
        assert!(
            (1..=64).contains(&addrs.len()),
            "a search needs 1 to 64 nodes"
        );
        let shared = addrs.iter().position(|addr| Some(*addr) == rules.shared);
        let shared = shared.map_or(NONE, Nodes::one);
        let mut dice = Dice(Draw::new(seed, Draw::key(SEARCH, 0, 0, 0)));
        Plans {
            rules,
            seed,
            peers: Nodes(u64::MAX >> (64 - addrs.len())).without(shared),
            shared,
            loss: dice.one_of(&[0.0, 0.0, 0.0, 0.2, 0.45]),
            restarts: dice.one_of(&[0.0, 0.2, 0.5]) * f64::from(u8::from(rules.crashes)),
            echoes: dice.one_of(&[0.0, 0.2, 0.5, 0.8]),
            style: dice.one_of(&[
                Style::Mixed,
                Style::Mixed,
                Style::Relay,
                Style::Duel,
                Style::Gaps,
            ]),
            is_large: dice.chance(0.06),
        }
    }

    fn dice(&self, what: u32, number: u64) -> Dice {
        Dice(Draw::new(self.seed, Draw::key(SEARCH, what, 0, number)))
    }

    pub(super) fn scene(number: u64) -> FaultKey {
        FaultKey::node(FaultKind::Scene, 0, number)
    }

    /// How many scenes the run has, if its time allows.
    pub(super) fn scenes(&self) -> u64 {
        self.dice(1, 0).one_of(&[5, 8, SCENES - 1, SCENES - 1])
    }

    /// Early scenes get fewer probes, because a mistake that needs few scenes shows often enough.
    pub(super) fn has_probe(&self, scene: u64) -> bool {
        self.dice(6, scene)
            .chance(if scene < 2 { 0.3 } else { 0.6 })
    }

    /// The steps of the probe after a scene, and whether its copy of the run continues to the end.
    pub(super) fn probe(&self, scene: u64) -> (Vec<FaultKey>, bool) {
        let mut dice = self.dice(2, scene);
        let to_the_end = dice.chance(self.rules.to_the_end);
        // A later operation can hide that the nodes have stopped repairing, so some runs end without questions.
        let asking = dice.one_of(if to_the_end { &[0, 1, 2] } else { &[2, 3, 3] });
        let steps = (0..asking).chain((to_the_end && dice.chance(0.4)).then_some(STAY));
        let key = |step| FaultKey::node(FaultKind::Probe, scene as u32, step);
        (steps.map(key).collect(), to_the_end)
    }

    /// The steps of the last probe. Damage in a node that only follows shows when this node answers, so several get their turn.
    pub(super) fn tour() -> [FaultKey; 3] {
        [0, 1, 2].map(|step| FaultKey::node(FaultKind::Probe, TOUR, step))
    }

    /// For how much of the time `asking` the clients stay silent after the faults.
    pub(super) fn silence(&self, asking: u64) -> u64 {
        asking / 10 * self.dice(3, 0).one_of(&[0, 9])
    }

    /// The number at which the counters of a scene begin.
    pub(super) fn first_number(key: FaultKey) -> u64 {
        match key.kind {
            FaultKind::Scene => STRIDE * (1 + key.n % SCENES),
            _ => STRIDE * (1 + SCENES + key.n % SCENES),
        }
    }

    pub(super) fn of(&self, key: FaultKey, active: Active) -> Plan {
        let mut dice = Dice(key.draw(self.seed));
        let mut plan = match key.kind {
            FaultKind::Scene if key.n == 0 && self.is_large => self.large_scene(&mut dice),
            FaultKind::Scene => match self.style {
                Style::Relay if dice.chance(0.9) => self.relay(active.actor, &mut dice),
                Style::Duel if dice.chance(0.8) => self.duel(&mut dice),
                Style::Gaps => self.gaps(&mut dice),
                _ => self.mixed(active.actor, &mut dice),
            },
            _ => self.of_probe(key, active, &mut dice),
        };
        plan.loses_in_flight = dice.chance(0.8);
        if self.rules.crashes && key.kind == FaultKind::Scene {
            plan.crash_half_done = self.dice(5, 2).one_of(&[0.0, 0.0, 0.1, 0.3]);
        }
        plan.spared = if dice.chance(0.8) { self.shared } else { NONE };
        plan
    }

    fn majority(&self) -> usize {
        self.peers.len() / 2 + 1
    }

    /// This number of peers, but at least one. They are others than `without`, if there are enough.
    fn some_without(&self, size: usize, without: Nodes, dice: &mut Dice) -> Nodes {
        let among = self.peers.without(without);
        dice.some_of(
            if among.len() < size.max(1) {
                self.peers
            } else {
                among
            },
            size.max(1),
        )
    }

    fn with(&self, links: Links) -> Plan {
        Plan {
            links,
            asked: self.peers,
            ..Plan::default()
        }
    }

    /// A plan in which `group` works without the other nodes.
    fn apart(&self, group: Nodes, dice: &mut Dice) -> Plan {
        let others = self.peers.without(group);
        let mut plan = self.with(Links::Within(
            group.and(self.shared),
            dice.one_of(&[others, NONE]),
        ));
        plan.asked = group;
        match dice.below(8) {
            0 => plan.paused = others,
            1 if self.rules.crashes => plan.down = others,
            _ => {}
        }
        plan
    }

    fn large_scene(&self, dice: &mut Dice) -> Plan {
        Plan {
            operations: dice.one_of(&[20, 40, 70]),
            gap: 2_000,
            handlers: 2_000,
            time: 1_000_000,
            ..self.with(Links::All)
        }
    }

    fn relay(&self, actor: Nodes, dice: &mut Dice) -> Plan {
        let writes = 1 + dice.below(3 * self.majority()) as u32;
        let (for_client, any) = ((Deed::WriteForClient, 1), (Deed::Write, writes));
        let usual = self.dice(5, 0).one_of(&[for_client, for_client, any]);
        let group = self.some_without(self.majority(), actor, dice);
        Plan {
            operations: dice.one_of(&[1, 1, 1, 2]),
            gap: 10_000,
            last: Some(dice.one_of(&[
                usual,
                usual,
                usual,
                usual,
                for_client,
                any,
                (Deed::Answer, 1),
            ])),
            handlers: 60 * self.peers.len() as u64,
            time: 1_600_000,
            echo: self.echoes * dice.one_of(&[0.0, 0.5]),
            ..self.apart(group, dice)
        }
    }

    fn duel(&self, dice: &mut Dice) -> Plan {
        let hub = dice.below(self.peers.len());
        let rivals = self.some_without(2, Nodes::one(hub), dice);
        let links = dice.one_of(&[Links::Star(hub), Links::Star(hub), Links::All]);
        let restarts = self.rules.crashes && dice.chance(0.3);
        let writes = 1 + dice.below(6 * self.majority()) as u32;
        Plan {
            asked: rivals,
            quick: Some(rivals),
            restarted: if restarts { rivals } else { NONE },
            frail: Nodes::one(hub),
            reboot: if self.rules.crashes {
                dice.one_of(&[0.0, 0.3, 0.6])
            } else {
                0.0
            },
            drop: self.loss,
            echo: self.echoes,
            operations: dice.one_of(&[2, 2, 3]),
            gap: dice.millis(&[4, 12]),
            last: dice.one_of(&[
                None,
                None,
                Some((Deed::Answer, 1)),
                Some((Deed::Write, writes)),
            ]),
            handlers: 40 * self.peers.len() as u64,
            time: 500_000,
            ..self.with(links)
        }
    }

    fn gaps(&self, dice: &mut Dice) -> Plan {
        Plan {
            links: Links::All,
            drop: 0.0,
            lost_kinds: Some(dice.next()),
            echo: 0.7,
            gap: 4_000,
            last: Some((Deed::Answer, 1)),
            ..self.duel(dice)
        }
    }

    fn mixed(&self, actor: Nodes, dice: &mut Dice) -> Plan {
        let (mut plan, can_finish) = self.draw_links(actor, dice);
        if dice.chance(0.2) {
            plan.asked = self.peers;
        }
        let all = self.peers.and(self.shared);
        if dice.chance(self.restarts) {
            let one = dice.some_of(all, 1);
            plan.restarted = dice.one_of(&[one, actor, plan.asked, all]);
        }
        if self.rules.crashes {
            // Frequent restarts of all nodes would leave little of the work.
            let one = dice.some_of(plan.asked, 1);
            (plan.frail, plan.reboot) =
                dice.one_of(&[(NONE, 0.0), (NONE, 0.0), (one, 0.4), (all, 0.1)]);
        }
        plan.echo = self.echoes * dice.one_of(&[0.0, 1.0, 1.0]);
        plan.first_echoes = u32::from(dice.chance(plan.echo));
        plan.drop = self.loss * dice.one_of(&[0.0, 1.0, 1.0]);
        plan.operations = match dice.below(40) {
            0 => 10 + dice.below(30) as u32,
            _ => dice.one_of(&[0, 1, 1, 1, 2, 2, 2, 2, 3, 4]),
        };
        plan.gap = dice.millis(&[3, 10, 10, 40, 200]);
        self.draw_end(&mut plan, can_finish, dice);
        plan
    }

    /// Also says whether a majority can work.
    fn draw_links(&self, actor: Nodes, dice: &mut Dice) -> (Plan, bool) {
        let (count, majority) = (self.peers.len(), self.majority());
        let (kind, without) = (dice.below(12), dice.one_of(&[actor, NONE]));
        // In some runs, most scenes leave the links alone.
        let is_calm = self.dice(5, 1).chance(0.25) && dice.chance(0.7);
        let mut group = |size, without| self.apart(self.some_without(size, without, dice), dice);
        match if is_calm { 0 } else { kind } {
            0 => (self.with(Links::All), true),
            1 => (self.with(Links::Within(NONE, NONE)), false),
            2 | 3 => (group(majority - 1, NONE), false),
            4 => (group(count - 1, without), true),
            5 => (self.with(Links::Random(dice.next())), true),
            6 => (self.with(Links::Star(dice.below(count))), true),
            _ => (group(majority, without), true),
        }
    }

    fn draw_end(&self, plan: &mut Plan, can_finish: bool, dice: &mut Dice) {
        let operations = plan.operations as usize;
        let writes = 3 * self.majority() * operations.div_ceil(4).max(1);
        let last = match dice.below(10) {
            0 | 1 if operations > 0 => Some((Deed::WriteForClient, dice.below(operations))),
            2 => Some((Deed::WriteForTimer, dice.below(2))),
            3 => Some((Deed::Answer, dice.below(operations))),
            0..7 => Some((Deed::Write, dice.below(writes))),
            _ => None,
        };
        plan.last = last.map(|(deed, before)| (deed, 1 + before as u32));
        plan.handlers = match dice.chance(0.05) {
            true => 1 + dice.below(12) as u64,
            false => 30 * self.peers.len() as u64 * (2 + operations as u64 / 2),
        };
        plan.time = match can_finish || dice.chance(0.2) {
            true => dice.millis(&[30, 400, 500, 800, 1_600]),
            false => dice.millis(&[5, 30, 150, 400]),
        };
        plan.linger = match operations {
            0 => plan.time.min(500_000),
            _ => dice.millis(&[0, 0, 0, 0, 10, 10, 100]),
        };
    }
}

/// The scenes and the steps of a probe among these faults, in the order in which they are played.
pub(super) fn scenes_among(faults: &[FaultKey]) -> Vec<FaultKey> {
    let mut scenes: Vec<FaultKey> = faults.iter().copied().filter(FaultKey::is_scene).collect();
    scenes.sort_unstable();
    scenes.dedup();
    scenes
}
