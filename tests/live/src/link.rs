//! A run as the text of a link: `1~raft~five~7~G7~8kn4C2_4abkR2~g2hs~1x9bq3`.
//!
//! The parts are the version, the lab, the scene, the seed, the bug, the moves, the time, and a hash of all events up to this
//! time. A move is the time since the move before, the letter of its verb, and its arguments. Times are microseconds in base 36.
//! When a later release gives other events for the same moves, the hash differs, and the page says that the lab has changed.

use crate::moves::{Action, Move, Verb};
use crate::protocol::{Moment, Run};

const VERSION: &str = "1";

/// What a reader is told about a link that is malformed or incomplete.
pub const DAMAGED: &str = "This link is damaged. Check that you copied all of it.";

/// Returns the link to the time `now` of a run. `moves` are all of its moves, including later ones.
pub fn write(lab: &str, run: &Run, moves: &[Move], now: u64, hash: u32) -> String {
    let mut before = 0;
    let short = |Move { at, action }: &Move| {
        let pause = base36(at - std::mem::replace(&mut before, *at));
        let arguments = action.arguments().join(".");
        format!("{pause}{}{arguments}", action.verb.letter())
    };
    let moves = moves.iter().map(short).collect::<Vec<_>>().join("_");
    let Run { scene, seed, .. } = run;
    let bug = run.bug.as_deref().unwrap_or_default();
    let (now, hash) = (base36(now), base36(hash.into()));
    format!("{VERSION}~{lab}~{scene}~{seed}~{bug}~{moves}~{now}~{hash}")
}

/// The moment and the hash of a link of this lab.
pub fn read(lab: &str, link: &str) -> Result<(Moment, u32), String> {
    // Some mail programs escape the tilde.
    let link = link.trim().replace("%7E", "~").replace("%7e", "~");
    let parts: Vec<&str> = link.split('~').collect();
    match parts[..] {
        [version, _, ..] if version != VERSION && version.parse::<u32>().is_ok() => Err(format!(
            "This link has version {version}, but this book reads version {VERSION}."
        )),
        [VERSION, other, _, ..] if other != lab => {
            Err(format!("This link is for the {other} lab."))
        }
        _ => parse(&parts).ok_or_else(|| DAMAGED.to_owned()),
    }
}

/// Whether a link's hash is only the beginning of its run's hash. Then the link has lost its end, and the lab has not changed.
pub fn is_cut_off(shared_hash: u32, hash: u32) -> bool {
    shared_hash != hash && base36(hash.into()).starts_with(&base36(shared_hash.into()))
}

fn parse(parts: &[&str]) -> Option<(Moment, u32)> {
    let [VERSION, _, scene, seed, bug, short_moves, at, hash] = *parts else {
        return None;
    };
    let (mut moves, mut time) = (Vec::new(), 0u64);
    for short in short_moves.split_terminator('_') {
        let (pause, rest) = short.split_at(short.find(|c: char| c.is_ascii_uppercase())?);
        time = time.checked_add(u64::from_str_radix(pause, 36).ok()?)?;
        let action = Action::of(Verb::of_letter(rest.chars().next()?)?, rest[1..].split('.'))?;
        moves.push(Move { at: time, action }.to_string());
    }
    let run = Run {
        scene: scene.to_owned(),
        seed: seed.parse().ok()?,
        bug: (!bug.is_empty()).then(|| bug.to_owned()),
        moves,
    };
    let at = u64::from_str_radix(at, 36).ok()?;
    Some((Moment { run, at }, u32::from_str_radix(hash, 36).ok()?))
}

fn base36(number: u64) -> String {
    let last = char::from_digit((number % 36) as u32, 36).expect("a remainder is a digit");
    match number / 36 {
        0 => last.to_string(),
        rest => format!("{}{last}", base36(rest)),
    }
}
