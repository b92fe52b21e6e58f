//! A lab as a hunt has it.

use super::Lab;
use crate::hunt::Hunt;
use std::mem;

impl Lab {
    /// The lab under the hunt's name, up to its last stage. A test's name often states the mistake, so the tests get numbers.
    pub(crate) fn for_hunt(mut self, hunt: &Hunt) -> Lab {
        self.original = Some(mem::replace(&mut self.name, hunt.name.clone()));
        self.stages
            .retain(|stage| stage.number() <= hunt.last_stage);

        let mut numbers = 1..;
        for stage in &mut self.stages {
            stage.tasks.clear();
            stage.stars.clear();

            // Of equally simple failures, the window shows the first. That should be the one that the report is about.
            let tests = stage.tests.get_mut();
            tests.sort_by_key(|test| hunt.bug.test.as_ref() != Some(&test.name));
            for (test, number) in tests.iter_mut().zip(&mut numbers) {
                test.function = Some(mem::replace(&mut test.name, format!("test_{number}")));
                test.title = None;
                test.aliases.clear();
            }
        }
        self
    }
}
