//! A lab as a hunt has it.

use super::Lab;
use std::mem;

impl Lab {
    /// The lab under the hunt's name, up to `last_stage`. A test's name often states the mistake, so the tests get numbers.
    pub(crate) fn for_hunt(mut self, name: &str, last_stage: u32) -> Lab {
        self.original = Some(mem::replace(&mut self.name, name.to_string()));
        self.stages.retain(|stage| stage.number() <= last_stage);
        let mut numbers = 1..;
        for stage in &mut self.stages {
            stage.tasks.clear();
            stage.stars.clear();
            for (test, number) in stage.tests.get_mut().iter_mut().zip(&mut numbers) {
                test.function = Some(mem::replace(&mut test.name, format!("test_{number}")));
                test.title = None;
            }
        }
        self
    }
}
