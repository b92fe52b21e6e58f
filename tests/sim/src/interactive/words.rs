//! A step as a sentence, in the words that traces use.

use super::Scene;
use crate::explore::{Act, BadSync, Choice, Outside};
use crate::machine::Interruption;
use crate::script::Script;
use node::{Addr, Node};
use std::time::Duration;

/// The sentence of a step that is about to be taken.
pub(super) fn sentence<N: Node>(scene: &Scene<N>, script: &Script<N>, choice: &Choice) -> String {
    let name = |node: &Addr| scene.name_of(*node);
    let show = &scene.scenario.show;
    let message_label = |from: &Addr, to: &Addr, msg: &str| {
        let all = script.waiting();
        let found = all
            .iter()
            .find(|(f, t, m)| (f, t) == (from, to) && format!("{m:?}") == *msg);
        found.map_or_else(|| msg.to_owned(), |(_, _, m)| (show.msg)(m).text)
    };
    let text = match &choice.act {
        Act::Deliver {
            from,
            to,
            msg,
            stays,
        } => {
            let suffix = if *stays {
                ", and a copy stays under way"
            } else {
                ""
            };
            let (to_name, from_name) = (name(to), name(from));
            format!(
                "{to_name} receives “{}” from {from_name}{suffix}",
                message_label(from, to, msg)
            )
        }
        Act::Lose { from, to, msg } => {
            let (to_name, from_name) = (name(to), name(from));
            let label = message_label(from, to, msg);
            format!("the network loses “{label}” from {from_name} to {to_name}")
        }
        Act::Fire { node, timer } => {
            let pending = script.timers(*node).into_iter();
            let found = pending.into_iter().find(|t| format!("{t:?}") == *timer);
            let text = found.map_or_else(|| timer.clone(), show.timer);
            format!("the timer “{text}” of {} fires", name(node))
        }
        Act::Ask { node, op, .. } => {
            let mut asks = scene.asks.iter().filter(|(n, _)| n == node);
            let found = asks.find(|(_, o)| format!("{o:?}").starts_with(op.as_str()));
            let text = found.map_or_else(|| op.clone(), |(_, o)| (show.op)(o));
            format!("a client asks {} to {text}", name(node))
        }
        other => simple_sentence(scene, other),
    };
    text + &describe_execution(choice)
}

/// The sentence of a step that can be described without the world's state.
fn simple_sentence<N: Node>(scene: &Scene<N>, act: &Act) -> String {
    let name = |node: &Addr| scene.name_of(*node);
    match act {
        Act::Tick => format!("{} pass", time(scene.wait.unwrap_or_default())),
        Act::Cancel { client } => {
            let place = scene.places().get(*client);
            let owner =
                place.map_or_else(|| format!("client {client}"), |place| place.name.clone());
            format!("the client of {owner} goes away")
        }
        Act::Crash(node) => format!("{} crashes", name(node)),
        Act::Restart(node) => format!("{} starts again", name(node)),
        Act::Amnesia(node) => format!("{} starts again with an empty disk", name(node)),
        Act::Pause(node) => format!("{} is paused", name(node)),
        Act::Resume(node) => format!("{} goes on", name(node)),
        Act::FinishSync(node) => format!("the slow sync of {} ends", name(node)),
        Act::Outside(Outside::Wait(len)) => format!("{} pass", time(*len)),
        Act::Outside(Outside::Part(from, to)) => {
            format!("the link from {} to {} is cut", name(from), name(to))
        }
        Act::Outside(Outside::Heal(from, to)) => {
            let (from, to) = (name(from), name(to));
            format!("the link from {from} to {to} carries messages again")
        }
        Act::Outside(Outside::Isolate(node)) => format!("{} is cut off", name(node)),
        Act::Outside(Outside::Rejoin(node)) => format!("{} is connected again", name(node)),
        Act::Deliver { .. } | Act::Lose { .. } | Act::Fire { .. } | Act::Ask { .. } => {
            act.to_string()
        }
    }
}

fn count_effects(count: usize) -> String {
    match count {
        1 => "1 effect".to_string(),
        _ => format!("{count} effects"),
    }
}

fn describe_execution(choice: &Choice) -> String {
    let mut text = match choice.execution.interruption {
        Interruption::Never => String::new(),
        Interruption::CrashAfter(count) => {
            format!("; it crashes after {} of its handler", count_effects(count))
        }
        Interruption::PauseAfter(count) => {
            format!(
                "; it is paused after {} of its handler",
                count_effects(count)
            )
        }
    };
    match choice.execution.sync {
        Some((_, BadSync::Slow)) => text += "; its sync is slow",
        Some((_, BadSync::Failed)) => text += "; its sync fails",
        None => {}
    }
    if !choice.execution.draws.is_empty() {
        text += "; its draws are chosen";
    }
    if !choice.execution.kept.is_empty() {
        text += "; its disk keeps what was not synced";
    }
    text
}

pub(super) fn time(time: Duration) -> String {
    match time.as_micros() {
        us if us % 1000 == 0 => format!("{} ms", us / 1000),
        us => format!("{}.{:03} ms", us / 1000, us % 1000),
    }
}
