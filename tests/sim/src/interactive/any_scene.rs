//! Type erasure for scenes, so that one lab can offer scenes with different node types.

use super::{Frame, InteractiveRun, Scene, retrace, saved};
use crate::explore::Choice;
use crate::grade::Test;
use crate::trace::Trace;
use node::Node;

/// The interface that [`super::serve()`] and [`super::saved()`] need from a [`Scene`]. A lab with
/// several node types passes them a list of `Box<dyn AnyScene>`.
pub trait AnyScene {
    /// Returns the short name that identifies the scene.
    fn name(&self) -> &'static str;

    /// Returns the heading that the page shows.
    fn title(&self) -> &str;

    /// See [`InteractiveRun::look`].
    fn look(&self, path: Vec<Choice>, newest: usize) -> Frame;

    /// Ranks how well the scene matches a recorded run, or returns `None` if it's missing one of
    /// the run's nodes.
    ///
    /// The rank is whether the titles differ, followed by the number of nodes. Lower is better.
    fn misfit(&self, trace: &Trace) -> Option<(bool, usize)>;

    /// Converts a recorded run to a path, and describes the events it had to leave out. See
    /// [`super::retrace()`].
    fn retrace(&self, trace: &Trace) -> (Vec<Choice>, Vec<String>);

    /// Plays a path as part of `test`. If it's a saved path, `name` is its name.
    #[track_caller]
    fn play(&self, test: &mut Test, lab: &str, path: Vec<Choice>, name: Option<&str>);
}

impl<N: Node> AnyScene for Scene<N> {
    fn name(&self) -> &'static str {
        self.name
    }

    fn title(&self) -> &str {
        &self.scenario.title
    }

    fn look(&self, path: Vec<Choice>, newest: usize) -> Frame {
        InteractiveRun::on(self, path).look(newest)
    }

    fn misfit(&self, trace: &Trace) -> Option<(bool, usize)> {
        let has_node = |lane: &crate::trace::Lane| {
            self.places()
                .iter()
                .any(|place| place.addr.0 == lane.id && place.role == lane.role)
        };
        let misfit = (self.scenario.title != trace.title, self.places().len());
        trace.nodes.iter().all(has_node).then_some(misfit)
    }

    fn retrace(&self, trace: &Trace) -> (Vec<Choice>, Vec<String>) {
        retrace::follow(self, trace)
    }

    fn play(&self, test: &mut Test, lab: &str, path: Vec<Choice>, name: Option<&str>) {
        let detailed = test
            .with_details(&self.scenario)
            .map(|scenario| self.with_scenario(scenario));
        let scene = detailed.as_ref().unwrap_or(self);
        saved::play(test, lab, &InteractiveRun::on(scene, path), name);
    }
}

impl<N: Node> AsRef<dyn AnyScene> for Scene<N> {
    fn as_ref(&self) -> &(dyn AnyScene + 'static) {
        self
    }
}
