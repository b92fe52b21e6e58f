//! Interactive runs, for `cargo lab explore`: the simulator offers what can happen next, and a person chooses.
//!
//! The exhaustive search, which tries every order of events by itself, is [`crate::explore`].
//!
//! **Idea.** An [`InteractiveRun`] is a [`Scene`] and its path: the steps that were chosen so far, in the words of the
//! explorer ([`Choice`]). Everything else is computed. [`InteractiveRun::look`] plays the path from the start and describes
//! the state that it leads to. So a step back is a shorter path, a link contains the path as text, a saved path is a
//! regression test, and after the learner saves a file, the same path shows what the new code does.
//!
//! **One click through the files.**
//!
//! 1. The page (`tests/tools/book/src/serve/explore.js`) appends the steps of a button to the path, and posts the path.
//! 2. The book's server (`serve/explore.rs`) calls the runner: `cargo lab explore LAB --format json`.
//! 3. The runner (`tests/tools/learn/src/explore.rs`) builds the lab's target `explore` if a source has changed, and runs it
//!    in a process of its own, within the limits of a test.
//! 4. There, `tests/graded/<lab>/explore.rs` calls `serve` with the lab's scenes.
//! 5. [`InteractiveRun::look`] plays the path with [`crate::Script::follow`]. The checkers run after each step. `offer.rs`
//!    lists what can happen next, and `frame.rs` is the answer, which goes back the same way.
//!
//! **Trade-offs.** A click costs a process and a replay, which takes some milliseconds. In return no state is kept between
//! clicks, and a node that hangs or aborts ends only its own process.
//!
//! **Where to look.** The author of a lab writes a [`Scene`]. `retrace.rs` makes a path of a recorded run. `saved` is the
//! test that plays saved paths again.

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
use crate::trace::Facts;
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

/// The label of a step that cannot be taken. No invariant has this name.
const PATH_ERROR: &str = "the path can be followed";

/// A path through a scene: see the module's documentation.
pub struct InteractiveRun<'s, N: Node> {
    scene: &'s Scene<N>,
    path: Vec<Choice>,
}

/// What came of playing a path.
struct Playback {
    played: Played<()>,
    /// The facts beside its trace.
    facts: Facts,
    /// How many steps were taken.
    taken: usize,
    /// A sentence for each step that was begun.
    sentences: Vec<String>,
    /// The state at its end; `None` if the nodes did not boot, or if a node's view panics.
    end_state: Option<EndState>,
    /// What the nodes showed before the newest steps.
    before: Vec<Option<serde_json::Value>>,
    /// A panic outside of a handler: in a `view`, in a checker.
    panic: Option<Panic>,
    /// Why the next step has no meaning in the scene.
    rejection: Option<String>,
}

impl<'s, N: Node> InteractiveRun<'s, N> {
    /// Starts when all nodes of the scene have booted.
    pub fn new(scene: &'s Scene<N>) -> Self {
        InteractiveRun::on(scene, Vec::new())
    }

    /// Starts at the end of a path. [`InteractiveRun::look`] says whether the path can be followed.
    pub fn on(scene: &'s Scene<N>, path: Vec<Choice>) -> Self {
        InteractiveRun { scene, path }
    }

    /// The choices so far.
    pub fn path(&self) -> &[Choice] {
        &self.path
    }

    /// Chooses the next step.
    pub fn take(&mut self, step: &str) -> Result<(), NotAChoice> {
        self.path.push(step.parse()?);
        Ok(())
    }

    /// Takes the last choice back; false if there is none.
    pub fn back(&mut self) -> bool {
        self.path.pop().is_some()
    }

    /// Plays the path and describes the state at its end. Changes are shown against the state `newest` steps before.
    pub fn look(&self, newest: usize) -> Frame {
        frame::frame(self.scene, &self.path, self.playback(newest))
    }

    fn playback(&self, newest: usize) -> Playback {
        let plan = path::plan(self.scene, &self.path);
        let baseline = plan.steps.len().saturating_sub(newest);

        let mut taken = 0;
        let mut panic = None;
        let mut sentences = Vec::new();
        let mut end_state = None;
        let mut before = Vec::new();

        let checker: Erased<N> = self.scene.checker.clone();
        let scenario = &self.scene.scenario;
        let (played, facts) = Script::play_with_facts(scenario, checker, PATH_ERROR, |script| {
            let mut observe = |script: &Script<N>, taken: usize| {
                if taken == baseline {
                    before = frame::views(script);
                }
                if let Some(next) = plan.steps.get(taken) {
                    sentences.push(words::sentence(self.scene, script, next));
                }
            };
            let followed = panics::catch(|| {
                observe(script, 0);
                script.follow(&plan.scope, plan.steps, |script| {
                    taken += 1;
                    observe(script, taken);
                });
            });

            end_state = panics::catch(|| EndState::capture(self.scene, script)).ok();
            script.unwind_if_failed();
            if let Err(caught) = followed {
                let message = caught.message.clone();
                panic = Some(caught);
                resume_unwind(Box::new(message));
            }

            // The run is not over, so the checkers do not see its end.
            script.give_up("it goes on".to_owned())
        });

        Playback {
            played,
            facts,
            taken,
            sentences,
            end_state,
            before,
            panic,
            rejection: plan.rejection,
        }
    }
}
