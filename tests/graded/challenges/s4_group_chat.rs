//! Group Chat: a reply never shows up before its question, even when phones are offline.

use crate::support::group_chat::{
    Convergence, LAST_POST, Offline, PHONES, Promises, QuestionFirst, Users, phones,
    question_and_reply, search, text, with_users,
};
use crate::support::{Failing, disturb, episodes, interrupt, restart, sit_out};
use crate::support::{beside_crashes, beside_scenes, crashing, lossy, under};
use crate::support::{long_outages, long_partitions};
use challenges::given::group_chat::Op;
use challenges::group_chat::Phone;
use node::Addr;
use sim::judge::{Costs, Plot, Progress, Story};
use sim::{After, Faults, Scenario, Strike, Test, grade, ms};

const USERS: Users = Users { think_ms: 300, posts: 0.4, tries: u32::MAX };
/// About 280 posts, as in the budget test, with reads in between.
const BUSY: Users = Users { think_ms: 30, posts: 0.6, ..USERS };
const WRITERS: Users = Users { posts: 0.7, ..USERS };
const PROGRESS: Progress = Progress { invariant: "Progress", within: ms(1_000) };
const AFTER_FAULTS: Convergence = Convergence { calm: ms(2_000), within: ms(2_000) };
const OFFLINE: Offline = Offline(ms(200));

fn chat(users: Users, mixes: Vec<Faults<Phone>>) -> Vec<Scenario<Phone>> {
    under(&with_users(phones(), users), mixes)
}

fn without_faults(t: &mut Test, users: Users, runs: u64) -> Costs {
    let soon = Convergence { calm: ms(0), within: ms(500) };
    t.judge(&chat(users, vec![Faults::none()]), (Promises::default(), OFFLINE, soon), runs)
}

fn tell(t: &mut Test, mixes: Vec<Faults<Phone>>, plots: &[Plot<Phone>], handlers: u64) {
    t.stories(&chat(USERS, mixes), (Promises::default(), PROGRESS, AFTER_FAULTS), plots, handlers);
}

#[test]
pub fn group_chat_works_without_faults() {
    grade("CausalOrder", |t| {
        without_faults(t, Users { think_ms: 100, ..USERS }, 60);
        without_faults(t, Users { think_ms: 40, posts: 0.75, ..USERS }, 20);
    });
}

#[test]
pub fn group_chat_works_with_a_lossy_network() {
    grade("CausalOrder", |t| {
        let promises = (Promises::default(), PROGRESS, AFTER_FAULTS);
        t.search(&chat(WRITERS, beside_scenes()), promises.clone(), search(), 500_000);
        let mut mixes = lossy();
        mixes.push(Faults { wall_step: 0.1, drop: 0.2, ..Faults::none() });
        t.judge(&chat(USERS, mixes), promises.clone(), 1_000);
        let apart = vec![
            Faults::none().after(After::Answer, Strike::Isolate, 0.2),
            Faults { link_gone: 1.0, ..Faults::network() },
        ];
        t.judge(&chat(USERS, apart), (Promises::default(), OFFLINE, AFTER_FAULTS), 200);
        t.judge(&chat(BUSY, long_partitions()), promises.clone(), 36);
        // No post overtakes another, because a phone may drop one that comes too early.
        let in_order = with_users(phones(), USERS).with_delay(ms(1)..ms(1));
        t.stories(&[in_order], promises, &[late_retry, monologue], 20_000);
        tell(t, beside_scenes(), &[|story| short_talk(story, Failing::Network)], 200_000);
    });
}

#[test]
pub fn group_chat_works_with_crashes_and_power_cuts() {
    grade("NothingVanishes", |t| {
        let promises = (Promises::default(), PROGRESS, AFTER_FAULTS);
        let scenarios =
            [WRITERS, Users { tries: 1, ..WRITERS }].map(|it| chat(it, beside_crashes()));
        t.search(&scenarios.concat(), promises.clone(), search().with_crashes(), 500_000);
        let mut mixes = crashing();
        mixes.push(Faults { node_gone: 1.0, drop: 0.3, ..Faults::network() });
        t.judge(&chat(USERS, mixes), promises.clone(), 1_500);
        // After a crash, these users write a new post in place of the one that has no answer.
        let impatient = Users { tries: 1, posts: 0.6, ..USERS };
        let cut = Faults { crash_in_handler: 0.05, down_for: ms(1)..ms(50), ..Faults::none() };
        let mixes = vec![Faults { slow_sync: 0.2, crash: 0.1, ..cut.clone() }, cut];
        t.judge(&chat(impatient, mixes), (Promises::default(), AFTER_FAULTS), 600);
        t.judge(&chat(BUSY, long_outages()), promises, 24);
        tell(t, beside_crashes(), &[|story| short_talk(story, Failing::Machines), relay], 400_000);
    });
}

#[test]
pub fn group_chat_stays_within_the_budget() {
    grade("Budget", |t| {
        // About 280 posts, so that sending the whole chat is expensive.
        let costs = without_faults(t, Users { think_ms: 50, posts: 1.0, ..USERS }, 10);
        let total = costs.total();
        let each = |count| costs.per_operation(count);
        t.cost("bytes sent per operation", each(total.bytes), 300.0, &[]);
        t.cost("messages per operation", each(total.messages), 30.0, &[]);
        t.cost("syncs per operation", each(total.syncs), 15.0, &[]);
    });
}

#[test]
pub fn group_chat_works_in_any_order_of_messages() {
    grade("CausalOrder", |t| {
        for scope in question_and_reply() {
            t.search_orders(&phones(), QuestionFirst::default(), &scope);
        }
        // In the other steps, a user never retries an operation after starting the next one.
        let impatient = with_users(phones(), Users { tries: 1, ..USERS });
        t.stories(&[impatient], (Promises::default(), AFTER_FAULTS), &[overtaken_retry], 20_000);
    });
}

fn post(story: &mut Story<Phone>, phone: Addr) {
    story.ask(phone.0 - 1, phone, &|turn| Op::Post(text(turn)));
    story.wait(ms(1)..ms(3));
}

fn read(story: &mut Story<Phone>, phone: Addr) {
    story.ask(phone.0 - 1, phone, &|_| Op::Read);
    story.wait(ms(1)..ms(3));
}

fn shuffled_phones(story: &mut Story<Phone>) -> [Addr; 3] {
    let mut phones = PHONES;
    phones.sort_by_cached_key(|_| story.draw().bits());
    phones
}

/// Skips ahead to the final reads, because another post could cover up what the story broke.
fn fall_silent(story: &mut Story<Phone>) {
    story.wait_until(LAST_POST);
    story.wake_clients();
}

/// A paused phone wakes up to a post, then many posts from the other phones, and then a retry of
/// the first post.
fn late_retry(story: &mut Story<Phone>) {
    let [ann, ben, cem] = shuffled_phones(story);
    story.pause(ann);
    post(story, ann);
    for _ in 0..story.one_of(&[10, 75, 75]) {
        post(story, ben);
        post(story, cem);
    }
    story.wait(ms(320)..ms(400));
    story.start(&[ann]);
    fall_silent(story);
}

/// A user abandons a post, writes many others, and then retries the first.
fn overtaken_retry(story: &mut Story<Phone>) {
    let ann = story.one_of(&PHONES);
    story.pause(ann);
    post(story, ann);
    story.wait(ms(320)..ms(400));
    story.start(&[ann]);
    for _ in 0..story.one_of(&[2, 10, 150]) {
        post(story, ann);
    }
    story.wait(ms(0)..ms(1_000));
    if let Some(first) = story.calls().first().map(|call| call.op) {
        story.ask(ann.0 - 1, ann, &|_| first);
    }
    fall_silent(story);
}

/// One user writes all posts, and one phone misses the first half.
fn monologue(story: &mut Story<Phone>) {
    let [ann, ben, _] = shuffled_phones(story);
    story.separate(&[ben], &PHONES);
    (0..70).for_each(|_| post(story, ann));
    story.heal();
    (0..70).for_each(|_| post(story, ann));
    fall_silent(story);
}

/// A few questions and replies. The last fault may last until all faults end.
fn short_talk(story: &mut Story<Phone>, failing: Failing) {
    episodes(story, 6, ms(1_700), &|story| {
        let phones = shuffled_phones(story);
        disturb(story, phones[0], failing);
        for _ in 0..=story.draw().below(3) {
            let author = story.one_of(&phones);
            read(story, author);
            post(story, author);
            interrupt(story, &phones, failing);
        }
        if story.draw().chance(0.8) {
            sit_out(story);
        }
        phones.into_iter().for_each(|phone| read(story, phone));
    });
    fall_silent(story);
}

/// Only Ben can give Ann's posts to Cem, and he restarts before he reaches Cem.
fn relay(story: &mut Story<Phone>) {
    let [ann, ben, cem] = shuffled_phones(story);
    story.separate(&[cem], &PHONES);
    for _ in 0..=story.draw().below(4) {
        let author = story.one_of(&[ann, ann, ann, ben, cem]);
        post(story, author);
        story.wait(ms(0)..ms(200));
        read(story, ben);
    }
    if story.draw().chance(0.5) {
        story.stop_forever(ann);
    } else {
        story.separate_forever(ann, cem);
    }
    restart(story, &[ben]);
    interrupt(story, &[ben, cem], Failing::Machines);
    sit_out(story);
    fall_silent(story);
}
