//! Published crates, each as its documentation uses it; where a crate takes a hash
//! function, it gets the lab's.

use crate::cases::{POINTS, SERVERS, SLOTS, with_keys};
use crate::compare::Cases;
use crate::fours::jump_four;
use ring_reference::{hash_key, jump};
use std::hash::{BuildHasherDefault, Hash, Hasher};
use std::hint::black_box;
use std::num::NonZeroU32;

/// The lab's hash as a `Hasher`: what is written last is hashed together with all before.
#[derive(Clone, Copy, Default, Debug)]
struct Fast(u64);

impl Hasher for Fast {
    fn write(&mut self, bytes: &[u8]) {
        self.0 = hash_key(bytes) ^ self.0.wrapping_mul(0x9e37_79b9_7f4a_7c15);
    }
    fn write_u64(&mut self, number: u64) {
        self.write(&number.to_le_bytes());
    }
    fn write_u32(&mut self, number: u32) {
        self.0 = self.0.wrapping_add(u64::from(number));
    }
    fn finish(&self) -> u64 {
        self.0
    }
}

type Build = BuildHasherDefault<Fast>;

fn names(servers: usize) -> impl Iterator<Item = String> {
    (0..servers).map(|i| format!("server-{i}"))
}

/// One of a server's points.
#[derive(Clone, Debug, PartialEq, Hash)]
struct Replica {
    point: u32,
    name: String,
}

fn hashring(servers: usize) -> impl FnMut() {
    let mut ring = hashring::HashRing::with_hasher(Build::default());
    let replicas =
        names(servers).flat_map(|name| (0..POINTS.get()).map(move |point| (point, name.clone())));
    ring.batch_add(
        replicas
            .map(|(point, name)| Replica { point, name })
            .collect(),
    );
    with_keys(move |key| _ = black_box(ring.get(&key)))
}

#[derive(Clone)]
struct Server(String);

impl conhash::Node for Server {
    fn name(&self) -> String {
        self.0.clone()
    }
}

fn conhash(servers: usize) -> impl FnMut() {
    let mut ring =
        conhash::ConsistentHash::with_hash(|bytes| hash_key(bytes).to_be_bytes().to_vec());
    for name in names(servers) {
        ring.add(&Server(name), POINTS.get() as usize);
    }
    with_keys(move |key| _ = black_box(ring.get(&key.to_le_bytes())))
}

fn mpchash(servers: usize) -> impl FnMut() {
    let ring = mpchash::HashRing::new();
    names(servers).for_each(|name| ring.add(name));
    with_keys(move |key| _ = black_box(ring.node(&key)))
}

fn anchorhash(servers: usize) -> impl FnMut() {
    let anchor = anchorhash::Builder::with_hasher(Build::default())
        .with_resources(names(servers))
        .build::<u64>(servers as u16);
    with_keys(move |key| _ = black_box(anchor.get_resource(key)))
}

fn hrw_hash(servers: usize) -> impl FnMut() {
    let nodes = hrw_hash::HrwNodes::with_build_hasher(Build::default(), names(servers));
    with_keys(move |key| _ = black_box(nodes.sorted(&key).next()))
}

struct Pairs;

impl rendezvous_hash::NodeHasher<String> for Pairs {
    fn hash<T: Hash>(&self, node: &String, item: &T) -> u64 {
        let mut hasher = Fast::default();
        hasher.write(node.as_bytes());
        item.hash(&mut hasher);
        hasher.finish()
    }
}

fn rendezvous_hash(servers: usize) -> impl FnMut() {
    let mut nodes = rendezvous_hash::RendezvousNodes::new(Pairs);
    for name in names(servers) {
        nodes.insert(rendezvous_hash::IdNode::new(name));
    }
    with_keys(move |key| _ = black_box(nodes.calc_candidates(&key).next()))
}

fn jump_consistent_hash(servers: usize) -> impl FnMut() {
    with_keys(move |key| {
        _ = black_box(jump_consistent_hash::hash(
            hash_key(&key.to_le_bytes()),
            servers,
        ))
    })
}

fn jumphash(servers: usize) -> impl FnMut() {
    let hasher = jumphash::CustomJumpHasher::new(Fast::default());
    with_keys(move |key| _ = black_box(hasher.slot(&key, servers as u32)))
}

fn maglev(servers: usize) -> impl FnMut() {
    use maglev::ConsistentHasher as _;
    let names: Vec<String> = names(servers).collect();
    let table = maglev::Maglev::with_capacity_and_hasher(names, SLOTS, Build::default());
    with_keys(move |key| _ = black_box(table.get(&key)))
}

/// The jump of four keys at a time. Every fourth operation computes all four.
fn in_fours(servers: usize) -> impl FnMut() {
    let buckets = NonZeroU32::new(servers as u32).expect("there are servers");
    let some = [1, 2, 3, u64::MAX];
    assert_eq!(jump_four(some, buckets), some.map(|key| jump(key, buckets)));
    let (mut keys, mut count) = ([0; 4], 0);
    with_keys(move |key| {
        keys[count] = hash_key(&key.to_le_bytes());
        count = (count + 1) % 4;
        if count == 0 {
            black_box(jump_four(keys, buckets));
        }
    })
}

fn peer<F: FnMut() + 'static>(
    cases: &mut Cases,
    group: &'static str,
    name: &'static str,
    build: fn(usize) -> F,
) {
    cases.side(name, |cases| {
        for servers in SERVERS {
            cases.add(group, servers, move || build(servers as usize));
        }
    });
}

pub fn add(cases: &mut Cases) {
    peer(cases, "ring lookup", "hashring", hashring);
    peer(cases, "ring lookup", "conhash", conhash);
    peer(cases, "ring lookup", "mpchash", mpchash);
    peer(cases, "rendezvous lookup", "hrw-hash", hrw_hash);
    peer(
        cases,
        "rendezvous lookup",
        "rendezvous_hash",
        rendezvous_hash,
    );
    peer(cases, "jump lookup", "jump_four", in_fours);
    peer(
        cases,
        "jump lookup",
        "jump-consistent-hash",
        jump_consistent_hash,
    );
    peer(cases, "jump lookup", "jumphash", jumphash);
    peer(cases, "jump lookup", "anchorhash", anchorhash);
    peer(cases, "maglev lookup", "maglev", maglev);
}
