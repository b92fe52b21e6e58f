//! A story as a terminal shows it.

use crate::chart::Chart;
use crate::describe::{Description, Line};
use crate::format::{Offer, Trace};
use crate::run::Run;
use crate::state::{NodeState, Status};
use crate::story::{Row, Story, Verdict};
use crate::words::time;

/// Where the lines below a step begin.
const MARGIN: &str = "          ";
/// Of a longer list of nodes, only the [`FIRST_NODES`] and the last one are printed.
const MAX_NODES: usize = 40;
const FIRST_NODES: usize = 3;
/// The most entries in the list of a node's timers.
const MAX_TIMERS: usize = 4;
/// The columns for the name of a chart's row.
const NAME_COLUMNS: usize = 17;
/// The columns for each of its values.
const VALUE_COLUMNS: usize = 6;

impl Story {
    /// The run, the nodes at its end, and the verdict.
    pub fn text(&self) -> String {
        let mut text = head_text(&self.head);
        if let Some(chart) = &self.chart {
            text += &chart_text(chart);
        }
        text += "\n";
        for row in &self.rows {
            match row {
                Row::Step(step) => {
                    text += &self.parting_text(step.number);
                    text += &description_text(step);
                }
                Row::Fold { text: summary, .. } => text += &format!("{MARGIN}⋮ {summary}\n"),
            }
        }
        text += &self.parting_text(self.length + 1);
        text += &format!("\n  After the last step, #{}:\n", self.length);
        text += &states_text(&self.end);
        if let Some(verdict) = &self.verdict {
            text += &verdict_text(verdict);
        }
        if !self.head.offers.is_empty() {
            text += &offers_text(&self.head.offers);
        }
        text
    }

    /// What stands before the step with this number, if the runs part there.
    fn parting_text(&self, number: usize) -> String {
        let other = match &self.parting {
            Some(parting) if parting.number == number => &parting.other,
            _ => return String::new(),
        };
        match other {
            Some(other) => format!(
                "  ── The two runs part here. The earlier run went on with:\n{}  ── This run goes on with:\n",
                description_text(other)
            ),
            None => "  ── The earlier run failed here. This run goes on with:\n".to_string(),
        }
    }
}

fn head_text(trace: &Trace) -> String {
    let mut nodes: Vec<&str> = trace.nodes.iter().map(|lane| lane.name.as_str()).collect();
    if nodes.len() > MAX_NODES {
        nodes.splice(FIRST_NODES..nodes.len() - 1, ["…"]);
    }
    let mut text = format!("  {}\n  nodes: {}\n", trace.title, nodes.join(", "));
    for (number, fault) in (1..).zip(&trace.faults) {
        text += &format!("  fault {number}: at {}, {}\n", time(fault.t), fault.text);
    }
    text
}

fn verdict_text(verdict: &Verdict) -> String {
    let at = time(verdict.t);
    let message = verdict.message.replace('\n', "\n  ");
    format!("\n  BROKEN at {at}: {}: {message}\n", verdict.invariant)
}

/// The step with this number, with whole values; nothing if the run has no such step.
pub fn step_text(run: &Run, number: usize) -> String {
    Description::whole(run, number).map_or(String::new(), |step| description_text(&step))
}

fn description_text(step: &Description) -> String {
    let head = line_text(&step.head);
    let mut text = format!("  #{:<4} {}  {head}\n", step.number, time(step.t));
    for change in &step.changes {
        text += &format!("{MARGIN}{change}\n");
    }
    for line in &step.lines {
        text += &format!("{MARGIN}{}\n", line_text(line));
    }
    text
}

fn line_text(line: &Line) -> String {
    if line.at.is_empty() {
        line.text.clone()
    } else {
        format!("{}  [{}]", line.text, line.at)
    }
}

/// The fields and the timers of each node. A `*` marks what the step has changed.
pub fn states_text(nodes: &[NodeState]) -> String {
    nodes.iter().map(state_text).collect()
}

fn state_text(node: &NodeState) -> String {
    let status = match node.status {
        Status::Running if node.fields.is_empty() && node.timers.is_empty() => {
            return String::new();
        }
        Status::Running => "",
        Status::Paused => " (paused)",
        Status::Down => " (down)",
    };
    let mut text = format!("    {}{status}\n", node.name);
    for field in &node.fields {
        let mark = if field.changes.is_empty() { ' ' } else { '*' };
        let colon = if field.name.is_empty() { "" } else { ": " };
        text += &format!("      {mark} {}{colon}{}\n", field.name, field.value);
    }
    if !node.timers.is_empty() {
        text += &format!("        pending timers: {}\n", timers_text(&node.timers));
    } else if node.knows_timers && node.status != Status::Down {
        text += "        no timer is pending\n";
    }
    text
}

fn timers_text(timers: &[String]) -> String {
    if timers.len() <= MAX_TIMERS {
        return timers.join("; ");
    }
    let (shown, hidden) = timers.split_at(MAX_TIMERS - 1);
    format!("{}; and {} more", shown.join("; "), hidden.len())
}

/// One line for each subject, with the numbers of its offers.
fn offers_text(offers: &[Offer]) -> String {
    let mut text = String::from("\n  What can happen next:\n");
    let mut number = 0;
    for group in offers.chunk_by(|one, next| one.subject == next.subject) {
        text += &format!("    {}:", group[0].subject);
        for offer in group {
            number += 1;
            text += &format!("  [{number}] {}", offer.deed);
        }
        text += "\n";
    }
    text
}

fn chart_text(chart: &Chart) -> String {
    let periods = chart.series.first().map_or(0, |series| series.values.len()) as u64;
    let starts: Vec<u64> = (0..periods).map(|nth| nth * chart.period_ms).collect();
    let mut text = format!("\n{}", chart_row("from ms", &starts));
    for group in chart.series.chunk_by(|one, next| one.group == next.group) {
        text += &format!("  {}\n", group[0].group);
        for series in group {
            text += &chart_row(&format!("  {}", series.name), &series.values);
        }
    }
    text
}

fn chart_row(name: &str, values: &[u64]) -> String {
    let mut row = format!("  {name:<NAME_COLUMNS$.NAME_COLUMNS$}");
    for value in values {
        row += &format!("{value:>VALUE_COLUMNS$}");
    }
    row + "\n"
}
