//! [`Outside`]: events of the network and of time, for interactive runs. The exhaustive search has its own ticks, and the
//! links of its scope.

use crate::script::Script;
use node::{Addr, Node};
use std::fmt;
use std::time::Duration;

/// An event that concerns neither one handler nor one message.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Outside {
    /// True time passes without an event. Timers that are due then fire when they are chosen.
    Wait(Duration),
    /// What is sent from here on in this direction is lost.
    Part(Addr, Addr),
    /// The direction carries messages again.
    Heal(Addr, Addr),
    /// All links of a node are cut, both ways.
    Isolate(Addr),
    /// All links of a node carry messages again.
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
    /// Parses a step's first word and its argument.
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

    /// The nodes that it names.
    pub(crate) fn nodes(self) -> Vec<Addr> {
        match self {
            Outside::Wait(_) => Vec::new(),
            Outside::Part(from, to) | Outside::Heal(from, to) => vec![from, to],
            Outside::Isolate(node) | Outside::Rejoin(node) => vec![node],
        }
    }
}

impl<N: Node> Script<N> {
    /// Applies the event. For a wait, the caller advances the time.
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
