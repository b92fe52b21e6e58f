//! Moving Day: a store grows and shrinks while its clients write.

use crate::support::moving_day::{Counters, SERVERS, Spread, busy, losing, moving};
use crate::support::moving_day::{SEARCHING, request, search, with_clients};
use crate::support::{Failing, disturb, episodes, interrupt, repeat_old_messages, sit_out};
use crate::support::{PATIENT, beside_crashes, beside_scenes, crashing, large, lossy, under};
use crate::support::{long_outages, long_partitions};
use challenges::given::moving_day::{Key, Op};
use challenges::moving_day::Server;
use sim::judge::{Linearizable, Plot, Progress, Story};
use sim::{After, Faults, Strike, Test, grade, ms};

const JUDGE: (Linearizable<Counters>, Progress) =
    (Linearizable(Counters), Progress { invariant: "Progress", within: ms(2_000) });

fn tell(t: &mut Test, mixes: Vec<Faults<Server>>, plot: Plot<Server>) {
    t.stories(
        &under(&with_clients(CLIENTS, CLIENTS.into(), 1_000), mixes),
        JUDGE,
        &[plot],
        500_000,
    );
}

#[test]
pub fn moving_day_works_without_faults() {
    grade("Linearizable", |t| {
        t.judge(&[moving()], JUDGE, 100);
    });
}

#[test]
pub fn moving_day_works_with_a_lossy_network() {
    grade("Linearizable", |t| {
        t.search(
            &under(&with_clients(SEARCHING, 8, 100), beside_scenes()),
            JUDGE,
            search(),
            600_000,
        );
        let mut mixes = lossy();
        // Messages of one resize arrive during the next one.
        mixes.push(Faults { duplicate: 0.5, late: 0.3, late_by: ms(1)..ms(600), ..Faults::none() });
        t.judge(&under(&moving(), mixes), JUDGE, 750);
        t.judge(&large(&busy(), long_partitions()), (Linearizable(Counters), PATIENT), 36);
        tell(t, beside_scenes(), |story| resizes(story, Failing::Network));
    });
}

#[test]
pub fn moving_day_works_with_crashes_and_power_cuts() {
    grade("Linearizable", |t| {
        let scenarios = under(&with_clients(SEARCHING, 8, 100), beside_crashes());
        t.search(&scenarios, JUDGE, search().with_crashes(), 600_000);
        let mut mixes = crashing();
        let hasty = || Faults { down_for: ms(1)..ms(30), ..Faults::none() };
        mixes.push(Faults { crash_in_handler: 0.1, ..hasty() });
        let postponed = Faults { postponed_syncs: 1.0, ..hasty() };
        mixes.push(postponed.after(After::Sync, Strike::Restart, 0.2));
        t.judge(&under(&moving(), mixes), JUDGE, 900);
        t.judge(&large(&busy(), long_outages()), (Linearizable(Counters), PATIENT), 24);
        tell(t, beside_crashes(), |story| resizes(story, Failing::Machines));
    });
}

#[test]
pub fn moving_day_stays_within_the_budget() {
    grade("Budget", |t| {
        let costs = t.judge(&[moving()], JUDGE, 40);
        t.judge(&SERVERS.map(losing), (Linearizable(Counters), Spread), 5);
        let each = |count| costs.per_operation(count);
        let total = costs.total();
        t.cost("messages per operation", each(total.messages), 40.0, &[]);
        t.cost("syncs per operation", each(total.syncs), 10.0, &[]);
        t.cost("median operation, ms", costs.latency_ms(), 100.0, &[]);
        t.cost("slowest operation of a run, ms", costs.longest_wait_ms(), 1_000.0, &[]);
    });
}

/// The number of clients in a story, which is also the number of counters.
const CLIENTS: u32 = 8;
const OPERATOR: u32 = CLIENTS;

/// Resizes come back to back, so shards move on or move back while retries and old messages are
/// still in flight.
fn resizes(story: &mut Story<Server>, failing: Failing) {
    episodes(story, 10, ms(1_800), &|story| {
        let server = story.one_of(&SERVERS);
        if story.draw().chance(0.5) {
            disturb(story, server, failing);
        }
        prompt_some_clients(story);
        story.prompt(OPERATOR);
        interrupt(story, &SERVERS, failing);
        prompt_some_clients(story);
        repeat_old_messages(story, server);
        story.wait_for(ms(40), &|story| story.is_idle(OPERATOR));
        // A fault that does not delay the resize lasts into the next one.
        if !story.is_idle(OPERATOR) {
            sit_out(story);
            story.wait_for(ms(200), &|story| story.is_idle(OPERATOR));
        }
    });
    story.wait_until(ms(2_400));
    for client in 0..CLIENTS {
        let server = story.one_of(&SERVERS);
        story.ask(client, server, &|turn| Op::Get { request: request(turn), key: client as Key });
    }
}

fn prompt_some_clients(story: &mut Story<Server>) {
    for client in 0..CLIENTS {
        if story.draw().chance(0.4) {
            story.prompt(client);
        }
    }
}
