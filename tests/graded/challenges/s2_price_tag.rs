//! Price Tag: no front shows an old price after a change is confirmed.

use crate::support::price_tag::{DATABASE, next_tag, with_items};
use crate::support::price_tag::{FRONTS, Promises, Shop, busy, few_items, search, with_clients};
use crate::support::{
    Failing, episodes, idle_client, long_outages, long_partitions, restart, wait_a_moment,
};
use crate::support::{PATIENT, beside_crashes, beside_scenes, crashing, large, lossy, under};
use challenges::given::price_tag::{Item, Op};
use node::Addr;
use sim::judge::{Plot, Progress, Search, Story};
use sim::{FaultKind, Faults, Test, grade, ms};
use std::time::Duration;

const PROGRESS: Progress = Progress { invariant: "Progress", within: ms(3_000) };

fn judge(t: &mut Test, mixes: Vec<Faults<Shop>>, runs: u64) {
    t.judge(&under(&with_clients(160, 600), mixes), (Promises::default(), PROGRESS), runs);
}

fn find(t: &mut Test, search: Search<Shop>, mixes: Vec<Faults<Shop>>, handlers: u64) {
    let scenarios = few_items().map(|it| under(&it, mixes.clone())).concat();
    t.search(&scenarios, (Promises::default(), PROGRESS), search, handlers);
}

/// Runs a story on the usual network and on the fastest one, which leaves the least time between
/// the start of a lease and the start of the wait for it.
fn tell(t: &mut Test, plot: Plot<Shop>) {
    let usual = with_items(SHOPPERS, 2, 2, 1_000);
    let usual = usual.with_faults(Faults { drift: 1.0, ..Faults::none() });
    let fastest = usual.clone().with_delay(ms(1)..ms(1));
    t.stories(&[usual, fastest], (Promises::default(), PROGRESS), &[plot], 600_000);
}

/// Adds a broken link between two fronts to `faults`, so a change must wait for a lease.
fn apart(faults: Faults<Shop>) -> Faults<Shop> {
    Faults { link_gone: 1.0, ..faults }.only(FaultKind::LinkGone, &FRONTS)
}

#[test]
pub fn price_tag_works_without_faults() {
    grade("NoOldPrice", |t| judge(t, vec![Faults::none()], 100));
}

#[test]
pub fn price_tag_works_with_a_lossy_network() {
    grade("NoOldPrice", |t| {
        find(t, search(), beside_scenes(), 800_000);
        let mut mixes = lossy();
        mixes.push(apart(Faults { drift: 1.0, wall_step: 0.05, ..Faults::none() }));
        mixes.push(apart(Faults { late: 0.9, late_by: ms(100)..ms(900), ..Faults::none() }));
        mixes.push(apart(Faults { pause: 0.03, pause_in_handler: 0.01, ..Faults::network() }));
        judge(t, mixes, 700);
        // A front is paused just after it has asked the database, so the answer is old when the
        // front reads it. Shoppers are rare here, because then many reads miss the cache.
        let stalls =
            Faults { pause_in_handler: 0.3, pause_for: ms(400)..ms(1_200), ..Faults::none() };
        let stalls = apart(stalls).only(FaultKind::PauseInHandler, &FRONTS[..1]);
        t.judge(
            &[with_clients(900, 400).with_faults(stalls)],
            (Promises::default(), PROGRESS),
            600,
        );
        t.judge(&large(&busy(), long_partitions()), (Promises::default(), PATIENT), 24);
        tell(t, |story| races(story, Failing::Network));
    });
}

#[test]
pub fn price_tag_works_with_crashes_and_power_cuts() {
    grade("NoOldPrice", |t| {
        find(t, search().with_crashes(), beside_crashes(), 800_000);
        let mut mixes = crashing();
        // Messages that were sent to a front before it crashed arrive after it restarts.
        let late = Faults { duplicate: 0.3, late: 0.5, late_by: ms(1)..ms(400), ..Faults::none() };
        mixes.push(Faults { crash: 0.3, down_for: ms(1)..ms(10), ..late });
        mixes.push(
            Faults { node_gone: 1.0, ..Faults::network() }.only(FaultKind::NodeGone, &FRONTS),
        );
        judge(t, mixes, 720);
        t.judge(&large(&busy(), long_outages()), (Promises::default(), PATIENT), 16);
        tell(t, |story| races(story, Failing::Machines));
    });
}

#[test]
pub fn price_tag_stays_within_the_budget() {
    grade("Budget", |t| {
        let costs = t.judge(&[with_clients(30, 1_500)], (Promises::default(), PROGRESS), 20);
        // The database sends one message for each request.
        let requests = costs.nodes.last().map_or(0, |database| database.messages);
        let (load, messages) = (costs.per_operation(100 * requests), costs.total().messages);
        t.cost("database requests per 100 operations", load, 30.0, &[]);
        t.cost("messages per operation", costs.per_operation(messages), 3.0, &[]);
        t.cost("median operation, ms", costs.latency_ms(), 1.0, &[]);
        t.cost("slowest operation of a run, ms", costs.longest_wait_ms(), 1_500.0, &[]);
    });
}

#[test]
pub fn price_tag_works_with_a_very_late_row() {
    grade("NoOldPrice", |t| {
        let shop = with_items(SHOPPERS, 2, 2, 1_000).lasting(ms(4_500), ms(500));
        t.stories(&[shop], Promises::default(), &[very_late_row], 10_000);
    });
}

/// The number of shoppers in a story, three at each front. The next two clients are the managers of
/// items 0 and 1.
const SHOPPERS: u32 = 9;
/// The longest that [`races`] holds a message back. Steps 2 and 3 allow 900 ms.
const MOST_LATE: Duration = ms(890);

/// Reads race with changes. In the end, a front or a link may be gone, and the other fronts must
/// still work.
fn races(story: &mut Story<Shop>, failing: Failing) {
    // Some designs wait out all leases after a start.
    let start = story.one_of(&[0, 0, 500, 1_300]);
    story.wait_until(ms(start));
    episodes(story, 5, ms(2_000), &|story| {
        let (reader, writer) = (story.one_of(&FRONTS), story.one_of(&FRONTS));
        let race = Race { item: story.one_of(&[0, 0, 0, 1]), reader, writer, failing };
        race.maybe_restart(story, reader);
        let release_by = story.now() + MOST_LATE;
        race.begin(story);
        race.wait_for_done(story, release_by);
        race.look_for_old_price(story);
        story.recover();
        let longest = story.one_of(&[10, 100, 600]);
        story.wait(ms(0)..ms(longest));
    });
    let front = story.one_of(&FRONTS);
    match story.draw().below(6) {
        0 if failing == Failing::Machines => story.stop_forever(front),
        1 if front != FRONTS[0] => story.separate_forever(FRONTS[0], front),
        _ => {}
    }
    story.wait_until(ms(3_000));
    story.wake_clients();
}

/// The `Row` with the old price only arrives after the change is `Done`, however long that takes.
/// No recall gets through, so the reader has nothing but its own clock to tell that it's too late.
fn very_late_row(story: &mut Story<Shop>) {
    // Some designs wait out all leases after a start.
    let start = story.one_of(&[0, 1_300]);
    story.wait_until(ms(start));
    let reader = story.one_of(&FRONTS);
    let writer = FRONTS[reader.0 as usize % FRONTS.len()];
    let race = Race { item: 0, reader, writer, failing: Failing::Network };

    story.cut(&FRONTS, &[reader]);
    story.hold(&[DATABASE], &[reader]);
    race.read(story, reader);
    story.wait(ms(6)..ms(20));
    // A retried `Get` would fetch the new price, which could hide the old one.
    story.cut(&[DATABASE], &[reader]);

    race.change(story, race.item);
    story.wait_for(ms(3_000), &|story| story.is_idle(SHOPPERS + race.item));
    race.look_for_old_price(story);
    story.recover();
}

/// One front fetches the old price at the last moment, while another front, or the same, changes
/// it.
struct Race {
    item: Item,
    reader: Addr,
    writer: Addr,
    failing: Failing,
}

impl Race {
    fn read(&self, story: &mut Story<Shop>, front: Addr) {
        let shopper = idle_client(story, (front.0 - 1..SHOPPERS).step_by(FRONTS.len()));
        story.ask(shopper, front, &|_| Op::Read { item: self.item });
    }

    fn change(&self, story: &mut Story<Shop>, item: Item) {
        story.ask(SHOPPERS + item, self.writer, &|turn| Op::Change { item, tag: next_tag(turn) });
    }

    fn maybe_restart(&self, story: &mut Story<Shop>, node: Addr) {
        if self.failing == Failing::Machines && story.draw().chance(0.4) {
            restart(story, &[node]);
        }
    }

    fn repeat_old_messages(story: &mut Story<Shop>, front: Addr) {
        let age = story.within(ms(0)..MOST_LATE);
        story.repeat(front, story.now().saturating_sub(age), 10);
    }

    fn begin(&self, story: &mut Story<Shop>) {
        let (reader, writer) = (self.reader, self.writer);
        let is_put_late = story.draw().chance(0.2);
        if is_put_late {
            story.hold(&[writer], &[DATABASE]);
            self.change(story, self.item);
            story.wait(ms(0)..ms(800));
        } else if story.draw().chance(0.4) {
            story.hold(&story.nodes(), &[reader]);
        }
        self.read(story, reader);
        if story.draw().chance(0.5) {
            wait_a_moment(story);
        }
        match story.draw().below(5) {
            0 | 1 => story.cut(&FRONTS, &[reader]),
            2 => story.stop_holding(),
            _ => {}
        }
        if story.draw().chance(0.25) && reader != writer {
            story.pause(reader);
        }
        if is_put_late {
            story.release();
        } else {
            self.change(story, self.item);
        }
    }

    /// While the manager waits, other things happen that could shorten the wait or stretch the
    /// lease.
    fn wait_for_done(&self, story: &mut Story<Shop>, release_by: Duration) {
        let is_done = |story: &Story<Shop>| story.is_idle(SHOPPERS + self.item);
        for _ in 0..story.draw().below(4) {
            let longest = story.one_of(&[ms(10), ms(250)]);
            let time = story.within(ms(0)..longest);
            story.wait_for(time.min(release_by.saturating_sub(story.now())), &is_done);
            let any = story.one_of(&FRONTS);
            match story.draw().below(9) {
                0 => story.release(),
                1 => story.step_wall(self.reader, -60_000_000),
                2 => story.step_wall(self.writer, 60_000_000),
                3 => self.change(story, 1 - self.item),
                4 => Race::repeat_old_messages(story, any),
                5 | 6 => self.read(story, any),
                _ => self.maybe_restart(story, any),
            }
        }
        story.wait_for(release_by.saturating_sub(story.now()), &is_done);
        if !is_done(story) {
            story.release();
            story.wait_for(ms(1_500), &is_done);
        }
    }

    /// Shoppers read as soon as the change is `Done`, and again after the old messages have
    /// arrived.
    fn look_for_old_price(&self, story: &mut Story<Shop>) {
        self.maybe_restart(story, self.reader);
        FRONTS.into_iter().for_each(|front| self.read(story, front));
        story.start(&FRONTS);
        story.release();
        for _ in 0..2 {
            if story.draw().chance(0.3) {
                Race::repeat_old_messages(story, self.reader);
            }
            story.wait(ms(1)..ms(8));
            self.read(story, self.reader);
        }
    }
}
