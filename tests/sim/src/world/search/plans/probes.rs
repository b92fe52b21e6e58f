//! Draws the steps of a probe.

use super::{Active, Dice, NONE, Plans, STAY, TOUR};
use crate::key::FaultKey;
use crate::world::search::plan::{Links, Plan};

impl Plans {
    pub(super) fn of_probe(&self, key: FaultKey, active: Active, dice: &mut Dice) -> Plan {
        if key.n >= STAY {
            let (handlers, time, linger) = (u64::MAX, u64::MAX, u64::MAX);
            return Plan {
                handlers,
                time,
                linger,
                ..Plan::default()
            };
        }
        let (mut plan, is_short) = self.probe_links(key, active, dice);
        if key.n == 0 && key.a != TOUR {
            if self.rules.crashes && dice.chance(0.5) {
                let (all, one) = (self.peers.and(self.shared), dice.some_of(plan.asked, 1));
                plan.restarted = dice.one_of(&[one, plan.asked, all]);
            }
            plan.first_echoes = dice.one_of(&[0, 0, 2, 6]);
        }
        plan.echo = self.echoes * dice.one_of(&[0.0, 1.0]);
        let asked = plan.asked.len() as u32;
        let nodes = if is_short {
            asked
        } else {
            dice.one_of(&[asked.min(1), asked.min(1), asked])
        };
        plan.operations = self.rules.rounds * nodes;
        plan.gap = dice.millis(&[0, 0, 15]);
        plan.handlers = 60 * self.peers.len() as u64;
        plan.time = if is_short { 40_000 } else { 1_600_000 };
        plan
    }

    /// Also says whether the step ends soon, because a right design may have no answer.
    fn probe_links(&self, key: FaultKey, active: Active, dice: &mut Dice) -> (Plan, bool) {
        // The steps of one probe agree on its kind and its majority.
        let mut common = self.dice(4, key.a.into());
        let (kind, without) = (common.below(6), common.one_of(&[active.actor, NONE]));
        let group = self.some_without(self.majority(), without, &mut common);
        let others = self.peers.without(group);
        let catching_up = Plan {
            linger: 60_000,
            quick: Some(others),
            ..self.with(Links::All)
        };
        match (key.n, if key.a == TOUR { 6 } else { kind }) {
            // Each node as it is, or each node alone.
            (0, 0) => (self.with(Links::Same), true),
            (0, 1) => (self.with(Links::Within(NONE, NONE)), true),
            (0, 2..6) => (self.apart(group, dice), false),
            // The nodes that the majority has left behind, perhaps with one of its members.
            (1, 2 | 3) => {
                let bridge = dice.some_of(group, usize::from(kind == 2));
                let links = Links::Within(others.and(bridge), group.without(bridge));
                (
                    Plan {
                        asked: others,
                        ..self.with(links)
                    },
                    kind == 3,
                )
            }
            (0, _) | (1, 0..6) => (catching_up, false),
            // Another node must answer than before.
            _ => {
                let next = self.some_without(self.majority(), active.speaker, dice);
                (
                    Plan {
                        quick: Some(others),
                        ..self.apart(next, dice)
                    },
                    false,
                )
            }
        }
    }
}
