//! The cases of one implementation of the lab.

use super::lab::{
    Maglev, Member, PackedRendezvous, PackedRing, Ring, Space, hash_key, jump, rendezvous,
};
use crate::compare::{Cases, cycle, workload};
use rand::RngExt;
use std::hint::black_box;
use std::num::NonZeroU32;

/// The numbers of servers.
pub const SERVERS: [u32; 3] = [10, 100, 1_000];
/// A server's points on the ring, as in libketama.
pub const POINTS: NonZeroU32 = NonZeroU32::new(160).expect("not zero");
/// The size of Maglev's table, as in the paper.
pub const SLOTS: usize = 65_537;

/// An operation that passes the next of 65,536 random keys to `look_up`.
pub fn with_keys(mut look_up: impl FnMut(u64)) -> impl FnMut() {
    let mut key = cycle(workload(1).random_iter().take(1 << 16).collect());
    move || look_up(key())
}

fn hash(key: u64) -> u64 {
    hash_key(&key.to_le_bytes())
}

fn members(servers: u32) -> Vec<Member> {
    let name = |i| Member::new(format!("server-{i}"));
    (0..servers).map(name).collect()
}

fn ring(members: &[Member]) -> Ring {
    let mut ring = Ring::new(Space::FULL, POINTS);
    for member in members {
        ring.insert(member.clone(), 1);
    }
    ring
}

fn maglev(members: &[Member]) -> Maglev {
    Maglev::build(members, SLOTS).expect("the size is a prime that is large enough")
}

pub fn add(cases: &mut Cases) {
    for servers in SERVERS {
        cases.add("ring lookup", servers, move || {
            let ring = ring(&members(servers));
            with_keys(move |key| _ = black_box(ring.owner(hash(key))))
        });
        cases.add("packed ring lookup", servers, move || {
            let ring = PackedRing::new(&ring(&members(servers)));
            with_keys(move |key| _ = black_box(ring.owner(hash(key))))
        });
        cases.add("rendezvous lookup", servers, move || {
            let members = members(servers);
            with_keys(move |key| _ = black_box(rendezvous(&members, hash(key))))
        });
        cases.add("packed rendezvous lookup", servers, move || {
            let members = PackedRendezvous::new(&members(servers));
            with_keys(move |key| _ = black_box(members.owner(hash(key))))
        });
        cases.add("jump lookup", servers, move || {
            let buckets = NonZeroU32::new(servers).expect("there are servers");
            with_keys(move |key| _ = black_box(jump(hash(key), buckets)))
        });
        cases.add("maglev lookup", servers, move || {
            let table = maglev(&members(servers));
            with_keys(move |key| _ = black_box(table.owner(hash(key))))
        });
    }
    cases.add("ring build", 100, || {
        let members = members(100);
        move || ring(&members)
    });
    cases.add("maglev build", 100, || {
        let members = members(100);
        move || maglev(&members)
    });
}
