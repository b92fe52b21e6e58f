//! Replays the paths that a learner saved in `cargo lab explore`, as part of a graded test.

use super::{AnyScene, InteractiveRun};
use crate::explore::Choice;
use crate::grade::Test;
use crate::regress::{self, Regression};
use node::Node;

/// Plays each of the lab's saved paths on the learner's code, or only the one that `LAB_PATH`
/// names. A path that can no longer be followed passes with a note, because changed code may send
/// different messages.
///
/// Without `LAB_PATH`, this also starts every scene, to catch one that fails at boot or offers
/// nothing to do.
#[track_caller]
pub fn saved(test: &mut Test, lab: &str, scenes: &[impl AsRef<dyn AnyScene>]) {
    let all_scenes = || scenes.iter().map(AsRef::as_ref);
    let selected = std::env::var("LAB_PATH").ok();
    if selected.is_none() {
        for scene in all_scenes() {
            scene.play(test, lab, Vec::new(), None);
            let offers = scene.look(Vec::new(), 0).offers.len();
            test.check(
                offers > 0,
                format!("scene {}: something can happen", scene.name()),
            );
        }
    }

    let paths = regress::paths(lab);
    let is_selected = |entry: &&Regression| {
        selected
            .as_ref()
            .is_none_or(|selected| entry.test == *selected)
    };
    for entry in paths.iter().filter(is_selected) {
        let Some(scene) = all_scenes().find(|scene| Some(scene.name()) == entry.scene.as_deref())
        else {
            println!(
                "{}: its scene no longer exists, so delete this saved run",
                entry.test
            );
            continue;
        };

        let steps = entry.steps.iter().flatten().map(|step| step.parse());
        match steps.collect::<Result<Vec<Choice>, _>>() {
            Ok(path) => scene.play(test, lab, path, Some(&entry.test)),
            Err(err) => println!("{}: {err}", entry.test),
        }
    }
}

/// Plays `run`, and fails `test` if it breaks an invariant. If it's a saved path, `name` is its
/// name.
#[track_caller]
pub(super) fn play<N: Node>(
    test: &mut Test,
    lab: &str,
    run: &InteractiveRun<'_, N>,
    name: Option<&str>,
) {
    let playback = run.playback(0);
    let mut frame = run.look(0);
    if let Some(name) = name {
        frame.trace.test = name.to_owned();
        frame.trace.is_path_stuck = Some(frame.parted.is_some());
    }
    if let (Some(name), Some(parted)) = (name, &frame.parted) {
        println!(
            "{name}: holds as far as it can be followed, {} of {} steps; then `{}`: {}",
            parted.after,
            run.path().len(),
            parted.step,
            parted.why
        );
    }

    // An impossible step fails the script too, but that shouldn't fail the test.
    let failure = playback.played.failure.filter(|_| frame.broken.is_some());
    let replay = name.map(|name| format!("cargo lab replay {lab} {name}"));
    test.add_external_run(
        playback.played.checks,
        &frame.trace,
        failure,
        replay.as_deref(),
    );
}
