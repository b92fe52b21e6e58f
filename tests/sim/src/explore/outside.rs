//! The steps of an interactive run that change links or let time pass.
//!
//! The exhaustive search never takes these steps. It measures time in ticks, and its links don't
//! change.

use crate::script::Script;
use node::{Addr, Node};
use std::fmt;
use std::time::Duration;

/// A change in the nodes' environment.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Outside {
    /// True time passes. Timers that become due don't fire until a later step chooses them.
    Wait(Duration),
    /// The link from the first node to the second starts losing new messages.
    Part(Addr, Addr),
    /// The link from the first node to the second works again.
    Heal(Addr, Addr),
    /// All of a node's links are cut, in both directions.
    Isolate(Addr),
    /// All of a node's links work again.
    Rejoin(Addr),
}

impl fmt::Display for Outside {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Outside::Wait(time) => match time.as_micros() {
                us if us % 1000 == 0 => write!(f, "wait {}ms", us / 1000),
                us => write!(f, "wait {us}us"),
            },
            Outside::Part(from, to) => write!(f, "part {}>{}", from.0, to.0),
            Outside::Heal(from, to) => write!(f, "heal {}>{}", from.0, to.0),
            Outside::Isolate(node) => write!(f, "isolate {}", node.0),
            Outside::Rejoin(node) => write!(f, "rejoin {}", node.0),
        }
    }
}

impl Outside {
    /// Parses a step such as `part 1>2` or `wait 5ms`, given its two words.
    pub(super) fn parse(keyword: &str, argument: &str) -> Option<Self> {
        let addr = |text: &str| text.parse().ok().map(Addr);
        let link = || {
            let (from, to) = argument.split_once('>')?;
            Some((addr(from)?, addr(to)?))
        };

        Some(match keyword {
            "wait" => Outside::Wait(match argument.strip_suffix("ms") {
                Some(ms) => Duration::from_millis(ms.parse().ok()?),
                None => Duration::from_micros(argument.strip_suffix("us")?.parse().ok()?),
            }),
            "part" => link().map(|(from, to)| Outside::Part(from, to))?,
            "heal" => link().map(|(from, to)| Outside::Heal(from, to))?,
            "isolate" => Outside::Isolate(addr(argument)?),
            "rejoin" => Outside::Rejoin(addr(argument)?),
            _ => return None,
        })
    }

    /// Returns the nodes that the event mentions.
    pub(crate) fn nodes(self) -> Vec<Addr> {
        match self {
            Outside::Wait(_) => Vec::new(),
            Outside::Part(from, to) | Outside::Heal(from, to) => vec![from, to],
            Outside::Isolate(node) | Outside::Rejoin(node) => vec![node],
        }
    }
}

impl<N: Node> Script<N> {
    /// Applies a change to the links. This ignores [`Outside::Wait`], because the caller advances
    /// the time.
    #[track_caller]
    pub(super) fn apply_outside(&mut self, event: Outside) {
        match event {
            Outside::Wait(_) => {}
            Outside::Part(from, to) => self.cut_link(from, to),
            Outside::Heal(from, to) => self.heal_link(from, to),
            Outside::Isolate(node) => self.isolate(node),
            Outside::Rejoin(node) => {
                for other in self.world.addrs().to_vec() {
                    if other != node {
                        self.heal_link(node, other);
                        self.heal_link(other, node);
                    }
                }
            }
        }
    }
}
