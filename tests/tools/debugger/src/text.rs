//! Formats a [`Story`] as plain text for the terminal.
//!
//! The text has the violation and its opening, the chart if there is one, the steps, and the nodes'
//! final state. If the reader has taken over the run, it ends with their choices.

use crate::chart::Chart;
use crate::describe::{Description, MARGIN, MAX_COLUMNS, TimerLines};
use crate::format::Offer;
use crate::run::Run;
use crate::state::{NodeState, Status};
use crate::story::{Row, Story};
use crate::words::{format_time, has_phrase, wrap};

/// How many nodes' final state a brief story shows.
const MAX_NODES: usize = 3;
/// The maximum length of a node's list of timers, counting "and 3 more".
const MAX_TIMERS: usize = 4;
/// The width of a row's name in a chart.
const NAME_COLUMNS: usize = 17;
/// The width of each value in a chart.
const VALUE_COLUMNS: usize = 6;

impl Story {
    /// Formats the story for a wide terminal.
    pub fn text(&self) -> String {
        self.text_within(MAX_COLUMNS)
    }

    /// Formats the story for a terminal that's `columns` wide. Only a [brief](Story::is_brief)
    /// story is wrapped, at 120 columns at most.
    pub fn text_within(&self, columns: usize) -> String {
        let mut text = self.opening_text();
        if let Some(chart) = &self.chart {
            text += &chart_text(chart);
        }
        text += "\n";

        for row in &self.rows {
            match row {
                Row::Step(step) => {
                    let timers = if self.is_brief && !self.is_pointed_to(step) {
                        TimerLines::Hidden
                    } else {
                        TimerLines::Shown
                    };
                    text += &self.parting_text(step.number);
                    text += &step.terminal_text(timers);
                }
                Row::Fold { text: summary, .. } => text += &format!("{MARGIN}⋮ {summary}\n"),
            }
        }
        text += &self.parting_text(self.length + 1);

        text += &self.end_text();
        if !self.head.offers.is_empty() {
            text += &offers_text(&self.head.offers);
        }

        // A reader who asks for all steps, or filters them, may want to search them line by line.
        if self.is_brief {
            wrap(&text, columns.min(MAX_COLUMNS))
        } else {
            text
        }
    }

    fn opening_text(&self) -> String {
        let mut text = format!("{}\n", self.head.title);
        if let Some(verdict) = &self.verdict {
            text.extend(verdict.broken_rule.iter().map(|rule| format!("{rule}\n")));
            text += &format!(
                "BROKEN at {}: {}: {}\n",
                format_time(verdict.t),
                verdict.invariant,
                verdict.message
            );
        }
        text += &self.opening.look_at_text();
        text += &self.opening.context_text();
        for question in self.head.replay.iter().flat_map(|replay| &replay.questions) {
            text += &format!("? {question}\n");
        }
        text.lines().map(|line| format!("  {line}\n")).collect()
    }

    /// Returns true if the step is listed under "Look at".
    fn is_pointed_to(&self, step: &Description) -> bool {
        self.opening
            .look_at
            .iter()
            .any(|pointer| pointer.number == step.number)
    }

    /// Formats the nodes' final state. A brief story of a failure only has the most relevant nodes,
    /// each as one paragraph.
    fn end_text(&self) -> String {
        let mut text = format!("\n  After the last step, #{}:\n", self.length);
        if !self.is_brief || self.verdict.is_none() {
            return text + &states_text(&self.end);
        }

        let nodes = self.relevant_nodes();
        if nodes.is_empty() {
            return String::new();
        }
        for node in nodes.into_iter().take(MAX_NODES) {
            let state = state_text(node);
            let lines: Vec<&str> = state.lines().map(str::trim).collect();
            text += &format!("    {}: {}\n", lines[0], lines[1..].join("; "));
        }
        text
    }

    /// Returns the nodes that have fields, and that the violation or "Look at" mentions. Nodes that
    /// have a step under "Look at" come first, latest first, followed by the ones that are
    /// mentioned most.
    fn relevant_nodes(&self) -> Vec<&NodeState> {
        let mention_count = |node: &NodeState| {
            let sentences = self.opening.look_at.iter().map(|pointer| &pointer.text);
            let message = self.verdict.iter().map(|verdict| &verdict.message);
            sentences
                .chain(message)
                .filter(|text| has_phrase(text, &node.name))
                .count()
        };
        let last_pointer = |node: &NodeState| {
            self.rows.iter().rposition(|row| match row {
                Row::Step(step) => step.node == Some(node.id) && self.is_pointed_to(step),
                Row::Fold { .. } => false,
            })
        };

        let mut nodes: Vec<&NodeState> = self
            .end
            .iter()
            .filter(|node| !node.fields.is_empty() && mention_count(node) > 0)
            .collect();
        nodes.sort_by_key(|node| (last_pointer(node), mention_count(node)));
        nodes.reverse();
        nodes
    }

    /// Returns the notice that goes before step `number` if the two runs diverge there.
    fn parting_text(&self, number: usize) -> String {
        let other = match &self.parting {
            Some(parting) if parting.number == number => &parting.other,
            _ => return String::new(),
        };
        match other {
            Some(other) => format!(
                "  ── The two runs diverge here. The earlier run continued with:\n\
                 {}  ── This run continues with:\n",
                other.terminal_text(TimerLines::Shown)
            ),
            None => "  ── The earlier run ended here. This run continues with:\n".to_string(),
        }
    }
}

/// Formats step `number` with full values. Returns an empty string if there's no such step.
pub fn step_text(run: &Run, number: usize) -> String {
    Description::whole(run, number)
        .map_or(String::new(), |step| step.terminal_text(TimerLines::Shown))
}

/// Formats each node's fields and timers. A `*` marks the fields that the step changed.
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

/// Lists the reader's numbered choices, with one line for each thing that they can act on.
fn offers_text(offers: &[Offer]) -> String {
    let mut text = String::from("\n  What can happen next:\n");
    let mut number = 0;
    for group in offers.chunk_by(|a, b| a.subject == b.subject) {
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
    let starts: Vec<u64> = (0..periods).map(|index| index * chart.period_ms).collect();
    let mut text = format!("\n{}", chart_row("from ms", &starts));
    for group in chart.series.chunk_by(|a, b| a.group == b.group) {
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
