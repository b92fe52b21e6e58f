//! Histories as text, with one row per client and time running to the right:
//!
//! ```text
//! Ann [ add 1 ]                   [ add 2: rejected ]
//! Bob      [ finish 1: timeout ]
//! Cem                 [ list: 1 ]                     [ list: none ]
//! ```

use super::long::job_of;
use dist_testing::{Call, Job, Op, Outcome};

pub const CLIENTS: [&str; 4] = ["Ann", "Bob", "Cem", "Dee"];
/// A longer history doesn't fit in a terminal.
const MOST_ROWS: usize = 8;

/// Reads a drawing. Dashes can pad a bar. It panics if the drawing is malformed.
pub fn parse(drawing: &str) -> Vec<Call> {
    let mut history = Vec::new();
    for line in drawing.lines().filter(|line| !line.trim().is_empty()) {
        let client = CLIENTS.iter().position(|name| line.trim_start().starts_with(name));
        let client =
            client.unwrap_or_else(|| panic!("`{line}` must start with one of {CLIENTS:?}"));
        // Two brackets in one column still need different positions.
        let position = |column: usize| (column * CLIENTS.len() + client) as u64;
        for (from, _) in line.match_indices('[') {
            let to = from + line[from..].find(']').expect("every `[` needs a `]`");
            let label = line[from + 1..to].trim_matches([' ', '-']);
            let (op, outcome) = parse_label(label, position(to)).unwrap_or_else(|| {
                panic!("`{label}` must look like `add 1`, `claim 1: timeout` or `list: 1 2`")
            });
            history.push(Call { client: client as u32, op, start: position(from), outcome });
        }
    }
    history.sort_by_key(|call| call.start);
    history
}

fn parse_label(label: &str, end: u64) -> Option<(Op, Outcome)> {
    let (op, result) = label.split_once(": ").unwrap_or((label, ""));
    let op = match op.split_once(' ') {
        Some(("add", job)) => Op::Add(job.parse().ok()?),
        Some(("finish", job)) => Op::Finish(job.parse().ok()?),
        Some(("claim", job)) => Op::Claim(job.parse().ok()?),
        _ => (op == "list").then_some(Op::List)?,
    };
    let outcome = match (op, result) {
        (_, "timeout") => Outcome::Unknown,
        (Op::List, "none") => Outcome::Listed { jobs: Vec::new(), end },
        (Op::List, jobs) => {
            let jobs: Option<Vec<Job>> = jobs.split(' ').map(|job| job.parse().ok()).collect();
            Outcome::Listed { jobs: jobs?, end }
        }
        (_, "rejected") => Outcome::Rejected { end },
        (_, "") => Outcome::Done { end },
        _ => return None,
    };
    Some((op, outcome))
}

/// Draws one row per call, as the simulator's reports do, and marks the calls in `marked`.
pub fn draw(history: &[Call], marked: &[usize]) -> String {
    if history.len() > MOST_ROWS {
        return draw_excerpt(history, marked);
    }
    let ends = history.iter().filter_map(end_of);
    let moments: Vec<u64> = history.iter().map(|call| call.start).chain(ends).collect();
    let column = |moment: u64| 2 * moments.iter().filter(|other| **other < moment).count();
    let width = 2 * moments.len() + 1;
    let row = |(index, call): (usize, &Call)| {
        let from = column(call.start);
        let bar = match end_of(call) {
            Some(end) => format!("[{}]", "=".repeat(column(end) - from - 1)),
            None => format!("[{}", ".".repeat(width - from - 1)),
        };
        let result = match &call.outcome {
            Outcome::Done { .. } => "Done".to_string(),
            Outcome::Rejected { .. } => "Rejected".to_string(),
            Outcome::Listed { jobs, .. } => format!("Listed({jobs:?})"),
            Outcome::Unknown => "no response".to_string(),
        };
        let (bar, name) = (" ".repeat(from) + &bar, CLIENTS[call.client as usize]);
        let mark = if marked.contains(&index) { "  ◀" } else { "" };
        format!("  {bar:width$} {name}: {:?} → {result}{mark}", call.op)
    };
    Vec::from_iter(history.iter().enumerate().map(row)).join("\n")
}

/// Draws the marked calls, and as many calls about the same jobs as there's room for.
fn draw_excerpt(history: &[Call], marked: &[usize]) -> String {
    let named = Vec::from_iter(marked.iter().filter_map(|index| history.get(*index)));
    let written = Vec::from_iter(named.iter().filter_map(|call| job_of(call)));
    let listed = Vec::from_iter(named.iter().flat_map(|call| match &call.outcome {
        Outcome::Listed { jobs, .. } => jobs.clone(),
        _ => Vec::new(),
    }));
    let rank = |index: &usize| match job_of(&history[*index]) {
        _ if marked.contains(index) => Some(0),
        Some(job) if written.contains(&job) => Some(1),
        Some(job) if listed.contains(&job) => Some(2),
        _ => None,
    };
    let mut shown = Vec::from_iter((0..history.len()).filter(|index| rank(index).is_some()));
    shown.sort_by_key(rank);
    let related = shown.len().saturating_sub(MOST_ROWS);
    shown.truncate(MOST_ROWS);
    shown.sort_unstable();
    let calls = Vec::from_iter(shown.iter().map(|index| history[*index].clone()));
    let marks = Vec::from_iter((0..shown.len()).filter(|row| marked.contains(&shown[*row])));
    let (rows, hidden) = (draw(&calls, &marks), history.len() - shown.len());
    format!("{rows}\n  Calls that aren't shown: {hidden}, including {related} about these jobs.")
}

pub fn end_of(call: &Call) -> Option<u64> {
    match call.outcome {
        Outcome::Done { end } | Outcome::Rejected { end } | Outcome::Listed { end, .. } => {
            Some(end)
        }
        Outcome::Unknown => None,
    }
}
