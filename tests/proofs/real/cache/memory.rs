//! What `--memory 64m` means for the process: ten times as much passes through, in sizes that change, and after each of them
//! the system is asked. memcached stands beside.

use crate::cache::client::{Client, ours};
use crate::draw::Draw;
use crate::measure::resident_kib;
use crate::outcome::{Checked, Outcome, ensure};
use crate::servers::{Build, Process, memcached};

const LIMIT: usize = 64 << 20;
/// What all may take: the limit and three tenths, 32 MiB for the server itself, 8 KiB for the one connection.
const MOST_KIB: u64 = ((LIMIT as u64 * 13 / 10) >> 10) + (32 << 10) + 8;

/// Bytes of a value, from and below.
const SIZES: [(u64, u64); 10] = [
    (100, 101),
    (1, 1000),
    (3000, 3001),
    (10, 11),
    (1, 30_000),
    (150, 250),
    (200_000, 200_001),
    (40, 41),
    (1, 1_000_000),
    (700, 701),
];

/// Fills both, size by size.
pub fn bounded() -> Checked {
    let theirs = passed_through(&memcached(&["-m", "64", "-t", "2"])?)?;
    let own = passed_through(&ours(Build::Dev, &["--memory", "64m", "--threads", "2"])?)?;
    let mib = |figures: &[u64]| {
        let figures: Vec<String> = figures.iter().map(|kib| (kib >> 10).to_string()).collect();
        figures.join(" ")
    };
    let text = format!(
        "resident MiB after each of ten sizes: ours {}; memcached {}; allowed {}",
        mib(&own),
        mib(&theirs),
        MOST_KIB >> 10
    );
    ensure(own.iter().all(|kib| *kib <= MOST_KIB), || text.clone())?;
    Ok(text)
}

/// Resident KiB after each size, of which as many bytes as the limit has were stored.
fn passed_through(server: &Process) -> Result<Vec<u64>, Outcome> {
    let mut client = Client::connect(&server.address())?;
    let mut draw = Draw::new(1);
    let value = vec![b'x'; 1 << 20];
    let mut resident = Vec::new();
    for (number, (from, below)) in SIZES.into_iter().enumerate() {
        let mut bytes = Vec::new();
        let (mut stored, mut key) = (0, 0);
        while stored < LIMIT {
            let length = (from + draw.below(below - from)) as usize;
            bytes.extend_from_slice(
                format!("set {number}:{key} 0 0 {length} noreply\r\n").as_bytes(),
            );
            bytes.extend_from_slice(&value[..length]);
            bytes.extend_from_slice(b"\r\n");
            key += 1;
            if bytes.len() > 1 << 18 {
                stored += bytes.len();
                client.send(&bytes)?;
                bytes.clear();
            }
        }
        // Answered when all before it is done.
        let said = client.ask([&bytes[..], b"mn\r\n"].concat())?;
        ensure(said == "MN", || {
            format!("after {key} sets of {from} bytes: {said}")
        })?;
        resident.push(resident_kib(server.pid())?);
    }
    Ok(resident)
}
