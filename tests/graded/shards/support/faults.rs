//! The judge's three ways of looking for a failure: random faults, a search, and stories. None of
//! them depends on the learner's design.

#![allow(dead_code)] // each stage uses a part of this file

// These need explicit paths, because other programs include this file by its path.
#[path = "faults/crowd.rs"]
pub mod crowd;
#[path = "faults/outage.rs"]
pub mod outage;
#[path = "faults/single_reads.rs"]
pub mod single_reads;

use super::load::{CLIENTS, Load, OPERATORS_PLACE, is_success, last_account, own_id, read_shard};
use super::promises::promises;
use super::support::{FAULTS_END, Server, group_of, servers};
use node::Addr;
use shards::given::{GROUPS, Group, SHARDS, shard_of};
use sim::judge::{Plot, Search, Story};
use sim::{After, Faults, Scenario, Strike, Test, ms};

/// Random runs, under each mix of faults in turn.
pub fn judge_random_runs<N: Server>(t: &mut Test, load: Load, runs: u64) {
    // A Raft group has many more handlers and syncs for the same work.
    let per_handler = 0.02 / f64::from(N::PER_GROUP * N::PER_GROUP);
    let none = || Faults { down_for: ms(1)..ms(300), late_by: ms(1)..ms(600), ..Faults::none() };
    let mixes = [
        Faults { pause: 0.03, drift: 0.5, ..Faults::network() },
        Faults { drop: 0.1, duplicate: 0.1, late: 0.1, ..none() },
        Faults { duplicate: 0.3, late: 0.2, ..none() },
        Faults { drop: 0.25, ..none() },
        Faults { bad_sync: 0.0, full_disk: 0.0, crash: 0.03, ..Faults::all() },
        Faults { crash_in_handler: per_handler, power_cut: 0.05, slow_sync: 0.05, ..none() },
        Faults::none().after(After::Answer, Strike::Isolate, 0.05),
        Faults::network().after(After::Answer, Strike::Restart, 0.1),
    ];
    let scenario = load.with_last_reads::<N>();
    t.judge(&mixes.map(|faults| scenario.clone().with_faults(faults)), promises(), runs);
}

/// Random runs in which a message is often lost, or overtaken by its own repetitions.
pub fn judge_overtaking<N: Server>(t: &mut Test, load: Load, runs: u64) {
    let mix = |drop, late, longest| {
        let late_by = ms(20)..ms(longest);
        let faults = Faults { drop, duplicate: 0.1, late, late_by, ..Faults::none() };
        load.with_last_reads::<N>().with_faults(faults)
    };
    t.judge(&[mix(0.1, 0.4, 120), mix(0.2, 0.3, 250)], promises(), runs);
}

/// Searches for a failure, with probes that read a shard that a client has just used.
pub fn search<N: Server>(t: &mut Test, load: Load, handlers: u64) {
    let search = Search::probing(|turn, _| {
        let shard = shard_of(last_account(turn, 1)?);
        (turn.client < CLIENTS).then(|| read_shard(own_id(turn), shard))
    });
    let search = search.without_encoding().to_the_end(0.3).with_crashes();
    t.search(&with_jitter(load.scenario::<N>()), promises(), search, handlers);
}

pub fn tell<N: Server>(t: &mut Test, load: Load, plots: &[Plot<N>], handlers: u64) {
    t.stories(&with_jitter(load.scenario::<N>()), promises(), plots, handlers);
}

/// Returns the scenario without and with short delays, which reorder messages.
fn with_jitter<N: Server>(scenario: Scenario<N>) -> [Scenario<N>; 2] {
    let jitter = Faults { late: 0.25, late_by: ms(1)..ms(25), duplicate: 0.05, ..Faults::none() };
    [scenario.clone(), scenario.with_faults(jitter)]
}

/// Moves and transactions come back to back, while retries and old messages are still in flight.
pub fn hurried<N: Server>(story: &mut Story<N>) {
    story.keep_messages();
    // Runs with few episodes matter too, because they have no later work that could cover up a
    // loss.
    for _ in 0..=story.draw().below(12) {
        story.begin_episode();
        if story.now() > FAULTS_END - ms(200) {
            continue;
        }
        let server = story.one_of(&story.nodes());
        if story.draw().chance(0.5) {
            disturb(story, server);
        }
        prompt_some_clients(story);
        wait_a_moment(story);
        story.prompt(OPERATORS_PLACE);
        for _ in 0..story.draw().below(4) {
            wait_a_moment(story);
            let victim = story.one_of(&story.nodes());
            disturb(story, victim);
        }
        story.wait(ms(1)..ms(60));
        prompt_some_clients(story);
        repeat_old_messages(story, server);
        // A fault that does not delay the move lasts into the next episode.
        story.wait_for(ms(40), &|story| story.is_idle(OPERATORS_PLACE));
        if !story.is_idle(OPERATORS_PLACE) || story.draw().chance(0.3) {
            sit_out(story);
            story.wait_for(ms(200), &|story| story.is_idle(OPERATORS_PLACE));
        }
    }
    story.begin_episode();
    read_all_shards(story);
}

/// One group after another loses its leader forever, in the middle of the work.
pub fn leaders_die<N: Server>(story: &mut Story<N>) {
    story.wake_clients();
    story.wait_until(ms(500));
    let first = story.draw().below(3) as usize;
    for nth in 0..GROUPS.len() {
        story.wait(ms(1)..ms(400));
        wait_a_moment(story);
        let leader = last_leader(story, GROUPS[(first + nth) % GROUPS.len()]);
        story.stop_forever(leader);
    }
    read_all_shards(story);
}

/// The server of this group that has answered last.
fn last_leader<N: Server>(story: &mut Story<N>, group: Group) -> Addr {
    let any = story.one_of(&servers::<N>(group));
    let mut answered = story.calls().iter().rev().filter(|call| is_success(call.answer()));
    answered.find(|call| group_of::<N>(call.node) == group).map_or(any, |call| call.node)
}

fn read_all_shards<N: Server>(story: &mut Story<N>) {
    story.wait_until(FAULTS_END + ms(400));
    for client in 0..CLIENTS {
        let server = story.one_of(&story.nodes());
        story.ask(client, server, &|turn| read_shard(own_id(turn), client % SHARDS));
    }
}

fn prompt_some_clients<N: Server>(story: &mut Story<N>) {
    for client in 0..CLIENTS {
        if story.draw().chance(0.5) {
            story.prompt(client);
        }
    }
}

/// Lets a few handlers run, so that the next event finds the groups in the middle of their work.
fn wait_a_moment<N: Server>(story: &mut Story<N>) {
    let most = story.one_of(&[3, 8, 24]) * u64::from(N::PER_GROUP);
    let handlers = story.draw().below(most);
    story.wait_for_handlers(ms(20), handlers);
}

/// Injects one random fault at this server. Unless it's a quick restart or a redelivery, it lasts
/// until [`sit_out`].
fn disturb<N: Server>(story: &mut Story<N>, server: Addr) {
    let others = Vec::from_iter(story.nodes().into_iter().filter(|it| *it != server));
    let one = [story.one_of(&others)];
    let peers = story.one_of(&[&one[..], &others]);
    match story.draw().below(9) {
        0 => story.cut(&[server], peers),
        1 => story.cut(peers, &[server]),
        2 => story.separate(&[server], peers),
        3 => story.hold(&[server], peers),
        4 => story.hold(peers, &[server]),
        5 => story.pause(server),
        6 => repeat_old_messages(story, server),
        7 => story.crash(&[server]),
        _ => {
            story.crash(&[server]);
            story.wait_until(story.now() + ms(1));
            story.start(&[server]);
        }
    }
}

/// Redelivers some messages that the server received earlier.
fn repeat_old_messages<N: Server>(story: &mut Story<N>, server: Addr) {
    let (since, count) = (story.within(ms(0)..story.now()), story.one_of(&[2, 6, 20]));
    let since = story.one_of(&[ms(0), since, since, since]);
    story.repeat(server, since, count);
}

/// Waits for a while, and then ends the faults. Held messages may stay held, so that they arrive
/// during later work.
fn sit_out<N: Server>(story: &mut Story<N>) {
    let longest = story.one_of(&[10, 10, 60, 60, 150, 400, 400]);
    let end = story.now() + story.within(ms(longest / 2)..ms(longest));
    story.wait_until(end.min(FAULTS_END));
    story.heal();
    story.start(&story.nodes());
    match story.draw().chance(0.5) {
        true => story.release(),
        false => story.stop_holding(),
    }
}
