//! Saves a path, which is a sequence of events chosen in the explorer, as a regression test.
//!
//! Paths are stored along with the seeds that failed. `cargo lab test` plays all of them, unless
//! it's limited to one test or a few seeds. `cargo lab replay` shows one.

use super::program::{self, Build, CompilerOutput};
use super::{TARGET, has_scenes};
use lab_base::error::Error;
use lab_base::style::{self, Color, paint};
use lab_core::run::evidence::TestProcess;
use lab_core::run::regressions;
use lab_core::run::testing::Settings;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::points::Points;
use lab_core::workbook::verdict::{TestResult, Verdict};
use serde_json::{Value, json};
use std::sync::atomic::AtomicBool;

/// The test that plays saved paths.
const TEST: &str = "saved_paths";

/// Saves the path in `response`. Returns JSON for the page, with either its name or an error.
pub fn save(workbook: &Workbook, lab: &Lab, response: &Value) -> Result<Value, Error> {
    let frame = &response["frame"];
    if !frame["parted"].is_null() {
        return Ok(
            json!({ "error": "some of these steps aren't possible with your current code" }),
        );
    }
    let steps = frame["path"].as_array().filter(|steps| !steps.is_empty());
    let (Some(scene), Some(steps), Some(sim_version)) =
        (frame["scene"].as_str(), steps, response["kit"].as_u64())
    else {
        return Ok(json!({ "error": "there are no steps to save yet" }));
    };

    let steps = steps.iter().filter_map(Value::as_str).map(str::to_owned);
    let invariant = frame["broken"]["invariant"].as_str().unwrap_or_default();
    let sim_version = u32::try_from(sim_version).unwrap_or_default();
    let saved = regressions::save_path(
        workbook,
        &lab.name,
        sim_version,
        scene,
        steps.collect(),
        invariant,
    )?;
    Ok(match saved {
        Ok(name) => json!({
            "name": name,
            "file": format!(".lab/regressions/{}.json", lab.name),
            "command": format!("cargo lab replay {} {name}", lab.name),
        }),
        Err(reason) => json!({ "error": reason }),
    })
}

/// Plays the saved path `name`, and records its trace as `settings` say.
pub fn play_path(
    workbook: &Workbook,
    lab: &Lab,
    name: &str,
    settings: &Settings,
) -> Result<TestResult, Error> {
    let outcome = play(workbook, lab, Some((name, settings)))?;
    let mut result = TestResult::blank(
        name,
        "",
        Points::default(),
        outcome.verdict,
        outcome.message,
    );
    result.output.printed = outcome.output;
    Ok(result)
}

/// Plays all of the lab's saved paths, and returns true unless one fails.
pub fn test_saved_paths(workbook: &Workbook, lab: &Lab) -> Result<bool, Error> {
    let paths = regressions::saved_paths(workbook, &lab.name);
    if paths.is_empty() || !has_scenes(workbook, lab) {
        return Ok(true);
    }

    let outcome = play(workbook, lab, None)?;
    style::put(&format!(
        "  {} saved from the explorer: {}\n",
        lab.name,
        paths.join(", ")
    ));
    style::put(&outcome.render());
    Ok(outcome.verdict == Verdict::Passed)
}

struct Outcome {
    verdict: Verdict,
    message: String,
    output: String,
}

impl Outcome {
    fn render(&self) -> String {
        let color = match self.verdict {
            Verdict::Passed => Color::Green,
            Verdict::Todo => Color::Yellow,
            _ => Color::Red,
        };
        let label = paint(color, &format!("{:<7}", self.verdict.label()));
        let mut text = format!("    {label} {TEST}\n");
        for line in self.message.lines().chain(self.output.lines()) {
            text.push_str(&format!("            {line}\n"));
        }
        text
    }
}

/// Plays all saved paths, or `only` the one with the given name, which is then recorded with the
/// given settings.
fn play(workbook: &Workbook, lab: &Lab, only: Option<(&str, &Settings)>) -> Result<Outcome, Error> {
    workbook.require_lib(&lab.name)?;
    let program = match program::ensure_built(workbook, lab, CompilerOutput::Shown)? {
        Build::Ready(program) => program,
        Build::Failed { compiler_output } => {
            let errors = style::without_colors(&compiler_output);
            let first = errors.lines().find(|line| line.starts_with("error"));
            return Ok(Outcome {
                verdict: Verdict::NotBuilt,
                message: format!(
                    "the target `{TARGET}` doesn't compile\n{}",
                    first.unwrap_or_default()
                ),
                output: String::new(),
            });
        }
    };

    let test = TestProcess {
        program: program.file.path(),
        package_dir: &workbook.lab_folder(&lab.name),
        lab: &lab.name,
        path: TEST,
        test: TEST,
    };
    let evidence = test.run(&lab.limits(), &AtomicBool::new(false), |command| {
        command.env_remove("LAB_PATH");
        if let Some((name, settings)) = only {
            command.env("LAB_PATH", name);
            settings.configure_trace(command);
        }
    })?;

    let (verdict, message) = match evidence.verdict() {
        // A stage that doesn't compile was replaced by its skeleton, which stops at a `todo!`.
        (Verdict::Todo, _) if !program.left_out.is_empty() => {
            let errors: Vec<String> = program.left_out.into_values().collect();
            (Verdict::NotBuilt, errors.join("\n"))
        }
        other => other,
    };
    let output = evidence.printed();
    let message = match &evidence.record {
        Some(record) if verdict != Verdict::Passed => {
            format!("{}: {message}", record.invariant)
        }
        _ => message,
    };
    Ok(Outcome {
        verdict,
        message: message.trim_end().to_owned(),
        output,
    })
}
