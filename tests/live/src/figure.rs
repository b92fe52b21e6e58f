//! [`Figure`]: a function of the reader's settings that calls a lab's code. A lab's figures are in
//! `tests/graded/LAB/figures.rs`.

use node::Node;
use serde::de::DeserializeOwned;
use serde_json::Value;
use sim::{Scenario, Script};
use std::panic::resume_unwind;

/// Computes what a page draws. It keeps nothing from one question to the next.
pub struct Figure {
    pub(crate) name: &'static str,
    pub(crate) compute: Box<dyn Fn(Value) -> serde_json::Result<Value>>,
}

impl Figure {
    /// The figure that `book/src/assets/live/figures/NAME.js` draws. `Settings` has a field for each of its controls.
    pub fn new<Settings: DeserializeOwned + 'static>(
        name: &'static str,
        compute: fn(Settings) -> Value,
    ) -> Figure {
        Figure {
            name,
            compute: Box::new(move |settings| serde_json::from_value(settings).map(compute)),
        }
    }
}

/// Plays a script without a checker, so that a figure can show a wrong result.
///
/// # Panics
/// If a node panics, or a step of the script is not possible.
pub fn play<N: Node, T>(scenario: &Scenario<N>, schedule: impl FnOnce(&mut Script<N>) -> T) -> T {
    let played = Script::play(scenario, (), "figure", schedule);
    if let Some(failure) = played.failure {
        let message = match failure.panic {
            Some(panic) => panic.message,
            None => failure.violation.message,
        };
        // A new panic would name this line instead of the node's.
        resume_unwind(Box::new(message));
    }
    played.value.expect("the script has not failed")
}
