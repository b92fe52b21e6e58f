//! [`AnyScene`]: a scene without its node type, so that one lab can offer scenes of several types.

use super::{Frame, InteractiveRun, Scene, retrace, saved};
use crate::explore::Choice;
use crate::grade::Test;
use crate::trace::Trace;
use node::Node;

/// What [`super::serve()`] and [`super::saved()`] need of a [`Scene`]. A lab with several node types gives them a list of
/// `Box<dyn AnyScene>`.
pub trait AnyScene {
    /// Its short name.
    fn name(&self) -> &'static str;

    /// What a reader sees above it.
    fn title(&self) -> &str;

    /// See [`InteractiveRun::look`].
    fn look(&self, path: Vec<Choice>, newest: usize) -> Frame;

    /// How well a recorded run fits, the less the better; `None` if the scene lacks one of its nodes.
    fn misfit(&self, trace: &Trace) -> Option<(bool, usize)>;

    /// A recorded run as a path, and what was left out of it. See [`super::retrace()`].
    fn retrace(&self, trace: &Trace) -> (Vec<Choice>, Vec<String>);

    /// Plays a path as a check of the test. `name` is that of a saved path.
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
        saved::play(test, lab, &InteractiveRun::on(self, path), name);
    }
}

impl<N: Node> AsRef<dyn AnyScene> for Scene<N> {
    fn as_ref(&self) -> &(dyn AnyScene + 'static) {
        self
    }
}
