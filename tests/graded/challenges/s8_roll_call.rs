//! Roll Call: fifty servers find out who is alive.

use crate::support::roll_call::{FAULTS_FOR, Promises, QUIET_FOR, SMALL, asked, polled};
use crate::support::roll_call::{calm, long_crashes, lossy, max_down};
use challenges::given::roll_call::DEADLINE;
use challenges::roll_call::Server;
use node::Addr;
use sim::judge::{Plot, Story};
use sim::{Faults, Test, grade, ms};
use std::ops::Range;
use std::time::Duration;

/// Cluster sizes, each with its number of runs per mix of faults. The smallest comes first, because
/// its failures are the easiest to read.
const SIZES: [(u32, u64); 3] = [(SMALL, 20), (12, 4), (50, 1)];

fn judge(t: &mut Test, (size, runs): (u32, u64), mixes: &[Faults<Server>], promises: Promises) {
    let scenarios = Vec::from_iter(mixes.iter().map(|faults| asked(size, faults.clone())));
    t.judge(&scenarios, promises, runs * mixes.len() as u64);
}

fn tell(t: &mut Test, plots: &[Plot<Server>], faults: Faults<Server>, promises: Promises) {
    for (size, _) in SIZES {
        let handlers = 25_000 * plots.len() as u64;
        t.stories(&[polled(size).with_faults(faults.clone())], promises.clone(), plots, handlers);
    }
}

#[test]
pub fn roll_call_works_with_a_reliable_network() {
    grade("Noticed", |t| {
        for size in SIZES {
            judge(t, size, &[Faults::none()], Promises::default());
        }
    });
}

#[test]
pub fn roll_call_works_with_a_lossy_network() {
    grade("NoFalseAlarm", |t| {
        let mild = [calm(), lossy()].map(|it| Faults {
            link_gone: 1.0,
            pause: 0.2,
            pause_for: ms(100)..ms(300),
            ..it
        });
        let severe = [
            Faults { partition: 0.3, partition_for: ms(4_000)..FAULTS_FOR, ..calm() },
            Faults { pause: 0.2, pause_for: ms(4_000)..FAULTS_FOR, ..calm() },
        ];
        for size in SIZES {
            judge(t, size, &mild, Promises::default());
            judge(t, size, &severe, Promises::after_healing());
        }
        let pausing = Faults { pause: 0.2, pause_for: ms(100)..ms(300), ..lossy() };
        tell(t, &[one_stops, neighbours_lose_their_link], pausing, Promises::default());
        tell(t, &[split_in_two, two_outages], calm(), Promises::after_healing());
    });
}

#[test]
pub fn roll_call_works_with_crashes_and_power_cuts() {
    grade("TakenBack", |t| {
        let short = Faults { down_for: ms(1)..ms(300), wall_step: 0.1, ..calm() };
        let short_crashes = [
            Faults { crash: 0.2, ..short.clone() },
            Faults { power_cut: 0.2, postponed_syncs: 1.0, ..short },
        ];
        for (size, runs) in SIZES {
            let mixes = [long_crashes(size), short_crashes.clone()].concat();
            judge(t, (size, runs), &mixes, Promises::default());
        }
        let plots = [restarts_and_stops, returns_again_and_again, several_crash, witnesses_forget];
        tell(t, &plots, lossy(), Promises::default());
        // Only in a large cluster is news from before and after the restart still spreading at the
        // deadline, and even there not in every run.
        let fifty = [polled(50).with_faults(lossy())];
        t.stories(&fifty, Promises::default(), &[restarts_and_stops], 400_000);
    });
}

#[test]
pub fn roll_call_stays_within_the_budget() {
    grade("Budget", |t| {
        let seconds = (FAULTS_FOR + QUIET_FOR).as_secs_f64();
        // Use one run per size. A sum over several runs would hide a busy server if it's a
        // different one each time.
        let [(of_ten, _), (messages, bytes)] = [10, 50].map(|size| {
            let costs = t.judge(&[asked(size, Faults::none())], Promises::default(), 1);
            let messages = costs.nodes.iter().map(|it| it.messages).fold(1, u64::max);
            let bytes = costs.nodes.iter().map(|it| it.bytes).fold(0, u64::max);
            // `--seeds` asks for more runs.
            let per_run = |sum| sum as f64 / costs.runs.max(1) as f64;
            (per_run(messages), per_run(bytes))
        });
        t.cost("busiest server's messages, 50 servers against 10", messages / of_ten, 2.0, &[]);
        t.cost("busiest server's messages per second", messages / seconds, 60.0, &[]);
        t.cost("busiest server's bytes per second", bytes / seconds, 30_000.0, &[]);
    });
}

/// How often a story queries all servers. Stories mostly stop and start servers at multiples of
/// this interval too, so that a poll falls right on the deadline.
const POLL_MS: u64 = 500;
const END: Duration = FAULTS_FOR.saturating_add(QUIET_FOR);

/// Asks all servers now, and at each poll before `end`.
fn poll_until(story: &mut Story<Server>, end: Duration) {
    let next = story.now().as_millis() as u64 / POLL_MS + 1;
    for poll in next..=(end.as_millis() as u64).div_ceil(POLL_MS) {
        for client in 0..story.nodes().len() as u32 {
            story.prompt(client);
        }
        story.wait_until(ms(poll * POLL_MS).min(end));
    }
}

/// The time of a random poll within these seconds.
fn poll_within(story: &mut Story<Server>, seconds: Range<u64>) -> Duration {
    let polls = (seconds.end - seconds.start) * 1_000 / POLL_MS;
    ms(1_000 * seconds.start + POLL_MS * story.draw().below(polls))
}

/// Returns all servers, rotated by a random amount that's often 0. A design may give a special role
/// to the first server, or to neighbors in the list.
fn circle(story: &mut Story<Server>) -> Vec<Addr> {
    let mut servers = story.nodes();
    let any = story.draw().below(servers.len() as u64) as usize;
    servers.rotate_left(story.one_of(&[0, any, any]));
    servers
}

fn stop_within(story: &mut Story<Server>, server: Addr, seconds: Range<u64>) {
    let time = poll_within(story, seconds);
    poll_until(story, time);
    story.stop_forever(server);
}

/// The servers are down for at most 300 ms, and start at `time`.
fn restart_at(story: &mut Story<Server>, servers: &[Addr], time: Duration) {
    let down_for = story.one_of(&[ms(1), ms(300)]);
    poll_until(story, time - down_for);
    story.crash(servers);
    story.wait_until(time);
    story.start(servers);
}

/// One server stops, possibly before any other has heard from it.
fn one_stops(story: &mut Story<Server>) {
    story.allow_late_timers();
    let (server, latest) = (circle(story)[0], story.one_of(&[1, 14]));
    stop_within(story, server, 0..latest);
    poll_until(story, END);
}

fn neighbours_lose_their_link(story: &mut Story<Server>) {
    let servers = circle(story);
    story.separate_forever(servers[0], servers[1]);
    let server = story.one_of(&servers[2..]);
    stop_within(story, server, 1..14);
    poll_until(story, END);
}

/// Partitions the cluster. Each side has at least two live servers, and enough time to declare the
/// other side dead.
fn split_in_two(story: &mut Story<Server>) {
    let servers = circle(story);
    let (some, others) = servers.split_at(story.one_of(&[2, servers.len() / 2]));
    let start = poll_within(story, 0..4);
    story.wait_until(start);
    story.separate(some, others);
    story.wait(ms(0)..ms(10_000));
    story.stop_forever(others[0]);
    story.wait_until(FAULTS_FOR + DEADLINE);
    poll_until(story, END);
}

/// One server seems dead, may be taken back, and seems dead again.
fn two_outages(story: &mut Story<Server>) {
    story.allow_late_timers();
    let servers = circle(story);
    story.wait(ms(0)..ms(500));
    for _ in 0..2 {
        match story.draw().below(4) {
            0 => story.pause(servers[0]),
            1 => story.cut(&servers[..1], &servers),
            2 => story.cut(&servers, &servers[..1]),
            _ => story.separate(&servers[..1], &servers),
        }
        story.wait(ms(5_500)..ms(6_500));
        story.stop_forever(servers[1]);
        if story.draw().chance(0.5) {
            story.recover();
        }
        story.wait(ms(500)..ms(1_500));
    }
    story.wait_until(FAULTS_FOR + DEADLINE);
    poll_until(story, END);
}

/// A server restarts, and then stops while news from before and after the restart is still
/// spreading. The larger the cluster, the longer it takes for the restart to become known.
fn restarts_and_stops(story: &mut Story<Server>) {
    let (server, stop) = (circle(story)[0], poll_within(story, 9..14));
    let second_life = story.within(ms(20)..ms(70)) * story.nodes().len() as u32;
    restart_at(story, &[server], stop - second_life);
    poll_until(story, stop);
    story.stop_forever(server);
    poll_until(story, END);
}

/// A server restarts several times, and its wall clock jumps back each time. The other servers have
/// to take it back anyway, no matter what they heard about it before.
fn returns_again_and_again(story: &mut Story<Server>) {
    let servers = circle(story);
    stop_within(story, servers[1], 0..1);
    let first_start = story.one_of(&[1_000, 6_000]);
    for start in [first_start, first_start + 1_000, 13_500] {
        if story.draw().chance(0.5) {
            story.wait(ms(0)..ms(200));
            story.crash(&servers[..1]);
        }
        story.step_wall(servers[0], -60_000_000);
        restart_at(story, &servers[..1], ms(start));
    }
    poll_until(story, END);
}

/// Neighbors crash at the same time. All but one come back after the deadline, and then have to
/// find out that the other one is dead.
fn several_crash(story: &mut Story<Server>) {
    let servers = circle(story);
    let down = &servers[..max_down(servers.len())];
    let gone = story.one_of(down);
    stop_within(story, gone, 1..5);
    // Crash the servers one by one, so that shrinking can remove each crash separately.
    down.iter().for_each(|server| story.crash(&[*server]));
    poll_until(story, END);
}

/// One or all of the servers restart while the news of a death spreads, or when it is old.
fn witnesses_forget(story: &mut Story<Server>) {
    let servers = circle(story);
    stop_within(story, servers[0], 0..3);
    for seconds in [3..8, 8..14] {
        let witnesses = story.one_of(&[&servers[1..2], &servers[2..4], &servers]);
        let time = poll_within(story, seconds);
        restart_at(story, witnesses, time);
    }
    poll_until(story, END);
}
