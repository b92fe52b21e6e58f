//! Type erasure for checkers.
//!
//! Tests wrap their checkers in [`Erased`], so the simulator is compiled once for a lab's node,
//! rather than once for each combination of invariants. That compilation is most of the wait
//! between saving a file and seeing the test result.

use crate::check::{Checker, Step, Violation};
use crate::scenario::Scenario;
use node::Node;
use std::any::Any;
use std::hash::{Hash, Hasher};

/// A boxed checker of any type.
pub struct Erased<N: Node>(Box<dyn DynChecker<N>>);

impl<N: Node> Erased<N> {
    /// Erases the checker's type.
    pub fn new(checker: impl Checker<N>) -> Self {
        Erased(Box::new(checker))
    }

    /// Like [`Erased::new`], but doesn't box a checker that's already erased a second time.
    pub(crate) fn new_or_clone(checker: impl Checker<N>) -> Self {
        match (&checker as &dyn Any).downcast_ref::<Erased<N>>() {
            Some(erased) => erased.clone(),
            None => Erased::new(checker),
        }
    }
}

/// A dyn-compatible version of [`Checker`] and its supertraits `Clone`, `Eq` and `Hash`.
trait DynChecker<N: Node>: Any {
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation>;
    fn at_end(&mut self, step: &Step<'_, N>) -> Result<(), Violation>;
    fn so_far(&mut self, step: &Step<'_, N>) -> Result<(), Violation>;
    fn watches_messages(&self) -> bool;
    fn blind_spot(&self, scenario: &Scenario<N>, has_calls: bool) -> Option<&'static str>;
    fn has_stopped_checking(&self, invariant: &str) -> bool;
    fn clone_box(&self) -> Box<dyn DynChecker<N>>;
    fn dyn_eq(&self, other: &dyn Any) -> bool;
    fn dyn_hash(&self, hasher: &mut dyn Hasher);
    fn as_any(&self) -> &dyn Any;
}

impl<N: Node, C: Checker<N>> DynChecker<N> for C {
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        Checker::after(self, step)
    }

    fn at_end(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        Checker::at_end(self, step)
    }

    fn so_far(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        Checker::so_far(self, step)
    }

    fn watches_messages(&self) -> bool {
        Checker::watches_messages(self)
    }

    fn blind_spot(&self, scenario: &Scenario<N>, has_calls: bool) -> Option<&'static str> {
        Checker::blind_spot(self, scenario, has_calls)
    }

    fn has_stopped_checking(&self, invariant: &str) -> bool {
        Checker::has_stopped_checking(self, invariant)
    }

    fn clone_box(&self) -> Box<dyn DynChecker<N>> {
        Box::new(self.clone())
    }

    fn dyn_eq(&self, other: &dyn Any) -> bool {
        other.downcast_ref::<C>().is_some_and(|other| self == other)
    }

    fn dyn_hash(&self, mut hasher: &mut dyn Hasher) {
        self.hash(&mut hasher);
    }

    fn as_any(&self) -> &dyn Any {
        self
    }
}

impl<N: Node> Clone for Erased<N> {
    fn clone(&self) -> Self {
        // The call names the trait, because a `Box` of a checker could be mistaken for a checker
        // itself.
        Erased(DynChecker::clone_box(&*self.0))
    }
}

impl<N: Node> PartialEq for Erased<N> {
    fn eq(&self, other: &Self) -> bool {
        self.0.dyn_eq(other.0.as_any())
    }
}

impl<N: Node> Eq for Erased<N> {}
impl<N: Node> Hash for Erased<N> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.dyn_hash(state);
    }
}

impl<N: Node> Checker<N> for Erased<N> {
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        self.0.after(step)
    }

    fn at_end(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        self.0.at_end(step)
    }

    fn so_far(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        self.0.so_far(step)
    }

    fn watches_messages(&self) -> bool {
        self.0.watches_messages()
    }

    fn blind_spot(&self, scenario: &Scenario<N>, has_calls: bool) -> Option<&'static str> {
        self.0.blind_spot(scenario, has_calls)
    }

    fn has_stopped_checking(&self, invariant: &str) -> bool {
        self.0.has_stopped_checking(invariant)
    }
}
