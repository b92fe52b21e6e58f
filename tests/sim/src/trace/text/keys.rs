//! Describes a fault from its key alone, for [`text`](super::text()).

use crate::key::{FaultKey, FaultKind as Kind, Tag};

/// Returns a description such as `message 3 from client A to server is lost`. `name` maps an
/// address to the node's display name.
pub(super) fn fault_text(key: FaultKey, name: impl Fn(u32) -> String) -> String {
    let n = key.n & !FaultKey::COPY;
    let node = name(key.a);
    let copy = if key.n & FaultKey::COPY != 0 {
        "the copy of "
    } else {
        ""
    };
    let message = || format!("{copy}message {n} from {node} to {}", name(key.b));
    let handler = || {
        if key.name.is_none() {
            format!("{} handles {}", name(key.b), message())
        } else {
            format!("{node} handles {} {n}", key.name)
        }
    };

    match key.kind {
        // A tagged key borrows one of the kinds below, but its fields mean something else.
        _ if Tag::parse(&key).is_some() => "a part of the search's schedule".to_string(),
        Kind::Drop => format!("{} is lost", message()),
        Kind::Duplicate => format!("{} arrives twice", message()),
        Kind::Late => format!("{} is late", message()),
        Kind::Partition => format!("links are cut in time slot {n}"),
        Kind::Crash => format!("{node} crashes in time slot {n}"),
        Kind::CrashInHandler => format!("a crash while {}", handler()),
        Kind::Amnesia => format!("{node} loses its disk in time slot {n}"),
        Kind::Step => format!("the date of {node} steps in time slot {n}"),
        Kind::Drift => format!("the clocks of {node} drift"),
        Kind::Pause => format!("{node} stands still in time slot {n}"),
        Kind::PauseInHandler => format!("a standstill while {}", handler()),
        Kind::SlowSync => format!("sync {n} of {node} is slow"),
        Kind::BadSync => format!("sync {n} of {node} fails"),
        Kind::FullDisk => format!("the disk of {node} is full in time slot {n}"),
        Kind::Aimed => format!("aimed fault {} strikes in time slot {n}", key.a),
        Kind::Skip if n == FaultKey::REST => {
            format!("client {} stops after {} operations", key.a, key.b)
        }
        Kind::Skip if key.b > 0 => {
            format!(
                "client {} leaves out its operations {} to {}",
                key.a,
                key.b,
                n.saturating_sub(1)
            )
        }
        Kind::Skip if n == 1 => format!("client {} leaves out its first operation", key.a),
        Kind::Skip => format!("client {} leaves out its first {n} operations", key.a),
        Kind::Cancel => format!("client {} goes away in its operation {n}", key.a),
        Kind::PowerCut => format!("the power fails in time slot {n}"),
        Kind::PostponedSyncs => {
            format!("a sync of {node} ends only when a message or an answer waits for it")
        }
        Kind::NodeGone => format!("{node} crashes and never restarts"),
        Kind::LinkGone => format!("the link between {node} and {} is cut forever", name(key.b)),
        Kind::AfterAnswer => format!(
            "a fault follows the answer to operation {n} of client {}",
            key.a
        ),
        Kind::AfterSync => format!("a fault follows sync {n} of {node}"),
        Kind::Scene => format!("phase {n} of the search"),
        Kind::Probe => format!("step {n} of probe {}", key.a),
        Kind::Echo => format!("an old message arrives again at {node}"),
        Kind::Reboot => format!("{node} crashes and restarts"),
    }
}
