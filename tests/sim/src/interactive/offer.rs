//! Lists what can happen next in an interactive run.
//!
//! The page draws each [`Offer`] as a card, and each of its [`Deed`]s as a button that appends
//! steps to the path.

use super::{Scene, words};
use crate::erased::Erased;
use crate::explore::{Act, Choice, Execution, Outside};
use crate::machine::Machine;
use crate::script::{Script, Snapshot};
use crate::trace::Class;
use node::{Addr, Node};
use serde::Serialize;
use std::collections::BTreeMap;
use std::time::Duration;

/// What an offer is about.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Topic {
    /// A message in flight.
    Message,
    /// A pending timer.
    Timer,
    /// A request that a client can send.
    Ask,
    /// A client that's waiting for a response.
    Call,
    /// A node and its links.
    Node,
    /// The passing of time.
    Time,
}

/// A card on the page, for something that the reader can act on.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Offer {
    /// What it is about.
    pub topic: Topic,
    /// The address of the affected node, or 0 for time.
    pub node: u32,
    /// A message's sender.
    pub from: Option<u32>,
    /// The card's label.
    pub text: String,
    /// A message's class.
    pub class: Option<Class>,
    /// The number of equal messages on one link. They share one card.
    pub count: usize,
    /// The number of microseconds until a timer is due, which is negative if it's overdue. `None`
    /// in an untimed scene.
    pub due: Option<i64>,
    /// Why this card has fewer actions than others of its kind.
    pub remark: Option<String>,
    /// The card's buttons.
    pub deeds: Vec<Deed>,
}

/// A button on a card.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Deed {
    /// The button's label.
    pub word: String,
    /// The steps that it appends to the path, in the syntax of [`Choice`].
    pub steps: Vec<String>,
    /// Whether the page can add a fault such as ` | cut 1` to the last step. That's the case for a
    /// delivery, a timer, a request and an ordinary restart.
    pub handler: bool,
}

fn button(word: &str, acts: impl IntoIterator<Item = Act>) -> Deed {
    let acts: Vec<Act> = acts.into_iter().collect();
    let handler = acts.last().is_some_and(|act| {
        matches!(
            act,
            Act::Deliver { .. } | Act::Fire { .. } | Act::Ask { .. } | Act::Restart(_)
        )
    });
    Deed {
        word: word.to_owned(),
        steps: acts.iter().map(Act::to_string).collect(),
        handler,
    }
}

fn empty_card(topic: Topic, node: Addr, text: String) -> Offer {
    Offer {
        topic,
        node: node.0,
        from: None,
        text,
        class: None,
        count: 1,
        due: None,
        remark: None,
        deeds: Vec::new(),
    }
}

/// Returns all cards: messages in the order they were sent, then timers (by due time in a timed
/// scene), and then the rest.
pub(super) fn offers<N: Node>(
    scene: &Scene<N>,
    script: &Script<N>,
    snapshot: &Snapshot<N, Erased<N>>,
) -> Vec<Offer> {
    let mut cards = message_cards(scene, script, snapshot);
    cards.extend(timer_cards(scene, script, snapshot));
    cards.extend(request_cards(scene, snapshot));
    cards.extend(open_call_cards(scene, snapshot));
    cards.extend(
        snapshot
            .machines
            .iter()
            .map(|machine| node_card(scene, snapshot, machine)),
    );

    if let Some(wait) = scene.wait {
        let mut time = empty_card(Topic::Time, Addr(0), "time".to_owned());
        for len in [wait, wait * 10] {
            let act = Act::Outside(Outside::Wait(len));
            let word = format!("Let {} pass", words::format_millis(len));
            time.deeds.push(button(&word, [act]));
        }
        cards.push(time);
    }
    cards
}

fn machine<N: Node, C>(snapshot: &Snapshot<N, C>, node: Addr) -> Option<&Machine<N>> {
    snapshot
        .machines
        .iter()
        .find(|machine| machine.addr() == node)
}

fn is_ready<N: Node, C>(snapshot: &Snapshot<N, C>, node: Addr) -> bool {
    machine(snapshot, node).is_some_and(|machine| machine.is_up() && !machine.is_paused())
}

fn message_cards<N: Node>(
    scene: &Scene<N>,
    script: &Script<N>,
    snapshot: &Snapshot<N, Erased<N>>,
) -> Vec<Offer> {
    let mut cards: Vec<Offer> = Vec::new();
    let mut card_indices: BTreeMap<(Addr, Addr, String), usize> = BTreeMap::new();
    for (from, to, msg) in script.waiting() {
        let debug_text = format!("{msg:?}");
        let key = (from, to, debug_text.clone());
        if let Some(index) = card_indices.get(&key) {
            cards[*index].count += 1;
            continue;
        }

        let label = (scene.scenario.show.msg)(msg);
        let mut card = empty_card(Topic::Message, to, label.text);
        card.from = Some(from.0);
        card.class = Some(label.class);

        let deliver = |stays| Act::Deliver {
            from,
            to,
            msg: debug_text.clone(),
            stays,
        };
        if is_ready(snapshot, to) {
            card.deeds.push(button("Deliver", [deliver(false)]));
            card.deeds
                .push(button("Deliver, keep a copy", [deliver(true)]));
        } else {
            let is_up = machine(snapshot, to).is_some_and(Machine::is_up);
            let state = if is_up { "paused" } else { "down" };
            card.remark = Some(format!("its receiver is {state}"));
        }
        let msg = debug_text;
        card.deeds
            .push(button("Drop", [Act::Lose { from, to, msg }]));

        card_indices.insert(key, cards.len());
        cards.push(card);
    }
    cards
}

fn timer_cards<N: Node>(
    scene: &Scene<N>,
    script: &Script<N>,
    snapshot: &Snapshot<N, Erased<N>>,
) -> Vec<Offer> {
    let mut cards: Vec<Offer> = snapshot
        .timers
        .iter()
        .filter(|(node, _, _)| is_ready(snapshot, *node))
        .map(|(node, timer, local)| {
            let text = (scene.scenario.show.timer)(timer);
            let mut card = empty_card(Topic::Timer, *node, text);
            let fire = Act::Fire {
                node: *node,
                timer: format!("{timer:?}"),
            };

            let at = script.true_time(*node, *local).as_micros();
            let due = i64::try_from(at).unwrap_or(i64::MAX) - snapshot.now.as_micros() as i64;
            card.due = scene.wait.map(|_| due);
            card.deeds.push(match card.due {
                Some(due) if due > 0 => {
                    let wait = Outside::Wait(Duration::from_micros(due.unsigned_abs()));
                    button("Wait, then fire", [Act::Outside(wait), fire])
                }
                _ => button("Fire", [fire]),
            });
            card
        })
        .collect();
    cards.sort_by_key(|card| card.due);
    cards
}

fn request_cards<N: Node>(scene: &Scene<N>, snapshot: &Snapshot<N, Erased<N>>) -> Vec<Offer> {
    scene
        .asks
        .iter()
        .filter(|(node, _)| is_ready(snapshot, *node))
        .map(|(node, op)| {
            let mut card = empty_card(Topic::Ask, *node, (scene.scenario.show.op)(op));
            let ask = Act::Ask {
                client: scene.index_of(*node).unwrap_or_default(),
                node: *node,
                op: format!("{op:?}"),
            };
            card.deeds.push(button("Ask", [ask]));
            card
        })
        .collect()
}

/// Returns a card for each running node whose latest call is still open. Each node has one client,
/// with the same index.
fn open_call_cards<N: Node>(scene: &Scene<N>, snapshot: &Snapshot<N, Erased<N>>) -> Vec<Offer> {
    let mut cards = Vec::new();
    for (client, place) in scene.places().iter().enumerate() {
        let last = snapshot
            .calls
            .iter()
            .rev()
            .find(|call| call.node == place.addr);
        let Some(call) =
            last.filter(|call| !call.done && !call.gone && is_ready(snapshot, call.node))
        else {
            continue;
        };
        let mut card = empty_card(Topic::Call, place.addr, (scene.scenario.show.op)(&call.op));
        card.deeds
            .push(button("The client goes away", [Act::Cancel { client }]));
        cards.push(card);
    }
    cards
}

fn node_card<N: Node>(
    scene: &Scene<N>,
    snapshot: &Snapshot<N, Erased<N>>,
    machine: &Machine<N>,
) -> Offer {
    let addr = machine.addr();
    let mut card = empty_card(Topic::Node, addr, scene.name_of(addr));
    let mut add_button = |word: &str, act: Act| card.deeds.push(button(word, [act]));
    if machine.is_up() {
        add_button("Crash", Act::Crash(addr));
        if machine.is_paused() {
            add_button("Resume", Act::Resume(addr));
        } else {
            add_button("Pause", Act::Pause(addr));
        }
        if machine.is_syncing() {
            add_button("Let the sync end", Act::FinishSync(addr));
        }
    } else {
        add_button("Restart", Act::Restart(addr));
        add_button("Restart with an empty disk", Act::Amnesia(addr));
    }

    let touches = |(from, to): &&(Addr, Addr)| *from == addr || *to == addr;
    let cut = snapshot.cut.iter().filter(touches).count();
    let links = 2 * (snapshot.machines.len() - 1);
    if cut < links {
        add_button("Cut off", Act::Outside(Outside::Isolate(addr)));
    }
    if cut > 0 {
        add_button("Connect again", Act::Outside(Outside::Rejoin(addr)));
    }

    let unsynced: Vec<_> = machine.disk.pending().collect();
    if machine.is_up() && !unsynced.is_empty() {
        let keep_all = |(name, ops): &(&node::driver::FileName, &[node::driver::DiskOp])| {
            let whole = ops.len();
            ((*name).clone(), crate::disk::Kept { whole, torn: 0 })
        };
        let choice = Choice {
            act: Act::Crash(addr),
            execution: Execution {
                kept: unsynced.iter().map(keep_all).collect(),
                ..Execution::default()
            },
        };
        card.deeds.push(Deed {
            word: "Crash, unsynced writes kept".to_owned(),
            steps: vec![choice.to_string()],
            handler: false,
        });
    }
    card
}
