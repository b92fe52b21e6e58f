//! Scores the debugger's explanations of the mistakes that were caught, and optionally saves them
//! for someone to read.
//!
//! An explanation suggests a few steps to look at. It's a hit if such a step ran the code that the
//! mistake changed, which we know from the [probes](super::probe). The baseline is picking the same
//! number of steps at random.

use super::probe::MARK;
use lab_base::error::Error;
use lab_core::run::regressions::best_failure;
use lab_core::run::testing::Settings;
use lab_core::workbook::verdict::StageResult;
use lab_debugger::format::{Event, Kind, Replay};
use lab_debugger::{Opening, Run, Selection, Story, name_of};
use lab_learn::{Replayer, explain, failure_screen};
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::{fs, slice};

/// Statistics about the failure reports of one lab.
#[derive(Default)]
pub struct Reports {
    /// Where to save the reports, if anywhere.
    dir: Option<PathBuf>,
    /// The length of each failure's default replay.
    line_counts: Vec<usize>,
    /// One entry for each failure in which a probe ran.
    hits: Vec<Hits>,
}

/// Whether the first suggested step, or any of them, ran the changed code, and the probability that
/// random steps would have.
#[derive(Debug, PartialEq)]
struct Hits {
    first: bool,
    any: bool,
    first_by_chance: f64,
    any_by_chance: f64,
}

impl Hits {
    /// Scores the `suggested` steps against the steps that ran `changed` code.
    fn new(suggested: &[usize], changed: &BTreeSet<usize>, step_count: usize) -> Hits {
        let others = step_count - changed.len();
        // The chance that a random step misses, given that the `drawn` steps before it did.
        let miss_chance = |drawn| others.saturating_sub(drawn) as f64 / (step_count - drawn) as f64;
        Hits {
            first: suggested.first().is_some_and(|step| changed.contains(step)),
            any: suggested.iter().any(|step| changed.contains(step)),
            first_by_chance: 1.0 - miss_chance(0),
            any_by_chance: 1.0 - (0..suggested.len()).map(miss_chance).product::<f64>(),
        }
    }
}

impl Reports {
    pub fn new(dir: Option<PathBuf>) -> Reports {
        Reports {
            dir,
            ..Reports::default()
        }
    }

    /// Adds the simplest failure of the mistake `id`. `settings` must be the ones that produced
    /// `result`.
    pub fn add(
        &mut self,
        id: &str,
        replayer: &Replayer<'_>,
        mut result: StageResult,
        settings: &Settings,
    ) -> Result<(), Error> {
        if let Some(mut file) = replayer.simplest_failure(&result, settings)? {
            let marked = take_marks(&mut file.trace.events);
            let violation = file.trace.violation.as_ref();
            let invariant = violation.map(|violation| name_of(&violation.invariant));
            let questions = invariant.and_then(|name| replayer.lab.questions.get(name));
            file.trace.replay = Some(Replay {
                questions: questions.cloned().unwrap_or_default(),
                ..Replay::default()
            });
            let run = Run::new(file);
            if replayer.is_quick(&result, settings)? {
                explain(&mut result, &run);
            }

            let story = Story::of(&run, None, &Selection::default());
            let changed_steps = steps_containing(&marked, &run);
            self.score_suggestions(&story.opening, &changed_steps, run.length());

            let replay = story.text();
            self.line_counts.push(replay.lines().count());
            self.save(&format!("{id}.replay.txt"), &replay)?;
        }

        if let Some((_, test)) = best_failure(slice::from_ref(&result)) {
            let screen = failure_screen(replayer.lab, replayer.stage, &result, test);
            self.save(&format!("{id}.window.txt"), &screen)?;
        }
        Ok(())
    }

    fn score_suggestions(
        &mut self,
        opening: &Opening,
        changed: &BTreeSet<usize>,
        step_count: usize,
    ) {
        let suggested: Vec<_> = opening.look_at.iter().map(|step| step.number).collect();
        if !changed.is_empty() {
            self.hits.push(Hits::new(&suggested, changed, step_count));
        }
    }

    fn save(&self, name: &str, text: &str) -> Result<(), Error> {
        let Some(dir) = &self.dir else {
            return Ok(());
        };
        fs::create_dir_all(dir).map_err(Error::file("create", dir))?;
        let path = dir.join(name);
        fs::write(&path, text).map_err(Error::file("write", &path))
    }

    /// Formats the statistics. Returns an empty string if no failure had a replay.
    pub fn summary(mut self) -> String {
        self.line_counts.sort_unstable();
        let Some(median) = self.line_counts.get(self.line_counts.len() / 2) else {
            return String::new();
        };

        let percent = |share: fn(&Hits) -> f64| {
            let sum: f64 = self.hits.iter().map(share).sum();
            (100.0 * sum / self.hits.len().max(1) as f64).round() as u32
        };
        format!(
            "replays: {}, with a median of {median} lines; changed code runs in {} of them\n  \
             in the first step to look at: {}% (a random step: {}%)\n  \
             in any step to look at: {}% (as many random steps: {}%)\n",
            self.line_counts.len(),
            self.hits.len(),
            percent(|hits| hits.first.into()),
            percent(|hits| hits.first_by_chance),
            percent(|hits| hits.any.into()),
            percent(|hits| hits.any_by_chance),
        )
    }
}

/// Removes the probes' output from `events`. For each mark, returns the index of an adjacent event
/// with the same time (`t`) and node (`n`), if there is one. That event stands in for the handler
/// that printed the mark.
fn take_marks(events: &mut Vec<Event>) -> BTreeSet<usize> {
    let mut marks = Vec::new();
    for event in std::mem::take(events) {
        if event.k == Kind::Print && event.m == MARK {
            marks.push((events.len(), event));
        } else {
            events.push(event);
        }
    }

    let neighbor = |(next, mark): (usize, Event)| {
        let is_same_handler = |index: &usize| {
            events
                .get(*index)
                .is_some_and(|event| (event.t, event.n) == (mark.t, mark.n))
        };
        [next.saturating_sub(1), next]
            .into_iter()
            .find(is_same_handler)
    };
    marks.into_iter().filter_map(neighbor).collect()
}

/// Maps event indexes to the numbers of their steps, which count from 1.
fn steps_containing(events: &BTreeSet<usize>, run: &Run) -> BTreeSet<usize> {
    let until = |number| run.events_until(number).unwrap_or(0);
    let has_event = |number: &usize| {
        events
            .range(until(number - 1)..until(*number))
            .next()
            .is_some()
    };
    (1..=run.length()).filter(has_event).collect()
}

#[cfg(test)]
mod tests {
    use super::Hits;

    #[test]
    fn random_steps_are_drawn_without_replacement() {
        let expected = Hits {
            first: false,
            any: true,
            first_by_chance: 0.25,
            any_by_chance: 0.5,
        };
        assert_eq!(Hits::new(&[1, 3], &[3].into(), 4), expected);
    }
}
