//! Adapts a lab's manifest for the route on which the learner writes the whole thing.
//! [`lab_source::route`] explains how a route is switched on.

use super::{Lab, Stage};
use lab_source::route::Route;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::path::Path;
use toml::Spanned;

/// The page in `book/src/<lab>` that introduces the route.
pub const WHOLE_INTRODUCTION: &str = "whole.md";

/// The table `[stage.whole]`. Its `tasks`, `files` and `hints` replace the stage's.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct WholeStage {
    pub tasks: Vec<String>,
    pub files: Vec<String>,
    /// The files of our solution that are about this stage.
    pub solution: Vec<String>,
    pub hints: Spanned<Vec<String>>,
    /// By task, the tests that it makes pass. All other tests belong to the last task.
    #[serde(default)]
    pub passes: BTreeMap<String, Vec<String>>,
}

impl Lab {
    pub fn has_routes(&self) -> bool {
        self.stages.iter().any(|stage| stage.whole.is_some())
    }

    /// Returns the route as reports name it, or `None` if there's no choice.
    pub fn route_name(&self) -> Option<String> {
        self.has_routes().then(|| self.route.to_string())
    }

    /// Adapts a lab that was just read to `route`.
    pub fn take_route(&mut self, route: Route) {
        if route == Route::Whole && self.has_routes() {
            self.route = route;
            self.stages.iter_mut().for_each(Stage::take_whole_route);
        }
    }
}

impl Stage {
    /// Returns true if the stage is on the whole route, and `file` has our solution to it.
    pub fn is_solved_in(&self, file: &Path) -> bool {
        let whole = self.whole.iter().filter(|_| self.route == Route::Whole);
        whole
            .flat_map(|whole| &whole.solution)
            .any(|listed| Path::new(listed) == file)
    }

    fn take_whole_route(&mut self) {
        let Some(whole) = self.whole.clone() else {
            return;
        };

        for test in self.tests.get_mut() {
            let makes_it_pass = |task: &String| {
                let tests = whole.passes.get(task);
                tests.is_some_and(|tests| tests.contains(&test.name))
            };
            let last = whole.tasks.len().saturating_sub(1);
            test.task_index = whole.tasks.iter().position(makes_it_pass).unwrap_or(last);
            test.task = whole.tasks.get(test.task_index).cloned();
        }

        self.route = Route::Whole;
        self.tasks = whole.tasks;
        self.files = whole.files;
        self.hints = whole.hints;
        self.groundwork.clear();
    }
}
