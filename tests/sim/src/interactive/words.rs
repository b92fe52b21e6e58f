//! Describes the steps of an interactive run in English, using the same labels as traces.
//!
//! For example, `crash 1` becomes "server crashes".

use super::Scene;
use crate::explore::{Act, BadSync, Choice, Outside};
use crate::machine::Interruption;
use crate::script::Script;
use crate::world::UnusedFaults;
use node::{Addr, Node};
use std::time::Duration;

/// Describes a step. Call this before taking the step, while its message or timer can still be
/// looked up in `script`.
pub(super) fn describe_step<N: Node>(
    scene: &Scene<N>,
    script: &Script<N>,
    choice: &Choice,
) -> String {
    let name = |node: &Addr| scene.name_of(*node);
    let show = &scene.scenario.show;
    let message_label = |from: &Addr, to: &Addr, msg: &str| {
        script
            .waiting()
            .iter()
            .find(|(sender, receiver, held)| {
                (sender, receiver) == (from, to) && format!("{held:?}") == *msg
            })
            .map_or_else(|| msg.to_owned(), |(_, _, held)| (show.msg)(held).text)
    };

    match &choice.act {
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
            format!(
                "{} receives “{}” from {}{suffix}",
                name(to),
                message_label(from, to, msg),
                name(from)
            )
        }
        Act::Lose { from, to, msg } => {
            let label = message_label(from, to, msg);
            format!(
                "the network loses “{label}” from {} to {}",
                name(from),
                name(to)
            )
        }
        Act::Fire { node, timer } => {
            let text = script
                .timers(*node)
                .into_iter()
                .find(|pending| format!("{pending:?}") == *timer)
                .map_or_else(|| timer.clone(), show.timer);
            format!("the timer “{text}” of {} fires", name(node))
        }
        Act::Ask { node, op, .. } => {
            let text = scene
                .asks
                .iter()
                .filter(|(addr, _)| addr == node)
                .find(|(_, offered)| format!("{offered:?}").starts_with(op.as_str()))
                .map_or_else(|| op.clone(), |(_, offered)| (show.op)(offered));
            format!("a client asks {} to {text}", name(node))
        }
        other => describe_simple_act(scene, other),
    }
}

/// Describes a step that doesn't need a label from the script's state.
fn describe_simple_act<N: Node>(scene: &Scene<N>, act: &Act) -> String {
    let name = |node: &Addr| scene.name_of(*node);
    match act {
        Act::Tick => format!("{} pass", format_millis(scene.wait.unwrap_or_default())),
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
        Act::Outside(Outside::Wait(len)) => format!("{} pass", format_millis(*len)),
        Act::Outside(Outside::Part(from, to)) => {
            format!("the link from {} to {} is cut", name(from), name(to))
        }
        Act::Outside(Outside::Heal(from, to)) => {
            format!(
                "the link from {} to {} carries messages again",
                name(from),
                name(to)
            )
        }
        Act::Outside(Outside::Isolate(node)) => format!("{} is cut off", name(node)),
        Act::Outside(Outside::Rejoin(node)) => format!("{} is connected again", name(node)),
        Act::Deliver { .. } | Act::Lose { .. } | Act::Fire { .. } | Act::Ask { .. } => {
            act.to_string()
        }
    }
}

fn format_effect_count(count: usize) -> String {
    match count {
        1 => "1 effect".to_string(),
        _ => format!("{count} effects"),
    }
}

/// Describes the draws and faults inside a step that has been taken, as clauses to append to its
/// sentence.
pub(super) fn describe_execution(choice: &Choice, unused: &UnusedFaults) -> String {
    let mut text = match choice.execution.interruption {
        Interruption::Never => String::new(),
        Interruption::CrashAfter(_) if unused.interruption => {
            "; the crash misses, because there's no effect left to interrupt".into()
        }
        Interruption::PauseAfter(_) if unused.interruption => {
            "; the pause misses, because there's no effect left to interrupt".into()
        }
        Interruption::CrashAfter(count) => {
            format!(
                "; it crashes after {} of its handler",
                format_effect_count(count)
            )
        }
        Interruption::PauseAfter(count) => {
            format!(
                "; it is paused after {} of its handler",
                format_effect_count(count)
            )
        }
    };
    match choice.execution.sync {
        Some(_) if unused.sync => text += "; the disk fault misses, because there's no such sync",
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

pub(super) fn format_millis(time: Duration) -> String {
    match time.as_micros() {
        us if us % 1000 == 0 => format!("{} ms", us / 1000),
        us => format!("{}.{:03} ms", us / 1000, us % 1000),
    }
}
