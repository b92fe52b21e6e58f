//! The rules that find the steps to look at. Each states facts of the run, and none knows a design.
//!
//! | rule | finds |
//! |---|---|
//! | [`restart`] | what a node had before its crash and not after it, the step that had set it, and its last writes |
//! | [`stale`] | the last late, copied, overtaken or outdated message that has changed its receiver |
//! | [`transfer`] | a node that receives another node's state, and keeps its own |
//! | [`named_key`] | the last changes of a key that a script's verdict names |
//! | [`value`] | where the answered value comes from, the vote or news that has let its node answer, and a rollback |
//! | [`lost`] | a lost message that never arrives, and what its sender does instead of repeating it |
//! | [`wait`] | where an operation or a value waits, and the message that was ignored |
//! | [`budget`] | the way of the slowest operation, or the most frequent messages |
//! | [`news`] | a node's last news of the node that it is wrong about |
//! | [`tasks`] | in async code, instead of the rules above: the calls before an answer or a write |
//! | [`livelock`] | also instead of them: a field that is set and undone again and again while an operation waits |
//! | [`verdict`] | the steps that it names, the answers that contradict each other, a request that causes no work, and their causes |
//!
//! The findings are ordered by their [`Rank`], and then by their rule. The first four steps open a report, and the wrong answer is
//! always among them. So is a step that has run the learner's task ([`own_step`]). The default replay shows as many as it has room for.

mod budget;
mod livelock;
mod lost;
mod named_key;
mod news;
mod own_step;
mod restart;
mod stale;
mod tasks;
mod transfer;
mod value;
mod violation;
mod wait;

pub(crate) use news::Claim;

use crate::focus::{Focus, violation_subject};
use crate::format::{Change, Kind};
use crate::prior_state::PriorState;
use crate::run::Run;
use crate::subject::Subject;

/// How much a finding says.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    /// It is what its rule looks for.
    Lead,
    /// It explains a lead, or is the next best.
    Support,
    /// It belongs to the story.
    Context,
}

/// A step that a rule has found.
#[derive(Clone)]
pub(crate) struct Finding {
    pub(crate) step: usize,
    pub(crate) rank: Rank,
    /// The path of the change that matters most.
    pub(crate) path: Option<String>,
    /// The file whose write matters most.
    pub(crate) file: Option<String>,
    /// A fact that the step alone does not show, as a short sentence without its full stop.
    pub(crate) note: Option<String>,
    /// How often its node gets the same message and reacts in the same way.
    pub(crate) times: usize,
    /// The id of a message that the step sends, and that never arrives.
    pub(crate) lost: Option<u64>,
    /// Whether the fields that the step leaves alone matter too.
    pub(crate) is_decision: bool,
    /// Whether it is only the step of the wrong answer, which the verdict has told.
    pub(crate) is_plain_response: bool,
}

impl Rank {
    fn at(self, step: usize) -> Finding {
        Finding {
            step,
            rank: self,
            path: None,
            file: None,
            note: None,
            times: 1,
            lost: None,
            is_decision: false,
            is_plain_response: false,
        }
    }
}

impl Finding {
    fn about(mut self, change: &Change) -> Finding {
        self.path = Some(change.path.clone());
        self
    }

    fn mark_decision(mut self) -> Finding {
        self.is_decision = true;
        self
    }

    fn with_note(mut self, note: impl Into<String>) -> Finding {
        self.note = Some(note.into());
        self
    }
}

type Rule = fn(&Case<'_>) -> Vec<Finding>;

const RULES: [Rule; 15] = [
    violation::named_steps,
    news::last_news,
    budget::over_budget,
    restart::lost_in_restart,
    violation::shortcut,
    transfer::kept_state,
    stale::stale_message,
    value::rollback,
    lost::lost_message,
    value::last_decision,
    wait::unanswered_operation,
    wait::missing_value,
    violation::responses,
    value::first_news,
    value::last_change,
];

/// What all rules find, the best first, with one finding for each step.
pub(crate) fn findings(run: &Run, focus: &Focus) -> Vec<Finding> {
    let Some(case) = Case::new(run, focus) else {
        return Vec::new();
    };
    let mut all = tasks::tasks(&case);
    if all.is_empty() {
        all = livelock::livelock(&case).unwrap_or_default();
    }
    if all.is_empty() {
        all.extend(RULES.iter().flat_map(|rule| rule(&case)));
        named_key::follow(&case, &mut all);
    }
    all.extend(violation::history(&case));
    for finding in &mut all {
        if finding.rank == Rank::Support && case.is_about_other_key(finding.step) {
            finding.rank = Rank::Context;
        }
    }
    all.retain(|it| it.note.is_some() || it.is_decision || !is_idle_timer(run, it.step));
    all.sort_by_key(|finding| finding.rank);
    let mut merged: Vec<Finding> = Vec::new();
    for finding in all {
        match merged.iter_mut().find(|better| better.step == finding.step) {
            Some(better) => {
                better.path = better.path.take().or(finding.path);
                better.note = better.note.take().or(finding.note);
                better.times = better.times.max(finding.times);
                better.lost = better.lost.or(finding.lost);
                better.is_decision |= finding.is_decision && finding.rank < Rank::Context;
            }
            None => merged.push(finding),
        }
    }
    violation::include_answer(&case, &mut merged);
    own_step::include(&case, &mut merged);
    merged
}

/// A timer isn't idle if the verdict blames its node at its moment, as after a panic. Other timers fire at that moment by chance,
/// because scripts and timers both like round times.
fn is_idle_timer(run: &Run, step: usize) -> bool {
    let head = run.head(step);
    let has_effect = run.first_output(step).is_some() || run.has(step, Kind::Unset);
    let is_verdict = run
        .violation()
        .is_some_and(|it| it.t == head.time() && it.nodes.contains(&head.node()));
    head.kind() == Kind::Timer && !has_effect && !is_verdict && !run.changes_state(step)
}

/// What the rules know about a failure.
struct Case<'r> {
    run: &'r Run,
    focus: &'r Focus,
    /// The values in the verdict's own sentence.
    stated: Subject,
    /// The steps that a rule may find, in order: those that the lab has chosen, or else all.
    steps: Vec<usize>,
    /// For each operation of the verdict, the step of its answer or of its last try, in order.
    responses: Vec<usize>,
    /// The last of these. Without one, it is the last step but for idle timers, or the last that matters of the node that a later verdict blames.
    end: usize,
    /// Whether the verdict is about an answer that has not come in time.
    is_waiting: bool,
    /// Whether it is about that, or about the state in which the run has come to rest.
    is_stuck: bool,
}

impl<'r> Case<'r> {
    /// `None` for a run without steps.
    fn new(run: &'r Run, focus: &'r Focus) -> Option<Self> {
        let mut steps = Vec::from_iter(run.all_steps().filter(|step| run.is_chosen_by_lab(*step)));
        if steps.is_empty() {
            steps.extend(run.all_steps());
        }
        let operations = focus.operations(run);
        let mut responses = Vec::from_iter(operations.iter().map(|it| it.last_step()));
        responses.sort_unstable();
        let last_busy = steps.iter().rfind(|step| !is_idle_timer(run, **step));
        let end = *responses.last().or(last_busy).or(steps.last())?;
        let is_seen_later = run
            .violation()
            .is_some_and(|it| it.t > run.head(end).time());
        let mut case = Case {
            run,
            focus,
            stated: violation_subject(run),
            steps,
            responses,
            end,
            is_stuck: is_seen_later && !run.is_about_load(),
            is_waiting: is_seen_later && operations.iter().any(|it| it.is_open(run)),
        };
        if case.is_stuck_without_operation() {
            case.end = violation::last_step_of_blamed(&case).unwrap_or(end);
        }
        Some(case)
    }

    fn is_stuck_without_operation(&self) -> bool {
        self.is_stuck && self.responses.is_empty()
    }

    fn backwards(&self) -> impl Iterator<Item = usize> {
        self.steps.iter().rev().copied()
    }

    /// The earlier steps of the same node, the last one first.
    fn before(&self, step: usize) -> impl Iterator<Item = usize> {
        let node = self.run.node(step);
        self.backwards()
            .filter(move |other| *other < step && self.run.node(*other) == node)
    }

    /// The later steps of the same node.
    fn after(&self, step: usize) -> impl Iterator<Item = usize> {
        let node = self.run.node(step);
        let steps = self.steps.iter().copied();
        steps.filter(move |other| *other > step && self.run.node(*other) == node)
    }

    fn is(&self, step: usize, kind: Kind) -> bool {
        self.run.head(step).kind() == kind
    }

    /// Whether the step names a value of the verdict.
    fn mentions_subject(&self, step: usize) -> bool {
        self.focus.subject.is_in(&self.focus.contents[step])
    }

    fn is_about_other_key(&self, step: usize) -> bool {
        !self.run.is_fault_or_start(step)
            && self
                .focus
                .subject
                .has_other_key_in(&self.focus.contents[step])
    }

    /// Whether the step changes more than times and the list of waiting clients.
    fn makes_progress(&self, step: usize) -> bool {
        let mut changes = self.run.changes(step).iter();
        changes.any(|it| !it.is_about_calls() && !it.is_about_time())
    }

    fn prior_state(&self, step: usize) -> PriorState<'r> {
        PriorState::before(self.run, step, self.focus.subject.key())
    }

    /// Whether the step names an id of the verdict's sentence, which says more than a small number.
    fn mentions_id(&self, step: usize) -> bool {
        self.stated.has_id_in(&self.focus.contents[step])
    }

    /// Whether a change has an id of the verdict's sentence in its path or in its values.
    fn has_id(&self, change: &Change) -> bool {
        let mut texts = change.values().chain([change.path.as_str()]);
        texts.any(|text| self.stated.has_id_in_text(text))
    }

    fn touches(&self, step: usize, path: &str) -> bool {
        let mut changes = self.run.changes(step).iter();
        changes.any(|change| change.touches(path))
    }

    /// The step that has given a field the value which `change` replaces in `step`.
    fn setter(&self, step: usize, change: &Change) -> Option<usize> {
        self.before(step)
            .find(|earlier| self.touches(*earlier, &change.path))
    }

    /// Whether a node receives a message, changes nothing and answers no client.
    fn is_ignored(&self, step: usize) -> bool {
        let run = self.run;
        self.is(step, Kind::Recv)
            && run.has_fields(step)
            && !run.changes_state(step)
            && !run.has(step, Kind::Ret)
    }
}
