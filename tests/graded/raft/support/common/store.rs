//! Shared code for stages 4 to 6: the store's servers and clients.

use super::{
    Compare, FIVE, HEARTBEAT, MOMENT, PROGRESS, Server, beat, cluster, has_timer, reply, same,
    show, shown,
};
use dist_raft::{
    ClientId, Config, Kv, KvConfig, KvOp, KvRet, KvView, Msg, Raft, State, Timer, Update, View,
    Write,
};
use node::{Addr, OpId};
#[allow(unused_imports)] // unless the learner has removed `Debug`
use sim::internal::WithoutDebug as _;
use sim::internal::trace::in_words;
use sim::{Ask, BandLabel, Checker, Label, Scenario, Script, Show, Turn, ms};
use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

/// The type of scripts with stores.
pub type Shop = Script<Kv>;

/// A cluster of stores with the usual timeouts.
pub fn stores(stage: u32, servers: &[Addr]) -> Scenario<Kv> {
    stores_of(servers, |_| kv(stage, servers))
}

/// The configuration of a store for `stage`, without snapshots.
pub fn kv(stage: u32, servers: &[Addr]) -> KvConfig {
    KvConfig { raft: Config::of_stage(stage, servers.iter().copied()), compact_every: None }
}

/// Stores whose timers fire only when the script says so.
pub fn stores_by_hand(stage: u32, servers: &[Addr]) -> Scenario<Kv> {
    let cfg = kv(stage, servers);
    stores_of(servers, |_| kv_by_hand(cfg.clone()))
}

/// Turns off the disk in a configuration.
pub fn diskless(kv: KvConfig) -> KvConfig {
    let raft = Config { durable: false, ..kv.raft };
    KvConfig { raft, ..kv }
}

/// Makes a configuration's timers so long that they only fire when the script says so.
pub fn kv_by_hand(cfg: KvConfig) -> KvConfig {
    let raft =
        Config { election_timeout: ms(100_000)..ms(200_000), heartbeat: ms(30_000), ..cfg.raft };
    KvConfig { raft, ..cfg }
}

/// Returns a cluster of stores. `cfg` supplies each server's configuration.
pub fn stores_of(servers: &[Addr], cfg: impl Fn(Addr) -> KvConfig) -> Scenario<Kv> {
    let title = format!("{} servers of the store", servers.len());
    let mut scene = Scenario::<Kv>::new("raft")
        .showing_fields()
        .titled(title)
        .shown(show_stores())
        .success(is_success);
    for addr in servers.iter().copied() {
        scene = scene.node(addr, format!("S{}", addr.0), "server", cfg(addr));
    }
    scene
}

fn is_success(ret: &KvRet) -> bool {
    matches!(ret, KvRet::Done(_) | KvRet::Value(_) | KvRet::Changed | KvRet::Transferred)
}

/// The labels of a store in traces.
pub fn show_stores() -> Show<Kv> {
    let Show { msg, timer, dull, .. } = show();
    Show { msg, op, ret, timer, bands: |view: &KvView| bands(&view.raft), dull }
}

fn bands(view: &View) -> Vec<BandLabel> {
    (show().bands)(view)
}

fn op(op: &KvOp) -> String {
    match op {
        KvOp::Read { key } => format!("read {key}"),
        KvOp::Write(write) => {
            let (who, seq) = (write.client.0, write.seq);
            let what = match &write.update {
                Update::Put { key, value } => format!("{key} = {value:?}"),
                Update::Append { key, text } => format!("{key} += {text:?}"),
                Update::Swap { key, from, to } => format!("{key}: {from:?} to {to:?}"),
                Update::Delete { key } => format!("delete {key}"),
            };
            format!("{what} (client {who}, write {seq})")
        }
        KvOp::Change(change) => in_words(change),
        KvOp::Transfer(to) => format!("transfer leadership to S{}", to.0),
    }
}

fn ret(ret: &KvRet) -> String {
    match ret {
        KvRet::Done(Some(before)) => format!("done, the value was {before:?}"),
        KvRet::Done(None) => "done, there was no value".into(),
        KvRet::OldWrite => "a later write was already applied".into(),
        KvRet::Value(Some(value)) => format!("{value:?}"),
        KvRet::Value(None) => "no value".into(),
        KvRet::NotLeader { hint: Some(hint) } => format!("ask S{}", hint.0),
        KvRet::NotLeader { hint: None } => "not the leader".into(),
        KvRet::Changed => "changed".into(),
        KvRet::Transferred => "transferred".into(),
        KvRet::Refused(why) => format!("refused: {}", in_words(why)),
    }
}

/// The write `seq` of `client`.
pub fn write(client: u64, seq: u64, update: Update) -> Write {
    Write { client: ClientId(client), seq, update }
}
/// Sets the value of `key`.
pub fn put(key: &str, value: &str) -> Update {
    let (key, value) = (key.into(), value.into());
    Update::Put { key, value }
}
/// Appends `text` to the value of `key`.
pub fn add(key: &str, text: &str) -> Update {
    let (key, text) = (key.into(), text.into());
    Update::Append { key, text }
}
/// A read of `key`.
pub fn get(key: &str) -> KvOp {
    KvOp::Read { key: key.into() }
}
/// The answer to a write that was applied; `before` is the previous value.
pub fn done(before: Option<&str>) -> Option<KvRet> {
    Some(KvRet::Done(before.map(String::from)))
}
/// The answer to a read.
pub fn value(value: Option<&str>) -> Option<KvRet> {
    Some(KvRet::Value(value.map(String::from)))
}

/// A client sends `server` its write `seq`, which appends `text` to `x`.
#[track_caller]
pub fn ask(w: &mut Shop, server: Addr, client: u64, seq: u64, text: &str) -> OpId {
    w.op(server, KvOp::Write(write(client, seq, add("x", text))))
}

/// Like [`ask`], but waits for the write and checks that it was applied.
#[track_caller]
pub fn append_at(w: &mut Shop, server: Addr, client: u64, seq: u64, text: &str) {
    let id = ask(w, server, client, seq, text);
    settle(w, server, id);
    is_done(w, server, id, format!("the write of {text:?}"));
}

/// Checks that the leader `server` has answered the write `id` with `Done`.
#[track_caller]
pub fn is_done(w: &mut Shop, server: Addr, id: OpId, request: impl Display) {
    let answer = reply(w, server, id, &request);
    let text = format!("{server} should lead, but it answered {request} with {answer:?}");
    w.expect_of(PROGRESS, !matches!(answer, KvRet::NotLeader { .. }), &text);
    w.expect(matches!(answer, KvRet::Done(_)), text);
}

/// Lets `server` work until `id` is answered, for at most six heartbeats.
#[track_caller]
pub fn settle(w: &mut Shop, server: Addr, id: OpId) {
    w.run_for(MOMENT);
    for _ in 0..6 {
        if w.answer(id).is_some() || !has_timer(w, server, HEARTBEAT) {
            return;
        }
        w.fire(server, &HEARTBEAT);
        w.run_for(MOMENT);
    }
}

/// Checks that reading `x` at `server` returns `wanted`. `read` describes that read.
#[track_caller]
pub fn reads(w: &mut Shop, server: Addr, wanted: Option<&str>, read: &str) {
    let id = w.op(server, get("x"));
    settle(w, server, id);
    let answer = reply(w, server, id, read);
    w.same(Some(answer), value(wanted), read);
}

/// Returns a store's view, or an empty one if the server is down or in the middle of a step.
pub fn shop(w: &Shop, server: Addr) -> KvView {
    w.view(server).unwrap_or_default()
}

/// The value of `x` in a server's state.
pub fn x(w: &Shop, server: Addr) -> Option<String> {
    shop(w, server).store.get("x").cloned()
}

/// Delivers the waiting messages between `a` and `b` for which `lets` is true, and those that
/// follow from them. The others are lost.
#[track_caller]
pub fn pass<N: Server>(w: &mut Script<N>, a: Addr, b: Addr, lets: impl Fn(&Msg) -> bool) {
    for _ in 0..60 {
        let between =
            |(from, to, _): &(Addr, Addr, &Msg)| (*from, *to) == (a, b) || (*from, *to) == (b, a);
        let Some((from, to, msg)) =
            w.waiting().into_iter().find(between).map(|(from, to, msg)| (from, to, msg.clone()))
        else {
            return;
        };
        if lets(&msg) {
            w.deliver(from, to, |m| same(m, &msg));
        } else {
            w.lose(from, to, |m| same(m, &msg));
        }
        w.run_for(ms(1));
    }
}

/// Holds the messages in both directions.
#[track_caller]
pub fn hold_between<N: Server>(w: &mut Script<N>, a: Addr, b: Addr) {
    w.hold(a, b);
    w.hold(b, a);
}
/// Cuts the link in both directions.
#[track_caller]
pub fn cut_between<N: Server>(w: &mut Script<N>, a: Addr, b: Addr) {
    w.cut_link(a, b);
    w.cut_link(b, a);
}
/// Repairs the link in both directions.
#[track_caller]
pub fn heal_between<N: Server>(w: &mut Script<N>, a: Addr, b: Addr) {
    w.heal_link(a, b);
    w.heal_link(b, a);
}

/// More clients than a table with a size limit would remember.
pub const CROWD: u64 = 70_000;

/// The state after one write of each client of the crowd.
pub fn crowd() -> State {
    let mut state = State::default();
    for client in 0..CROWD {
        state.apply(write(client, 1, put("x", &client.to_string())));
    }
    state
}

/// Whether a client of the crowd gets the same answer when it repeats its write.
pub fn knows(state: &mut State, client: u64) -> bool {
    let before = client.checked_sub(1).map(|before| before.to_string());
    same(&state.apply(write(client, 1, put("x", "again"))), &KvRet::Done(before))
}

/// Adds `clients` clients that read and write at the server that they consider the leader. They
/// repeat a write, at any server, until it is answered.
pub fn with_shoppers(mut scene: Scenario<Kv>, clients: u64, pause: Duration) -> Scenario<Kv> {
    let servers: Arc<[Addr]> = scene.places.iter().map(|p| p.addr).collect();
    for client in 0..clients {
        let servers = servers.clone();
        scene = scene.client(format!("client {client}"), move |turn: &Turn<'_, Kv>| {
            Some(shop_on(turn, client, &servers, pause))
        });
    }
    scene
}

fn shop_on(turn: &Turn<'_, Kv>, client: u64, servers: &[Addr], pause: Duration) -> Ask<Kv> {
    let longest = u64::try_from(pause.as_micros()).unwrap_or(u64::MAX);
    let after = Duration::from_micros(1 + turn.draw.again(2).below(longest));
    let node = match turn.past().next().map(|past| (past.node, past.answer())) {
        Some((_, Some(KvRet::NotLeader { hint: Some(hint) }))) => *hint,
        Some((node, Some(KvRet::Done(_) | KvRet::Value(_)))) => node,
        _ => *turn.one_of(1, servers),
    };
    let last = turn.past().find_map(|past| match &past.op {
        KvOp::Write(write) => Some((write, matches!(past.answer(), Some(KvRet::Done(_))))),
        _ => None,
    });
    if let Some((write, false)) = last {
        let op = KvOp::Write(write.clone());
        return Ask { node, op, after };
    }
    let key = *turn.one_of(3, &["x", "y"]);
    let seq = last.map_or(1, |(write, _)| write.seq + 1);
    let text = format!("{client}.{seq} ");
    let update = match turn.draw.again(4).below(10) {
        0..5 => {
            let op = get(key);
            return Ask { node, op, after };
        }
        5 => put(key, &text),
        6 => Update::Swap { key: key.into(), from: None, to: text },
        7 => Update::Delete { key: key.into() },
        _ => add(key, &text),
    };
    let op = KvOp::Write(write_of(client, seq, update));
    Ask { node, op, after }
}

fn write_of(client: u64, seq: u64, update: Update) -> Write {
    write(client, seq, update)
}

/// Selects the leader for a targeted fault.
pub fn shop_leads(view: &KvView) -> bool {
    view.raft.leads()
}
