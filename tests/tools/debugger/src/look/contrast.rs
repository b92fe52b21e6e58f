//! What a run without one fault changes: the first step in which a node reacts to the same input in another way.

use super::Rank::Support;
use super::{Case, Finding};
use crate::TraceFile;
use crate::facts::Contrast;
use crate::format::Kind;
use crate::run::Run;
use std::collections::HashMap;

impl Run {
    /// Compares a failed run with the run without its last crash or stale message. `play` makes the run with the given keys. It
    /// needs no details, and is not called if there is no such fault.
    pub fn with_contrast<E>(
        mut self,
        play: impl FnOnce(&[String]) -> Result<Option<TraceFile>, E>,
    ) -> Result<Run, E> {
        if let Some((step, fault)) = self.last_fault_of_state()
            && let Ok(kept) = self.trace().kept_without(fault)
            && let Some(other) = play(&kept)?
            && other.trace.violation.is_none()
        {
            let contrast = self.other_reaction(step, &Run::new(other));
            self.set_contrast(contrast.map(|(step, instead)| Contrast {
                fault,
                step: step + 1,
                instead,
            }));
        }
        Ok(self)
    }

    /// The step and the number of the last fault that has changed the fields of a node.
    fn last_fault_of_state(&self) -> Option<(usize, usize)> {
        // A lab that leaves out events leaves out others in the second run.
        let is_whole = self.trace().folded == 0 && !self.has_chosen_steps();
        self.violation().filter(|_| is_whole)?;
        self.all_steps().rev().find_map(|step| {
            let fault = *self.steps[step].faults.first()?;
            let head = self.head(step);
            let is_stale = self.message(head).is_some_and(|it| it.is_late_or_copy());
            (head.kind() == Kind::Crash || is_stale).then_some((step, fault))
        })
    }

    /// The first step of the fault's node whose input the `other` run has too, but never with the same reaction.
    fn other_reaction(&self, fault: usize, other: &Run) -> Option<(usize, String)> {
        let since = self.head(fault).time();
        let mut reactions: HashMap<_, Vec<_>> = HashMap::new();
        for step in other
            .all_steps()
            .filter(|it| other.head(*it).time() >= since)
        {
            reactions
                .entry(other.input(step))
                .or_default()
                .push(other.reaction(step));
        }
        let is_asked = |step: &usize| matches!(self.head(*step).kind(), Kind::Recv | Kind::Op);
        let later = (fault + 1..self.length()).filter(|step| self.node(*step) == self.node(fault));
        later.filter(is_asked).find_map(|step| {
            let others = reactions.get(&self.input(step))?;
            // Equal inputs with several reactions do not tell which one belongs to this step.
            let differs =
                others.iter().all(|it| *it == others[0]) && others[0] != self.reaction(step);
            let differs = differs && (self.reaction(step).is_some() || self.is_complete(step));
            differs.then_some((step, others[0]?.to_string()))
        })
    }
}

pub(super) fn without_a_fault(case: &Case<'_>) -> Vec<Finding> {
    let contrast = case.run.file().facts.contrast.as_ref();
    let step = contrast.and_then(|it| case.run.step_with_number(it.step));
    Vec::from_iter(step.map(|step| Support.at(step)))
}
