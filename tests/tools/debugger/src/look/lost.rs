//! A lost message that never arrives, and what its sender does instead of repeating it.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding, Rank};
use crate::format::{Change, Event, Kind};
use crate::words::{is_address, values_of};
use std::collections::{HashMap, HashSet};

struct Loss<'r> {
    step: usize,
    send: &'r Event,
    /// Whether a listed fault, or a script, has caused it.
    is_listed: bool,
    /// Whether no equal message arrives.
    is_missing: bool,
    /// Whether no later message of its kind arrives either, which could replace it.
    is_final: bool,
}

impl Loss<'_> {
    fn finding(&self, rank: Rank) -> Finding {
        Finding {
            lost: self.send.id,
            ..rank.at(self.step)
        }
    }
}

pub(super) fn lost_message(case: &Case<'_>) -> Vec<Finding> {
    let (run, subject) = (case.run, &case.focus.subject);
    let best = losses(case).into_iter().max_by_key(|loss| {
        let (label, makes_progress) = (loss.send.label(), case.makes_progress(loss.step));
        let is_needed = case.is_stuck && loss.is_missing && makes_progress;
        let has_key = values_of(label).skip(1).any(|it| Some(it) == subject.key());
        let need = (is_needed, is_needed && loss.is_final, loss.is_listed);
        let is_about = has_key || subject.may_be_in(label);
        (need, is_about, makes_progress, loss.step, label.len())
    });
    let Some(loss) = best.filter(|_| !run.is_about_news()) else {
        return Vec::new();
    };
    let is_only_cause = run.trace().faults.len() <= 1 && case.mentions_subject(loss.step);
    if case.is_stuck && loss.is_final {
        aftermath(case, &loss, Lead)
    } else if case.is_stuck && loss.is_missing && loss.is_listed {
        aftermath(case, &loss, Support)
    } else if !loss.is_listed || case.responses.len() > 1 {
        // Where operations contradict each other, a loss has only made that possible.
        vec![Context.at(loss.step)]
    } else if is_only_cause {
        vec![loss.finding(Lead)]
    } else {
        vec![loss.finding(Support)]
    }
}

fn losses<'r>(case: &Case<'r>) -> Vec<Loss<'r>> {
    let run = case.run;
    let (mut arrived, mut last_of_kind, mut gone) = (HashSet::new(), HashMap::new(), Vec::new());
    for step in run.all_steps() {
        let (to, from, label) = run.input(step);
        if case.is(step, Kind::Recv) {
            arrived.insert((to, from, label));
            last_of_kind.insert((to, from, run.label_kind(label)), run.cause(step));
        } else if case.is(step, Kind::Crash) && run.is_retirement(step) {
            gone.push(to);
        }
    }
    let mut losses = Vec::new();
    for step in case.backwards().filter(|it| !case.is_about_other_key(*it)) {
        let is_listed = !run.steps[step].faults.is_empty() || run.trace().seed.is_none();
        for send in run.events_of_kind(step, Kind::Send) {
            let (to, from) = (send.to.unwrap_or_default(), send.node());
            // A node that is switched off misses its last messages as planned.
            let is_planned = gone.contains(&to) && !is_listed;
            if run.message(send).is_some_and(|it| it.is_lost()) && !is_planned {
                let is_missing = !arrived.contains(&(to, from, send.label()));
                let last = last_of_kind.get(&(to, from, run.label_kind(send.label())));
                let is_final = is_missing && last.is_none_or(|it| *it <= Some(step));
                losses.push(Loss {
                    step,
                    send,
                    is_listed,
                    is_missing,
                    is_final,
                });
            }
        }
    }
    losses
}

/// The sending, the step that takes back what the sender has noted in it, and the sender's next timer.
fn aftermath(case: &Case<'_>, loss: &Loss<'_>, rank: Rank) -> Vec<Finding> {
    let (run, Loss { step, send, .. }) = (case.run, loss);
    let is_same = |it: &Event| (it.to, it.label()) == (send.to, send.label());
    let repeats = |it: &usize| run.events_of_kind(*it, Kind::Send).any(is_same);
    let last = case.after(*step).filter(repeats).last().unwrap_or(*step);
    let later = || case.after(last).filter(|it| !case.is_about_other_key(*it));
    let mut notes = Vec::from_iter(run.changes(*step));
    notes.retain(|it| !it.is_about_calls() && !it.goes_back());
    let undoes = |it: &&Change| {
        notes.iter().any(|note| it.touches(&note.path))
            && (it.goes_back() || it.switches_variant() || it.keys().any(is_address))
    };
    let undone =
        later().find_map(|it| Some(Support.at(it).about(run.changes(it).iter().find(undoes)?)));
    let timer = later().find(|it| case.is(*it, Kind::Timer)).map(|it| {
        let rank = if undone.is_none() { rank } else { Context };
        Finding {
            path: notes.last().map(|note| note.path.clone()),
            ..rank.at(it).mark_decision()
        }
    });
    let lost = loss.finding(rank);
    [lost].into_iter().chain(undone).chain(timer).collect()
}
