//! Adapts a lab's manifest for a bug hunt.

use super::Lab;
use crate::workbook::hunt_layout::Hunt;
use std::mem;

impl Lab {
    /// Renames the lab after the hunt, and drops the later stages. The tests get numbers instead of
    /// names, because a name often gives the bug away.
    pub(crate) fn for_hunt(mut self, hunt: &Hunt) -> Lab {
        self.original = Some(mem::replace(&mut self.name, hunt.name.clone()));
        self.stages
            .retain(|stage| stage.number() <= hunt.last_stage);

        let mut numbers = 1..;
        for stage in &mut self.stages {
            stage.tasks.clear();
            stage.stars.clear();

            // Among equally simple failures, `cargo lab` shows the first. That should be the one
            // that the bug report describes.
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
