//! Tells the learner's code from the code that we provide, so that reports can point at theirs.
//!
//! The [outline](crate::outline) lists the learner's functions. We know that a step ran one of them
//! if it passed the function's probe, or has an effect from one of its lines. Async code and hunts
//! have no probes, so there we miss the functions that only compute or change fields.

use super::Run;
use crate::facts::EventId;
use crate::format::{Change, Event, Kind};
use crate::outline::Function;
use std::collections::HashMap;

impl Run {
    /// Fills in each step's `functions`.
    pub(super) fn mark_functions(&mut self) {
        if self.file.outline.is_empty() {
            return;
        }

        let facts = &self.file.trace.facts;
        let probes: Vec<Option<usize>> = facts.probes.iter().map(|at| self.locate(at)).collect();
        let passed: HashMap<(Kind, EventId), &Vec<usize>> = facts
            .passed_probes
            .iter()
            .map(|(kind, id, indices)| ((*kind, *id), indices))
            .collect();

        let events = &self.file.trace.events;
        for step in self.all_steps() {
            let head = self.steps[step].events[0];
            let id = EventId::of(&events[head], events[..head].iter());
            let indices = passed.get(&(events[head].kind(), id));
            let probed = indices.into_iter().copied().flatten();
            let probed = probed.filter_map(|&index| *probes.get(index)?);
            // A crash has the lines of the effects that it prevented, but it runs no code.
            let effects = self
                .events(step)
                .filter(|event| !event.is_prevented_effect());
            let with_effects = effects.filter_map(|effect| self.locate(effect.location()));

            let mut functions = Vec::new();
            for function in probed.chain(with_effects) {
                if !functions.contains(&function) {
                    functions.push(function);
                }
            }
            self.steps[step].functions = functions;
        }
    }

    /// Returns the index of the learner's function that contains a `file:line`.
    fn locate(&self, location: &str) -> Option<usize> {
        let mut outline = self.file.outline.iter();
        outline.position(|function| function.contains(location))
    }

    /// Iterates over the learner's functions that `step` ran, in the order that we saw them.
    pub(crate) fn functions(&self, step: usize) -> impl Iterator<Item = &Function> {
        let indices = self.steps[step].functions.iter();
        indices.map(|&index| &self.file.outline[index])
    }

    /// Returns true if `step` ran a function that [is a suspect](Function::is_suspect).
    pub(crate) fn runs_suspect(&self, step: usize) -> bool {
        self.functions(step).any(|function| function.is_suspect)
    }

    /// Returns the functions in which a mistake in `step` would most likely be: the suspects or, if
    /// it ran none of them, the learner's others.
    pub(crate) fn suspects(&self, step: usize) -> Vec<&Function> {
        let has_suspect = self.runs_suspect(step);
        self.functions(step)
            .filter(|function| function.is_suspect || !has_suspect)
            .collect()
    }

    /// Returns true if a suspect writes the field of `change`.
    pub(crate) fn is_suspect_field(&self, change: &Change) -> bool {
        let mut functions = self.file.outline.iter();
        functions.any(|function| function.is_suspect && !function.lines_writing(change).is_empty())
    }

    /// Returns true if `step` calls a handler, and the probes show that all its code is ours.
    pub(crate) fn runs_only_our_code(&self, step: usize) -> bool {
        // Without an outline, no probe can be traced to one of the learner's functions.
        let has_probes = !self.file.trace.facts.probes.is_empty() && !self.file.outline.is_empty();
        has_probes && self.head(step).calls_handler() && self.steps[step].functions.is_empty()
    }

    /// Returns true if `effect` definitely comes from our code. Without an outline, we only know
    /// that of a `given` module, a graded test, and another lab's solution.
    pub(crate) fn is_provided(&self, effect: &Event) -> bool {
        if !self.file.outline.is_empty() {
            return self.locate(effect.location()).is_none();
        }

        let components: Vec<&str> = effect.location().split(['/', ':']).collect();
        components.windows(2).any(|pair| match *pair {
            ["tests", "graded"] | [_, "given" | "given.rs"] => true,
            ["solutions", lab] => lab != self.trace().lab,
            _ => false,
        })
    }

    /// Returns true if `node` has effects and they all come from a `given` directory, which means
    /// that the learner can't change how it behaves.
    pub(crate) fn is_provided_node(&self, node: u32) -> bool {
        let is_given = |location: &str| location.split(['/', '\\']).any(|dir| dir == "given");
        let mut locations = self
            .trace()
            .events
            .iter()
            .filter(|event| event.node() == node)
            .map(Event::location)
            .filter(|location| !location.is_empty())
            .peekable();
        locations.peek().is_some() && locations.all(is_given)
    }
}
