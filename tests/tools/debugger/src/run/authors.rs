//! Tells the learner's code from the code that we provide, so that reports can point at theirs. A
//! *task* here is code that the current stage asks the learner to write.
//!
//! A trace only records the source lines that requested an effect or changed a timer, so a function
//! that does neither is invisible here.

use super::Run;
use crate::format::Event;

impl Run {
    /// Returns true if `effect` comes from a file that has one of the current stage's tasks.
    pub(crate) fn is_in_learner_task(&self, effect: &Event) -> bool {
        comes_from(effect, &self.file.facts.task_files) && !self.is_provided(effect)
    }

    /// Returns true if any of the step's effects comes from one of the current stage's task files.
    pub(crate) fn runs_learner_task(&self, step: usize) -> bool {
        self.events(step)
            .any(|event| self.is_in_learner_task(event))
    }

    /// Returns true if `effect` definitely comes from our code: a `given` module, a graded test,
    /// another lab's solution, or a file that's listed as provided.
    pub(crate) fn is_provided(&self, effect: &Event) -> bool {
        let components: Vec<&str> = source_file(effect).split('/').collect();
        let has_provided_path = components.windows(2).any(|pair| match *pair {
            ["tests", "graded"] | [_, "given" | "given.rs"] => true,
            ["solutions", lab] => lab != self.trace().lab,
            _ => false,
        });
        has_provided_path || comes_from(effect, &self.file.facts.provided_files)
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

fn source_file(effect: &Event) -> &str {
    let location = effect.location();
    location.rsplit_once(':').map_or(location, |(file, _)| file)
}

fn comes_from(effect: &Event, files: &[String]) -> bool {
    files.iter().any(|file| source_file(effect).ends_with(file))
}
