//! Head Count: each passage counts once at every door, and no door waits for another.

use crate::support::head_count::{Convergence, DOORS, MonotonicReads, Offline, Promises};
use crate::support::head_count::{Sensors, search, with_sensors};
use crate::support::{Failing, disturb, episodes, interrupt, restart, sit_out};
use crate::support::{beside_crashes, beside_scenes, crashing, lossy, under};
use crate::support::{long_outages, long_partitions};
use challenges::given::head_count::Op;
use challenges::head_count::Door;
use node::Addr;
use sim::internal::Map;
use sim::judge::{Counts, Progress, Story};
use sim::{After, Checker, Faults, Scenario, Step, Strike, Violation, grade, ms};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

const SENSORS: Sensors = Sensors { think_ms: 400, reads: 0.3, repeats: 0.2, changes: &[1, 1, -1] };
/// About 300 passages at each door.
const RUSH: Sensors = Sensors { think_ms: 14, reads: 0.02, repeats: 0.05, ..SENSORS };
const OFFLINE: Offline = Offline(ms(200));
const WITHOUT_FAULTS: (Promises, Offline, Convergence) =
    (Promises, OFFLINE, Convergence { calm: ms(0), within: ms(2_000) });
const WITH_FAULTS: (Promises, Progress, Convergence) = (
    Promises,
    Progress { invariant: "Progress", within: ms(1_000) },
    Convergence { calm: ms(2_000), within: ms(2_000) },
);

fn hall(sensors: Sensors, mixes: Vec<Faults<Door>>) -> Vec<Scenario<Door>> {
    under(&with_sensors(sensors), mixes)
}

#[test]
pub fn head_count_works_without_faults() {
    grade("CountedOnce", |t| {
        t.judge(&[with_sensors(Sensors { repeats: 0.0, ..SENSORS })], WITHOUT_FAULTS, 60);
        // As long as nobody leaves, nothing can explain a count that's too low.
        let arrivals = Sensors { reads: 0.1, repeats: 0.0, changes: &[1], ..RUSH };
        t.judge(&[with_sensors(arrivals)], WITHOUT_FAULTS, 2);
    });
}

#[test]
pub fn head_count_works_with_a_lossy_network() {
    grade("SameCount", |t| {
        let plot = |story: &mut Story<Door>| few_people(story, Failing::Network);
        t.stories(&hall(SENSORS, beside_scenes()), WITH_FAULTS, &[plot], 200_000);
        let apart = Faults::network().after(After::Answer, Strike::Isolate, 0.2);
        t.judge(&hall(SENSORS, vec![apart]), (OFFLINE, WITH_FAULTS), 40);
        t.judge(&hall(SENSORS, lossy()), WITH_FAULTS, 100);
        t.search(&hall(SENSORS, beside_scenes()), WITH_FAULTS, search(), 80_000);
        t.judge(&hall(RUSH, long_partitions()), WITH_FAULTS, 6);
    });
}

#[test]
pub fn head_count_works_with_crashes_and_power_cuts() {
    grade("CountedOnce", |t| {
        let plot = |story: &mut Story<Door>| few_people(story, Failing::Machines);
        t.stories(&hall(SENSORS, beside_crashes()), WITH_FAULTS, &[plot], 300_000);
        t.judge(&hall(SENSORS, crashing()), WITH_FAULTS, 200);
        t.search(&hall(SENSORS, beside_crashes()), WITH_FAULTS, search().with_crashes(), 100_000);
        t.judge(&hall(RUSH, long_outages()), WITH_FAULTS, 6);
        t.stories(&[with_sensors(SENSORS)], WITH_FAULTS, &[old_news], 60_000);
    });
}

/// The size in bytes of the largest message that [`WeighMessages`] has seen in any run.
static LARGEST: AtomicU64 = AtomicU64::new(0);

/// Measures message sizes from how much a door's counters grew during a step. If a step sends
/// several messages, we use their average size.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
struct WeighMessages(Map<Addr, Counts>);

impl Checker<Door> for WeighMessages {
    fn after(&mut self, step: &Step<'_, Door>) -> Result<(), Violation> {
        let counts = step.counts(step.node);
        let sent = counts - self.0.insert(step.node, counts).unwrap_or_default();
        LARGEST.fetch_max(sent.bytes / sent.messages.max(1), Relaxed);
        Ok(())
    }
}

#[test]
pub fn head_count_stays_within_the_budget() {
    grade("Budget", |t| {
        let rush = with_sensors(Sensors { repeats: 0.0, ..RUSH });
        let costs = t.judge(&[rush], (WITHOUT_FAULTS, WeighMessages::default()), 4);
        let total = costs.total();
        t.cost("bytes of the largest message", LARGEST.load(Relaxed) as f64, 200.0, &[]);
        t.cost("bytes sent per operation", costs.per_operation(total.bytes), 200.0, &[]);
        t.cost("syncs per operation", costs.per_operation(total.syncs), 10.0, &[]);
    });
}

#[test]
pub fn head_count_never_falls_back_to_an_old_count() {
    grade("MonotonicReads", |t| {
        let promises = (Promises, MonotonicReads::default());
        let long = [with_sensors(SENSORS).lasting(ms(6_000), ms(100)).asking_after_faults(ms(0))];
        t.stories(&long, promises.clone(), &[|story| overtaken(story, 1)], 4_000);
        t.stories(&long, promises.clone(), &[|story| overtaken(story, -1)], 4_000);
        let arrivals = Sensors { think_ms: 60, reads: 0.7, changes: &[1], ..SENSORS };
        t.judge(&hall(arrivals, lossy()), promises, 12);
    });
}

/// A few people pass while faults happen. Nobody passes afterward, because a later update could
/// make up for a lost one.
fn few_people(story: &mut Story<Door>, failing: Failing) {
    let busiest = story.one_of(&DOORS);
    episodes(story, 6, ms(1_800), &|story| {
        let any = story.one_of(&DOORS);
        let door = story.one_of(&[busiest, busiest, any]);
        disturb(story, any, failing);
        for _ in 0..story.draw().below(5) {
            story.ask(door.0 - 1, door, &|turn| SENSORS.operation(turn));
            story.wait(ms(0)..ms(3));
        }
        story.ask(door.0 - 1, door, &|_| Op::Read);
        interrupt(story, &DOORS, failing);
        sit_out(story);
    });
    // The last fault hits while the doors are idle.
    story.wait_until(ms(1_990));
    interrupt(story, &DOORS, failing);
    story.wait_until(ms(2_400));
    story.wake_clients();
}

/// Two passages cancel out, so the newer update seems to change nothing. The older update arrives
/// late, after a restart.
fn old_news(story: &mut Story<Door>) {
    let door = story.one_of(&DOORS);
    let others = Vec::from_iter(DOORS.into_iter().filter(|it| *it != door));
    let gap = story.one_of(&[ms(20), ms(150), ms(300), ms(600)]);
    let pass = |story: &mut Story<Door>, change| {
        story.ask(door.0 - 1, door, &|turn| Op::Pass { seq: turn.nth + 1, change });
        story.wait_until(story.now() + gap);
    };
    if story.draw().chance(0.5) {
        pass(story, 1);
    }
    let change = story.one_of(&[1, -1]);
    story.hold(&[door], &others);
    pass(story, change);
    story.stop_holding();
    pass(story, -change);
    let restarted = story.one_of(&[&others[..1], &others, &DOORS]);
    restart(story, restarted);
    story.wait(ms(0)..ms(20));
    story.release();
    story.wait_until(ms(2_400));
    story.wake_clients();
}

/// Two people pass in the same direction, and the news of the second overtakes that of the first.
/// The other doors are read just before and after the old news arrives, because the next update
/// would cover up the damage.
fn overtaken(story: &mut Story<Door>, change: i64) {
    let door = story.one_of(&DOORS);
    let others: Vec<Addr> = DOORS.into_iter().filter(|other| *other != door).collect();
    let pass = |story: &mut Story<Door>, gap| {
        story.ask(door.0 - 1, door, &|turn| Op::Pass { seq: turn.nth + 1, change });
        story.wait_until(story.now() + gap);
    };
    let read_others = |story: &mut Story<Door>| {
        for &other in &others {
            story.ask(other.0 - 1, other, &|_| Op::Read);
        }
        story.wait_for(ms(200), &|story| others.iter().all(|other| story.is_idle(other.0 - 1)));
    };

    // The shortest gap gives the shortest replay. The longest is all the time that SameCount
    // allows, so even the slowest design sends something.
    for gap in [ms(150), ms(500), ms(2_000)] {
        story.begin_episode();
        story.hold(&[door], &others);
        pass(story, gap);
        story.stop_holding();
        pass(story, gap);
        read_others(story);
        story.release();
        story.wait_until(story.now() + ms(2));
        read_others(story);
    }
}
