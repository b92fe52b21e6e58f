//! Says where to look, once an experiment has found the tasks that make the tests fail.
//!
//! Replacing a task also replaces its calls, so the mistake may be in code that it calls: a helper,
//! or a provided function that the learner changed.

use super::own_code::{Function, OwnCode};

/// The functions that an experiment points to.
pub struct Blame<'c> {
    code: &'c OwnCode,
    /// The failed tests pass with our versions of these.
    tasks: Vec<&'c Function>,
    /// A provided function that the learner changed, and that all of the tasks call.
    changed: Option<&'c Function>,
}

impl<'c> Blame<'c> {
    /// Returns `None` if the tasks call several provided functions that the learner changed, or if
    /// only some of them call one. There would be too many places to name.
    pub fn new(code: &'c OwnCode, tasks: Vec<&'c Function>) -> Option<Blame<'c>> {
        let callees: Vec<Vec<&Function>> = tasks
            .iter()
            .map(|task| code.changed_callees(task))
            .collect();
        let changed = callees.iter().flatten().next().copied();
        let calls_only_that = |callees: &Vec<&Function>| match (&callees[..], changed) {
            (&[callee], Some(changed)) => std::ptr::eq(callee, changed),
            (_, changed) => changed.is_none(),
        };
        callees.iter().all(calls_only_that).then_some(Blame {
            code,
            tasks,
            changed,
        })
    }

    /// Returns the functions for the debugger to point at.
    pub fn suspects(&self) -> Vec<&'c Function> {
        self.tasks.iter().copied().chain(self.changed).collect()
    }

    /// Names the functions, and says that our versions made `failures` tests pass.
    pub fn describe(&self, failures: usize, has_todos: bool) -> String {
        let (location, ours) = self.describe_location();
        let unfinished = if has_todos {
            " and of your unfinished tasks"
        } else {
            ""
        };
        let tests = match failures {
            1 => "the failed test passes".to_string(),
            2 => "both failed tests pass".to_string(),
            count => format!("all {count} failed tests pass"),
        };
        format!("Look in {location}. With {ours}{unfinished}, {tests}.")
    }

    /// Returns where to look, and how to refer to our versions after that.
    fn describe_location(&self) -> (String, &'static str) {
        let Blame { code, tasks, .. } = self;
        let names: Vec<String> = tasks.iter().map(|task| task.describe()).collect();
        let names = names.join(" and ");

        if let Some(changed) = self.changed {
            let location = format!(
                "{}, which you changed, or else in {names}",
                changed.describe()
            );
            return match tasks[..] {
                [_] => (location, "our version of that task"),
                _ => (location, "our versions of those tasks"),
            };
        }

        let has_helper = |task: &&Function| !code.common_helpers(&[task]).is_empty();
        match (&tasks[..], &code.common_helpers(tasks)[..]) {
            ([_], []) => (names, "our version of it"),
            ([_], _) => (
                format!("{names}, and in any helper of yours that it calls"),
                "our version of it",
            ),
            // One mistake in the helper is much more likely than one in each task.
            (_, [helper]) if tasks.iter().all(|task| task.certainly_calls(helper)) => {
                let labels: Vec<&str> = tasks.iter().map(|task| &*task.tasks[0]).collect();
                let location = format!(
                    "{}, or else in tasks {}, which call it",
                    helper.describe(),
                    labels.join(" and ")
                );
                (location, "our versions of those tasks")
            }
            _ if tasks.iter().any(has_helper) => (
                format!("{names}, and in any helper of yours that they call"),
                "our versions of them",
            ),
            _ => (names, "our versions of them"),
        }
    }
}
