//! The input to every rule: a failed run, and ways to ask how a step relates to the failure.
//!
//! The *violation* is the check that failed, and the *subject* is the set of values that it's
//! about, such as trip 2082. A step is an index into the run.

use crate::change::ChangeExt;
use crate::focus::{Focus, Operation, violation_subject};
use crate::format::Change;
use crate::prior_state::PriorState;
use crate::run::Run;
use crate::subject::Subject;
use crate::words::{address, phrase_offsets};

pub(super) struct Case<'r> {
    pub(super) run: &'r Run,
    pub(super) focus: &'r Focus,
    /// The values in the violation's message. `focus.subject` has its operations' values as well.
    pub(super) violation_subject: Subject,
    /// The steps to search, in order: the ones that the lab marked as relevant or, if it marked
    /// none, all of them.
    steps: Vec<usize>,
    /// The step that answered the last try of each of the violation's operations, in ascending
    /// order. If that try has no response, it's the step that received it.
    pub(super) responses: Vec<usize>,
    /// The step in which the failure shows, normally the last of `responses`. Without those, it's
    /// the blamed node's most relevant step if the run is stuck, and otherwise the last step that
    /// isn't an idle timer.
    pub(super) end: usize,
    /// The violation is about a response that didn't come in time.
    pub(super) is_waiting: bool,
    /// The violation isn't about load and was only detected after `end`, so it's about a missing
    /// response or about the state in which the run settled.
    pub(super) is_stuck: bool,
}

impl<'r> Case<'r> {
    /// Returns `None` if the run has no steps.
    pub(super) fn new(run: &'r Run, focus: &'r Focus) -> Option<Self> {
        let mut steps: Vec<usize> = run
            .all_steps()
            .filter(|&step| run.is_chosen_by_lab(step))
            .collect();
        if steps.is_empty() {
            steps.extend(run.all_steps());
        }

        let operations = focus.operations(run);
        let mut responses: Vec<usize> = operations.iter().map(Operation::last_step).collect();
        responses.sort_unstable();

        let last_busy = steps.iter().rfind(|&&step| !run.is_idle_timer(step));
        let end = *responses.last().or(last_busy).or(steps.last())?;
        let is_detected_later = run
            .violation()
            .is_some_and(|violation| violation.t > run.time(end));

        let mut case = Case {
            run,
            focus,
            violation_subject: violation_subject(run),
            steps,
            responses,
            end,
            is_stuck: is_detected_later && !run.is_about_load(),
            is_waiting: is_detected_later && operations.iter().any(|op| op.is_open(run)),
        };
        if case.is_stuck_without_operation() {
            case.end = case.best_step_of_blamed_node().unwrap_or(end);
        }
        Some(case)
    }

    /// Finds the most relevant step of the node that the violation blames or, failing that, of the
    /// first node whose address is in its message.
    fn best_step_of_blamed_node(&self) -> Option<usize> {
        let violation = self.run.violation()?;
        let offset = |node| phrase_offsets(&violation.message, &address(node)).next();
        let lanes = &self.run.trace().nodes;
        let first_mentioned = lanes
            .iter()
            .filter_map(|lane| Some((offset(lane.id)?, lane.id)))
            .min()
            .map(|(_, node)| node);

        let blamed = violation.nodes.first().copied().or(first_mentioned)?;
        self.backwards_on(blamed)
            .max_by_key(|&step| (self.mentions_id(step), self.makes_progress(step), step))
    }

    pub(super) fn is_stuck_without_operation(&self) -> bool {
        self.is_stuck && self.responses.is_empty()
    }

    /// Returns the first unanswered operation, if the violation is about a missing response.
    pub(super) fn waiting_operation(&self) -> Option<Operation<'r>> {
        if !self.is_waiting {
            return None;
        }
        self.focus
            .operations(self.run)
            .into_iter()
            .find(|op| op.is_open(self.run))
    }

    /// Iterates over the steps to search, oldest first.
    pub(super) fn forwards(&self) -> impl DoubleEndedIterator<Item = usize> {
        self.steps.iter().copied()
    }

    /// Iterates over the steps to search, newest first.
    pub(super) fn backwards(&self) -> impl Iterator<Item = usize> {
        self.forwards().rev()
    }

    /// Iterates over the steps of `node`, newest first.
    pub(super) fn backwards_on(&self, node: u32) -> impl Iterator<Item = usize> {
        self.backwards()
            .filter(move |&step| self.run.node(step) == Some(node))
    }

    /// Iterates over the earlier steps of the same node, newest first.
    pub(super) fn before(&self, step: usize) -> impl Iterator<Item = usize> {
        let node = self.run.node(step);
        self.backwards()
            .filter(move |&other| other < step && self.run.node(other) == node)
    }

    /// Iterates over the later steps of the same node, oldest first.
    pub(super) fn after(&self, step: usize) -> impl Iterator<Item = usize> {
        let node = self.run.node(step);
        self.forwards()
            .filter(move |&other| other > step && self.run.node(other) == node)
    }

    /// Returns true if `step` is on the *failing node*, the one that ran [`Case::end`].
    pub(super) fn is_on_failing_node(&self, step: usize) -> bool {
        self.run.node(step) == self.run.node(self.end)
    }

    /// Returns true if `step` mentions any value from the violation or from its operations.
    pub(super) fn mentions_subject(&self, step: usize) -> bool {
        self.focus.subject.is_in(&self.focus.contents[step])
    }

    /// Returns true if `step` mentions an ID from the violation's message. This is stronger
    /// evidence than [`Case::mentions_subject`], which also matches small numbers.
    pub(super) fn mentions_id(&self, step: usize) -> bool {
        self.violation_subject.has_id_in(&self.focus.contents[step])
    }

    /// Returns true if, for example, `step` only handles `key: 6` and the failure is about
    /// `key: 5`.
    pub(super) fn is_about_other_key(&self, step: usize) -> bool {
        let content = &self.focus.contents[step];
        !self.run.is_fault_or_start(step) && self.focus.subject.has_other_key_in(content)
    }

    /// Returns true if `step` changes a field, not counting timestamps and waiting clients.
    pub(super) fn makes_progress(&self, step: usize) -> bool {
        !self.run.changes(step).iter().all(Change::is_bookkeeping)
    }

    /// Returns true if `step` receives a message, changes nothing, and answers no client. It may
    /// still send a reply. Always false if the trace doesn't have the node's fields.
    pub(super) fn is_ignored(&self, step: usize) -> bool {
        let run = self.run;
        run.is_delivery(step) && run.is_unchanged(step) && !run.responds(step)
    }

    /// Reconstructs the node's fields before `step`. This replays the node's history, so rules
    /// limit how many steps they call it for.
    pub(super) fn prior_state(&self, step: usize) -> PriorState<'r> {
        PriorState::before(self.run, step, self.focus.subject.key())
    }

    /// Returns true if the path or the values of `change` have an ID from the violation's message.
    pub(super) fn has_id(&self, change: &Change) -> bool {
        change
            .texts()
            .any(|text| self.violation_subject.has_id_in_text(text))
    }

    /// Finds the last step before `step`, on the same node, that changed the same field as
    /// `change`.
    pub(super) fn setter(&self, step: usize, change: &Change) -> Option<usize> {
        self.before(step)
            .find(|&earlier| self.run.touches(earlier, &change.path))
    }
}
