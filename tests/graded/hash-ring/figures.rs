//! Computes the data for the book's diagrams in stages 1 to 3.

use hash_ring::{
    Bounded, Maglev, Member, Overflow, Point, Ring, Space, capacity, hash_key, jump, rendezvous,
};
use live::Figure;
use serde::Deserialize;
use serde_json::{Value, json};
use std::num::{NonZeroU8, NonZeroU32};

const KEYS: u64 = 200;
/// A server's share is measured by this many lookups, evenly spaced around the circle.
const SAMPLES: u64 = 2_000;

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

/// Returns the server's index in `members`, which is how the page identifies it.
fn index(members: &[Member], member: Option<&Member>) -> Option<usize> {
    members.iter().position(|other| Some(other) == member)
}

/// A position as a fraction of the circle.
fn turn(position: u64) -> f64 {
    position as f64 / Space::FULL.positions() as f64
}

#[derive(Deserialize)]
struct Join {
    /// `Ring`, `Modulo`, or the name of a [`probe`].
    part: String,
    points: NonZeroU8,
    joined: bool,
}

/// Stage 1: each key's owner before and after a fourth server joins, on a ring or by `hash % n`.
fn ring(Join { part, points, joined }: Join) -> Value {
    let all = ["cat", "elk", "fox", "owl"].map(Member::new);
    let members = if joined { &all[..] } else { &all[..3] };
    match part.as_str() {
        "Ring" => {}
        "Modulo" => return by_modulo(members),
        name => return json!({ "mistake": probe(name) }),
    }
    let before = ring_of(&all[..3], points);
    let after = ring_of(members, points);
    let samples = Vec::from_iter((0..SAMPLES).map(|n| after.owner(u64::MAX / SAMPLES * n)));
    let servers = members.iter().map(|name| {
        let owned = samples.iter().filter(|owner| **owner == Some(name)).count();
        json!({ "name": name, "share": owned as f64 / SAMPLES as f64 })
    });
    let points = after.points().map(|point| {
        let server = index(members, Some(&point.member));
        let owner = index(members, after.owner(point.position));
        json!({ "at": turn(point.position), "server": server, "owner": owner })
    });
    let keys = keys().map(|key| {
        let from = index(members, before.owner(key));
        json!({ "at": turn(key), "from": from, "to": index(members, after.owner(key)) })
    });
    json!({
        "servers": Value::from_iter(servers),
        "points": Value::from_iter(points),
        "keys": Value::from_iter(keys),
    })
}

fn by_modulo(members: &[Member]) -> Value {
    let count = members.len() as u64;
    let servers = members.iter().map(|name| json!({ "name": name, "share": 1.0 / count as f64 }));
    let keys = keys().map(|key| json!({ "at": turn(key), "from": key % 3, "to": key % count }));
    json!({ "servers": Value::from_iter(servers), "points": [], "keys": Value::from_iter(keys) })
}

/// Tries an edge case that the large ring doesn't have, on the chapter's circle of 256 positions,
/// and describes what went wrong, if anything. This avoids sorting and maps, because the code that
/// a page loads has a size limit.
fn probe(name: &str) -> Option<String> {
    let all = ["cat", "elk", "fox", "owl"].map(Member::new);
    let [_, _, fox, owl] = &all;
    let mut ring = Ring::new(Space::new(8), NonZeroU32::new(3).expect("it is not 0"));
    for (member, weight) in all.iter().zip([1, 1, 2, 0]) {
        ring.insert(member.clone(), weight);
    }
    let (after, weights): (_, &[u32]) = match name {
        "Clockwise" => return (0..256).find_map(|position| wrong_clockwise(&ring, position)),
        "Walk" => return (0..256).find_map(|position| wrong_walk(&ring, position)),
        "Insert" => ("fox joins with weight 2 and owl with weight 0 (task 1.2)", &[1, 1, 2, 0]),
        "InsertAgain" => {
            ring.insert(fox.clone(), 1);
            ("the weight of fox changes from 2 to 1 (task 1.2)", &[1, 1, 1, 0])
        }
        "Remove" => {
            if !ring.remove(fox) || !ring.remove(owl) || ring.remove(fox) {
                let rule = "must say whether the name was a member, even one of weight 0";
                return Some(format!("Ring::remove {rule} (task 1.5)."));
            }
            ("fox and owl leave (task 1.5)", &[1, 1])
        }
        _ => panic!("no probe is called {name}"),
    };
    for (at, member) in all.iter().enumerate() {
        let found = ring.points().filter(|point| point.member == *member).count();
        let wanted = 3 * weights.get(at).unwrap_or(&0);
        if found != wanted as usize {
            return Some(format!("After {after}, {member} has {found} points, not {wanted}."));
        }
        if ring.contains(member) != (at < weights.len()) {
            let state = if ring.contains(member) { "still a member" } else { "not a member" };
            return Some(format!("After {after}, {member} is {state}."));
        }
    }
    None
}

/// Compares `clockwise` with the ring's points from this position on.
fn wrong_clockwise(ring: &Ring, position: u64) -> Option<String> {
    let name = |point: &Point| format!("{} at {}", point.member, point.position);
    let wanted = points_from(ring, position).map(name).collect();
    let wrong = first_difference(ring.clockwise(key_at(position)).map(name), wanted)?;
    Some(format!("Going clockwise (task 1.3) from position {position} {wrong}."))
}

/// Compares `walk` with the members that the ring's points belong to, from this position on.
fn wrong_walk(ring: &Ring, position: u64) -> Option<String> {
    let mut wanted = Vec::new();
    for member in points_from(ring, position).map(|point| point.member.to_string()) {
        if !wanted.contains(&member) {
            wanted.push(member);
        }
    }
    let wrong = first_difference(ring.walk(key_at(position)).map(Member::to_string), wanted)?;
    Some(format!("A walk (task 1.4) from position {position} {wrong}."))
}

/// The hash of a key at one of the small ring's 256 positions.
fn key_at(position: u64) -> u64 {
    (position << 56) + 1
}

fn points_from(ring: &Ring, position: u64) -> impl Iterator<Item = &Point> {
    let ahead = ring.points().filter(move |point| point.position >= position);
    ahead.chain(ring.points().filter(move |point| point.position < position))
}

/// Describes the first difference between `found` and `wanted`, including a difference in length.
/// `found` is a learner's iterator, so it may never end.
fn first_difference(
    mut found: impl Iterator<Item = String>,
    mut wanted: Vec<String>,
) -> Option<String> {
    wanted.push("nothing".into());
    wanted.iter().zip(1..).find_map(|(wanted, step)| {
        let found = found.next().unwrap_or("nothing".into());
        (found != *wanted).then(|| format!("gives {found} as step {step}, not {wanted}"))
    })
}

#[derive(Clone, Copy, Deserialize)]
enum Map {
    Ring,
    Rendezvous,
    Jump,
    Maglev,
}

#[derive(Deserialize)]
struct Leave {
    part: Map,
    leaving: usize,
}

/// The owner of each key after `gone` has left.
fn owners(map: Map, all: &[Member], gone: Option<&Member>) -> Vec<Option<Member>> {
    let members = &Vec::from_iter(all.iter().filter(|member| Some(*member) != gone).cloned());
    match map {
        Map::Ring => {
            let mut ring = ring_of(all, NonZeroU8::new(160).expect("it is not 0"));
            if let Some(gone) = gone {
                ring.remove(gone);
            }
            keys().map(|key| ring.owner(key).cloned()).collect()
        }
        Map::Rendezvous => keys().map(|key| rendezvous(members, key).cloned()).collect(),
        Map::Jump => {
            let buckets = NonZeroU32::new(members.len() as u32).expect("only one server leaves");
            keys().map(|key| members.get(jump(key, buckets) as usize).cloned()).collect()
        }
        Map::Maglev => {
            let table = Maglev::build(members, Maglev::size_for(10)).ok();
            keys().map(|key| table.as_ref().map(|table| table.owner(key).clone())).collect()
        }
    }
}

/// Stage 2: each key's owner before and after one of ten servers leaves.
fn maps(Leave { part, leaving }: Leave) -> Value {
    let all = numbered(10);
    let (before, after) = (owners(part, &all, None), owners(part, &all, all.get(leaving)));
    let backwards = owners(part, &Vec::from_iter(all.iter().rev().cloned()), None);
    let backwards = Vec::from_iter(backwards.iter().map(|owner| index(&all, owner.as_ref())));
    json!({ "keys": moves(&all, before, after), "backwards": backwards })
}

/// Each key's server before and after a change.
fn moves(all: &[Member], before: Vec<Option<Member>>, after: Vec<Option<Member>>) -> Value {
    Value::from_iter(before.into_iter().zip(after).map(
        |(from, to)| json!({ "from": index(all, from.as_ref()), "to": index(all, to.as_ref()) }),
    ))
}

#[derive(Deserialize)]
enum Search {
    Walk,
    Jump,
}

#[derive(Deserialize)]
struct Allowance {
    part: Search,
    permille: u64,
}

/// Stage 3: each key's bin before and after a bin leaves. The bins are numbered clockwise, and the
/// one that leaves is the first, which has the longest arc.
fn bounds(Allowance { part, permille }: Allowance) -> Value {
    let mut all = numbered(15);
    let ring = ring_of(&all, NonZeroU8::MIN);
    all.sort_by_key(|bin| ring.points().position(|point| point.member == *bin));
    let how = match part {
        Search::Walk => Overflow::Clockwise,
        Search::Jump => Overflow::RandomJump,
    };
    let place_all = |bins: &[Member]| {
        let ring = ring_of(bins, NonZeroU8::MIN);
        let mut loads = Bounded::expecting(KEYS, permille);
        keys().map(|key| loads.place(&ring, key, how)).collect()
    };
    let rest = &all[1..];
    let cap = capacity(KEYS, rest.len() as u64, permille);
    let after = ring_of(rest, NonZeroU8::MIN);
    let owners = Vec::from_iter(keys().map(|key| index(&all, after.owner(key))));
    json!({ "cap": cap, "keys": moves(&all, place_all(&all), place_all(rest)), "owners": owners })
}
