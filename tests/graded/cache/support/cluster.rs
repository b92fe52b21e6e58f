//! Scenarios and script steps for stage 5, which has clients, a database, and servers that follow
//! its log.

#![allow(dead_code)]

use super::support::{A, B, DATABASE, SOON, key_of, letter, scene};
use cache::{
    CacheReply, Cast, CastConfig, ClientConfig, DatabaseConfig, FollowerConfig, FollowerView,
    FrontendConfig, Key, LeaseConfig, LogConfig, Look, Msg, Op, Pool, Ret, RowRequest, Token,
    Version, View,
};
use node::Addr;
use sim::{Ask, Scenario, Script, Turn, ms};
use std::cell::RefCell;
use std::fmt::Display;
use std::time::Duration;

/// The two servers among which the keys are divided, and the gutter.
pub const LEFT: Addr = Addr(11);
pub const RIGHT: Addr = Addr(12);
pub const GUTTER: Addr = Addr(13);
pub const SERVERS: [Addr; 3] = [LEFT, RIGHT, GUTTER];

/// How often a server at the end of the log asks for new commits.
pub const POLL: Duration = ms(50);
/// How long a server trusts its copies.
pub const TRUST: Duration = ms(200);
/// How long a client avoids a server that didn't respond. The server is "out" during that time.
pub const OUT: Duration = ms(300);
/// How long clients and servers wait for a response.
pub const PATIENCE: Duration = ms(10);
/// How many commits the database keeps, and how many a page contains.
pub const KEEP: usize = 8;
pub const PAGE: usize = 2;
/// Long enough for every server that can reach the database to learn of a commit.
pub const HEARD: Duration = ms(50 + 10);

/// A row that the ring assigns to `left`.
pub fn row() -> Key {
    key_of("row")
}
/// A row that the ring assigns to `right`.
pub fn price() -> Key {
    key_of("price")
}
/// Reads a row.
pub fn get(key: &Key) -> Op {
    Op::Read { key: key.clone(), stale_ok: false }
}
/// Reads a row, and accepts a stale value.
pub fn get_old(key: &Key) -> Op {
    Op::Read { key: key.clone(), stale_ok: true }
}
/// Writes a row.
pub fn put(key: &Key) -> Op {
    Op::Write { key: key.clone() }
}

/// Returns the name that clients know `server` by.
pub fn name(server: Addr) -> &'static str {
    match server {
        LEFT => "left",
        RIGHT => "right",
        _ => "gutter",
    }
}

/// Returns a scenario with the database, and with `servers` following its log.
pub fn followed(title: &str, servers: &[Addr]) -> Scenario<Cast> {
    let log = Some(LogConfig { keep: KEEP, page: PAGE });
    let database = DatabaseConfig { log, ..DatabaseConfig::default() };
    let scene = scene(title).node(DATABASE, "database", "database", CastConfig::Database(database));
    servers.iter().fold(scene, |scene, &server| {
        let cfg = CastConfig::Follower(following());
        scene.node(server, name(server), "server", cfg)
    })
}
pub fn following() -> FollowerConfig {
    FollowerConfig {
        // A row that was just written may be fetched again soon.
        leases: LeaseConfig { interval: ms(20), keep_stale: ms(100) },
        database: DATABASE,
        poll_every: POLL,
        patience: PATIENCE,
        trust: TRUST,
    }
}

/// Makes the scenario's database keep `keep` commits.
pub fn keeping(scene: Scenario<Cast>, keep: usize) -> Scenario<Cast> {
    logging(scene, LogConfig { keep, page: PAGE })
}
/// Configures the log of the scenario's database.
pub fn logging(mut scene: Scenario<Cast>, log: LogConfig) -> Scenario<Cast> {
    for place in scene.places.iter_mut().filter(|place| place.addr == DATABASE) {
        let log = Some(log.clone());
        let cfg = DatabaseConfig { log, ..DatabaseConfig::default() };
        place.cfg = std::sync::Arc::new(CastConfig::Database(cfg));
    }
    scene
}

/// Adds a client of both servers and the gutter.
pub fn with_client(scene: Scenario<Cast>, client: Addr) -> Scenario<Cast> {
    with_client_of(scene, client, &[LEFT, RIGHT], &[GUTTER])
}
/// Adds a client of these servers.
pub fn with_client_of(
    scene: Scenario<Cast>,
    client: Addr,
    servers: &[Addr],
    gutter: &[Addr],
) -> Scenario<Cast> {
    let pool = |servers: &[Addr]| Pool::new(servers.iter().map(|s| (name(*s), *s)));
    let cfg = ClientConfig {
        servers: pool(servers),
        gutter: pool(gutter),
        database: DATABASE,
        patience: PATIENCE,
        out_for: OUT,
        ask_again: ms(5),
    };
    let name = letter(client).replace("frontend", "client");
    scene.node(client, name, "client", CastConfig::Client(cfg))
}

/// Adds a frontend of stage 4, which uses one server.
pub fn with_frontend(scene: Scenario<Cast>, frontend: Addr, cache: Addr) -> Scenario<Cast> {
    let (ask_again, retry_after) = (ms(5), ms(50));
    let cfg = FrontendConfig { cache, database: DATABASE, ask_again, retry_after };
    scene.node(frontend, letter(frontend), "frontend", CastConfig::Frontend(cfg))
}

/// Returns a scenario in which frontend A reads through `left`, while frontend B writes and only
/// knows `right`.
pub fn strangers(title: &str) -> Scenario<Cast> {
    let scene = followed(title, &[LEFT, RIGHT]);
    with_frontend(with_frontend(scene, A, LEFT), B, RIGHT)
}

/// Like [`strangers`], but the servers wait 150 ms for the database to respond.
pub fn unhurried(title: &str) -> Scenario<Cast> {
    let mut scene = strangers(title);
    for place in scene.places.iter_mut().filter(|place| [LEFT, RIGHT].contains(&place.addr)) {
        let cfg = FollowerConfig { patience: ms(150), ..following() };
        place.cfg = std::sync::Arc::new(CastConfig::Follower(cfg));
    }
    scene
}

/// Returns a scenario with two clients, two servers, the gutter and the database.
pub fn cluster(title: &str) -> Scenario<Cast> {
    with_client(with_client(followed(title, &SERVERS), A), B)
}

/// Returns a server's view, or an empty one if it has none.
pub fn server(w: &Script<Cast>, server: Addr) -> FollowerView {
    match w.view(server) {
        Some(View::Follower(view)) => view,
        _ => FollowerView::default(),
    }
}
/// Returns a server's valid copy of a row.
pub fn copy_at(w: &Script<Cast>, addr: Addr, key: &Key) -> Option<Version> {
    let copies = server(w, addr).copies;
    let mut valid = copies.iter().filter(|copy| !copy.stale && copy.key == *key);
    valid.next().map(|copy| copy.version)
}
/// Expects the server's valid copy of `key` to be version `wanted`, or to be missing if that's
/// `None`.
#[track_caller]
pub fn has(w: &mut Script<Cast>, server: Addr, key: &Key, wanted: Option<u64>, why: impl Display) {
    let seen = copy_at(w, server, key);
    let text = |copy: Option<Version>| copy.map_or("none".into(), |version| version.to_string());
    let wanted = wanted.map(Version);
    let said = format!(
        "{}'s copy of {key:?} should be {}, but it is {}; {why}",
        name(server),
        text(wanted),
        text(seen)
    );
    w.expect(seen == wanted, said);
}

/// Runs `op` at the node `by`, and expects it to return `wanted` within `time`.
#[track_caller]
pub fn within(
    w: &mut Script<Cast>,
    time: Duration,
    by: Addr,
    op: Op,
    wanted: Ret,
    why: impl Display,
) {
    let asked = format!("{op:?}");
    let id = w.op(by, op);
    w.run_until(time, |w| w.answer(id).is_some());
    let seen = w.answer(id).map_or("no reply".into(), |ret| format!("{ret:?}"));
    let text = format!(
        "{asked} at {by} should return {wanted:?} within {} ms, but got {seen}; {why}",
        time.as_millis()
    );
    w.expect(w.answer(id) == Some(&wanted), text);
}
/// Has `by` read a row, and expects `version` within `SOON`. That assumes that every server
/// responds, and that no other client has the token.
#[track_caller]
pub fn sees(w: &mut Script<Cast>, by: Addr, key: &Key, version: u64, why: impl Display) {
    within(w, SOON, by, get(key), Ret::Row(Version(version)), why);
}
/// Has `by` write a row, and expects the write to return `version` within `SOON`.
#[track_caller]
pub fn changes(w: &mut Script<Cast>, by: Addr, key: &Key, version: u64) {
    within(w, SOON, by, put(key), Ret::Written(Version(version)), "nothing is delaying the write");
}
/// Counts the reads that `by` has sent to the database.
pub fn fetched(w: &Script<Cast>, by: Addr) -> usize {
    w.count_sent(by, DATABASE, |msg| matches!(msg, Msg::ToDatabase(_, RowRequest::Read { .. })))
}
/// Returns all tokens that `server` has issued to `to`.
pub fn tokens(w: &Script<Cast>, server: Addr, to: Addr) -> Vec<Token> {
    let given = RefCell::new(Vec::new());
    w.count_sent(server, to, |msg| {
        let Msg::FromCache(_, CacheReply::Look(Look::Miss { token, .. })) = msg else {
            return false;
        };
        given.borrow_mut().extend(*token);
        token.is_some()
    });
    given.into_inner()
}
/// Counts the requests that `by` has sent to `server`.
pub fn asked(w: &Script<Cast>, by: Addr, server: Addr) -> usize {
    w.count_sent(by, server, |msg| matches!(msg, Msg::ToCache(..)))
}
/// Cuts the link between two nodes in both directions. [`heal`] restores it.
pub fn cut(w: &mut Script<Cast>, a: Addr, b: Addr) {
    w.cut_link(a, b);
    w.cut_link(b, a);
}
pub fn heal(w: &mut Script<Cast>, a: Addr, b: Addr) {
    w.heal_link(a, b);
    w.heal_link(b, a);
}

/// Adds an application for random runs, which reads and writes a few rows through `client`.
pub fn browses(scene: Scenario<Cast>, client: Addr, program: u64) -> Scenario<Cast> {
    scene.client(format!("program {program}"), move |turn: &Turn<'_, Cast>| {
        let name: &&str = turn.one_of(1, &["row", "row", "price", "other"]);
        let key = key_of(name);
        let op = match turn.draw.below(9) {
            0 => put(&key),
            1 => get_old(&key),
            _ => get(&key),
        };
        let after = Duration::from_micros(1 + turn.draw.again(2).below(40_000));
        Some(Ask { node: client, op, after })
    })
}
