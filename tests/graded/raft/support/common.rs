//! Shared code for the Raft lab's graded tests: clusters, their clients, and labels for traces.
//!
//! Most scripts use a *manual* cluster. Its timers are so long that none fires by itself, so only
//! the timers that the script fires do. Messages take 1 ms.

#![allow(dead_code, unused_imports, unreachable_patterns)]

mod alone;
mod busy;
mod lively;
pub mod named;
mod one;
mod plain;
mod show;
pub mod snapshots;
mod store;
mod stuck;

pub use alone::Alone;
pub use busy::{Busy, Deeds};
pub use invariants::*;
pub use lively::Lively;
pub use one::{One, redirects};
pub use plain::{Compare, Leaders, Plain, same, shown};
pub use show::show;
pub use store::*;
pub use stuck::*;

use super::super::invariants;
use dist_raft::{
    AppendEntries, AppendResult, Appended, Command, Config, Entry, Index, Membership, Msg, Op,
    Payload, Raft, RequestVote, Ret, Role, Term, Timer, View, Vote,
};
use node::{Addr, Node, OpId};
#[allow(unused_imports)] // unless the learner has removed `Debug`
use sim::internal::WithoutDebug as _;
use sim::{Ask, Checker, Faults, Scenario, Script, Strike, Turn, ms};
use std::time::Duration;

/// The servers, named as in the paper.
pub const S1: Addr = Addr(1);
pub const S2: Addr = Addr(2);
pub const S3: Addr = Addr(3);
pub const S4: Addr = Addr(4);
pub const S5: Addr = Addr(5);
pub const THREE: [Addr; 3] = [S1, S2, S3];
pub const FIVE: [Addr; 5] = [S1, S2, S3, S4, S5];
/// The timers of every server. Any others only fire when their time has come.
pub const ELECTION: Timer = Timer::Election;
pub const HEARTBEAT: Timer = Timer::Heartbeat;

/// A [`Raft`], either by itself or inside a store.
pub trait Server: Node<Msg = Msg, Timer = Timer, View: AsRef<View>> {}
impl<N: Node<Msg = Msg, Timer = Timer, View: AsRef<View>>> Server for N {}

/// The type of most scripts.
pub type Play = Script<Raft>;

/// A cluster configured for `stage`, with the usual timeouts of 150 to 300 ms and a heartbeat every
/// 50 ms.
pub fn cluster(stage: u32, servers: &[Addr]) -> Scenario<Raft> {
    with_logs(Config::of_stage(stage, servers.iter().copied()), servers, |_| Vec::new())
}

/// Like [`cluster`], but gives each server its own election timeout, in milliseconds. The timeouts
/// are exact in a script, which always draws the smallest value in a range.
pub fn staggered(stage: u32, timeouts: &[(Addr, u64)]) -> Scenario<Raft> {
    let servers: Vec<Addr> = timeouts.iter().map(|(addr, _)| *addr).collect();
    let mut scene = cluster(stage, &servers);
    for (place, (_, timeout)) in scene.places.iter_mut().zip(timeouts) {
        let cfg =
            Config { election_timeout: ms(*timeout)..ms(*timeout + 10), ..(*place.cfg).clone() };
        place.cfg = cfg.into();
    }
    scene
}

/// Like [`cluster`], but a timer only fires when the script says so.
pub fn manual(stage: u32, servers: &[Addr]) -> Scenario<Raft> {
    let cfg = by_hand(Config::of_stage(stage, servers.iter().copied()));
    with_logs(cfg, servers, |_| Vec::new())
}

/// A manual cluster whose servers start with logs of these terms.
pub fn manual_with(stage: u32, logs: &[(Addr, &[u64])]) -> Scenario<Raft> {
    let servers: Vec<Addr> = logs.iter().map(|(addr, _)| *addr).collect();
    let cfg = by_hand(Config::of_stage(stage, servers.iter().copied()));
    with_logs(cfg, &servers, |addr| {
        let log = logs.iter().find(|(a, _)| *a == addr);
        log.map_or_else(Vec::new, |(_, terms)| entries(1, terms))
    })
}

/// Voters, and servers that are not members yet, with timers that fire only when the script says
/// so. PreVote, CheckQuorum and leases are off, because no time passes in such a script.
pub fn members(voters: &[Addr], spares: &[Addr]) -> Scenario<Raft> {
    let cfg = Config {
        pre_vote: false,
        check_quorum: false,
        lease: false,
        ..by_hand(Config::of_stage(6, voters.iter().copied()))
    };
    let title = format!("{} servers and {} others that may join", voters.len(), spares.len());
    let mut scene = with_logs(cfg.clone(), voters, |_| Vec::new()).titled(title);
    let initial = Membership::default();
    let spare = Config { initial, ..cfg };
    for addr in spares.iter().copied() {
        scene = scene.node(addr, format!("S{}", addr.0), "server", spare.clone());
    }
    scene
}

/// Returns memberships in which `me` or `other` isn't a voter, each with a description. Having one
/// in its log is no reason for `me` to deny `other` a vote, or to ignore it as a leader: the entry
/// may never be committed, or a later one may have replaced it.
pub fn without(me: Addr, other: Addr) -> Vec<(String, Membership)> {
    let cases = [me, other].map(|who| {
        let rest = Membership::of(THREE.into_iter().filter(|server| *server != who));
        let removed = Membership { removed: [who].into(), ..rest.clone() };
        let learns = Membership { learners: [who].into(), ..rest };
        [(format!("S{} is removed", who.0), removed), (format!("S{} is a learner", who.0), learns)]
    });
    cases.into_iter().flatten().collect()
}

/// Pairs of a cluster's initial voters, and the voters in an entry that isn't committed yet.
pub const CHANGES: [(&[Addr], &[Addr]); 2] =
    [(&THREE, &[S1, S2, S3, S4]), (&[S1, S2, S3, S4], &THREE)];

/// A server that started with the voters `before`. Its log contains one entry, of term 1, with this
/// membership.
pub fn with_entry(stage: u32, before: &[Addr], membership: Membership) -> Config {
    let initial_log = vec![Entry { term: Term(1), payload: Payload::Config(membership) }];
    Config { initial_log, ..Config::of_stage(stage, before.iter().copied()) }
}

fn by_hand(cfg: Config) -> Config {
    Config { election_timeout: ms(100_000)..ms(200_000), heartbeat: ms(30_000), ..cfg }
}

/// Returns a scenario whose servers use `cfg`. `log` supplies each server's initial log.
pub fn with_logs(
    cfg: Config,
    servers: &[Addr],
    log: impl Fn(Addr) -> Vec<Entry>,
) -> Scenario<Raft> {
    let title = format!("{} servers {}", servers.len(), part(&cfg));
    let mut scene = Scenario::<Raft>::new("raft")
        .showing_fields()
        .titled(title)
        .shown(show())
        .success(is_success);
    for addr in servers.iter().copied() {
        let initial_log = log(addr);
        let cfg = Config { initial_log, ..cfg.clone() };
        scene = scene.node(addr, format!("S{}", addr.0), "server", cfg);
    }
    scene
}

/// Returns true if the response shows that the cluster did something useful, such as accept a
/// command.
fn is_success(ret: &Ret) -> bool {
    use Ret::{Accepted, Changed, Committed, Install, ReadAt, Transferred};
    matches!(
        ret,
        Accepted { .. }
            | Committed { .. }
            | Install { .. }
            | ReadAt { .. }
            | Changed { .. }
            | Transferred
    )
}

/// Describes the configured stage for the scenario's title. That determines which scene
/// `cargo lab explore` shows for a recorded run.
fn part(cfg: &Config) -> &'static str {
    match cfg {
        Config { replication: false, .. } => "that elect",
        Config { durable: false, .. } => "with logs",
        Config { no_op: false, .. } => "with disks",
        Config { pre_vote: false, .. } => "that read",
        _ => "of a whole Raft",
    }
}

/// Returns entries with these terms, starting at index `first`. Each command is derived from its
/// index and term, so two such logs obey Log Matching.
pub fn entries(first: u64, terms: &[u64]) -> Vec<Entry> {
    let all = terms.iter().zip(first..);
    all.map(|(term, index)| Entry {
        term: Term(*term),
        payload: Payload::Command(Command::from(format!("e{index}.{term}").as_str())),
    })
    .collect()
}

/// Returns every log with at most `longest` entries from terms 1 to `last`, each as a list of
/// terms.
pub fn logs(longest: usize, last: u64) -> Vec<Vec<u64>> {
    let mut logs = vec![Vec::new()];
    for len in 0..longest {
        let full: Vec<Vec<u64>> = logs.iter().filter(|l| l.len() == len).cloned().collect();
        for log in full {
            let from = log.last().copied().unwrap_or(1);
            logs.extend((from..=last).map(|term| [&log[..], &[term]].concat()));
        }
    }
    logs
}

/// The terms of the entries in the log.
pub fn terms(view: &View) -> Vec<u64> {
    view.log.iter().map(|entry| entry.term.0).collect()
}

/// The contents of the log as text.
pub fn commands(view: &View) -> Vec<String> {
    view.log.iter().map(|entry| text(&entry.payload)).collect()
}

fn text(payload: &Payload) -> String {
    match payload {
        Payload::Command(command) => String::from_utf8_lossy(command.bytes()).into_owned(),
        Payload::Config(membership) => {
            let Membership { voters, learners, .. } = membership;
            format!("voters {voters:?}, learners {learners:?}")
        }
        _ => "no-op".into(),
    }
}

pub fn request_vote(term: u64, last_log_index: u64, last_log_term: u64) -> Msg {
    Msg::RequestVote(RequestVote {
        term: Term(term),
        last_log_index: Index(last_log_index),
        last_log_term: Term(last_log_term),
        transfer: false,
    })
}

pub fn vote(term: u64, vote_granted: bool) -> Msg {
    let term = Term(term);
    Msg::Vote(Vote { term, vote_granted })
}

/// Builds an AppendEntries. `behind` is the index and term of the entry before `entries`.
pub fn append(term: u64, behind: (u64, u64), entries: Vec<Entry>, commit: u64) -> Msg {
    Msg::AppendEntries(AppendEntries {
        term: Term(term),
        prev_log_index: Index(behind.0),
        prev_log_term: Term(behind.1),
        entries,
        leader_commit: Index(commit),
        round: 1,
    })
}

pub fn matched(term: u64, index: u64) -> Msg {
    Msg::Appended(Appended {
        term: Term(term),
        round: 1,
        result: AppendResult::Match(Index(index)),
    })
}

/// A follower's answer to the last round in `sent`: its log matches up to `index`.
pub fn answer_to(sent: &[(Addr, Msg)], term: u64, index: u64) -> Msg {
    result_to(sent, term, AppendResult::Match(Index(index)))
}

/// A follower's answer to the last round in `sent`, with this result.
pub fn result_to(sent: &[(Addr, Msg)], term: u64, result: AppendResult) -> Msg {
    let rounds = sent.iter().filter_map(|(_, msg)| match msg {
        Msg::AppendEntries(m) => Some(m.round),
        _ => None,
    });
    let round = rounds.max().unwrap_or_default();
    Msg::Appended(Appended { term: Term(term), round, result })
}

/// Matches any message. This and the filters below are for `deliver`, `lose` and `count_sent`.
pub fn any(_: &Msg) -> bool {
    true
}
pub fn is_request_vote(msg: &Msg) -> bool {
    matches!(msg, Msg::RequestVote(_))
}
pub fn is_vote(msg: &Msg) -> bool {
    matches!(msg, Msg::Vote(_))
}
pub fn is_granted(msg: &Msg) -> bool {
    matches!(msg, Msg::Vote(vote) if vote.vote_granted)
}
pub fn is_append(msg: &Msg) -> bool {
    matches!(msg, Msg::AppendEntries(_))
}
/// AppendEntries with at least one entry.
pub fn is_full(msg: &Msg) -> bool {
    matches!(msg, Msg::AppendEntries(m) if !m.entries.is_empty())
}
pub fn is_appended(msg: &Msg) -> bool {
    matches!(msg, Msg::Appended(_))
}
pub fn is_match(msg: &Msg) -> bool {
    acknowledged(msg).is_some()
}

/// Enough time for several rounds of messages.
pub const MOMENT: Duration = ms(20);

/// The servers that lead, with their terms.
pub fn leaders<N: Server>(w: &Script<N>, servers: &[Addr]) -> Vec<(Addr, Term)> {
    let views = servers.iter().filter_map(|s| Some((*s, w.view(*s)?)));
    let leading = views.filter(|(_, view)| view.as_ref().leads());
    leading.map(|(s, view)| (s, view.as_ref().current_term)).collect()
}

/// Whether this timer of the server is running.
pub fn has_timer<N: Server>(w: &Script<N>, server: Addr, timer: Timer) -> bool {
    w.timers(server).into_iter().any(|one| same(one, &timer))
}

/// Returns a server's view, or an empty one if the server is down or in the middle of a step.
pub fn see<N: Server>(w: &Script<N>, server: Addr) -> View {
    w.view(server).map(|view| view.as_ref().clone()).unwrap_or_default()
}

/// Restarts a server if it is down.
#[track_caller]
pub fn wake<N: Server>(w: &mut Script<N>, server: Addr) {
    if w.view(server).is_none() {
        w.restart(server);
    }
}

/// Restarts a server, whether it is running or not.
#[track_caller]
pub fn reboot<N: Server>(w: &mut Script<N>, server: Addr) {
    if w.view(server).is_some() {
        w.crash(server);
    }
    w.restart(server);
}

/// Has `server` start an election, and checks that it wins. Returns its term.
#[track_caller]
pub fn elect<N: Server>(w: &mut Script<N>, server: Addr) -> Term {
    w.fire(server, &ELECTION);
    w.run_for(MOMENT);
    let view = see(w, server);
    w.expect_of(
        STABLE_LEADER,
        view.leads(),
        format!(
            "S{} started an election that it should win, but it's a {:?} in term {}",
            server.0, view.role, view.current_term.0
        ),
    );
    view.current_term
}

/// Makes `server` the leader of `term`. It may need several elections, or must first learn that it
/// has been replaced.
#[track_caller]
pub fn lead<N: Server>(w: &mut Script<N>, server: Addr, term: u64) {
    for _ in 0..4 {
        let view = see(w, server);
        if view.leads() && view.current_term.0 == term {
            return;
        }
        let timer = if view.leads() { HEARTBEAT } else { ELECTION };
        w.fire(server, &timer);
        w.run_for(MOMENT);
    }
    let seen = leaders(w, &[server]);
    w.same_leaders(
        seen,
        vec![(server, Term(term))],
        format!("the leader after S{} has started several elections", server.0),
    );
}

/// Checks that without faults, S1 is elected and (from stage 2 on) commits a command. Servers that
/// do nothing don't violate any invariant, so a test that they would pass starts with this.
#[track_caller]
pub fn works_without_faults(t: &mut sim::Test, stage: u32) {
    t.script(&manual(stage, &THREE), (), |w| {
        elect(w, S1);
        if stage >= 2 {
            propose(w, S1, "a");
            beat(w, S1);
            all_agree(w, S1, &THREE);
        }
    });
}

/// Checks that these servers have the leader's log, and that the leader has committed all of it.
#[track_caller]
pub fn all_agree(w: &mut Play, leader: Addr, servers: &[Addr]) {
    let view = see(w, leader);
    let wanted = commands(&view);
    commits(w, leader, view.last_index(), format!("the commit index of {leader}, the leader"));
    for server in servers {
        let text = format!("{server} should have caught up with the leader {leader}. Its log");
        catches_up(w, commands(&see(w, *server)), wanted.clone(), text);
    }
}

/// Has `server` start an election. It doesn't have to win.
#[track_caller]
pub fn stand<N: Server>(w: &mut Script<N>, server: Addr) {
    w.fire(server, &ELECTION);
    w.run_for(MOMENT);
}

/// Has `leader` send up to six rounds of heartbeats, so that its entries are sent and acknowledged.
#[track_caller]
pub fn beat<N: Server>(w: &mut Script<N>, leader: Addr) {
    for _ in 0..6 {
        if !has_timer(w, leader, HEARTBEAT) {
            return;
        }
        w.fire(leader, &HEARTBEAT);
        w.run_for(MOMENT);
    }
}

/// A client sends the command `text` to `leader`, which must accept it.
#[track_caller]
pub fn propose(w: &mut Play, leader: Addr, text: &str) -> Index {
    let id = w.op(leader, Op::Propose(Command::from(text)));
    match reply(w, leader, id, format!("the command {text:?}")) {
        Ret::Accepted { index, .. } => index,
        other => {
            let text = format!(
                "{leader} should lead, but it answered the command {text:?} with {other:?}"
            );
            w.expect_of(PROGRESS, false, text);
            Index(0)
        }
    }
}

/// The committed commands that were reported to the watch `id`.
pub fn told(w: &Play, id: OpId) -> Vec<String> {
    let told = w.answers(id).into_iter().filter_map(|ret| match ret {
        Ret::Committed { command, .. } => Some(command),
        _ => None,
    });
    let text = |c: &Command| String::from_utf8_lossy(c.bytes()).into_owned();
    told.map(|c| c.as_ref().map_or_else(String::new, text)).collect()
}

/// Adds the clients of random runs: one watch at each server, and `proposers` clients that send
/// commands to the server that they consider the leader.
pub fn with_clients(mut scene: Scenario<Raft>, proposers: u32, pause: Duration) -> Scenario<Raft> {
    let servers: Vec<Addr> = scene.places.iter().map(|p| p.addr).collect();
    for node in servers.iter().copied() {
        scene = scene.client(format!("watch {}", node.0), move |_: &Turn<'_, Raft>| {
            Some(Ask { node, op: Op::Watch, after: Duration::ZERO })
        });
    }
    for n in 0..proposers {
        let servers = servers.clone();
        scene = scene.client(format!("client {n}"), move |turn: &Turn<'_, Raft>| {
            let node = match turn.last_answer() {
                Some(Ret::NotLeader { hint: Some(hint) }) => *hint,
                Some(Ret::Accepted { .. }) => turn.past().next()?.node,
                _ => *turn.one_of(1, &servers),
            };
            let longest = u64::try_from(pause.as_micros()).unwrap_or(u64::MAX);
            let after = Duration::from_micros(1 + turn.draw.again(2).below(longest));
            let op = Op::Propose(Command::from(format!("{n}.{}", turn.nth).as_str()));
            Some(Ask { node, op, after })
        });
    }
    scene
}

/// This and [`stands`] select the servers that a targeted fault hits.
pub fn leads(view: &View) -> bool {
    view.leads()
}
pub fn stands(view: &View) -> bool {
    matches!(view.role, Role::Candidate)
}
