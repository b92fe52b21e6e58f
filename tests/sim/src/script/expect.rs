//! A script's checks. A check that fails ends the script.

use super::Script;
use crate::grade::describe_mismatch;
use node::Node;
use std::fmt::{Debug, Display};

impl<N: Node> Script<N> {
    /// Checks that `holds` is true. The script fails with `message` if it is not.
    #[track_caller]
    pub fn expect(&mut self, holds: bool, message: impl Display) {
        self.checks += 1;
        if !holds {
            self.fail(message.to_string());
        }
    }

    /// As [`Script::expect`], for another invariant than the test's.
    #[track_caller]
    pub fn expect_of(&mut self, invariant: &str, holds: bool, message: impl Display) {
        self.checks += 1;
        if !holds {
            self.label = invariant.into();
            self.fail(message.to_string());
        }
    }

    /// Checks that two values are equal. The message of a failure shows both.
    #[track_caller]
    pub fn expect_eq<T: PartialEq + Debug>(&mut self, seen: T, wanted: T, message: impl Display) {
        self.checks += 1;
        if seen != wanted {
            self.fail(describe_mismatch(&message, &seen, &wanted));
        }
    }
}
