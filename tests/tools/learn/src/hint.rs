//! `cargo lab hint` shows a stage's next hint.
//!
//! In a course, hints after the first can cost points, so we ask before showing one. Once a stage
//! is done, all of its hints are free.

use crate::args::Format;
use crate::{args, take};
use lab_base::error::Error;
use lab_base::notes;
use lab_base::style;
use lab_core::report::readable;
use lab_core::workbook::Workbook;
use lab_core::workbook::hint_rules::rules;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::progress::Progress;
use lab_core::workbook::results;
use lab_core::workbook::standing;
use lab_core::workbook::verdict::percent_after_hints;
use serde::Serialize;

const FIRST_PAID_LEVEL: u8 = 2;
const LAST_LEVEL: u8 = 3;

pub fn command(workbook: &Workbook, args: &args::Hint) -> Result<(), Error> {
    let progress = standing::load(workbook)?;
    let (lab, stage) = match (&args.lab, &args.stage) {
        (Some(_), None) => {
            return Err(Error::Usage("`hint` takes a lab and a stage, as in `cargo lab hint lock 3`. Leave out both for \
                 the current stage".into()));
        }
        (Some(lab), Some(stage)) => {
            let lab = workbook.lab(lab)?;
            (lab, workbook.stage(lab, stage)?)
        }
        (None, _) => standing::current(workbook, &progress)?,
    };

    let level = next_level(&progress, lab, stage);
    if let Some(cost) = describe_cost(&progress, lab, stage, level)
        && args.format == Format::Text
        && !args.yes
    {
        if !style::interactive() {
            return Err(Error::Usage(format!(
                "{cost}. To see it, run `cargo lab hint {} {} --yes`",
                lab.name,
                stage.number()
            )));
        }
        if !style::confirm(&format!("{cost}. Show it?")) {
            return Ok(());
        }
    }

    let shown = reveal(workbook, lab, stage, level)?;
    match args.format {
        Format::Text => {
            style::put(&format!(
                "  {} {}: {}\n",
                lab.name,
                stage.number(),
                stage.title
            ));
            style::put(&shown.render());
        }
        Format::Json => {
            let json = serde_json::to_string(&shown)
                .map_err(|error| Error::Environment(format!("cannot write the hint: {error}")))?;
            style::put(&format!("{json}\n"));
        }
    }
    Ok(())
}

/// The result of asking for a hint. It's also the output of `--format json`.
#[derive(Serialize)]
pub struct ShownHint {
    lab: String,
    stage: u32,
    /// The number of the last of `hints`, from 1 to 3.
    level: u8,
    /// The `hints`, separated by blank lines.
    text: String,
    /// One hint, or all of them once the stage is done.
    hints: Vec<String>,
    hints_used: u8,
    /// The percentage of the stage's points that the learner can still earn.
    percent_left: u64,
    /// What `percent_left` would be after the next hint, if there is one.
    next_percent_left: Option<u64>,
    /// After the third hint of an unfinished stage, how to see our solution. Otherwise empty.
    #[serde(skip)]
    solution_offer: String,
}

/// Returns the number of the next hint, or of the last one that the course allows.
pub fn next_level(progress: &Progress, lab: &Lab, stage: &Stage) -> u8 {
    (progress.stage(&lab.name, stage.number()).hints_used + 1).min(last_level(stage))
}

/// Returns how many hints the stage has. A handout blanks the ones that students don't get.
fn last_level(stage: &Stage) -> u8 {
    let hints = stage.hints().iter().filter(|hint| !hint.is_empty());
    (hints.count() as u8).max(1).min(rules().most)
}

/// Describes what hint `level` would cost, or returns `None` if it costs nothing more.
pub fn describe_cost(progress: &Progress, lab: &Lab, stage: &Stage, level: u8) -> Option<String> {
    let used = progress.stage(&lab.name, stage.number()).hints_used;
    // A stage in which the short course filled in our code doesn't earn points.
    let has_nothing_to_lose = stage.has_lent_tasks || progress.is_done(&lab.name, stage);
    let is_free = rules().free || level < FIRST_PAID_LEVEL || level <= used || has_nothing_to_lose;
    (!is_free).then(|| {
        let lost = 100 - percent_after_hints(level);
        let points = stage.points() - stage.points().percent(percent_after_hints(level));
        format!(
            "H{level} caps this stage at {}% (it costs {lost}%, or {})",
            100 - lost,
            points.describe()
        )
    })
}

/// Returns hint `level`, and records that the learner used it. If the stage is done, it returns all
/// hints and doesn't record any.
pub fn reveal(
    workbook: &Workbook,
    lab: &Lab,
    stage: &Stage,
    level: u8,
) -> Result<ShownHint, Error> {
    let mut done = false;
    let loaded = Progress::update(workbook, |progress| {
        done = progress.is_done(&lab.name, stage);
        if !done {
            progress.take_hint(&lab.name, stage.number(), level);
        }
    })?;
    if let Some(warning) = loaded.warning {
        notes::say(&warning);
    }
    // The book's page needs to know what the next hint costs.
    results::publish(workbook, lab, None, &[], &loaded.progress)?;

    let used = loaded.progress.stage(&lab.name, stage.number()).hints_used;
    let hints: Vec<String> = if done {
        stage
            .hints()
            .iter()
            .filter(|hint| !hint.is_empty())
            .cloned()
            .collect()
    } else {
        let index = usize::from(level - 1);
        stage.hints().get(index).cloned().into_iter().collect()
    };

    Ok(ShownHint {
        lab: lab.name.clone(),
        stage: stage.number(),
        level: if done { hints.len() as u8 } else { level },
        text: hints.join("\n\n"),
        hints,
        hints_used: used,
        percent_left: percent_after_hints(used),
        next_percent_left: (!done && level < last_level(stage))
            .then(|| percent_after_hints(level + 1)),
        solution_offer: match level {
            LAST_LEVEL if !done => take::solution_offer(workbook, lab, stage)?,
            _ => String::new(),
        },
    })
}

impl ShownHint {
    /// Formats the hints for the terminal, with the cost of the next one.
    pub fn render(&self) -> String {
        let first = usize::from(self.level) + 1 - self.hints.len();
        let mut rendered = String::new();
        for (number, hint) in (first..).zip(&self.hints) {
            let text = hint.trim_end().replace('\n', "\n      ");
            rendered.push_str(&format!("  H{number}  {text}\n"));
        }

        if let Some(left) = self.next_percent_left
            && left < self.percent_left
        {
            let next = self.level + 1;
            rendered.push_str(&format!(
                "     (H{next} caps this stage at {left}% of its points)\n"
            ));
        }
        readable::wrap_to_terminal(&(rendered + &self.solution_offer))
    }
}
