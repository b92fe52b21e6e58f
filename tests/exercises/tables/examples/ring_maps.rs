//! What moves when a server comes or goes, for every way to map keys to servers; and two figures of
//! the Maglev paper (NSDI '16, §5.3): over-provisioning, and resilience to backend changes.
//!
//! The reference's maps; with `--features mine` the learner's. `--write` puts the tables into the
//! book, `--check` compares them. Ends with 1 if a figure is outside its band.

mod shared;

#[cfg(not(feature = "mine"))]
use hash_ring as measured;
#[cfg(feature = "mine")]
use mine_ring as measured;

use measured::{Maglev, Member, PackedRendezvous, Ring, Space, hash_key, jump, rendezvous};
use rand::seq::SliceRandom;
use shared::{Findings, Table};
use std::num::NonZeroU32;
use std::ops::RangeInclusive;
use std::process::ExitCode;

const KEYS: u64 = 100_000;
const SERVERS: usize = 10;
/// How often everything is measured, each time with other servers.
const CASTS: u64 = 20;
/// The server that leaves, in the order in which they came.
const LEAVES: usize = 4;

const BACKENDS: usize = 1_000;
const SMALL: usize = 65_537;
const LARGE: usize = 655_373;

/// A table in which backend `i` of the whole list has the numbers of the entries that it serves.
type Entries = Vec<u32>;

fn members(cast: u64, count: usize) -> Vec<Member> {
    let name = |i| Member::new(format!("{cast}/server-{i}"));
    (0..count).map(name).collect()
}

/// A way to map keys to servers.
#[derive(Clone, Copy)]
enum Map {
    Modulo,
    Ring(u32),
    Rendezvous,
    Jump,
    Maglev(usize),
}

impl Map {
    fn name(self) -> String {
        match self {
            Map::Modulo => "hash % n".into(),
            Map::Ring(1) => "ring, 1 point".into(),
            Map::Ring(points) => format!("ring, {points} points"),
            Map::Rendezvous => "rendezvous".into(),
            Map::Jump => "jump".into(),
            Map::Maglev(size) => format!("Maglev, {size} entries"),
        }
    }

    /// The server of every key of a cast.
    fn place(self, members: &[Member], cast: u64) -> Vec<Member> {
        let keys = (0..KEYS).map(|key| hash_key(&(cast * KEYS + key).to_le_bytes()));
        let count = NonZeroU32::new(members.len() as u32).expect("there are servers");
        match self {
            Map::Modulo => keys
                .map(|key| members[(key % members.len() as u64) as usize].clone())
                .collect(),
            Map::Ring(points) => {
                let ring = ring(members, points);
                keys.map(|key| ring.owner(key).expect("there are servers").clone())
                    .collect()
            }
            Map::Rendezvous => keys
                .map(|key| rendezvous(members, key).expect("there are servers").clone())
                .collect(),
            Map::Jump => keys
                .map(|key| members[jump(key, count) as usize].clone())
                .collect(),
            Map::Maglev(size) => {
                let table = Maglev::build(members, size).expect("a prime that is large enough");
                keys.map(|key| table.owner(key).clone()).collect()
            }
        }
    }
}

fn ring(members: &[Member], points: u32) -> Ring {
    let points = NonZeroU32::new(points).expect("at least one point");
    let mut ring = Ring::new(Space::FULL, points);
    for member in members {
        ring.insert(member.clone(), 1);
    }
    ring
}

/// The part of the keys, in per cent, that are elsewhere.
fn moved<T: PartialEq>(before: &[T], after: &[T]) -> f64 {
    let changed = before.iter().zip(after).filter(|(a, b)| a != b);
    changed.count() as f64 / before.len() as f64 * 100.0
}

/// Mean, least and most.
fn spread(values: &[f64]) -> [f64; 3] {
    let mean = values.iter().sum::<f64>() / values.len() as f64;
    let least = values.iter().copied().fold(f64::INFINITY, f64::min);
    let most = values.iter().copied().fold(0.0, f64::max);
    [mean, least, most]
}

fn movement(found: &mut Findings) {
    let maps = [
        Map::Modulo,
        Map::Ring(1),
        Map::Ring(100),
        Map::Ring(160),
        Map::Rendezvous,
        Map::Jump,
        Map::Maglev(257),
        Map::Maglev(1_009),
        Map::Maglev(SMALL),
    ];
    let mut means = Table::new(&["map", "an eleventh comes", "the fifth goes"]);
    let mut ranges = Table::new(&[
        "map",
        "an eleventh comes (ideal 9.09 %)",
        "the fifth of ten goes (ideal 10 %)",
        "the last of ten goes",
    ]);
    for map in maps {
        let (mut comes, mut goes, mut last) = (vec![], vec![], vec![]);
        for cast in 0..CASTS {
            let eleven = members(cast, SERVERS + 1);
            let ten = &eleven[..SERVERS];
            let before = map.place(ten, cast);
            comes.push(moved(&before, &map.place(&eleven, cast)));
            let mut nine = ten.to_vec();
            nine.remove(LEAVES);
            goes.push(moved(&before, &map.place(&nine, cast)));
            last.push(moved(&before, &map.place(&ten[..SERVERS - 1], cast)));
        }
        let [comes, goes, last] = [spread(&comes), spread(&goes), spread(&last)];
        bands(map, comes[0], goes[0], last[0], found);
        let name = map.name();
        let cell = |[mean, least, most]: [f64; 3]| format!("{mean:.2} ({least:.1}–{most:.1})");
        means.row(&[
            &name,
            &format!("{:.2}", comes[0]),
            &format!("{:.2}", goes[0]),
        ]);
        ranges.row(&[&name, &cell(comes), &cell(goes), &cell(last)]);
    }
    found.table("ring-movement", means);
    found.table("ring-movement-ranges", ranges);
}

/// What the means must be within, in per cent of the keys.
fn bands(map: Map, comes: f64, goes: f64, last: f64, found: &mut Findings) {
    let [comes_band, goes_band, last_band] = match map {
        Map::Modulo => [90.0..=92.0, 89.0..=91.0, 89.0..=91.0],
        // One point for each server: right on average over many casts, and nothing in a single one.
        Map::Ring(1) => [3.0..=16.0, 3.0..=18.0, 3.0..=18.0],
        Map::Ring(_) => [8.6..=9.6, 9.4..=10.6, 9.4..=10.6],
        Map::Rendezvous => [8.9..=9.3, 9.8..=10.2, 9.8..=10.2],
        Map::Jump => [8.9..=9.3, 55.0..=62.0, 9.8..=10.2],
        Map::Maglev(257) => [10.0..=20.0, 10.0..=20.0, 10.0..=20.0],
        Map::Maglev(1_009) => [9.2..=13.0, 10.0..=14.0, 10.0..=14.0],
        Map::Maglev(_) => [9.1..=10.0, 10.0..=11.0, 10.0..=11.0],
    };
    let name = map.name();
    let mut within = |what: &str, seen: f64, band: RangeInclusive<f64>| {
        found.holds(
            band.contains(&seen),
            format!("{name}, {what}: {seen} % moved, not {band:?}"),
        );
    };
    within("an eleventh comes", comes, comes_band);
    within("the fifth goes", goes, goes_band);
    within("the last goes", last, last_band);
}

/// How much more than the mean the fullest backend has, in per cent.
fn excess_load(entries: &[u32]) -> f64 {
    let mut counts = vec![0_u32; BACKENDS];
    for backend in entries {
        counts[*backend as usize] += 1;
    }
    let most = counts.iter().max().copied().unwrap_or(0);
    let mean = entries.len() as f64 / BACKENDS as f64;
    (f64::from(most) / mean - 1.0) * 100.0
}

/// The numbers of a list of backends, by name.
struct Numbers<'m>(std::collections::BTreeMap<&'m Member, u32>);

impl<'m> Numbers<'m> {
    fn of(members: &'m [Member]) -> Self {
        Numbers(members.iter().zip(0..).collect())
    }

    fn number(&self, member: &Member) -> u32 {
        self.0[member]
    }
}

/// The key in the middle of entry `entry`'s part of all hashes: the entries stand evenly on the circle.
fn even(entry: usize, size: usize) -> u64 {
    (((entry as u128 * 2 + 1) << 63) / size as u128) as u64
}

/// Maglev's table as numbers of backends.
fn maglev(members: &[Member], numbers: &Numbers<'_>, size: usize) -> Entries {
    let table = Maglev::build(members, size).expect("a prime that is large enough");
    (0..size)
        .map(|slot| numbers.number(table.owner_of(slot)))
        .collect()
}

/// What must be bought more of than needed, if every backend must bear what the fullest one gets.
fn over_provisioning(found: &mut Findings) {
    let mut table = Table::new(&[
        "map",
        "M = 65537: paper",
        "here",
        "M = 655373: paper",
        "here",
    ]);
    let sizes = [SMALL, LARGE];
    // Rendezvous asks 1,000 backends for each entry of the larger table.
    let casts = [8, 4];
    let mut cells: [[Vec<f64>; 2]; 4] = Default::default();
    for (which, size) in sizes.into_iter().enumerate() {
        for cast in 0..casts[which] {
            let members = members(cast, BACKENDS);
            let numbers = Numbers::of(&members);
            let entries = maglev(&members, &numbers, size);
            cells[0][which].push(excess_load(&entries));
            let ring = ring(&members, 1_000);
            let owner = |key| numbers.number(ring.owner(key).expect("there are backends"));
            let evenly: Entries = (0..size).map(|entry| owner(even(entry, size))).collect();
            cells[1][which].push(excess_load(&evenly));
            let hashes = || (0..size).map(|entry| hash_key(&(entry as u64).to_le_bytes()));
            let hashed: Entries = hashes().map(owner).collect();
            cells[2][which].push(excess_load(&hashed));
            let packed = PackedRendezvous::new(&members);
            let highest = |key| packed.owner(key).expect("there are backends");
            let weighed: Entries = hashes().map(|key| numbers.number(highest(key))).collect();
            cells[3][which].push(excess_load(&weighed));
        }
    }
    let rows = [
        ("Maglev", ["≈ 0", "≈ 0"]),
        (
            "Karger, 1,000 views, entries evenly spaced",
            ["29.7 %", "10.3 %"],
        ),
        ("Karger, 1,000 views, entries hashed", ["29.7 %", "10.3 %"]),
        ("rendezvous", ["49.5 %", "12.3 %"]),
    ];
    for (i, (name, paper)) in rows.into_iter().enumerate() {
        let here = [0, 1].map(|which| {
            let [mean, least, most] = spread(&cells[i][which]);
            let band = match (i, which) {
                (0, _) => 0.0..=1.0,
                (_, 0) => 25.0..=60.0,
                _ => 9.0..=20.0,
            };
            found.holds(
                band.contains(&mean),
                format!("{name}, M = {}: {mean} %, not {band:?}", sizes[which]),
            );
            match i {
                0 => format!("{mean:.2} %"),
                _ => format!("{least:.0}–{most:.0} %, mean {mean:.1}"),
            }
        });
        table.row(&[&name, &paper[0], &here[0], &paper[1], &here[1]]);
    }
    found.table("ring-over-provisioning", table);
}

/// Entries that change, and of those the ones whose backend lives.
fn resilience(found: &mut Findings) {
    let mut changed = Table::new(&["backends failed, %", "M = 65537", "M = 655373", "ideal"]);
    let mut excess = Table::new(&["backends failed, %", "M = 65537", "M = 655373"]);
    let members = members(0, BACKENDS);
    let numbers = Numbers::of(&members);
    let before = [SMALL, LARGE].map(|size| maglev(&members, &numbers, size));
    let mut peak = [0.0_f64; 2];
    for failed in [1, 5, 10, 20, 50, 100, 200, 500] {
        let part = failed as f64 / BACKENDS as f64 * 100.0;
        let mut seen = [[0.0; 2]; 2];
        for which in 0..2 {
            let trials = if which == 0 { 20 } else { 4 };
            for trial in 0..trials {
                let dead = some_of(trial, failed);
                let alive = |i: &usize| !dead[*i];
                let living: Vec<Member> = (0..BACKENDS)
                    .filter(alive)
                    .map(|i| members[i].clone())
                    .collect();
                let size = before[which].len();
                let after = maglev(&living, &numbers, size);
                let pairs = before[which].iter().zip(&after).filter(|(a, b)| a != b);
                let (mut all, mut of_living) = (0_u32, 0_u32);
                for (old, _) in pairs {
                    all += 1;
                    of_living += u32::from(!dead[*old as usize]);
                }
                let percent = 100.0 / size as f64 / trials as f64;
                seen[0][which] += f64::from(all) * percent;
                seen[1][which] += f64::from(of_living) * percent;
            }
            peak[which] = peak[which].max(seen[1][which]);
        }
        let cell = |value: f64| format!("{value:.2}");
        changed.row(&[&part, &cell(seen[0][0]), &cell(seen[0][1]), &cell(part)]);
        excess.row(&[&part, &cell(seen[1][0]), &cell(seen[1][1])]);
    }
    found.near("excess at its worst, M = 65537", peak[0], 3.6, 0.15);
    found.near("excess at its worst, M = 655373", peak[1], 1.05, 0.15);
    found.table("ring-resilience-changed", changed);
    found.table("ring-resilience-excess", excess);
}

/// Which of the backends are dead: `count` of them, drawn by chance.
fn some_of(trial: u64, count: usize) -> Vec<bool> {
    let mut order: Vec<usize> = (0..BACKENDS).collect();
    order.shuffle(&mut shared::random(trial));
    let mut dead = vec![false; BACKENDS];
    for i in &order[..count] {
        dead[*i] = true;
    }
    dead
}

fn main() -> ExitCode {
    let mut found = Findings::default();
    movement(&mut found);
    over_provisioning(&mut found);
    resilience(&mut found);
    found.conclude()
}
