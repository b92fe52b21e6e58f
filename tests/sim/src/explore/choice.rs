//! One step of a schedule, in a text format that people can read and programs can replay.
//!
//! A step is an [`Act`], followed by optional modifiers that describe its [`Execution`]:
//!
//! ```text
//! deliver 1>2 Vote { term: 1 } | cut 2 | keep log=1+3
//! ```
//!
//! Here node 2 handles a vote from node 1, and crashes after two effects. Its file `log` keeps one
//! unsynced write and three bytes of the next.

use super::Outside;
use super::execution::{BadSync, Drawn, Execution};
use crate::disk::Kept;
use crate::machine::Interruption;
use node::Addr;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

/// What happens in a step. Messages, timers and operations are identified by their `Debug` text, or
/// by a prefix of it.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Act {
    /// A message arrives.
    Deliver {
        /// Its sender.
        from: Addr,
        /// Its receiver.
        to: Addr,
        /// The message's `Debug` text.
        msg: String,
        /// Whether the network keeps a duplicate, which can arrive later.
        stays: bool,
    },
    /// The network loses a message.
    Lose {
        /// Its sender.
        from: Addr,
        /// Its receiver.
        to: Addr,
        /// The message's `Debug` text.
        msg: String,
    },
    /// A timer fires.
    Fire {
        /// The node.
        node: Addr,
        /// The timer.
        timer: String,
    },
    /// A tick passes.
    Tick,
    /// A client sends its next request.
    Ask {
        /// The client's index in the scope.
        client: usize,
        /// The node that gets the request.
        node: Addr,
        /// The operation's `Debug` text.
        op: String,
    },
    /// A client stops waiting for its response.
    Cancel {
        /// The client's index in the scope.
        client: usize,
    },
    /// A node crashes between two handlers.
    Crash(Addr),
    /// A node restarts.
    Restart(Addr),
    /// A node restarts with an empty disk.
    Amnesia(Addr),
    /// A node is paused between two handlers.
    Pause(Addr),
    /// A paused node resumes.
    Resume(Addr),
    /// A slow sync ends.
    FinishSync(Addr),
    /// A link changes, or time passes.
    Outside(Outside),
}

/// One step of a schedule.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Choice {
    /// What happens.
    pub act: Act,
    /// How its handler is executed.
    pub execution: Execution,
}

impl fmt::Display for Act {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Act::Deliver {
                from,
                to,
                msg,
                stays,
            } => {
                let keyword = if *stays { "copy" } else { "deliver" };
                write!(f, "{keyword} {}>{} {msg}", from.0, to.0)
            }
            Act::Lose { from, to, msg } => write!(f, "lose {}>{} {msg}", from.0, to.0),
            Act::Fire { node, timer } => write!(f, "fire {} {timer}", node.0),
            Act::Tick => f.write_str("tick"),
            Act::Ask { client, node, op } => write!(f, "ask {client}@{} {op}", node.0),
            Act::Cancel { client } => write!(f, "cancel {client}"),
            Act::Crash(node) => write!(f, "crash {}", node.0),
            Act::Restart(node) => write!(f, "restart {}", node.0),
            Act::Amnesia(node) => write!(f, "amnesia {}", node.0),
            Act::Pause(node) => write!(f, "pause {}", node.0),
            Act::Resume(node) => write!(f, "resume {}", node.0),
            Act::FinishSync(node) => write!(f, "finish {}", node.0),
            Act::Outside(event) => write!(f, "{event}"),
        }
    }
}

impl fmt::Display for Choice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.act)?;

        if !self.execution.draws.is_empty() {
            f.write_str(" | draw")?;
            for draw in &self.execution.draws {
                match draw {
                    Drawn::Number(n) => write!(f, " {n}")?,
                    Drawn::Time(time) => write!(f, " {}us", time.as_micros())?,
                }
            }
        }
        match self.execution.interruption {
            Interruption::Never => {}
            Interruption::CrashAfter(effects) => write!(f, " | cut {effects}")?,
            Interruption::PauseAfter(effects) => write!(f, " | stall {effects}")?,
        }
        match self.execution.sync {
            None => {}
            Some((nth, BadSync::Slow)) => write!(f, " | slow {nth}")?,
            Some((nth, BadSync::Failed)) => write!(f, " | badsync {nth}")?,
        }
        if !self.execution.kept.is_empty() {
            f.write_str(" | keep")?;
            for (file, kept) in &self.execution.kept {
                write!(f, " {file}={}", kept.whole)?;
                if kept.torn > 0 {
                    write!(f, "+{}", kept.torn)?;
                }
            }
        }
        Ok(())
    }
}

impl Choice {
    /// Returns true if this is the same choice as `full`, except that the text of its message,
    /// timer or operation may be cut short.
    pub(super) fn abbreviates(&self, full: &Choice) -> bool {
        let is_prefix = |a: &String, b: &String| b.starts_with(a.as_str());
        self.execution == full.execution
            && match (&self.act, &full.act) {
                (
                    Act::Deliver {
                        from,
                        to,
                        msg,
                        stays,
                    },
                    Act::Deliver {
                        from: full_from,
                        to: full_to,
                        msg: full_msg,
                        stays: full_stays,
                    },
                ) => {
                    (from, to, stays) == (full_from, full_to, full_stays)
                        && is_prefix(msg, full_msg)
                }
                (
                    Act::Lose { from, to, msg },
                    Act::Lose {
                        from: full_from,
                        to: full_to,
                        msg: full_msg,
                    },
                ) => (from, to) == (full_from, full_to) && is_prefix(msg, full_msg),
                (
                    Act::Fire { node, timer },
                    Act::Fire {
                        node: full_node,
                        timer: full_timer,
                    },
                ) => node == full_node && is_prefix(timer, full_timer),
                (
                    Act::Ask { client, node, op },
                    Act::Ask {
                        client: full_client,
                        node: full_node,
                        op: full_op,
                    },
                ) => (client, node) == (full_client, full_node) && is_prefix(op, full_op),
                (a, b) => a == b,
            }
    }
}

/// The error for text that doesn't parse as a [`Choice`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NotAChoice(pub String);

impl fmt::Display for NotAChoice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{:?} isn't a valid step; steps look like `deliver 1>2 Vote | cut 2`, `fire 1 \
             Election`, `ask 0@1 Lock`, `tick`, `crash 1 | keep log=1`, `restart 1`",
            self.0
        )
    }
}

impl std::error::Error for NotAChoice {}

impl FromStr for Choice {
    type Err = NotAChoice;
    fn from_str(text: &str) -> Result<Self, NotAChoice> {
        parse(text).ok_or_else(|| NotAChoice(text.to_owned()))
    }
}

fn parse_addr(text: &str) -> Option<Addr> {
    text.parse().ok().map(Addr)
}

fn parse(text: &str) -> Option<Choice> {
    let (act, modifiers) = split_modifiers(text);
    let (keyword, rest) = act.split_once(' ').unwrap_or((act, ""));
    let (target, payload) = rest.split_once(' ').unwrap_or((rest, ""));
    let payload = payload.to_owned();
    let link = || {
        let (from, to) = target.split_once('>')?;
        Some((parse_addr(from)?, parse_addr(to)?))
    };

    let act = match keyword {
        "deliver" | "copy" => {
            let (from, to) = link()?;
            Act::Deliver {
                from,
                to,
                msg: payload,
                stays: keyword == "copy",
            }
        }
        "lose" => {
            let (from, to) = link()?;
            Act::Lose {
                from,
                to,
                msg: payload,
            }
        }
        "fire" => Act::Fire {
            node: parse_addr(target)?,
            timer: payload,
        },
        "tick" => Act::Tick,
        "ask" => {
            let (client, node) = target.split_once('@')?;
            Act::Ask {
                client: client.parse().ok()?,
                node: parse_addr(node)?,
                op: payload,
            }
        }
        "cancel" => Act::Cancel {
            client: target.parse().ok()?,
        },
        "crash" => Act::Crash(parse_addr(target)?),
        "restart" => Act::Restart(parse_addr(target)?),
        "amnesia" => Act::Amnesia(parse_addr(target)?),
        "pause" => Act::Pause(parse_addr(target)?),
        "resume" => Act::Resume(parse_addr(target)?),
        "finish" => Act::FinishSync(parse_addr(target)?),
        _ => Act::Outside(Outside::parse(keyword, target)?),
    };

    let execution = modifiers
        .into_iter()
        .try_fold(Execution::default(), apply_modifier)?;
    Some(Choice { act, execution })
}

/// Splits a step into its act and its modifiers, last modifier first. A message's own text may
/// contain a `|`, so only a known keyword starts a modifier.
fn split_modifiers(text: &str) -> (&str, Vec<&str>) {
    let mut act = text.trim();
    let mut modifiers = Vec::new();
    while let Some((before, modifier)) = act.rsplit_once(" | ") {
        let keyword = modifier.split(' ').next().unwrap_or("");
        if !["draw", "cut", "stall", "slow", "badsync", "keep"].contains(&keyword) {
            break;
        }
        modifiers.push(modifier);
        act = before;
    }
    (act, modifiers)
}

fn apply_modifier(mut execution: Execution, modifier: &str) -> Option<Execution> {
    let (keyword, rest) = modifier.split_once(' ')?;
    match keyword {
        "draw" => {
            for text in rest.split(' ') {
                execution.draws.push(match text.strip_suffix("us") {
                    Some(us) => Drawn::Time(Duration::from_micros(us.parse().ok()?)),
                    None => Drawn::Number(text.parse().ok()?),
                });
            }
        }
        "cut" => execution.interruption = Interruption::CrashAfter(rest.parse().ok()?),
        "stall" => execution.interruption = Interruption::PauseAfter(rest.parse().ok()?),
        "slow" => execution.sync = Some((rest.parse().ok()?, BadSync::Slow)),
        "badsync" => execution.sync = Some((rest.parse().ok()?, BadSync::Failed)),
        // `keep` is the only other keyword that `split_modifiers` accepts.
        _ => {
            for text in rest.split(' ') {
                let (file, kept) = text.rsplit_once('=')?;
                let (whole, torn) = kept.split_once('+').unwrap_or((kept, "0"));
                let kept = Kept {
                    whole: whole.parse().ok()?,
                    torn: torn.parse().ok()?,
                };
                execution.kept.push((Arc::from(file), kept));
            }
        }
    }
    Some(execution)
}

impl Serialize for Choice {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Choice {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?
            .parse()
            .map_err(serde::de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn choices_round_trip_through_text_and_json() {
        for text in [
            "deliver 1>2 Vote { term: 1 }",
            "copy 1>2 Vote { term: 1 } | cut 2 | keep log=1+3 vote=1",
            "deliver 0>1 Text(\"a | b\") | draw 2 150000us 0 | stall 0",
            "lose 1>2 Vote",
            "fire 3 Election | slow 0",
            "fire 3 Election | badsync 1 | keep log=2",
            "tick",
            "ask 0@2 Lock(\"a\")",
            "cancel 4",
            "crash 1 | keep log=0+7",
            "restart 1 | draw 1",
            "amnesia 1",
            "pause 1",
            "resume 1 | slow 1",
            "finish 1",
            "wait 1500us",
            "rejoin 1",
        ] {
            let choice: Choice = text.parse().unwrap();
            assert_eq!(choice.to_string(), text);
            let json = serde_json::to_string(&choice).unwrap();
            assert_eq!(serde_json::from_str::<Choice>(&json).unwrap(), choice);
        }
        for text in ["", "deliver 1 Vote", "jump 3", "crash x", "tick | cut x"] {
            let error = text.parse::<Choice>().unwrap_err();
            assert!(error.to_string().contains("isn't a valid step"), "{error}");
        }
    }
}
