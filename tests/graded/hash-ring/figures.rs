//! The figures of stages 1 to 3.

use hash_ring::{
    Bounded, Maglev, Member, Overflow, Ring, Space, capacity, hash_key, jump, rendezvous,
};
use live::Figure;
use serde::Deserialize;
use serde_json::{Value, json};
use std::num::{NonZeroU8, NonZeroU32};

const KEYS: u64 = 200;

pub fn all() -> Vec<Figure> {
    vec![Figure::new("ring", ring), Figure::new("maps", maps), Figure::new("bounds", bounds)]
}

fn keys() -> impl Iterator<Item = u64> {
    (0..KEYS).map(|number| hash_key(format!("/users/{number}").as_bytes()))
}

fn numbered(count: usize) -> Vec<Member> {
    (1..=count).map(|number| Member::new(format!("server-{number}"))).collect()
}

fn ring_of(members: &[Member], points: NonZeroU8) -> Ring {
    let mut ring = Ring::new(Space::FULL, points.into());
    for member in members {
        ring.insert(member.clone(), 1);
    }
    ring
}

/// A page knows a server by its index in the figure's list.
fn index(members: &[Member], member: Option<&Member>) -> Option<usize> {
    members.iter().position(|other| Some(other) == member)
}

/// A position as a fraction of the circle.
fn turn(position: u64) -> f64 {
    position as f64 / Space::FULL.positions() as f64
}

#[derive(Deserialize)]
struct Join {
    points: NonZeroU8,
    joined: bool,
}

/// Stage 1: each key's owner before and after a fourth server joins, on a ring and by `hash % n`.
fn ring(Join { points, joined }: Join) -> Value {
    let all = ["cat", "elk", "fox", "owl"].map(Member::new);
    let members = if joined { &all[..] } else { &all[..3] };
    let before = ring_of(&all[..3], points);
    let after = ring_of(members, points);
    let shares = after.shares();
    let servers = members.iter().map(|name| json!({ "name": name, "share": shares.get(name) }));
    let points = after.points().map(|point| {
        json!({ "at": turn(point.position), "server": index(members, Some(&point.member)) })
    });
    let on_ring = keys().map(|key| {
        let from = index(members, before.owner(key));
        json!({ "at": turn(key), "from": from, "to": index(members, after.owner(key)) })
    });
    let by_modulo = keys()
        .map(|key| json!({ "at": turn(key), "from": key % 3, "to": key % members.len() as u64 }));
    json!({
        "servers": Value::from_iter(servers),
        "points": Value::from_iter(points),
        "ring": Value::from_iter(on_ring),
        "modulo": Value::from_iter(by_modulo),
    })
}

#[derive(Deserialize)]
struct Leave {
    leaving: usize,
}

/// Finds the owner of each key among these members.
type Map = fn(&[Member]) -> Vec<Option<Member>>;

const MAPS: [(&str, Map); 4] = [
    ("Ring", |members| {
        let ring = ring_of(members, NonZeroU8::new(160).expect("it is not 0"));
        keys().map(|key| ring.owner(key).cloned()).collect()
    }),
    ("Rendezvous", |members| keys().map(|key| rendezvous(members, key).cloned()).collect()),
    ("Jump", |members| {
        let buckets = NonZeroU32::new(members.len() as u32).expect("only one server leaves");
        keys().map(|key| members.get(jump(key, buckets) as usize).cloned()).collect()
    }),
    ("Maglev", |members| {
        let table = Maglev::build(members, 1_009).ok();
        keys().map(|key| table.as_ref().map(|table| table.owner(key).clone())).collect()
    }),
];

/// Stage 2: each key's owner in four maps, before and after one of ten servers leaves.
fn maps(Leave { leaving }: Leave) -> Value {
    let all = numbered(10);
    let mut rest = all.clone();
    rest.retain(|member| Some(member) != all.get(leaving));
    let maps = MAPS.map(|(name, owners)| {
        let keys = owners(&all).into_iter().zip(owners(&rest)).map(|(from, to)| {
            json!({ "from": index(&all, from.as_ref()), "to": index(&all, to.as_ref()) })
        });
        json!({ "name": name, "keys": Value::from_iter(keys) })
    });
    json!({ "maps": maps })
}

#[derive(Deserialize)]
struct Allowance {
    permille: u64,
}

/// Stage 3: each key's owner, and the bin that takes it. The bins are listed clockwise.
fn bounds(Allowance { permille }: Allowance) -> Value {
    let mut bins = numbered(20);
    let ring = ring_of(&bins, NonZeroU8::MIN);
    bins.sort_by_key(|bin| ring.points().position(|point| point.member == *bin));
    let place_all = |how| {
        let mut loads = Bounded::expecting(KEYS, permille);
        Value::from_iter(keys().map(|key| {
            let bin = loads.place(&ring, key, how);
            json!({ "from": index(&bins, ring.owner(key)), "to": index(&bins, bin.as_ref()) })
        }))
    };
    json!({
        "bins": bins.len(),
        "cap": capacity(KEYS, bins.len() as u64, permille),
        "walk": place_all(Overflow::Clockwise),
        "jump": place_all(Overflow::RandomJump),
    })
}
