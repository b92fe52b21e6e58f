//! The back end of `cargo lab explore`, where a person chooses what happens next. For the
//! exhaustive search, see [`crate::explore`].
//!
//! An [`InteractiveRun`] is just a [`Scene`], which a lab's author writes, and a *path*: the
//! [`Choice`]s made so far. [`InteractiveRun::look`] computes everything else by playing the path
//! from the start. That makes undo a shorter path, lets a link or a regression test store a run as
//! text, and shows what the learner's new code does as soon as they save.
//!
//! # What happens on a click
//!
//! 1. The page (`tests/tools/book/src/serve/explore.js`) appends the button's steps to the path and
//!    posts it.
//! 2. The book's server (`serve/explore.rs`) runs `cargo lab explore LAB --format json`.
//! 3. That command (`tests/tools/learn/src/explore.rs`) rebuilds the lab's `explore` target if
//!    necessary, and runs it in a separate process, with the same limits as a test.
//! 4. There, `tests/graded/<lab>/explore.rs` calls [`serve()`] with the lab's scenes.
//! 5. [`InteractiveRun::look`] plays the path with [`crate::Script::follow`], which runs the
//!    checkers after each step. The resulting [`Frame`] goes back the same way.
//!
//! Starting a process and replaying the path takes a few milliseconds per click. In return, there's
//! no state between clicks, and a node that hangs or aborts only takes down its own process.
//!
//! [`retrace()`] converts a recorded run to a path, and [`saved()`] replays saved paths as a test.

mod any_scene;
mod frame;
mod offer;
mod path;
mod retrace;
mod saved;
mod scene;
mod serve;
mod words;

use crate::explore::{Choice, NotAChoice};
use crate::panics::{self, Panic};
use crate::script::{Played, Script};
use node::Node;
use std::panic::resume_unwind;

pub use any_scene::AnyScene;
pub use frame::{Broken, Frame, NodeSeen, Parted};
pub use offer::{Deed, Offer, Topic};
pub use retrace::retrace;
pub use saved::saved;
pub use scene::Scene;
pub use serve::serve;

use crate::erased::Erased;
use frame::EndState;

/// The pseudo-invariant that a script breaks if a step can't be taken.
const PATH_ERROR: &str = "the path can be followed";

/// A scene, and the steps that have been chosen in it so far.
pub struct InteractiveRun<'s, N: Node> {
    scene: &'s Scene<N>,
    path: Vec<Choice>,
}

/// The result of playing a path.
struct Playback {
    played: Played<()>,
    /// How many steps were completed.
    taken: usize,
    /// A description of each step that was started.
    sentences: Vec<String>,
    /// `None` if the nodes didn't boot, or if a node's `view` panicked.
    end_state: Option<EndState>,
    /// The nodes' views before the newest steps.
    before: Vec<Option<serde_json::Value>>,
    /// A panic outside a handler, such as in `view` or in a checker.
    panic: Option<Panic>,
    /// Why the next step isn't valid in this scene.
    rejection: Option<String>,
}

impl<'s, N: Node> InteractiveRun<'s, N> {
    /// Creates a run in which the scene's nodes have just booted.
    pub fn new(scene: &'s Scene<N>) -> Self {
        InteractiveRun::on(scene, Vec::new())
    }

    /// Creates a run that has already taken `path`. [`InteractiveRun::look`] reports whether that's
    /// possible.
    pub fn on(scene: &'s Scene<N>, path: Vec<Choice>) -> Self {
        InteractiveRun { scene, path }
    }

    /// Returns the choices so far.
    pub fn path(&self) -> &[Choice] {
        &self.path
    }

    /// Parses `step` and appends it to the path.
    pub fn take(&mut self, step: &str) -> Result<(), NotAChoice> {
        self.path.push(step.parse()?);
        Ok(())
    }

    /// Undoes the last choice. Returns false if there is none.
    pub fn back(&mut self) -> bool {
        self.path.pop().is_some()
    }

    /// Plays the path and describes the resulting state, including what the last `newest` steps
    /// changed.
    pub fn look(&self, newest: usize) -> Frame {
        frame::frame(self.scene, &self.path, self.playback(newest))
    }

    fn playback(&self, newest: usize) -> Playback {
        let plan = path::plan(self.scene, &self.path);
        let baseline = plan.steps.len().saturating_sub(newest);

        let mut taken = 0;
        let mut panic = None;
        let mut sentences = Vec::new();
        let mut unused_faults = Vec::new();
        let mut end_state = None;
        let mut before = Vec::new();

        let checker: Erased<N> = self.scene.checker.clone();
        let scenario = &self.scene.scenario;
        let played = Script::play(scenario, checker, PATH_ERROR, |script| {
            let mut observe = |script: &Script<N>, taken: usize| {
                if taken == baseline {
                    before = frame::views(script);
                }
                if let Some(next) = plan.steps.get(taken) {
                    sentences.push(words::describe_step(self.scene, script, next));
                }
            };
            let followed = panics::catch(|| {
                observe(script, 0);
                script.follow(&plan.scope, plan.steps, |script| {
                    taken += 1;
                    unused_faults.push(script.unused_faults());
                    observe(script, taken);
                });
            });

            // This is for the step that ended the run, if there is one.
            unused_faults.push(script.unused_faults());
            end_state = panics::catch(|| EndState::capture(self.scene, script)).ok();
            script.unwind_if_failed();
            if let Err(caught) = followed {
                let message = caught.message.clone();
                panic = Some(caught);
                resume_unwind(Box::new(message));
            }

            // The run isn't over, so leave the script before it calls the checkers' `at_end`.
            script.give_up("it goes on".to_owned())
        });

        for ((sentence, step), unused) in sentences.iter_mut().zip(plan.steps).zip(&unused_faults) {
            *sentence += &words::describe_execution(step, unused);
        }

        Playback {
            played,
            taken,
            sentences,
            end_state,
            before,
            panic,
            rejection: plan.rejection,
        }
    }
}
