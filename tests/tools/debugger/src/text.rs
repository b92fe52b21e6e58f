//! A story as a terminal shows it.

use crate::chart::Chart;
use crate::describe::{Description, Line};
use crate::format::{Kind, Offer};
use crate::run::Run;
use crate::state::{NodeState, Status};
use crate::story::{Row, Story, Verdict};
use crate::words::{format_time, has_phrase, short_location, wrap};

/// Where the lines below a step begin.
const MARGIN: &str = "          ";
/// The most columns of a story.
const COLUMNS: usize = 120;
/// A brief story ends with the fields of at most this number of nodes.
const MAX_NODES: usize = 3;
/// The most entries in the list of a node's timers.
const MAX_TIMERS: usize = 4;
/// The columns for the name of a chart's row.
const NAME_COLUMNS: usize = 17;
/// The columns for each of its values.
const VALUE_COLUMNS: usize = 6;

impl Story {
    /// The verdict with its opening, the run, and the nodes at its end.
    pub fn text(&self) -> String {
        self.text_within(COLUMNS)
    }

    /// The same for a terminal of this width.
    pub fn text_within(&self, columns: usize) -> String {
        let mut text = self.opening_text();
        if let Some(chart) = &self.chart {
            text += &chart_text(chart);
        }
        text += "\n";
        for row in &self.rows {
            match row {
                Row::Step(step) => {
                    let has_timers = !self.is_brief || self.is_pointed_to(step);
                    text += &self.parting_text(step.number);
                    text += &description_text(step, has_timers);
                }
                Row::Fold { text: summary, .. } => text += &format!("{MARGIN}⋮ {summary}\n"),
            }
        }
        text += &self.parting_text(self.length + 1);
        text += &self.end_text();
        if !self.head.offers.is_empty() {
            text += &offers_text(&self.head.offers);
        }
        // A reader who asks for all steps, or for those of one value, may search them line by line.
        if self.is_brief {
            wrap(&text, columns.min(COLUMNS))
        } else {
            text
        }
    }

    fn opening_text(&self) -> String {
        let mut text = format!("{}\n", self.head.title);
        if let Some(Verdict {
            t,
            invariant,
            message,
            ..
        }) = &self.verdict
        {
            text += &format!("BROKEN at {}: {invariant}: {message}\n", format_time(*t));
        }
        text += &self.opening.look_at_text();
        text += &self.opening.context_text();
        for question in self.head.replay.iter().flat_map(|it| &it.questions) {
            text += &format!("? {question}\n");
        }
        text.lines().map(|line| format!("  {line}\n")).collect()
    }

    fn is_pointed_to(&self, step: &Description) -> bool {
        self.opening
            .look_at
            .iter()
            .any(|it| it.number == step.number)
    }

    /// A brief story of a failure has only the nodes of the steps to look at, then those that they or the verdict name, each as one paragraph.
    fn end_text(&self) -> String {
        let heading = format!("\n  After the last step, #{}:\n", self.length);
        if !self.is_brief || self.verdict.is_none() {
            return heading + &states_text(&self.end);
        }
        let last_pointer = |node: &&NodeState| {
            let is_own =
                |step: &Description| step.node == Some(node.id) && self.is_pointed_to(step);
            self.rows
                .iter()
                .rposition(|row| matches!(row, Row::Step(step) if is_own(step)))
        };
        let mut nodes = Vec::from_iter(self.end.iter().filter(|it| !it.fields.is_empty()));
        let sentences = self.opening.look_at.iter().map(|it| &it.text);
        let texts = Vec::from_iter(sentences.chain(self.verdict.iter().map(|it| &it.message)));
        let mentions =
            |node: &NodeState| texts.iter().filter(|it| has_phrase(it, &node.name)).count();
        nodes.retain(|node| mentions(node) > 0);
        if nodes.is_empty() {
            return String::new();
        }
        nodes.sort_by_key(|node| (last_pointer(node), mentions(node)));
        let paragraphs = nodes.into_iter().rev().take(MAX_NODES).map(|node| {
            let text = state_text(node);
            let lines = Vec::from_iter(text.lines().map(str::trim));
            format!("    {}: {}\n", lines[0], lines[1..].join("; "))
        });
        heading + &String::from_iter(paragraphs)
    }

    /// What stands before the step with this number, if the runs part there.
    fn parting_text(&self, number: usize) -> String {
        let other = match &self.parting {
            Some(parting) if parting.number == number => &parting.other,
            _ => return String::new(),
        };
        match other {
            Some(other) => format!(
                "  ── The two runs diverge here. The earlier run continued with:\n{}  ── This run continues with:\n",
                description_text(other, true)
            ),
            None => "  ── The earlier run failed here. This run continues with:\n".to_string(),
        }
    }
}

/// The number of a step's lines in a brief story.
pub(crate) fn height(step: &Description) -> usize {
    wrap(&description_text(step, false), COLUMNS)
        .lines()
        .count()
}

/// The step with this number, with whole values; nothing if the run has no such step.
pub fn step_text(run: &Run, number: usize) -> String {
    Description::whole(run, number).map_or(String::new(), |step| description_text(&step, true))
}

fn description_text(step: &Description, has_timers: bool) -> String {
    let head = line_text(&step.head);
    let mut text = format!("  #{:<4} {}  {head}\n", step.number, format_time(step.t));
    for change in &step.changes {
        text += &format!("{MARGIN}{change}\n");
    }
    // Most steps set a timer, but a cancellation can be the end of all retries.
    let is_shown = |line: &&Line| has_timers || line.kind != Kind::Set;
    for line in step.lines.iter().filter(is_shown) {
        text += &format!("{MARGIN}{}\n", line_text(line));
    }
    text
}

fn line_text(line: &Line) -> String {
    if line.at.is_empty() {
        line.text.clone()
    } else {
        format!("{}  [{}]", line.text, short_location(&line.at))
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
