//! Closing Time: an audit sees the balances at a single moment, even if a teller stops in the
//! middle of a transfer.

use crate::support::closing_time::{Bank, ORACLE, STORES, TELLERS, audit, bank, transfer};
use crate::support::closing_time::{promises, search, with_client, with_clients};
use crate::support::{Failing, episodes, idle_client, interrupt, restart, wait_a_moment};
use crate::support::{PATIENT, beside_crashes, beside_scenes, crashing, large, lossy, under};
use crate::support::{long_outages, long_partitions};
use challenges::given::closing_time::{Account, Change, Msg};
use node::Addr;
use sim::FaultKind::NodeGone;
use sim::judge::{Plot, Progress, Story};
use sim::{Checker, Faults, Scenario, Test, grade, ms};

/// With so few accounts, any two transfers share a row.
const FEW: Account = 3;
const MANY: Account = 8;
/// The number of clients that retry. The hasty client, which doesn't, has the next index.
const CLIENTS: u32 = 4;

fn judge(accounts: Account) -> impl Checker<Bank> {
    (promises(accounts), Progress { invariant: "Progress", within: ms(5_000) })
}

fn small_bank(mixes: Vec<Faults<Bank>>) -> Vec<Scenario<Bank>> {
    under(&with_clients(FEW, CLIENTS, 500), mixes)
}

fn judge_large(t: &mut Test, mixes: Vec<Faults<Bank>>) {
    t.judge(&large(&[with_clients(MANY, 7, 40)], mixes), (promises(MANY), PATIENT), 6);
}

/// Returns faults under which a request often takes longer than a lock lasts, and its duplicate
/// arrives first.
fn sluggish() -> Faults<Bank> {
    Faults { drop: 0.1, duplicate: 0.1, late: 0.3, late_by: ms(1)..ms(200), ..Faults::none() }
}

fn tell(t: &mut Test, plot: Plot<Bank>, handlers: u64) {
    let copies = Faults { duplicate: 0.1, late: 0.2, late_by: ms(1)..ms(25), ..Faults::none() };
    t.stories(&small_bank(vec![Faults::none(), copies]), judge(FEW), &[plot], handlers);
}

/// Adds a client that audits at teller 3. The other clients begin elsewhere, so GentleAudit applies
/// to that teller.
fn with_auditor(scenario: Scenario<Bank>) -> Scenario<Bank> {
    with_client(scenario, &TELLERS[2..], 100, audit)
}

#[test]
pub fn closing_time_works_without_faults() {
    grade("Linearizable", |t| {
        let add = |run, _| with_client(run, &TELLERS[..2], 300, |turn| transfer(turn, 0, FEW));
        t.judge(&[with_auditor((0..3).fold(bank(FEW), add))], judge(FEW), 40);
    });
}

#[test]
pub fn closing_time_works_with_a_lossy_network() {
    grade("Linearizable", |t| {
        tell(t, |story| slow_teller(story, Failing::Network), 1_000_000);
        tell(t, tellers_take_turns, 800_000);
        let mut mixes = lossy();
        mixes.push(sluggish());
        t.judge(&small_bank(mixes), judge(FEW), 200);
        t.search(&small_bank(beside_scenes()), judge(FEW), search(), 150_000);
        judge_large(t, long_partitions());
    });
}

#[test]
pub fn closing_time_works_with_crashes_and_power_cuts() {
    grade("Linearizable", |t| {
        tell(t, |story| slow_teller(story, Failing::Machines), 800_000);
        let mut mixes = crashing();
        mixes.push(Faults { node_gone: 1.0, ..sluggish() }.only(NodeGone, &TELLERS));
        mixes.push(Faults { crash: 0.3, down_for: ms(1)..ms(3), ..sluggish() });
        t.judge(&small_bank(mixes), judge(FEW), 300);
        t.search(&small_bank(beside_crashes()), judge(FEW), search().with_crashes(), 150_000);
        judge_large(t, long_outages());
    });
}

#[test]
pub fn closing_time_stays_within_the_budget() {
    grade("Budget", |t| {
        // No transfer waits for another, and an audit never finds the bank at rest.
        let add = |run, first| with_client(run, &TELLERS[..2], 1, move |it| transfer(it, first, 2));
        let busy = with_auditor((0..MANY).step_by(2).fold(bank(MANY), add));
        let costs = t.judge(&[busy], judge(MANY), 9);
        t.cost("messages per operation", costs.per_operation(costs.total().messages), 60.0, &[]);
        t.cost("median operation, ms", costs.latency_ms(), 150.0, &[]);
        t.cost("slowest operation of a run, ms", costs.longest_wait_ms(), 1_000.0, &[]);
    });
}

/// Has an idle client audit with probability `audits`, and pay otherwise.
fn ask(story: &mut Story<Bank>, teller: Addr, audits: f64) {
    let client = idle_client(story, 0..CLIENTS);
    match story.draw().chance(audits) {
        true => story.ask(client, teller, &audit),
        false => story.ask(client, teller, &|turn| transfer(turn, 0, FEW)),
    }
}

/// Waits until a node sends a message of this kind, but at most for `limit` ms.
fn wait_for_message(story: &mut Story<Bank>, node: Addr, limit: u64, fits: fn(&Msg) -> bool) {
    let old = story.last_sent(node).copied();
    let is_new = |msg: &Msg| Some(*msg) != old && fits(msg);
    story.wait_for(ms(limit), &|story| story.last_sent(node).is_some_and(is_new));
}

/// Lets a teller send a random number of requests, fewer than `limit`.
fn let_work(story: &mut Story<Bank>, teller: Addr, limit: u64) {
    for _ in 0..story.draw().below(limit) {
        wait_for_message(story, teller, 12, |_| true);
    }
}

/// The teller stops, or some of its next requests stay in the network.
fn stall(story: &mut Story<Bank>, teller: Addr, failing: Failing) {
    let one = story.one_of(&[STORES[0], STORES[0], STORES[1], STORES[1], ORACLE]);
    match story.draw().below(6) {
        0 | 1 => story.pause(teller),
        2 => story.hold(&[teller], &STORES),
        3 | 4 => story.hold(&[teller], &[one]),
        _ => story.hold(&[one], &[teller]),
    }
    if failing == Failing::Machines {
        let_work(story, teller, 4);
        match story.draw().below(4) {
            0 if teller != TELLERS[0] => story.stop_forever(teller),
            0 | 1 => restart(story, &[teller]),
            2 => restart(story, &[one]),
            _ => restart(story, &STORES),
        }
    }
}

/// A teller stalls in the middle of a transfer. It goes on just when another teller cleans up after
/// it, or retries its transfer.
fn slow_teller(story: &mut Story<Bank>, failing: Failing) {
    episodes(story, 3, ms(1_300), &|story| {
        let first = story.draw().below(3) as usize;
        let [slow, next, third] = [0, 1, 2].map(|it| TELLERS[(first + it) % 3]);
        let patient = idle_client(story, 0..CLIENTS);
        let client = story.one_of(&[patient, patient, CLIENTS]);
        story.ask(client, slow, &|turn| transfer(turn, 0, FEW));
        let_work(story, slow, 9);
        stall(story, slow, failing);

        // The lock is fresh, it has expired, or the client is about to retry.
        let time = story.one_of(&[0, 110, 110, 270]);
        story.wait(ms(time)..ms(time + 30));
        let rival = story.one_of(&[next, third]);
        for _ in 0..story.draw().below(3) {
            ask(story, rival, 0.6);
        }
        if story.draw().chance(0.3) {
            let undoes = |it: &Msg| matches!(it, Msg::Write { change: Change::Unlock, .. });
            wait_for_message(story, rival, 150, undoes);
        }
        let requests = story.one_of(&[4, 8, 24]);
        let_work(story, rival, requests);
        if story.draw().chance(0.5) {
            story.pause(rival);
        }

        story.start(&[slow]);
        story.release();
        let_work(story, slow, 10);
        if story.draw().chance(0.3) {
            ask(story, third, 0.8);
            interrupt(story, &story.nodes(), failing);
        }
        wait_a_moment(story);
        story.recover();
        story.wait(ms(0)..ms(100));
    });
    close(story);
}

/// Only one teller runs at a time, for a few requests. So each acts on rows that the others have
/// changed since it read them.
fn tellers_take_turns(story: &mut Story<Bank>) {
    TELLERS.into_iter().for_each(|teller| story.pause(teller));
    episodes(story, 40, ms(1_800), &|story| {
        let teller = story.one_of(&TELLERS);
        story.start(&[teller]);
        if story.draw().chance(0.4) {
            ask(story, teller, 0.4);
        }
        let_work(story, teller, 10);
        story.pause(teller);
        let time = story.one_of(&[0, 0, 0, 100]);
        story.wait_until(story.now() + ms(time));
    });
    close(story);
}

/// Ends the story with an audit, which shows what it left in the rows. Sometimes a transfer runs
/// into the leftover locks by itself first.
fn close(story: &mut Story<Bank>) {
    story.recover();
    for audits in [0.6, 1.0] {
        story.wait_for(ms(2_000), &|story| (0..CLIENTS).all(|client| story.is_idle(client)));
        ask(story, TELLERS[0], audits);
    }
}
