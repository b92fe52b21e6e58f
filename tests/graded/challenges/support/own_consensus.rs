//! The clusters, the clients and the promises of Your Own Consensus.

use super::support::{
    PATIENT, beside_crashes, beside_scenes, crashing, empty_scenario, large, lossy,
};
use super::support::{idle_client, long_outages, long_partitions, probing, restart};
use challenges::given::own_consensus::{Config, Id, Key, Op, Ret};
use challenges::own_consensus::Server;
use node::{Addr, Node, OpId};
#[allow(unused_imports)] // unless the learner has removed `Debug`
use sim::internal::{Map, WithoutDebug as _};
use sim::judge::{Linearizable, Progress, Search, Service, Story, operations};
use sim::linear::Model;
use sim::{
    After, Ask, Checker, Faults, Retries, Scenario, SimTime, Step, Strike, Test, Turn, Violation,
    ms,
};
use std::any::Any;
use std::ops::Range;
use std::time::Duration;

/// A server of any design.
pub trait Store: Node<Op = Op, Ret = Ret, Config: From<Config>> {}
impl<N: Node<Op = Op, Ret = Ret, Config: From<Config>>> Store for N {}

pub const SERVERS: [Addr; 5] = [Addr(1), Addr(2), Addr(3), Addr(4), Addr(5)];
const PROMISES: (AtMostOnce, Linearizable<Texts>, Progress) =
    (AtMostOnce, Linearizable(Texts), Progress { invariant: "Progress", within: ms(2_500) });

/// Long enough for several changes of the leader.
const FAULTS_FOR: Duration = ms(4_000);
/// How late the chapter allows a message to be.
const MAX_DELAY: Duration = ms(1_000);
const KEYS: [Key; 3] = [0, 1, 2];
/// In a value, each letter shows which client has appended it.
const LETTERS: [&str; 3] =
    ["abcdefghijklmnopqrstuvwxyz", "ABCDEFGHIJKLMNOPQRSTUVWXYZ", "0123456789"];

/// A cluster without clients.
pub fn cluster<N: Store>(size: usize) -> Scenario<N> {
    let servers = &SERVERS[..size];
    let add = |run: Scenario<N>, server: &Addr| {
        let config = Config { servers: servers.to_vec() };
        run.node(*server, format!("server {}", server.0), "server", config.into())
    };
    let mut run = empty_scenario("Your Own Consensus").lasting(FAULTS_FOR, ms(3_000));
    // The compiler can only tell whether a type has `Debug` if it's the learner's concrete type.
    if let Some(run) = (&mut run as &mut dyn Any).downcast_mut::<Scenario<Server>>() {
        *run = run.clone().showing_fields();
    }
    servers.iter().fold(run, add).success(|ret| *ret != Ret::TryAgain)
}

/// Returns a cluster with three clients that wait up to `think` ms between operations. An operation
/// starts at a random server with probability `roams`, and otherwise at the server that responded
/// last.
fn with_clients<N: Store>(size: usize, think: u64, roams: f64) -> Scenario<N> {
    let servers = &SERVERS[..size];
    let client = move |turn: &Turn<'_, N>| {
        let (id, key) = (Id(turn.client, turn.nth + 1), *turn.one_of(1, &KEYS));
        let letter = LETTERS[turn.client as usize].chars().cycle().nth(turn.nth as usize)?;
        let op = match turn.draw.again(2).chance(0.6) {
            true => Op::Append { id, key, letter },
            false => Op::Get { id, key },
        };
        let last = turn.past().next().filter(|_| !turn.draw.again(3).chance(roams));
        let node = last.map_or(*turn.one_of(4, servers), |call| call.node);
        Some(Ask { node, op, after: ms(turn.draw.below(think)) })
    };
    (0..3)
        .fold(cluster(size), |run, number| run.client(format!("client {number}"), client))
        .retrying(Retries::new(Texts::is_try_again).among(servers))
}

/// Returns a cluster with the three clients, plus a reader that tries each `Get` once at a random
/// server. The reader is there to run into a deposed leader.
fn under<N: Store>(size: usize, faults: Faults<N>) -> Scenario<N> {
    let reader = move |turn: &Turn<'_, N>| {
        let op = Op::Get { id: Id(turn.client, turn.nth + 1), key: *turn.one_of(1, &KEYS) };
        let (node, after) = (*turn.one_of(2, &SERVERS[..size]), ms(turn.draw.below(120)));
        (turn.now + after < SimTime::default() + FAULTS_FOR).then_some(Ask { node, op, after })
    };
    with_clients(size, 300, 0.2)
        .client("reader", reader)
        .retrying(Retries { most: 1, ..Retries::new(Texts::is_try_again) })
        .with_faults(faults)
}

/// An `Append` with probability `writes`, and otherwise a `Get`.
fn operation<N: Store>(turn: &Turn<'_, N>, key: Key, writes: f64) -> Option<Op> {
    let (id, client) = (Id(turn.client, turn.nth + 1), turn.client as usize);
    let letter = LETTERS[client % 3].chars().cycle().nth(client / 3 * 5 + turn.nth as usize)?;
    Some(match turn.draw.again(2).chance(writes) {
        true => Op::Append { id, key, letter },
        false => Op::Get { id, key },
    })
}

/// Returns a cluster whose clients use `keys` keys, wait up to `think` ms between operations, and
/// stop after `most` operations.
fn with_many<N: Store>(
    size: usize,
    (clients, keys): (u32, u64),
    think: u64,
    most: u64,
) -> Scenario<N> {
    let servers = &SERVERS[..size];
    let client = move |turn: &Turn<'_, N>| {
        let op = operation(turn, turn.draw.again(1).below(keys) as Key, 0.8)?;
        let last = turn.past().next().filter(|_| turn.draw.again(3).chance(0.7));
        let node = last.map_or(*turn.one_of(4, servers), |call| call.node);
        (turn.nth < most).then(|| Ask { node, op, after: ms(turn.draw.below(think)) })
    };
    (0..clients)
        .fold(cluster(size), |run, number| run.client(format!("client {number}"), client))
        .retrying(Retries::new(Texts::is_try_again).among(servers))
}

/// The runs of a search, all on one key.
fn scenarios<N: Store>(mixes: Vec<Faults<N>>) -> Vec<Scenario<N>> {
    let of_size = |size| super::support::under(&with_many(size, (6, 1), 300, 100), mixes.clone());
    [3, 3, 3, 3, 3, 5].map(of_size).concat()
}

/// The runs in which a server leads twice. Most have five servers, because among three, an entry
/// that one follower has acknowledged is already on a majority.
fn comebacks<N: Store>() -> Vec<Scenario<N>> {
    // Only five clients share a key, because checking many concurrent appends to one key takes too
    // long.
    let of_size = |(size, keys, writes): (usize, u32, f64)| {
        let servers = &SERVERS[..size];
        let client = move |turn: &Turn<'_, N>| {
            let op = operation(turn, KEYS[(turn.client % keys) as usize], writes)?;
            Some(Ask { node: *turn.one_of(4, servers), op, after: ms(turn.draw.below(300)) })
        };
        (0..5 * keys)
            .fold(cluster(size), |run, number| run.client(format!("client {number}"), client))
            .retrying(Retries::new(Texts::is_try_again).among(servers))
    };
    [(5, 2, 0.9), (5, 1, 0.9), (5, 1, 0.4), (3, 1, 0.4)].map(of_size).into()
}

/// A probe reads or appends.
fn search<N: Store>() -> Search<N> {
    probing(|turn, _| operation(turn, 0, 0.4))
        .echoes_within(MAX_DELAY)
        .to_the_end(0.03)
        .without_encoding()
}

/// Answers to an earlier term arrive in a later one. These runs ask both sides anyway, so the probe
/// asks nothing.
fn old_answers<N: Store>() -> Search<N> {
    probing(|_, _| None).echoes_within(MAX_DELAY).aiming_at_old_answers().without_encoding()
}

/// Returns scenarios with a long log, and scenarios with many clients.
fn large_runs<N: Store>(mixes: Vec<Faults<N>>) -> Vec<Scenario<N>> {
    large(&[with_many(3, (4, 8), 60, 80), with_many(3, (30, 8), 700, 10)], mixes)
}

/// Two thirds of the runs have three servers, where fewer faults are enough for a mistake to show.
fn clusters<N: Store>(mixes: &[Faults<N>]) -> Vec<Scenario<N>> {
    let sizes = |faults: &Faults<N>| [3, 3, 5].map(|size| under(size, faults.clone()));
    mixes.iter().flat_map(sizes).collect()
}

/// So many messages are late that elections overlap.
fn sluggish<N: Store>() -> Faults<N> {
    Faults { drop: 0.15, duplicate: 0.1, late: 0.6, late_by: ms(1)..ms(500), ..Faults::none() }
}

/// Leaders are cut off soon after a write, so the logs differ.
fn stormy<N: Store>() -> Faults<N> {
    let network = Faults { drop: 0.1, late: 0.1, late_by: ms(1)..ms(1_000), ..Faults::none() };
    Faults { partition: 0.1, partition_for: ms(200)..ms(700), ..network }
        .after(After::Answer, Strike::Isolate, 0.1)
        .after(After::Sync, Strike::Isolate, 0.03)
}

/// Many short partitions, and answers to an earlier election that arrive in a later one.
fn echoing<N: Store>() -> Faults<N> {
    let late = Faults { late: 0.4, late_by: ms(100)..ms(800), ..Faults::none() };
    Faults { drop: 0.1, duplicate: 0.3, partition: 0.4, partition_for: ms(100)..ms(500), ..late }
}

/// Replaces a step's scenarios with others, such as one for each configuration of a design.
pub type Vary<N> = fn(Vec<Scenario<N>>) -> Vec<Scenario<N>>;

pub fn check_without_faults<N: Store>(t: &mut Test, vary: Vary<N>) {
    t.judge(&vary(clusters(&[Faults::none()])), PROMISES, 40);
}

pub fn check_lossy_network<N: Store>(t: &mut Test, vary: Vary<N>) {
    t.search(&vary(scenarios(beside_scenes())), PROMISES, search(), 2_600_000);
    let mut mixes = lossy();
    mixes.extend([sluggish(), stormy(), echoing(), echoing()]);
    t.judge(&vary(clusters(&mixes)), PROMISES, 360);
    t.judge(&vary(large_runs(long_partitions())), (AtMostOnce, Linearizable(Texts), PATIENT), 12);
    t.search(&vary(comebacks()), PROMISES, old_answers(), 900_000);
}

pub fn check_crashes<N: Store>(t: &mut Test, vary: Vary<N>) {
    t.search(&vary(scenarios(beside_crashes())), PROMISES, search().with_crashes(), 2_600_000);
    let short = |faults| Faults { down_for: ms(1)..ms(100), postponed_syncs: 1.0, ..faults };
    let mut mixes = crashing();
    mixes.extend([
        Faults { node_gone: 1.0, ..Faults::network() },
        Faults { crash: 0.15, ..short(sluggish()) }.after(After::Sync, Strike::Restart, 0.1),
        Faults { crash_in_handler: 0.02, power_cut: 0.03, ..short(stormy()) },
    ]);
    t.judge(&vary(clusters(&mixes)), PROMISES, 420);
    t.judge(&vary(large_runs(long_outages())), (AtMostOnce, Linearizable(Texts), PATIENT), 8);
    t.search(&vary(comebacks()), PROMISES, old_answers().with_crashes(), 200_000);
    t.stories(&vary([3, 3, 3, 5].map(with_prompted).into()), PROMISES, &[bare_majorities], 300_000);

    // A short backlog comes first, because its failures are much easier to replay.
    let short = |story: &mut Story<N>| old_backlog(story, &[6]);
    t.stories(&vary(vec![with_hasty_clients()]), PROMISES, &[short], 50_000);
    let long = |story: &mut Story<N>| old_backlog(story, &[20, 50, HASTY.len() - 1]);
    let patient = vary(large(&[with_hasty_clients()], vec![Faults::none()]));
    t.stories(&patient, (AtMostOnce, Linearizable(Texts), PATIENT), &[long], 300_000);
    t.stories(&vary(vec![with_prompted(5)]), PROMISES, &[old_acknowledgments], 150_000);
    t.stories(&vary(vec![fast_and_drifting()]), PROMISES, &[early_successor], 200_000);
}

/// The fourth step.
pub fn check_budget<N: Store>(t: &mut Test) {
    let busy = t.judge(&[busy::<N>()], PROMISES, 20);
    let recovery = t.judge(&[losing_a_server::<N>()], PROMISES, 40);
    let total = busy.total();
    let (messages, syncs) = (busy.per_operation(total.messages), busy.per_operation(total.syncs));
    t.cost("messages per operation", messages, 40.0, &[]);
    t.cost("syncs per operation", syncs, 15.0, &[]);
    t.cost("median operation, ms", busy.latency_ms(), 80.0, &[]);
    let slowest = recovery.longest_wait_ms();
    t.cost("slowest operation with a crash, ms", slowest, 1_500.0, &[]);
}

/// Returns three servers without faults, and clients that barely pause between operations.
fn busy<N: Store>() -> Scenario<N> {
    with_clients(3, 60, 0.0)
}

/// A server that has just answered crashes, and stays down until the faults end.
fn losing_a_server<N: Store>() -> Scenario<N> {
    let faults = Faults { down_for: FAULTS_FOR..FAULTS_FOR + ms(1), max_down: 1, ..Faults::none() };
    with_clients(3, 200, 0.0).with_faults(faults.after(After::Answer, Strike::Crash, 0.05))
}

/// The specification: how a single server would respond.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Texts;

impl Model for Texts {
    type Op = Op;
    type Ret = Ret;
    type Key = Key;
    type State = String;

    fn key(&self, op: &Op) -> Key {
        let (Op::Get { key, .. } | Op::Append { key, .. }) = op;
        *key
    }

    fn start(&self, _: &Key) -> String {
        String::new()
    }

    fn apply(&self, value: &String, op: &Op, ret: Option<&Ret>) -> Option<String> {
        let mut value = value.clone();
        if let Op::Append { letter, .. } = op {
            value.push(*letter);
        }
        ret.is_none_or(|ret| matches!(ret, Ret::Value(told) if *told == value)).then_some(value)
    }

    fn only_reads(&self, op: &Op, _: &Ret) -> bool {
        matches!(op, Op::Get { .. })
    }
}

impl Service for Texts {
    const INVARIANT: &'static str = "Linearizable";

    fn is_try_again(ret: &Ret) -> bool {
        *ret == Ret::TryAgain
    }
}

/// Checks that no `Append` takes effect twice. Linearizability implies this, but this checker's
/// report names the `Append` and shows its attempts.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct AtMostOnce;

impl<N: Store> Checker<N> for AtMostOnce {
    fn after(&mut self, _: &Step<'_, N>) -> Result<(), Violation> {
        Ok(())
    }

    fn so_far(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        self.at_end(step)
    }

    fn at_end(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        let all = operations(step.calls(), Texts::is_try_again);
        let mut asked: Map<(Key, char), Vec<OpId>> = Map::new();
        for operation in &all {
            if let Op::Append { key, letter, .. } = operation.op() {
                asked.entry((*key, *letter)).or_default().push(operation.id());
            }
        }
        for reader in &all {
            let (Some(answer), Some(Ret::Value(value))) = (reader.answer, reader.ret()) else {
                continue;
            };
            let key = Texts.key(reader.op());
            for letter in value.chars() {
                let count = value.chars().filter(|other| *other == letter).count();
                if count > 1
                    && let Some(appends) = asked.get(&(key, letter)).filter(|it| it.len() < count)
                {
                    let text = format!(
                        "an Append of {letter:?} took effect twice: key {key} is {value:?}"
                    );
                    let about = appends.iter().copied().chain([reader.id()]);
                    let violation = Violation::new("AtMostOnce", text).at([reader.last.node]);
                    return Err(violation.about(about).since(answer.at));
                }
            }
        }
        Ok(())
    }
}

/// The client that reads in a story. The ones before it append.
const READER: u32 = 10;

/// Returns a cluster for stories, whose clients only send a request when the plot tells them to.
fn with_prompted<N: Store>(size: usize) -> Scenario<N> {
    (0..READER)
        .fold(cluster(size), |run, number| run.client(format!("client {number}"), |_| None))
        .retrying(Retries::new(Texts::is_try_again).among(&SERVERS[..size]))
        .client("reader", |_| None)
        .retrying(Retries { most: 1, ..Retries::new(Texts::is_try_again) })
}

/// One bare majority follows another, and the two share only one server, which may restart in
/// between. Leaders that are cut off collect entries, so the longest log is often not the newest.
/// The last leader never comes back, and the others must go on with such logs.
fn bare_majorities<N: Store>(story: &mut Story<N>) {
    let servers = story.nodes();
    let mut majority = servers.clone();
    let mut leader = find_leader(story, &majority);
    let mut is_new = false;
    for _ in 0..story.one_of(&[1, 4, 12, 12]) {
        story.begin_episode();
        if story.now() > FAULTS_FOR - ms(500) {
            break;
        }
        let follower = story.one_of(&without(&majority, &[leader]));
        let stays = is_new && story.draw().chance(0.5);
        let shared = if stays { leader } else { follower };
        // The minority joins the shared server. At first there is no minority, so other followers
        // join.
        let candidates =
            [vec![shared], without(&servers, &majority), without(&majority, &[shared, leader])];
        majority = candidates.concat()[..=servers.len() / 2].to_vec();
        story.heal();
        story.separate(&majority, &without(&servers, &majority));
        if stays {
            // The replaced leader must now overwrite its entries, and its acknowledgment commits
            // this append.
            append(story, leader);
            wait_for_answer(story, &majority, ms(200));
        } else {
            if story.draw().chance(0.7) {
                restart(story, &[shared]);
            }
            leader = replace_leader(story, leader, &majority);
        }
        is_new = !stays;
    }
    story.begin_episode();
    story.stop_forever(leader);
    story.heal();
    story.wait_until(FAULTS_FOR);
    for client in 0..4 {
        let server = story.one_of(&servers);
        ask(story, client, server, 0.0);
    }
}

/// The old leader gets appends that it can't commit, while the majority elects a new one. The
/// clients wait 300 ms before they retry at the new leader, so until then the old log can be the
/// longer one.
fn replace_leader<N: Store>(story: &mut Story<N>, old: Addr, majority: &[Addr]) -> Addr {
    let count = story.draw().below(7);
    // In some designs, a leader without a majority soon steps down.
    let early = story.one_of(&[0, count]);
    story.wait(ms(50)..ms(140));
    (0..early).for_each(|_| append(story, old));
    let new = find_leader(story, majority);
    (early..count).for_each(|_| append(story, old));
    new
}

/// The reader asks these servers in turn. The first that gives any client a value counts as the
/// leader.
fn find_leader<N: Store>(story: &mut Story<N>, servers: &[Addr]) -> Addr {
    for server in servers.iter().cycle().take(50) {
        // After the faults, Progress would demand an answer to the reader's only try.
        if story.now() >= FAULTS_FOR {
            break;
        }
        let earlier = story.calls().len();
        ask(story, READER, *server, 0.0);
        // A leader that has a lease answers before we can start to wait.
        let answer = story.calls().get(earlier).and_then(|call| call.answer());
        if matches!(answer, Some(Ret::Value(_))) {
            return *server;
        }
        if let Some(leader) = wait_for_answer(story, servers, ms(25)) {
            return leader;
        }
    }
    servers[0]
}

/// Waits until one of these servers answers with a value, and returns that server.
fn wait_for_answer<N: Store>(
    story: &mut Story<N>,
    servers: &[Addr],
    limit: Duration,
) -> Option<Addr> {
    let since = Some(SimTime::default() + story.now());
    let first_open = story.calls().iter().take_while(|call| call.done || call.gone).count();
    let answering = |story: &Story<N>| {
        (story.calls()[first_open..].iter())
            .filter(|call| call.answered() > since && call.answer() != Some(&Ret::TryAgain))
            .map(|call| call.node)
            .find(|server| servers.contains(server))
    };
    story.wait_for(limit, &|story| answering(story).is_some());
    answering(story)
}

fn append<N: Store>(story: &mut Story<N>, server: Addr) {
    let client = idle_client(story, 0..READER);
    ask(story, client, server, 1.0);
}

/// As in [`comebacks`], five clients append to each key.
fn ask<N: Store>(story: &mut Story<N>, client: u32, server: Addr, writes: f64) {
    let key = KEYS[client as usize % 2];
    story.ask(client, server, &|turn| operation(turn, key, writes).expect("the letters repeat"));
}

fn without(servers: &[Addr], some: &[Addr]) -> Vec<Addr> {
    servers.iter().copied().filter(|server| !some.contains(server)).collect()
}

/// The clients that try one `Append` and leave. There are enough for a backlog that doesn't fit
/// into one message, even if a message holds a hundred entries.
const HASTY: Range<u32> = READER + 1..READER + 112;

/// Returns three servers, with the clients of a story and the [`HASTY`] ones.
fn with_hasty_clients<N: Store>() -> Scenario<N> {
    let add = |run: Scenario<N>, number| run.client(format!("hasty client {number}"), |_| None);
    let once = Retries { most: 1, ..Retries::new(Texts::is_try_again) };
    HASTY.fold(with_prompted(3), add).retrying(once)
}

/// Figure 8 of the Raft paper. A leader returns with a backlog from its earlier term, and is cut
/// off while it copies that backlog to a voter. Part of the backlog is then on a majority, but a
/// rival with a newer log can still overwrite it.
fn old_backlog<N: Store>(story: &mut Story<N>, lengths: &[usize]) {
    // A server that applied an overwritten entry may reject its leader's messages forever, and ten
    // seconds of that don't fit into a test's limits on memory and output.
    story.limit_trace(12_000);
    story.keep_messages();
    let servers = story.nodes();
    let leader = find_leader(story, &servers);
    let connect_only = |story: &mut Story<N>, pair: [Addr; 2]| {
        story.begin_episode();
        story.heal();
        story.separate(&pair, &without(&servers, &pair));
    };

    let followers = without(&servers, &[leader]);
    story.wait(ms(10)..ms(60));
    connect_only(story, [followers[0], followers[1]]);
    let backlog = story.one_of(lengths);
    for client in HASTY.skip(1).take(backlog) {
        // Only the first letter has to be seen later. The others get their own keys, because
        // checking many unanswered appends to one key takes too long.
        let key = if client == HASTY.start + 1 { 0 } else { client as Key };
        append_once(story, client, leader, key);
    }
    let (rival, voter) = elect_alone(story, followers[0], followers[1]);
    append_once(story, HASTY.start, rival, 1);

    // An election takes the voter a few messages, and each later one can confirm some entries.
    connect_only(story, [leader, voter]);
    let most = story.one_of(&[6, 6, 12, backlog as u64]);
    let messages = 3 + story.draw().below(most) as usize;
    wait_for_messages(story, voter, leader, messages);

    // If the first leader took the backlog for committed, only its own state shows that. It gets a
    // newer log than the voter's, so that it has to lead in the end.
    for (client, server) in [(0, voter), (2, leader)] {
        connect_only(story, [rival, server]);
        let current = find_leader(story, &[rival, server]);
        ask(story, client, current, 1.0);
        story.wait_for(ms(300), &|story| story.is_idle(client));
    }
    story.begin_episode();
    story.stop_forever(rival);
    story.heal();
    story.wait_until(FAULTS_FOR);
    ask(story, 4, leader, 0.0);
}

/// Lets one of the two servers win the other's vote, and cuts their link before the winner can send
/// any entries. Returns the winner and the voter.
fn elect_alone<N: Store>(story: &mut Story<N>, a: Addr, b: Addr) -> (Addr, Addr) {
    let sent = |story: &Story<N>| [story.count_sent(a, b), story.count_sent(b, a)];
    let before = sent(story);
    story.wait_for(ELECTION_TIME, &|story| sent(story) != before);
    let (winner, voter) = if sent(story)[0] > before[0] { (a, b) } else { (b, a) };

    // With a pre-vote, the real vote is the second reply.
    let replies = story.one_of(&[1, 1, 2]);
    wait_for_messages(story, voter, winner, replies);
    story.separate(&[winner], &[voter]);
    story.wait(ms(6)..ms(10));
    (winner, voter)
}

/// How long a story waits for an election whose outcome no client can see.
const ELECTION_TIME: Duration = ms(1_200);

/// Waits until `sender` has sent `count` more messages to `receiver`. The last is still in flight.
fn wait_for_messages<N: Store>(story: &mut Story<N>, sender: Addr, receiver: Addr, count: usize) {
    let total = story.count_sent(sender, receiver) + count;
    story.wait_for(ELECTION_TIME, &|story| story.count_sent(sender, receiver) >= total);
}

fn append_once<N: Store>(story: &mut Story<N>, client: u32, server: Addr, key: Key) {
    story.ask(client, server, &|_| Op::Append { id: Id(client, 1), key, letter: '!' });
}

/// A leader's appends only reach one witness, and a rival takes over. When the first leader
/// returns, it only reaches one helper, but the witness's old acknowledgments arrive again. If it
/// counts them, it commits with two of five servers, and the other three can decide differently.
fn old_acknowledgments<N: Store>(story: &mut Story<N>) {
    story.keep_messages();
    let servers = story.nodes();
    let leader = find_leader(story, &servers);
    let mut followers = without(&servers, &[leader]);
    followers.rotate_left(story.draw().below(4) as usize);
    let [witness, rival, helper, voter] = followers[..] else {
        panic!("this story needs five servers");
    };
    story.wait(ms(10)..ms(60));

    // All the clients have even numbers, so they share a key with the reader.
    story.begin_episode();
    story.crash(&[helper, voter]);
    story.separate(&[rival], &[witness]);
    story.cut(&[leader], &[rival]);
    let first_append = story.now();
    for client in [0, 2, 4] {
        ask(story, client, leader, 1.0);
    }
    elect(story, rival, &[helper, voter]);
    story.crash(&[helper, voter]);

    // In Raft, an old acknowledgment only does harm if the rival has overwritten the leader's
    // entries. In Multi-Paxos, the leader has to miss the rival's, and propose its own again.
    story.begin_episode();
    if story.draw().chance(0.5) {
        story.cut(&[rival], &[leader]);
    }
    story.wait(ms(10)..ms(15));
    ask(story, 6, rival, 1.0);
    story.wait(ms(10)..ms(15));
    story.crash(&[rival, witness]);
    story.heal();

    story.begin_episode();
    elect(story, leader, &[helper, voter]);
    story.crash(&[voter]);
    story.wait(ms(10)..ms(15));
    ask(story, 8, leader, 1.0);
    story.wait(ms(15)..ms(30));
    story.repeat(leader, first_append.max(story.now().saturating_sub(MAX_DELAY)), 100);
    story.wait(ms(10)..ms(15));

    story.begin_episode();
    let others = [witness, rival, voter];
    story.separate(&[leader, helper], &others);
    story.start(&others);
    find_leader(story, &others);

    // If no client was still waiting, only the first leader's own state shows what it decided.
    story.begin_episode();
    story.heal();
    story.wait(ms(100)..ms(200));
    story.crash(&followers);
    elect(story, leader, &followers);
    find_leader(story, &[leader]);
}

/// Restarts the crashed `voters` when `candidate` asks for their votes, so that their own timeouts
/// can't come first. Returns while the last vote is in flight.
fn elect<N: Store>(story: &mut Story<N>, candidate: Addr, voters: &[Addr]) {
    // The candidate may still be replying to messages that were in flight.
    story.wait(ms(10)..ms(15));
    wait_for_messages(story, candidate, voters[0], 1);
    story.start(voters);

    // With a pre-vote, the real vote is the second reply.
    let replies = story.one_of(&[1, 1, 2]);
    let sent = |story: &Story<N>, voter: &Addr| story.count_sent(*voter, candidate);
    let totals: Vec<usize> = voters.iter().map(|voter| sent(story, voter) + replies).collect();
    story.wait_for(ELECTION_TIME, &|story| {
        voters.iter().zip(&totals).all(|(voter, total)| sent(story, voter) >= *total)
    });
}

/// Returns three servers whose clocks drift. Every message takes the shortest time, because slower
/// ones would make up for the drift.
fn fast_and_drifting<N: Store>() -> Scenario<N> {
    with_prompted(3).with_delay(ms(1)..ms(1)).with_faults(Faults { drift: 1.0, ..Faults::none() })
}

/// A leader is cut off, and a rival takes over as soon as the voter lets it. If the voter forgets
/// the leader's lease in a restart, or its clock ends the lease first, the old leader still answers
/// a read after the rival's first append.
fn early_successor<N: Store>(story: &mut Story<N>) {
    story.keep_messages();
    let servers = story.nodes();
    let leader = find_leader(story, &servers);
    let [rival, voter] = without(&servers, &[leader])[..] else {
        panic!("this story needs three servers");
    };
    story.wait(ms(10)..ms(60));

    // The rival's timeout has to pass while the voter still renews the lease.
    story.begin_episode();
    story.separate(&[leader], &[rival]);
    story.hold(&[rival], &[voter]);
    wait_for_messages(story, rival, voter, 1);
    let campaign = story.now();
    // In some designs, only an operation renews the lease.
    if story.draw().chance(0.5) {
        find_leader(story, &[leader]);
    }

    story.begin_episode();
    story.separate(&[leader], &[voter]);
    if story.draw().chance(0.5) {
        restart(story, &[voter]);
    }
    story.release();
    append_when_elected(story, rival, voter, campaign);
    ask(story, 2, leader, 0.0);
    story.recover();
}

/// Redelivers the `candidate`'s messages to the `voter` every millisecond, starting with those sent
/// at `since`, until an append at the candidate has its answer or those messages are too old.
fn append_when_elected<N: Store>(
    story: &mut Story<N>,
    candidate: Addr,
    voter: Addr,
    since: Duration,
) {
    let mut has_appended = false;
    while story.now() < FAULTS_FOR.min(since + MAX_DELAY) && !(has_appended && story.is_idle(0)) {
        story.repeat(voter, since, 8);
        if !has_appended {
            // An early append would be retried at the other servers, so the reader asks first.
            ask(story, READER, candidate, 0.0);
            let read = story.calls().last().filter(|call| call.node == candidate);
            has_appended = read.is_some_and(|call| call.answer() != Some(&Ret::TryAgain));
            if has_appended {
                ask(story, 0, candidate, 1.0);
            }
        }
        story.wait_until(story.now() + ms(1));
    }
}
