//! Assertions for scripts. Each one counts as a check, and a failed one ends the script with a
//! violation.

use super::Script;
use crate::grade::mismatch::describe_mismatch;
use node::Node;
use std::fmt::{Debug, Display};

impl<N: Node> Script<N> {
    /// Fails the script with `message` unless `holds` is true.
    #[track_caller]
    pub fn expect(&mut self, holds: bool, message: impl Display) {
        self.checks += 1;
        if !holds {
            self.fail(message.to_string());
        }
    }

    /// Like [`Script::expect`], but reports a failure under `invariant` instead of the test's own
    /// invariant.
    #[track_caller]
    pub fn expect_of(&mut self, invariant: &str, holds: bool, message: impl Display) {
        self.checks += 1;
        if !holds {
            self.label = invariant.into();
            self.fail(message.to_string());
        }
    }

    /// Fails the script unless the two values are equal. The failure shows both of them, and can
    /// label the values in a tuple as [`Test::check_eq`](crate::Test::check_eq) does.
    #[track_caller]
    pub fn expect_eq<T: PartialEq + Debug>(&mut self, seen: T, wanted: T, message: impl Display) {
        self.checks += 1;
        if seen != wanted {
            self.fail(describe_mismatch(&message, &seen, &wanted));
        }
    }
}
