//! Writes a judge's failure report: a timeline of the operations that contradict each other,
//! followed by the faults that remain after shrinking.

use super::busy::busy_lines;
use super::operation::{Operation, scenario_operations};
use crate::call::Call;
use crate::scenario::Scenario;
use crate::shrink::Shrunk;
use crate::time::SimTime;
use crate::trace::{Fault, Trace, clock_text};
use node::Node;

/// The maximum number of operations in a report, and also of faults.
const MAX_LISTED: usize = 8;
/// The maximum number of faults if the report also summarizes a busy node.
const MAX_FAULTS_IF_BUSY: usize = 3;
pub(crate) const FAULTS_HEADING: &str = "The faults that remain after shrinking:";

/// Appends the report to the violation's message in `found`. Does nothing unless the scenario is
/// [focused](Scenario::focused).
pub(crate) fn explain<N: Node>(
    scenario: &Scenario<N>,
    calls: &[Call<N::Op, N::Ret>],
    trace: Option<&Trace>,
    found: &mut Shrunk,
) {
    if !scenario.internal.focused {
        return;
    }

    let named = &found.failure.violation.calls;
    let until = found.failure.at;
    let calls = &calls[..calls.partition_point(|call| call.asked <= until)];

    let mut rows = Vec::new();
    let mut busy = Vec::new();
    for mut operation in scenario_operations(scenario, calls) {
        if !named.contains(&operation.id()) {
            // If the checker named only a retry, it treats that retry as a separate operation.
            let first = Some(operation.id());
            let mut retries = calls.iter().filter(|call| call.retry_of == first);
            let Some(retry) = retries.find(|call| named.contains(&call.id)) else {
                continue;
            };
            operation.first = retry;
        }

        let row = describe_operation(scenario, &operation, until);
        let is_overdue = row.answered.is_none() && found.failure.violation.broken_at.is_some();
        if let Some(trace) = trace.filter(|_| is_overdue && named.len() == 1) {
            let node = operation.last.node;
            busy = busy_lines(trace, node, &scenario.name_of(node), until.as_micros());
        }
        rows.push(row);
    }

    append_report(
        found,
        &rows,
        &busy,
        trace.map_or(&[], |trace| &trace.faults),
    );
}

fn append_report(found: &mut Shrunk, rows: &[Row], busy: &[String], faults: &[Fault]) {
    let omitted = rows.len().saturating_sub(MAX_LISTED);
    let mut lines = vec![found.failure.violation.message.clone()];
    if omitted > 0 {
        lines.push(format!("  … {omitted} earlier operations"));
    }
    lines.extend(draw_timeline(&rows[omitted..]));

    let until = found.failure.at.as_micros();
    let faults = &faults[..faults.partition_point(|fault| fault.t <= until)];
    lines.extend_from_slice(busy);
    // A busy run exhausts the shrinker's budget, so most of the remaining faults may be irrelevant.
    let max_faults = if busy.is_empty() {
        MAX_LISTED
    } else {
        MAX_FAULTS_IF_BUSY
    };
    if !faults.is_empty() {
        lines.push(FAULTS_HEADING.to_string());
    }
    for (number, fault) in (1..=max_faults).zip(faults) {
        lines.push(format!(
            "  {number}. at {}, {}",
            clock_text(fault.t),
            fault.text
        ));
    }
    if faults.len() > max_faults {
        lines.push(format!("  … and {} more", faults.len() - max_faults));
    }

    found.failure.violation.message = lines.join("\n");
}

/// One operation in the timeline. `asked` and `answered` are positions in the run's order of
/// requests and responses.
struct Row {
    asked: u64,
    answered: Option<u64>,
    text: String,
}

/// Describes the operation as it was at the time `until`.
fn describe_operation<N: Node>(
    scenario: &Scenario<N>,
    operation: &Operation<'_, N::Op, N::Ret>,
    until: SimTime,
) -> Row {
    let answer = operation.answer.filter(|answer| answer.at <= until);
    let end = match answer {
        Some(ret) => {
            let value = (scenario.show.ret)(&ret.value);
            let node = scenario.name_of(operation.last.node);
            format!("→ {value} from {node} at {}", ret.at)
        }
        None => format!("→ no answer, asked at {}", operation.first.asked),
    };

    let client = operation
        .first
        .client
        .map_or("", |client| &scenario.clients[client as usize].name);
    let mut text = format!("{client}: {} {end}", (scenario.show.op)(operation.op()));
    if operation.first.retry_of.is_some() {
        text += ", a retry";
    } else if operation.tries > 1 {
        text += &format!(", {} tries", operation.tries);
    }

    Row {
        asked: operation.first.asked_order,
        answered: answer.map(|ret| ret.order),
        text: scenario.with_names(&text),
    }
}

/// Draws one line for each operation: `[===]` if it was answered, and `[....` if not. The bars show
/// the order of events, not their times.
fn draw_timeline(rows: &[Row]) -> Vec<String> {
    let ends = |row: &Row| [Some(row.asked), row.answered];
    let mut positions: Vec<u64> = rows.iter().flat_map(ends).flatten().collect();
    crate::sort::by_key(&mut positions, |position| *position);
    let column = |order: u64| 2 * positions.partition_point(|position| *position < order);
    let width = 2 * positions.len() + 1;

    let line = |row: &Row| {
        let from = column(row.asked);
        let bar = match row.answered {
            Some(order) => format!("[{}]", "=".repeat(column(order) - from - 1)),
            None => format!("[{}", ".".repeat(width - from - 1)),
        };
        format!("  {:width$} {}", " ".repeat(from) + &bar, row.text)
    };
    rows.iter().map(line).collect()
}
