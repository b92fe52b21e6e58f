//! Understudy: a store outlives each of its servers.

use crate::support::understudy::{Counters, FAULTS_FOR, Recovery, SERVERS, Store};
use crate::support::understudy::{SERVICE, operation, promises, search, with_clients};
use crate::support::{Failing, episodes, idle_client, repeat_old_messages, restart, wait_a_moment};
use crate::support::{PATIENT, beside_scenes, large, long_partitions, lossy, under};
use challenges::given::understudy::Wire;
use node::Addr;
use sim::FaultKind::{Crash, CrashInHandler};
use sim::judge::{Linearizable, Plot, Story};
use sim::{After, Faults, Scenario, Strike, Test, grade, ms};

fn judge() -> (Linearizable<Counters>, Recovery) {
    promises(FAULTS_FOR, ms(2_000))
}

/// Returns one scenario with many counters, and one with many clients.
fn busy() -> [Scenario<Store>; 2] {
    [with_clients(4, 200, 20), with_clients(30, 12, 400)]
}

/// Messages of one view arrive in a later one.
fn echoing() -> Faults<Store> {
    Faults { drop: 0.1, duplicate: 0.3, late: 0.3, late_by: ms(1)..ms(500), ..Faults::none() }
}

/// Limits `faults` so that only one server is down at a time, and the view service never crashes.
fn one_by_one(faults: Faults<Store>) -> Faults<Store> {
    let faults = Faults { max_down: 1, down_for: ms(1)..ms(400), ..faults };
    faults.only(Crash, &SERVERS).only(CrashInHandler, &SERVERS)
}

fn tell(t: &mut Test, plots: &[Plot<Store>], handlers: u64) {
    t.stories(&[with_clients(CLIENTS, 2, 1_000)], judge(), plots, handlers);
}

#[test]
pub fn understudy_works_without_faults() {
    grade("Linearizable", |t| {
        t.judge(&[with_clients(4, 2, 100)], promises(ms(0), ms(1_000)), 30);
    });
}

#[test]
pub fn understudy_works_with_a_lossy_network() {
    grade("Linearizable", |t| {
        t.search(&under(&with_clients(6, 1, 200), beside_scenes()), judge(), search(), 400_000);
        let stormy = |it| Faults { partition: 0.3, partition_for: ms(150)..ms(600), ..it };
        let mut mixes = lossy();
        mixes.extend([stormy(Faults::none()), stormy(echoing())]);
        t.judge(&under(&with_clients(4, 2, 150), mixes), judge(), 240);
        t.judge(&large(&busy(), long_partitions()), promises(FAULTS_FOR, PATIENT.within), 6);
        tell(t, &[|story| failovers(story, Failing::Network)], 1_000_000);
    });
}

#[test]
pub fn understudy_works_with_crashes() {
    grade("Linearizable", |t| {
        let mixes = [
            Faults::none().after(After::Answer, Strike::Crash, 0.05),
            Faults { drop: 0.15, ..Faults::none() }.after(After::Answer, Strike::Restart, 0.05),
            echoing().after(After::Answer, Strike::Restart, 0.05),
            Faults { crash: 0.05, ..echoing() },
            Faults { crash_in_handler: 0.005, wall_step: 0.02, ..Faults::network() },
        ]
        .map(one_by_one);
        t.judge(&under(&with_clients(4, 2, 100), mixes.clone()), judge(), 250);
        t.search(&under(&with_clients(6, 1, 200), mixes), judge(), search(), 300_000);
        let outages = vec![one_by_one(Faults { crash: 0.05, drop: 0.02, ..Faults::none() })];
        t.judge(&large(&busy(), outages), promises(FAULTS_FOR, PATIENT.within), 6);
        tell(t, &[old_view_returns], 300_000);
        tell(t, &[|story| failovers(story, Failing::Machines)], 1_500_000);
    });
}

#[test]
pub fn understudy_stays_within_the_budget() {
    grade("Budget", |t| {
        let once =
            Faults { down_for: FAULTS_FOR..FAULTS_FOR + ms(1), max_down: 1, ..Faults::none() };
        let losing =
            with_clients(3, 2, 100).with_faults(once.after(After::Answer, Strike::Crash, 0.03));
        let recovery = t.judge(&[losing], judge(), 20);
        // So many counters that sending the whole store is expensive.
        let costs = t.judge(&[with_clients(4, 2_000, 10)], judge(), 4);
        let total = costs.total();
        t.cost("messages per operation", costs.per_operation(total.messages), 20.0, &[]);
        t.cost("bytes sent per operation", costs.per_operation(total.bytes), 400.0, &[]);
        t.cost("median operation, ms", costs.latency_ms(), 60.0, &[]);
        t.cost("slowest operation with a crash, ms", recovery.longest_wait_ms(), 1_000.0, &[]);
    });
}

/// The number of clients in a story. It's enough that some are still idle while others wait for a
/// server that's cut off.
const CLIENTS: u32 = 9;

/// The members of the current view, the primary first, and then the other servers.
fn ranked(story: &Story<Store>) -> [Addr; 3] {
    let mut servers = SERVERS;
    if let Some(Wire::View(view)) = story.last_sent(SERVICE) {
        let rank = |server: &Addr| view.members.iter().position(|it| it.addr == *server);
        servers.sort_by_key(|server| rank(server).unwrap_or(SERVERS.len()));
    }
    servers
}

/// Waits until the view service makes a new view, if it does.
fn wait_for_view(story: &mut Story<Store>) {
    let old = story.last_sent(SERVICE).cloned();
    story.wait_for(ms(250), &|story| story.last_sent(SERVICE) != old.as_ref());
}

/// Has an idle client add with probability `writes`, and read otherwise.
fn ask(story: &mut Story<Store>, server: Addr, writes: f64) {
    let keys = story.one_of(&[1, 1, 2]);
    let client = idle_client(story, 0..CLIENTS);
    story.ask(client, server, &|turn| operation(turn, keys, writes));
}

fn add_at_primary(story: &mut Story<Store>) {
    for _ in 0..story.draw().below(4) {
        ask(story, ranked(story)[0], 0.9);
        story.wait(ms(0)..ms(12));
    }
}

/// Forces one view change after another. Whatever a view leaves behind in a backup shows up once
/// that backup becomes the primary.
fn failovers(story: &mut Story<Store>, failing: Failing) {
    story.keep_messages();
    story.wait(ms(0)..ms(300));
    episodes(story, 12, ms(2_700), &|story| {
        let [primary, first, second] = ranked(story);
        let victim = story.one_of(&[primary, primary, primary, first, second]);
        let_copies_differ(story);
        drop_from_view(story, victim, failing);
        use_new_view(story, victim);
    });
    story.wait_until(FAULTS_FOR);
    story.wake_clients();
}

/// Some operations or acknowledgments do not arrive, and later ones may. A server may also miss the
/// next views.
fn let_copies_differ(story: &mut Story<Store>) {
    let [primary, first, second] = ranked(story);
    let both = [first, second];
    let backups = story.one_of(&[&both[..1], &both[1..], &both]);
    let any = story.one_of(&SERVERS);
    match story.draw().below(7) {
        0 => story.cut(&[primary], backups),
        1 | 2 => story.hold(&[primary], backups),
        3 => story.hold(backups, &[primary]),
        4 => story.hold(&[first], &[second]),
        5 => story.hold(&[SERVICE], &[any]),
        _ => return,
    }
    ask(story, primary, 1.0);
    add_at_primary(story);
    if story.draw().chance(0.5) {
        story.stop_holding();
        add_at_primary(story);
    }
}

fn drop_from_view(story: &mut Story<Store>, server: Addr, failing: Failing) {
    // Servers crash one at a time.
    story.start(&SERVERS);
    match story.draw().below(if failing == Failing::Machines { 8 } else { 4 }) {
        0 => story.separate(&[server], &story.nodes()),
        1 => story.cut(&[server], &story.nodes()),
        2 => story.cut(&[server], &[SERVICE]),
        3 => story.pause(server),
        4 => story.crash(&[server]),
        _ => restart(story, &[server]),
    }
    wait_for_view(story);
}

/// Clients ask while the view begins, and old messages arrive in it. The next failover may come
/// before the state transfer has ended.
fn use_new_view(story: &mut Story<Store>, dropped: Addr) {
    for _ in 0..story.draw().below(8) {
        let any = story.one_of(&SERVERS);
        match story.draw().below(7) {
            0 => story.release(),
            1 => repeat_old_messages(story, any),
            2 => ask(story, dropped, 0.4),
            3 => ask(story, any, 0.2),
            4 => story.wait(ms(20)..ms(100)),
            _ => add_at_primary(story),
        }
        wait_a_moment(story);
    }
    if story.draw().chance(0.8) {
        story.heal();
        story.stop_holding();
        story.start(&SERVERS);
        let longest = story.one_of(&[50, 200]);
        story.wait(ms(0)..ms(longest));
        add_at_primary(story);
    }
}

/// A primary is replaced without finding out. Its backup restarts and receives the old view, which
/// lists the backup's previous incarnation.
fn old_view_returns(story: &mut Story<Store>) {
    story.keep_messages();
    story.wait(ms(300)..ms(400));
    add_at_primary(story);
    let [primary, backup, third] = ranked(story);
    story.pause(third);
    wait_for_view(story);
    let old_view = story.now();
    // Without an acknowledgment, the primary keeps offering its state.
    if story.draw().chance(0.7) {
        story.cut(&[backup], &[primary]);
    }
    story.wait(ms(50)..ms(100));

    story.separate(&[primary], &story.nodes());
    story.start(&[third]);
    story.wait(ms(400)..ms(500));
    ask(story, backup, 1.0);
    story.wait(ms(100)..ms(150));

    let restarted = story.one_of(&[backup, backup, primary]);
    story.heal();
    story.cut(&[primary, backup], &[third, SERVICE]);
    story.cut(&[third], &[primary, backup]);
    story.crash(&[restarted]);
    story.wait(ms(6)..ms(10));
    story.start(&[restarted]);
    let (since, count) = (story.one_of(&[old_view, old_view, ms(0)]), story.one_of(&[1, 3, 8]));
    story.repeat(restarted, since, count);
    for server in [primary, backup, primary] {
        ask(story, server, 0.3);
        story.wait(ms(50)..ms(100));
    }
    story.recover();
}
