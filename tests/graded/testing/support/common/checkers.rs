//! Grades a checker by itself, by comparing it with the referee on made-up histories.

use super::drawing::draw;
use super::long::{self, job_of};
use super::referee::{self, Promise};
use super::runs::Check;
use super::secret::Key;
use super::small;
use dist_testing::{Call, Job, Outcome, Violation};
use sim::Test;
use std::collections::BTreeSet;

/// The most calls that a violation may name.
pub const MOST_CALLS: usize = 4;

/// What a checker is responsible for.
#[derive(Clone, Copy)]
pub struct Duty {
    pub promises: &'static [Promise],
    /// The test that shows the checker's false alarms.
    pub false_alarm_test: &'static str,
}

impl Duty {
    pub fn has_claims(self) -> bool {
        self.promises.contains(&Promise::Claims)
    }

    pub fn small_histories(self) -> impl Iterator<Item = Vec<Call>> {
        small::histories(self.has_claims())
    }

    pub fn public_histories(self) -> impl Iterator<Item = Vec<Call>> {
        self.small_histories().chain(long::histories(self.has_claims()))
    }

    pub fn secret_histories(self, key: Option<Key>) -> impl Iterator<Item = Vec<Call>> {
        key.into_iter().flat_map(move |key| key.histories(self.has_claims()))
    }

    /// The examples, the public histories, and those of the test's seed key if it has one.
    pub fn histories(self, examples: &[Vec<Call>]) -> impl Iterator<Item = Vec<Call>> {
        let secret = self.secret_histories(Key::from_env());
        examples.iter().cloned().chain(self.public_histories()).chain(secret)
    }

    /// `cargo lab` looks for "doesn't count while", and repeats the reason above the failure.
    pub fn does_not_count(self) -> String {
        let test = self.false_alarm_test;
        format!("this test doesn't count while your checker raises false alarms: see {test}")
    }

    /// Describes the false alarm, if `check` raises one about this history.
    pub fn false_alarm(self, check: Check, history: &[Call]) -> Option<String> {
        let Violation { message, calls } = check(history).err()?;
        referee::wrong_calls(history, self.promises).is_empty().then(|| {
            let drawing = draw(history, &calls);
            format!("this history is allowed, but your checker says \"{message}\"\n{drawing}")
        })
    }

    /// Whether `check` accepts every allowed history, among the examples and the made-up ones.
    pub fn is_fair(self, check: Check, examples: &[Vec<Call>]) -> bool {
        self.histories(examples).all(|it| self.false_alarm(check, &it).is_none())
    }

    /// Describes the wrong response, if the history has one and `check` doesn't find it.
    pub fn miss(self, check: Check, history: &[Call]) -> Option<String> {
        let wrong = referee::wrong_calls(history, self.promises);
        if wrong.is_empty() {
            return None;
        }
        let complaint = match check(history) {
            Ok(()) => "your checker accepts this history".to_string(),
            Err(violation) => check_evidence(&violation, history, &wrong).err()?,
        };
        Some(format!("{complaint}. The marked response is wrong:\n{}", draw(history, &wrong)))
    }
}

/// Fails with the first history that keeps its promises, but that `check` objects to.
#[track_caller]
pub fn accepts_histories(test: &mut Test, check: Check, duty: Duty, examples: &[Vec<Call>]) {
    let alarm = first(duty.histories(examples), &|history| duty.false_alarm(check, history));
    test.check(alarm.is_none(), alarm.unwrap_or_default());
}

/// Fails with the first history whose broken promise `check` misses.
#[track_caller]
pub fn rejects_histories(test: &mut Test, check: Check, duty: Duty, examples: &[Vec<Call>]) {
    test.check(duty.is_fair(check, examples), duty.does_not_count());
    let miss = first(duty.histories(examples), &|history| duty.miss(check, history));
    test.check(miss.is_none(), miss.unwrap_or_default());
}

/// Whether a violation points at one of the `wrong` calls, and not at many others.
pub fn check_evidence(
    violation: &Violation,
    history: &[Call],
    wrong: &[usize],
) -> Result<(), String> {
    let Violation { message, calls } = violation;
    let problem = if calls.len() > MOST_CALLS {
        format!("it names {} calls, and the limit is {MOST_CALLS}", calls.len())
    } else if let Some(index) = calls.iter().find(|index| **index >= history.len()) {
        format!("it names call {index}, and the history only has {}", history.len())
    } else if !calls.iter().any(|index| wrong.contains(index)) {
        "none of the calls that it names got a wrong response".to_string()
    } else {
        return Ok(());
    };
    Err(format!("your checker says \"{message}\", but {problem}"))
}

/// Describes a false alarm about a run of a correct board. A run has hundreds of calls, so we only
/// draw those that make `check` object, and those that show why it shouldn't.
pub fn describe_false_alarm(check: Check, history: &[Call], objection: &Violation) -> String {
    // Indexes change when we remove calls, but no two calls have the same start.
    let starts = |history: &[Call], calls: &[usize]| -> Vec<u64> {
        calls.iter().filter_map(|index| Some(history.get(*index)?.start)).collect()
    };
    let says = |message| format!("this board is correct, but your checker says \"{message}\"");
    let same_alarm = |excerpt: &[Call]| {
        let Violation { message, calls } = check(excerpt).err()?;
        // The debugger explains the calls that the checker named in the full run.
        let is_same = starts(excerpt, &calls) == starts(history, &objection.calls);
        (is_same && referee::wrong_calls(excerpt, referee::ALL).is_empty())
            .then(|| format!("{} (some calls left out)\n{}", says(message), draw(excerpt, &calls)))
    };

    let excerpts = jobs_in(history).into_iter().map(|job| with_jobs(history, |other| other == job));
    first(excerpts, &same_alarm).unwrap_or_else(|| {
        format!("{}\n{}", says(objection.message.clone()), draw(history, &objection.calls))
    })
}

/// Finds the first history that `complaint` objects to, removes the jobs and calls that don't
/// matter, and returns the complaint about what's left.
fn first(
    mut histories: impl Iterator<Item = Vec<Call>>,
    complaint: &dyn Fn(&[Call]) -> Option<String>,
) -> Option<String> {
    let mut history = histories.find(|history| complaint(history).is_some())?;
    for job in BTreeSet::from_iter(history.iter().filter_map(job_of)) {
        let shorter = with_jobs(&history, |other| other != job);
        if complaint(&shorter).is_some() {
            history = shorter;
        }
    }
    for index in (0..history.len()).rev() {
        let call = history.remove(index);
        if complaint(&history).is_none() {
            history.insert(index, call);
        }
    }
    complaint(&history)
}

/// Every job that a call is about, or that a list shows.
pub fn jobs_in(history: &[Call]) -> BTreeSet<Job> {
    let listed = history.iter().flat_map(|call| match &call.outcome {
        Outcome::Listed { jobs, .. } => jobs.as_slice(),
        _ => &[],
    });
    history.iter().filter_map(job_of).chain(listed.copied()).collect()
}

/// Removes the jobs that `keep` rejects from every list, along with the calls about them.
pub fn with_jobs(history: &[Call], keep: impl Fn(Job) -> bool) -> Vec<Call> {
    let kept = history.iter().filter(|call| job_of(call).is_none_or(&keep));
    let mut rest: Vec<Call> = kept.cloned().collect();
    for call in &mut rest {
        if let Outcome::Listed { jobs, .. } = &mut call.outcome {
            jobs.retain(|job| keep(*job));
        }
    }
    rest
}
