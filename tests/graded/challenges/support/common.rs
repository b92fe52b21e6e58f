//! Shared code for all challenges: the timing of a run, mixes of faults, and building blocks for
//! stories. None of it depends on the learner's design.
//!
//! The judge never keeps a disk slow for a whole run, and never corrupts a file. On a disk that
//! stays slow, our solutions answer later and may miss a deadline. If they find a corrupt file,
//! they stop, because a node that kept going would have forgotten what it promised.

#![allow(dead_code)] // each challenge uses a part of this file

use node::{Addr, Node};
use sim::judge::{Progress, Question, Search, Story};
use sim::{After, Faults, Scenario, Show, Strike, ms};
use std::time::Duration;

const FAULTS_END: Duration = ms(2_000);

/// A scenario without nodes and clients. Faults happen for 2 s. Clients begin operations for 0.5 s
/// more, and the run ends 2.5 s later.
pub fn empty_scenario<N: Node>(title: &str) -> Scenario<N> {
    Scenario::new("challenges")
        .titled(title)
        .shown(Show::neutral())
        .lasting(FAULTS_END, ms(3_000))
        .asking_after_faults(ms(500))
        .over_the_wire()
}

/// Returns a search whose probes ask `question`. After a pause, requests and messages can overtake
/// the timers that are due.
pub fn probing<N: Node>(question: Question<N>) -> Search<N> {
    Search::probing(question).with_late_timers()
}

/// One scenario for each mix of faults.
pub fn under<N: Node>(
    scenario: &Scenario<N>,
    mixes: impl IntoIterator<Item = Faults<N>>,
) -> Vec<Scenario<N>> {
    mixes.into_iter().map(|faults| scenario.clone().with_faults(faults)).collect()
}

/// Faults of the network, and pauses.
pub fn lossy<N: Node>() -> Vec<Faults<N>> {
    vec![
        Faults::network(),
        Faults { drop: 0.1, duplicate: 0.1, late: 0.1, late_by: ms(1)..ms(600), ..Faults::none() },
        Faults { pause: 0.03, drift: 0.5, ..Faults::network() },
        Faults::none().after(After::Answer, Strike::Isolate, 0.05),
    ]
}

/// Crashes and power cuts.
pub fn crashing<N: Node>() -> Vec<Faults<N>> {
    let short = || Faults { down_for: ms(1)..ms(300), ..Faults::none() };
    vec![
        Faults { bad_sync: 0.0, full_disk: 0.0, crash: 0.03, ..Faults::all() },
        Faults { postponed_syncs: 1.0, ..short() }.after(After::Answer, Strike::PowerCut, 0.05),
        Faults { crash_in_handler: 0.02, power_cut: 0.05, slow_sync: 0.05, ..short() },
        Faults::network().after(After::Sync, Strike::Restart, 0.05).after(
            After::Answer,
            Strike::Restart,
            0.05,
        ),
    ]
}

/// Short delays, so that the messages of one phase overtake each other.
fn jitter<N: Node>() -> Faults<N> {
    Faults { late: 0.25, late_by: ms(1)..ms(25), duplicate: 0.05, drift: 1.0, ..Faults::none() }
}

/// Returns the background faults for a search without crashes.
pub fn beside_scenes<N: Node>() -> Vec<Faults<N>> {
    let stalls = Faults { pause_in_handler: 0.02, pause_for: ms(1)..ms(700), ..jitter() };
    vec![Faults { drift: 1.0, ..Faults::none() }, jitter(), Faults::none(), jitter(), stalls]
}

/// Returns the background faults for a search with crashes.
pub fn beside_crashes<N: Node>() -> Vec<Faults<N>> {
    let late_syncs = |faults| Faults { postponed_syncs: 1.0, down_for: ms(1)..ms(3), ..faults };
    vec![
        late_syncs(Faults { drift: 1.0, ..Faults::none() }),
        late_syncs(jitter()),
        late_syncs(Faults { crash_in_handler: 0.05, ..Faults::none() }),
        Faults { crash_in_handler: 0.05, down_for: ms(1)..ms(3), ..jitter() },
        Faults { slow_sync: 0.3, slow_for: ms(1)..ms(60), wall_step: 0.05, ..Faults::none() },
    ]
}

/// Returns network faults for large runs. A long partition builds up a large backlog, and a lot can
/// happen before a retry arrives.
pub fn long_partitions<N: Node>() -> Vec<Faults<N>> {
    let long = |faults| Faults { partition_for: ms(600)..ms(2_000), ..faults };
    let late = Faults { drop: 0.02, duplicate: 0.05, late_by: ms(1)..ms(600), ..Faults::none() };
    vec![
        long(Faults { partition: 0.1, ..Faults::none() }),
        long(Faults::network()),
        Faults { late: 0.02, ..late },
    ]
}

/// Returns crashes for large runs: a node stays down for a long time, or restarts with large files.
pub fn long_outages<N: Node>() -> Vec<Faults<N>> {
    let short = Faults { down_for: ms(1)..ms(30), postponed_syncs: 0.5, ..Faults::network() };
    vec![
        Faults { crash: 0.02, down_for: ms(600)..ms(2_000), ..Faults::none() },
        Faults { crash: 0.05, crash_in_handler: 0.002, power_cut: 0.03, ..short },
    ]
}

/// A slow design needs time for a large backlog, so a large run only checks that work doesn't stop.
pub const PATIENT: Progress = Progress { invariant: "Progress", within: ms(10_000) };

/// Each of these workloads under each mix of faults, with the time that [`PATIENT`] needs.
pub fn large<N: Node>(workloads: &[Scenario<N>], mixes: Vec<Faults<N>>) -> Vec<Scenario<N>> {
    let each = |it: &Scenario<N>| {
        let quiet = it.asks_after_faults + PATIENT.within;
        under(&it.clone().lasting(it.horizon, quiet), mixes.clone())
    };
    workloads.iter().flat_map(each).collect()
}

/// The faults that a story may inject, which depend on the step of the challenge.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Failing {
    /// Faults of the network, and pauses.
    Network,
    /// Also crashes.
    Machines,
}

/// Picks one of these clients at random, preferring idle ones. If we always took the first idle
/// client, it would send nearly every request, and shrinking couldn't remove it.
pub fn idle_client<N: Node>(story: &mut Story<N>, clients: impl Iterator<Item = u32>) -> u32 {
    let draw = story.draw();
    let rank = |client: &u32| (story.is_idle(*client), draw.again((*client).into()).bits());
    clients.max_by_key(rank).expect("a story has clients")
}

/// Crashes the nodes, and restarts them a millisecond later.
pub fn restart<N: Node>(story: &mut Story<N>, nodes: &[Addr]) {
    story.crash(nodes);
    story.wait_until(story.now() + ms(1));
    story.start(nodes);
}

/// Lets a few handlers run, so that the next fault finds the nodes in the middle of their work.
pub fn wait_a_moment<N: Node>(story: &mut Story<N>) {
    let most = story.one_of(&[3, 8, 24]);
    let handlers = story.draw().below(most);
    story.wait_for_handlers(ms(20), handlers);
}

/// Injects one random fault at this node. It lasts until the story recovers.
pub fn disturb<N: Node>(story: &mut Story<N>, node: Addr, failing: Failing) {
    let all = story.nodes();
    let others = Vec::from_iter(all.iter().copied().filter(|it| *it != node));
    let one = [story.one_of(&others)];
    let peers = story.one_of(&[&one[..], &others]);
    match story.draw().below(if failing == Failing::Machines { 11 } else { 7 }) {
        0 => story.cut(&[node], peers),
        1 => story.cut(peers, &[node]),
        2 => story.separate(&[node], peers),
        3 => story.hold(&[node], peers),
        4 => story.hold(peers, &[node]),
        5 => story.pause(node),
        6 => repeat_old_messages(story, node),
        7 => story.crash(&[node]),
        8 => restart(story, &all),
        _ => restart(story, &[node]),
    }
}

/// Redelivers some messages that the node received earlier.
pub fn repeat_old_messages<N: Node>(story: &mut Story<N>, node: Addr) {
    let (since, count) = (story.within(ms(0)..story.now()), story.one_of(&[2, 6, 20]));
    let since = story.one_of(&[ms(0), since, since, since]);
    story.repeat(node, since, count);
}

/// Injects up to three faults into the work that has just started at `nodes`.
pub fn interrupt<N: Node>(story: &mut Story<N>, nodes: &[Addr], failing: Failing) {
    for _ in 0..story.draw().below(4) {
        wait_a_moment(story);
        let node = story.one_of(nodes);
        disturb(story, node, failing);
    }
}

/// Waits for a random time, which is occasionally long enough to outlast any usual timeout, and
/// then ends the faults. Held messages may stay held, so that they arrive during later work.
pub fn sit_out<N: Node>(story: &mut Story<N>) {
    let longest = story.one_of(&[10, 10, 60, 60, 150, 400, 400, 1_500]);
    let end = story.now() + story.within(ms(longest / 2)..ms(longest));
    story.wait_until(end.min(FAULTS_END));
    story.heal();
    story.start(&story.nodes());
    if story.draw().chance(0.5) {
        story.release();
    } else {
        story.stop_holding();
    }
}

/// Runs an episode up to `most` times, but doesn't start one after `last_start`. Runs with few
/// episodes matter too, because they have no later work that could cover up a loss.
pub fn episodes<N: Node>(
    story: &mut Story<N>,
    most: u64,
    last_start: Duration,
    episode: &dyn Fn(&mut Story<N>),
) {
    story.keep_messages();
    story.allow_late_timers();
    for _ in 0..=story.draw().below(most) {
        story.begin_episode();
        if story.now() <= last_start {
            episode(story);
        }
    }
    story.begin_episode();
}
