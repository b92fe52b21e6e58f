//! The entry point of the process that `cargo lab explore` starts for each click.
//!
//! It reads a [`Question`] from a JSON file, and writes the [`Answer`] to a file with the same name
//! and the extension `answer`.

use super::{AnyScene, Frame, retrace};
use crate::explore::Choice;
use crate::key::KIT_VERSION;
use crate::panics;
use crate::trace::Trace;
use serde::{Deserialize, Serialize};
use std::fs;
use std::path::{Path, PathBuf};

const QUESTION_FILE_VAR: &str = "LAB_INTERACTIVE";

/// The request from `cargo lab`.
#[derive(Deserialize)]
struct Question {
    /// Echoed in the answer, to prove that it belongs to this question.
    nonce: String,
    /// The name of a scene. An empty name selects the first one.
    #[serde(default)]
    scene: String,
    /// The steps so far.
    #[serde(default)]
    path: Vec<String>,
    /// How many steps at the end of the path are new.
    #[serde(default)]
    newest: usize,
    /// A recorded run to start from instead of a path.
    #[serde(default)]
    trace: Option<PathBuf>,
}

/// The response, which has either a frame or an error.
#[derive(Serialize)]
struct Answer {
    nonce: String,
    /// The simulator's version, which is stored with a saved path.
    kit: u32,
    scenes: Vec<SceneInfo>,
    frame: Option<Frame>,
    /// The events of the recorded run that the path doesn't reproduce.
    left_out: Vec<String>,
    error: Option<String>,
}

#[derive(Serialize)]
struct SceneInfo {
    name: String,
    title: String,
}

/// Answers the question in the file that `LAB_INTERACTIVE` names.
///
/// # Panics
///
/// Panics if that variable isn't set, if the question can't be read, or if the answer can't be
/// written.
pub fn serve(scenes: &[impl AsRef<dyn AnyScene>]) {
    let Some(file) = std::env::var_os(QUESTION_FILE_VAR).map(PathBuf::from) else {
        panic!("this is the back end of `cargo lab explore`: run that command instead");
    };
    panics::install();
    let question: Question = match read_question(&file) {
        Ok(question) => question,
        Err(err) => panic!("{}: {err}", file.display()),
    };

    let nonce = question.nonce.clone();
    let (frame, left_out, error) = match build_frame(scenes, &question) {
        Ok((frame, left_out)) => (Some(frame), left_out, None),
        Err(err) => (None, Vec::new(), Some(err)),
    };
    let info = |scene: &dyn AnyScene| SceneInfo {
        name: scene.name().to_owned(),
        title: scene.title().to_owned(),
    };
    let answer = Answer {
        nonce,
        kit: KIT_VERSION,
        scenes: scenes.iter().map(|scene| info(scene.as_ref())).collect(),
        frame,
        left_out,
        error,
    };

    let text = serde_json::to_string(&answer).expect("an answer is plain data");
    let temp_path = file.with_extension("part");
    let written = crate::files::replace(&file.with_extension("answer"), &temp_path, &text);
    if let Err(err) = written {
        panic!(
            "cannot write the response next to {}: {err}",
            file.display()
        );
    }
}

// Inline for the same reason as `Trace::from_json`.
#[inline]
fn read_question(file: &Path) -> Result<Question, String> {
    let text = fs::read_to_string(file).map_err(|err| err.to_string())?;
    serde_json::from_str(&text).map_err(|err| err.to_string())
}

/// Plays the requested path or recorded run. Returns the frame, and what was left out.
fn build_frame(
    scenes: &[impl AsRef<dyn AnyScene>],
    question: &Question,
) -> Result<(Frame, Vec<String>), String> {
    if let Some(file) = &question.trace {
        let text = fs::read_to_string(file).map_err(|err| format!("{}: {err}", file.display()))?;
        let trace = Trace::from_json(&text).map_err(|err| format!("{}: {err}", file.display()))?;
        let Some((index, path, left_out)) = retrace(scenes, &trace) else {
            let names: Vec<&str> = trace.nodes.iter().map(|lane| lane.name.as_str()).collect();
            return Err(format!(
                "no scene in this lab has the same nodes as that run ({}): start from a scene \
                 instead",
                names.join(", ")
            ));
        };
        return Ok((scenes[index].as_ref().look(path, 1), left_out));
    }

    let all_scenes = || scenes.iter().map(AsRef::as_ref);
    let Some(scene) =
        all_scenes().find(|scene| question.scene.is_empty() || scene.name() == question.scene)
    else {
        let names: Vec<&str> = all_scenes().map(AnyScene::name).collect();
        return Err(format!(
            "there is no scene {:?}; the scenes are: {}",
            question.scene,
            names.join(", ")
        ));
    };

    let path: Result<Vec<Choice>, _> = question.path.iter().map(|step| step.parse()).collect();
    let path = path.map_err(|err| err.to_string())?;
    Ok((scene.look(path, question.newest), Vec::new()))
}
